package skep.cluster.raft;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.Store;
import skep.cluster.manager.StoreException;
import skep.cluster.manager.jobs.GroupMembership.GroupMembers;
import skep.cluster.raft.RaftGroupConfig.RaftListener;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.core.store.StoreFsm;
import skep.health.GroupView;
import skep.protocol.model.Epoch;
import skep.text.Failures;

/// The replicated store on a {@link RaftGroup}: batches are its commands, and cluster states the
/// result.
///
/// Created in two steps, because the group needs its state machine to start, and the store needs
/// its group to propose: {@link #GroupStore}, {@link #startWith}. The group runs on its own loop;
/// listeners are called on the manager's.
public final class GroupStore implements Store, GroupMembers, RaftStateMachine, RaftListener {
  private static final byte APPLIED = 0;
  private static final byte CONFLICT = 1;

  /// Based on a revision that no state has: every version of skep refuses it and keeps its state.
  private static final Batch PROBE = new Batch(-1, List.of(), List.of());

  private final EventLoop managerLoop;
  private final Ended ended;
  private final CopyOnWriteArrayList<Listener> listeners = new CopyOnWriteArrayList<>();
  private volatile ClusterState state = ClusterState.EMPTY;

  /// This manager's last proposal, decoded from its own bytes.
  private volatile Optional<Proposed> proposed = Optional.empty();

  private volatile @Nullable RaftGroup group;

  private record Proposed(ByteBuffer command, Batch batch) {}

  /// Receives the reason why the group stopped by itself, on the manager's loop.
  public interface Ended {
    /// The disk failed.
    void failed(String why);

    /// The other managers removed this one from the group.
    void removed();

    /// The swarm is in this epoch, which is later than the group's.
    void outdated(Epoch newer);
  }

  /// @param managerLoop where listeners are called
  public GroupStore(EventLoop managerLoop, Ended ended) {
    this.managerLoop = managerLoop;
    this.ended = ended;
  }

  /// Call once, with the group that has this store as state machine and listener.
  public void startWith(RaftGroup started) {
    group = started;
  }

  @Override
  public ClusterState state() {
    return state;
  }

  @Override
  public CompletableFuture<ClusterState> propose(Batch batch) {
    var before = state;
    var command = StoreCodec.encode(batch, before);
    // An entry that cannot be read would stop every manager, so this is checked before proposing.
    var decoded = StoreCodec.decode(command, before);
    proposed =
        Optional.of(new Proposed(ByteBuffer.wrap(command), decoded))
            .filter(_ -> batch.baseRevision() == before.revision());
    if (command.length > RaftGroup.MAX_COMMAND_BYTES) {
      return CompletableFuture.failedFuture(
          new StoreException.TooLarge("a batch of %d bytes".formatted(command.length)));
    }
    return failing(
        groupOrFail()
            .propose(command)
            .thenApply(applied -> {
              if (applied.result()[0] == CONFLICT) {
                throw new StoreException.Conflict(
                    new String(
                        applied.result(), 1, applied.result().length - 1, StandardCharsets.UTF_8));
              }
              return state;
            }));
  }

  @Override
  public CompletableFuture<Void> probe() {
    return failing(groupOrFail().propose(StoreCodec.encode(PROBE)).thenApply(_ -> state))
        .thenApply(_ -> null);
  }

  @Override
  public CompletableFuture<ClusterState> readBarrier() {
    return failing(groupOrFail().readBarrier().thenApply(_ -> state));
  }

  @Override
  public GroupView group() {
    return groupView(groupOrFail().status());
  }

  /// Who may use the Raft port, by this store's state. Usable before the group has started.
  public RaftAccess access() {
    return new RaftAccess(
        this::state, () -> Optional.ofNullable(group).map(started -> groupView(started.status())));
  }

  @Override
  public CompletableFuture<Void> addLearner(String raftId) {
    return groupOrFail().addLearner(raftId);
  }

  @Override
  public CompletableFuture<Void> promote(String raftId) {
    return groupOrFail().promote(raftId);
  }

  @Override
  public CompletableFuture<Void> remove(String raftId) {
    return groupOrFail().remove(raftId);
  }

  @Override
  public void addListener(Listener listener) {
    listeners.add(listener);
  }

  @Override
  public byte[] apply(long index, byte[] command) {
    var before = state;
    var batch =
        proposed
            .filter(own -> own.command().equals(ByteBuffer.wrap(command)))
            .map(Proposed::batch)
            .orElseGet(() -> StoreCodec.decode(command, before));
    return switch (StoreFsm.apply(before, batch)) {
      case StoreFsm.Outcome.Applied(var after) -> {
        state = after;
        tell(listener -> listener.applied(before, after, batch));
        yield new byte[] {APPLIED};
      }
      case StoreFsm.Outcome.Conflict(var expected, var actual) ->
          conflict("decided on revision " + expected + ", met " + actual);
    };
  }

  private static byte[] conflict(String text) {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(bytes.length + 1).put(CONFLICT).put(bytes).array();
  }

  @Override
  public List<byte[]> snapshot() {
    return StoreCodec.snapshot(state);
  }

  @Override
  public void install(long index, List<byte[]> chunks) {
    var before = state;
    var after = StoreCodec.restore(chunks);
    state = after;
    var nothing = new Batch(after.revision(), List.of(), List.of());
    tell(listener -> listener.applied(before, after, nothing));
  }

  @Override
  public void changed(GroupStatus status) {
    var view = groupView(status);
    tell(listener -> listener.groupChanged(view));
  }

  @Override
  public void failed(Throwable cause) {
    managerLoop.execute(() -> ended.failed("the manager's log failed: " + Failures.message(cause)));
  }

  @Override
  public void outdated(Epoch newer) {
    managerLoop.execute(() -> ended.outdated(newer));
  }

  @Override
  public void removed() {
    managerLoop.execute(ended::removed);
  }

  private void tell(Consumer<Listener> what) {
    managerLoop.execute(() -> listeners.forEach(what));
  }

  private RaftGroup groupOrFail() {
    var started = group;
    if (started == null) {
      throw new IllegalStateException("the group was not started");
    }
    return started;
  }

  /// Transfers leadership to another voter. Completes when this manager no longer leads; fails like
  /// {@link #propose}.
  @Override
  public CompletableFuture<Void> transferLeadership(String raftId) {
    return groupOrFail()
        .transferLeadership(raftId)
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(translated(failure)));
  }

  /// The reachable voter with the longest log, without this leader.
  public Optional<String> mostAdvancedFollower() {
    var sight = group();
    return sight.members().stream()
        .filter(member -> member.voter() && !member.id().equals(sight.self()))
        .filter(sight::answers)
        .max(Comparator.comparingLong((GroupView.Member member) -> member.matchIndex().orElse(0L)))
        .map(GroupView.Member::id);
  }

  private static GroupView groupView(GroupStatus status) {
    var ids = new TreeSet<>(status.voters());
    ids.addAll(status.learners());
    return new GroupView(
        status.self(),
        status.role(),
        status.term(),
        status.leaderId(),
        status.contacts().leaderless(),
        status.commitIndex(),
        status.lastLogIndex(),
        ids.stream().map(id -> member(status, id)).toList(),
        Optional.empty());
  }

  private static GroupView.Member member(GroupStatus status, String id) {
    var contacts = status.contacts();
    var follower = Optional.ofNullable(status.followers().get(id));
    return new GroupView.Member(
        id,
        status.voters().contains(id),
        status.reachable().contains(id),
        Optional.ofNullable(contacts.raft().get(id)),
        Optional.ofNullable(contacts.link().get(id)),
        follower.map(GroupStatus.Follower::matchIndex),
        follower.filter(GroupStatus.Follower::isBehind).isPresent());
  }

  private static CompletableFuture<ClusterState> failing(CompletableFuture<ClusterState> done) {
    return done.exceptionallyCompose(
        failure -> CompletableFuture.failedFuture(translated(failure)));
  }

  private static Throwable translated(Throwable failure) {
    var cause = failure.getCause() == null ? failure : failure.getCause();
    return switch (cause) {
      case RaftGroupException.NotLeader e -> new StoreException.NotLeader(message(e));
      case RaftGroupException.Busy e -> new StoreException.NotLeader(message(e));
      case RaftGroupException.Refused e -> new StoreException.NotLeader(message(e));
      case RaftGroupException.OutcomeUnknown e -> new StoreException.OutcomeUnknown(message(e));
      default -> cause;
    };
  }

  private static String message(Throwable e) {
    return Failures.message(e);
  }
}
