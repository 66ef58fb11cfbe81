# `lab distance`, sourced by `lab`: delay and bandwidth between this machine and the hosts.
# shellcheck shell=bash disable=SC2154

relay_port=2222

end_relay() { end "$dir/delay.pid" "$relay_port"; }

relay_listens() { [[ -n $(in_switch ss -Hltn "sport = :$relay_port") ]]; }

# This machine routes its packets through the switch, which redirects SSH to the relay. An SSH
# connection that is older would stay fast, so the switch resets it.
start_relay() { # MILLISECONDS
  spawn "$dir/delay.pid" "$dir/delay.log" nsenter --net="/proc/$(<"$dir/switch.pid")/ns/net" \
    python3 "$here/delay" "$net.1" "$relay_port" "$1"
  wait_for 30 relay_listens || die "the relay did not start: $dir/delay.log"
  in_switch sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.{all,br0}.send_redirects=0
  in_switch nft -f - <<END
table ip distance {
  chain new_connections {
    type nat hook prerouting priority -110
    ip saddr $net.254 tcp dport 22 tcp flags syn dnat to $net.1:$relay_port
  }
  chain old_connections {
    type filter hook forward priority 0
    ip saddr $net.254 tcp dport 22 reject with tcp reset
  }
}
END
  ip route replace "$net.0/25" via "$net.1" dev "$name"
}

distance() { # MILLISECONDS [MBIT]
  [[ $# -le 2 && ${1:-} =~ ^(0|[1-9][0-9]{0,3})$ && ${2:-1} =~ ^[1-9][0-9]{0,3}$ ]] ||
    die "usage: lab distance MILLISECONDS [MBIT], as in \`lab distance 100 20\`"
  local tool
  for tool in python3 nft; do
    PATH=$PATH:/usr/sbin:/sbin command -v "$tool" >/dev/null ||
      die "distance needs $tool: apt install python3 nftables"
  done
  in_switch true || die "no lab is up: \`lab up\`"
  lock
  end_relay
  in_switch nft 'table ip distance; delete table ip distance'
  ip route flush exact "$net.0/25" dev "$name"
  tc qdisc del dev "$name" root 2>/dev/null || true
  in_switch tc qdisc del dev machine root 2>/dev/null || true
  (($1 == 0)) || start_relay "$1"
  if (($# == 2)); then
    local limit=(root tbf rate "$2mbit" burst "$((16 + $2))kb" latency 50ms)
    tc qdisc add dev "$name" "${limit[@]}"
    in_switch tc qdisc add dev machine "${limit[@]}"
  fi
}
