package skep.shell;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.common.Api;
import skep.common.Api.LineFeed;
import skep.model.ModelJson;
import skep.model.ProjectVariables;
import skep.protocol.UserRequests;

/// Answers from a script; the last response of a route repeats. Writes down what it was asked.
public final class FakeApi implements Api {
  /// The responses to the routes that commands read in passing, unless a test scripts others.
  private static final Map<String, String> OF_EMPTY_SWARM =
      Map.ofEntries(
          Map.entry("GET /skep/whoami", ModelJson.write(UserRequests.OPERATOR)),
          Map.entry("GET /certificates", "[]"),
          Map.entry("GET /configs", "[]"),
          Map.entry("GET /secrets", "[]"),
          Map.entry("GET /skep/data-warnings", "[]"),
          Map.entry("GET /skep/images", "[]"),
          Map.entry("GET /skep/ingress", "[]"),
          Map.entry("GET /skep/logins", "[]"),
          Map.entry("GET /skep/maintenance", "[]"),
          Map.entry("GET /skep/networks", "[]"),
          Map.entry("GET /skep/networks/problems", "[]"),
          Map.entry("GET /skep/routes", "[]"),
          Map.entry("GET /skep/saved-logs", "[]"),
          Map.entry("GET /skep/stack-origins", "[]"),
          Map.entry("GET /skep/stats/incidents", "[]"),
          Map.entry("GET /skep/volumes", "[]"),
          Map.entry("POST /skep/images/resolve", "[]"),
          Map.entry("POST /skep/registry-check", "{}"));

  /// `METHOD path?query body`, query decoded.
  public final List<String> calls = new ArrayList<>();

  /// The ids that writes were sent with, in order.
  public final List<String> requestIds = new ArrayList<>();

  private final Map<String, Deque<Supplier<String>>> responses = new TreeMap<>();
  private boolean isLocal;
  private boolean isStalling;
  private String place = Api.super.place();
  private BinaryOperator<String> rewriting = (_, response) -> response;

  /// @param route method and path without query: `GET /nodes`
  public FakeApi on(String route, String json) {
    return on(route, () -> json);
  }

  @Override
  public String post(ApiPath path, String json, String requestId) {
    requestIds.add(requestId);
    return post(path, json);
  }

  public FakeApi refuse(String route, int status, String message) {
    return refuse(route, status, message, "");
  }

  public FakeApi refuse(String route, int status, String message, String kind) {
    return refuse(route, status, message, kind, "");
  }

  public FakeApi refuse(String route, int status, String message, String kind, String hint) {
    return on(
        route,
        () -> {
          throw new ApiException(status, message, kind, hint);
        });
  }

  public FakeApi on(String route, Supplier<String> response) {
    responses.computeIfAbsent(route, _ -> new ArrayDeque<>()).add(response);
    return this;
  }

  /// Is this machine's daemon from now on.
  public FakeApi local() {
    isLocal = true;
    return this;
  }

  @Override
  public boolean isLocal() {
    return isLocal;
  }

  /// Streams stay open and silent after their last line.
  public FakeApi stalling() {
    isStalling = true;
    return this;
  }

  /// As if reached with `--context name`.
  public FakeApi inContext(String name) {
    place = name;
    return this;
  }

  @Override
  public String place() {
    return place;
  }

  /// Changes every response before it is given.
  ///
  /// @param change of the call, as in [#calls], and its response
  FakeApi rewriting(BinaryOperator<String> change) {
    rewriting = change;
    return this;
  }

  @Override
  public String get(ApiPath path) {
    return get(path.toString());
  }

  /// @param pathAndQuery encoded, as in a URL
  String get(String pathAndQuery) {
    return answer("GET", pathAndQuery, "");
  }

  @Override
  public String post(ApiPath path, String json) {
    return answer("POST", path.toString(), json);
  }

  @Override
  public String delete(ApiPath path) {
    return answer("DELETE", path.toString(), "");
  }

  /// The scripted response's lines, then the end. The progress of services needs no script of its
  /// own; see [ScriptedProgress].
  @Override
  public LineFeed stream(ApiPath path) {
    if (path.toString().startsWith("/skep/progress?services=")
        && !responses.containsKey("GET /skep/progress")) {
      var ids = URLDecoder.decode(path.toString().split("=", 2)[1], StandardCharsets.UTF_8);
      return new ScriptedProgress(this, List.of(ids.split(",", -1)));
    }
    var lines = new ArrayDeque<>(get(path.toString()).lines().toList());
    return new LineFeed() {
      private boolean isEnded;
      private Duration waited = Duration.ZERO;

      @Override
      public Optional<String> next(Duration atMost) {
        if (isStalling && lines.isEmpty()) {
          waited = waited.plus(atMost);
          if (waited.toHours() > 0) {
            throw new AssertionError("still waiting for " + path + " after an hour");
          }
          return Optional.empty();
        }
        isEnded = lines.isEmpty();
        return Optional.ofNullable(lines.poll());
      }

      @Override
      public Optional<String> ended() {
        return isEnded ? Optional.of("the daemon ended the stream") : Optional.empty();
      }

      @Override
      public void close() {}
    };
  }

  /// The body of the last call of this route.
  public String body(String route) {
    return calls.reversed().stream()
        .filter(call -> call.startsWith(route))
        .map(call -> call.substring(call.indexOf(' ', route.length()) + 1))
        .findFirst()
        .orElseThrow();
  }

  private String answer(String method, String path, String body) {
    var decoded = URLDecoder.decode(path, StandardCharsets.UTF_8);
    calls.add((method + " " + decoded + " " + body).strip());
    int query = decoded.indexOf('?');
    var route = method + " " + (query < 0 ? decoded : decoded.substring(0, query));
    var script = responses.get(route);
    if (script == null && OF_EMPTY_SWARM.containsKey(route)) {
      return OF_EMPTY_SWARM.get(route);
    }
    if (script == null && route.matches("GET /skep/stacks/[^/]+/variables")) {
      return ModelJson.write(ProjectVariables.none(route.split("/", -1)[3]));
    }
    if (script == null) {
      throw new ApiException(404, "no answer scripted for " + route, "", "");
    }
    return rewriting.apply(
        calls.getLast(), script.size() > 1 ? script.pop().get() : script.element().get());
  }
}
