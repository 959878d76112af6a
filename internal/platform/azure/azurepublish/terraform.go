package azurepublish

import "github.com/strongroom/strongroom/internal/platform/publish"

// object is a JSON object.
type object = map[string]any

func texts(m map[string]string) object {
	out := object{}
	for key, value := range m {
		out[publish.TerraformText(key)] = publish.TerraformText(value)
	}
	return out
}

// terraform returns image definition and version for Terraform's provider hashicorp/azurerm. The snapshot of the disk is a variable, because it must be uploaded first. The
// scale set is missing: azurerm_linux_virtual_machine_scale_set requires an administrator account, which a specialized image does not have.
func (p *publication) terraform() any {
	c := p.config
	return object{
		"terraform": object{"required_providers": object{"azurerm": object{"source": "hashicorp/azurerm", "version": ">= 4.0"}}},
		"provider":  object{"azurerm": object{"subscription_id": c.Subscription, "features": object{}}},
		"variable":  object{"snapshot_id": object{"type": "string", "description": "Id of a snapshot of the disk that the VHD was uploaded to, which declares both disk controller types"}},
		"resource": object{
			"azurerm_shared_image": object{"node": object{
				"name": c.Definition, "gallery_name": c.Gallery, "resource_group_name": c.ResourceGroup, "location": c.Location, "os_type": "Linux",
				"hyper_v_generation": "V2", "architecture": string(p.architecture()), "specialized": true, "trusted_launch_enabled": true,
				"disk_controller_type_nvme_enabled": true, "tags": texts(p.request.Tags),
				"identifier": []object{{"publisher": "strongroom", "offer": c.Definition, "sku": "node"}},
			}},
			"azurerm_shared_image_version": object{"node": object{
				"name": c.Version, "gallery_name": c.Gallery, "image_name": "${azurerm_shared_image.node.name}", "resource_group_name": c.ResourceGroup, "location": c.Location,
				"os_disk_snapshot_id": "${var.snapshot_id}", "tags": texts(p.request.AllTags()),
				"target_region": []object{{"name": c.Location, "regional_replica_count": 1}},
			}},
		},
	}
}
