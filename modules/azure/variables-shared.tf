# The variables that the modules of all clouds have. ../node-config validates them, and modules/README.md describes them.

variable "name" {
  description = "The name of the cluster."
  type        = string

  validation {
    condition     = can(regex("^[a-z].{0,18}$", var.name)) && !strcontains(var.name, "--")
    error_message = "name is part of a Key Vault's name. It must begin with a letter, have at most 19 characters, and contain no double dash."
  }
}

variable "hostname" {
  description = "The DNS name of the load balancer."
  type        = string
}

variable "node_count" {
  description = "The number of nodes."
  type        = number
  default     = 3
}

variable "disk_size" {
  description = "The size of the boot disk in GiB."
  type        = number
  default     = null
}

variable "data_disk_size" {
  description = "The size of a separate disk for the data in GiB."
  type        = number
  default     = null
}

variable "clients" {
  description = "The networks that may use the server."
  type        = list(string)
  default     = []
}

variable "monitoring" {
  description = "The networks that may reach the agents."
  type        = list(string)
  default     = []
}

variable "operators" {
  description = "The networks that may reach each node directly."
  type        = list(string)
  default     = []
}

variable "log_receivers" {
  description = "The networks that receive the journal."
  type        = list(string)
  default     = []
}

variable "operator_ca" {
  description = "A reference to the operators' CA, which turns the operator's API on."
  type        = string
  default     = null
}

variable "operator_revoked" {
  description = "The serial numbers of revoked certificates of the operators' CA."
  type        = list(string)
  default     = []
}

variable "hide_uninitialised" {
  description = "Whether a node refuses even operators until it is initialised. By default it does, unless the cluster is older than this variable."
  type        = bool
  default     = null
}

variable "strict_egress" {
  description = "Whether the nodes may connect only to the hosts that node.hcl implies, and to those in egress."
  type        = bool
  default     = true
}

variable "egress" {
  description = "Further destinations of the nodes."
  type        = list(string)
  default     = []
}

variable "ca" {
  description = "A reference to the cluster's CA certificates."
  type        = string
  default     = "file:/etc/ssl/certs/vault-ca.pem"
}

variable "pki_address" {
  description = "The Vault or OpenBao that issues the nodes' certificates."
  type        = string
  default     = null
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
  default = {}
}

variable "tls_secret" {
  description = "A reference to one PEM file with a certificate for hostname and its key."
  type        = string
  default     = null
}

variable "cluster_issuer" {
  description = "Whether the cluster issues the certificates of its own nodes, which start with tls_secret."
  type        = bool
  default     = false
}

variable "key_holders" {
  description = "The name and the age public key of each holder of a share of the recovery key."
  type        = map(string)

  validation {
    condition     = alltrue([for holder in keys(var.key_holders) : can(regex("^[A-Za-z0-9-]+$", holder))])
    error_message = "A name in key_holders must consist of letters, digits and dashes, which is all that Key Vault allows."
  }

  validation {
    condition = length(var.key_holders) + 1 == length(distinct([
      for holder in concat(keys(var.key_holders), ["provisioner"]) : lower(holder)
    ]))
    error_message = "Key Vault ignores case, so the names in key_holders must differ from each other and from provisioner in more than that."
  }
}

variable "keep_shares_on_node" {
  description = "Whether the key holders can also fetch their shares through the operator's API."
  type        = bool
  default     = false
}

variable "threshold" {
  description = "How many key holders are needed. The default is 2, which requires at least three holders."
  type        = number
  default     = null
}

variable "provisioner" {
  description = "The age public key of whoever sets the cluster up."
  type        = string
}

variable "admins" {
  description = "The DNS names in the administrators' certificates."
  type        = list(string)
}

variable "break_glass" {
  description = "The DNS names in the certificates for emergencies."
  type        = list(string)
}

variable "bootstrap" {
  description = "Whether the nodes may initialise a new cluster."
  type        = bool
  default     = true
}

variable "replaces" {
  description = "The ids of earlier clusters whose backups do not prevent a new cluster."
  type        = list(string)
  default     = []
}

variable "restore" {
  description = "Whether to start one uninitialised node for a restore."
  type        = bool
  default     = false
}

variable "backup_recipients" {
  description = "The age public keys that can decrypt the backups."
  type        = list(string)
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
  default = {}
}

variable "extra_config" {
  description = "Further blocks of node.hcl."
  type        = string
  default     = ""
}
