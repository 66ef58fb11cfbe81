package skep.cluster.api;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.model.ClusterSpec.WorkerAccess;

/// An API endpoint: its requests, its handler, and the access that workers need.
///
/// @param pattern path segments; `{id}` matches any one
/// @param workers access that a worker needs
/// @param isFreeForOwnNode whether a worker needs no access to ask about its own node
public record Route(
    String method,
    List<String> pattern,
    Answerer answerer,
    WorkerAccess workers,
    boolean isFreeForOwnNode) {

  /// Component that answers the request; a handler may throw {@link
  /// skep.core.requests.ControlException}.
  public sealed interface Answerer {

    /// This node; only for an operator on this host.
    record Node(NodeHandler handler) implements Answerer {}

    /// Any manager, from its own data.
    record AnyManager(ManagerHandler handler) implements Answerer {}

    /// Any manager; if none is reachable, this node answers with its last known data.
    record Status(ManagerHandler handler) implements Answerer {}

    /// The leader; without a leader, a manager answers from its possibly outdated state.
    record Read(ReadHandler handler) implements Answerer {}

    /// The leader only, from data that only it has.
    record Leader(ManagerHandler handler) implements Answerer {}

    /// The leader only, with a change.
    ///
    /// @param isKnownAgain whether the log recognises the request by its id, so that it can be
    ///   retried when the response was lost
    record Write(WriteHandler handler, boolean isKnownAgain) implements Answerer {}
  }

  /// Answers for this node.
  @FunctionalInterface
  public interface NodeHandler {
    CompletableFuture<ApiResponse> answer(Call call);
  }

  /// Answers for this manager.
  @FunctionalInterface
  public interface ManagerHandler {
    CompletableFuture<ApiResponse> answer(ManagerAccess manager, Call call);
  }

  /// Answers from a state.
  @FunctionalInterface
  public interface ReadHandler {
    ApiResponse answer(ClusterReads reads, Call call);
  }

  /// Answers after a change.
  @FunctionalInterface
  public interface WriteHandler {
    CompletableFuture<ApiResponse> answer(ClusterWrites writes, Call call);
  }

  /// @param workers access that a worker needs
  public static Route of(String method, String path, WorkerAccess workers, Answerer answerer) {
    return new Route(method, segments(path), answerer, workers, false);
  }

  /// A request that each node answers for its own operator, never for another node.
  public static Route node(String method, String path, NodeHandler handler) {
    return of(method, path, WorkerAccess.FULL, new Answerer.Node(handler));
  }

  /// A read without tokens and keys.
  public static Route read(String path, ReadHandler handler) {
    return of("GET", path, WorkerAccess.READ, new Answerer.Read(handler));
  }

  /// A read without tokens and keys, of data that only the leader has.
  public static Route leader(String path, ManagerHandler handler) {
    return of("GET", path, WorkerAccess.READ, new Answerer.Leader(handler));
  }

  public static Route write(String method, String path, WriteHandler handler) {
    return of(method, path, WorkerAccess.FULL, new Answerer.Write(handler, true));
  }

  /// A change that is not in the log, so it is never retried.
  public static Route once(String method, String path, WriteHandler handler) {
    return of(method, path, WorkerAccess.FULL, new Answerer.Write(handler, false));
  }

  /// The same route, without required access for a worker that asks about its own node.
  public Route freeForOwnNode() {
    return new Route(method, pattern, answerer, workers, true);
  }

  /// Whether both match the same requests.
  public boolean isSame(Route other) {
    return method.equals(other.method) && pattern.equals(other.pattern);
  }

  /// The variable part of the path (empty without one), if this route matches.
  public Optional<String> match(String asked, List<String> segments) {
    if (!asked.equals(method) || segments.size() != pattern.size()) {
      return Optional.empty();
    }
    var id = "";
    for (int i = 0; i < segments.size(); i++) {
      if (pattern.get(i).equals("{id}")) {
        id = segments.get(i);
      } else if (!pattern.get(i).equals(segments.get(i))) {
        return Optional.empty();
      }
    }
    return Optional.of(id);
  }

  public static List<String> segments(String path) {
    var segments = new ArrayList<String>();
    for (var segment : path.split("/", -1)) {
      if (!segment.isEmpty()) {
        segments.add(segment);
      }
    }
    return List.copyOf(segments);
  }
}
