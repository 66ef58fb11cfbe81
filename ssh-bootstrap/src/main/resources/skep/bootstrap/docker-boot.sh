# shellcheck shell=sh
# Prints whether Docker starts at boot: yes, no, or nothing if it has no service of the usual name.
# An enabled socket is enough, because skep's daemon connects to it.
docker_at_boot() {
  if [ -d /run/systemd/system ]; then
    # With --root, systemctl reads the files itself. Otherwise a user other than root needs D-Bus.
    case $(systemctl is-enabled docker.service --root=/ 2>/dev/null):$(systemctl is-enabled docker.socket --root=/ 2>/dev/null) in
    enabled:* | disabled:enabled | enabled-runtime:enabled) echo yes ;;
    disabled:* | enabled-runtime:*) echo no ;;
    esac
  elif [ -e /run/openrc/softlevel ] && [ -e /etc/init.d/docker ]; then
    if [ -e /etc/runlevels/default/docker ] || [ -e /etc/runlevels/boot/docker ]; then echo yes; else echo no; fi
  fi
}
