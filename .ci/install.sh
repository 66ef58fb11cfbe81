# Installs what the tests and the lab's hosts need, as root on Debian 12. .ci/run and .ci/all source
# it, because it sets JAVA_HOME and PATH.
# shellcheck shell=bash
# shellcheck disable=SC2154 # common.sh sets `me`

packages=(openssh-server iproute2 iptables busybox-static docker-registry tmux nftables nginx-light)
# shells whose completion is tried, and what reads the manual pages
packages+=(zsh fish man-db)
# the pager that the shell lends its terminal to
packages+=(less)
# a client of Docker's API that is tried beside the docker program
packages+=(python3-docker)
# encrypted networks, and what their packets look like
packages+=(wireguard-tools wireguard-go tcpdump)
# Let's Encrypt's CA for tests, with a DNS server
packages+=(pebble)
# the recipes for load balancers, floating addresses and wildcard certificates
packages+=(haproxy keepalived lego)
# hosts like rented servers, and a real database on them
packages+=(systemd ufw openssl curl sudo postgresql)
# a real application whose members find each other by name
packages+=(etcd-server etcd-client)
# what the example application is made of
packages+=(redis-server python3-psycopg2 python3-redis)
# copies and backups of volumes, and what checks them
packages+=(rsync restic sqlite3 acl attr)
# the disks of the lab's hosts, and what unpacks their newer Engine
packages+=(e2fsprogs xz-utils git)
# linters for scripts
packages+=(shellcheck mypy)
# with an installed Maven, mvnw downloads none
packages+=(wget ca-certificates unzip)
command -v mvn >/dev/null || packages+=(maven)
# Any Docker Engine will do, and the packages of different ones exclude each other.
{ command -v dockerd && command -v containerd; } >/dev/null || packages+=(docker.io)
from_debian "${packages[@]}"

# Debian 12 has no JDK 25. The lab's hosts need an installed one, so none is fetched here.
# shellcheck source=/dev/null
. .mvn/jdk25.sh
use_jdk25 "$me" || exit 1
echo "$me: JDK 25 in $JAVA_HOME"

# Debian 12 has no ruff, and its docker program is too old to compare Compose files with.
command -v ruff >/dev/null || from_conda_forge ruff
[ "$(docker --version | grep -oE '[0-9]+' | sed -n 1p)" -ge 27 ] || from_conda_forge docker-cli
command -v docker-compose >/dev/null || from_conda_forge docker-compose
command -v docker-buildx >/dev/null || from_conda_forge docker-buildx
# the Engine of the lab's hosts
lab/debian-mirror >/dev/null 2>&1 || apt-get -qq update
lab/engine-of sid >/dev/null
