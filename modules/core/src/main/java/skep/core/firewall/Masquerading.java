package skep.core.firewall;

import java.util.regex.Pattern;
import skep.model.IpRange;

/// A host's source NAT, without which containers get no replies from outside.
///
/// @param rules the outputs of `iptables -t nat -S` and `nft list ruleset`
public record Masquerading(String rules) {
  private static final Pattern NAT =
      Pattern.compile("-j (MASQUERADE|SNAT)|\\s(masquerade|snat( ip)? to)\\b");
  private static final Pattern SOURCE = Pattern.compile("(?: -s|saddr) (\\S+)");

  /// Rules for a VPN, a published port or the host's own packets, and those that keep the source.
  private static final Pattern SPECIAL =
      Pattern.compile("mark|addrtype|ct status|ipv6|[^!] -d |daddr [^!]|to ip6? saddr");

  /// Whether a rule of Docker or of the host's owner applies to what `address` sends outside.
  public boolean covers(String address) {
    return rules
        .lines()
        .filter(rule -> NAT.matcher(rule).find() && !SPECIAL.matcher(rule).find())
        .map(SOURCE::matcher)
        .anyMatch(source ->
            !source.find()
                || IpRange.parse(source.group(1))
                    .filter(range -> range.contains(address))
                    .isPresent());
  }
}
