package skep.cluster.api;

import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import skep.client.ApiClient;
import skep.cluster.api.json.DockerJson;
import skep.core.access.Caller;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.Lookup;
import skep.model.HistoryEntry.Author;
import skep.model.Limits;
import skep.model.Node;
import skep.model.Task;

/// A request with the variable part of its route.
///
/// @param id variable part of the path; empty without one
/// @param caller as found in the state of the manager that answers
public record Call(ApiRequest request, String id, Caller caller) {

  /// A call of an operator.
  public Call(ApiRequest request, String id) {
    this(request, id, Caller.OPERATOR);
  }

  /// As in Docker, `0`, `no`, `false` and `none` are false, and anything else is true.
  public boolean flag(String name) {
    var value = request.query(name).orElse("").strip().toLowerCase(java.util.Locale.ROOT);
    return switch (value) {
      case "", "0", "no", "false", "none" -> false;
      default -> true;
    };
  }

  /// The node whose daemon or operator sent the request to this manager.
  public Node sender(ManagerAccess manager) {
    var state = manager.state();
    return request.origin() instanceof ApiRequest.Origin.Forwarded from
        ? Lookup.node(state, from.nodeId())
        : state.manager(manager.group().self()).orElseThrow(ControlException::noLeader);
  }

  /// Who sent the request, and through which node.
  public Author author(ManagerAccess manager) {
    var node =
        request.origin() instanceof ApiRequest.Origin.Forwarded from
            ? manager.state().node(from.nodeId()).map(Node::name).orElse(from.nodeId())
            : manager.state().manager(manager.group().self()).map(Node::name).orElse("");
    var author =
        caller
            .user()
            .map(user ->
                new Author(user.name(), "", node, request.key().orElseThrow(), Optional.empty()))
            .orElseGet(() -> AuthorHeader.read(request, node));
    return author.claiming(AuthorHeader.person(request));
  }

  /// Whether the client is one of Docker's.
  public boolean isForDocker() {
    return request.header(ApiClient.FOR_DOCKER).isPresent();
  }

  /// A response with `value` as this client reads it.
  public ApiResponse answer(Object value) {
    return isForDocker()
        ? ApiResponse.rawJson(200, DockerJson.writeForDocker(value))
        : ApiResponse.json(200, value);
  }

  /// A response with a list of stored objects, which may be long.
  public ApiResponse list(Stream<?> objects) {
    return JsonList.of(request, objects.map(this::json).iterator());
  }

  /// `value` in the form that this client reads.
  public String json(Object value) {
    return isForDocker() ? DockerJson.writeForDocker(value) : DockerJson.write(value);
  }

  /// The object's version that the client read.
  public long version(String kind) {
    var raw = request.query("version").orElse("");
    try {
      return Long.parseUnsignedLong(raw);
    } catch (NumberFormatException e) {
      throw new ControlException(
          Kind.INVALID, "invalid %s version '%s': not a number".formatted(kind, raw));
    }
  }

  /// The grace period for the tasks that this request stops.
  public Optional<Duration> stopTimeout() {
    var given = request.query("stopTimeout");
    long max = Task.STOP_TIMEOUT_MAX.toSeconds();
    if (given.filter(raw -> !raw.matches("\\d{1,9}") || Long.parseLong(raw) > max).isPresent()) {
      throw new ControlException(
          Kind.INVALID, "invalid stopTimeout: give the seconds, from 0 to " + max);
    }
    return given.map(Long::parseLong).map(Duration::ofSeconds);
  }

  public <T> T body(Class<T> type) {
    return body(type, Optional.empty());
  }

  /// @param before the object that the body replaces; empty: none
  public <T> T body(Class<T> type, Optional<T> before) {
    try {
      // As in Docker, an empty body is an empty object.
      return DockerJson.read(type, request.body().isEmpty() ? "{}" : request.body(), before);
    } catch (IllegalArgumentException e) {
      throw new ControlException(
          Kind.INVALID,
          "invalid JSON: " + String.valueOf(e.getMessage()).replaceFirst("^not JSON: ", ""));
    }
  }

  public String requestId() {
    return request.header(ApiClient.REQUEST_ID).orElseThrow();
  }

  /// The same call with a request id, so that it is done only once if it is forwarded twice.
  public Call identified() {
    Optional<String> given = request.header(ApiClient.REQUEST_ID).filter(id -> !id.isBlank());
    if (given.filter(id -> id.length() > Limits.REQUEST_ID_MAX).isPresent()) {
      throw new ControlException(
          Kind.INVALID,
          "%s has more than %d characters".formatted(ApiClient.REQUEST_ID, Limits.REQUEST_ID_MAX));
    }
    return given.isPresent()
        ? this
        : new Call(
            request.withHeader(ApiClient.REQUEST_ID, UUID.randomUUID().toString()), id, caller);
  }
}
