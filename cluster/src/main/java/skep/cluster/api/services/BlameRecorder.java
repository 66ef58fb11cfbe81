package skep.cluster.api.services;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.problems.LeaderReports;
import skep.cluster.loop.EventLoop;
import skep.core.requests.ControlRequest;
import skep.core.revisions.BadReleases;
import skep.core.revisions.Revisions;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.problems.ProblemList;
import skep.model.ClusterObject;
import skep.model.Service;

/// Stores which releases the list of problems blames, because a problem ends with its symptoms. The
/// leader does so regularly after each release, and before each change of a stack's services.
public final class BlameRecorder {

  private static final Duration PERIOD = Duration.ofSeconds(5);

  /// Longer than the time in which a release can be blamed, or can outlast such a failure.
  private static final Duration WATCHED_FOR = Duration.ofHours(1);

  private BlameRecorder() {}

  /// Starts the regular checks; call on the loop.
  public static void start(EventLoop loop, ManagerAccess manager, BooleanSupplier leads) {
    loop.schedule(PERIOD, () -> check(loop, manager, leads, Set.of()));
  }

  /// Stores a mark only at the second check that asks for it. A host that has just died still looks
  /// well, so its errors pass for a release's for a moment.
  ///
  /// @param asked the ids of the revisions that the last check would have marked
  private static void check(
      EventLoop loop, ManagerAccess manager, BooleanSupplier leads, Set<String> asked) {
    var state = manager.state();
    var stacks =
        state.services().values().stream()
            .filter(it -> leads.getAsBoolean() && !it.stack().isEmpty())
            .filter(it ->
                Revisions.lastStored(state, it)
                    .filter(last -> last.createdAt().plus(WATCHED_FOR).isAfter(loop.now()))
                    .isPresent())
            .map(Service::stack)
            .collect(Collectors.toSet());
    var _ =
        record(manager, it -> stacks.contains(it.stack()), asked::contains)
            .thenAccept(next ->
                loop.execute(() -> loop.schedule(PERIOD, () -> check(loop, manager, leads, next))));
  }

  /// Checks the service's stack, or else the service alone.
  public static CompletableFuture<?> record(ManagerAccess manager, Service service) {
    return service.stack().isEmpty()
        ? record(manager, it -> it.id().equals(service.id()))
        : record(manager, service.stack());
  }

  static CompletableFuture<?> record(ManagerAccess manager, String stack) {
    return record(manager, it -> it.stack().equals(stack) && !stack.isEmpty());
  }

  /// @param isMeant selects whole stacks
  public static CompletableFuture<?> record(ManagerAccess manager, Predicate<Service> isMeant) {
    return record(manager, isMeant, _ -> true);
  }

  /// The result never fails, because a rollback must work even if the reports are unavailable.
  ///
  /// @param mayWrite tests the id of a revision
  /// @return the ids of the revisions whose marks are due, written or not
  private static CompletableFuture<Set<String>> record(
      ManagerAccess manager, Predicate<Service> isMeant, Predicate<String> mayWrite) {
    var state = manager.state();
    var now = manager.asOf();
    var services = state.services().values().stream().filter(isMeant).toList();
    if (services.stream().allMatch(it -> Revisions.lastStored(state, it).isEmpty())) {
      return CompletableFuture.completedFuture(Set.of());
    }
    var rows =
        services.stream()
            .map(service -> {
              var tasks = state.tasksOfService(service.id()).values();
              return ServiceHealth.of(service, TaskHealth.of(tasks, state::node), state::node, now);
            })
            .toList();
    return LeaderReports.read(manager, now)
        .thenCompose(reports -> {
          var problems = ProblemList.of(rows, state.nodes().values(), List.of(), reports, now);
          var due = BadReleases.marks(state, services, problems, now);
          var ids = due.stream().map(ClusterObject::id).collect(Collectors.toSet());
          var marks =
              List.<ClusterObject>copyOf(
                  due.stream().filter(it -> mayWrite.test(it.id())).toList());
          // A request may have changed the services since the reports were asked for.
          return marks.isEmpty() || services.stream().anyMatch(it -> !isCurrent(manager, it))
              ? CompletableFuture.completedFuture(ids)
              : manager
                  .submit(
                      "blame-%d-%s".formatted(state.revision(), marks.getFirst().id()),
                      new ControlRequest.StoreResult(marks))
                  .thenApply(_ -> ids);
        })
        .exceptionally(_ -> Set.of());
  }

  private static boolean isCurrent(ManagerAccess manager, Service service) {
    return manager
        .state()
        .service(service.id())
        .filter(it -> it.spec().equals(service.spec()))
        .isPresent();
  }
}
