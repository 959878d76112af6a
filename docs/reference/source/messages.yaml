# The entries of ../messages.md, by table.
#
#   says     The messages, with … for each part that varies. A test looks for the other parts in the code's strings.
#   from     The directories of that code.
#   symptom  What else the reader sees, or the output of another program. No test checks it.
#   cause    Why it happens.
#   remedy   What to do.

responses:
  - symptom: No response
    cause: The node has no address, your address is not in `firewall.monitoring`, or the node could not read node.hcl.
    remedy: Read the console.
  - symptom: Plain HTTP instead of TLS
    cause: The node has no usable certificate, or its issuer has not issued one yet.
    remedy: Read `/report` over HTTP, and check the node's [TLS material](node-config.md#tls).
  - says: ["the gate is closed"]
    from: [internal/agent/telemetry]
    cause: A `must` control failed at boot, so Vault was not started.
    remedy: Fix the controls that `/report` lists.
  - says: ["the host does not pass verification"]
    from: [internal/agent/telemetry]
    cause: A `must` control fails on the running node.
    remedy: Find the cause of the [drift](../concepts/gate.md#drift) before you replace the node.
  - says: ["the agent has not verified the host for …"]
    from: [internal/agent]
    cause: The agent hangs. systemd restarts it within two minutes.
    remedy: If this happens again, replace the machine.
  - says: ["… does not respond"]
    from: [internal/agent]
    cause: The server is starting, or it has crashed.
    remedy: Read the server's log in the [journal](../guides/logs.md#search).
  - says: ["sealed"]
    from: [internal/agent/telemetry]
    cause: The server is waiting for its key holders or its key service.
    remedy: Have the key holders run [`imagebuild unseal`](../guides/key-holders.md#unseal), or check the key service.
  - says: ["removed from the cluster"]
    from: [internal/agent/telemetry]
    cause: The node's Raft peer has been removed.
    remedy: >-
      [Start the node afresh](../guides/members.md#start-a-node-afresh).
  - says: ["the node is not ready: …"]
    from: [internal/agent/telemetry]
    cause: The node has not joined its cluster.
    remedy: Look up the [reason](#joining) that follows.
  - says: ["client certificate required"]
    from: [internal/agent/telemetry]
    symptom: or `Unauthorized`
    cause: node.hcl sets `client_ca` or `basic_auth`.
    remedy: >-
      [Authenticate](../guides/monitoring.md#require-a-password-or-a-client-certificate) your request.
  - says: ["the agent has no token for the server's API"]
    from: [internal/agent/telemetry]
    cause: node.hcl has no `auth` block, and the credential `strongroom.agent.token` is missing.
    remedy: Give the agent a [token](agent-token.md).

console:
  - symptom: >-
      `Access Denied`, from the firmware
    cause: Secure Boot does not trust the image.
    remedy: Enrol the image's [Secure Boot keys](../guides/secure-boot.md).
  - symptom: A kernel panic at every boot
    cause: The root file system differs from what was baked.
    remedy: Check the image with `imagebuild inspect`, and write it to the disk again.
  - says: ["The node is not configured yet: …"]
    from: [internal/catalogue/report]
    cause: >-
      `hostcheck configure` has failed, and with it the gate and the units that depend on it. That also happens when a
      new node has waited 15 minutes for its certificate.
    remedy: Follow the hint, unless `imagebuild up` or `rack up` is running, which signs the certificate.
  - says: ["cannot read node.hcl yet, retrying"]
    from: [internal/node/source]
    cause: The network or the server that provides node.hcl is not up.
    remedy: Check the URL and the image's `node_config_ca`.
  - says: ["cannot log in to … at auth/…", "cannot get a certificate for …"]
    from: [internal/node/issue]
    cause: The certificate issuer refuses the node, or cannot be reached.
    remedy: Follow the hint, and check the [issuer's roles](node-config.md#a-certificate-for-each-node).
  - says: ["the authority cannot validate …"]
    from: [internal/node/issue]
    cause: >-
      The [ACME authority](node-config.md#a-certificate-by-acme) cannot reach port 80 of the node under this name or
      address.
    remedy: Check `firewall.acme_servers`, DNS, and the network between the two.
  - symptom: >-
      `strongroom-open@….service` fails
    cause: The TPM does not unlock the data, for example after a firmware update.
    remedy: The data is intact. [Unlock the node](../guides/firmware.md#unlock-a-node) with the recovery key.
  - says: ["FAIL"]
    from: [internal/catalogue/report]
    symptom: and the name of a control
    cause: >-
      The control fails. It keeps Vault from starting unless the line says `should` or `can reach all nodes at once`.
    remedy: Follow the hint. [CONTROLS.md](../../hardening/CONTROLS.md) explains each control.
  - says: ["FAIL"]
    from: [internal/catalogue/report]
    symptom: and `tenancy-units-known` or `accounts-known`
    cause: The node has a unit or an account that its image does not declare.
    remedy: >-
      If the unit belongs there, add it to the [parameter](../guides/controls.md#set-a-parameter) `allowed_units`.
      Otherwise find out who added it.
  - says: ["UNKNOWN"]
    from: [internal/catalogue/report]
    symptom: and the name of a control
    cause: hostcheck could not read the state that the control checks.
    remedy: Read the error on the next line. If you run hostcheck yourself, run it as root.
  - says: ["verdict PASS at stage boot"]
    from: [internal/platform/lab/imagelab]
    symptom: appears repeatedly
    cause: The server keeps failing, and the gate runs before each new start.
    remedy: Read the server's log in the [journal](../guides/logs.md#search).
  - says: ["waiver expired on …"]
    from: [internal/catalogue/report]
    cause: The waived control now fails. Members keep serving, but new nodes cannot join.
    remedy: Bake an image with the fix or with a new [waiver](../guides/controls.md#waive-a-control).
  - says: ["the server starts with expired TLS material"]
    from: [internal/node/configure]
    cause: The certificate or its CA has expired, or the node's clock is ahead.
    remedy: >-
      Replace the certificate at its source. The node reads it within an hour, or at the next boot if it is a firmware
      credential.

journal:
  - says: ["the cluster cannot lose …", "… has no quorum"]
    from: [internal/cluster/quorum]
    cause: Removing or stopping this node would [endanger the quorum](../concepts/membership.md#one-node-at-a-time).
    remedy: Find the failed members with `vault operator raft autopilot state`. Repair them first, or add a member.
  - says: ["server stopped because of drift"]
    from: [internal/agent]
    cause: >-
      A `must` control failed, and node.hcl sets [`on_drift =
      "stop"`](../guides/monitoring.md#stop-the-server-on-drift).
    remedy: Find the cause, and replace the node.
  - says: ["the new TLS material is invalid, the old one stays in use"]
    from: [internal/node/configure]
    cause: The certificate at the source is invalid.
    remedy: Replace it there before the old certificate expires.
  - says: ["the node's certificate is not renewed, the old one stays in use until …"]
    from: [internal/node/configure]
    cause: The certificate issuer refuses the node, or cannot be reached.
    remedy: Follow the hint. The node tries again every 30 to 60 minutes.
  - says: ["the authority has asked for no request before …"]
    from: [internal/node/issue]
    cause: The node has reached the ACME authority's rate limit.
    remedy: Wait, if the current certificate is valid beyond that time.
  - says: ["cannot send metrics to StatsD", "cannot export to the OTLP collector"]
    from: [internal/agent/telemetry]
    cause: The receiver is down, or the firewall blocks it.
    remedy: Check the receiver and `firewall.egress`.

bake:
  - says: ["… cannot start in the image", "… cannot start on the machine"]
    from: [internal/image, internal/harden/scripts]
    cause: The server needs a shared library, or a version of one, that is not installed.
    remedy: Add the library's package, or use a static build of the server.
  - says: ["the node's verdict at stage … is …"]
    from: [internal/platform/lab/imagelab]
    cause: The image boots, but some controls fail.
    remedy: >-
      Run `imagebuild report` on `report.json`. It shows the expected value, the actual value and its source for each
      control.
  - says: ["the boot has failed"]
    from: [internal/platform/lab/qemu]
    symptom: with `[DEPEND]`
    cause: A file system or another required unit has failed.
    remedy: Look for the first failure in `console.log`. It is usually well above the last lines.
  - says: ["no verdict from the node"]
    from: [internal/platform/lab/imagelab]
    cause: The node does not boot, or does not respond.
    remedy: >-
      Read the end of `console.log`. `connection reset` means that the agent is not running. `deadline exceeded` means
      that the node has no address or that its firewall blocks the request.
  - says: ["the server does not start"]
    from: [internal/platform/lab/imagelab]
    cause: The gate is open, but the server has failed twice.
    remedy: >-
      Read the server's log below the message. It appears only if `debugfs` and `journalctl` are installed on your
      machine.
  - says: ["the machine has stopped"]
    from: [internal/platform/lab/qemu]
    symptom: with `guest-reset`
    cause: The kernel has panicked. This is correct if the root was changed.
    remedy: Read `console.log`.
  - says: ["the machine is still running"]
    from: [internal/platform/lab/qemu]
    cause: The node has not shut down after the power button was pressed.
    remedy: Check whether acpid is missing from the image, or whether a service does not stop.

joining node:
  - symptom: A list of controls
    cause: The host does not pass verification.
    remedy: Apply the fix that the report gives for each control.
  - says:
      - "this node … was retired"
      - "this node was removed from its cluster"
      - "the active node does not list this node"
    from: [internal/cluster]
    cause: The node is no longer a member.
    remedy: >-
      [Start the node afresh](../guides/members.md#start-a-node-afresh).
  - says: ["the server has taken itself for removed while it joined"]
    from: [internal/cluster]
    cause: The server was slow to replay the log, and now rejects every key share.
    remedy: >-
      [Reset or replace the node](../guides/members.md#a-member-reports-that-it-was-removed).
  - says: ["was a member since …, and its server has no data", "has a Raft log without its data"]
    from: [internal/cluster]
    cause: The node has lost its data.
    remedy: >-
      [Remove its peer](../guides/members.md#by-hand) if it is still listed, and start the node afresh.
  - says: ["the cluster has a member with this node's id … at another address"]
    from: [internal/cluster]
    cause: Two nodes share one id.
    remedy: Start this node afresh.
  - says: ["the cluster has another member … at this node's address", "has dead peers at this node's address"]
    from: [internal/cluster]
    cause: An earlier member had the same address.
    remedy: >-
      [Remove the peer](../guides/members.md#by-hand) that used to have this address.
  - says: ["this node's seal cannot decrypt data of the cluster's seal"]
    from: [internal/cluster]
    cause: The node has another key, or may not use the key.
    remedy: Give the node the cluster's seal key, and the permission to use it.
  - says: ["cannot find members by auto_join"]
    from: [internal/cluster]
    cause: The search through the cloud's API has failed.
    remedy: >-
      Read the cloud's error, which follows. Check the instance's identity and permissions, `firewall.egress`, the
      clock, and the tags of the other instances.
  - says: ["the server sealed itself because it seemed to be removed"]
    from: [internal/cluster]
    cause: >-
      The server has [wrongly concluded](../guides/members.md#a-member-reports-that-it-was-removed) that it was removed.
    remedy: Restart the machine.

member:
  - says: ["has a certificate that is not valid for …"]
    from: [internal/cluster]
    cause: The member's certificate lacks the name that the node expects.
    remedy: Issue a certificate with that name, or set `server_name` in the `join` block.
  - says: ["has a certificate of an unknown CA"]
    from: [internal/cluster]
    cause: The node does not trust the member's CA.
    remedy: Add the CA to `strongroom.tls.ca`, or to `ca` in the `leader` block.
  - says: ["has a certificate that is valid from … to …"]
    from: [internal/cluster]
    cause: The certificate is not valid by the node's clock.
    remedy: Renew the certificate, or correct the clock.
  - says: ["has a clock that is … ahead of", "has a clock that is … behind"]
    from: [internal/cluster]
    cause: The clocks differ by more than 30 seconds.
    remedy: Check the time servers of both nodes.
  - says: ["has seal type …, this node has …"]
    from: [internal/cluster]
    cause: All members need the same seal.
    remedy: Correct the `seal` block.
  - says: ["belongs to cluster …"]
    from: [internal/cluster]
    cause: The member has another cluster name.
    remedy: Correct `cluster.name`, or the addresses in the `join` block.
  - says: ["runs …, this node …, which is older"]
    from: [internal/cluster]
    cause: The node's server is older than the cluster's.
    remedy: Use an image with the cluster's release or a newer one. A difference in the patch release is allowed.
  - says: ["refuses the connection", "does not respond", "its cluster port …"]
    from: [internal/cluster]
    cause: The member is down, or a firewall blocks it.
    remedy: Check that the member is running, and check `firewall.cluster_peers` on both nodes.
  - says: ["is changing its seal"]
    from: [internal/cluster]
    cause: No node can join during that change.
    remedy: Finish the [change of the seal](../guides/seals.md) first.
  - says: ["runs Vault Enterprise"]
    from: [internal/cluster]
    cause: The node has another edition.
    remedy: Use an image with Vault Enterprise.
  - says: ["is sealed"]
    from: [internal/cluster]
    cause: A sealed member admits no node.
    remedy: Unseal that member.
  - says: ["knows no active node"]
    from: [internal/cluster]
    cause: The cluster has no leader.
    remedy: >-
      [Recover the cluster's quorum](../guides/emergencies.md#lost-quorum).

rollout:
  - says: ["runs the new image and does not pass verification"]
    from: [internal/operate/rollout]
    cause: The controls that the message lists fail. A new node has 90 seconds to pass.
    remedy: Fix the image, and roll out the fixed image.
  - says: ["no new node has joined"]
    from: [internal/operate/rollout]
    cause: >-
      The machine did not start, its gate is closed, or it [could not become
      active](../concepts/membership.md#a-node-that-could-not-become-active). The rollout waits for `--timeout`, which
      is 20 minutes by default.
    remedy: Read the machine's [console and report](../guides/diagnose.md#find-the-cause).
  - says: ["could not take over as the active node"]
    from: [internal/operate/rollout]
    cause: >-
      The message names the [obstacle](../concepts/membership.md#a-node-that-could-not-become-active) and its remedy.
    remedy: Remove the obstacle. If it is meant, tolerate its kind both in node.hcl and with `--tolerate`.
  - says: ["keeps the key shares of"]
    from: [internal/cluster/quorum]
    cause: >-
      A machine that is to be replaced keeps shares that their owners have not fetched. The rollout cannot know this of
      a member whose agent is silent.
    remedy: >-
      [Fetch or discard them](../guides/key-holders.md#fetch-your-share). If that is impossible, `--tolerate shares`
      accepts their loss.
  - says: ["is changing its seal"]
    from: [internal/operate/rollout]
    cause: A member has a node.hcl with another seal than the cluster.
    remedy: Finish the [change](../guides/seals.md), or take it back.
  - says: ["is active again and was not removed"]
    from: [internal/operate/rollout]
    cause: No new node passed the [test as the active node](../concepts/rollouts.md#servers-that-have-no-agent).
    remedy: Read the reason that follows, and the log of the new node's server.
  - says: ["was removed, but its server … is still unsealed"]
    from: [internal/operate/rollout]
    cause: Your command has not stopped the old server.
    remedy: Stop it.
  - says: ["nothing identifies itself at …"]
    from: [internal/operate/rollout]
    cause: An earlier run has removed that node, and its successor may be starting.
    remedy: >-
      Look at the machine. If no successor is starting, run your command yourself with the variables that the message
      names.
  - says: ["no agent answers"]
    from: [internal/operate/rollout]
    cause: A member is not healthy, and the rollout cannot tell whether it is a new node.
    remedy: Check `firewall.monitoring`, the certificates and the agents' password.
  - says: ["has joined with the wrong image"]
    from: [internal/operate/rollout]
    cause: Whatever starts your machines still uses the old image.
    remedy: Point it at the new image.
  - says: ["has joined with another node.hcl"]
    from: [internal/operate/rollout]
    cause: Whatever starts your machines uses another file than `--node-config` names.
    remedy: Give both the same file.
  - says: ["has fallen back from"]
    from: [internal/operate/nodeops]
    cause: The image has failed its trial on a node that is [upgraded in place](../guides/upgrade-in-place.md).
    remedy: Fix the reason that follows. Roll out the fixed image, or run `imagebuild node forget-images` first if the cause was not in the image.
  - says: ["is down, and cannot get the image"]
    from: [internal/operate/rollout]
    cause: A member that should be upgraded in place is switched off.
    remedy: Start it, or replace it with a rollout that has a command.
  - says: ["the cluster has … of … members"]
    from: [internal/operate/rollout]
    cause: A machine is missing, or has failed to join.
    remedy: Start or replace that machine. If the cluster is meant to be smaller, change its directory, or pass `--size` to `rollout`.
  - says: ["the active node has not heard from …"]
    from: [internal/cluster/quorum]
    cause: That member has just failed, or does not apply the Raft log.
    remedy: Repair the member. The rollout continues when it is back.

shares:
  - says: ["does not decrypt"]
    from: [internal/operate/holder]
    cause: The private key is not the share's.
    remedy: Pass `--identity`.
  - says: ["is damaged"]
    from: [internal/cluster/keyshares]
    cause: The file was changed.
    remedy: Use your backup of it.
  - says: ["belongs to the cluster", "seems to belong to another cluster"]
    from: [internal/cluster/keyshares]
    cause: The share is from another cluster, or from an earlier one of this name.
    remedy: Select the right context.
  - says: ["rekey has replaced it"]
    from: [internal/cluster/keyshares]
    cause: The share is outdated.
    remedy: Run `shares fetch`, if you are still a holder.
  - says: ["requires the older shares"]
    from: [internal/cluster/keyshares]
    cause: An older backup was restored, or the node has missed a rekey.
    remedy: Ask the earlier holders.

restore:
  - says: ["nothing was restored"]
    from: [internal/operate/restore]
    cause: The reason follows in the message. The target is unchanged.
    remedy: Fix the cause, and run the command again.
  - says: ["the target already is the cluster"]
    from: [internal/operate/restore]
    cause: An earlier run has succeeded, or this is the original cluster.
    remedy: Log in as usual.
  - says: ["the server may have the whole archive"]
    from: [internal/operate/restore]
    cause: If the server has received all of it, it applies the snapshot by itself.
    remedy: Run the command again. If the restore has succeeded, you get the message in the previous row.
  - says: ["the server may have the whole archive … no result within …"]
    from: [internal/operate/restore]
    cause: The server may hang. Vault 1.21 can, rarely, deadlock before it applies a snapshot.
    remedy: If `vault status` does not respond either, restart the machine. Then run the command again.
  - says: ["the server has sealed itself while it applied the snapshot"]
    from: [internal/operate/restore]
    cause: The server's log contains the reason, such as a full disk.
    remedy: Restart the machine, and run the command again.

installer:
  - says: ["retrying in …"]
    from: [internal/node/install]
    cause: The server does not respond, has stalled for 30 seconds, or serves a different file.
    remedy: >-
      Check the server. The installation starts again after 5 seconds, and later after up to a minute, until it
      succeeds.
  - says: ["… has this image already"]
    from: [cmd/hostcheck]
    cause: The firmware has booted from the network first.
    remedy: Restart the machine, and change the boot order if the message returns.
  - says: ["warning: cannot create a boot entry"]
    from: [internal/node/install]
    cause: The installation is complete, but the firmware has refused the entry.
    remedy: Put the disk first in its setup.
  - says: ["it has the partitions of another image, and may have data"]
    from: [internal/node/datadisk]
    cause: The disk belongs to an earlier node.
    remedy: If you no longer need its data, [erase the disk](../guides/netboot.md#erase-a-used-disk).
  - says: ["the disk is too small", "its block size is … bytes"]
    from: [internal/node/install, internal/node/datadisk]
    cause: >-
      The disk must be at least as large as `disk.raw` and have the [block
      size](../guides/hardware.md#disks-with-blocks-of-4096-bytes) of the image. Nothing was written.
    remedy: Select another disk, or bake an image that fits.
  - says: ["faulty disk"]
    from: [internal/node/install]
    cause: The disk did not return the data that was written to it.
    remedy: Replace the disk.

bmc:
  - says: ["unreachable"]
    from: [internal/operate/redfish]
    cause: The BMC did not answer within a minute, stayed busy for that long, or has no free session.
    remedy: Check the address and the route to the management network, or close unused sessions.
  - says: ["its certificate is not trusted"]
    from: [internal/operate/redfish]
    cause: The certificate is not from a trusted CA, is not the pinned one, or is malformed.
    remedy: >-
      [Trust the certificate](../guides/bmc.md#trust-its-certificate), or replace a malformed one.
  - says: ["access refused"]
    from: [internal/operate/redfish]
    cause: The password is wrong or must be changed, the account is locked, or its role is too low.
    remedy: Check the password, and give the account the role Administrator.
  - says: ["a licence is missing"]
    from: [internal/operate/redfish]
    cause: The feature requires a licence from the vendor.
    remedy: Install the licence, or boot the machine by PXE.
  - says: ["not supported"]
    from: [internal/operate/redfish]
    cause: The BMC or its firmware lacks the feature.
    remedy: Check that Redfish is enabled, and update the BMC's firmware.
