package skep.cluster.api.users;

import java.time.Instant;
import skep.cluster.api.Call;
import skep.cluster.api.Route;
import skep.cluster.api.WorkerRules;
import skep.core.access.Caller;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.User;
import skep.model.User.UserRole;

/// Decides whether a user's request may reach its handler. Pure.
public final class UserGate {
  private UserGate() {}

  /// The call with its caller; an operator's call is returned as it is.
  ///
  /// @throws ControlException when the key is unknown, or the request exceeds its user's rights
  public static Call admit(Route route, Call call, ClusterState state, Instant now) {
    var key = call.request().key();
    if (key.isEmpty()) {
      return call;
    }
    var access = WorkerRules.accessOf(call, state);
    if (access != WorkerAccess.FULL) {
      throw WorkerRules.refused(access, state);
    }
    var caller = Caller.withKey(state, key.get(), now).orElseThrow(ControlException::unknownKey);
    var known = new Call(call.request(), call.id(), caller);
    if (caller.isAdmin()) {
      return known;
    }
    var user = caller.limited().orElseThrow();
    var rule = RouteRoles.of(route);
    requireRole(user, rule.role());
    return rule.scope().check(new Scopes.ScopeQuery(user, rule.role(), state, known));
  }

  public static void requireRole(User user, UserRole needed) {
    if (!user.role().includes(needed)) {
      throw new ControlException(
          Kind.FORBIDDEN,
          "this needs the role %s, and the user %s has the role %s"
              .formatted(needed.wire(), user.name(), user.role().wire()));
    }
  }

  /// The refusal of every user by a node without a running manager.
  public static ControlException noManager() {
    return new ControlException(
        Kind.NOT_A_MANAGER, "users log in to managers, and no manager runs on this node");
  }
}
