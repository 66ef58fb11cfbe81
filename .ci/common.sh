# What .ci/run, .ci/turn and .ci/slow share. They source it in the project's directory.
# shellcheck shell=bash

me=.ci/${0##*/}
cache=${XDG_CACHE_HOME:-$HOME/.cache}/skep
export MAVEN_ARGS="${MAVEN_ARGS:---batch-mode}"
mkdir -p target

# The classes that needed their second try, one a line.
unstable=target/unstable.txt

# Exists while a piece has a failure that Surefire's reports do not show, so that a timeout cannot hide it.
# shellcheck disable=SC2034 # for .ci/slow and .ci/turn
unreported=target/unreported-failure

is_installed() { # PACKAGE
  [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]
}

apt_get() { # ARGUMENT...
  apt-get -qq -o Acquire::Retries=3 -o DPkg::Lock::Timeout=120 "$@"
}

# A subshell, so that it has a trap of its own.
from_debian() ( # PACKAGE...
  missing=()
  for package in "$@"; do
    is_installed "$package" || missing+=("$package")
  done
  [ "${#missing[@]}" -gt 0 ] || exit 0
  if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
    echo "$me: missing ${missing[*]}: run as root on Debian 12, or install them first" >&2
    exit 1
  fi
  echo "$me: installing ${missing[*]}"
  export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
  # The lab starts its own daemons in its own namespaces: no package may start one here.
  policy=/usr/sbin/policy-rc.d
  if [ ! -e "$policy" ]; then
    printf '#!/bin/sh\nexit 101\n' >"$policy"
    chmod +x "$policy"
    trap 'rm -f "$policy"' EXIT
  fi
  apt_get update
  apt_get install -y --no-install-recommends "${missing[@]}" >/dev/null
)

# Puts its programs into the path.
from_conda_forge() { # PACKAGE
  local prefix=$cache/tools/$1
  if [ ! -d "$prefix/bin" ]; then
    if ! command -v micromamba >/dev/null; then
      echo "$me: missing $1: install it, or micromamba to fetch it" >&2
      exit 1
    fi
    micromamba create -q -y -p "$prefix" -c conda-forge --no-deps "$1"
  fi
  PATH=$prefix/bin:$PATH
}

# Runs a command that runs Maven, and fails if a test failed or was skipped.
run_tests() { # COMMAND...
  local status=0
  rm -rf ./*/target/surefire-reports
  "$@" </dev/null || status=$?
  .ci/reports times
  .ci/reports skips || return
  [ -z "$(.ci/reports failed)" ] || return 1
  return "$status"
}

# The lab's hosts run in real time on whatever this machine has left, so after a failed `run_tests`
# one or two classes of lab/, the last module, get a second try. Both runs are in the log. A test JVM
# that crashed has not run all its classes, and gets none.
second_try() { # LOG MAVEN_ARGUMENT...
  local log=$1 failed class again
  shift
  .ci/reports skips || return
  mapfile -t failed < <(.ci/reports failed)
  if [ "${#failed[@]}" = 0 ] || [ "${#failed[@]}" -gt 2 ] || grep -q SurefireBooterForkException "$log"; then
    return 1
  fi
  for class in "${failed[@]}"; do
    [[ $class == skep.lab.* ]] || return 1
  done
  again=$(IFS=, && echo "${failed[*]}")
  echo "$me: UNSTABLE: ${failed[*]} failed; once more"
  run_tests ./mvnw "$@" "-Dtest=$again" -Dsurefire.failIfNoSpecifiedTests=false || return
  for class in "${failed[@]}"; do
    [[ -e lab/target/surefire-reports/TEST-$class.xml ]] || return 1
  done
  echo "$me: UNSTABLE: ${failed[*]} failed first; the second run passed"
  printf '%s\n' "${failed[@]}" >>"$unstable"
}
