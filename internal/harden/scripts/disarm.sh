# Disarms the activation of an earlier run. The unit does nothing when it is stopped without the file "armed".
rm -f -- "$ARMED/armed"
systemctl stop strongroom-activation.service 2>/dev/null
rm -rf -- "$ARMED" /run/systemd/system/strongroom-activation.service
