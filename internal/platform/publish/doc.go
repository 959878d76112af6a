// Package publish publishes an image to a cloud as a launch template or scale set. It has the common parts: the image, the node's configuration, the rollback after an
// error, and the output of a dry run. The packages below it are for the providers: aws, gcp, azure.
package publish
