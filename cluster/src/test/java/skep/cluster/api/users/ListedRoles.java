package skep.cluster.api.users;

import java.util.List;
import java.util.Set;
import skep.model.User.UserRole;

/// The names that have a role of their own.
public final class ListedRoles {
  private ListedRoles() {}

  public static Set<String> routes() {
    return Set.copyOf(RouteRoles.RULES.keySet());
  }

  /// Returns the routes that a deployer may call with a method other than GET and HEAD.
  public static List<String> ofDeployers() {
    return RouteRoles.RULES.entrySet().stream()
        .filter(rule -> rule.getValue().role() != UserRole.ADMIN)
        .map(rule -> rule.getKey())
        .filter(route -> !route.matches("(GET|HEAD) .*"))
        .toList();
  }

  public static Set<String> transfers() {
    return Set.copyOf(TransferRoles.RULES.keySet());
  }
}
