package skep.core.requests;

import static skep.core.requests.ControlException.invalid;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import skep.core.requests.ControlException.Kind;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.Limits;
import skep.model.Middleware;

/// Stores and removes imported middlewares. Routes that use a removed one close.
record MiddlewareRequests(Draft draft, Instant now) {
  /// The leader reads all of them whenever it computes the routes.
  private static final int COUNT_MAX = 1_000;

  String put(List<Middleware> middlewares) {
    for (var given : middlewares) {
      check(given);
      var known = draft.state().object(Middleware.KIND, given.id());
      if (known.filter(old -> old.options().equals(given.options())).isEmpty()) {
        draft.put(new Middleware(given.id(), Version.NONE, now, given.options()));
      }
      if (draft.state().all(Middleware.KIND).size() > COUNT_MAX) {
        throw invalid("a swarm holds at most %d middlewares".formatted(COUNT_MAX));
      }
    }
    return "";
  }

  /// Unlike an id, a name is never abbreviated.
  String remove(String name) {
    var id = name.toLowerCase(Locale.ROOT).replaceFirst("@file$", "");
    if (draft.state().object(Middleware.KIND, id).isEmpty()) {
      throw new ControlException(
          Kind.NOT_FOUND, "middleware %s not found".formatted(name), "see `skep middleware ls`");
    }
    draft.remove(Middleware.KIND, id);
    return id;
  }

  private static void check(Middleware given) {
    if (!given.id().matches("[a-z0-9_][a-z0-9_.-]{0,127}")) {
      throw invalid(
          "invalid middleware name \"%s\" (use lower-case letters, digits, '_', '.' and '-')"
              .formatted(given.id()));
    }
    if (given.options().isEmpty()
        || given.options().keySet().stream().anyMatch(name -> !name.matches("[!-~&&[^A-Z]]+"))) {
      throw invalid("middleware %s needs options with names in lower case".formatted(given.id()));
    }
    ServiceSpecCheck.size("middleware " + given.id(), given, Limits.SPEC_BYTES_MAX);
  }
}
