package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import skep.cluster.raft.RaftTransport;

/// The Raft port of one node of a [RaftSwarm]. A manager's raft id is the name of its host.
final class RaftPort implements RaftTransport {
  private static final Duration HEARTBEAT = Duration.ofMillis(500);
  private static final Duration LINK_LIMIT = Duration.ofSeconds(2);

  private final RaftSwarm swarm;
  private final RaftNode node;
  private final Map<String, Instant> heardAt = new TreeMap<>();
  private Consumer<byte[]> receiver = _ -> {};

  RaftPort(RaftSwarm swarm, RaftNode node) {
    this.swarm = swarm;
    this.node = node;
  }

  /// Listens until the loop crashes.
  void open(SimLoop loop) {
    heardAt.clear();
    beat(loop);
  }

  private void beat(SimLoop loop) {
    swarm.managers().stream()
        .filter(other -> !other.equals(node) && node.canCall(other))
        .forEach(other -> heardAt.put(other.host.name, swarm.world.now()));
    loop.schedule(HEARTBEAT, () -> beat(loop));
  }

  @Override
  public void send(String targetId, byte[] message) {
    var target = swarm.node(targetId);
    swarm.world.schedule(
        swarm.cluster.network().latency(),
        () -> {
          if (node.canCall(target)) {
            target.port.heardAt.put(node.host.name, swarm.world.now());
            target.port.receiver.accept(message);
          }
        });
  }

  @Override
  public void receive(Consumer<byte[]> given) {
    receiver = given;
  }

  @Override
  public SortedSet<String> reachable() {
    var ages = contactAges();
    ages.values().removeIf(age -> age.compareTo(LINK_LIMIT) > 0);
    var ids = new TreeSet<>(ages.keySet());
    ids.add(node.host.name);
    return ids;
  }

  @Override
  public SortedMap<String, Duration> contactAges() {
    var ages = new TreeMap<String, Duration>();
    heardAt.forEach((id, at) -> ages.put(id, Duration.between(at, swarm.world.now())));
    return ages;
  }
}
