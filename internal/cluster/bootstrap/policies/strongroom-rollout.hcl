# strongroom-rollout: what `imagebuild rollout` asks.
path "sys/storage/raft/configuration" { capabilities = ["read"] }
path "sys/storage/raft/autopilot/state" { capabilities = ["read"] }
path "sys/storage/raft/remove-peer" { capabilities = ["update"] }
path "sys/step-down" { capabilities = ["update", "sudo"] }
# What a new node needs in order to become the active node.
path "sys/audit" { capabilities = ["read", "sudo"] }
path "sys/auth" { capabilities = ["read"] }
path "sys/mounts" { capabilities = ["read"] }
path "sys/mounts/*" { capabilities = ["read"] }
path "sys/plugins/catalog" { capabilities = ["read"] }
path "sys/plugins/catalog/*" { capabilities = ["read", "sudo"] }
# The lock for removals, and the intended size of the cluster.
path "strongroom/data/retire" { capabilities = ["create", "read", "update"] }
path "strongroom/data/rollout" { capabilities = ["create", "read", "update"] }
path "strongroom/data/up" { capabilities = ["create", "read", "update"] }
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
