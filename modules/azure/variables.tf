# The variables that are specific to Azure. variables-shared.tf contains the others.

variable "resource_group" {
  description = "The name of an existing resource group for this cluster alone. It cannot change later."
  type        = string

  validation {
    condition     = can(regex("^[\\p{L}\\p{N}_.()-]{1,90}$", var.resource_group))
    error_message = "resource_group must be the name of a resource group, not its id."
  }
}

variable "subnet" {
  description = "The subnet of the nodes and of the load balancer's address. It cannot change later."
  type = object({
    name                 = string
    virtual_network_name = string
    resource_group_name  = string
  })

  validation {
    condition     = alltrue([for name in values(var.subnet) : can(regex("^[^/\\s]+$", name))])
    error_message = "subnet must contain three names, not ids."
  }
}

variable "zones" {
  description = "The availability zones, or none in a region that has none. They cannot change later."
  type        = set(string)
  default     = ["1", "2", "3"]
  nullable    = false

  validation {
    condition     = alltrue([for zone in var.zones : can(regex("^[1-9]$", zone))])
    error_message = "zones must list the numbers of availability zones, such as 1, 2 and 3."
  }
}

variable "image_id" {
  description = "The id of the gallery's image version that packer/azure.pkr.hcl has made."
  type        = string

  validation {
    condition     = can(regex("(?i)^/subscriptions/\\S+/galleries/[^/]+/images/[^/]+(/versions/[^/]+)?$", var.image_id))
    error_message = "image_id must have the form /subscriptions/.../galleries/GALLERY/images/IMAGE/versions/VERSION."
  }
}

variable "vm_size" {
  description = "A VM size of the image's architecture, with Trusted Launch and premium storage."
  type        = string
  default     = "Standard_D2s_v5"
  nullable    = false

  validation {
    condition     = can(regex("(?i)^standard_([a-z]+s\\d|[a-z]+[\\d-]+[a-z]*s)", var.vm_size))
    error_message = "vm_size must be a size with premium storage, which an s in its name indicates, such as Standard_D2s_v5."
  }

  validation {
    condition     = !can(regex("(?i)^standard_[a-z]+\\d+p[a-z]*_v[1-5]$", var.vm_size))
    error_message = "The arm64 sizes before v6 have no Trusted Launch. Set vm_size to a size such as Standard_D2ps_v6."
  }
}

variable "secure_boot" {
  description = "Whether the firmware enforces Secure Boot. The image must have been published with secure_boot."
  type        = bool
  default     = false
  nullable    = false
}

variable "encryption_at_host" {
  description = "Whether the host encrypts the disks and their caches. The subscription needs the feature EncryptionAtHost."
  type        = bool
  default     = true
  nullable    = false
}

variable "select_identity" {
  description = "Whether node.hcl names the nodes' identity, so that a machine may have others."
  type        = bool
  default     = true
  nullable    = false
}

variable "identity_ids" {
  description = "Further managed identities of the machines, such as one that an Azure Policy assigns."
  type        = list(string)
  default     = []
  nullable    = false

  validation {
    condition     = alltrue([for id in var.identity_ids : can(regex("(?i)^/subscriptions/.+/userAssignedIdentities/[^/]+$", id))])
    error_message = "identity_ids must list the resource ids of user-assigned identities, not their client ids."
  }
}

variable "tags" {
  description = "Tags for all resources that take them. The machines inherit the tags of the scale set."
  type        = map(string)
  default     = {}
  nullable    = false

  validation {
    condition = length(var.tags) <= 50 && alltrue([
      for key, value in var.tags : can(regex("^[^<>%&\\\\?/]{1,128}$", key)) && can(regex("^.{0,256}$", value))
    ])
    error_message = "tags allows 50 entries, keys of 128 characters without < > % & \\ ? /, and values of 256 characters."
  }
}

# The next two are objects, so that a plan knows whether they are set even if their values do not exist yet.

variable "dns_record" {
  description = "The private DNS zone of this subscription in which to create the record for hostname."
  type        = object({ zone_id = string })
  default     = null

  validation {
    condition = var.dns_record == null ? true : can(regex(
      "(?i)^/subscriptions/[^/]+/resourceGroups/.+/privateDnsZones/[^/]+$", var.dns_record.zone_id
    ))
    error_message = "dns_record.zone_id must be the resource id of a private DNS zone."
  }
}

variable "existing_key" {
  description = "An RSA key in Key Vault to unseal with, instead of a new key. It cannot change later."
  type        = object({ id = string })
  default     = null

  validation {
    condition = var.existing_key == null ? true : can(regex(
      "^/subscriptions/.+/vaults/[A-Za-z0-9-]+/keys/[A-Za-z0-9-]+$", var.existing_key.id
    ))
    error_message = "existing_key.id must be a resource id without a version: /subscriptions/.../vaults/VAULT/keys/KEY."
  }
}

variable "client_port" {
  description = "The port of a client_listener block in extra_config, which the load balancer then passes on too."
  type        = number
  default     = null
}
