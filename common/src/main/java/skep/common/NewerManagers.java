package skep.common;

import java.util.function.Function;
import skep.client.ApiException;

/// Explains the 404 of managers that are too old to know a route.
public final class NewerManagers {
  private NewerManagers() {}

  /// Returns a 404 handler for a route that also responds with 404 to an unknown name.
  ///
  /// @param feature for people: `revisions`
  static <T> Function<ApiException, T> know(String feature) {
    return refusal -> {
      throw isUnknownRoute(refusal)
          ? tooOld("this swarm's version of skep does not know " + feature)
          : refusal;
    };
  }

  /// Returns a 404 handler for a route that responds with 404 only if the daemon lacks the route.
  static <T> Function<ApiException, T> orSay(String message) {
    return _ -> {
      throw tooOld(message);
    };
  }

  public static boolean isUnknownRoute(ApiException refusal) {
    return refusal.status() == CallPath.NOT_FOUND && "page not found".equals(refusal.getMessage());
  }

  public static UserError tooOld(String message) {
    return new UserError(Exit.FAILED, message, "upgrade it with `skep bootstrap apply`");
  }
}
