package skep.ingress.linux;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import skep.ingress.ServedRoute;
import skep.ingress.auth.AuthClient.AuthResponse;
import skep.ingress.http.AuthMessages;
import skep.ingress.http.AuthMessages.AuthField;
import skep.ingress.http.OwnResponse;
import skep.ingress.http.RequestHead;
import skep.ingress.http.RequestOrigin;
import skep.ingress.password.Passwords;
import skep.ingress.table.IngressTable.AuthService;
import skep.model.RouteSpec;

/// The checks of a request between routing and the choice of a task: rate limits, the password, and
/// then each auth server in turn. The request's body is not read meanwhile. Whatever goes wrong
/// denies the request.
final class AccessChecks {
  private static final OwnResponse UNAUTHORIZED =
      new OwnResponse(
          401, "WWW-Authenticate: Basic realm=\"skep\"\r\n", "401 user and password, please\n");
  private static final Verdict NO_AUTH_SERVER = new Undecided("the auth server does not respond");

  /// The result of the checks.
  sealed interface Verdict {}

  /// @param head that the task gets
  /// @param cookies values of `Set-Cookie` for the response
  @SuppressWarnings("ArrayRecordComponent") // handed on, never compared
  record Allow(byte[] head, List<String> cookies) implements Verdict {}

  record Deny(OwnResponse response) implements Verdict {}

  /// A check could not be made, so the client gets 503.
  record Undecided(String reason) implements Verdict {}

  private final HttpLoop http;
  private final RouteSpec spec;
  private final List<AuthService> services;

  /// For each auth server, the headers of its request.
  private final List<List<AuthField>> questions = new ArrayList<>();

  /// From the auth servers that have agreed so far.
  private final List<String> cookies = new ArrayList<>();

  private AccessChecks(HttpLoop http, RouteSpec spec, List<AuthService> services) {
    this.http = http;
    this.spec = spec;
    this.services = services;
  }

  static boolean areNeeded(RouteSpec spec) {
    return !spec.users().isEmpty()
        || !spec.guards().rateLimits().isEmpty()
        || !spec.guards().forwardAuths().isEmpty();
  }

  /// Loop thread only.
  ///
  /// @param request valid only during this call
  /// @param head for the task, as far as it is known before the checks
  /// @param then called once, on the loop's thread, after this call has returned
  static void run(
      HttpLoop http,
      ServedRoute route,
      RouteSpec spec,
      RequestHead request,
      RequestOrigin origin,
      byte[] head,
      Consumer<Verdict> then) {
    var limited =
        http.routes().rateLimiter().refusal(spec, request, origin, http.loop().nowNanos());
    var services = route.authServices(spec);
    var verdict =
        limited.isPresent() || services.isEmpty()
            ? CompletableFuture.completedFuture(
                limited.<Verdict>map(Deny::new).orElse(NO_AUTH_SERVER))
            : new AccessChecks(http, spec, services.get()).check(request, origin, head);
    var _ =
        verdict
            .exceptionally(_ -> NO_AUTH_SERVER)
            .thenAccept(result -> http.loop().execute(() -> then.accept(result)));
  }

  private CompletableFuture<Verdict> check(RequestHead request, RequestOrigin origin, byte[] head) {
    spec.guards()
        .forwardAuths()
        .forEach(auth -> questions.add(AuthMessages.request(spec, auth, request, origin)));
    if (spec.users().isEmpty()) {
      return ask(0, head);
    }
    var password = new CompletableFuture<Passwords.Result>();
    http.routes().passwords().check(spec.users(), request.credentials(), password::complete);
    return password.thenCompose(result ->
        switch (result) {
          case RIGHT -> ask(0, head);
          case WRONG -> denied(UNAUTHORIZED);
          case BUSY ->
              CompletableFuture.completedFuture(
                  new Undecided("too many passwords wait to be checked"));
        });
  }

  /// Asks the auth servers from number `index` on.
  private CompletableFuture<Verdict> ask(int index, byte[] head) {
    if (index == questions.size()) {
      return CompletableFuture.completedFuture(new Allow(head, List.copyOf(cookies)));
    }
    var auth = spec.guards().forwardAuths().get(index);
    Optional<AuthService> service =
        services.stream().filter(each -> each.address().equals(auth.address())).findFirst();
    return http.routes()
        .authClient()
        .ask(auth, service, questions.get(index))
        .thenCompose(response -> responded(index, head, response));
  }

  private CompletableFuture<Verdict> responded(int index, byte[] head, AuthResponse response) {
    if (response.status() / 100 != 2) {
      return denied(AuthMessages.denied(response.status(), response.fields(), response.body()));
    }
    var auth = spec.guards().forwardAuths().get(index);
    cookies.addAll(AuthMessages.cookies(auth, response.fields()));
    for (int later = index + 1; later < questions.size(); later++) {
      questions.set(later, AuthMessages.granted(auth, questions.get(later), response.fields()));
    }
    return ask(index + 1, AuthMessages.granted(auth, head, response.fields()));
  }

  private CompletableFuture<Verdict> denied(OwnResponse response) {
    return CompletableFuture.completedFuture(new Deny(response.withCookies(cookies)));
  }
}
