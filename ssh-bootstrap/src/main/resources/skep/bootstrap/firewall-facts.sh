# shellcheck shell=sh
# Prints which firewall is active, also for a user who is not root. Changes nothing.
if command -v ufw >/dev/null && grep -qis '^ENABLED=.\{0,1\}yes' /etc/ufw/ufw.conf; then
  echo skep.firewall=ufw
elif grep -qsx firewalld /proc/[0-9]*/comm; then
  echo skep.firewall=firewalld
  device=$(awk '$2 == "00000000" && $8 == "00000000" { print $1; exit }' /proc/net/route)
  if zone=$(timeout 5 firewall-cmd --get-zone-of-interface="$device" 2>/dev/null); then
    echo "skep.firewall-zone=$zone"
  fi
fi
if [ -e /etc/skep/open-firewall ]; then
  echo skep.open-firewall=yes
  if grep -qsx ok /run/skep/firewall; then echo skep.firewall-opened=yes; fi
fi
