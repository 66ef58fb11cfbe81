# What the scripts in this directory share. They source it in the project's directory.
# shellcheck shell=bash

me=.ci/${0##*/}
cache=${XDG_CACHE_HOME:-$HOME/.cache}/skep
export MAVEN_ARGS="${MAVEN_ARGS:---batch-mode}"
mkdir -p target

# The classes of the current part that needed their second try, one a line.
unstable=target/unstable.txt

# Exists while a part has a failure that Surefire's reports do not show, so that a timeout cannot hide it.
unreported=target/unreported-failure

# Why tests have failed, also in a first try. The summary repeats it, because a CI service may keep only
# the end of the output.
causes=target/failure-causes.txt

# Each commit tries other seeds, and each run of one commit the same ones.
seed_of_commit() {
  local commit
  commit=$(git rev-parse HEAD) || return
  echo $((16#${commit:0:7}))
}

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
  .ci/reports causes >>"$causes"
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
  touch "$unreported" # The second try deletes the reports of the first.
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
  rm "$unreported"
}

# Exits with 124 at the limit. `timeout` makes a process group, which Ctrl-C does not reach, so this
# shell passes signals on.
run_limited() { # SECONDS COMMAND...
  local code=0 process
  env --default-signal=INT,QUIT timeout --kill-after=30 "$@" </dev/null &
  process=$!
  trap 'kill "$process" 2>/dev/null; exit 130' INT TERM HUP
  wait "$process" || code=$?
  # A test JVM that was stopped still has to take its lab down.
  for _ in {1..30}; do
    if ((code == 124)) && pgrep --pgroup "$process" java >/dev/null; then sleep 1; fi
  done
  trap - INT TERM HUP
  return "$code"
}

# Runs one part with the classes of the last build, and records its result for the commit. A part is
# `seeds`, `lab` or the number of a piece. Sets `result` to passed, unstable, failed or stopped.
run_part() { # PART SECONDS
  local part=$1 limit=$2 command code=0 classes seconds commit
  case $part in
    lab | seeds) command=(".ci/$part") ;;
    *) command=(.ci/slow --built "$part") ;;
  esac
  seconds=$(.ci/pieces seconds "$part")
  commit=$(.ci/pieces commit)
  rm -rf "$unreported" "$unstable" ./*/target/surefire-reports
  run_limited "$limit" "${command[@]}" || code=$?
  # Slow machines stop the lab tier in every run, before it has come to its second try.
  if [[ $part == lab && $code == 124 && ! -e $unreported && -n $(.ci/reports failed) ]]; then
    .ci/reports causes >>"$causes"
    run_limited 300 .ci/lab --second-try || touch "$unreported"
  fi
  classes=$(.ci/reports failed | xargs) || classes=
  if ((code == 0)) && [[ -e $unstable ]]; then
    result=unstable classes=$(xargs <"$unstable")
  elif ((code == 0)); then
    result=passed
  elif ((code == 124 && limit < 4 * seconds)) && [[ ! -e $unreported && -z $classes ]]; then
    # With more time than that, the part would count as hung.
    result=stopped
    [[ ! -e $unstable ]] || result=unstable classes="$(xargs <"$unstable"); the rest was NOT RUN"
  else
    result=failed classes=${classes:-exit code $code}
  fi
  .ci/pieces add "$commit" "$part" "$result" "$classes"
}
