# Arms the activation: starts a unit in /run that does nothing until it is stopped at the shutdown, and then activates the
# hardening. systemd is not reloaded.
if [ "$(systemctl is-system-running 2>/dev/null)" = stopping ]; then fail 'the machine is shutting down'; fi
rm -rf -- "$ARMED"
mkdir -m 0700 -- "$ARMED" && cp "$here/activate.sh" "$here/late.tar" "$here/late.list" "$ARMED/" || fail 'cannot copy the activation'
same "$ARMED/late.tar" "$LATE_SHA256" || fail 'the uploaded overlay is corrupt: SHA-256 mismatch'
cp "$here/strongroom-activation.service" /run/systemd/system/ && chmod 0644 /run/systemd/system/strongroom-activation.service || fail 'cannot write the unit'
systemctl start strongroom-activation.service && systemctl is-active --quiet strongroom-activation.service || fail 'cannot start strongroom-activation.service'
: >"$ARMED/armed" || fail 'cannot arm the activation'
report armed=yes
