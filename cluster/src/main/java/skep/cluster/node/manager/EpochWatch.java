package skep.cluster.node.manager;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import skep.cluster.api.Greeting;
import skep.cluster.api.ManagerAccess;
import skep.cluster.loop.EventLoop;
import skep.core.dispatch.EpochRule;
import skep.core.dispatch.EpochRule.Sighting;
import skep.core.history.OldSideWrites;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.model.KeptWrites;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.protocol.model.Epoch;
import skep.text.Hashes;

/// Looks for managers of other epochs, and does what [EpochRule] decides. On the recovered side, it
/// stores what the old side reports. Thread-safe.
public final class EpochWatch {
  private static final Duration ASK_EVERY = Duration.ofSeconds(2);
  private static final Duration ANNOUNCE_EVERY = Duration.ofSeconds(5);

  /// Announcements end after this time, because a lost host's address is eventually reassigned.
  private static final Duration ANNOUNCE_FOR = Duration.ofDays(7);

  /// Another swarm counts as gone after this silence.
  private static final Duration GONE_AFTER = Duration.ofSeconds(15);

  private final EventLoop loop;
  private final ManagerAccess manager;
  private final Peers peers;
  private final BiConsumer<Epoch, Optional<String>> onYield;

  /// Managers of other swarms, by node id.
  private final Map<String, Rival> rivals = new ConcurrentSkipListMap<>();

  private volatile Optional<Sighting> successor = Optional.empty();

  private record Rival(String address, long heardNanos) {}

  /// Sends greetings to other managers, including those that have removed this node.
  public interface Peers {
    CompletableFuture<Sighting> greet(String address, Greeting greeting);
  }

  /// @param onYield receives the newer epoch, with its manager's address if that is known
  public EpochWatch(
      EventLoop loop,
      ManagerAccess manager,
      Peers peers,
      BiConsumer<Epoch, Optional<String>> onYield) {
    this.loop = loop;
    this.manager = manager;
    this.peers = peers;
    this.onYield = onYield;
  }

  public void start() {
    loop.execute(this::check);
  }

  private void check() {
    loop.schedule(ASK_EVERY, this::check);
    var group = manager.group();
    for (var other : others()) {
      if (group.leader().isEmpty()
          || group.missing().stream().anyMatch(voter -> voter.id().equals(other.raftId()))) {
        var _ = greet(other.addr()).thenAcceptAsync(this::judge, loop);
      }
    }
    rivals.values().removeIf(it -> loop.nanoTime() - it.heardNanos() > GONE_AFTER.toNanos());
  }

  private void judge(Sighting met) {
    switch (EpochRule.reaction(manager.epoch(), manager.group(), manager.knownState(), met)) {
      case IGNORE -> {}
      case YIELD -> {
        successor = Optional.of(met);
        onYield.accept(met.epoch(), Optional.of(met.address()));
      }
      case TELL_LEADER -> {
        var _ = tellLeader(greeting(Optional.of(met), Optional.empty()));
      }
      case TWO_SWARMS -> noteRival(met.nodeId(), met.address(), met.epoch());
    }
  }

  /// A Raft frame or a request for this manager's report has named `epoch`.
  public void told(Epoch epoch) {
    if (EpochRule.yieldsToAny(manager.epoch(), manager.group().leaderless(), epoch)) {
      loop.execute(() -> onYield.accept(epoch, Optional.empty()));
    }
  }

  /// Handles the greeting of a node with a manager's certificate, and returns this manager's epoch.
  /// The sender's epoch never makes this manager yield, because a backup that is restored as a
  /// drill keeps sending greetings too.
  public CompletableFuture<Epoch> greeted(String nodeId, Greeting greeting) {
    var own = manager.epoch();
    noteRival(nodeId, greeting.address(), greeting.epoch());
    boolean isOfGroup =
        greeting.epoch().equals(own)
            && manager.knownState().node(nodeId).flatMap(manager.group()::member).isPresent();
    if (isOfGroup) {
      greeting.met().ifPresent(met -> loop.execute(() -> judge(met)));
    }
    if (greeting.held().isEmpty() || !(isOfGroup || greeting.epoch().isOlderThan(own))) {
      return CompletableFuture.completedFuture(own);
    }
    var held = greeting.held().get();
    var stored =
        isOfGroup || manager.group().isLeader()
            ? manager.submit(
                "writes-" + Hashes.sha256Hex(held.toString()), new ControlRequest.NoteWrites(held))
            : tellLeader(greeting(Optional.empty(), greeting.held()));
    return stored.thenApply(_ -> own);
  }

  /// Keeps greeting the former managers after a recovery or restore, so that they report two swarms
  /// if their side is still working.
  public void announce(Collection<String> addresses) {
    var end = loop.now().plus(ANNOUNCE_FOR);
    for (var address : addresses) {
      repeat(
          loop::schedule,
          () ->
              loop.now().isAfter(end)
                  || others().stream().anyMatch(it -> it.addr().equals(address)),
          () -> greet(address).thenAccept(met -> noteRival(met.nodeId(), address, met.epoch())));
    }
  }

  /// Tells this manager's group why it retires, and reports this side's writes to the recovered
  /// swarm. Completes when that swarm has stored the report, or after a week of trying.
  ///
  /// @param timer must outlast this manager and its loop
  public CompletableFuture<Void> farewell(BiConsumer<Duration, Runnable> timer) {
    var last = greeting(successor, Optional.empty());
    var held = OldSideWrites.held(manager.knownState(), manager.group(), loop.now());
    var done = new CompletableFuture<Void>();
    timer.accept(ANNOUNCE_FOR, () -> done.complete(null));
    for (var other : others()) {
      repeat(
          timer,
          done::isDone,
          () -> report(other.addr(), last, held).thenRun(() -> done.complete(null)));
    }
    return done;
  }

  /// Sends one request at a time, because a manager limits connections without a certificate.
  private CompletableFuture<Sighting> report(String address, Greeting last, List<KeptWrites> held) {
    var sent = peers.greet(address, last);
    for (var host : held) {
      var next = new Greeting(last.epoch(), last.address(), Optional.empty(), Optional.of(host));
      sent =
          sent.thenCompose(met ->
              met.epoch().isNewerThan(last.epoch())
                  ? peers.greet(address, next)
                  : CompletableFuture.failedFuture(ControlException.noLeader()));
    }
    return sent;
  }

  private static void repeat(
      BiConsumer<Duration, Runnable> timer,
      BooleanSupplier isOver,
      Supplier<CompletableFuture<?>> call) {
    if (!isOver.getAsBoolean()) {
      var _ = call.get();
      timer.accept(ANNOUNCE_EVERY, () -> repeat(timer, isOver, call));
    }
  }

  /// The addresses of the managers that run this swarm in another epoch.
  public List<String> rivals() {
    return rivals.values().stream().map(Rival::address).distinct().toList();
  }

  private void noteRival(String nodeId, String address, Epoch epoch) {
    if (EpochRule.isRival(manager.epoch(), epoch)) {
      rivals.put(nodeId, new Rival(address, loop.nanoTime()));
    }
  }

  private CompletableFuture<Sighting> greet(String address) {
    return peers.greet(address, greeting(Optional.empty(), Optional.empty()));
  }

  private CompletableFuture<Sighting> tellLeader(Greeting greeting) {
    return manager
        .group()
        .leader()
        .flatMap(this::addressOf)
        .map(address -> peers.greet(address, greeting))
        .orElseGet(() -> CompletableFuture.failedFuture(ControlException.noLeader()));
  }

  private Greeting greeting(Optional<Sighting> met, Optional<KeptWrites> held) {
    return new Greeting(manager.epoch(), addressOf(manager.group().self()).orElse(""), met, held);
  }

  private Optional<String> addressOf(String raftId) {
    return manager
        .knownState()
        .manager(raftId)
        .flatMap(Node::managerStatus)
        .map(ManagerStatus::addr);
  }

  List<ManagerStatus> others() {
    return manager.knownState().nodes().values().stream()
        .flatMap(node -> node.managerStatus().stream())
        .filter(status -> !status.raftId().equals(manager.group().self()))
        .toList();
  }
}
