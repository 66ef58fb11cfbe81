package skep.ingress.linux;

import java.util.function.Consumer;
import skep.ingress.http.OwnResponse;
import skep.ingress.http.RequestHead;
import skep.ingress.password.Passwords;
import skep.model.RouteSpec;

/// The checks of a request that take time, between routing and the choice of a task. The request's
/// body is not read meanwhile. Loop thread only.
final class AccessChecks {
  private static final OwnResponse UNAUTHORIZED =
      new OwnResponse(
          401, "WWW-Authenticate: Basic realm=\"skep\"\r\n", "401 user and password, please\n");

  /// The result of the checks.
  sealed interface Verdict {}

  /// @param head that the task gets
  @SuppressWarnings("ArrayRecordComponent") // handed on, never compared
  record Allow(byte[] head) implements Verdict {}

  record Deny(OwnResponse response) implements Verdict {}

  private AccessChecks() {}

  static boolean areNeeded(RouteSpec spec) {
    return !spec.users().isEmpty();
  }

  /// @param request valid only during this call
  /// @param head for the task, as far as it is known before the checks
  /// @param then called once, on the loop's thread, after this call has returned
  static void run(
      HttpLoop http, RouteSpec spec, RequestHead request, byte[] head, Consumer<Verdict> then) {
    http.routes()
        .passwords()
        .check(
            spec.users(),
            request.credentials(),
            result -> http.loop().execute(() -> then.accept(verdict(result, head))));
  }

  private static Verdict verdict(Passwords.Result result, byte[] head) {
    return switch (result) {
      case RIGHT -> new Allow(head);
      case WRONG -> new Deny(UNAUTHORIZED);
      case BUSY -> new Deny(OwnResponse.refusal(503, "too many passwords wait to be checked"));
    };
  }
}
