package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import skep.model.ClusterObject.Version;
import skep.model.Fields;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;

/// Paths and documents of the swarm's users.
public final class UserRequests {
  /// `GET` lists {@link User}s; below the role admin, only the caller. `POST` stores one, with the
  /// version that was read. `DELETE /NAME` removes one.
  public static final String PATH = "/skep/users";

  /// `GET`: the caller's own {@link User}, or {@link #OPERATOR}.
  public static final String SELF_PATH = "/skep/whoami";

  /// `GET`: a {@link LoginCheck} of each manager; none while there are no users.
  public static final String LOGINS_PATH = "/skep/logins";

  /// Whoever uses a node's own socket: an administrator without a name.
  public static final User OPERATOR =
      new User("", Version.NONE, Instant.EPOCH, UserRole.ADMIN, List.of(), UserGrants.NONE);

  private UserRequests() {}

  /// Whether users can log in to a manager.
  ///
  /// @param isChecked false: `problem` says why it is not known
  /// @param problem empty: they can
  /// @param fix what to do on that host
  @Json
  public record LoginCheck(
      @Json.Property("Node") String node,
      @Json.Property("Checked") boolean isChecked,
      @Json.Property("Problem") String problem,
      @Json.Property("Fix") String fix) {
    public LoginCheck {
      node = Fields.text(node);
      problem = Fields.text(problem);
      fix = Fields.text(fix);
    }

    public static LoginCheck unknown(String node, String why) {
      return new LoginCheck(node, false, why, "");
    }
  }
}
