variable "subscription_id" {
  type = string
}

variable "resource_group" {
  type        = string
  description = "An existing resource group, for this cluster alone."
}

variable "name" {
  type        = string
  description = "Name of the cluster and of all that is made for it: lower-case letters, digits and dashes, 20 at most."
}

variable "image_id" {
  type        = string
  description = "ID of the gallery's image version that packer/azure.pkr.hcl has made."
}

variable "vm_size" {
  type    = string
  default = "Standard_D2s_v5"
}

variable "disk_size" {
  type        = number
  default     = 50
  description = "GiB, for image, data and audit log."
}

variable "subnet" {
  type = object({
    name                 = string
    virtual_network_name = string
    resource_group_name  = string
  })
  description = "Subnet of the nodes and of the load balancer's address, from which the APIs of Azure can be reached."
}

variable "clients" {
  type        = list(string)
  description = "Networks that may use Vault."
}

variable "monitoring" {
  type        = list(string)
  description = "Networks of Prometheus and of those who run `imagebuild rollout`."
}

variable "hostname" {
  type        = string
  description = "DNS name under which clients reach the load balancer. Every node's certificate has it."
}

variable "pki_address" {
  type        = string
  description = "The Vault or OpenBao that issues the nodes' certificates, such as https://pki.example.net:8200."
}

variable "key_holders" {
  type        = map(string)
  description = "Who gets a share of the recovery key: a name, and an age public key."
}

variable "threshold" {
  type        = number
  default     = 2
  description = "How many key holders are needed."
}

variable "provisioner" {
  type        = string
  description = "The age public key of who sets up secrets engines and auth methods first."
}

variable "backup_recipients" {
  type        = list(string)
  description = "age public keys. Each can decrypt the backups."
}

variable "admins" {
  type        = list(string)
  description = "DNS names in the certificates of administrators, such as *.admins.example.net."
}

variable "break_glass" {
  type        = list(string)
  description = "DNS names in the certificates for emergencies, such as *.glass.example.net."
}
