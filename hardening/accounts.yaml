family: accounts
parameters:
  - name: allowed_accounts
    type: account_list
    default: ""
    description: >
      Additional accounts that packages bring, such as prometheus. They still cannot log in, or be in a group other than
      their own.
controls:
  - id: accounts-no-login
    title: No account can log in, and only root has user ID 0
    severity: must
    stage: boot
    guide: [E1, B1, B12]
    refs: ["CIS 5.4", "CIS 7.2"]
    rationale: >
      Without a login shell and a usable password there are no interactive sessions, no shell history and no
      accounts to off-board.
    fix: ${layout.rebuild}; provisioners must not add users with login shells
    resources:
      - account: {name: "*"}

  - id: shell-history-absent
    title: Home directories contain no shell history and no token files
    severity: must
    stage: boot
    guide: [B8, B12]
    rationale: >
      Root tokens often remain in history files and ~/.vault-token after a manual setup. ~/.vault configures a
      token helper, which stores tokens elsewhere. The check covers every home directory in the account database,
      and every directory below /home, which may be left over from a deleted account.
    fix: remove the reported file and revoke the tokens that it contains
    resources:
      - home_traces:
          name: history
          files:
            - .bash_history
            - .sh_history
            - .zsh_history
            - .ash_history
            - .history
            - .mysql_history
            - .node_repl_history
            - .psql_history
            - .python_history
            - .rediscli_history
            - .sqlite_history
            - .lesshst
            - .viminfo
      - home_traces:
          name: tokens
          files: [.vault-token, .bao-token, .vault, .openbao]

  - id: login-keys-absent
    title: No SSH key or host trust file allows a login
    severity: must
    stage: boot
    guide: [E1, B22]
    rationale: >
      The image was built over SSH, and somebody still has that key. There is no SSH server, but one that a
      package adds must not find an authorised key. On a writable root, systemd-tmpfiles would also create root's
      .ssh at each boot, with a key from a credential of the hypervisor.
    fix: ${layout.rebuild}; the shutdown at the end of the build removes the keys
    when: {layout: installed}
    resources:
      - home_traces:
          name: login-keys
          files: [.ssh/authorized_keys, .ssh/authorized_keys2, .rhosts, .shosts, .k5login]
      - file: {path: /etc/tmpfiles.d/provision.conf, target: /dev/null}
      - absent: {path: /etc/ssh/authorized_keys.d}
      - absent: {path: /etc/hosts.equiv}

  - id: home-credentials-absent
    title: Home directories contain no personal or cloud credentials
    severity: must
    stage: boot
    guide: [B8, B16]
    rationale: >
      A cloud key in a home directory stays valid after its owner has left, and often gives access to more than
      the node, such as the key that unseals ${server.name} or the bucket with its snapshots. Instance identity
      needs no file.
    fix: remove the reported file and revoke the credentials in it
    resources:
      - home_traces:
          name: credentials
          files:
            - .netrc
            - .git-credentials
            - .pgpass
            - .aws/credentials
            - .azure/accessTokens.json
            - .azure/msal_token_cache.json
            - .azure/service_principal_entries.json
            - .boto
            - .config/containers/auth.json
            - .config/gcloud/access_tokens.db
            - .config/gcloud/application_default_credentials.json
            - .config/gcloud/credentials.db
            - .config/gcloud/legacy_credentials
            - .config/gh/hosts.yml
            - .config/rclone/rclone.conf
            - .docker/config.json
            - .gnupg/private-keys-v1.d
            - .kube/config
            - .my.cnf
            - .oci/config
            - .pypirc
            - .s3cfg
            - .ssh/authorized_keys
            - .ssh/authorized_keys2
            - .ssh/id_dsa
            - .ssh/id_rsa
            - .ssh/id_ecdsa
            - .ssh/id_ecdsa_sk
            - .ssh/id_ed25519
            - .ssh/id_ed25519_sk
            - .terraform.d/credentials.tfrc.json
      - when: {layout: installed}
        home_traces:
          name: credentials-installed
          files: [.ssh/config, .config/doctl/config.yaml, .npmrc]

  - id: leaked-secrets-absent
    title: A search of the image finds no keys, tokens or passwords in known formats
    severity: must
    stage: image
    guide: [B8, B16]
    rationale: >
      Everybody who can copy the image can read the secrets in it, and every node made from it has the same ones.
      Builds leave keys in home directories, tokens in logs, and passwords in the user data that cloud-init
      stores. Every file in these places is searched for known formats of secrets; environment files, histories
      and user data are also searched for variables with telling names. Package databases and caches are skipped.
    fix: remove the file and revoke the secret, since it was on a disk; provide secrets to a node when it boots
    resources:
      - leaked_secrets:
          places: [/etc, /home, /opt, /root, /srv, /tmp, /usr/local, /var]
          passed_over: [/var/cache, /var/lib/apt, /var/lib/dnf, /var/lib/dpkg, /var/lib/rpm]
          # Copies of the build user's home and cloud-init's state, which the simulated shutdown removes before the check.
          before: /run/strongroom-before
          named:
            - .env
            - "*.env"
            - .profile
            - .bash_profile
            - .bashrc
            - .zshrc
            - .*history
            - /etc/environment
            - /etc/environment.d/*
            - /etc/default/*
            - /etc/sysconfig/*
            - /etc/profile
            - /etc/profile.d/*
            - /etc/systemd/system/*.service
            - /etc/systemd/system/*.d/*
            - /etc/cloud/cloud.cfg.d/*
            - /var/lib/cloud/instances/*/*.txt*
            - /var/lib/cloud/instances/*/*.cfg
            - /var/lib/cloud/instances/*/scripts/*
            - /var/lib/cloud/seed/*/*
            - /var/lib/waagent/*.xml
            - /var/log/cloud-init*.log
            - /var/log/installer/*

  - id: process-secrets-absent
    title: No process has a token or unseal key in its command line or environment
    severity: must
    stage: boot
    guide: [B8, B16, B21]
    rationale: >
      Every process can read the command lines of others, and child processes inherit the environment. Tokens are
      found by their format and by the names of the variables that the CLI reads. The report shows where a token
      was found, never its value.
    fix: stop the process, revoke the token, and provide it on standard input or in a file with mode 0600
    resources:
      - process_secrets: {variables: [VAULT_TOKEN, VAULT_DEV_ROOT_TOKEN_ID, VAULT_UNSEAL_KEY, BAO_TOKEN, BAO_DEV_ROOT_TOKEN_ID, BAO_UNSEAL_KEY]}

  - id: accounts-known
    title: Only the accounts of the image exist, and none is a member of a privileged group
    severity: must
    stage: boot
    guide: [B1, B6]
    refs: ["CIS 7.2"]
    rationale: >
      An additional account is another tenant, and two accounts with the same ID are the same account. Members of
      groups such as disk, shadow or sudo can become root. The accounts of the base system own no files and run no
      processes.
    fix: >
      remove the package or provisioner that adds the account; if the node needs it, add allowed_accounts = "NAME" to the
      template's parameters and bake again
    resources:
      - accounts_known:
          users:
            - root
            - daemon
            - bin
            - sys
            - sync
            - games
            - man
            - lp
            - mail
            - news
            - uucp
            - proxy
            - www-data
            - backup
            - list
            - irc
            - gnats
            - _apt
            - nobody
            - systemd-network
            - systemd-resolve
            - systemd-timesync
            # From the package systemd-journal-remote; no process uses it.
            - systemd-journal-remote
            - messagebus
            - _chrony
            - tss
            - hostcheck-diagnose
            - hostcheck-operator
            - ${distribution.accounts}
            - ${server.account}
          added: ["${allowed_accounts}"]
          members: ["${distribution.groups}"]

  - id: root-home-closed
    title: Only root can access root's home directory
    severity: must
    stage: boot
    guide: [B20, B12]
    rationale: The directory should be empty. Anything that is placed there must not be readable by other accounts.
    fix: ${layout.rebuild}
    resources:
      - when: {family: debian}
        file: {path: /root, mode: "0700", uid: 0, gid: 0}
      - when: {family: rhel}
        file: {path: /root, mode: "0550", uid: 0, gid: 0}
