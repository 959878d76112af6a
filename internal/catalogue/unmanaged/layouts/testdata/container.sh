# shellcheck shell=sh disable=SC2034,SC2154
# The server in a container with its own root and network. The variant pod has the account, the volumes, the command and
# the control group that the official Helm chart and the kubelet give it. systemd stands in for the runtime.
export VAULT_ADDR=http://172.17.0.2:8200
initialise=no

setup() {
	root=/run/containerd/rootfs volumes=/var/lib/kubelet/pods/1/volumes
	install -d -m 750 /run/containerd /var/lib/kubelet/pods
	mkdir -p $root $volumes/config/..1 /opt/local-path-provisioner
	install -d -g 1000 -m 2777 /opt/local-path-provisioner/data
	mount -t tmpfs -o mode=755 none $root
	mkdir $root/app $root/usr
	install -d -m 1777 $root/tmp
	cp -a /bin /lib /lib64 $root/
	mv /.test/server $root/app/vault
	{
		echo 'disable_mlock = true'
		echo 'ui = true'
		printf 'listener "tcp" {\n  tls_disable = 1\n  address = "[::]:8200"\n  cluster_address = "[::]:8201"\n}\n'
		file_storage /vault/data
	} >$volumes/config/..1/extraconfig-from-values.hcl
	ln -s ..1 $volumes/config/..data
	ln -s ..data/extraconfig-from-values.hcl $volumes/config/
	if [ "$VARIANT" = pod ]; then
		bridged cni0
		slice=kubepods-besteffort-pod1
	else
		bridged docker0
		slice=docker-1
	fi
	copy='cp /vault/config/extraconfig-from-values.hcl /tmp/storageconfig.hcl'
	unit containerd-task "Slice=$slice.slice" "RootDirectory=$root" MountAPIVFS=yes NetworkNamespacePath=/run/netns/box \
		"BindReadOnlyPaths=/usr $volumes/config:/vault/config" BindPaths=/opt/local-path-provisioner/data:/vault/data \
		NoNewPrivileges=yes LimitCORE=0 "Environment=HOME=/home/vault SKIP_CHOWN=true VAULT_API_ADDR=$VAULT_ADDR" \
		"ExecStart=/usr/bin/setpriv --reuid 100 --regid 1000 --groups 1000 sh -ec '$copy; /app/vault server -config=/tmp/storageconfig.hcl'"
}

restart() { systemctl restart containerd-task; }
