package skep.common;

import java.util.function.Supplier;
import skep.client.ApiException;

/// Explains the response of managers that are too old to know a route.
public final class NewerManagers {
  private NewerManagers() {}

  /// @param feature for people: `revisions`
  public static <T> T require(String feature, Supplier<T> request) {
    try {
      return request.get();
    } catch (ApiException e) {
      if (e.status() == 404 && "page not found".equals(e.getMessage())) {
        throw tooOld("this swarm's version of skep does not know " + feature);
      }
      throw e;
    }
  }

  /// For a route that answers 404 only where it is unknown.
  public static <T> T requireRoute(String message, Supplier<T> request) {
    try {
      return request.get();
    } catch (ApiException e) {
      throw e.status() == 404 ? tooOld(message) : e;
    }
  }

  public static UserError tooOld(String message) {
    return new UserError(Exit.FAILED, message, "upgrade it with `skep bootstrap apply`");
  }
}
