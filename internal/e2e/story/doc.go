// Package story types the manual's commands in the users' lab. In TestStory, one cluster of containers lives through every
// operation and emergency. The other tests need a cluster of another kind: behind a proxy, in QEMU, or with one node.
package story
