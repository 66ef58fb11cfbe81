# shellcheck shell=sh
# Deletes skep's rules from ufw and firewalld, also from one that is turned off, and no other rule.
rm -f /etc/skep/open-firewall
rmdir /etc/skep 2>/dev/null

if command -v ufw >/dev/null; then
  ufw show added | sed -n "s/^ufw \(allow .*\) comment 'managed-by-skep'$/\1/p" | while read -r rule; do
    # shellcheck disable=SC2086 # a rule is several words
    ufw delete $rule comment managed-by-skep </dev/null || exit 1
  done || exit 1
fi

remove_rich_rules() { # COMMAND...
  rules=$("$@" --list-all-zones |
    awk '/^[^ \t]/ { zone = $1 } $2 == "priority=\"23770\"" { $1 = $1; print zone, $0 }')
  for zone in $(echo "$rules" | cut -d' ' -f1 | uniq); do
    echo "$rules" | sed -n "s|^$zone |--remove-rich-rule=|p" | tr '\n' '\0' |
      xargs -0 "$@" --zone="$zone" || exit 1
  done
}

if firewall-cmd --state >/dev/null 2>&1; then
  remove_rich_rules firewall-cmd --permanent
  remove_rich_rules firewall-cmd
elif command -v firewall-offline-cmd >/dev/null; then
  remove_rich_rules firewall-offline-cmd
fi
