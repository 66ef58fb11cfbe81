package skep.cluster.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import skep.cluster.raft.LogStorage.CorruptLogException;
import skep.cluster.raft.RaftGroupConfig.RaftListener;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.cluster.raft.RaftGroupConfig.RaftTiming;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;

/// Managers, their disks and clients in one simulated world. {@link Nemesis} torments it.
final class RaftWorld {
  private static final Duration REPLACE_EVERY = Duration.ofMillis(500);

  private final SimScheduler world;
  private final SimNetwork network;
  private final Random random;
  private final SortedSet<String> founders = new TreeSet<>();
  private final SortedMap<String, Manager> managers = new TreeMap<>();
  private final History history = new History();
  private final int snapshotEvery;
  private final int clientPauseMillis;
  private Consumer<Manager> onChange = _ -> {};
  private long nextCommand;
  private int nextId;
  private boolean isQuiet;
  private int lostLogs;

  RaftWorld(SimScheduler world, int founderCount) {
    this.world = world;
    this.network = new SimNetwork(world);
    this.random = world.random("clients");
    this.snapshotEvery = 10 + random.nextInt(60);
    this.clientPauseMillis = List.of(10, 60, 300).get(random.nextInt(3));
    for (int i = 0; i < founderCount; i++) {
      founders.add(newId());
    }
    founders.forEach(id -> managers.put(id, new Manager(id)));
    managers.values().forEach(Manager::start);
    clientStep();
  }

  SimNetwork network() {
    return network;
  }

  /// Called for each manager that sees another leader, term or membership.
  void onChange(Consumer<Manager> listener) {
    onChange = listener;
  }

  /// How many managers found their log to be damaged.
  int lostLogs() {
    return lostLogs;
  }

  History history() {
    return history;
  }

  List<Manager> managers() {
    return List.copyOf(managers.values());
  }

  /// The running manager that believes to lead in the latest term.
  Optional<Manager> leader() {
    return managers.values().stream()
        .filter(m -> m.isRunning() && m.status().isLeader())
        .max((a, b) -> Long.compare(a.status().term(), b.status().term()));
  }

  /// A new manager with an empty disk, started but not added to the group.
  Manager join() {
    var manager = new Manager(newId());
    managers.put(manager.id, manager);
    manager.start();
    return manager;
  }

  void forget(Manager manager) {
    manager.crash();
    managers.remove(manager.id);
  }

  /// Whether all managers know the same voters. While that changes, a voter may not know yet that
  /// it is one; if then another is lost for good, nobody may be left who can be elected.
  boolean isAgreedOnVoters() {
    return managers.values().stream()
            .filter(manager -> !manager.isLost)
            .map(Manager::voters)
            .distinct()
            .count()
        == 1;
  }

  /// Whether every list of voters that any manager knows has a majority of undamaged disks, also
  /// without that of `manager`.
  boolean maySpareDiskOf(Manager manager) {
    return managers.values().stream()
        .map(Manager::voters)
        .allMatch(voters -> {
          long whole =
              voters.stream()
                  .filter(id -> !id.equals(manager.id))
                  .filter(id -> managers.containsKey(id) && !managers.get(id).isDamaged)
                  .count();
          return 2 * whole > voters.size();
        });
  }

  /// A manager that has lost its log never votes again. As a node does, it has the group let go of
  /// its raft id and comes back under a new one.
  private void replace(Manager lost) {
    if (!managers.containsKey(lost.id)) {
      return;
    }
    leader()
        .ifPresent(leader -> {
          var _ =
              leader
                  .group()
                  .remove(lost.id)
                  .thenRun(() -> world.schedule(Duration.ZERO, () -> replaced(lost)));
        });
    world.schedule(REPLACE_EVERY, () -> replace(lost));
  }

  private void replaced(Manager lost) {
    if (managers.remove(lost.id, lost)) {
      admit(join(), false);
    }
  }

  /// Adds it once only: if it was removed meanwhile, its id must not come back.
  private void admit(Manager joined, boolean isAdded) {
    var leader = leader();
    if (!managers.containsKey(joined.id)
        || leader.filter(known -> known.status().voters().contains(joined.id)).isPresent()) {
      return;
    }
    leader.ifPresent(known -> {
      if (known.status().learners().contains(joined.id)) {
        var _ = known.group().promote(joined.id);
      } else if (!isAdded) {
        var _ = known.group().addLearner(joined.id);
      }
    });
    world.schedule(REPLACE_EVERY, () -> admit(joined, isAdded || leader.isPresent()));
  }

  /// No more load.
  void quiet() {
    isQuiet = true;
  }

  /// For failures: what each manager believes.
  @Override
  public String toString() {
    var text = new StringBuilder();
    for (var manager : managers.values()) {
      text.append("\n  ")
          .append(manager.id)
          .append(' ')
          .append(
              manager.instance.map(instance -> instance.group.status().toString()).orElse("down"));
    }
    return text.toString();
  }

  private String newId() {
    return "n" + ++nextId;
  }

  private void clientStep() {
    if (isQuiet) {
      return;
    }
    var running = managers.values().stream().filter(Manager::isRunning).toList();
    if (!running.isEmpty()) {
      var manager = running.get(random.nextInt(running.size()));
      // Prefer the leader, or few requests would reach it in a group of five.
      var target = random.nextInt(4) == 0 ? manager : leader().orElse(manager);
      if (random.nextInt(5) == 0) {
        target.read();
      } else {
        target.write();
      }
    }
    world.schedule(Duration.ofMillis(random.nextInt(clientPauseMillis)), this::clientStep);
  }

  /// One manager across its restarts: the disk stays, the process comes and goes.
  final class Manager implements RaftListener {
    final String id;
    final SimDisk disk = new SimDisk();
    private Optional<Instance> instance = Optional.empty();
    private int starts;

    /// According to its log when it last ran.
    private SortedSet<String> voters = new TreeSet<>();

    /// Whether its log was there and in use.
    private boolean hasLog;

    /// From the damage to the start that finds the log to be whole.
    private boolean isDamaged;

    /// The log is not what was acknowledged, and is never used again.
    private boolean isLost;

    /// Of the last entry when the disk was last forced.
    private long durableIndex;

    private record Instance(SimLoop loop, RaftGroup group, RaftLog log, History.Machine machine) {}

    private Manager(String id) {
      this.id = id;
    }

    boolean isRunning() {
      return instance.isPresent();
    }

    GroupStatus status() {
      return running().group.status();
    }

    RaftGroup group() {
      return running().group;
    }

    History.Machine machine() {
      return running().machine;
    }

    SimLoop loop() {
      return running().loop;
    }

    private Instance running() {
      return instance.orElseThrow();
    }

    void start() {
      if (isRunning() || isLost) {
        return;
      }
      try {
        var log = RaftLog.open(disk);
        if (hasLog) {
          log.requireHistory();
        }
        isDamaged = false;
        start(log);
      } catch (CorruptLogException e) {
        if (!isDamaged) {
          throw new AssertionError(id + " takes a power cut for damage", e);
        }
        isLost = true;
        lostLogs++;
        replace(this);
      } catch (IOException e) {
        // It is started again when there is space.
        if (!disk.isFull()) {
          throw new UncheckedIOException(e);
        }
      }
    }

    private void start(RaftLog log) {
      var loop = world.process(id);
      var machine = history.new Machine(id);
      var config = new RaftGroupConfig(id, founders, RaftTiming.DEFAULT, snapshotEvery);
      durableIndex = log.state().lastIndex();
      disk.onForce(() -> durableIndex = log.state().lastIndex());
      var group =
          RaftGroup.start(
              config,
              new RaftPorts(
                  loop,
                  new HonestTransport(id, disk, network.transport(id)),
                  log,
                  machine,
                  this,
                  world.random(id + "/" + ++starts)));
      instance = Optional.of(new Instance(loop, group, log, machine));
    }

    /// A learner may be about to get a vote, and then be needed.
    boolean isVoter() {
      return voters().contains(id);
    }

    /// By the last list in its log, committed or not.
    private SortedSet<String> voters() {
      instance
          .flatMap(running -> running.log.state().members())
          .ifPresent(view -> {
            voters = new TreeSet<>();
            view.getVotingMembers().forEach(member -> voters.add(ModelCodec.idOf(member)));
          });
      return voters;
    }

    /// Damages the disk of a manager that has lost its power.
    void damage() {
      boolean isSettled = isRunning() && running().log.isSettled;
      crash();
      disk.damage(random, isSettled);
      isDamaged = true;
    }

    void crash() {
      instance.ifPresent(running -> {
        network.disconnect(id);
        world.crash(running.loop);
        voters();
        disk.crash(random);
        hasLog |= running.log.isInitialized();
      });
      instance = Optional.empty();
    }

    void write() {
      long command = ++nextCommand;
      long begunAt = history.now();
      var done = group().propose(ByteBuffer.allocate(Long.BYTES).putLong(command).array());
      var _ =
          done.thenAccept(
                  applied -> {
                    history.acknowledge(applied.index(), command, begunAt);
                    isOnEnoughDisks(applied.index());
                    if (ByteBuffer.wrap(applied.result()).getLong() != command) {
                      throw new AssertionError("the answer is another write's");
                    }
                  })
              .whenComplete((_, error) -> rethrowBroken(error));
    }

    /// On more than half of the voters' disks. A manager that is down may have it too.
    private void isOnEnoughDisks(long index) {
      var voters = status().voters();
      long without =
          managers.values().stream()
              .filter(other -> voters.contains(other.id))
              .filter(other -> other.isRunning() && !other.disk.isFull() && !other.has(index))
              .count();
      if (2 * without >= voters.size()) {
        throw new AssertionError(
            "write %d acknowledged, %d of %s do not have it".formatted(index, without, voters));
      }
    }

    private boolean has(long index) {
      return Math.min(durableIndex, running().log.state().lastIndex()) >= index;
    }

    void read() {
      long begunAt = history.now();
      var machine = machine();
      var _ =
          group()
              .readBarrier()
              .thenRun(() -> history.read(machine.applied(), begunAt))
              .whenComplete((_, error) -> rethrowBroken(error));
    }

    /// A future would swallow a violated invariant, so it is raised as an event.
    private void rethrowBroken(@Nullable Throwable error) {
      if (error instanceof AssertionError broken) {
        world.schedule(
            Duration.ZERO,
            () -> {
              throw broken;
            });
      } else if (error instanceof CompletionException wrapper) {
        rethrowBroken(wrapper.getCause());
      }
    }

    @Override
    public void changed(GroupStatus status) {
      if (status.isLeader()) {
        try {
          history.leads(id, status.term(), status.lastLogIndex());
        } catch (AssertionError broken) {
          // MicroRaft swallows what its report listener throws
          rethrowBroken(broken);
        }
      }
      onChange.accept(this);
    }

    /// The disk is full: the process ends, and is started again by the nemesis.
    @Override
    public void failed(Throwable cause) {
      world.schedule(Duration.ZERO, this::crash);
    }

    @Override
    public void removed() {
      world.schedule(Duration.ZERO, () -> forget(this));
    }
  }

  /// All members of the group, as the leader sees it, have applied the same.
  boolean isSettled() {
    var leader = leader();
    if (leader.isEmpty()) {
      return false;
    }
    var members = new ArrayList<>(leader.get().status().voters());
    members.addAll(leader.get().status().learners());
    long applied = leader.get().machine().applied();
    return applied >= history.now()
        && members.stream()
            .allMatch(id ->
                managers.containsKey(id)
                    && managers.get(id).isRunning()
                    && managers.get(id).machine().applied() == applied);
  }
}
