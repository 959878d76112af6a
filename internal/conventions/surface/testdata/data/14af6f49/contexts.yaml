current: prod
contexts:
    prod:
        cluster_ca: |
            -----BEGIN CERTIFICATE-----
            MIIBXTCCAQKgAwIBAgIIKTa6nBGCjqwwCgYIKoZIzj0EAwIwEjEQMA4GA1UEAxMH
            dGVzdCBDQTAeFw0yNjEyMjYwMDMyNDFaFw0yNjEyMjgwMDMyNDFaMBIxEDAOBgNV
            BAMTB3Rlc3QgQ0EwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARvl7BifUK+F0R0
            Sk7ffBRqQIaT3CdFsylQt6NAzHGjD04mu5sinHJQHSlpG8zA5NBluXPYnRRpsRTs
            eqQ6Rho4o0IwQDAOBgNVHQ8BAf8EBAMCAgQwDwYDVR0TAQH/BAUwAwEB/zAdBgNV
            HQ4EFgQUMrt1L82UixR22KKkK/KBqqX6RacwCgYIKoZIzj0EAwIDSQAwRgIhAJ3m
            yG5rU9Ss408Dd9TZbkcyzI7UUcA3dObUwo8imyvRAiEA/mNukOUjI0l9xG3xFZOC
            hjKTpVsJsqbmYNEOks2o7wE=
            -----END CERTIFICATE-----
        certificate: |
            -----BEGIN CERTIFICATE-----
            MIIBpDCCAUqgAwIBAgIULVdvDsdh7+oHcx19Z8NarLL/O6YwCgYIKoZIzj0EAwIw
            HzEdMBsGA1UEAxMUU3Ryb25ncm9vbSBvcGVyYXRvcnMwIBcNMjYxMjI3MDAyODEx
            WhgPMjEyNTA3MjEwMDMzMTFaMCsxGTAXBgNVBAsTEHN0cm9uZ3Jvb206YWRtaW4x
            DjAMBgNVBAMTBWFsaWNlMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEcTo3dPrZ
            qV1Lhg9c3BKJJqtEyHUGBveXLVDnA0KyRrXsbqEjDzodRt0TM0Vfo53lxXCfheo8
            ckE+I4QOMemECKNWMFQwDgYDVR0PAQH/BAQDAgeAMBMGA1UdJQQMMAoGCCsGAQUF
            BwMCMAwGA1UdEwEB/wQCMAAwHwYDVR0jBBgwFoAU2HIEWTwbxay1OR12YbrukUzD
            d7AwCgYIKoZIzj0EAwIDSAAwRQIhAJNvXXG8BYV/GWynu4Ig41+QSAmHkOqR3R35
            g6WY3Ir3AiAKLDwf2eObSF/yTXjLpxYhJjseMkEkhbf2SNsNNzLm1A==
            -----END CERTIFICATE-----
            -----BEGIN PRIVATE KEY-----
            MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQga3dq5Q+EfWKyZdXt
            q4lm2KDjhGZd5NNeKRKxj9wF11ChRANCAARxOjd0+tmpXUuGD1zcEokmq0TIdQYG
            95ctUOcDQrJGtexuoSMPOh1G3RMzRV+jneXFcJ+F6jxyQT4jhA4x6YQI
            -----END PRIVATE KEY-----
        nodes:
            - address: vault-1.example.net:9811
              node_id: 7d444840-9dc0-41d1-b245-5ffdce74fad2
              key: sha256:1111111111111111111111111111111111111111111111111111111111111111
            - address: '[2001:db8::2]:9811'
              node_id: 0b0e5f5c-6f0b-4c58-9a5e-2f3f1c7d8e94
              key: sha256:2222222222222222222222222222222222222222222222222222222222222222
              discovered: true
        moved:
            - sha256:3333333333333333333333333333333333333333333333333333333333333333
    test:
        cluster_ca: ca.crt
        certificate: bob.crt
        key: bob.key
        port: 9812
        proxy: socks5://bastion.example.net:1080
        server_name: vault.example.net
        nodes:
            - address: 192.0.2.1:9812
