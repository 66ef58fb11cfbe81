package skep.cluster.api.swarm;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.client.ReportedProblem;
import skep.client.SwarmStatus;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Managers;
import skep.cluster.api.NodeControl;
import skep.cluster.api.NodeControl.NodeInfo;
import skep.cluster.api.RequestLimits;
import skep.cluster.api.Route;
import skep.cluster.api.Route.Answerer;
import skep.cluster.api.swarm.ManagerReports.Reply;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.health.LeaderStatus;
import skep.health.QuorumState;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.protocol.ManagerReport;

/// Endpoints about the state of the manager group. They need neither a leader nor a quorum: a
/// manager reports its own view and asks all other managers at once. With `check=1` the status
/// includes {@link ManagerChecks}.
public final class StatusEndpoints {
  private final NodeControl node;
  private final ManagerReports reports;
  private final ManagerChecks checks;
  private final InstantSource clock;

  /// The last response that a worker got.
  private volatile Optional<SwarmStatus> last = Optional.empty();

  public StatusEndpoints(
      NodeControl node, ManagerReports reports, ManagerChecks checks, InstantSource clock) {
    this.node = node;
    this.reports = reports;
    this.checks = checks;
    this.clock = clock;
  }

  public List<Route> routes() {
    return List.of(
        Route.of(
            "GET",
            "/skep/status",
            WorkerAccess.NONE,
            new Answerer.Status((here, call) -> status(here, call.flag("check")))),
        Route.of(
            "GET",
            ManagerReports.PATH,
            WorkerAccess.NONE,
            new Answerer.AnyManager((here, _) -> CompletableFuture.completedFuture(report(here)))));
  }

  /// The state as `here` alone sees it.
  ApiResponse report(ManagerAccess here) {
    return ApiResponse.json(200, reportOf(here));
  }

  CompletableFuture<ApiResponse> status(ManagerAccess here, boolean isChecked) {
    return table(here, confirmed(here))
        .thenCompose(table ->
            isChecked
                ? checks.problems(table.status()).thenApply(table::withProblems)
                : CompletableFuture.completedFuture(table))
        .thenApply(table ->
            ApiResponse.json(200, table.status())
                .withHeader(Managers.EPOCH, here.epoch().toString()));
  }

  /// The problems in the status.
  public CompletableFuture<List<ReportedProblem>> problems(ManagerAccess here) {
    return table(here, CompletableFuture.completedFuture(false))
        .thenApply(table -> table.status().problems());
  }

  private CompletableFuture<StatusTable> table(
      ManagerAccess here, CompletableFuture<Boolean> confirmed) {
    var addresses = addresses(here);
    var own = reportOf(here);
    var replies = new TreeMap<String, CompletableFuture<Reply>>();
    addresses.forEach((id, address) -> replies.put(id, reports.ask(address, RequestLimits.PROMPT)));
    return CompletableFuture.allOf(replies.values().toArray(CompletableFuture<?>[]::new))
        .thenCombine(confirmed, (_, isConfirmed) -> isConfirmed)
        .thenApply(isConfirmed -> {
          var reported = new TreeMap<String, Reply.Reported>();
          replies.forEach((id, reply) -> {
            if (reply.join() instanceof Reply.Reported known) {
              reported.put(id, known);
            }
          });
          reported.put(own.id(), new Reply.Reported(own, Duration.ZERO));
          return tableOf(here, reported, isConfirmed);
        });
  }

  /// Stores a worker's response, to be shown when no manager is reachable.
  public ApiResponse remembered(ApiResponse response) {
    if (response.status() == 200) {
      last = Optional.of(ModelJson.read(SwarmStatus.class, response.text()));
    }
    return response;
  }

  /// No manager answers this worker: returns the last known state.
  ///
  /// @param reason why no manager answers
  public ApiResponse unreachable(NodeInfo info, String reason) {
    var known = last;
    var managers =
        known
            .map(status -> status.managers().stream().map(StatusEndpoints::unseen).toList())
            .orElseGet(
                () -> info.remoteManagers().stream().map(peer -> unknown(peer.addr())).toList());
    return ApiResponse.json(
        200,
        new SwarmStatus(
            known.map(SwarmStatus::clusterId).orElse(""),
            info.description().hostname(),
            clock.instant(),
            known.map(SwarmStatus::asOf).orElse(Instant.EPOCH),
            false,
            known.map(SwarmStatus::revision).orElse(0L),
            QuorumState.UNREACHABLE.word(),
            "",
            "worker",
            known.map(SwarmStatus::term).orElse(0L),
            Optional.empty(),
            0,
            known.map(SwarmStatus::commitIndex).orElse(0L),
            known.map(SwarmStatus::lastIndex).orElse(0L),
            managers.size(),
            0,
            managers.size() / 2 + 1,
            0,
            false,
            List.of(reason, "this worker may be cut off itself: ask on another node"),
            managers,
            Optional.empty(),
            Optional.empty()));
  }

  private static SwarmStatus.Manager unknown(String address) {
    return new SwarmStatus.Manager(
        "",
        "",
        address,
        "voter",
        true,
        false,
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static SwarmStatus.Manager unseen(SwarmStatus.Manager seen) {
    return new SwarmStatus.Manager(
        seen.id(),
        seen.hostname(),
        seen.addr(),
        seen.voter() ? "voter" : "learner",
        seen.voter(),
        false,
        false,
        seen.lastIndex(),
        seen.lag(),
        seen.lastContact(),
        seen.certificateExpires(),
        Optional.empty(),
        Optional.empty());
  }

  private CompletableFuture<Boolean> confirmed(ManagerAccess here) {
    return here.group().isLeader()
        ? Managers.barrier(here).handle((_, failure) -> failure == null)
        : CompletableFuture.completedFuture(false);
  }

  private StatusTable tableOf(
      ManagerAccess here, SortedMap<String, Reply.Reported> reported, boolean isConfirmed) {
    var now = clock.instant();
    return new StatusTable(
        here.knownState(),
        here.group(),
        reported,
        reports.remembered(),
        new TreeMap<>(),
        new StatusTable.Moment(now, isConfirmed ? now : here.asOf(), isConfirmed),
        here.rivals());
  }

  /// `host:port` of each other member of the group, by raft id.
  private static SortedMap<String, String> addresses(ManagerAccess here) {
    var addresses = new TreeMap<String, String>();
    var sight = here.group();
    for (var member : sight.members()) {
      if (!member.id().equals(sight.self())) {
        status(here.knownState(), member.id()).ifPresent(s -> addresses.put(member.id(), s.addr()));
      }
    }
    return addresses;
  }

  private static Optional<ManagerStatus> status(ClusterState state, String raftId) {
    return state.nodes().values().stream()
        .map(Node::managerStatus)
        .flatMap(Optional::stream)
        .filter(known -> known.raftId().equals(raftId))
        .findFirst();
  }

  private ManagerReport reportOf(ManagerAccess here) {
    var sight = here.group();
    var certificate = here.certificate();
    return new ManagerReport(
        sight.self(),
        sight.role().name().toLowerCase(Locale.ROOT),
        word(LeaderStatus.of(sight)),
        sight.term(),
        sight.leader(),
        sight.commitIndex(),
        sight.lastIndex(),
        clock.instant(),
        certificate.issued(),
        certificate.expires(),
        sight.members().stream().map(member -> seen(sight, member)).toList(),
        sight.sinceWrite().map(Duration::toMillis),
        node.failingJobs(),
        here.contacts());
  }

  private static ManagerReport.Member seen(GroupView sight, GroupView.Member member) {
    boolean isSelf = member.id().equals(sight.self());
    return new ManagerReport.Member(
        member.id(),
        sight.answers(member),
        isSelf ? Optional.of(sight.lastIndex()) : member.matchIndex(),
        isSelf ? Optional.of(0L) : member.sinceHeard().map(Duration::toMillis),
        member.isBehind());
  }

  private static String word(LeaderStatus standing) {
    return switch (standing) {
      case LeaderStatus.Led _ -> "led";
      case LeaderStatus.Electing _ -> "electing";
      case LeaderStatus.Lost _ -> "lost";
      case LeaderStatus.Out _ -> "out";
    };
  }
}
