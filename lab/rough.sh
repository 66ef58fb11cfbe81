# What `lab up --rough` adds outside the hosts, sourced by `lab`: a cloud's 1:1 NAT in the switch, and
# an ACME CA (pebble) behind it. `host-init` does the part inside a host.
# shellcheck shell=bash disable=SC2154

is_rough() { has_option "$1" rough; }

public_address_of() { # HOST
  if is_rough "$1"; then echo "$net.$((110 + ${1#h}))"; else address_of "$1"; fi
}

require_rough_tools() {
  local tool
  for tool in /lib/systemd/systemd sudo ufw nft openssl pebble pebble-challtestsrv; do
    PATH=$PATH:/usr/sbin:/sbin command -v "$tool" >/dev/null ||
      die "--rough needs $tool: apt install systemd sudo ufw nftables openssl pebble"
  done
}

# A root that stands in for a public one, and a server certificate for acme.test and hooks.test.
ensure_test_root() (
  [[ ! -s $dir/tls/server.pem ]] || return 0
  mkdir -p "$dir/tls"
  cd "$dir/tls" || return
  request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 90)
  {
    "${request[@]}" -subj '/CN=skep lab root' -keyout root.key -out root.pem &&
      "${request[@]}" -subj /CN=acme.test -CA root.pem -CAkey root.key -keyout server.key \
        -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:acme.test,DNS:hooks.test \
        -out server.pem
  } 2>openssl.log || die "the test certificates were not made: $dir/tls/openssl.log"
)

make_rough() { # HOST, before its first boot
  local seed=$dir/$1/seed
  ensure_test_root
  install -D -m 0644 "$dir/tls/root.pem" "$seed/usr/local/share/ca-certificates/skep-lab.crt"
  # The lab's registry stands in for Docker Hub, so `nginx` and `postgres` can be pulled.
  sed -i "s|^{|{\"registry-mirrors\": [\"http://$registry\"], |" "$seed/etc/docker/daemon.json"
}

# The switch owns the public addresses. A packet to one of them arrives at the host's private address,
# from the sender's public address; from the switch's own if the sender has none.
ensure_nat() {
  local host public inbound='' outbound=''
  for host in $(all_hosts); do
    is_rough "$host" || continue
    public=$(public_address_of "$host")
    in_switch ip addr replace "$public/32" dev br0
    inbound+="ip daddr $public dnat to $(address_of "$host"); "
    outbound+="ct status dnat ip saddr $(address_of "$host") snat to $public; "
  done
  in_switch sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.{all,br0}.send_redirects=0
  in_switch nft -f - <<END
table ip cloud
delete table ip cloud
table ip cloud {
  chain inbound { type nat hook prerouting priority -100; $inbound }
  chain own { type nat hook output priority -100; $inbound }
  chain outbound { type nat hook postrouting priority 100; $outbound ct status dnat snat to $net.1; }
}
END
}

# https://acme.test:14000/dir. In the CA's DNS every name has the public address of h1.
ensure_pebble() {
  local switch
  switch=--net=/proc/$(<"$dir/switch.pid")/ns/net
  ! is_running "$dir/pebble.pid" "$dir/tls/pebble.json" || return 0
  end_pebble
  cat >"$dir/tls/pebble.json" <<END
{"pebble": {"listenAddress": "$net.1:14000", "managementListenAddress": "$net.1:15000",
  "certificate": "$dir/tls/server.pem", "privateKey": "$dir/tls/server.key",
  "httpPort": 80, "tlsPort": 443}}
END
  spawn "$dir/dns.pid" "$dir/tls/dns.log" nsenter "$switch" pebble-challtestsrv -dns01 "$net.1:8053" \
    -defaultIPv4 "$(public_address_of h1)" -defaultIPv6 '' -http01 '' -https01 '' -tlsalpn01 ''
  spawn "$dir/pebble.pid" "$dir/tls/pebble.log" env PEBBLE_VA_NOSLEEP=1 nsenter "$switch" \
    pebble -config "$dir/tls/pebble.json" -dnsserver "$net.1:8053"
  wait_for 60 curl -sf -m 2 --noproxy '*' --cacert "$dir/tls/root.pem" -o "$dir/tls/issuer.pem" \
    --resolve "acme.test:15000:$net.1" https://acme.test:15000/roots/0 ||
    die "pebble did not start: $dir/tls/pebble.log"
}

end_pebble() {
  end "$dir/pebble.pid" "$dir/tls/pebble.json"
  end "$dir/dns.pid" "$net.1:8053"
}

ensure_cloud() {
  [[ -d $dir/tls ]] || return 0
  ensure_nat
  ensure_pebble
}

# Lines for the hosts' /etc/hosts.
public_names() {
  [[ -d $dir/tls ]] || return 0
  printf '%s\t%s\n' "$net.1" acme.test "$net.254" hooks.test "$(public_address_of h1)" app.example.com
}
