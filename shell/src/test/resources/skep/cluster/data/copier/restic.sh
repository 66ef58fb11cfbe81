#!/bin/sh
# A stand-in for restic, for repositories in a directory. A snapshot is a plain copy in ID/, and a
# line in the file `snapshots`. A server's repository is the directory with its path, and the S3 key
# of ID is key-of-ID. `forget` removes nothing. A real repository gets the real restic.
set -eu
repo='' password='' host='' time=$(date '+%F %T') tags='' command='' id='' input=''
for word; do
  case $word in
    --repo=*) repo=${word#*=} ;;
    --password-file=*) password=${word#*=} ;;
    --host=*) host=${word#*=} ;;
    --time=*) time=${word#*=} ;;
    --tag=* | --set=*) tags="$tags${tags:+,}\"${word#*=}\"" ;;
    --stdin-filename=*) input=${word#*=} ;;
    -*) ;;
    *) if [ -z "$command" ]; then command=$word; else id=${id:-$word}; fi ;;
  esac
done

fail() {
  echo "Fatal: $*" >&2
  exit 1
}

case $repo in
  s3:*) [ "$AWS_SECRET_ACCESS_KEY" = "key-of-$AWS_ACCESS_KEY_ID" ] || fail "Access Denied" ;;
esac
repo=/${repo#*/}
[ ! -e "$repo/config" ] || exec restic "$@"

case $command in
  help) exec echo --sparse ;;
  # The nodes of a test share one file system, so another node may read the password meanwhile.
  init) mkdir -p "$repo" && cp "$password" "$repo/new.$$" && exec mv -f "$repo/new.$$" "$repo/password" ;;
esac
[ -e "$repo/password" ] ||
  fail "no such file or directory. Is there a repository at the following location?"
cmp -s "$password" "$repo/password" || fail "wrong password or no key found"

case $command in
  cat | unlock | forget) ;;
  backup)
    id=$(od -An -N32 -tx1 /dev/urandom | tr -d ' \n')
    mkdir "$repo/$id"
    if [ -n "$input" ]; then cat >"$repo/$id/$input"; else cp -a . "$repo/$id"; fi
    printf '{"id":"%s","time":"%sT%sZ","hostname":"%s","tags":[%s],"summary":{}}\n' \
      "$id" "${time% *}" "${time#* }" "$host" "$tags" >>"$repo/snapshots"
    bytes=0
    [ -z "$input" ] || bytes=$(wc -c <"$repo/$id/$input")
    printf '{"message_type":"summary","snapshot_id":"%s","total_bytes_processed":%s}\n' "$id" "$bytes"
    ;;
  tag) sed -i "/$id/s|\"tags\":\[[^]]*]|\"original\":\"$id\",\"tags\":[$tags]|" "$repo/snapshots" ;;
  snapshots) echo "[$(grep -sF "$tags" "$repo/snapshots" | paste -sd, -)]" ;;
  restore) cp -a "$repo/$id/." . ;;
  dump) cat "$repo/$id$word" ;;
  *) fail "the stand-in has no command $command" ;;
esac
