family: firmware
parameters:
  - name: secure_boot
    type: string
    default: "off"
    one_of: ["on", "off"]
    description: >
      Whether Secure Boot is required. With "on" the gate fails on a machine that was booted without it; with
      "off" the state is only reported.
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
    when: {secure_boot: "off"}
    resources:
      - secure_boot: {state: "on"}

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
