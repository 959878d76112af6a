# The meanings of the keys of rack.hcl in ../directory.md. Types, ranges and defaults come from the code.
# The name of a table is a regular expression for the paths of the blocks that it describes.

rack:
  image: The output directory of the bake.
  seed_key: The file with the private seed key, or `vault:MOUNT/KEY` for a key in Vault's transit engine.
  cluster_ca: The directory of the root CA, which signs the nodes' first certificates.
  disk: The default for all machines.
  credentials: The credentials that all machines share. A machine's own credential takes precedence.
  install_network: The default for all machines.
  admit_operators: In a cluster's directory, adds `operator.clients` to `api_clients` and `monitoring`.
  bmc: The settings that all BMCs share. A machine's own setting takes precedence.
  node: The part of node.hcl that all machines share.
  machine: One machine.
  boot_server: How your workstation serves the installer.

rack machine:
  mac: The MAC address of the port that the machine boots from.
  disk: >-
    [Selects the disk](../standalone/metal.md#choose-the-disk). It is required here or at the top.
  credentials: >-
    The node's [credentials](node-config.md#credentials). Each is `NAME=FILE`, or a file or a directory of files that are named like
    credentials.
  address: >-
    Where the node answers. The default is the host of `api_addr`, unless that is a template or is shared.
    In a cluster's directory, it may have a prefix length.
  gateway: In a cluster's directory, the default gateway of a machine in another network than the shared route's.
  install_from: The addresses or networks that the machine's installer may call from. The default allows all.
  install_network: The installer's network. The default is `dhcp`, and `node` uses the `network` block of node.hcl.
  serial: A serial number in the firmware, by which the installer is recognised. For a Dell, use the service tag.
  bmc: The machine's BMC.
  node: The machine's part of node.hcl.

rack( machine)? bmc:
  username: The account at the BMC. It is required for the machine or at the top.
  password: Its password, as `env:NAME` or `file:PATH`. It is required too.
  ca: The file with the CA of the BMC's certificate. The default is your workstation's CAs.
  boot: The [boot method](../standalone/metal.md#boot-methods). The default is the first that works.
  secure_boot: >-
    `enrol`, the default, adds a signed image's certificate to the firmware and turns Secure Boot on, if the BMC can.
    `leave` changes nothing.

rack machine bmc:
  address: The BMC's host, with an optional port.
  fingerprint: The SHA-256 of the BMC's certificate, in place of `ca`.
  system: The machine's id, if the BMC manages several.

rack boot_server:
  listen: The address to listen on. The default is the host of `install_url`.
  http_port: The port of the boot files.
  media_host: The address at which the BMCs reach your workstation, if it is another one.
  media_certificate: A PEM file with the certificate and the key for media by HTTPS. The default is self-signed.
  interface: The network interface for proxy DHCP. Without it, no machine boots by PXE.
  ipxe: >-
    An iPXE program, which loads the installer by HTTP. Without it, the firmware uses TFTP, which is slower but works with
    Secure Boot.
