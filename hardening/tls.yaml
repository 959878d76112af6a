family: tls
parameters:
  - name: certificate_days
    type: number
    default: "14"
    least: 1
    most: 365
    description: How many days before its expiry the listener's certificate must be renewed.
controls:
  - id: tls-versions-new
    title: ${server.name} rejects TLS versions older than the configured minimum
    severity: must
    stage: run
    guide: [B3, B17]
    rationale: >
      Each TLS version is offered in a handshake of its own. This shows what the running server accepts, which may
      differ from its configuration.
    fix: restart ${server.unit}; let hostcheck configure write the configuration
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: versions, min_version: "${tls_min_version}"}

  - id: tls-suites-strong
    title: ${server.name} accepts only cipher suites with forward secrecy
    severity: must
    stage: run
    guide: [B17]
    rationale: >
      With forward secrecy, recorded traffic cannot be decrypted if the certificate's key leaks later. Suites
      without it, and others that Go lists as insecure, are offered alone, because the server would otherwise
      choose a better one.
    fix: remove tls_cipher_suites from the server block of node.hcl
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: suites, strong_suites: true}

  - id: tls-plaintext-refused
    title: ${server.name} rejects requests without TLS
    severity: must
    stage: run
    guide: [B3]
    rationale: Everybody on the network path can read a token that is sent in plaintext.
    fix: let hostcheck configure write the configuration, and restart ${server.unit}
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: plaintext, plaintext_refused: true}

  - id: tls-certificate-trusted
    title: The listener's certificate is issued by a trusted CA
    severity: must
    stage: run
    guide: [B3]
    rationale: >
      A self-signed certificate, such as the one that the vendor's package generates, proves nothing to a client.
      The check uses the certificate that the running server presents, which may differ from the one on disk.
    fix: >
      append the intermediate certificates to strongroom.tls.crt, put the root certificate into strongroom.tls.ca,
      and reboot
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: trusted, trusted: true}

  - id: tls-certificate-names
    title: The listener's certificate is valid for the address that clients use
    severity: must
    stage: run
    guide: [B3]
    rationale: >
      If the names do not match, clients can connect only without verifying the certificate. The cluster port is
      not checked, because the nodes generate their own certificates for it.
    fix: issue the certificate with the host of api_addr as a subject alternative name
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: names, names: [api_addr]}

  - id: tls-certificate-valid
    title: The listener's certificate has not expired and is already valid
    severity: must
    stage: run
    guide: [B3, B14]
    rationale: Clients reject a certificate outside of its validity period.
    fix: issue a new certificate, provide it to the node and reboot; if the certificate is valid, correct the clock
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: validity, valid: true}

  - id: tls-certificate-renewed
    title: The listener's certificate is not close to its expiry
    severity: should
    stage: run
    guide: [B3, B23]
    rationale: >
      The report warns while there is still time to renew it. The parameter certificate_days sets how long before.
    fix: issue a new certificate, provide it to the node and reboot
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: renewal, days_left: "${certificate_days}"}

  - id: tls-key-strong
    title: The listener's certificate has a strong key and signature
    severity: must
    stage: run
    guide: [B17]
    rationale: Smaller keys are no longer recommended, and SHA-1 and MD5 signatures can be forged.
    fix: issue the certificate with a new key, ECDSA P-256 or stronger
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: key, min_key_bits: {RSA: 2048, ECDSA: 256, Ed25519: 256}}

  - id: tls-headers-strict
    title: Responses contain the header Strict-Transport-Security
    severity: must
    stage: run
    guide: [B3]
    rationale: >
      With HSTS for one year, browsers connect only with TLS. If the configuration hides the server's version
      (redact_version), responses must not contain it either.
    fix: let hostcheck configure write the configuration, and restart ${server.unit}
    resources:
      - tls_listener: {config: "${server.config}", authorities: "${server.run}/tls/ca.crt", name: headers, hsts_seconds: 31536000, redacted: true}
