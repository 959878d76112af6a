//go:build slow

package aws

var ThisInstance = thisInstance
