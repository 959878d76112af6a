module github.com/hashicorp/go-getter/gcs/v2

go 1.27.0

require github.com/hashicorp/go-getter/v2 v2.2.2
