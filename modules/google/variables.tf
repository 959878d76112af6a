# The variables that are specific to Google Cloud. variables-shared.tf contains the others.

variable "project" {
  description = "The id of the project. It cannot change later."
  type        = string

  validation {
    condition     = can(regex("^([a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9]$", var.project))
    error_message = "project must be the id of a project, such as prod-network-1, and not its name or number."
  }
}

variable "region" {
  description = "The region. It cannot change later."
  type        = string

  validation {
    condition     = can(regex("^[a-z-]+\\d+$", var.region))
    error_message = "region must be a region, such as europe-west3, and not a zone."
  }
}

variable "zones" {
  description = "The zones of the nodes, by default three that Google Cloud chooses. They cannot change later."
  type        = set(string)
  default     = null

  validation {
    condition     = var.zones == null ? true : length(var.zones) > 0
    error_message = "zones must not be empty. Leave it out to let Google Cloud choose."
  }
}

variable "image" {
  description = "The image that packer/gcp.pkr.hcl has made."
  type        = string

  validation {
    condition     = can(regex("^(\\S+/)?[a-z][a-z0-9-]*$", var.image))
    error_message = "image must name an image, such as projects/prod-network-1/global/images/strongroom-vault-0123456789ab."
  }
}

variable "machine_type" {
  description = "A machine type of the image's architecture."
  type        = string
  default     = "n2-standard-2"
  nullable    = false

  validation {
    condition     = can(regex("^[a-z0-9]+(-[a-z0-9]+)+$", var.machine_type))
    error_message = "machine_type must be a machine type, such as n2-standard-2."
  }
}

variable "disk_type" {
  description = "The type of the disks. Machine types such as c4 and n4 need hyperdisk-balanced."
  type        = string
  default     = "pd-balanced"
  nullable    = false

  validation {
    condition     = can(regex("^(pd|hyperdisk)-[a-z-]+$", var.disk_type))
    error_message = "disk_type must be a durable type, such as pd-balanced, pd-ssd or hyperdisk-balanced."
  }
}

variable "secure_boot" {
  description = "Whether the firmware enforces Secure Boot. The image must have been published with secure_boot."
  type        = bool
  default     = false
  nullable    = false
}

variable "subnetwork" {
  description = "The name of the subnetwork of the nodes and of the load balancer's address. It cannot change later."
  type        = string

  validation {
    condition     = can(regex("^[a-z][a-z0-9-]*$", var.subnetwork))
    error_message = "subnetwork must be a name, not a URL. For a Shared VPC, also set network_project."
  }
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

  validation {
    condition     = var.proxy_subnetwork == null || can(regex("^[a-z][a-z0-9-]*$", var.proxy_subnetwork))
    error_message = "proxy_subnetwork must be a name, not a URL."
  }
}

variable "network_project" {
  description = "The host project of a Shared VPC, which contains the subnetworks and receives the firewall rules."
  type        = string
  default     = null

  validation {
    condition     = var.network_project == null || can(regex("^([a-z0-9.-]+:)?[a-z][a-z0-9-]+$", var.network_project))
    error_message = "network_project must be the id of a project."
  }
}

variable "network_tags" {
  description = "Further network tags of the nodes, for your own routes and firewall rules."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for tag in var.network_tags : can(regex("^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$", tag))])
    error_message = "A network tag must begin with a letter, and consist of at most 63 lower-case letters, digits and inner dashes."
  }
}

variable "labels" {
  description = "Labels for all resources that take them, including the machines and their disks."
  type        = map(string)
  default     = {}
  nullable    = false

  validation {
    condition = alltrue([for key, value in var.labels : can(regex(
      "^[\\p{Ll}\\p{Lo}][\\p{Ll}\\p{Lo}\\p{N}_-]{0,62}=[\\p{Ll}\\p{Lo}\\p{N}_-]{0,63}$", "${key}=${value}"
    ))])
    error_message = "The keys and values of labels must consist of at most 63 lower-case letters, digits, - and _. A key begins with a letter."
  }
}

# The next two are objects, so that a plan knows whether they are set even if their values do not exist yet.

variable "dns_record" {
  description = "The zone of Cloud DNS in which to create the record for hostname, and the zone's project."
  type        = object({ zone = string, project = optional(string) })
  default     = null

  validation {
    condition     = var.dns_record == null ? true : can(regex("^[a-z][a-z0-9-]*$", var.dns_record.zone))
    error_message = "dns_record.zone must be the name of a managed zone, not its domain."
  }
}

variable "existing_key" {
  description = "A key in Cloud KMS to unseal with, instead of a new key. It cannot change later."
  type        = object({ id = string })
  default     = null

  validation {
    condition = var.existing_key == null ? true : can(regex(
      "^projects/[a-z0-9.:-]+/locations/[a-z0-9-]+/keyRings/[\\w-]+/cryptoKeys/[\\w-]+$", var.existing_key.id
    ))
    error_message = "existing_key.id must have the form projects/PROJECT/locations/REGION/keyRings/RING/cryptoKeys/KEY."
  }
}

variable "bucket_name" {
  description = "The name of the new bucket for the backups, by default NAME-PROJECT. It cannot change later."
  type        = string
  default     = null

  validation {
    condition     = var.bucket_name == null || can(regex("^[a-z0-9][a-z0-9_-]{1,61}[a-z0-9]$", var.bucket_name))
    error_message = "bucket_name must consist of 3 to 63 lower-case letters, digits, and inner dashes and underscores."
  }
}

variable "force_destroy" {
  description = "Whether a teardown deletes the backups."
  type        = bool
  default     = false
  nullable    = false
}
