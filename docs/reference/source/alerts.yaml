# The conditions of the alerts in ../alerts.md. Severities and waiting times come from the rules.

nodes:
  StrongroomNodeNotVerified: >-
    A node does not pass verification. Read [its report](../guides/diagnose.md#find-the-cause).
  StrongroomGateClosed: A node keeps its server from starting.
  StrongroomDrift: A control has [stopped passing](../concepts/gate.md#drift) within the last 15 minutes.
  StrongroomAgentSilent: An agent is unreachable, or its last verification is more than 5 minutes old.
  StrongroomUpgradeFellBack: >-
    An upgrade in place has failed, and the node has [returned to its previous
    image](../concepts/slots.md#after-a-fallback).
  StrongroomJoinStuck: >-
    A node [has not joined](../guides/members.md#a-node-does-not-join), and has been in the same join state for more
    than 10 minutes.
  StrongroomCannotTakeOver: >-
    Something would [fail or be lost](../concepts/membership.md#a-node-that-could-not-become-active) if the node became
    active.
  StrongroomSealChangeUnfinished: A node stays in one phase of a [change of the seal](../guides/seals.md).
  StrongroomRetirementHeld: >-
    A node is in the [retirement state](../concepts/membership.md#retirement) `blind`, `leaving` or `retired`.
  StrongroomToleranceLow: A cluster's failure tolerance is 0.
  StrongroomMixedBaselines: >-
    The nodes of a cluster have different baselines. Usually a [rollout has stopped](../guides/upgrades.md#if-it-stops).
  StrongroomRememberedSharesUseless: >-
    A node can no longer [unseal itself](../guides/self-unseal.md#if-a-node-is-not-ready), after a rekey by other means or a change of its TPM.
  StrongroomNodeNotEnrolled: >-
    The image lets a node unseal itself, and too few key holders have [enrolled](../guides/self-unseal.md#enrol-the-nodes) it.
  StrongroomRekeyTorn: A node has noticed a [torn rekey](../guides/key-holders.md#a-torn-rekey).
  StrongroomSharesOutstanding: >-
    A node keeps a key share or a token that its owner has not [fetched](../guides/key-holders.md#fetch-your-share).
  StrongroomRoleLacksCA: A [login role](../guides/roles.md#change-the-ca-of-the-roles) lacks one of a node's CAs.
  StrongroomRolesUnreadable: An agent cannot log in, or cannot read the login roles.
  StrongroomOperatorRefused: >-
    Within the last 15 minutes, the [operator's API](../concepts/operator-api.md#records) has refused a request for its
    certificate, its role or its size, or because it was repeated.
  StrongroomPackagesOld: A node's [packages](#the-age-of-the-software) are more than 45 days old.
  StrongroomServerSupportEnds: The support of the server's release line has a date, and ends within 90 days.
  StrongroomServerUnsupported: >-
    The server's release line gets no more fixes, or hostcheck [cannot tell](#the-age-of-the-software) whether it does.

expiry:
  StrongroomExpiresSoon: >-
    An entry is in the [state](expiry.md#states) `warning`, and is not more urgent on another node.
  StrongroomExpiryCritical: An entry is `critical` or `expired`.
  StrongroomExpiryUnknown: A node cannot read one of its certificates, such as its fallback.

dates:
  StrongroomCertificateEnds: A node's certificate or CA expires within 14 days.
  StrongroomRoleCAEnds: A CA of a login role expires within 30 days.
  StrongroomOperatorCAEnds: >-
    The last of a node's [operators' CA certificates](../guides/operator-access.md#change-the-ca) expires within 30
    days.
  StrongroomWaiverEnds: A waiver expires within 14 days.
  StrongroomLicenseEnds: >-
    The Vault Enterprise licence expires within 30 days, according to `vault_core_license_expiration_time_epoch`.

disks:
  StrongroomDataPartitionFull: Less than 10% of the data partition is free.
  StrongroomDataPartitionFillingUp: >-
    More than a quarter of the data partition is used, and the trend of the last 6 hours predicts that it will be full
    within 4 days.
  StrongroomLeasesGrowing: >-
    Leases take 80% of their room in memory or on disk, or will fill it within 4 days. The alert names the mount.
  StrongroomRestoreNeedsRoom: >-
    The free space on the data partition is less than twice the database or less than four times the newest backup.
  StrongroomAuditPartitionFull: Less than 10% of the audit partition is free.
  StrongroomVarPartitionFull: Less than 10% of `/var` is free.

logs:
  StrongroomAuditSinkFails: >-
    One [audit device has failed](../guides/logs.md#when-an-audit-device-fails) within the last 5 minutes. OpenBao does
    not have the metric for this alert.
  StrongroomAuditDeviceMissing: >-
    A cluster has fewer than two types of audit devices, or its active server [has not opened
    one](../guides/logs.md#when-the-server-has-not-opened-an-audit-device).
  StrongroomAuditBlocked: All audit devices have failed within the last 5 minutes, so the server has refused requests.
  StrongroomAuditFileSilent: The audit file of the active node has not been written for 30 minutes.
  StrongroomAuditUnwatched: The search for root tokens is not running, or has met lines that it cannot read.
  StrongroomRootTokenUsed: >-
    A [root token](../guides/logs.md#root-tokens) was used or created within the last 15 minutes.
  StrongroomJournalNotShipped: The log receiver is more than a minute behind or has confirmed nothing.

backups:
  StrongroomSnapshotOld: >-
    A cluster's newest backup in a sink is older than a day, or is dated in the future. Change the rule if you take
    backups less often than daily.
  StrongroomSnapshotNone: The active node finds no backup of its cluster in any sink.
  StrongroomSnapshotFailing: A node's backup runs fail, or the active node cannot write to one sink.
  StrongroomSnapshotIgnored: >-
    A sink contains [archives that are neither counted nor deleted](backups.md#archives-that-are-ignored).
  StrongroomRecoveryUnproven: >-
    No member knows of a backup from the last three days that is in an object store or was fetched, or too few holders
    have proven their shares in the last 90 days. The nodes cannot see whether a fetched copy still exists, but
    [`status` can](../concepts/backups.md#could-we-get-it-back).
  StrongroomRestoreFailed: >-
    The most recent [restore rehearsal](../guides/rehearse.md) from a sink has failed, or the rehearsal of the newest
    rehearsed archive has. A success that is dated in the future does not clear the alert.
