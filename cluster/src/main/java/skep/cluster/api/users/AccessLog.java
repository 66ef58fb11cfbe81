package skep.cluster.api.users;

import static skep.core.history.AccessRecorder.CONNECT;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import skep.client.ApiException.ErrorBody;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiVersion;
import skep.cluster.api.Call;
import skep.cluster.api.ManagerAccess;
import skep.core.access.Caller;
import skep.core.history.AccessRecorder;
import skep.core.requests.ControlRequest;
import skep.model.ClusterObject;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.Limits;
import skep.model.Task;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferRequest;

/// Writes into the history what users were refused, and which tasks they entered. For the leader.
/// Thread-safe.
///
/// Refusals and entries are separate series, so that neither displaces changes or the other.
public final class AccessLog {
  /// A refusal or a forwarded connection that repeats within this time is one entry.
  private static final Duration REPEATED = Duration.ofMinutes(10);

  private static final int REMEMBERED_MAX = 1_000;
  private static final int REFUSAL_WAIT_SECONDS = 2;

  private final InstantSource clock;
  private final Map<List<Object>, Instant> recent = new ConcurrentHashMap<>();

  public AccessLog(InstantSource clock) {
    this.clock = clock;
  }

  /// Completes with `response`, after recording it if it refuses a user.
  public CompletableFuture<ApiResponse> answered(
      ManagerAccess manager, Call call, ApiResponse response) {
    var request = call.request();
    var caller =
        request
            .key()
            .filter(_ -> response.status() == 403 && manager.group().isLeader())
            .flatMap(key -> Caller.withKey(manager.state(), key, clock.instant()));
    if (caller.isEmpty()) {
      return CompletableFuture.completedFuture(response);
    }
    var path = Limits.shortened(ApiVersion.stripped(request.path()));
    var reason = ErrorBody.parse(response.status(), response.text()).message();
    var details = Stream.concat(Stream.of(request.method() + " " + path), reason.lines()).toList();
    var known = new Call(request, call.id(), caller.get());
    return once(manager, known, caller.get().user().orElseThrow(), AccessRecorder.REFUSED, details)
        .orTimeout(REFUSAL_WAIT_SECONDS, TimeUnit.SECONDS)
        .handle((_, _) -> response);
  }

  /// Completes when a user's transfer into a task is recorded; at once for any other.
  public CompletableFuture<String> opening(
      ManagerAccess manager, Call call, TransferRequest request) {
    var task = manager.state().task(request.param(TaskTransfers.TASK));
    if (call.caller().user().isEmpty() || task.isEmpty()) {
      return CompletableFuture.completedFuture("");
    }
    var path = request.param(TaskTransfers.PATH);
    var port = request.param(TaskTransfers.PORT);
    var name = "task " + task.get().name();
    var service = serviceOf(manager, task.get());
    return switch (request.kind()) {
      case TaskTransfers.EXEC -> entering(manager, call, task.get());
      case TaskTransfers.READ -> write(manager, call, service, "cp", List.of(name, "from " + path));
      case TaskTransfers.WRITE -> write(manager, call, service, "cp", List.of(name, "to " + path));
      case TaskTransfers.CONNECT ->
          port.isEmpty()
              ? CompletableFuture.completedFuture("")
              // `up` connects from the node, to check that an application answers.
              : once(
                  manager,
                  call,
                  service,
                  request.param(TaskTransfers.FROM_NODE).isEmpty() ? "forward" : CONNECT,
                  List.of("port " + port));
      default -> CompletableFuture.completedFuture("");
    };
  }

  /// Completes when a user's command in a task is recorded, without its text, which may have a
  /// password.
  public CompletableFuture<String> entering(ManagerAccess manager, Call call, Task task) {
    return call.caller().user().isEmpty()
        ? CompletableFuture.completedFuture("")
        : write(manager, call, serviceOf(manager, task), "exec", List.of("task " + task.name()));
  }

  private static ClusterObject serviceOf(ManagerAccess manager, Task task) {
    return manager.state().service(task.serviceId()).<ClusterObject>map(it -> it).orElse(task);
  }

  private CompletableFuture<String> once(
      ManagerAccess manager, Call call, ClusterObject object, String action, List<String> details) {
    var now = clock.instant();
    var same = List.<Object>of(call.request().key(), object.id(), action, details);
    recent.values().removeIf(time -> time.plus(REPEATED).isBefore(now));
    if (recent.containsKey(same)) {
      return CompletableFuture.completedFuture("");
    }
    return write(manager, call, object, action, details)
        .thenApply(id -> {
          if (recent.size() < REMEMBERED_MAX) {
            recent.put(same, now);
          }
          return id;
        });
  }

  private CompletableFuture<String> write(
      ManagerAccess manager, Call call, ClusterObject object, String action, List<String> details) {
    var entry =
        HistoryEntry.of(clock.instant(), EntryType.INFO, object, action, details)
            .withAuthor(Optional.of(call.author(manager)));
    return manager.submit(UUID.randomUUID().toString(), new ControlRequest.RecordAccess(entry));
  }
}
