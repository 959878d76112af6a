variable "region" {
  type = string
}

variable "name" {
  type        = string
  description = "Name of the cluster and of all that is made for it: lower-case letters, digits and dashes, 20 at most."
}

variable "image_id" {
  type        = string
  description = "The AMI that packer/aws.pkr.hcl has made."
}

variable "instance_type" {
  type    = string
  default = "m7i.large"
}

variable "disk_size" {
  type        = number
  default     = 50
  description = "GiB, for image, data and audit log."
}

variable "subnet_ids" {
  type        = list(string)
  description = "Private subnets in three zones, from which the APIs of AWS can be reached."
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
