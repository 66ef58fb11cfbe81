package skep.core.firewall;

import java.util.regex.Pattern;

/// What the policy of iptables' FORWARD chain does to containers. Docker's iptables backend accepts
/// their packets in that chain. Its nftables backend accepts them in a table of its own, which does
/// not override a drop. `firewall-facts.sh` has the same rule for that backend.
public enum ForwardPolicy {
  HARMLESS,
  DROPS_ALL,
  /// The operator's own rules accept some packets, which may or may not be enough.
  DROPS_SOME;

  /// DOCKER-USER does not count: that backend adds no jump to it, and skep has rules there.
  private static final Pattern OWN_ACCEPT =
      Pattern.compile("(?m)^-A (FORWARD|ufw-user-forward) .*-j ACCEPT$");

  private static final Pattern DOCKER_JUMP = Pattern.compile("(?m)^-A FORWARD .*-j DOCKER");
  private static final String DROP = "-P FORWARD DROP";
  private static final String NFTABLES_BACKEND = "table ip docker-bridges {";

  /// @param nftables the output of `nft list ruleset`
  /// @param iptables the output of `iptables -S`
  public static ForwardPolicy of(String nftables, String iptables) {
    boolean isOverridden = nftables.contains(NFTABLES_BACKEND) && iptables.contains(DROP);
    if (!isOverridden && !lacksDockerRules(nftables, iptables)) {
      return HARMLESS;
    }
    return OWN_ACCEPT.matcher(iptables).find() ? DROPS_SOME : DROPS_ALL;
  }

  /// Whether the FORWARD chain has the policy DROP and lacks Docker's rules, as after an
  /// `iptables-restore`. Docker writes its rules again only when it starts.
  public static boolean lacksDockerRules(String nftables, String iptables) {
    return iptables.contains(DROP)
        && !nftables.contains(NFTABLES_BACKEND)
        && !DOCKER_JUMP.matcher(iptables).find();
  }
}
