package skep.cluster.manager.jobs;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.Store;
import skep.cluster.manager.jobs.GroupMembership.ManagerDialer;
import skep.cluster.manager.jobs.GroupMembership.MembershipPlan.Step;
import skep.core.requests.ControlRequest;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.text.Failures;

/// Keeps the members of the manager group in line with the nodes that should be managers, one
/// change at a time. Level-triggered, so a new leader continues where the old one stopped. {@link
/// MembershipPlan} decides.
public final class GroupMembership implements Store.Listener {
  private static final System.Logger LOG = System.getLogger(GroupMembership.class.getName());
  private static final Duration RETRY = Duration.ofMillis(250);

  private final EventLoop loop;
  private final Store store;
  private final LeaderLoop leader;
  private final GroupMembers members;
  private final DialBack dialBack;
  private boolean isChanging;
  private String tried = "";
  private String lastSuccessor = "";

  public GroupMembership(
      EventLoop loop, Store store, LeaderLoop leader, GroupMembers members, ManagerDialer dialler) {
    this.loop = loop;
    this.store = store;
    this.leader = leader;
    this.members = members;
    this.dialBack = new DialBack(loop, dialler, this::dialled);
  }

  /// Starts; call on the loop.
  public void start() {
    store.addListener(this);
    loop.schedule(RETRY, this::tick);
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    if (batch.isAbout(Node.KIND)) {
      check();
    }
  }

  @Override
  public void groupChanged(GroupView group) {
    check();
  }

  private void tick() {
    check();
    loop.schedule(RETRY, this::tick);
  }

  private void check() {
    if (!leader.isReady()) {
      dialBack.stop();
      return;
    }
    var group = members.group();
    var nodes = store.state().nodes().values();
    dialBack.check(newcomers(group, List.copyOf(nodes)));
    if (!isChanging) {
      new MembershipPlan(group, nodes, dialBack.answering())
          .next(tried, lastSuccessor)
          .ifPresent(this::carryOut);
    }
  }

  private static List<Node> newcomers(GroupView group, List<Node> nodes) {
    return nodes.stream()
        .filter(Node::isWantedManager)
        .filter(node -> group.member(node).filter(GroupView.Member::voter).isEmpty())
        .toList();
  }

  private void dialled(Node node, String raftId, String message) {
    var known =
        store.state().node(node.id()).flatMap(Node::managerStatus).map(ManagerStatus::message);
    if (known.filter(previous -> !previous.equals(message)).isPresent()) {
      LOG.log(
          message.isEmpty() ? Level.INFO : Level.WARNING,
          () ->
              "manager %s (%s) %s"
                  .formatted(
                      node.hostname(), node.id(), message.isEmpty() ? "can be dialled" : message));
      leader.managerSeen(node.id(), raftId, message);
    }
    check();
  }

  private void carryOut(Step step) {
    isChanging = true;
    tried = step.raftId();
    var _ =
        started(step)
            .whenComplete((_, failure) ->
                loop.execute(() -> {
                  isChanging = false;
                  if (failure != null) {
                    LOG.log(
                        Level.INFO,
                        () -> "not yet: " + done(step) + ": " + Failures.message(failure));
                    return;
                  }
                  LOG.log(Level.INFO, () -> done(step));
                  // After a transfer of leadership, this manager is about to learn that it
                  // no longer leads.
                  if (!(step instanceof Step.HandOver)) {
                    check();
                  }
                }));
  }

  private CompletableFuture<?> started(Step step) {
    return switch (step) {
      case Step.Learn(var raftId) -> members.addLearner(raftId);
      case Step.Vote(var raftId) -> members.promote(raftId);
      case Step.HandOver(var _, var successor) -> {
        lastSuccessor = successor;
        yield members.transferLeadership(successor);
      }
      case Step.Dismiss(var raftId, var nodeId, var version) ->
          leader.submit(
              "dismiss-" + raftId + "-" + version,
              new ControlRequest.DismissManager(nodeId, raftId));
      case Step.Remove(var raftId) -> members.remove(raftId);
      case Step.Forget(var raftId, var nodeId, var version) ->
          leader.submit(
              "forget-" + raftId + "-" + version, new ControlRequest.ForgetManager(nodeId, raftId));
    };
  }

  private String done(Step step) {
    return switch (step) {
      case Step.Learn(var raftId) -> named(raftId) + " receives the log";
      case Step.Vote(var raftId) -> named(raftId) + " votes";
      case Step.HandOver(var raftId, var successor) ->
          named(raftId) + " hands the leadership to " + named(successor);
      case Step.Dismiss(var raftId, var _, var _) -> named(raftId) + " is to leave the group";
      case Step.Remove(var raftId) -> named(raftId) + " is out of the group";
      case Step.Forget(var raftId, var _, var _) -> "raft id " + raftId + " is history";
    };
  }

  private String named(String raftId) {
    return store
        .state()
        .manager(raftId)
        .map(node -> "manager %s (raft id %s)".formatted(node.hostname(), raftId))
        .orElse("manager " + raftId);
  }

  /// Changes the members of the manager group. For the leader only, one change at a time. A change
  /// that is already made succeeds.
  public interface GroupMembers {

    GroupView group();

    /// Adds a member that receives the log but has no vote.
    CompletableFuture<Void> addLearner(String raftId);

    /// Gives a learner a vote when it has caught up; fails if that takes too long.
    CompletableFuture<Void> promote(String raftId);

    /// Removes a member from the group; its raft id must never be used again. The leader cannot
    /// remove itself and transfers leadership first. The removed member is not notified.
    CompletableFuture<Void> remove(String raftId);

    /// Transfers leadership to another voter. Completes when this manager no longer leads; fails if
    /// that takes too long, and then it continues to lead.
    CompletableFuture<Void> transferLeadership(String raftId);
  }

  /// Tests whether other managers will be able to reach a manager.
  public interface ManagerDialer {

    /// Completes when the manager answers at its advertised addresses and proves to be `node`.
    /// Fails with an {@link java.io.IOException} that names the address and the error. Takes a few
    /// seconds at most and never blocks; any thread may complete it.
    CompletableFuture<Void> dial(Node node);
  }

  /// Connection test for new managers, at the addresses that they advertise. An unreachable manager
  /// would count as a voter but never answer: its address may be behind a firewall or NAT, or
  /// belong to another host. Runs on the leader's loop.
  static final class DialBack {
    private static final Duration AGAIN = Duration.ofMillis(500);
    private static final Duration SLOW_RETRY = Duration.ofSeconds(2);

    /// Time for a new manager to start before it is reported as unreachable.
    private static final Duration GRACE = Duration.ofSeconds(5);

    /// How long a successful test is valid.
    private static final Duration FRESH = Duration.ofSeconds(10);

    private final EventLoop loop;
    private final ManagerDialer dialler;
    private final Listener listener;
    private final TreeMap<String, Newcomer> newcomers = new TreeMap<>();

    /// Receives test results, on the loop.
    interface Listener {
      /// @param message the error; empty if the manager answers
      void dialled(Node node, String raftId, String message);
    }

    private static final class Newcomer {
      final long sinceNanos;
      Optional<Long> dialledNanos = Optional.empty();
      boolean isDialling;
      boolean isAnswering;

      Newcomer(long sinceNanos) {
        this.sinceNanos = sinceNanos;
      }
    }

    DialBack(EventLoop loop, ManagerDialer dialler, Listener listener) {
      this.loop = loop;
      this.dialler = dialler;
      this.listener = listener;
    }

    /// Tests the managers that are due, and forgets all others.
    ///
    /// @param wanted the current new managers
    void check(Collection<Node> wanted) {
      newcomers.keySet().retainAll(wanted.stream().map(DialBack::raftId).toList());
      for (var node : wanted) {
        var newcomer = newcomers.computeIfAbsent(raftId(node), _ -> new Newcomer(loop.nanoTime()));
        if (!newcomer.isDialling && isDue(newcomer)) {
          dial(node, newcomer);
        }
      }
    }

    /// Stops all tests: this manager no longer leads.
    void stop() {
      check(List.of());
    }

    /// Raft ids of managers that answered recently.
    SortedSet<String> answering() {
      var ids = new TreeSet<String>();
      newcomers.forEach((id, newcomer) -> {
        if (newcomer.isAnswering) {
          ids.add(id);
        }
      });
      return Collections.unmodifiableSortedSet(ids);
    }

    private boolean isDue(Newcomer newcomer) {
      var pause = isPastGrace(newcomer) ? SLOW_RETRY : AGAIN;
      long length = (newcomer.isAnswering ? FRESH : pause).toNanos();
      return newcomer.dialledNanos.filter(at -> loop.nanoTime() - at < length).isEmpty();
    }

    private boolean isPastGrace(Newcomer newcomer) {
      return loop.nanoTime() - newcomer.sinceNanos > GRACE.toNanos();
    }

    private void dial(Node node, Newcomer newcomer) {
      newcomer.isDialling = true;
      var _ =
          dialler
              .dial(node)
              .handle((_, failure) -> Optional.ofNullable(failure).map(DialBack::reason))
              .thenAccept(
                  failure -> loop.execute(() -> dialled(node, newcomer, failure.orElse(""))));
    }

    private void dialled(Node node, Newcomer newcomer, String failure) {
      var raftId = raftId(node);
      newcomer.isDialling = false;
      newcomer.dialledNanos = Optional.of(loop.nanoTime());
      newcomer.isAnswering = failure.isEmpty();
      if (newcomers.get(raftId) == newcomer && (newcomer.isAnswering || isPastGrace(newcomer))) {
        listener.dialled(
            node,
            raftId,
            failure.isEmpty()
                ? ""
                : "could not connect to prospective new cluster member using its advertised"
                    + " address: "
                    + failure);
      }
    }

    private static String reason(Throwable failure) {
      return Failures.message(Failures.unwrap(failure));
    }

    private static String raftId(Node node) {
      return node.managerStatus().map(ManagerStatus::raftId).orElse("");
    }
  }

  /// Chooses the leader's next change of the group's members. It depends on the group, the nodes in
  /// the store, and which new managers answer. Pure.
  ///
  /// A new manager first learns and then votes, and both only while it can be reached at its
  /// advertised address. A raft id that must go is first marked in the log, then removed from the
  /// group, then deleted from the node. So the next leader can continue, and never adds the id
  /// again. The leader transfers leadership before its own removal. No step leaves too few voters
  /// that answer.
  static final class MembershipPlan {

    /// One step. It is completed before the next is chosen.
    sealed interface Step {
      String raftId();

      /// Adds a member that receives the log but has no vote.
      record Learn(String raftId) implements Step {}

      record Vote(String raftId) implements Step {}

      /// @param raftId of the leader that will be removed
      record HandOver(String raftId, String successor) implements Step {}

      /// @param version of the node at the time of the decision, so that a second attempt is
      ///   another request
      record Dismiss(String raftId, String nodeId, long version) implements Step {}

      record Remove(String raftId) implements Step {}

      record Forget(String raftId, String nodeId, long version) implements Step {}
    }

    private final GroupView group;
    private final Collection<Node> nodes;
    private final SortedSet<String> answering;

    /// @param answering raft ids of new managers that answered recently
    MembershipPlan(GroupView group, Collection<Node> nodes, SortedSet<String> answering) {
      this.group = group;
      this.nodes = nodes;
      this.answering = answering;
    }

    /// Managers take turns in the order of their raft ids, so one that cannot proceed does not
    /// delay the others.
    ///
    /// @param tried raft id of the last turn
    /// @param lastSuccessor target of the last transfer of leadership, which seems to have failed
    Optional<Step> next(String tried, String lastSuccessor) {
      var managers =
          nodes.stream()
              .filter(node -> node.managerStatus().isPresent())
              .sorted(Comparator.comparing(MembershipPlan::raftId))
              .toList();
      return after(managers, tried)
          .map(node -> step(node, lastSuccessor))
          .flatMap(Optional::stream)
          .findFirst();
    }

    private static Stream<Node> after(List<Node> managers, String tried) {
      return Stream.concat(
          managers.stream().filter(node -> raftId(node).compareTo(tried) > 0),
          managers.stream().filter(node -> raftId(node).compareTo(tried) <= 0));
    }

    private Optional<Step> step(Node node, String lastSuccessor) {
      var member = group.member(node);
      if (node.isWantedManager()) {
        return member.map(this::grown).orElseGet(() -> added(raftId(node)));
      }
      if (raftId(node).equals(group.self())) {
        return successor(lastSuccessor).map(next -> new Step.HandOver(raftId(node), next));
      }
      boolean isSafe = member.filter(known -> !maySpare(known)).isEmpty();
      if (!isSafe) {
        return Optional.empty();
      }
      if (node.managerStatus().filter(ManagerStatus::leaving).isEmpty()) {
        return Optional.of(new Step.Dismiss(raftId(node), node.id(), node.version().index()));
      }
      return Optional.of(
          member.isPresent()
              ? new Step.Remove(raftId(node))
              : new Step.Forget(raftId(node), node.id(), node.version().index()));
    }

    private Optional<Step> added(String raftId) {
      return answering.contains(raftId) ? Optional.of(new Step.Learn(raftId)) : Optional.empty();
    }

    /// Waiting for an unreachable learner would delay the others.
    private Optional<Step> grown(GroupView.Member member) {
      boolean isReady =
          !member.voter()
              && group.answers(member)
              && answering.contains(member.id())
              && group.quorum().plus(true).isHeld();
      return isReady ? Optional.of(new Step.Vote(member.id())) : Optional.empty();
    }

    private boolean maySpare(GroupView.Member member) {
      return !member.voter() || group.quorum().minus(group.answers(member)).isHeld();
    }

    /// A voter that answers and will remain a manager.
    private Optional<String> successor(String lastSuccessor) {
      var able =
          nodes.stream()
              .filter(Node::isWantedManager)
              .filter(node -> !raftId(node).equals(group.self()))
              .flatMap(node -> group.member(node).stream())
              .filter(member -> member.voter() && group.answers(member))
              .map(GroupView.Member::id)
              .sorted()
              .toList();
      return able.stream()
          .filter(id -> id.compareTo(lastSuccessor) > 0)
          .findFirst()
          .or(() -> able.stream().findFirst());
    }

    private static String raftId(Node node) {
      return node.managerStatus().map(ManagerStatus::raftId).orElse("");
    }
  }
}
