# shellcheck shell=sh
# Checks of what is installed in /opt/skep. They change nothing.

# is_intact_version DIRECTORY: its name begins with the hash of its jar
is_intact_version() {
  [ -e "$1/.complete" ] && [ -L "$1/java" ] || return 1
  case ${1##*/} in "$(sha256sum "$1/skep.jar" 2>/dev/null | cut -c1-12)"-*) ;; *) return 1 ;; esac
}

# checksums DIRECTORY: the content of a runtime's .complete. Operators may edit its settings and CAs.
checksums() {
  (cd "$1" && find bin lib -type f ! -path 'lib/security/*' -exec cksum {} + | LC_ALL=C sort)
}

# is_intact_runtime DIRECTORY
is_intact_runtime() {
  if [ -s "$1/.complete" ]; then
    [ "$(checksums "$1" 2>/dev/null)" = "$(cat "$1/.complete")" ]
  else # Releases up to level 18 recorded no checksums. A power cut leaves empty or short files.
    [ -e "$1/.complete" ] && [ -z "$(find "$1/bin" "$1/lib" -type f -size 0 2>&1)" ] &&
      (cd / && "$1/bin/java" -Xmx32m -Xshare:off -XX:-UsePerfData -XX:+SuppressFatalErrorMessage \
        -XX:-CreateCoredumpOnCrash --validate-modules) >/dev/null 2>&1
  fi
}
