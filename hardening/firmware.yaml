family: firmware
parameters:
  - name: secure_boot
    type: string
    default: "off"
    one_of: ["on", "off"]
    description: >
      Whether Secure Boot is required. With "on" the gate fails on a machine that was booted without it; with
      "off" the state is only reported, and in a cloud it is not checked.
controls:
  - id: firmware-secure-boot-on
    title: Secure Boot is enabled
    severity: should
    stage: boot
    guide: [E3]
    refs: ["CIS 1.4"]
    rationale: >
      The root hash is on the kernel command line. Without Secure Boot, anybody who can write to the disk, or who
      responds to the node's netboot request, can boot another kernel with another root hash; only a TPM would
      show it.
    fix: enrol the keys that signed the image and enable Secure Boot; then bake with secure_boot=on
    when: {secure_boot: "off", platform: [vm, metal, container]}
    resources:
      - secure_boot: {state: "on"}

  - id: firmware-boot-by-provider
    title: The cloud provider's access control decides which image a node boots
    severity: should
    stage: image
    guide: [E3]
    refs: ["CIS 1.4"]
    rationale: >
      A machine in a cloud boots the image that its template names, and only the provider's API can change that
      template or attach the disk elsewhere. A node cannot check who may use that API. Unlike Secure Boot, this does not
      stop root on a node from replacing the kernel for the next boot.
    fix: >
      restrict who may change images, templates and volumes; to have Secure Boot required and verified, enrol the keys
      that signed the image, and bake with secure_boot=on
    when: {secure_boot: "off", platform: cloud}
    resources:
      - procedure:
          name: provider-boot
          reason: >-
            this image does not require Secure Boot, so restrict who may change the nodes' images, templates and
            volumes; the evidence is the provider's access policy for images, templates and volumes, and its log of
            their changes

  - id: firmware-secure-boot-enforced
    title: Secure Boot is enabled and required
    severity: must
    stage: boot
    guide: [E3]
    refs: ["CIS 1.4"]
    rationale: >
      The root hash is on the kernel command line. Without Secure Boot, anybody who can write to the disk, or who
      responds to the node's netboot request, can boot another kernel with another root hash.
    fix: enrol the keys that signed the image and enable Secure Boot
    when: {secure_boot: "on"}
    resources:
      - secure_boot: {state: "on"}

  - id: firmware-tpm-present
    title: The machine has a TPM 2.0
    severity: should
    stage: boot
    guide: [E3]
    rationale: >
      A TPM measures the boot chain, attests the measurements to others and unseals secrets that are bound to
      them. Without one there is only the node's own report.
    fix: enable the TPM in the firmware, or add a virtual TPM to the virtual machine
    needs: firmware
    resources:
      - kernel_fact: {path: /sys/class/tpm/tpm0/tpm_version_major, is: "2"}

  - id: firmware-measurements-expected
    title: The TPM's measurements match the image
    severity: should
    stage: boot
    guide: [E3]
    rationale: >
      The PCR values are compared with the image's measurements.json, provided as the credential
      strongroom.measurements; without it nothing is checked. This is an early indication for operators. A
      compromised node can forge this result too, so rely on an attestation that another machine verifies.
    fix: provide the measurements.json of the running image, or find out what else was booted
    resources:
      - measured: {credential: strongroom.measurements}

  - id: firmware-authority-own
    title: Secure Boot has used only the image's own certificate
    severity: should
    stage: boot
    guide: [E3]
    rationale: >
      Firmware measures an authority into PCR 7 only at its first use. If an option ROM has used Microsoft's CA,
      another program under that CA may be able to imitate the image's measurements, and to open what the TPM has
      sealed.
    fix: >
      turn the option ROMs off, or allow them by their digests; this changes PCR 7, so first see
      imagebuild help option-roms
    when: {data_encryption: tpm}
    resources:
      - tpm: {require: own_authority}

  - id: firmware-tpm-physical
    title: The TPM is not virtual
    severity: should
    stage: boot
    guide: [E3]
    rationale: >
      The TPM of a virtual machine is usually a file on its host. The hypervisor and its backups then hold the key of
      the encrypted data, and any key shares that the node remembers.
    fix: run the node on bare metal, or protect the hypervisor and its backups as you protect key shares, and waive this control
    when: {data_encryption: tpm}
    resources:
      - tpm: {require: physical}
