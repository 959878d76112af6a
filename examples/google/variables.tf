# Every variable of the module can be set in terraform.tfvars. The module validates them.

variable "project" {
  description = "The id of the project. It cannot change later."
  type        = string
}

variable "region" {
  description = "The region. It cannot change later."
  type        = string
}

variable "zones" {
  description = "The zones of the nodes, by default three that Google Cloud chooses. They cannot change later."
  type        = set(string)
  default     = null
}

variable "image" {
  description = "The image that packer/gcp.pkr.hcl has made."
  type        = string
}

variable "machine_type" {
  description = "A machine type of the image's architecture."
  type        = string
  default     = "n2-standard-2"
}

variable "disk_type" {
  description = "The type of the disks. Machine types such as c4 and n4 need hyperdisk-balanced."
  type        = string
  default     = "pd-balanced"
}

variable "secure_boot" {
  description = "Whether the firmware enforces Secure Boot. The image must have been published with secure_boot."
  type        = bool
  default     = false
}

variable "subnetwork" {
  description = "The name of the subnetwork of the nodes and of the load balancer's address. It cannot change later."
  type        = string
}

variable "client_port" {
  description = "The port of a client_listener block in extra_config, which the load balancer then passes on too."
  type        = number
  default     = null
}

variable "proxy_subnetwork" {
  description = "The name of the region's proxy-only subnetwork. It selects a proxy load balancer, which cannot limit its clients."
  type        = string
  default     = null
}

variable "network_project" {
  description = "The host project of a Shared VPC, which contains the subnetworks and receives the firewall rules."
  type        = string
  default     = null
}

variable "network_tags" {
  description = "Further network tags of the nodes, for your own routes and firewall rules."
  type        = list(string)
  default     = []
}

variable "labels" {
  description = "Labels for all resources that take them, including the machines and their disks."
  type        = map(string)
  default     = {}
}

variable "dns_record" {
  description = "The zone of Cloud DNS in which to create the record for hostname, and the zone's project."
  type        = object({ zone = string, project = optional(string) })
  default     = null
}

variable "existing_key" {
  description = "A key in Cloud KMS to unseal with, instead of a new key. It cannot change later."
  type        = object({ id = string })
  default     = null
}

variable "bucket_name" {
  description = "The name of the new bucket for the backups, by default NAME-PROJECT. It cannot change later."
  type        = string
  default     = null
}

variable "force_destroy" {
  description = "Whether a teardown deletes the backups."
  type        = bool
  default     = false
}

variable "name" {
  description = "The name of the cluster."
  type        = string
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
  type        = bool
  default     = true
  description = "Whether the nodes may connect only to the hosts that they need, and to those in egress."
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
