# The table of `edit-bench` for a large image, sourced by it. The first hosts build, one for each store; then come skep's
# hosts, and as many for Compose. Each host runs one replica, or a single host two, and all are replaced at once.
# shellcheck shell=bash disable=SC2154

count=${HOSTS:-1}
read -ra stores <<<"${STORES:-containerd classic}"
read -ra clients <<<"${CLIENTS:-beside apart}"
[[ $MEGABYTES =~ ^[1-9][0-9]*$ ]] || die "MEGABYTES takes a number"
[[ $count == [13] ]] || die "HOSTS takes 1 or 3"
[[ "${stores[*]} ${NODE_STORE:=classic} " =~ ^((containerd|classic)\ )+$ ]] || die "a store is containerd or classic"
[[ "${clients[*]} " =~ ^((beside|apart)\ )+$ ]] || die "CLIENTS takes beside and apart"
base=${XDG_CACHE_HOME:-$HOME/.cache}/skep/edit-bench/base-$MEGABYTES.tar.gz
# The lab's registry outlives the lab, and must not have the layers under this name.
image=$net.1:5000/shop-$EPOCHSECONDS

# Packs this machine's own programs and libraries, which compress like those of an image.
make_base() {
  mkdir -p "${base%/*}"
  find /usr/include /usr/share /usr/lib /usr/bin -type f -printf '%s %P\t%H\n' |
    awk -F '\t' -v left="$((MEGABYTES * 1000000))" '
      left > 0 { left -= $1; sub(/^[0-9]+ /, "", $1); print substr($2, 2) "/" $1 } END { exit left > 0 }' >"$base.list" ||
    die "this machine has less than $MEGABYTES MB of programs"
  tar -C / --transform 's,^usr,opt,' --verbatim-files-from -cT "$base.list" | gzip -1 >"$base.part"
  mv "$base.part" "$base"
}

use_builder() { # NUMBER
  root=$("$lab" root "h$1")
  export DOCKER_HOST=unix://$root/run/docker.sock
}

# A client in the builder's network namespace shares its loopback interface.
by_skep() { # CLIENT
  local enter=()
  [[ $1 == apart ]] || enter=(nsenter "--net=${root%/root}/ns/net")
  "${enter[@]}" "$program" up
}

by_registry() {
  local host jobs=()
  docker build -q -t "$image" . && docker push -q "$image" || return
  for host in "${peers[@]}"; do
    "$lab" exec "h$host" sh -c 'cd /srv && docker-compose up -d --pull always --wait' &
    jobs+=($!)
  done
  for host in "${jobs[@]}"; do wait "$host" || return; done
}

# Edits and deploys, and appends the seconds to the file times-WAY.
edit() { # WAY: registry, beside or apart
  local command=(by_skep "$1") targets=("${nodes[@]}") start host
  [[ $1 != registry ]] || { command=(by_registry) && targets=("${peers[@]}"); }
  echo "$EPOCHREALTIME" >version
  start=$EPOCHREALTIME
  "${command[@]}" >"$dir/log" 2>&1 </dev/null || { cat "$dir/log" >&2 && die "the deploy failed ($1)"; }
  awk -v start="$start" -v end="$EPOCHREALTIME" 'BEGIN { print end - start }' >>"$dir/times-$1"
  for host in "${targets[@]}"; do await "host $host to run only the edited version" is_edited "$host"; done
}

is_edited() { # HOST
  [[ $("$lab" exec "h$1" sh -c 'docker ps -q | xargs -I ID docker exec ID cat /version 2>&1' | sort -u) == "$(<version)" ]]
}

median() { sort -n "$dir/times-$1" | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }

row() { # STEP STORE CLIENT
  awk -v cells="$1 | $2 | $3" -v skep="$(median "$3")" -v peer="$(median registry)" \
    'BEGIN { printf "| %s | %.1f s | %.1f s | %.2f |\n", cells, skep, peer, skep / peer }'
}

[[ -e $base ]] || make_base
((rounds > 0)) || exit 0
nodes=() peers=() logins=() containerd=()
for i in "${!stores[@]}"; do [[ ${stores[i]} == classic ]] || containerd+=("h$((i + 1))"); done
for ((i = ${#stores[@]} + 1; i <= ${#stores[@]} + count; i++)); do
  nodes+=("$i") peers+=($((i + count))) logins+=("root@$net.$((10 + i))")
  [[ $NODE_STORE == classic ]] || containerd+=("h$i" "h$((i + count))")
done
"$lab" up "${peers[-1]}" ${containerd:+--containerd-store "$(IFS=, && echo "${containerd[*]}")"} >&2
SKEP_SSH_CONFIG=$("$lab" ssh-config)
export SKEP_SSH_CONFIG HOME=$dir/home SKEP_CACHE=$dir/cache
mkdir -p "$HOME/.docker/cli-plugins" "$dir/shop"
if [[ -n ${BUILDX:-} ]]; then
  ln -s "$(readlink -f "$BUILDX")" "$HOME/.docker/cli-plugins/docker-buildx"
  export DOCKER_BUILDKIT=1
fi
"$program" bootstrap apply --yes "${logins[@]}" >&2

service="stop_grace_period: 1s, healthcheck: {test: 'wget -qO /dev/null http://127.0.0.1/', interval: 5s}"
for host in "${peers[@]}"; do
  "$lab" install "h$host" "$(readlink -f "$compose")" /usr/local/bin/docker-compose
  echo "services: {web: {image: '$image', $service, deploy: {replicas: $((count == 1 ? 2 : 1))}}}" \
    >"$("$lab" root "h$host")/srv/compose.yaml"
done
cd "$dir/shop" || exit
scale='replicas: 2'
((count == 1)) || scale='mode: global'
echo "services: {web: {build: ., $service, deploy: {$scale, update_config: {parallelism: 0}}}}" >compose.yaml
printf 'FROM base\nCOPY version /version\n' >Dockerfile
use_builder 1
docker import -c 'CMD ["/bin/serve"]' "$base" files >&2
printf 'FROM files\nCOPY --from=%s / /\n' "$net.1:5000/test/nginx" | docker build -q -t base - >&2
for host in "${nodes[@]}"; do await "the daemon's AOT cache" is_trained "$("$lab" root "h$host")/var/cache/skep" daemon; done
await "the laptop's AOT cache" is_trained "$SKEP_CACHE" skep

echo "A base of $MEGABYTES MB in $(wc -l <"$base.list") files. Hosts: $count, with the $NODE_STORE store."
echo
echo "| step | builder's store | client | skep | registry and Compose | ratio |"
echo "|---|---|---|---:|---:|---:|"
for way in "${clients[0]}" registry; do sync && edit "$way"; done
row "first deploy" "${stores[0]}" "${clients[0]}"
docker tag base "$image:base"
docker push -q "$image:base" >&2
for i in "${!stores[@]}"; do
  use_builder $((i + 1))
  ((i == 0)) || { docker pull -q "$image:base" >&2 && docker tag "$image:base" base; }
  rm "$dir"/times-*
  sync
  for ((round = 0; round < rounds; round++)); do for way in "${clients[@]}" registry; do edit "$way"; done; done
  for client in "${clients[@]}"; do row edit "${stores[i]}" "$client"; done
done
