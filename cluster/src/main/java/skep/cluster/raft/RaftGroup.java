package skep.cluster.raft;

import io.microraft.MembershipChangeMode;
import io.microraft.Ordered;
import io.microraft.QueryPolicy;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftNodeStatus;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.report.RaftGroupMembers;
import io.microraft.report.RaftNodeReport;
import io.microraft.report.RaftNodeReport.RaftNodeReportReason;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import skep.cluster.raft.GroupStatus.LastContact;
import skep.cluster.raft.LogStorage.LogEnd;
import skep.cluster.raft.RaftCore.RaftLogging;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.health.GroupView.RaftRole;
import skep.text.Failures;

/// This manager's member of the raft group: proposes commands, reports the leader, and changes
/// members.
///
/// Any thread may call all methods; they return at once. Futures complete on the group's loop, so
/// dependent stages must not block, and fail only with {@link RaftGroupException}. A command has at
/// most {@link #MAX_COMMAND_BYTES}. Calls are not forwarded: only the leader accepts them.
public final class RaftGroup {
  /// Leaves room for the message around it.
  public static final int MAX_COMMAND_BYTES = 4 << 20;

  /// A learner may be promoted when it lacks at most this many entries.
  private static final long MAX_PROMOTION_LAG = 100;

  private static final Duration PROMOTION_LIMIT = Duration.ofSeconds(60);

  /// A follower that is silent for this long is unreachable, not behind.
  private static final Duration SILENCE = Duration.ofSeconds(2);

  private static final System.Logger LOG = System.getLogger(RaftGroup.class.getName());

  private final RaftGroupConfig config;
  private final RaftPorts ports;
  private final TickClock clock;
  private final PendingCalls pending;
  private final RaftCore core;
  private volatile GroupStatus status;
  private volatile long leaderLostNanos;
  private long reportedMillis;

  private RaftGroup(RaftGroupConfig config, RaftPorts ports) {
    this.config = config;
    this.ports = ports;
    this.clock = new TickClock(ports.loop(), config.timing().tick());
    this.pending = new PendingCalls(ports.loop(), config.timing().request());
    this.core = new RaftCore(config, ports, clock, this::reported);
    this.leaderLostNanos = ports.loop().nanoTime();
    this.status = firstStatus();
  }

  /// Starts, joins or resumes, depending on the log. With an empty log, this manager starts the
  /// group if it is one of the initial members; otherwise it is a learner that waits for {@link
  /// #addLearner} on the leader.
  ///
  /// @throws IllegalArgumentException when the log belongs to another manager
  public static RaftGroup start(RaftGroupConfig config, RaftPorts ports) {
    RaftLogging.quieten();
    if (ports.log().isInitialized()) {
      ports.log().checkOwner(config.self());
    }
    var group = new RaftGroup(config, ports);
    ports.log().onFailure(group::diskFailed);
    ports.transport().receive(group.core::receive);
    ports.loop().execute(group::begin);
    return group;
  }

  /// For a manager with a damaged log: shows the readable part, takes no part in the group, and
  /// refuses all calls.
  public static RaftGroup readOnly(RaftGroupConfig config, RaftPorts ports) {
    var group = new RaftGroup(config, ports);
    group.core.close();
    group.status = group.status.stopped();
    ports.log().replay(ports.machine());
    return group;
  }

  /// Replicates `command`, if this manager leads. Completes when a majority has the command on disk
  /// and this manager has applied it.
  public CompletableFuture<AppliedCommand> propose(byte[] command) {
    if (command.length > MAX_COMMAND_BYTES) {
      return CompletableFuture.failedFuture(
          new RaftGroupException.Refused(
              "a command of %d bytes, at most %d are allowed"
                  .formatted(command.length, MAX_COMMAND_BYTES)));
    }
    var result = new CompletableFuture<AppliedCommand>();
    call(
        result,
        node -> node.<byte[]>replicate(command),
        done -> result.complete(new AppliedCommand(done.getCommitIndex(), done.getResult())));
    return result;
  }

  /// Completes when this leader has applied everything that was acknowledged before the call, by
  /// any manager. Reading the state machine after that is linearizable. Costs one round of
  /// heartbeats and no log entry.
  public CompletableFuture<Void> readBarrier() {
    var result = new CompletableFuture<Void>();
    ports.loop().execute(() -> readBarrierNow(result));
    return result;
  }

  private void readBarrierNow(CompletableFuture<Void> result) {
    callNow(
        result,
        node ->
            node.<Object>query(
                RaftCore.ReadBarrier.INSTANCE,
                QueryPolicy.LINEARIZABLE,
                Optional.empty(),
                Optional.empty()),
        _ -> result.complete(null));
  }

  /// At most one tick old, except for the reachable ids and the contacts, which are current.
  public GroupStatus status() {
    var now = status;
    var leaderless =
        now.leaderId().isPresent()
            ? Duration.ZERO
            : Duration.ofNanos(ports.loop().nanoTime() - leaderLostNanos);
    return now.with(
        ports.transport().reachable(),
        new LastContact(core.contactAges(), ports.transport().contactAges(), leaderless));
  }

  /// Whether this follower had applied all committed entries at the leader's last message.
  public boolean hasCaughtUp() {
    return core.hasCaughtUp();
  }

  /// The commands in the log that wait for another manager before they are applied. Only on the
  /// group's loop.
  public List<byte[]> unapplied() {
    if (core.isClosed() || status.voters().equals(Set.of(config.self()))) {
      return List.of();
    }
    long applied = core.node().state().lastApplied();
    return ports.log().state().entriesAfterSnapshot().stream()
        .filter(entry -> entry.getIndex() > applied && entry.getOperation() instanceof byte[])
        .map(entry -> (byte[]) entry.getOperation())
        .toList();
  }

  /// This manager's newest entry, acknowledged or not.
  public CompletableFuture<LogEnd> logEnd() {
    var state = ports.log().state();
    return CompletableFuture.supplyAsync(state::end, ports.loop());
  }

  /// Adds manager `id`, which was started with the same initial members, as a learner. At most two
  /// learners at a time. Changes nothing if it is already a member.
  public CompletableFuture<Void> addLearner(String id) {
    return change(id, MembershipChangeMode.ADD_LEARNER);
  }

  /// Gives learner `id` a vote when it has caught up; waits up to 60 s. Changes nothing for a
  /// voter.
  public CompletableFuture<Void> promote(String id) {
    var result = new CompletableFuture<Void>();
    long deadline = ports.loop().nanoTime() + PROMOTION_LIMIT.toNanos();
    ports.loop().execute(() -> promoteWhenCaughtUp(id, deadline, result));
    return result;
  }

  /// Removes `id` from the group. A leader that removes itself stops when the change is committed.
  /// A removed manager is *not* notified by the group: it must be stopped, and its id never used
  /// again. Changes nothing if it is not a member. The last voter cannot be removed.
  public CompletableFuture<Void> remove(String id) {
    return change(id, MembershipChangeMode.REMOVE_MEMBER);
  }

  /// Transfers leadership to voter `id`; meanwhile, proposals fail as busy. Completes when this
  /// manager no longer leads; fails as busy if that took too long.
  public CompletableFuture<Void> transferLeadership(String id) {
    var result = new CompletableFuture<Void>();
    call(result, node -> node.transferLeadership(new MemberId(id)), _ -> result.complete(null));
    return result;
  }

  /// Leaves the group's work and closes the log. Pending calls fail with an unknown outcome.
  /// Completes when nothing of the group runs any more. A leader should transfer leadership first.
  public CompletableFuture<Void> close() {
    var done = new CompletableFuture<Void>();
    ports
        .loop()
        .execute(() -> {
          core.terminate();
          stop("this manager was stopped");
          done.complete(null);
        });
    return done;
  }

  private void begin() {
    core.start(this::failed);
    tick();
  }

  private void tick() {
    if (!core.isClosed()) {
      pending.expire();
      settleLog();
      ports.loop().schedule(config.timing().tick(), this::tick);
    }
  }

  private void settleLog() {
    try {
      ports.log().settle();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "reported to the failure listener", e);
    }
  }

  private <A> void call(
      CompletableFuture<?> result,
      Function<RaftNode, CompletableFuture<Ordered<A>>> call,
      Consumer<Ordered<A>> onDone) {
    ports.loop().execute(() -> callNow(result, call, onDone));
  }

  private <A> void callNow(
      CompletableFuture<?> result,
      Function<RaftNode, CompletableFuture<Ordered<A>>> call,
      Consumer<Ordered<A>> onDone) {
    if (core.isClosed()) {
      result.completeExceptionally(new RaftGroupException.NotLeader(""));
      return;
    }
    core.inline(() -> pending.track(result, call.apply(core.node()), onDone));
  }

  private CompletableFuture<Void> change(String id, MembershipChangeMode mode) {
    var result = new CompletableFuture<Void>();
    ports.loop().execute(() -> changeNow(id, mode, result));
    return result;
  }

  /// One change at a time: MicroRaft refuses a change that is not based on the last committed list.
  private void changeNow(String id, MembershipChangeMode mode, CompletableFuture<Void> result) {
    RaftGroupMembers members = core.node().getCommittedMembers();
    boolean isPending = core.node().getEffectiveMembers().getLogIndex() != members.getLogIndex();
    if (status.isLeader() && !isPending && isDone(members, new MemberId(id), mode)) {
      // A deposed or new leader may not know the last change.
      readBarrierNow(result);
      return;
    }
    callNow(
        result,
        node -> node.changeMembership(new MemberId(id), mode, members.getLogIndex()),
        _ -> result.complete(null));
  }

  private static boolean isDone(
      RaftGroupMembers members, RaftEndpoint member, MembershipChangeMode mode) {
    return switch (mode) {
      case ADD_LEARNER -> members.getMembers().contains(member);
      case ADD_OR_PROMOTE_TO_FOLLOWER -> members.getVotingMembers().contains(member);
      case REMOVE_MEMBER -> !members.getMembers().contains(member);
    };
  }

  private void promoteWhenCaughtUp(String id, long deadline, CompletableFuture<Void> result) {
    var now = status;
    if (!now.isLeader() || now.voters().contains(id)) {
      changeNow(id, MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER, result);
      return;
    }
    if (!now.learners().contains(id)) {
      result.completeExceptionally(new RaftGroupException.Refused(id + " is not a learner"));
      return;
    }
    var follower = now.followers().get(id);
    if (follower != null && follower.matchIndex() > 0 && follower.lag() <= MAX_PROMOTION_LAG) {
      changeNow(id, MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER, result);
    } else if (ports.loop().nanoTime() - deadline > 0) {
      result.completeExceptionally(
          new RaftGroupException.Busy(id + " did not catch up within " + PROMOTION_LIMIT));
    } else {
      ports
          .loop()
          .schedule(config.timing().tick(), () -> promoteWhenCaughtUp(id, deadline, result));
    }
  }

  /// MicroRaft calls this at each tick and after each change, in the middle of its work, so a stop
  /// waits until that work is done.
  private void reported(RaftNodeReport report) {
    if (core.isClosed()) {
      return;
    }
    var before = status;
    status = statusOf(report);
    if (before.leaderId().isPresent() && status.leaderId().isEmpty()) {
      leaderLostNanos = ports.loop().nanoTime();
    }
    if (isChanged(before, status)) {
      LOG.log(
          Level.INFO,
          "{0}: {1} in term {2}, leader {3}, voters {4}, learners {5}",
          config.self(),
          status.role(),
          status.term(),
          status.leaderId().orElse("unknown"),
          status.voters(),
          status.learners());
      ports.listener().changed(status());
    }
    if (report.getStatus() == RaftNodeStatus.TERMINATED) {
      ports.loop().execute(() -> terminated(report.getReason()));
    }
  }

  private static boolean isChanged(GroupStatus before, GroupStatus after) {
    return before.role() != after.role()
        || before.term() != after.term()
        || !before.leaderId().equals(after.leaderId())
        || before.membersIndex() != after.membersIndex()
        || !before.voters().equals(after.voters())
        || !before.learners().equals(after.learners());
  }

  private void terminated(RaftNodeReportReason reason) {
    if (core.isClosed()) {
      return;
    }
    if (reason == RaftNodeReportReason.FATAL_FAILURE) {
      failed(new IOException("Raft had a fatal failure, whose cause is in the daemon's log"));
    } else {
      stop("this manager was removed from the group");
      ports.listener().removed();
    }
  }

  private void diskFailed(IOException cause) {
    // Closes at once: what MicroRaft does next in this task must not be sent.
    core.close();
    ports.loop().execute(() -> failed(cause));
  }

  private void failed(Throwable cause) {
    LOG.log(Level.ERROR, config.self() + ": this manager stops, its log failed", cause);
    stop("this manager's log failed: " + Failures.message(cause));
    ports.listener().failed(cause);
  }

  private void stop(String why) {
    core.close();
    pending.failAll(why);
    status = status.stopped();
    try {
      ports.log().close();
    } catch (IOException e) {
      LOG.log(Level.WARNING, config.self() + ": closing the log", e);
    }
    ports.listener().changed(status());
  }

  private GroupStatus firstStatus() {
    var node = core.node();
    // MicroRaft reads membership changes in its log only at its start.
    var logged = ports.log().state().members();
    var voters =
        ids(
            logged
                .map(RaftGroupMembersView::getVotingMembers)
                .orElseGet(() -> node.getInitialMembers().getVotingMembers()));
    var learners =
        ids(
            logged
                .map(RaftGroupMembersView::getMembers)
                .orElseGet(() -> node.getInitialMembers().getMembers()));
    learners.removeAll(voters);
    return new GroupStatus(
        config.self(),
        voters.contains(config.self()) ? RaftRole.FOLLOWER : RaftRole.LEARNER,
        node.getTerm().getTerm(),
        Optional.empty(),
        0,
        ports.log().state().lastIndex(),
        node.getCommittedMembers().getLogIndex(),
        ids(node.getInitialMembers().getMembers()),
        voters,
        learners,
        new TreeMap<>(),
        new TreeSet<>(),
        LastContact.NONE);
  }

  private GroupStatus statusOf(RaftNodeReport report) {
    var log = report.getLog();
    var members = report.getEffectiveMembers();
    var followers = new TreeMap<String, GroupStatus.Follower>();
    long now = clock.millis();
    report
        .getHeartbeatTimestamps()
        .forEach((member, at) -> {
          long match = log.getFollowerMatchIndices().getOrDefault(member, 0L);
          followers.put(
              ModelCodec.idOf(member),
              new GroupStatus.Follower(
                  match,
                  log.getLastLogOrSnapshotIndex() - match,
                  clock.real(Math.max(0, now - at)),
                  stuck(ModelCodec.idOf(member), match, now)));
        });
    reportedMillis = now;
    return new GroupStatus(
        config.self(),
        role(report),
        report.getTerm().getTerm(),
        Optional.ofNullable(report.getTerm().getLeaderEndpoint()).map(ModelCodec::idOf),
        log.getCommitIndex(),
        log.getLastLogOrSnapshotIndex(),
        report.getCommittedMembers().getLogIndex(),
        ids(report.getInitialMembers().getMembers()),
        ids(members.getVotingMembers()),
        learners(members),
        followers,
        new TreeSet<>(),
        LastContact.NONE);
  }

  /// See [GroupStatus.Follower#stuck]. The clock stands still while this leader waits for its disk.
  private Duration stuck(String id, long match, long nowMillis) {
    var before = status.followers().get(id);
    boolean isSilent = core.contactAges().getOrDefault(id, SILENCE).compareTo(SILENCE) >= 0;
    return before == null || before.lag() == 0 || match > before.matchIndex() || isSilent
        ? Duration.ZERO
        : before.stuck().plus(clock.real(nowMillis - reportedMillis));
  }

  private static RaftRole role(RaftNodeReport report) {
    if (report.getStatus() == RaftNodeStatus.TERMINATED) {
      return RaftRole.STOPPED;
    }
    return switch (report.getRole()) {
      case LEADER -> RaftRole.LEADER;
      case FOLLOWER -> RaftRole.FOLLOWER;
      case CANDIDATE -> RaftRole.CANDIDATE;
      case LEARNER -> RaftRole.LEARNER;
    };
  }

  private static SortedSet<String> learners(RaftGroupMembers members) {
    var learners = ids(members.getMembers());
    learners.removeAll(ids(members.getVotingMembers()));
    return learners;
  }

  private static SortedSet<String> ids(Collection<RaftEndpoint> members) {
    var ids = new TreeSet<String>();
    members.forEach(member -> ids.add(ModelCodec.idOf(member)));
    return ids;
  }

  /// A committed and applied command.
  ///
  /// @param index of its log entry
  /// @param result what {@link RaftStateMachine#apply} returned
  @SuppressWarnings("ArrayRecordComponent") // opaque bytes, never compared or used as a key
  public record AppliedCommand(long index, byte[] result) {}
}
