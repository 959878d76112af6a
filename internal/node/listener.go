package node

// UploadTimeoutParameter is the parameter of a baseline that bounds the upload of a snapshot. Baselines of earlier releases lack it.
const UploadTimeoutParameter = "upload_timeout"

// ListenerLimits returns the settings of a node's listener that limit requests. A rehearsal gives its server the same ones.
//
// They raise the one limit that ends a restore. The server exempts snapshots from max_request_size, it goes on reading one after
// max_request_duration, it has no write timeout, and its idle timeout applies only between requests.
func ListenerLimits(uploadTimeout string) map[string]string {
	if uploadTimeout == "" {
		return nil // an older baseline forbids the setting
	}
	return map[string]string{"http_read_timeout": uploadTimeout}
}
