# strongroom-snapshot: what `hostcheck snapshot` asks.
path "sys/storage/raft/snapshot" { capabilities = ["read"] }
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
