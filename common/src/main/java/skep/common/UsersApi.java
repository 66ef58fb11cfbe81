package skep.common;

import java.util.List;
import java.util.Optional;
import skep.client.UserRequests.LoginCheck;
import skep.model.User;

/// The routes about users.
public final class UsersApi {
  private UsersApi() {}

  /// The result is empty for an older swarm, which has no users.
  public static ApiRead<Optional<User>> caller() {
    return CallPath.of("skep", "whoami").one(User.class).ifFound();
  }

  public static ApiRead<List<User>> list() {
    return CallPath.of("skep", "users").list(User.class).orElseGet(NewerManagers.know("users"));
  }

  public static ApiWrite<String> store(User user) {
    return CallPath.of("skep", "users").post(user);
  }

  public static ApiWrite<String> remove(String name) {
    return CallPath.of("skep", "users", name).delete().orElseGet(NewerManagers.know("users"));
  }

  /// The list is empty for an older daemon.
  public static ApiRead<List<LoginCheck>> logins() {
    return CallPath.of("skep", "logins").list(LoginCheck.class).orElse(List.of());
  }
}
