# Runs every suite of `make test-slow` once a week, each on a machine of its own. tools/slow-suites defines the suites.
# It also runs the container lab with the newest releases of both servers.
name: slow

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suites:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - id: list
        shell: bash
        run: |
          names=$(tools/slow suites | jq --raw-input --null-input --compact-output '[inputs]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  test:
    needs: suites
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.suites.outputs.names) }}
        # No suite repeats the tests of `make test`, whose clusters run Vault.
        include:
          - suite: openbao
    runs-on: ubuntu-24.04
    # A new machine compiles Packer, Vault and the suite's tools first. The time limit in tools/suites must expire before this one.
    timeout-minutes: 360
    # As in check.yml, the tests expect Debian 12 and root, and the job has no secrets.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # The story builds the last release.
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      # Without micromamba, the tests of Terraform and of the scanners would be skipped.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: make test SERVER=openbao
        if: matrix.suite == 'openbao'
      - run: make test-slow SUITE="$SUITE"
        if: matrix.suite != 'openbao'
        env:
          SUITE: ${{ matrix.suite }}
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: ${{ matrix.suite }}
          path: |
            .build/slow
            .build/*.json
          include-hidden-files: true

  # init selects the newest release of the server, while the other jobs test pinned ones.
  newest:
    strategy:
      fail-fast: false
      matrix:
        include:
          - server: vault
            variable: VAULT_BINARY
          - server: openbao
            variable: OPENBAO_BINARY
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    env:
      SERVER: ${{ matrix.server }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: Download the newest release
        run: |
          program=$(go run ./tools/newestserver "$SERVER" "$RUNNER_TEMP/releases")
          echo "$VARIABLE=$program" >>"$GITHUB_ENV"
        env:
          VARIABLE: ${{ matrix.variable }}
      - run: make test-slow AREA=containers
      - run: make test
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: newest-${{ matrix.server }}
          path: |
            .build/slow
            .build/*.json
          include-hidden-files: true
