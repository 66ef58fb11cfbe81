package skep.cluster.api.services;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.problems.LeaderReports;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.StoreException;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.revisions.BadReleases;
import skep.core.revisions.Revisions;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.problems.ProblemList;
import skep.model.ClusterObject;
import skep.model.Service;
import skep.text.Failures;

/// Stores which releases the list of problems blames, because a problem ends with its symptoms. The
/// leader does so regularly after each release, and before each change of a stack's services.
public final class BlameRecorder {

  private static final System.Logger LOG = System.getLogger(BlameRecorder.class.getName());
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
            .exceptionally(BlameRecorder::logged)
            .thenAccept(next ->
                loop.execute(() -> loop.schedule(PERIOD, () -> check(loop, manager, leads, next))));
  }

  /// Selects the service's stack, or else the service alone.
  static Predicate<Service> groupOf(Service service) {
    return service.stack().isEmpty()
        ? it -> it.id().equals(service.id())
        : inStack(service.stack());
  }

  static Predicate<Service> inStack(String stack) {
    return it -> it.stack().equals(stack) && !stack.isEmpty();
  }

  /// Checks before a change whose target the user has chosen. The result never fails, because such
  /// a change must work even if the reports are unavailable.
  ///
  /// @param isMeant selects whole stacks
  public static CompletableFuture<?> record(ManagerAccess manager, Predicate<Service> isMeant) {
    return ClusterWrites.limited(record(manager, isMeant, _ -> true))
        .exceptionally(BlameRecorder::logged);
  }

  /// Checks before a rollback whose target skep chooses. The result fails if the check does,
  /// because a missing mark could lead that rollback to a bad release.
  static CompletableFuture<?> require(ManagerAccess manager, Predicate<Service> isMeant) {
    return ClusterWrites.limited(record(manager, isMeant, _ -> true))
        .exceptionallyCompose(failure -> {
          logged(failure);
          return CompletableFuture.failedFuture(
              isOfStore(failure)
                  ? failure
                  : new ControlException(
                      ControlException.Kind.PRECONDITION,
                      "the leader cannot check which releases are bad, so it has chosen none",
                      "run the command again, or name the target with --to"));
        });
  }

  /// Whether the write was refused, as at a change of leader. Clients repeat their request then.
  private static boolean isOfStore(Throwable failure) {
    var cause = Failures.unwrap(failure);
    return cause instanceof StoreException || cause instanceof ControlException;
  }

  private static Set<String> logged(Throwable failure) {
    LOG.log(
        isOfStore(failure) ? Level.DEBUG : Level.WARNING,
        "cannot record which releases are bad: " + Failures.message(Failures.unwrap(failure)));
    return Set.of();
  }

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
        });
  }

  private static boolean isCurrent(ManagerAccess manager, Service service) {
    return manager
        .state()
        .service(service.id())
        .filter(it -> it.spec().equals(service.spec()))
        .isPresent();
  }
}
