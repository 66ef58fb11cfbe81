# shellcheck shell=bash disable=SC2154
# For HostImagesTest, which sets `base` and `registry`. Prints only what fails, and `done`.
exec </dev/null
mkdir -p /srv/shop/web && cd /srv/shop || exit
ok() { "$@" >/tmp/out 2>&1 || echo "line ${BASH_LINENO[0]}: $* failed: $(cat /tmp/out)"; }
fails() { ! "$@" >/tmp/out 2>&1 || echo "line ${BASH_LINENO[0]}: $* succeeded: $(cat /tmp/out)"; }
said() { grep -q -- "$1" /tmp/out || echo "line ${BASH_LINENO[0]}: no '$1' in: $(cat /tmp/out)"; }
is() { [ "$1" = "$2" ] || echo "line ${BASH_LINENO[0]}: '$1' is not '$2' after: $(cat /tmp/out)"; }
word() { docker exec "shop-$1-1" cat /word; }
ids() { for name; do docker inspect -f "{{.Id}}" "shop-$name-1"; done; }
dockerfile() { printf 'FROM %s\nRUN echo %s >/word\n' "$base" "$1"; }
image() { dockerfile "$2" | docker build -q -t "$1" - >/dev/null 2>&1; }
# Moves the registry's tag, and leaves the host's as it was.
publish() {
  docker tag "$db" kept
  image "$db" "$1" && docker push -q "$db" && docker rmi "$db" || return
  ! docker tag kept "$db" || docker rmi kept
}
login() { echo hush | docker login -u me --password-stdin "$registry"; }

db=$registry/db:1 mine=$registry/mine:1
# shellcheck disable=SC2016
echo 'me:$2b$04$abcdefghijklmnopqrstuuppZFpU9n.F.R29ic//YRPBUgRHbgy9m' >/tmp/htpasswd
echo '{version: 0.1, storage: {filesystem: {rootdirectory: /tmp/registry}}, http: {addr: ":5001"},
  auth: {htpasswd: {realm: lab, path: /tmp/htpasswd}}}' >/tmp/registry.yml
setsid docker-registry serve /tmp/registry.yml >/tmp/registry.log 2>&1 &
cat >compose.yaml <<END
x-base: &base
  stop_grace_period: 1ms
  restart: always
  network_mode: none
  deploy: {update_config: {monitor: 1ms}}
services:
  db: {<<: *base, image: "$db"}
  mine: {<<: *base, image: "$mine"}
  web: {<<: *base, build: web}
END
ok skep compose install --system
ok docker pull "$base"
ok curl -s --retry 10 --retry-connrefused "http://$registry/v2/"
ok login
ok publish db1
ok image "$mine" mine1
dockerfile web1 >web/Dockerfile

# The caller's login pulls, a build stays on the host, and a dry run does neither.
ok docker compose --dry-run up -d
said "would pull $db"
fails docker compose up -d --pull never
said "No such image on this host: $db"
is "$(docker images -q "$db"; docker images -q shop-web)" ''
ok docker compose up -d --pull if_not_present
said 'echo web1'
is "$(word db) $(word mine) $(word web)" 'db1 mine1 web1'
is "$(docker inspect -f '{{.Config.Image}}' shop-db-1 shop-mine-1 | xargs)" "$db $mine"
is "$(docker images -q 'skep.local/*'; skep service inspect shop_db | grep RegistryAuth)" ''
before=$(ids db mine web)
ok docker compose up -d --build --pull always db web
is "$(ids db mine web)" "$before"

# `pull` and `build` move tags. Until `up`, new containers get the deployed images, without a login.
ok publish db2
ok docker compose --progress json pull db
said '{"id":"db","text":"Downloading"}'
ok docker compose --progress json pull db
is "$(grep -o '"text":"[A-Za-z]*' /tmp/out | xargs -d '\n')" '"text":"Pulling "text":"Pulled'
is "$(docker run --rm --pull never --network none "$db" cat /word)" db2
mkdir /tmp/slow
printf '#!/bin/sh\necho begun >>/tmp/pulls; sleep 1; echo ended >>/tmp/pulls\n' >/tmp/slow/docker
chmod +x /tmp/slow/docker
ok env "PATH=/tmp/slow:$PATH" skep compose --parallel 1 pull db mine
is "$(xargs </tmp/pulls)" 'begun ended begun ended'
dockerfile web2 >web/Dockerfile
ok docker compose --progress json build
said '{"id":"Image shop-web:latest","status":"Built"}'
is "$(grep -v '^{.*}$' /tmp/out)" ''
ok docker logout "$registry"
ok skep restart db web
is "$(word db) $(word web)" 'db1 web1'
is "$(docker compose run --rm -T web cat /word 2>/tmp/out)" web2
before=$(ids mine)
ok docker compose up -d
is "$(word db) $(word web) $(ids mine)" "db2 web2 $before"
before=$(ids db web)
ok image "$mine" mine2
ok docker compose up -d
is "$(word mine) $(ids db web)" "mine2 $before"

# A rollback to a pruned build says why it cannot start, and the service stays.
ok docker container prune -f
ok docker image prune -f
fails skep service rollback --timeout 8s shop_web
said 'has been removed from this host'
ok docker compose up -d
is "$(word web)" web2
ok skep image prune
ok docker image inspect "$db" "$mine" shop-web

# With only the swarm's login, the node pulls by digest, as in 0.5.0. The older tag takes nothing back.
ok login
ok publish db3
ok docker logout "$registry"
fails docker compose up -d --pull always db
said 'docker login'
ok sh -c "echo hush | skep registry login -u me --password-stdin $registry"
ok docker compose up -d --pull always db
before=$(ids db)
ok docker compose up -d
said 'is older than the deployed image'
is "$(word db) $(ids db)" "db3 $before"

# A pushed build, as in 0.5.0, stays while it is the host's image.
ok skep image push shop-web
ok skep service update --image shop-web shop_web
ok skep service inspect shop_web
said 736b65702d696d67
before=$(ids web)
ok docker compose up -d --build --reset
is "$(ids web)" "$before"

# `create` replaces the container of a changed image, and starts nothing.
before=$(ids db mine)
dockerfile web3 >web/Dockerfile
ok docker compose create --build
is "$(docker inspect -f '{{.State.Status}}' shop-web-1) $(ids db mine)" "created $before"
ok docker compose start
is "$(word web)" web3
ok docker compose rm -s -f mine
ok docker compose --compatibility up -d mine
ok docker exec shop_mine_1 true

ok docker compose down --rmi all
is "$(docker images -q "$mine"; docker images -q shop-web)" ''
echo 'done'
