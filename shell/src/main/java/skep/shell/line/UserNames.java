package skep.shell.line;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.UsersApi;
import skep.model.User;
import skep.model.User.UserRole;

/// Users in completion: their names, and the names that a user's grants allow.
public final class UserNames {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private UserNames() {}

  /// `names` with those of users, which are asked for only where one may stand.
  public static Names added(Names names, Supplier<SequencedMap<String, String>> users) {
    return new Names(
        kind -> kind == Names.Kind.USER ? users.get() : names.of(kind),
        names.project(),
        names.user(),
        names.stored());
  }

  /// None if the daemon does not tell them.
  public static SequencedMap<String, String> read(ApiClient client) {
    try {
      return of(UsersApi.list().from(client.withTimeout(TIMEOUT)));
    } catch (ApiException | UnreachableException _) {
      return new TreeMap<>();
    }
  }

  static SequencedMap<String, String> of(Collection<User> users) {
    var names = new TreeMap<String, String>();
    users.forEach(user -> names.put(user.name(), "role " + user.role().wire()));
    return names;
  }

  /// Only the user's stacks, and the services and tasks that are named after them.
  static Names granted(Names names) {
    var user = names.user();
    if (user.role() == UserRole.ADMIN) {
      return names;
    }
    return new Names(
        kind -> {
          var own = new LinkedHashMap<>(names.of(kind));
          switch (kind) {
            case STACK -> own.keySet().removeIf(name -> !user.grants().hasStack(name));
            case SERVICE, TASK -> {
              var stacks =
                  names.of(Names.Kind.STACK).keySet().stream()
                      .filter(user.grants()::hasStack)
                      .toList();
              own.keySet()
                  .removeIf(name -> stacks.stream().noneMatch(it -> name.startsWith(it + "_")));
            }
            default -> {}
          }
          return own;
        },
        names.project(),
        user,
        names.stored());
  }
}
