# What the test of hints cannot read from the source.

# The programs that messages name. A flag that follows one of them in the same clause belongs to it.
programs: [imagebuild, hostcheck, apt-get, aws, az, cloud-init, curl, dpkg-deb, gcloud, gpg, journalctl, sudo, systemctl, wget]

# The code that puts together command lines of other programs. Its bare flags are not ours.
scripts:
  - internal/catalogue/unmanaged/
  - internal/harden/answerfile/
  - internal/image/host.go
  - internal/image/netboot/
  - internal/platform/aws/awspublish/

# The words that follow one of our commands in a sentence, and do not name a command below it.
prose: [again, and, as, at, by, cannot, could, did, does, embedded, exit, follows, for, from, gives, in, is, knows, may, of, reads,
  refuses, saves, sees, shows, stage, supports, that, verifies, with, wrote]

# The beginnings of messages that released clients recognise, and that therefore cannot be reworded.
frozen: ["a kept node.hcl could not be verified"]

# The commands that run another command as a whole, whose messages are checked only for that command. Of the lab's
# faults, only replace does so, but they share their code.
runs: {lab drill: [up], lab replace: [up], lab cut: [up], lab heal: [up], lab kill: [up], lab poweroff: [up], lab start: [up], lab up: [init, up]}

# The commands that reach a message with a bare flag, but never print it, because of a condition on the way.
unprinted:
  imagebuild:
    # up never has nodes remember a share.
    internal/operate/holder/enrol.go --remember: [up]
    internal/operate/attestation/attestation.go --attest: [up]
    internal/operate/attestation/attestation.go --waive: [up]
    internal/operate/attestation/certificate.go --tpm-ca: [up]

    # destroy replaces no machine.
    internal/reconcile/up.go --replace-machine: [destroy]

    # Only a rekey has new holders.
    internal/operate/holder/roster.go --holder: [generate-root start]
    internal/operate/holder/roster.go --threshold: [generate-root start]

    # These open no directory.
    internal/clusterdir/keys/grants.go --identity: [node context add, node context set]
    internal/operate/holder/identity.go --identity: [node context add, node context set]

    # The warning appears only if the flag was passed.
    cmd/imagebuild/node_change.go --risk-quorum: [node cancel-upgrade, node forget-images]
    cmd/imagebuild/node_recover.go --risk-quorum: [node recover, node recover discard-copies, node recover recovery-mode, node recover undo]

    # The commands below "node recover" share one function, and these do not use its plan of a recovery.
    cmd/imagebuild/node_recover.go --keep: [node recover discard-copies, node recover generate-root]

    # The same, and up, which selects no nodes, undoes nothing, and says that the flags are those of "node recover".
    internal/operate/nodeops/plan.go --node: [up]
    internal/operate/nodeops/plan.go --no-copy: &unplannedOrUp [node recover discard-copies, node recover generate-root, up]
    internal/operate/nodeops/plan_missing.go --keep: *unplannedOrUp
    internal/operate/nodeops/plan_rebuild.go --keep: *unplannedOrUp
    internal/operate/nodeops/plan.go --copy: [node recover, node recover discard-copies, node recover generate-root, node recover recovery-mode, up]
