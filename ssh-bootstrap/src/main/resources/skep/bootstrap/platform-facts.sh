# shellcheck shell=sh
# Prints a host's system, login and missing programs as `key=value` lines, and changes nothing.
say() { printf '%s=%s\n' "$1" "$2"; }
have() { command -v "$1" >/dev/null 2>&1; }

say clock "$(date +%s.%N)"
# cloud-init writes the result after its last stage. This comes first, so that the other facts are newer.
[ -e /run/cloud-init/status.json ] && [ ! -e /run/cloud-init/result.json ] && say busy cloud-init
say user "$(id -un)"
say uid "$(id -u)"
say hostname "$(uname -n)"
say kernel "$(uname -s)"
say arch "$(uname -m)"
say release "$(uname -r)"
# shellcheck source=/dev/null
[ -r /etc/os-release ] && (. /etc/os-release && say os "${ID:-linux}$(printf %s "${VERSION_ID:-}" | cut -d. -f1)")
# musl can be installed beside glibc
if ! getconf GNU_LIBC_VERSION >/dev/null 2>&1 && ls /lib/ld-musl-* >/dev/null 2>&1; then say libc musl; else say libc glibc; fi
if [ -d /run/systemd/system ]; then say init systemd
elif have openrc-run; then say init openrc
elif have update-rc.d || have chkconfig; then say init sysv
else say init none; fi
for p in apt-get dnf yum zypper apk pacman; do if have $p; then say packages ${p%-get}; break; fi; done
for inode in $(stat -c %i /var/lib/dpkg/lock-frontend /var/lib/apt/lists/lock 2>/dev/null); do
  grep -qs ":$inode " /proc/locks && say busy apt
done
for p in docker ip bridge nft nsenter sysctl tar gzip rsync restic wg; do have $p || say missing $p; done

if [ "$(id -u)" = 0 ]; then sudo=root
elif ! have sudo; then sudo=none
elif sudo -n true 2>/dev/null; then sudo=passwordless
else sudo=password; fi
say sudo $sudo
# Runs a command as root if that takes no password, and fails otherwise.
as_root() { case $sudo in root) "$@" ;; passwordless) sudo -n "$@" ;; *) false ;; esac; }

# In a container only an attempt shows the module. The device ends with its network namespace.
if ! { [ -d /sys/module/wireguard ] || modprobe -n -q wireguard ||
  as_root unshare -n ip link add skepwg0 type wireguard; } 2>/dev/null; then
  have wireguard-go || say missing wireguard-go
fi
if have nft && [ "$sudo" = root ]; then say skep.guard-error "$(guard_error)"; fi
