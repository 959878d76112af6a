# The modules for the clouds pass their variables of the same names on, so each rule exists once. modules/README.md
# describes the variables. A rule that compares two variables is a precondition in outputs.tf.

variable "cloud" {
  description = "The parts of node.hcl that depend on the cloud."
  type = object({
    auth           = string                    # the label of the issuer's auth block
    auth_options   = optional(map(string), {}) # its further keys
    auto_join      = string
    blocks         = string # the seal and retire blocks
    peers          = list(string)
    load_balancers = list(string)
    virtual_ips    = optional(list(string), [])
    store          = object({ type = string, options = map(string) })                  # for backups and the lock
    secrets        = object({ type = string, prefix = string, options = map(string) }) # for the key shares
    max_bytes      = number                                                            # of the user data
  })
  nullable = false
}

variable "name" {
  description = "The name of the cluster."
  type        = string
  nullable    = false

  validation {
    condition     = can(regex("^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$", var.name))
    error_message = "name must consist of at most 32 lower-case letters, digits and inner dashes."
  }
}

variable "hostname" {
  description = "The DNS name of the load balancer."
  type        = string
  nullable    = false

  validation {
    condition     = can(regex("^(?i)([a-z0-9]([a-z0-9-]*[a-z0-9])?\\.)+[a-z]([a-z0-9-]*[a-z0-9])?$", var.hostname))
    error_message = "hostname must be a DNS name without a scheme or a port, such as vault.example.net."
  }
}

variable "node_count" {
  description = "The number of nodes."
  type        = number
  default     = 3
  nullable    = false

  validation {
    condition     = contains([3, 5, 7, 9], var.node_count)
    error_message = "node_count must be 3, 5, 7 or 9. An even number tolerates no more failures than one node less."
  }
}

variable "disk_size" {
  description = "The size of the boot disk in GiB."
  type        = number
  default     = null

  validation {
    condition     = var.disk_size == null ? true : var.disk_size >= 4 && floor(var.disk_size) == var.disk_size
    error_message = "disk_size must be a whole number of GiB, and at least 4."
  }
}

variable "data_disk_size" {
  description = "The size of a separate disk for the data in GiB."
  type        = number
  default     = null

  validation {
    condition     = var.data_disk_size == null ? true : var.data_disk_size >= 32 && var.data_disk_size % 1 == 0
    error_message = "data_disk_size must be a whole number of GiB, and at least 32."
  }
}

variable "clients" {
  description = "The networks that may use the server."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition = alltrue([for n in var.clients :
      n != "0.0.0.0" && n != "::" &&
      try(cidrsubnet(n, 0, 0) == n && !endswith(n, "/0"), cidrhost("${n}/128", 0) == n, cidrhost("${n}/32", 0) == n, false)
    ])
    error_message = "clients must list networks without host bits, such as 10.0.0.0/8, and not 0.0.0.0/0."
  }
}

variable "monitoring" {
  description = "The networks that may reach the agents."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition = alltrue([for n in var.monitoring :
      n != "0.0.0.0" && n != "::" &&
      try(cidrsubnet(n, 0, 0) == n && !endswith(n, "/0"), cidrhost("${n}/128", 0) == n, cidrhost("${n}/32", 0) == n, false)
    ])
    error_message = "monitoring must list networks without host bits, such as 10.0.0.0/8, and not 0.0.0.0/0."
  }
}

variable "operators" {
  description = "The networks that may reach each node directly."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition = alltrue([for n in var.operators :
      n != "0.0.0.0" && n != "::" &&
      try(cidrsubnet(n, 0, 0) == n && !endswith(n, "/0"), cidrhost("${n}/128", 0) == n, cidrhost("${n}/32", 0) == n, false)
    ])
    error_message = "operators must list networks without host bits, such as 10.0.0.0/8, and not 0.0.0.0/0."
  }
}

variable "log_receivers" {
  description = "The networks that receive the journal."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition = alltrue([for n in var.log_receivers :
      n != "0.0.0.0" && n != "::" &&
      try(cidrsubnet(n, 0, 0) == n && !endswith(n, "/0"), cidrhost("${n}/128", 0) == n, cidrhost("${n}/32", 0) == n, false)
    ])
    error_message = "log_receivers must list networks without host bits, such as 10.0.0.0/8, and not 0.0.0.0/0."
  }
}

variable "operator_ca" {
  description = "A reference to the operators' CA, which turns the operator's API on."
  type        = string
  default     = null

  validation {
    condition     = var.operator_ca == null || can(regex("^(file:/|https://|arn:aws[a-z-]*:secretsmanager:|projects/)[^\\s\"$\\\\{]+$", var.operator_ca))
    error_message = "operator_ca must be a reference, such as file:/etc/ssl/certs/operator-ca.pem."
  }
}

variable "operator_revoked" {
  description = "The serial numbers of revoked certificates of the operators' CA."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for serial in var.operator_revoked : can(regex("^[0-9A-Fa-f][0-9A-Fa-f:]*$", serial))])
    error_message = "operator_revoked must list serial numbers in hexadecimal."
  }
}

variable "hide_uninitialised" {
  description = "Whether a node refuses even operators until it is initialised."
  type        = bool
  default     = true
  nullable    = false
}

variable "strict_egress" {
  description = "Whether the nodes may connect only to the hosts that node.hcl implies, and to those in egress."
  type        = bool
  default     = true
  nullable    = false
}

variable "egress" {
  description = "Further destinations of the nodes."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition = alltrue([for e in var.egress : try(
      cidrsubnet(e, 0, 0) == e,
      cidrhost("${e}/32", 0) == e,
      contains([for port in regex(":([1-9]\\d{0,4})$", e) : tonumber(port) < 65536], true) && try(
        cidrsubnet(regex("^\\[?(.*?)\\]?:\\d+$", e)[0], 0, 0) == regex("^\\[?(.*?)\\]?:\\d+$", e)[0],
        cidrhost("${regex("^([\\d.]+):\\d+$", e)[0]}/32", 0) != "",
        cidrhost("${regex("^\\[(.+)\\]:\\d+$", e)[0]}/128", 0) != "",
        can(regex("^(\\*\\.)?([\\w-]+\\.)*[A-Za-z][\\w-]*:\\d+$", e)),
      ),
      false,
    )])
    error_message = "egress must list entries such as db.example.net:5432, 10.4.0.0/24:636 or 10.3.0.0/16."
  }
}

variable "ca" {
  description = "A reference to the cluster's CA certificates."
  type        = string
  default     = "file:/etc/ssl/certs/vault-ca.pem"
  nullable    = false

  validation {
    condition     = can(regex("^(file:/|https://|arn:aws[a-z-]*:secretsmanager:|projects/)[^\\s\"$\\\\{]+$", var.ca))
    error_message = "ca must be a reference, such as file:/etc/ssl/certs/vault-ca.pem."
  }
}

variable "pki_address" {
  description = "The Vault or OpenBao that issues the nodes' certificates."
  type        = string
  default     = null

  validation {
    condition = var.pki_address == null || try(
      tonumber(coalesce(regex("^https://(?:[\\w.-]+|\\[[\\da-f:]+\\])(?::([1-9]\\d*))?/?$", var.pki_address)[0], 443)) < 65536,
      false,
    )
    error_message = "pki_address must be an https URL without a path, such as https://pki.example.net:8200."
  }
}

variable "pki" {
  description = "The issuer's roles and mounts."
  type = object({
    role       = optional(string, "strongroom-node")
    mount      = optional(string)
    namespace  = optional(string)
    auth_role  = optional(string, "strongroom-node")
    auth_mount = optional(string)
  })
  default  = {}
  nullable = false

  validation {
    condition     = alltrue([for v in values(var.pki) : v == null || can(regex("^\\w[\\w./-]*$", v))])
    error_message = "pki must contain names and paths of letters, digits, dots, dashes and underscores."
  }
}

variable "tls_secret" {
  description = "A reference to one PEM file with a certificate for hostname and its key."
  type        = string
  default     = null

  validation {
    condition     = var.tls_secret == null || can(regex("^(file:/|https://|arn:aws[a-z-]*:secretsmanager:|projects/)[^\\s\"$\\\\{]+$", var.tls_secret))
    error_message = "tls_secret must name a secret in the cloud's secret store. It must not contain the secret itself."
  }
}

variable "cluster_issuer" {
  description = "Whether the cluster issues the certificates of its own nodes, which start with tls_secret."
  type        = bool
  default     = false
  nullable    = false
}

variable "key_holders" {
  description = "The name and the age public key of each holder of a share of the recovery key."
  type        = map(string)
  nullable    = false

  validation {
    condition     = length(var.key_holders) >= 1 && length(var.key_holders) <= 20
    error_message = "key_holders must name 1 to 20 holders."
  }

  validation {
    condition     = alltrue([for n in keys(var.key_holders) : can(regex("^[A-Za-z0-9]([\\w.-]*[A-Za-z0-9])?$", n)) && n != "provisioner"])
    error_message = "A name in key_holders must consist of letters, digits and inner . - _, and not be provisioner."
  }

  validation {
    condition     = alltrue([for k in values(var.key_holders) : can(regex("^(age1([02-9ac-hj-np-z]{58}|(pq|tag|tagpq|yubikey)1[02-9ac-hj-np-z]+)|ssh-(ed25519|rsa) [A-Za-z0-9+/=]+)$", k))])
    error_message = "key_holders must contain age public keys (age1...), or SSH public keys without their comments."
  }

  validation {
    condition     = length(distinct(values(var.key_holders))) == length(var.key_holders)
    error_message = "Each of the key_holders needs a key of their own."
  }
}

variable "keep_shares_on_node" {
  description = "Whether the key holders can also fetch their shares through the operator's API."
  type        = bool
  default     = false
  nullable    = false
}

variable "threshold" {
  description = "How many key holders are needed. The default is 2, which requires at least three holders."
  type        = number
  default     = null

  validation {
    condition     = contains(range(1, 21), coalesce(var.threshold, 1))
    error_message = "threshold must be a whole number from 1 to 20."
  }
}

variable "provisioner" {
  description = "The age public key of whoever sets the cluster up."
  type        = string
  nullable    = false

  validation {
    condition     = can(regex("^(age1([02-9ac-hj-np-z]{58}|(pq|tag|tagpq|yubikey)1[02-9ac-hj-np-z]+)|ssh-(ed25519|rsa) [A-Za-z0-9+/=]+)$", var.provisioner))
    error_message = "provisioner must be an age public key (age1...), or an SSH public key without its comment."
  }
}

variable "admins" {
  description = "The DNS names in the administrators' certificates."
  type        = list(string)
  nullable    = false

  validation {
    condition = length(var.admins) > 0 && alltrue([for n in var.admins :
      can(regex("^[\\w.-]*\\*?[\\w.-]*$", n)) && can(regex("\\w\\.[\\w*]", n))
    ])
    error_message = "admins must list at least one DNS name with a domain and at most one *, such as *.admins.example.net."
  }
}

variable "break_glass" {
  description = "The DNS names in the certificates for emergencies."
  type        = list(string)
  nullable    = false

  validation {
    condition = length(var.break_glass) > 0 && alltrue([for n in var.break_glass :
      can(regex("^[\\w.-]*\\*?[\\w.-]*$", n)) && can(regex("\\w\\.[\\w*]", n))
    ])
    error_message = "break_glass must list at least one DNS name with a domain and at most one *, such as *.glass.example.net."
  }
}

variable "bootstrap" {
  description = "Whether the nodes may initialise a new cluster."
  type        = bool
  default     = true
  nullable    = false
}

variable "replaces" {
  description = "The ids of earlier clusters whose backups do not prevent a new cluster."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for id in var.replaces : can(regex("^[A-Za-z0-9][\\w.-]*$", id))])
    error_message = "replaces must list cluster ids, or the word unknown."
  }
}

variable "restore" {
  description = "Whether to start one uninitialised node for a restore."
  type        = bool
  default     = false
  nullable    = false
}

variable "backup_recipients" {
  description = "The age public keys that can decrypt the backups."
  type        = list(string)
  nullable    = false

  validation {
    condition = length(var.backup_recipients) > 0 && alltrue([for k in var.backup_recipients :
      can(regex("^age1([02-9ac-hj-np-z]{58}|pq1[02-9ac-hj-np-z]+)$", k))
    ])
    error_message = "backup_recipients must list at least one age public key, as age-keygen prints it: age1..."
  }
}

variable "backup" {
  description = "The schedule and the retention of the backups."
  type = object({
    every          = optional(string)
    keep_for       = optional(string)
    keep_least     = optional(number)
    keep_most      = optional(number)
    keep_audit_for = optional(string)
  })
  default  = {}
  nullable = false

  validation {
    condition = alltrue([for least, text in { 900 = var.backup.every, 3600 = var.backup.keep_for, 86400 = var.backup.keep_audit_for } : text == null || try(
      sum([for part in regexall("(\\d+)(\\D)", regex("^(?:\\d+[smhdw])+$", text)) :
        part[0] * { s = 1, m = 60, h = 3600, d = 86400, w = 604800 }[part[1]]
      ]) >= tonumber(least),
      false,
    )])
    error_message = "backup.every (at least 15m), backup.keep_for (at least 1h) and backup.keep_audit_for (at least 1d) must be durations such as 6h or 30d."
  }

  validation {
    condition = alltrue([for n in [coalesce(var.backup.keep_least, 7), coalesce(var.backup.keep_most, 1e6)] :
      n % 1 == 0 && n >= max(1, coalesce(var.backup.keep_least, 7))
    ])
    error_message = "backup.keep_least (7 by default) must be at least 1, and backup.keep_most must not be smaller."
  }
}

variable "extra_config" {
  description = "Further blocks of node.hcl."
  type        = string
  default     = ""
  nullable    = false

  validation {
    condition = !can(regex(
      "(?m)^((api|cluster)_addr *=|(cluster|tls|join|firewall|snapshot|bootstrap) *{|auth +\")", var.extra_config
    ))
    error_message = "extra_config must not repeat a key or a block that the module writes. Use its variables instead."
  }
}
