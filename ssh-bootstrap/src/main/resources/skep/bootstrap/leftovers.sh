# shellcheck shell=sh
# Removes what a stopped daemon has left in Docker and in the kernel. Volumes and images stay.
# Tries everything, and fails if something that exists could not be removed.
status=0
must() { "$@" >/dev/null || status=1; }

if docker info >/dev/null 2>&1; then
  for container in $(docker ps -aq --filter label=skep.swarm.id); do
    docker stop "$container" >/dev/null 2>&1 &
  done
  wait
  for container in $(docker ps -aq --filter label=skep.swarm.id); do
    # the Engine may still be removing it for the daemon
    docker rm -f "$container" >/dev/null ||
      [ -z "$(docker ps -q --filter "id=$container")" ] || status=1
  done
  for network in $(docker network ls -q --filter label=skep.network.id); do
    for container in $(docker ps -aq --filter "network=$network"); do
      docker network disconnect -f "$network" "$container"
    done
    must docker network rm "$network"
  done
fi

for table in $(nft list tables 2>/dev/null | awk '$3 ~ /^skep(_|$)/ { print $2 ":" $3 }'); do
  must nft delete table "${table%:*}" "${table#*:}"
done

rules=$(iptables -w -S DOCKER-USER 2>/dev/null | grep -E -e '--mark 0x5ce9 -j ACCEPT$|-i sk-[+] -m physdev ')
while read -r _ rule; do
  # shellcheck disable=SC2086 # a rule is several words
  [ -z "$rule" ] || must iptables -w -D $rule
done <<RULES
$rules
RULES

while ip rule del fwmark 0x5cea 2>/dev/null; do :; done
ip route flush table 23786 2>/dev/null
ip route del unreachable 198.18.0.0/16 metric 4096 2>/dev/null

for device in $(ip -o link show 2>/dev/null |
  awk -F '[:@] ?' '$2 ~ /^(sk[xl]?-[0-9]+|skepports|skepwg0?)$/ { print $2 }'); do
  must ip link del "$device"
done
if [ -e /run/netns/skep ]; then
  # wireguard-go exits when its device is deleted
  ip -n skep link del skepwg 2>/dev/null
  must ip netns del skep
fi
exit "$status"
