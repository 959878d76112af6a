# Runs `make test` on pull requests and on the main branch. release.yml calls it before a release.
name: check

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests expect Debian 12 and root, because they create namespaces, mounts and firewall rules. The job has a
    # virtual machine of its own and no secrets.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The runner's user owns the checkout, and the job runs as root.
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
      - name: Allow no skip for want of a server or a tool
        run: |
          awk -v RS= -v ORS='\n\n' '!/micromamba|OpenBao is not here/' tools/allowed-skips >"$RUNNER_TEMP/skips"
          make tools SERVER=openbao
          echo "OPENBAO_BINARY=$(tools/build --path openbao)" >>"$GITHUB_ENV"
      - run: make test SKIPS="$RUNNER_TEMP/skips"
      - uses: actions/upload-artifact@v4
        if: failure() || cancelled()
        with:
          name: test
          path: .build/*.json
          include-hidden-files: true
