package skep.cluster.dispatcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.OverlayNetworks;
import skep.cluster.session.SessionCodec;
import skep.cluster.session.SessionLink;
import skep.core.overlay.table.OverlayTable;
import skep.core.reconcile.World;
import skep.model.Task.TaskState;

/// Prints how long a task that fails takes to leave the tables of all nodes, in a swarm of 100
/// nodes, 100 networks and 50 services in each: the leader's part, the messages, and the nodes'
/// part, one node after the other. Without the network between them.
@Tag("slow")
@Tag("long")
final class OverlayPublisherBenchmark {
  private static final int NODES = 100;
  private static final int NETWORKS = 100;
  private static final int SERVICES = 50;
  private static final int CHANGES = 99;

  private final OverlayPublisher publisher = new OverlayPublisher();
  private final World world = new World();

  @Test
  void a_change_reaches_every_node() {
    world.nodes(IntStream.range(0, NODES).mapToObj(i -> "n" + i).toArray(String[]::new));
    for (int network = 0; network < NETWORKS; network++) {
      world.network("net" + network, "10.0.%d.0/24".formatted(network), false);
      for (int service = 0; service < SERVICES; service++) {
        world.service(World.in("net" + network, "s%d-%d".formatted(network, service), 1));
      }
    }
    world.run();
    world.onCommit(publisher::applied);
    publisher.restart(world.state());
    var nodes = world.state().nodes().keySet().stream().map(NodeSide::new).toList();
    nodes.forEach(node -> publisher.opened(node, world.state()));

    var millis = new ArrayList<Double>();
    for (int i = 0; i < CHANGES; i++) {
      var service = "s%d-%d".formatted(i % NETWORKS, i % SERVICES);
      var task = world.state().tasksOfService(service).firstKey();
      world.report(task, TaskState.FAILED, "killed");
      int before = nodes.stream().mapToInt(node -> node.received).sum();
      long begun = System.nanoTime();
      publisher.flush(world.state());
      millis.add((System.nanoTime() - begun) / 1e6);
      assertThat(nodes.stream().mapToInt(node -> node.received).sum()).isGreaterThan(before);
    }

    double first = millis.getFirst();
    millis.sort(null);
    double median = millis.get(CHANGES / 2);
    System.out.printf(
        "a change reaches its nodes in %.1f ms (median of %d), %.1f ms at first, %.1f ms at most%n",
        median, CHANGES, first, millis.getLast());
  }

  /// A node that reads its messages and keeps its table.
  private static final class NodeSide implements SessionLink {
    private final String id;
    private OverlayTable table = OverlayTable.EMPTY;
    private int received;

    NodeSide(String id) {
      this.id = id;
    }

    @Override
    public String peerNodeId() {
      return id;
    }

    @Override
    public String peerAddress() {
      return "10.0.0.1";
    }

    @Override
    public void send(AgentMessage message) {
      var json = SessionCodec.encode(message).getBytes(UTF_8);
      if (SessionCodec.decode(json) instanceof OverlayNetworks(var change)) {
        table = change.applyTo(table);
        received++;
      }
    }

    @Override
    public void close() {}
  }
}
