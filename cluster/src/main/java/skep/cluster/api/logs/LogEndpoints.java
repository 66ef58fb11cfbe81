package skep.cluster.api.logs;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.LogQuery;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Route;
import skep.core.requests.Lookup;
import skep.core.store.ClusterState;
import skep.model.Task;
import skep.protocol.SavedLogs;

/// Logs of tasks and routes. The leader checks the request and reads them from the nodes.
public record LogEndpoints(InstantSource clock) {
  /// Header: the log is the output of a terminal.
  static final String TTY = "Skep-Tty";

  public List<Route> routes() {
    var routes =
        List.of(
            Route.leader("/services/{id}/logs", this::serviceLogs),
            Route.leader("/tasks/{id}/logs", this::taskLogs),
            Route.leader("/skep/logs", this::logs),
            Route.leader("/skep/routes/logs", this::routeLogs));
    return Stream.concat(routes.stream(), SavedLogEndpoints.routes().stream()).toList();
  }

  private CompletableFuture<ApiResponse> serviceLogs(ManagerAccess manager, Call call) {
    var id = Lookup.service(manager.state(), call.id()).id();
    return logs(
        manager,
        call,
        state -> state.service(id).map(_ -> List.copyOf(state.tasksOfService(id).values())),
        _ -> false);
  }

  private CompletableFuture<ApiResponse> taskLogs(ManagerAccess manager, Call call) {
    var id = Lookup.find(manager.state(), Task.KIND, call.id()).id();
    return logs(manager, call, state -> state.task(id).map(List::of), _ -> false);
  }

  /// `GET /skep/logs?of=&names=&match=&follow=&since=&until=&tail=&stdout=&stderr=`: of several
  /// services and tasks, whose ids or names are separated by commas. `names` overrides `of`, see
  /// [LogTargets]. Without both: of all tasks, unless `saved` names some.
  private CompletableFuture<ApiResponse> logs(ManagerAccess manager, Call call) {
    var names = new ArrayList<>(list(call, "names"));
    if (names.isEmpty()) {
      var state = manager.state();
      for (var name : list(call, "of")) {
        names.add(state.task(name).map(Task::id).orElseGet(() -> Lookup.service(state, name).id()));
      }
    }
    if (names.isEmpty()
        && call.request().query(SavedLogs.PARAMETER).orElse(SavedLogs.ALL).equals(SavedLogs.ALL)) {
      names.add(SavedLogs.ALL);
    }
    var targets = new LogTargets(names, call.caller());
    return logs(manager, call, state -> Optional.of(targets.tasks(state)), targets::awaitsTasks);
  }

  private static List<String> list(Call call, String parameter) {
    return Stream.of(call.request().query(parameter).orElse("").split(","))
        .filter(name -> !name.isEmpty())
        .toList();
  }

  /// `GET /skep/routes/logs?route=&follow=&since=&tail=`
  private CompletableFuture<ApiResponse> routeLogs(ManagerAccess manager, Call call) {
    return CompletableFuture.completedFuture(
        ApiResponse.lines(
            new LogStream(
                manager,
                clock,
                LogQuery.ofRequests(call),
                call.caller(),
                state -> Optional.of(state.nodes().values().stream().map(LogSource::of).toList()),
                _ -> true)));
  }

  private CompletableFuture<ApiResponse> logs(
      ManagerAccess manager,
      Call call,
      Function<ClusterState, Optional<List<Task>>> tasks,
      Predicate<ClusterState> awaitsTasks) {
    var query = LogQuery.of(call);
    boolean isTty =
        tasks.apply(manager.state()).orElse(List.of()).stream()
            .anyMatch(task -> task.spec().containerSpec().tty());
    var stream =
        ApiResponse.lines(
            new LogStream(
                manager,
                clock,
                query,
                call.caller(),
                state -> tasks.apply(state).map(all -> all.stream().map(LogSource::of).toList()),
                awaitsTasks));
    return CompletableFuture.completedFuture(isTty ? stream.withHeader(TTY, "true") : stream);
  }
}
