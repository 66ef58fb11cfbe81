package skep.cluster.api.users;

import java.util.Set;

/// The names that have a role of their own.
public final class ListedRoles {
  private ListedRoles() {}

  public static Set<String> routes() {
    return Set.copyOf(RouteRoles.RULES.keySet());
  }

  public static Set<String> transfers() {
    return Set.copyOf(TransferRoles.RULES.keySet());
  }
}
