package skep.cluster.raft;

import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.RaftRole;
import io.microraft.exception.IndeterminateStateException;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.InstallSnapshotRequest;
import io.microraft.model.message.RaftMessage;
import io.microraft.report.RaftNodeReportListener;
import io.microraft.statemachine.StateMachine;
import io.microraft.transport.Transport;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.cluster.raft.WireReader.MalformedException;
import skep.text.Failures;

/// Runs MicroRaft on skep's ports. Defects of MicroRaft are fixed in `patched/microraft`; this
/// class handles the rest. After a failed write, this core closes itself ({@link #close}). Sending
/// must not block, and messages have no wire format ({@link RaftTransport}, {@link MessageCodec}).
/// MicroRaft logs details as INFO ({@link RaftLogging}). A candidate that times out requests votes
/// again without a pre-vote, so a manager that was cut off causes an election when it returns; that
/// is harmless.
///
/// Loop thread only, except for {@link #receive} and {@link #contactAges}.
final class RaftCore implements Transport {
  private static final System.Logger LOG = System.getLogger(RaftCore.class.getName());

  /// Further messages are dropped; Raft sends them again.
  private static final int MAX_QUEUED_MESSAGES = 10_000;

  /// MicroRaft keeps the log since the last snapshot in memory, and limits entries, not bytes.
  private static final long LOG_BYTES_MAX = 24 << 20;

  private static final int MAX_ENTRIES_PER_MESSAGE = 1000;
  private static final int MAX_PENDING_ENTRIES = 5000;

  private final RaftPorts ports;
  private final LoopExecutor executor;
  private final TickClock clock;
  private final AdaptiveTimeouts timeouts;
  private final EpochFilter epochFilter;
  private final DiskPause pause;
  private final RaftNodeImpl node;
  private final AtomicInteger queued = new AtomicInteger();
  private volatile boolean hasCaughtUp;

  /// When a message of each other manager was last handled, by raft id; monotonic.
  private final ConcurrentMap<String, Long> lastContactNanos = new ConcurrentHashMap<>();

  RaftCore(
      RaftGroupConfig config, RaftPorts ports, TickClock clock, RaftNodeReportListener listener) {
    this.ports = ports;
    this.clock = clock;
    this.timeouts = new AdaptiveTimeouts(config.timing());
    this.executor = new LoopExecutor(ports.loop(), config.timing().tick(), timeouts);
    this.epochFilter = new EpochFilter(ports.log().epoch(), ports);
    this.pause = new DiskPause(ports, clock, config.timing().tick());
    var builder =
        RaftNode.newBuilder()
            .setGroupId(MessageCodec.GROUP)
            .setConfig(microRaftConfig(config))
            .setClock(clock)
            .setRandom(new GivenRandom(ports.random()))
            .setExecutor(executor)
            .setTransport(this)
            .setStore(ports.log())
            .setModelFactory(ModelCodec.MODELS)
            .setStateMachine(
                new Machine(ports, this::takeSnapshot, () -> pause(DiskPause.SNAPSHOT_MAX)))
            .setRaftNodeReportListener(listener);
    ports
        .log()
        .state()
        .restored()
        .ifPresentOrElse(
            builder::setRestoredState,
            () -> {
              var founders = ModelCodec.members(config.initialMembers());
              builder
                  .setLocalEndpoint(new MemberId(config.self()))
                  .setInitialGroupMembers(founders, founders);
            });
    this.node = (RaftNodeImpl) builder.build();
    ports.log().beforeRewrite(() -> pause(DiskPause.SNAPSHOT_MAX));
    ports.log().beforeWrite(() -> pause(DiskPause.WRITE_MAX));
  }

  private void pause(Duration limit) {
    pause.begin(node.state().term(), node.state().role() == RaftRole.LEADER, limit);
  }

  RaftNodeImpl node() {
    return node;
  }

  /// @param onFailure called with the reason if this manager cannot start
  void start(Consumer<Throwable> onFailure) {
    inline(() -> {
      var _ =
          node.start()
              .whenComplete((_, error) -> {
                // A failed log has closed this core, and is reported separately.
                if (error != null && !isClosed()) {
                  onFailure.accept(error);
                }
              });
    });
  }

  void terminate() {
    inline(() -> {
      var _ = node.terminate();
    });
  }

  /// Runs `work`, and MicroRaft's tasks at once; see {@link LoopExecutor#inline}.
  void inline(Runnable work) {
    executor.inline(work);
  }

  boolean isClosed() {
    return executor.isClosed();
  }

  /// After this, nothing of MicroRaft runs and nothing is sent, not even in the current task. So no
  /// entry is acknowledged after a failed write.
  void close() {
    executor.close();
  }

  /// Accepts a message from the transport, on any thread.
  void receive(byte[] bytes) {
    RaftMessage message;
    try {
      var admitted = epochFilter.admitted(bytes);
      if (admitted.isEmpty()) {
        return;
      }
      message = MessageCodec.decode(admitted.get());
    } catch (MalformedException e) {
      LOG.log(Level.WARNING, "dropped a message of another manager: {0}", e.getMessage());
      return;
    }
    if (pause.isActive()) {
      // Otherwise the status would call the sender unreachable while the disk is slow.
      lastContactNanos.put(ModelCodec.idOf(message.getSender()), ports.loop().nanoTime());
    }
    if (queued.incrementAndGet() > MAX_QUEUED_MESSAGES) {
      queued.decrementAndGet();
      return;
    }
    ports
        .loop()
        .execute(() -> {
          queued.decrementAndGet();
          executor.inline(() -> handle(message));
        });
  }

  /// Time since the last message of each other manager. Any thread.
  SortedMap<String, Duration> contactAges() {
    var ages = new TreeMap<String, Duration>();
    long now = ports.loop().nanoTime();
    lastContactNanos.forEach((id, at) -> ages.put(id, Duration.ofNanos(Math.max(0, now - at))));
    return ages;
  }

  private void handle(RaftMessage message) {
    var sender = ModelCodec.idOf(message.getSender());
    long now = ports.loop().nanoTime();
    lastContactNanos.put(sender, now);
    if (message instanceof AppendEntriesRequest
        || message instanceof AppendEntriesSuccessResponse) {
      boolean isGivenUp = node.state().leader() == null || node.state().term() > message.getTerm();
      timeouts.recordContact(sender, message.getTerm(), isGivenUp, now);
    }
    clock.slowDown(timeouts.slowdown(now));
    node.handle(message);
    if (message.getTerm() == node.state().term()) {
      if (message instanceof AppendEntriesRequest request) {
        hasCaughtUp = hasCommitted(request);
      } else if (message instanceof InstallSnapshotRequest) {
        hasCaughtUp = false;
      }
    }
    if (node.state().leader() != null) {
      timeouts.leaderKnown();
    }
  }

  /// A new leader knows what is committed only once it has committed an entry of its own term.
  private boolean hasCommitted(AppendEntriesRequest request) {
    var log = node.state().log();
    long index = node.state().commitIndex();
    var entry = index == log.snapshotIndex() ? log.snapshotEntry() : log.getLogEntry(index);
    return index >= request.getCommitIndex() && entry.getTerm() == request.getTerm();
  }

  /// See [RaftGroup#hasCaughtUp]. Any thread.
  boolean hasCaughtUp() {
    return hasCaughtUp;
  }

  @Override
  public void send(RaftEndpoint target, RaftMessage message) {
    if (!executor.isClosed()) {
      var bytes = epochFilter.outgoing(MessageCodec.encode(message));
      pause.sent(ModelCodec.idOf(target), message, bytes);
      ports.transport().send(ModelCodec.idOf(target), bytes);
    }
  }

  /// Only called when followers send snapshots, which is disabled: they would send chunks that the
  /// leader has already dropped.
  @Override
  public boolean isReachable(RaftEndpoint endpoint) {
    return true;
  }

  private static RaftConfig microRaftConfig(RaftGroupConfig config) {
    return RaftConfig.newBuilder()
        .setLeaderHeartbeatPeriodSecs(1)
        .setLeaderHeartbeatTimeoutSecs(config.timing().ticksToSilence())
        .setLeaderElectionTimeoutMillis(config.timing().electionTimeout().toMillis())
        .setAppendEntriesRequestBatchSize(MAX_ENTRIES_PER_MESSAGE)
        .setMaxPendingLogEntryCount(MAX_PENDING_ENTRIES)
        .setCommitCountToTakeSnapshot(config.snapshotEvery())
        .setTransferSnapshotsFromFollowersEnabled(false)
        .setRaftNodeReportPublishPeriodSecs(1)
        .build();
  }

  /// Called after the current entry was applied.
  private void takeSnapshot() {
    ports
        .loop()
        .execute(() ->
            inline(() -> {
              var _ = node.takeSnapshot();
            }));
  }

  /// A linearizable read without content: only its completion matters.
  enum ReadBarrier {
    INSTANCE
  }

  private static final class Machine implements StateMachine {
    private static final byte[] NOTHING = new byte[0];
    private final RaftPorts ports;
    private final Runnable onLongLog;
    private final Runnable beforeSnapshot;
    private long bytesSinceSnapshot;
    private boolean isBroken;

    Machine(RaftPorts ports, Runnable onLongLog, Runnable beforeSnapshot) {
      this.beforeSnapshot = beforeSnapshot;
      this.ports = ports;
      this.onLongLog = onLongLog;
    }

    @Override
    public Object runOperation(long index, Object operation) {
      return switch (operation) {
        case byte[] command -> {
          var result = read(index, () -> ports.machine().apply(index, command));
          ports.listener().applied(index);
          bytesSinceSnapshot += command.length;
          if (bytesSinceSnapshot > LOG_BYTES_MAX) {
            bytesSinceSnapshot = 0;
            onLongLog.run();
          }
          yield result;
        }
        case ModelCodec.NewTerm _ -> {
          ports.listener().applied(index);
          yield NOTHING;
        }
        case ReadBarrier _ -> NOTHING;
        default -> throw new IllegalStateException("entry with " + operation);
      };
    }

    /// A snapshot has at least one chunk, because MicroRaft stores the members in the chunks.
    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
      bytesSinceSnapshot = 0;
      beforeSnapshot.run();
      var taken = ports.machine().snapshot();
      if (taken.isEmpty()) {
        chunks.accept(NOTHING);
      }
      taken.forEach(chunks);
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {
      var bytes = RaftLog.contentOf(chunks.stream().map(byte[].class::cast).toList());
      var _ =
          read(
              index,
              () -> {
                ports.machine().install(index, bytes);
                return NOTHING;
              });
      ports.listener().applied(index);
    }

    /// MicroRaft would log this exception, count the entry as applied and continue. So a failed
    /// state machine stops this manager like a failed disk, and nothing more is applied.
    private byte[] read(long index, Supplier<byte[]> work) {
      if (isBroken) {
        throw new IndeterminateStateException();
      }
      try {
        return work.get();
      } catch (RuntimeException e) {
        isBroken = true;
        ports
            .log()
            .fail(
                new IOException(
                    "entry %d cannot be read: %s".formatted(index, Failures.message(e)), e));
        throw new IndeterminateStateException();
      }
    }

    @Override
    public Object getNewTermOperation() {
      return ModelCodec.NewTerm.INSTANCE;
    }
  }

  /// MicroRaft requires java.util.Random.
  private static final class GivenRandom extends Random {
    private static final long serialVersionUID = 1L;
    private final transient RandomGenerator source;

    GivenRandom(RandomGenerator source) {
      super(0);
      this.source = source;
    }

    @Override
    protected int next(int bits) {
      return source.nextInt() >>> (Integer.SIZE - bits);
    }
  }

  /// Log levels of the libraries below. MicroRaft reports at INFO and WARNING, in many lines, what
  /// {@link RaftGroupConfig.RaftListener} reports in one, and JGroups logs every broken connection
  /// as SEVERE.
  static final class RaftLogging {
    /// Kept in a field, because java.util.logging forgets the level of an unreferenced logger.
    private static final List<Logger> LIBRARIES =
        List.of(
            Logger.getLogger("io.microraft"),
            Logger.getLogger("org.jgroups"),
            Logger.getLogger(AuthenticatedTcp.class.getName()));

    private RaftLogging() {}

    /// Errors of MicroRaft are logged, because they are bugs. A level set by the operator is kept.
    static void quieten() {
      for (var library : LIBRARIES) {
        if (library.getLevel() == null) {
          library.setLevel(
              library.getName().equals("io.microraft")
                  ? java.util.logging.Level.SEVERE
                  : java.util.logging.Level.OFF);
        }
      }
    }
  }
}
