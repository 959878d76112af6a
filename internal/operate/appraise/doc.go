// Package appraise verifies the attestation of a node against values that do not come from the node: the nonce of the request, the
// attestation key pinned at enrolment, and the measurements of the image.
package appraise
