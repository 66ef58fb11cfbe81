# shellcheck shell=sh
# Prints why the kernel would refuse the rules of TaskPortGuard, or nothing. Loads no rule.
guard_error() {
  guard_output=$(nft -c -f - 2>&1 <<'RULES'
table inet skep_check {
  set nodes4 { type ipv4_addr; }
  set nodes6 { type ipv6_addr; }
  set task_ports { type inet_proto . inet_service; }
  set strangers4 { type ipv4_addr . inet_proto . inet_service; size 1024; flags dynamic,timeout; timeout 1h; }
  set strangers6 { type ipv6_addr . inet_proto . inet_service; size 1024; flags dynamic,timeout; timeout 1h; }
  chain guard {
    type filter hook prerouting priority mangle; policy accept;
    iif lo ct direction reply ct state related accept
    ct state != new fib daddr type != local accept
    iifname "skepports" meta l4proto . th dport != @task_ports drop
    ip saddr @nodes4 update @strangers4 { ip saddr . meta l4proto . th dport counter }
    ip6 saddr @nodes6 update @strangers6 { ip6 saddr . meta l4proto . th dport counter }
  }
}
RULES
  ) || printf '%s\n' "${guard_output:-nft failed}" | sed -n '1{s/^.*Error: //;p;}'
}
