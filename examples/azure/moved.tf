# These blocks migrate a state whose resources are outside module.vault. Without them, Terraform would plan to destroy that
# cluster. A new cluster does not need this file.

moved {
  from = azapi_resource.nodes
  to   = module.vault.azapi_resource.nodes
}

moved {
  from = azurerm_user_assigned_identity.node
  to   = module.vault.azurerm_user_assigned_identity.node
}

moved {
  from = azurerm_role_definition.node
  to   = module.vault.azurerm_role_definition.node
}

moved {
  from = azurerm_role_assignment.node
  to   = module.vault.azurerm_role_assignment.node
}

moved {
  from = azurerm_role_assignment.seal
  to   = module.vault.azurerm_role_assignment.seal
}

moved {
  from = azurerm_role_assignment.backup
  to   = module.vault.azurerm_role_assignment.backup
}

moved {
  from = time_sleep.permissions
  to   = module.vault.time_sleep.permissions
}

moved {
  from = azurerm_key_vault.cluster
  to   = module.vault.azurerm_key_vault.cluster
}

moved {
  from = azurerm_role_assignment.operator
  to   = module.vault.azurerm_role_assignment.operator[0]
}

moved {
  from = time_sleep.operator
  to   = module.vault.time_sleep.operator[0]
}

moved {
  from = azurerm_key_vault_key.seal
  to   = module.vault.azurerm_key_vault_key.seal[0]
}

moved {
  from = azurerm_storage_account.backup
  to   = module.vault.azurerm_storage_account.backup
}

moved {
  from = azurerm_storage_container.backup
  to   = module.vault.azurerm_storage_container.backup
}

moved {
  from = azurerm_storage_management_policy.backup
  to   = module.vault.azurerm_storage_management_policy.backup
}

moved {
  from = azurerm_lb.api
  to   = module.vault.azurerm_lb.api
}

moved {
  from = azurerm_lb_backend_address_pool.api
  to   = module.vault.azurerm_lb_backend_address_pool.api
}

moved {
  from = azurerm_lb_probe.api
  to   = module.vault.azurerm_lb_probe.api
}

moved {
  from = azurerm_lb_rule.api
  to   = module.vault.azurerm_lb_rule.api
}

moved {
  from = azurerm_network_security_group.node
  to   = module.vault.azurerm_network_security_group.node
}
