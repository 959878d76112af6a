# These blocks migrate a state whose resources are outside module.vault. Without them, Terraform would plan to destroy that
# cluster. A new cluster does not need this file.

moved {
  from = aws_launch_template.node
  to   = module.vault.aws_launch_template.node
}

moved {
  from = aws_autoscaling_group.node
  to   = module.vault.aws_autoscaling_group.node
}

moved {
  from = aws_iam_role.node
  to   = module.vault.aws_iam_role.node
}

moved {
  from = aws_iam_instance_profile.node
  to   = module.vault.aws_iam_instance_profile.node
}

moved {
  from = aws_iam_role_policy.node
  to   = module.vault.aws_iam_role_policy.node
}

moved {
  from = time_sleep.permissions
  to   = module.vault.time_sleep.permissions
}

moved {
  from = aws_kms_key.seal
  to   = module.vault.aws_kms_key.seal[0]
}

moved {
  from = aws_s3_bucket.backup
  to   = module.vault.aws_s3_bucket.backup
}

moved {
  from = aws_s3_bucket_object_lock_configuration.backup
  to   = module.vault.aws_s3_bucket_object_lock_configuration.backup
}

moved {
  from = aws_s3_bucket_lifecycle_configuration.backup
  to   = module.vault.aws_s3_bucket_lifecycle_configuration.backup
}

moved {
  from = aws_s3_bucket_public_access_block.backup
  to   = module.vault.aws_s3_bucket_public_access_block.backup
}

moved {
  from = aws_lb.api
  to   = module.vault.aws_lb.api
}

moved {
  from = aws_lb_listener.api
  to   = module.vault.aws_lb_listener.api
}

moved {
  from = aws_lb_target_group.api
  to   = module.vault.aws_lb_target_group.api
}

moved {
  from = aws_security_group.balancer
  to   = module.vault.aws_security_group.balancer
}

moved {
  from = aws_security_group.node
  to   = module.vault.aws_security_group.node
}
