package skep.common;

import java.util.List;
import skep.model.User;
import skep.protocol.UserRequests;
import skep.protocol.UserRequests.LoginCheck;

/// The routes about users.
public final class UsersApi {
  private UsersApi() {}

  /// The caller is [UserRequests#OPERATOR] on a node's own socket.
  public static ApiRead<User> caller() {
    return CallPath.of("skep", "whoami").one(User.class);
  }

  public static ApiRead<List<User>> list() {
    return CallPath.of("skep", "users").list(User.class);
  }

  public static ApiWrite<String> store(User user) {
    return CallPath.of("skep", "users").post(user);
  }

  public static ApiWrite<String> remove(String name) {
    return CallPath.of("skep", "users", name).delete();
  }

  public static ApiRead<List<LoginCheck>> logins() {
    return CallPath.of("skep", "logins").list(LoginCheck.class);
  }
}
