package skep.cluster.api;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import skep.cluster.api.ManagerAccess.NodeCalls;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.cluster.manager.StoreException;
import skep.cluster.stats.StatsStore;
import skep.core.requests.ControlRequest;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreFsm;
import skep.health.GroupView;
import skep.ingress.table.IngressFacts;
import skep.model.Cluster.JoinTokens;
import skep.model.HistoryEntry.Author;
import skep.protocol.ManagerReport.HeardNodes;
import skep.protocol.NetworkProblem;

/// A manager that holds a state and notes what it is asked.
public final class FakeManager implements ManagerAccess {
  public static final Instant AS_OF = Instant.parse("2026-01-02T03:04:05Z");

  private volatile ClusterState state = ClusterState.EMPTY;
  private volatile GroupView group;
  public volatile HeardNodes contacts = HeardNodes.NONE;
  private final EventLog events = new EventLog(state, InstantSource.fixed(AS_OF));
  public final List<ControlRequest> submitted = new ArrayList<>();
  public final List<String> requestIds = new CopyOnWriteArrayList<>();
  public final List<Author> authors = new ArrayList<>();
  public final List<String> transfers = new ArrayList<>();
  public volatile Optional<RuntimeException> refusal = Optional.empty();
  public volatile boolean barrierFails;
  public volatile boolean reportsFail;
  public volatile Preview preview =
      new Preview(ClusterState.EMPTY, new Batch(0, List.of(), List.of()), List.of(), "");
  public volatile IngressFacts ingress = new IngressFacts(0, new TreeMap<>(), new TreeMap<>());
  public volatile List<NetworkProblem> networkProblems = List.of();
  public volatile NodeCalls nodes =
      (node, _, _) ->
          CompletableFuture.failedFuture(new IllegalStateException("nobody answers for " + node));
  public volatile Duration leaderless = Duration.ofSeconds(41);
  public volatile Optional<StatsStore> stats = Optional.empty();

  public FakeManager(GroupView group) {
    this.group = group;
  }

  /// Writes what `change` says, as the leader's loop would.
  public void write(java.util.function.Consumer<Draft> change) {
    var before = state;
    var draft = new Draft(before);
    change.accept(draft);
    var batch = draft.batch();
    switch (StoreFsm.apply(before, batch)) {
      case StoreFsm.Outcome.Applied(var after) -> {
        state = after;
        events.applied(before, after, batch);
      }
      case StoreFsm.Outcome.Conflict _ -> throw new AssertionError("conflict");
    }
  }

  public void installSnapshot() {
    events.applied(state, state, new Batch(0, List.of(), List.of()));
  }

  @Override
  public HeardNodes contacts() {
    return contacts;
  }

  public void setGroup(GroupView group) {
    this.group = group;
  }

  @Override
  public ClusterState state() {
    return state;
  }

  @Override
  public Instant asOf() {
    return AS_OF;
  }

  /// A reachable member was in contact just now, the others never.
  @Override
  public GroupView group() {
    return new GroupView(
        group.self(),
        group.role(),
        group.term(),
        group.leader(),
        leaderless,
        group.commitIndex(),
        group.commitIndex() + 1,
        group.members().stream().map(this::seen).toList(),
        group.isLeader() ? Optional.of(Duration.ofSeconds(1)) : Optional.empty());
  }

  private GroupView.Member seen(GroupView.Member member) {
    Optional<Duration> sinceContact =
        member.isLinked() ? Optional.of(Duration.ofMillis(20)) : Optional.empty();
    return new GroupView.Member(
        member.id(),
        member.voter(),
        member.isLinked(),
        sinceContact,
        sinceContact,
        Optional.of(group.commitIndex()).filter(_ -> group.isLeader()),
        member.isBehind());
  }

  @Override
  public CertificateValidity certificate() {
    return new CertificateValidity(AS_OF, AS_OF.plus(Duration.ofDays(90)));
  }

  @Override
  public CompletableFuture<String> submit(
      String requestId, ControlRequest request, Optional<Author> author) {
    author.ifPresent(authors::add);
    submitted.add(request);
    requestIds.add(requestId);
    var result = request instanceof ControlRequest.DeployStack ? "{\"Changes\":[]}" : "made-id";
    return refusal
        .map(CompletableFuture::<String>failedFuture)
        .orElseGet(() -> CompletableFuture.completedFuture(result));
  }

  @Override
  public CompletableFuture<Preview> preview(ControlRequest request, Optional<Author> author) {
    return refusal
        .map(CompletableFuture::<Preview>failedFuture)
        .orElseGet(() -> CompletableFuture.completedFuture(preview));
  }

  @Override
  public CompletableFuture<ClusterState> readBarrier() {
    return barrierFails
        ? CompletableFuture.failedFuture(new StoreException.NotLeader("deposed"))
        : CompletableFuture.completedFuture(state);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String raftId) {
    transfers.add(raftId);
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public Optional<String> mostAdvancedFollower() {
    return group.members().stream()
        .filter(member -> member.voter() && member.isLinked() && !member.id().equals(group.self()))
        .map(GroupView.Member::id)
        .findFirst();
  }

  @Override
  public EventLog events() {
    return events;
  }

  @Override
  public CompletableFuture<IngressFacts> ingress() {
    return reportsFail
        ? CompletableFuture.failedFuture(new TimeoutException())
        : CompletableFuture.completedFuture(ingress);
  }

  @Override
  public CompletableFuture<List<NetworkProblem>> networkProblems() {
    return CompletableFuture.completedFuture(networkProblems);
  }

  @Override
  public NodeCalls nodeCalls() {
    return (node, request, limit) -> nodes.call(node, request, limit);
  }

  @Override
  public Optional<StatsStore> stats() {
    return stats;
  }

  @Override
  public JoinTokens newJoinTokens() {
    return new JoinTokens("new-worker-token", "new-manager-token");
  }
}
