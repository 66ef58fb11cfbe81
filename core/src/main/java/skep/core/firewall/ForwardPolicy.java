package skep.core.firewall;

import java.util.regex.Pattern;

/// What the policy of iptables' FORWARD chain does to containers. Docker's iptables backend accepts
/// their packets in that chain. Its nftables backend accepts them in a table of its own, which does
/// not override a drop. `firewall-facts.sh` has the same rule.
public enum ForwardPolicy {
  HARMLESS,
  DROPS_ALL,
  /// The operator's own rules accept some packets, which may or may not be enough.
  DROPS_SOME;

  /// DOCKER-USER does not count: that backend adds no jump to it, and skep has rules there.
  private static final Pattern OWN_ACCEPT =
      Pattern.compile("(?m)^-A (FORWARD|ufw-user-forward) .*-j ACCEPT$");

  /// @param nftables the output of `nft list ruleset`
  /// @param iptables the output of `iptables -S`
  public static ForwardPolicy of(String nftables, String iptables) {
    if (!nftables.contains("table ip docker-bridges {") || !iptables.contains("-P FORWARD DROP")) {
      return HARMLESS;
    }
    return OWN_ACCEPT.matcher(iptables).find() ? DROPS_SOME : DROPS_ALL;
  }
}
