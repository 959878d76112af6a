# Three nodes of one Vault cluster behind a load balancer. README.md says what to do first.

terraform {
  required_version = ">= 1.5"

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.25"
    }
    time = {
      source  = "hashicorp/time"
      version = "~> 0.13"
    }
  }
}

provider "aws" {
  region = var.region
}

data "aws_caller_identity" "current" {}

data "aws_partition" "current" {}

data "aws_ami" "node" {
  filter {
    name   = "image-id"
    values = [var.image_id]
  }
}

data "aws_subnet" "node" {
  count = length(var.subnet_ids)
  id    = var.subnet_ids[count.index]
}

locals {
  vpc_id   = data.aws_subnet.node[0].vpc_id
  networks = data.aws_subnet.node[*].cidr_block
  scope    = "${var.region}:${data.aws_caller_identity.current.account_id}"
}

# --- The nodes ---

resource "aws_launch_template" "node" {
  name          = var.name
  image_id      = var.image_id
  instance_type = var.instance_type

  # At most 16 KiB.
  user_data = base64encode(templatefile("${path.module}/node.hcl.tftpl", {
    name              = var.name
    region            = var.region
    hostname          = var.hostname
    pki_address       = var.pki_address
    kms_key_id        = aws_kms_key.seal.key_id
    bucket            = aws_s3_bucket.backup.bucket
    clients           = var.clients
    monitoring        = var.monitoring
    networks          = local.networks
    backup_recipients = var.backup_recipients
    key_holders       = var.key_holders
    threshold         = var.threshold
    provisioner       = var.provisioner
    admins            = var.admins
    break_glass       = var.break_glass
  }))

  iam_instance_profile {
    arn = aws_iam_instance_profile.node.arn
  }

  # One disk: the first boot makes the partitions for data and audit log on it.
  block_device_mappings {
    device_name = data.aws_ami.node.root_device_name

    ebs {
      volume_type = "gp3"
      volume_size = var.disk_size
      encrypted   = true
    }
  }

  network_interfaces {
    associate_public_ip_address = false
    security_groups             = [aws_security_group.node.id]
  }

  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  tag_specifications {
    resource_type = "instance"

    tags = {
      Name       = var.name
      strongroom = var.name # auto_join finds the members by it
    }
  }
}

resource "aws_autoscaling_group" "node" {
  name                = var.name
  min_size            = 3
  desired_capacity    = 3
  max_size            = 4
  vpc_zone_identifier = var.subnet_ids
  target_group_arns   = [aws_lb_target_group.api.arn]

  # Not "ELB": that would destroy sealed nodes, with their data.
  health_check_type   = "EC2"
  suspended_processes = ["AZRebalance"]

  # A new version is for new machines. `imagebuild rollout` replaces the others one by one.
  launch_template {
    id      = aws_launch_template.node.id
    version = aws_launch_template.node.latest_version
  }

  # Waits until a node has left the cluster: the retire block of node.hcl.
  initial_lifecycle_hook {
    name                 = "strongroom"
    lifecycle_transition = "autoscaling:EC2_INSTANCE_TERMINATING"
    heartbeat_timeout    = 300
    default_result       = "CONTINUE"
  }

  depends_on = [time_sleep.permissions]
}

# --- What they may do ---

resource "aws_iam_role" "node" {
  name = var.name

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sts:AssumeRole"
      Principal = { Service = "ec2.amazonaws.com" }
    }]
  })
}

resource "aws_iam_instance_profile" "node" {
  name = var.name
  role = aws_iam_role.node.name
}

resource "aws_iam_role_policy" "node" {
  name = "node"
  role = aws_iam_role.node.id

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Sid      = "Seal"
        Effect   = "Allow"
        Action   = ["kms:Encrypt", "kms:Decrypt", "kms:DescribeKey"]
        Resource = aws_kms_key.seal.arn
      },
      {
        Sid      = "AutoJoin"
        Effect   = "Allow"
        Action   = "ec2:DescribeInstances"
        Resource = "*" # EC2 has no narrower one for this action
      },
      {
        Sid      = "Retire"
        Effect   = "Allow"
        Action   = ["autoscaling:CompleteLifecycleAction", "autoscaling:RecordLifecycleActionHeartbeat"]
        Resource = "arn:${data.aws_partition.current.partition}:autoscaling:${local.scope}:autoScalingGroup:*:autoScalingGroupName/${var.name}"
      },
      {
        Sid      = "Backup"
        Effect   = "Allow"
        Action   = ["s3:PutObject", "s3:GetObject", "s3:DeleteObject", "s3:AbortMultipartUpload"]
        Resource = "${aws_s3_bucket.backup.arn}/*"
      },
      {
        Sid      = "BackupList"
        Effect   = "Allow"
        Action   = "s3:ListBucket"
        Resource = aws_s3_bucket.backup.arn
      },
      {
        # The shares of the recovery key, each encrypted to its holder. Needed for the first start only.
        Sid      = "Bootstrap"
        Effect   = "Allow"
        Action   = ["secretsmanager:CreateSecret", "secretsmanager:GetSecretValue", "secretsmanager:PutSecretValue"]
        Resource = "arn:${data.aws_partition.current.partition}:secretsmanager:${local.scope}:secret:${var.name}/*"
      },
    ]
  })
}

# Until the permissions hold everywhere. A server that may not use its seal's key gives up after three attempts.
resource "time_sleep" "permissions" {
  create_duration = "30s"
  depends_on      = [aws_iam_role_policy.node]
}

# --- Seal and backups ---

# Whoever may use this key can add a node to the cluster. Without it neither the nodes nor the backups can be unsealed.
resource "aws_kms_key" "seal" {
  description             = "Unseals ${var.name}"
  enable_key_rotation     = true
  deletion_window_in_days = 30

  lifecycle {
    prevent_destroy = true
  }
}

resource "aws_s3_bucket" "backup" {
  bucket              = "${var.name}-${data.aws_caller_identity.current.account_id}"
  object_lock_enabled = true # and with it versioning
}

# What a node deletes or overwrites stays for 30 days.
resource "aws_s3_bucket_object_lock_configuration" "backup" {
  bucket = aws_s3_bucket.backup.id

  rule {
    default_retention {
      mode = "GOVERNANCE"
      days = 30
    }
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "backup" {
  bucket = aws_s3_bucket.backup.id

  rule {
    id     = "deleted"
    status = "Enabled"
    filter {}

    noncurrent_version_expiration {
      noncurrent_days = 1
    }

    abort_incomplete_multipart_upload {
      days_after_initiation = 1
    }
  }
}

resource "aws_s3_bucket_public_access_block" "backup" {
  bucket                  = aws_s3_bucket.backup.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

# --- The load balancer: TLS passes through to the nodes, which see the clients' own addresses ---

resource "aws_lb" "api" {
  name                             = var.name
  load_balancer_type               = "network"
  internal                         = true
  subnets                          = var.subnet_ids
  security_groups                  = [aws_security_group.balancer.id]
  enable_cross_zone_load_balancing = true
}

resource "aws_lb_listener" "api" {
  load_balancer_arn = aws_lb.api.arn
  protocol          = "TCP"
  port              = 8200

  default_action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.api.arn
  }
}

resource "aws_lb_target_group" "api" {
  name     = var.name
  vpc_id   = local.vpc_id
  protocol = "TCP"
  port     = 8200

  health_check {
    protocol = "HTTPS" # the certificate is not verified
    port     = 9810
    path     = "/healthz"
    matcher  = "200"
    interval = 10
  }
}

# --- Networks: the same as in the firewall block of node.hcl ---

resource "aws_security_group" "balancer" {
  name        = "${var.name}-balancer"
  description = "Load balancer of ${var.name}"
  vpc_id      = local.vpc_id

  ingress {
    description = "API"
    protocol    = "tcp"
    from_port   = 8200
    to_port     = 8200
    cidr_blocks = var.clients
  }

  egress {
    description = "API"
    protocol    = "tcp"
    from_port   = 8200
    to_port     = 8200
    cidr_blocks = local.networks
  }

  egress {
    description = "Health checks"
    protocol    = "tcp"
    from_port   = 9810
    to_port     = 9810
    cidr_blocks = local.networks
  }
}

resource "aws_security_group" "node" {
  name        = "${var.name}-node"
  description = "Nodes of ${var.name}"
  vpc_id      = local.vpc_id

  ingress {
    description     = "API"
    protocol        = "tcp"
    from_port       = 8200
    to_port         = 8200
    security_groups = [aws_security_group.balancer.id]
  }

  ingress {
    description = "Other members"
    protocol    = "tcp"
    from_port   = 8200
    to_port     = 8201
    self        = true
  }

  ingress {
    description     = "Health checks, metrics, reports"
    protocol        = "tcp"
    from_port       = 9810
    to_port         = 9810
    security_groups = [aws_security_group.balancer.id]
    cidr_blocks     = var.monitoring
  }

  egress {
    description = "APIs of AWS, which have no fixed addresses"
    protocol    = "tcp"
    from_port   = 443
    to_port     = 443
    cidr_blocks = ["0.0.0.0/0"]
  }

  egress {
    description = "Other members, and the issuer of the certificates"
    protocol    = "tcp"
    from_port   = 8200
    to_port     = 8201
    cidr_blocks = ["0.0.0.0/0"]
  }
}
