# Packages of hostcheck for existing hosts, built by tools/package: see docs/existing/harden.md. https://nfpm.goreleaser.com
name: hostcheck
arch: ${ARCHITECTURE}
platform: linux
version: ${VERSION}
version_schema: semver
section: admin
priority: optional
maintainer: The Strongroom maintainers <strongroom@users.noreply.github.com>
homepage: https://github.com/strongroom/strongroom
description: |-
  host hardening checks for Vault and OpenBao
  hostcheck compares a host with a signed baseline. It checks the effective state
  of the kernel, systemd, nftables and the server's process, and not only their
  configuration files. The package contains its systemd units; none is enabled.
license: MPL-2.0
rpm: {buildhost: strongroom}
scripts: {preinstall: preinstall}
contents:
  - {src: root/usr/bin/hostcheck, dst: /usr/bin/hostcheck}
  - {src: root/usr/lib/systemd/system/*, dst: /usr/lib/systemd/system/}
  - {src: root/usr/lib/tmpfiles.d/*, dst: /usr/lib/tmpfiles.d/}
  - {src: root/usr/share/man/man1/*, dst: /usr/share/man/man1/}
  - {src: root/usr/share/bash-completion/completions/*, dst: /usr/share/bash-completion/completions/}
  - {src: root/usr/share/zsh/vendor-completions/*, dst: /usr/share/zsh/vendor-completions/}
  - {src: root/usr/share/fish/vendor_completions.d/*, dst: /usr/share/fish/vendor_completions.d/}
  - {src: root/usr/share/doc/hostcheck/*, dst: /usr/share/doc/hostcheck/}
  - {src: root/usr/share/lintian/overrides/hostcheck, dst: /usr/share/lintian/overrides/hostcheck, packager: deb}
