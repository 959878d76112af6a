# The conditions of the alerts in ../metrics.md. Severities and waiting times come from the rules.

nodes:
  StrongroomNoActiveNode: >-
    A cluster that has started [serves no client](../operate/monitoring.md#what-pages), or none of its agents answers.
  StrongroomNodeSealed: A server is sealed, in a cluster that serves.
  StrongroomNodeNotServing: A server is down, cut off or removed, in a cluster that serves.
  StrongroomNodeNotVerified: A node [does not pass verification](../emergencies/node-down.md). The summary names its failed `must` controls.
  StrongroomGateClosed: A node keeps its server from starting.
  StrongroomDrift: A control has stopped passing within 15 minutes.
  StrongroomAgentSilent: An agent is unreachable, or its last verification is 5 minutes old.
  StrongroomUpgradeFellBack: A node has returned to its previous image.
  StrongroomJoinStuck: A node has been in one state of its join for 10 minutes, and is neither sealed nor in a warm pool.
  StrongroomCannotTakeOver: Something would fail or be lost if the node became active.
  StrongroomSealFails: The auto-unseal [cannot use its key](../operate/seals.md#if-the-seal-stops-working).
  StrongroomSealChangeUnfinished: A node stays in one phase of a [change of the seal](../operate/seals.md#if-the-change-is-interrupted).
  StrongroomRetirementHeld: A node's retirement is `blind`, `leaving` or `retired`.
  StrongroomToleranceLow: The failure tolerance of a cluster with several nodes is 0.
  StrongroomMixedBaselines: The nodes' baselines differ, usually because an [upgrade](../operate/upgrade.md#if-an-upgrade-stops) has stopped.
  StrongroomRememberedSharesUseless: A node can no longer [unseal itself](../operate/seals.md#enrol-the-nodes).
  StrongroomNodeNotEnrolled: Too few holders have enrolled a node that could unseal itself.
  StrongroomRekeyTorn: A node has noticed a [torn rekey](../emergencies/lost-share.md#a-torn-rekey).
  StrongroomSharesOutstanding: An owner has not fetched a key share or a token.
  StrongroomRoleLacksCA: A [login role](../operate/certificates.md#login-roles) lacks one of a node's CAs.
  StrongroomRolesUnreadable: An agent cannot log in, or cannot read the login roles.
  StrongroomOperatorRefused: The operator's API has refused a request within 15 minutes.

expiry:
  StrongroomExpiresSoon: An [entry](#what-expires) is in the state `warning`.
  StrongroomExpiryCritical: An entry is `critical` or `expired`.
  StrongroomExpiryUnknown: A node cannot read one of its certificates.
  StrongroomCertificateEnds: A node's certificate or CA expires within 14 days.
  StrongroomFallbackCertificate: A node uses its fallback certificate.
  StrongroomRoleCAEnds: A login role's CA expires within 30 days.
  StrongroomOperatorCAEnds: The last operators' CA expires within 30 days.
  StrongroomWaiverEnds: A waiver expires within 14 days.
  StrongroomLicenseEnds: The Enterprise licence expires within 30 days.
  StrongroomPackagesOld: The [packages](../operate/monitoring.md#old-images) are 45 days old.
  StrongroomServerSupportEnds: The server's support ends within 90 days.
  StrongroomServerUnsupported: The server's support has ended, or is unknown.

disks and logs:
  StrongroomDataPartitionFull: Less than 10% of the data partition is free.
  StrongroomDataPartitionFillingUp: It is over a quarter full, and will be full within 4 days.
  StrongroomLeasesGrowing: "[Leases](../operate/monitoring.md#leases) take 80% of their room, or will fill it within 4 days."
  StrongroomRestoreNeedsRoom: It lacks the [space for a restore](../operate/disks.md#respond-to-an-alert).
  StrongroomAuditPartitionFull: Less than 10% of the audit partition is free.
  StrongroomVarPartitionFull: Less than 10% of `/var` is free.
  StrongroomAuditSinkFails: One of Vault's [audit devices](../operate/logs.md#when-an-audit-device-fails) has failed.
  StrongroomAuditDeviceMissing: Fewer than two types of audit devices are open.
  StrongroomAuditBlocked: All audit devices have failed, so the server has refused requests.
  StrongroomAuditFileSilent: The active node has not written its audit file for 30 minutes.
  StrongroomAuditUnwatched: The search for root tokens has stopped, or cannot read a line.
  StrongroomAuditOnlyOnNode: An [audit entry](../operate/logs.md#where-entries-go) has existed only on its node for 30 minutes, or without a bucket for two days.
  StrongroomAuditUploadFails: The upload of audit entries to a bucket fails.
  StrongroomAuditNotSealed: The sealing of audit entries fails, or has stopped for 30 minutes.
  StrongroomAuditEntriesLost: A full partition has cost audit entries within the last hour.
  StrongroomRootTokenUsed: A [root token](../operate/logs.md#root-tokens) was used or created within 15 minutes.
  StrongroomJournalNotShipped: The log receiver is over a minute behind.

backups:
  StrongroomSnapshotOld: A store's newest [backup](../operate/backups.md#when-a-backup-fails) is a day old, or is dated in the future.
  StrongroomSnapshotNone: No store has a backup of the cluster.
  StrongroomSnapshotFailing: Backups fail, for one store or for all.
  StrongroomSnapshotIgnored: A store contains backups that are neither counted nor deleted.
  StrongroomRecoveryUnproven: >-
    No backup has left the nodes for three days, or too few holders have verified their shares in 90 days.
  StrongroomRestoreFailed: The latest restore test has failed.
