package gcppublish

import (
	"google.golang.org/api/compute/v1"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

// object is a JSON object.
type object = map[string]any

func texts(m map[string]string) object {
	out := object{}
	for key, value := range m {
		out[publish.TerraformText(key)] = publish.TerraformText(value)
	}
	return out
}

// terraform returns image and instance template for Terraform's provider hashicorp/google. The URL of the disk is a variable, because it must be uploaded first.
func (p *publication) terraform(template *compute.InstanceTemplate) any {
	image := object{
		"name": p.imageName(), "family": plain(p.image.Name), "description": describe("image", p.image.Digest), "labels": texts(p.labels()),
		"raw_disk":          []object{{"source": "${var.disk_url}", "container_type": "TAR"}},
		"guest_os_features": []object{{"type": "UEFI_COMPATIBLE"}, {"type": "GVNIC"}},
	}
	disk := object{
		"source_image": "${google_compute_image.node.self_link}", "boot": true, "auto_delete": true, "disk_type": p.config.diskType(), "labels": texts(p.labels()),
	}
	if size := p.diskSize(); size > 0 {
		disk["disk_size_gb"] = size
	}
	if p.config.KMSKey != "" {
		image["image_encryption_key"] = []object{{"kms_key_self_link": p.config.KMSKey}}
		disk["disk_encryption_key"] = []object{{"kms_key_self_link": p.config.KMSKey}}
	}
	if p.config.StorageLocation != "" {
		image["storage_locations"] = []string{publish.TerraformText(p.config.StorageLocation)}
	}
	resources := object{"google_compute_image": object{"node": image}}
	if template == nil {
		return p.configuration(resources)
	}
	metadata := object{}
	for _, item := range template.Properties.Metadata.Items {
		metadata[item.Key] = publish.TerraformText(*item.Value)
	}
	nic := object{"nic_type": "GVNIC"}
	if p.config.Network != "" {
		nic["network"] = p.config.Network
	} else {
		nic["subnetwork"] = p.config.Subnetwork
	}
	made := object{
		"name_prefix": p.request.Name + "-", "machine_type": p.config.MachineType, "labels": texts(p.labels()), "metadata": metadata,
		"disk": []object{disk}, "network_interface": []object{nic},
		"shielded_instance_config": []object{{"enable_secure_boot": p.config.SecureBoot, "enable_vtpm": true, "enable_integrity_monitoring": true}},
		"scheduling":               []object{{"automatic_restart": true, "on_host_maintenance": "MIGRATE"}},
		"lifecycle":                object{"create_before_destroy": true}, // a template never changes
	}
	if len(p.config.NetworkTags) > 0 {
		made["tags"] = template.Properties.Tags.Items
	}
	if p.config.ServiceAccount != "" {
		made["service_account"] = []object{{"email": publish.TerraformText(p.config.ServiceAccount), "scopes": []string{"cloud-platform"}}}
	}
	resources["google_compute_instance_template"] = object{"node": made}
	return p.configuration(resources)
}

func (p *publication) configuration(resources object) object {
	return object{
		"terraform": object{"required_providers": object{"google": object{"source": "hashicorp/google", "version": ">= 5.0"}}},
		"provider":  object{"google": object{"project": p.config.Project}},
		"variable":  object{"disk_url": object{"type": "string", "description": "URL of the uploaded disk.raw.tar.gz: https://storage.googleapis.com/BUCKET/OBJECT"}},
		"resource":  resources,
	}
}
