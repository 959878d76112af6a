# strongroom-break-glass: starts what the key holders then authorise, a new root token or new keys.
path "sys/generate-root/*" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "sys/generate-root-token/*" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "sys/rekey/*" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "sys/rekey-recovery-key/*" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "sys/rotate/root/*" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "sys/rotate/recovery/*" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
