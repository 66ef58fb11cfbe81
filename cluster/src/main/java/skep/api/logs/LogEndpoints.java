package skep.api.logs;

import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.api.ApiResponse;
import skep.api.Call;
import skep.api.LogQuery;
import skep.api.ManagerAccess;
import skep.api.Route;
import skep.client.SavedLogs;
import skep.manager.requests.Lookup;
import skep.model.Task;
import skep.store.ClusterState;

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
        state -> state.service(id).map(_ -> List.copyOf(state.tasksOfService(id).values())));
  }

  private CompletableFuture<ApiResponse> taskLogs(ManagerAccess manager, Call call) {
    var id = Lookup.find(manager.state(), Task.KIND, call.id()).id();
    return logs(manager, call, state -> state.task(id).map(List::of));
  }

  /// `GET /skep/logs?of=&match=&follow=&since=&until=&tail=&stdout=&stderr=`: of several services
  /// and tasks, whose ids or names are separated by commas. Without `of`: of all tasks, unless
  /// `saved` names some.
  private CompletableFuture<ApiResponse> logs(ManagerAccess manager, Call call) {
    var names = call.request().query("of").filter(text -> !text.isEmpty());
    if (names.isEmpty()) {
      boolean isOfAll =
          call.caller().isAdmin()
              && call.request()
                  .query(SavedLogs.PARAMETER)
                  .orElse(SavedLogs.ALL)
                  .equals(SavedLogs.ALL);
      return logs(
          manager,
          call,
          state -> Optional.of(isOfAll ? List.copyOf(state.tasks().values()) : List.of()));
    }
    var services = new TreeSet<String>();
    var tasks = new TreeSet<String>();
    for (var name : names.get().split(",")) {
      var task = manager.state().task(name);
      task.ifPresentOrElse(
          found -> tasks.add(found.id()),
          () -> services.add(Lookup.service(manager.state(), name).id()));
    }
    return logs(
        manager,
        call,
        state ->
            Optional.of(
                state.tasks().values().stream()
                    .filter(
                        task -> tasks.contains(task.id()) || services.contains(task.serviceId()))
                    .toList()));
  }

  /// `GET /skep/routes/logs?route=&follow=&since=&tail=`
  private CompletableFuture<ApiResponse> routeLogs(ManagerAccess manager, Call call) {
    return CompletableFuture.completedFuture(
        ApiResponse.lines(
            new LogStream(
                manager,
                clock,
                LogQuery.ofRequests(call),
                state ->
                    Optional.of(state.nodes().values().stream().map(LogSource::of).toList()))));
  }

  private CompletableFuture<ApiResponse> logs(
      ManagerAccess manager, Call call, Function<ClusterState, Optional<List<Task>>> tasks) {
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
                state -> tasks.apply(state).map(all -> all.stream().map(LogSource::of).toList())));
    return CompletableFuture.completedFuture(isTty ? stream.withHeader(TTY, "true") : stream);
  }
}
