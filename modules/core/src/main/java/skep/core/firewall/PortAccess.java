package skep.core.firewall;

import java.util.LinkedHashSet;
import java.util.List;
import skep.core.firewall.Rule.RuleAction;

/// Which clients a firewall lets reach a port.
///
/// @param clients conditions of the rules that allow a restricted port
public record PortAccess(Kind kind, List<String> clients) {
  public PortAccess {
    clients = List.copyOf(clients);
  }

  /// From all clients to none.
  public enum Kind {
    OPEN,
    /// Open, except for banned addresses or above a rate.
    FILTERED,
    /// Open only for clients that the host's owner has chosen for this port.
    RESTRICTED,
    /// No rule allows it.
    CLOSED,
    /// A rule forbids it.
    DENIED
  }

  /// @param rules the first that matches decides
  static PortAccess of(PortRange port, List<Rule> rules, boolean isOpenByDefault) {
    var clients = new LinkedHashSet<String>();
    var open = Kind.OPEN;
    for (var rule : rules.stream().filter(each -> each.covers(port)).toList()) {
      if (rule.action() != RuleAction.ALLOW) {
        open = Kind.FILTERED;
      }
      if (rule.condition().isEmpty()) {
        return rule.action() == RuleAction.DENY
            ? blocked(Kind.DENIED, List.copyOf(clients))
            : new PortAccess(open, List.of());
      }
      if (rule.action() != RuleAction.DENY && !rule.isOwn() && rule.names(port)) {
        clients.add(rule.condition());
      }
    }
    return isOpenByDefault
        ? new PortAccess(open, List.of())
        : blocked(Kind.CLOSED, List.copyOf(clients));
  }

  private static PortAccess blocked(Kind kind, List<String> clients) {
    return new PortAccess(clients.isEmpty() ? kind : Kind.RESTRICTED, clients);
  }
}
