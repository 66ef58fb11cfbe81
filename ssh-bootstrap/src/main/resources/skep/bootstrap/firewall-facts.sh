# shellcheck shell=sh
# Prints which firewall is active, also for a user who is not root. Changes nothing.
# Follows platform-facts.sh, which defines as_root.
if command -v ufw >/dev/null && grep -qis '^ENABLED=.\{0,1\}yes' /etc/ufw/ufw.conf; then
  echo skep.firewall=ufw
  # ### tuple ### ACTION PROTOCOL PORTS ... DIRECTION
  as_root cat /etc/ufw/user.rules 2>/dev/null |
    awk '/^### tuple ### limit[^ ]* (tcp|any) .* in/ { print "skep.firewall-limited=" $6 }'
elif grep -qsx firewalld /proc/[0-9]*/comm; then
  echo skep.firewall=firewalld
  device=$(awk '$2 == "00000000" && $8 == "00000000" { print $1; exit }' /proc/net/route)
  if zone=$(timeout 5 firewall-cmd --get-zone-of-interface="$device" 2>/dev/null); then
    echo "skep.firewall-zone=$zone"
  fi
else
  # The first rule that applies to every packet decides, or else the policy.
  as_root iptables -S INPUT 2>/dev/null | awk '
    $1 == "-P" { rule = $0 }
    /^-A INPUT (-m comment --comment ("[^"]*"|[^ ]+) )?-j (ACCEPT|DROP|REJECT)( |$)/ { rule = $0; exit }
    END { if (rule != "" && rule !~ / ACCEPT$/) print "skep.input-rejected=" rule }'
fi
if [ -e /etc/skep/open-firewall ]; then
  echo skep.open-firewall=yes
  if grep -qsx ok /run/skep/firewall; then echo skep.firewall-opened=yes; fi
fi
# What Docker's nftables backend accepts must still pass the FORWARD chain of iptables.
if as_root nft list table ip docker-bridges >/dev/null 2>&1; then
  as_root iptables -S 2>/dev/null | awk '
    /^-P FORWARD DROP/ { drops = 1 }
    /^-A (FORWARD|ufw-user-forward) .*-j ACCEPT$/ { accepts = 1 }
    END { if (drops) print "skep.forward-dropped=" (accepts ? "some" : "all") }'
fi
