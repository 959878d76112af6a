data "aws_ami" "node" {
  include_deprecated = true # or an old image would block every plan

  filter {
    name   = "image-id"
    values = [var.image_id]
  }
}

data "aws_ec2_instance_type" "node" {
  instance_type = var.instance_type
}

locals {
  # The first boot creates the partitions for the data and the audit log on the last of these disks.
  disks = concat(
    [{ device = data.aws_ami.node.root_device_name, size = module.node_config.disk_size }],
    var.data_disk_size == null ? [] : [{ device = "/dev/sdf", size = var.data_disk_size }],
  )
  image_size = max(0, [
    for disk in data.aws_ami.node.block_device_mappings : tonumber(lookup(disk.ebs, "volume_size", 0))
    if disk.device_name == data.aws_ami.node.root_device_name
  ]...)
}

resource "aws_launch_template" "node" {
  name          = var.name
  image_id      = var.image_id
  instance_type = var.instance_type
  user_data     = base64encode(module.node_config.text)
  tags          = var.tags

  iam_instance_profile {
    arn = aws_iam_instance_profile.node.arn
  }

  dynamic "block_device_mappings" {
    for_each = local.disks
    iterator = disk

    content {
      device_name = disk.value.device

      ebs {
        volume_type           = "gp3"
        volume_size           = disk.value.size
        iops                  = disk.key == length(local.disks) - 1 ? var.disk_performance.iops : null
        throughput            = disk.key == length(local.disks) - 1 ? var.disk_performance.throughput : null
        encrypted             = true
        delete_on_termination = true
      }
    }
  }

  network_interfaces {
    associate_public_ip_address = false
    security_groups             = concat([aws_security_group.node.id], var.security_group_ids)
  }

  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  dynamic "tag_specifications" {
    for_each = ["instance", "volume", "network-interface"]

    content {
      resource_type = tag_specifications.value
      tags          = merge({ Name = var.name }, var.tags, { strongroom = var.name }) # for auto_join
    }
  }

  # EC2 accepts such a template, and only fails to start the next machine.
  lifecycle {
    precondition {
      condition = contains(
        concat(data.aws_ec2_instance_type.node.supported_architectures, [""]), # simulators of EC2 may report none
        data.aws_ami.node.architecture,
      )
      error_message = "instance_type ${var.instance_type} cannot run the image, which is for ${data.aws_ami.node.architecture}."
    }

    precondition {
      condition     = !local.has_our_tags || local.image_level >= 6
      error_message = "The image is from a release before 0.6.0, whose nodes never release the launch hook. Bake it again."
    }

    precondition {
      condition     = module.node_config.disk_size >= local.image_size
      error_message = "disk_size must be at least the size of the image, ${local.image_size} GiB."
    }

    precondition {
      condition     = var.data_disk_size == null || data.aws_ec2_instance_type.node.instance_storage_supported != true
      error_message = "With data_disk_size, instance_type must have no local disk, because a node finds its data disk by the size."
    }
  }
}

locals {
  # Releases before 0.6.0 have published their images without a level. An AMI of another account shows no tags at all.
  has_our_tags = can(data.aws_ami.node.tags["strongroom:registration"])
  image_level  = try(tonumber(data.aws_ami.node.tags["strongroom:feature-level"]), 0)

  # A machine whose node does not answer is neither taken into service nor released.
  hooks = {
    launch = {
      name       = "strongroom-launch"
      transition = "autoscaling:EC2_INSTANCE_LAUNCHING"
      timeout    = 600
      result     = "ABANDON"
    }
    retire = {
      name       = "strongroom"
      transition = "autoscaling:EC2_INSTANCE_TERMINATING"
      timeout    = var.heartbeat_timeout
      result     = "ABANDON"
    }
  }

  # One new machine starts before an old one goes. AWS rounds the 10 % up.
  healthy_percentage = { min = 100, max = 110 }
}

resource "aws_autoscaling_group" "node" {
  name = var.name

  # There is no desired_capacity, and max_size is fixed. A larger minimum starts machines, and nothing terminates one.
  min_size = module.node_config.size
  max_size = 10 # the largest cluster, and the spare of a rollout

  # A machine is in service only when its node is a voter, which in a restore happens after the apply. The wait would also
  # taint the group after one failed launch, as is common for an account's first group, although AWS tries again.
  wait_for_capacity_timeout = "0"

  vpc_zone_identifier = var.subnet_ids
  target_group_arns   = concat([aws_lb_target_group.api.arn], aws_lb_target_group.clients[*].arn)

  # Not "ELB": that would destroy nodes whose Vault is sealed, with their data.
  health_check_type = "EC2"

  # A stopped machine is unhealthy too, and only the instance lifecycle policy would save its disk. The provider's
  # versions up to at least 6.46 cannot set that policy.
  suspended_processes = concat(["AZRebalance"], var.replace_unhealthy ? [] : ["HealthCheck", "ReplaceUnhealthy"])

  launch_template {
    id      = aws_launch_template.node.id
    version = aws_launch_template.node.latest_version
  }

  instance_maintenance_policy {
    min_healthy_percentage = local.healthy_percentage.min
    max_healthy_percentage = local.healthy_percentage.max
  }

  # There is no auto_rollback. The provider gives the group the new version first, so AWS would roll back to that one.
  dynamic "instance_refresh" {
    for_each = var.instance_refresh && !var.restore ? ["Rolling"] : []

    content {
      strategy = instance_refresh.value

      preferences {
        min_healthy_percentage = local.healthy_percentage.min
        max_healthy_percentage = local.healthy_percentage.max
        instance_warmup        = 60 # for the load balancer, which meets the node only after its launch hook
        skip_matching          = true
      }
    }
  }

  # These hold the first machines. The resources below then take the hooks over, and can change them.
  dynamic "initial_lifecycle_hook" {
    for_each = local.hooks
    iterator = hook

    content {
      name                 = hook.value.name
      lifecycle_transition = hook.value.transition
      heartbeat_timeout    = hook.value.timeout
      default_result       = hook.value.result
    }
  }

  dynamic "tag" {
    for_each = var.tags

    content {
      key                 = tag.key
      value               = tag.value
      propagate_at_launch = false # the launch template tags the machines
    }
  }

  lifecycle {
    # Any change of these would replace the group.
    ignore_changes = [initial_lifecycle_hook]
  }

  depends_on = [time_sleep.permissions]
}

# Holds a new machine until its node is a verified voter.
resource "aws_autoscaling_lifecycle_hook" "launch" {
  name                   = local.hooks.launch.name
  autoscaling_group_name = aws_autoscaling_group.node.name
  lifecycle_transition   = local.hooks.launch.transition
  heartbeat_timeout      = local.hooks.launch.timeout
  default_result         = local.hooks.launch.result

  # The nodes need no notification, so one that somebody adds may stay. moto always reports one.
  lifecycle {
    ignore_changes = [notification_target_arn, role_arn]
  }
}

# Holds a termination until the node has left the cluster. A teardown deletes the hook before the group, so it does not
# wait for the last members, which cannot leave.
resource "aws_autoscaling_lifecycle_hook" "retire" {
  name                   = local.hooks.retire.name
  autoscaling_group_name = aws_autoscaling_group.node.name
  lifecycle_transition   = local.hooks.retire.transition
  heartbeat_timeout      = local.hooks.retire.timeout
  default_result         = local.hooks.retire.result

  lifecycle {
    ignore_changes = [notification_target_arn, role_arn]
  }
}
