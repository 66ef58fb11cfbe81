package skep.cluster.node.manager;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.model.Cluster;
import skep.model.Feature;
import skep.model.Node;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.ManagerReport.Survey;
import skep.protocol.model.Epoch;

/// The guard of every recovery: asks all managers who they are and what they know, and refuses
/// while they have a majority.
///
/// @param own gives this manager's report
/// @param ask gives the report of the manager at an address
public record Surveyor(
    GroupView group,
    ClusterState state,
    Epoch epoch,
    Supplier<CompletableFuture<PeerReport>> own,
    Function<String, CompletableFuture<PeerReport>> ask) {

  public static Surveyor of(ManagerRuntime manager) {
    var reports = manager.reports();
    return new Surveyor(
        manager.group(), manager.knownState(), manager.epoch(), reports::own, reports::ask);
  }

  /// For `swarm recover`. Fails with a [ControlException] if there is nothing to recover, or not
  /// here.
  public CompletableFuture<Void> permitRecovery(boolean evenIfBehind) {
    return survey().thenAccept(survey -> refuseRecovery(survey, evenIfBehind));
  }

  /// For `swarm init --force-new-cluster`. As in Docker, it takes this manager's log, and also
  /// works on the only voter, which replaces nobody's majority.
  public CompletableFuture<Void> permitForcedCluster() {
    return survey()
        .thenAccept(survey -> {
          if (!isOnlyVoter(survey)) {
            refuseRecovery(survey, true);
          }
        });
  }

  /// A manager that has been away may not know that a learner has a vote by now.
  private boolean isOnlyVoter(Survey survey) {
    return group.quorum().voters() == 1
        && survey.managers().stream()
            .flatMap(row -> row.report().stream())
            .allMatch(report -> !report.hasQuorum() || report.leader().equals(group.self()));
  }

  public CompletableFuture<Survey> survey() {
    var ids = new TreeSet<String>();
    state
        .nodes()
        .values()
        .forEach(node -> node.managerStatus().ifPresent(it -> ids.add(it.raftId())));
    group.members().forEach(member -> ids.add(member.id()));
    ids.remove(group.self());
    var pendingRows = Stream.concat(Stream.of(group.self()), ids.stream()).map(this::row).toList();
    return CompletableFuture.allOf(pendingRows.toArray(CompletableFuture[]::new))
        .thenApply(_ -> summary(pendingRows.stream().map(CompletableFuture::join).toList()));
  }

  private CompletableFuture<Survey.Row> row(String id) {
    var node = state.manager(id);
    var address = node.flatMap(Node::managerStatus).map(status -> status.addr()).orElse("");
    boolean isVoter = group.member(id).filter(GroupView.Member::voter).isPresent();
    CompletableFuture<PeerReport> pending =
        id.equals(group.self())
            ? own.get()
            : address.isEmpty()
                ? CompletableFuture.failedFuture(ControlException.noLeader())
                : ask.apply(address);
    return pending
        .thenApply(Optional::of)
        .exceptionally(_ -> Optional.empty())
        .thenApply(report ->
            new Survey.Row(
                id,
                node.map(Node::id).orElse(""),
                node.map(Node::hostname).orElse(""),
                address,
                isVoter,
                report));
  }

  private Survey summary(List<Survey.Row> rows) {
    var self = group.self();
    // The first of equals, which is this manager itself.
    var best =
        rows.stream()
            .flatMap(row -> row.report().stream())
            .reduce((a, b) -> PeerReport.BY_KNOWLEDGE.compare(b, a) > 0 ? b : a)
            .map(PeerReport::id)
            .orElse(self);
    var cluster = state.cluster();
    return new Survey(
        cluster.map(Cluster::id).orElse(""),
        cluster.map(known -> known.spec().name()).orElse(""),
        self,
        hasQuorum(rows, group.quorum().needed()),
        best,
        rows,
        Feature.LEVEL);
  }

  /// Also while they are electing: managers that are enough will find a leader by themselves.
  private boolean hasQuorum(List<Survey.Row> rows, int quorum) {
    long alive =
        rows.stream()
            .filter(Survey.Row::voter)
            .flatMap(row -> row.report().stream())
            .filter(report -> report.epoch().equals(epoch))
            .filter(report -> !report.role().equals("stopped"))
            .count();
    return alive >= quorum
        || rows.stream().flatMap(row -> row.report().stream()).anyMatch(PeerReport::hasQuorum);
  }

  private static void refuseRecovery(Survey survey, boolean evenIfBehind) {
    if (survey.hasQuorum()) {
      throw ControlException.rpc(
              Kind.PRECONDITION,
              "this swarm has its majority of managers, there is nothing to recover: %s answer"
                  .formatted(
                      survey.managers().stream()
                          .filter(row -> row.report().isPresent())
                          .map(Survey.Row::name)
                          .collect(Collectors.joining(", "))))
          .withHint("see 'skep swarm status'");
    }
    if (!survey.best().equals(survey.self()) && !evenIfBehind) {
      var best = survey.row(survey.best()).orElseThrow();
      throw ControlException.rpc(
          Kind.PRECONDITION,
          "%s (%s) has newer data than this manager: run \"skep swarm recover\" there"
              .formatted(best.name(), best.addr()));
    }
  }
}
