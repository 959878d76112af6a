# Gives a container what a test has fitted to it, before its systemd starts.
export CREDENTIALS_DIRECTORY=/run/provided
cp -a /run/hardware/credentials $CREDENTIALS_DIRECTORY
mount --bind /run/hardware/hosts /etc/hosts

if [ -d /run/hardware/tpm ]; then
	cp -r /run/hardware/tpm/sys /run/hardware/tpm/run /
	ln -s /run/hardware/swtpm/tpm /dev/tpmrm0
	ln -s /run/hardware/swtpm/tpm.ctrl /dev/tpmrm0.ctrl
fi
