# Turns a tag vX.Y.Z into a draft release, if `make test` passes. "Publish a release" in docs/development/code.md lists the
# repository and the secrets that this workflow needs.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  check:
    uses: ./.github/workflows/check.yml

  release:
    needs: check
    runs-on: ubuntu-24.04
    # `make release` requires Debian's packages, and installs them only as root.
    container: buildpack-deps:bookworm
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      # The runner's user owns the checkout, and the version comes from git.
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: Install the Debian packages
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends gh
          make deps
      - run: make plugin-check
      - name: Import the key
        id: key
        uses: crazy-max/ghaction-import-gpg@v6
        with:
          gpg_private_key: ${{ secrets.GPG_PRIVATE_KEY }}
          passphrase: ${{ secrets.GPG_PASSPHRASE }}
      - name: Release
        run: |
          make release
          # A draft: a person reads it, and publishes it.
          gh release create --repo "$GITHUB_REPOSITORY_OWNER/packer-plugin-strongroom" --draft --title "$GITHUB_REF_NAME" \
            --notes "https://github.com/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md" "$GITHUB_REF_NAME" out/release/*
        env:
          GH_TOKEN: ${{ secrets.RELEASE_TOKEN }}
          GPG_FINGERPRINT: ${{ steps.key.outputs.fingerprint }}
