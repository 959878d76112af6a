# These tests need no account: terraform init && terraform test

mock_provider "time" {}

mock_provider "aws" {
  mock_data "aws_caller_identity" { defaults = { account_id = "123456789012" } }
  mock_data "aws_partition" { defaults = { partition = "aws" } }
  mock_data "aws_region" { defaults = { region = "eu-central-1" } }
  mock_data "aws_subnet" {
    defaults = { vpc_id = "vpc-1", cidr_block = "10.1.0.0/24", availability_zone = "eu-central-1a" }
  }
  mock_data "aws_ami" { defaults = { architecture = "x86_64", root_device_name = "/dev/xvda" } }
  mock_data "aws_ec2_instance_type" { defaults = { supported_architectures = ["x86_64"] } }

  # OpenTofu invents values even for a plan, and the provider validates these.
  mock_resource "aws_iam_instance_profile" { defaults = { arn = "arn:aws:iam::123456789012:instance-profile/vault" } }
  mock_resource "aws_launch_template" { defaults = { id = "lt-0123456789abcdef0" } }
  mock_resource "aws_lb" { defaults = { arn = "arn:aws:elasticloadbalancing:::loadbalancer/net/vault/1" } }
  mock_resource "aws_lb_target_group" { defaults = { arn = "arn:aws:elasticloadbalancing:::targetgroup/vault/1" } }
}

variables {
  name              = "vault"
  hostname          = "vault.example.net"
  image_id          = "ami-0123456789abcdef0"
  subnet_ids        = ["subnet-0a11"]
  clients           = ["10.0.0.0/8"]
  pki_address       = "https://pki.example.net:8443"
  admins            = ["*.admins.example.net"]
  break_glass       = ["*.glass.example.net"]
  provisioner       = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
  backup_recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  threshold         = 1
  key_holders       = { alice = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75" }
}

run "the_security_group_follows_node_hcl" {
  command = plan

  variables {
    operators       = ["10.8.0.1"]
    operator_ca     = "file:/etc/ssl/certs/operators.pem"
    monitoring      = ["10.9.0.0/24"]
    log_receivers   = ["10.7.0.0/24"]
    egress          = ["10.4.0.7:636"]
    egress_networks = ["10.0.0.0/16", "pl-0123abcd"]
  }

  assert {
    condition = jsonencode(local.inbound) == jsonencode({
      8200 = ["10.8.0.1/32"], 8201 = [], 8220 = [], 9810 = ["10.9.0.0/24", "10.8.0.1/32"], 9811 = ["10.8.0.1/32"]
    })
    error_message = "The members, the operators or the monitoring cannot reach a port that they need."
  }

  assert {
    condition = toset([for rule in aws_security_group.node.egress :
      "${rule.protocol}/${rule.to_port} ${join(" ", concat(rule.cidr_blocks, rule.prefix_list_ids))}"
      ]) == toset([
      "tcp/443 10.0.0.0/16 pl-0123abcd", "tcp/8443 10.0.0.0/16 pl-0123abcd", "tcp/636 10.4.0.7/32",
      "udp/636 10.4.0.7/32", "tcp/19532 10.7.0.0/24", "tcp/8200 10.1.0.0/24", "tcp/8201 10.1.0.0/24",
      "tcp/8220 10.1.0.0/24", "tcp/9810 10.1.0.0/24", "tcp/53 10.0.0.0/16 pl-0123abcd", "udp/53 10.0.0.0/16 pl-0123abcd",
    ])
    error_message = "The outbound rules differ from the destinations of node.hcl."
  }
}

run "the_port_for_clients_passes_the_load_balancer" {
  command = plan

  variables {
    client_port = 8443
  }

  assert {
    condition = (
      aws_lb_listener.clients[0].port == 8443 && aws_lb_target_group.clients[0].port == 8443 &&
      contains([for rule in aws_security_group.balancer.ingress : rule.to_port], 8443) &&
      contains([for rule in aws_security_group.balancer.egress : rule.to_port], 8443) &&
      contains(keys(local.inbound), "8443")
    )
    error_message = "The clients cannot reach their listener."
  }
}

run "the_data_gets_a_volume_of_its_own" {
  command = plan

  variables {
    data_disk_size   = 100
    disk_performance = { iops = 6000 }
    tags             = { team = "security" }
  }

  assert {
    condition     = aws_launch_template.node.block_device_mappings[*].ebs[0].volume_size == tolist([16, 100])
    error_message = "The boot disk must be smaller than any data disk."
  }

  assert {
    condition     = aws_launch_template.node.block_device_mappings[1].ebs[0].iops == 6000
    error_message = "disk_performance must apply to the disk with the data."
  }

  assert {
    condition = alltrue([for s in aws_launch_template.node.tag_specifications :
      s.tags.team == "security" && s.tags.strongroom == "vault"
    ])
    error_message = "The machines or their volumes lack a tag."
  }
}

run "a_first_vault_reads_its_certificate_and_writes_no_shares_later" {
  command = plan

  variables {
    pki_address = null
    tls_secret  = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:vault-tls-AbCdEf"
    bootstrap   = false
  }

  assert {
    condition     = local.statements[6].Resource[0] == var.tls_secret && length(local.statements[5].Resource) == 0
    error_message = "The role must read the certificate, and nothing else in Secrets Manager."
  }

  assert {
    condition     = contains(local.balancer_clients, "10.1.0.0/24")
    error_message = "The nodes cannot reach their own api_addr."
  }
}

run "a_certificate_that_the_nodes_could_overwrite_is_refused" {
  command = plan
  variables { tls_secret = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:vault/tls-AbCdEf" }
  expect_failures = [aws_iam_role_policy.node]
}

run "two_subnets_in_one_zone_are_refused" {
  command = plan
  variables { subnet_ids = ["subnet-0a11", "subnet-0b22"] }
  expect_failures = [aws_lb.api]
}

run "an_instance_type_of_another_architecture_is_refused" {
  command = plan

  override_data {
    target = data.aws_ec2_instance_type.node
    values = { supported_architectures = ["arm64"] }
  }

  expect_failures = [aws_launch_template.node]
}

run "wrong_variables_are_refused" {
  command = plan

  variables {
    image_id             = "strongroom"
    instance_type        = "large"
    disk_performance     = { throughput = 1000 }
    tags                 = { strongroom = "other" }
    permissions_boundary = "boundary"
    iam_path             = "vault"
    security_group_ids   = ["default"]
    egress_networks      = []
    dns_servers          = ["dns"]
    heartbeat_timeout    = 10
    dns_record           = { zone_id = "example.net" }
    existing_key         = { arn = "alias/vault" }
    bucket_name          = "Backups"
  }

  expect_failures = [
    var.image_id, var.instance_type, var.disk_performance, var.tags, var.permissions_boundary, var.iam_path,
    var.security_group_ids, var.egress_networks, var.heartbeat_timeout, var.dns_record, var.existing_key,
    var.bucket_name, var.dns_servers,
  ]
}

run "a_local_disk_that_could_be_taken_for_the_data_disk_is_refused" {
  command = plan

  variables {
    instance_type  = "m6id.large"
    data_disk_size = 100
  }

  override_data {
    target = data.aws_ec2_instance_type.node
    values = { supported_architectures = ["x86_64"], instance_storage_supported = true }
  }

  expect_failures = [aws_launch_template.node]
}

run "a_cluster_restores_and_issues_its_certificates" {
  command = plan

  variables {
    pki_address = "https://vault.example.net:8200"
    tls_secret  = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:tls-AbCdEf"
    restore     = true
    operators   = ["10.8.0.1"]
    iam_path    = "/vault/"
    dns_servers = []
  }

  assert {
    condition     = one(one(aws_security_group.balancer.ingress).cidr_blocks) == "10.8.0.1/32"
    error_message = "The load balancer fails open, so a client could initialise the node."
  }

  assert {
    condition     = length(local.statements[7].Resource) == 1
    error_message = "The cluster's auth method cannot verify a node."
  }

  assert {
    condition     = output.login_role == "arn:aws:iam::123456789012:role/vault"
    error_message = "A login does not match an ARN with a path."
  }

  assert {
    condition     = !contains(keys(local.outbound), "udp/53")
    error_message = "Amazon's resolver needs no rule."
  }
}

run "the_group_destroys_no_machine_by_itself" {
  command = plan

  assert {
    condition     = aws_autoscaling_group.node.suspended_processes == toset(["AZRebalance", "HealthCheck", "ReplaceUnhealthy"])
    error_message = "The group would delete the disk of a stopped machine."
  }

  assert {
    condition = alltrue([
      for hook in concat(
        tolist(aws_autoscaling_group.node.initial_lifecycle_hook)[*].default_result,
        [aws_autoscaling_lifecycle_hook.launch.default_result, aws_autoscaling_lifecycle_hook.retire.default_result],
      ) : hook == "ABANDON"
    ]) && length(aws_autoscaling_group.node.initial_lifecycle_hook) == 2
    error_message = "Both hooks must hold the first machines, and take no silence for consent."
  }

  assert {
    condition     = length(aws_autoscaling_group.node.instance_refresh) == 0
    error_message = "An apply would replace the nodes."
  }
}

run "a_refresh_starts_a_machine_before_it_ends_one" {
  command = plan

  variables {
    instance_refresh  = true
    replace_unhealthy = true
    client_port       = 8443
  }

  assert {
    condition = alltrue([
      for p in [aws_autoscaling_group.node.instance_refresh[0].preferences[0], aws_autoscaling_group.node.instance_maintenance_policy[0]] :
      p.min_healthy_percentage == 100 && ceil(9 * p.max_healthy_percentage / 100) == 10
    ])
    error_message = "Even the largest cluster must get one new machine at a time, and lose none before."
  }

  assert {
    condition     = aws_autoscaling_group.node.suspended_processes == toset(["AZRebalance"])
    error_message = "replace_unhealthy has no effect."
  }

  assert {
    condition = alltrue([
      for g in [aws_lb_target_group.api, aws_lb_target_group.clients[0]] :
      g.connection_termination && g.deregistration_delay < 60 && g.health_check[0].interval * g.health_check[0].unhealthy_threshold <= 10
    ])
    error_message = "Clients would stay on a node that leaves."
  }
}

run "a_restore_starts_no_refresh" {
  command = plan

  variables {
    instance_refresh = true
    restore          = true
    operators        = ["10.8.0.1"]
  }

  assert {
    condition     = length(aws_autoscaling_group.node.instance_refresh) == 0
    error_message = "The refresh would start a second machine for the restore."
  }
}

run "an_earlier_image_is_refused" {
  command = plan

  override_data {
    target = data.aws_ami.node
    values = {
      architecture     = "x86_64"
      root_device_name = "/dev/xvda"
      tags             = { "strongroom:registration" = "f679", "strongroom:feature-level" = "5" }
    }
  }

  expect_failures = [aws_launch_template.node]
}

run "a_current_image_has_to_release_its_launch" {
  command = plan

  override_data {
    target = data.aws_ami.node
    values = {
      architecture     = "x86_64"
      root_device_name = "/dev/xvda"
      tags             = { "strongroom:registration" = "f679", "strongroom:feature-level" = "6" }
    }
  }

  assert {
    condition     = aws_autoscaling_lifecycle_hook.launch.default_result == "ABANDON"
    error_message = "A machine that fails its gate would get into service."
  }
}
