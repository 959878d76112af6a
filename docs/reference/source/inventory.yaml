# The meanings of the keys in ../inventory.md. Types, ranges and defaults come from the code.
# The name of a table is a regular expression for the paths of the blocks that it describes.

rack:
  image: The output directory of the bake.
  seed_key: The file with the private seed key, or `vault:MOUNT/KEY` for a key in Vault's transit engine.
  cluster_ca: >-
    The directory of the root CA, with which `up` and `replace` sign
    [certificates](../concepts/certificate-authorities.md#on-a-rack).
  disk: The default for all machines.
  credentials: The credentials that all machines share. A machine's own credential takes precedence.
  install_network: The default for all machines.
  admit_operators: In a [directory](directory.md#derived-settings), adds `operator.clients` to `api_clients` and `monitoring`.
  bmc: The settings that all BMCs share. A machine's own setting takes precedence.
  node: The part of node.hcl that all machines share.
  machine: One machine.
  boot_server: How your computer serves the installer.

rack machine:
  mac: The MAC address of the port that the machine boots from.
  disk: Required here or at the top. It [selects the disk](installer.md#choose-the-disk).
  credentials: >-
    The node's [credentials](node-config.md#credentials). Each is `NAME=FILE`, or a file or a directory of files that
    are named like credentials.
  address: >-
    Where the node answers. The default is the host of `api_addr`, unless that is a template or is shared.
    In a [directory](directory.md#machines), it may have a prefix length.
  gateway: In a [directory](directory.md#machines), the default gateway of a machine in another network than the shared route's.
  install_from: The addresses or networks that the machine's installer may call from. The default allows all.
  install_network: >-
    `dhcp`, the default, or `node` for [the network block of its
    node.hcl](../guides/rack-commands.md#the-installers-network).
  serial: >-
    A serial number in the machine's firmware, by which the installer is
    [recognised](../concepts/rack-safety.md#who-gets-a-machines-secrets). For a Dell, use the service tag.
  bmc: The machine's BMC.
  node: The machine's part of node.hcl.

rack( machine)? bmc:
  username: The account at the BMC. It is required for the machine or at the top.
  password: A reference to its password, `env:NAME` or `file:PATH`. It is required for the machine or at the top.
  ca: >-
    The file with the CA of the [BMC's certificate](../guides/bmc.md#trust-its-certificate). The default is your
    computer's CAs.
  boot: The [boot method](redfish.md#boot-methods). The default is the first that works.
  secure_boot: >-
    `enrol`, the default, [adds the certificate](redfish.md#secure-boot) of a signed image to the firmware and turns
    Secure Boot on. If the BMC cannot do that, a notice says so. `leave` changes nothing.

rack machine bmc:
  address: The BMC's host, with an optional port.
  fingerprint: The SHA-256 of the BMC's certificate, in place of `ca`.
  system: The machine's id, if the BMC [manages several](../guides/bmc.md#several-machines-behind-one-bmc).

rack boot_server:
  listen: >-
    The address to listen on. The default is the host of `install_url`. If that host is a name, firmware and BMCs are
    given the address instead, unless it is `0.0.0.0`.
  http_port: The port of the boot files.
  media_host: The address at which the BMCs reach your computer, if it is another one.
  media_certificate: >-
    A PEM file with the certificate and the key for [media by HTTPS](redfish.md#media-by-https). The default is
    self-signed.
  interface: The network interface for proxy DHCP. Without it, no machine boots by PXE.
  ipxe: >-
    An iPXE program, such as `/usr/lib/ipxe/snponly.efi`, which loads the installer by HTTP. Without it, the firmware
    loads the installer by TFTP, which is slower but works with Secure Boot.
