package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Seeds;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.sim.SimCluster.Host;
import skep.core.requests.ControlRequest;
import skep.core.volumes.CopyFacts;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription;
import skep.model.ServiceSpec;
import skep.model.StandbyPolicy;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.VolumeSpec;

/// A disk snapshot of a volume's home is started as another host. A service keeps raising a counter
/// in the volume, and a standby copy of it is on `h5`.
class HostCopySimulationTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String NODE = SimCluster.nodeId("h4");
  private static final String SERVICE =
      """
      {"Name":"db","TaskTemplate":{
        "ContainerSpec":{"Image":"web","Mounts":[{"Source":"rows","Target":"/rows"}]},
        "RestartPolicy":{"Delay":1000000},
        "Placement":{"Constraints":["node.role==worker"]}}}
      """;

  /// A swarm whose service runs on `original`, and a host that is off and has a snapshot of its
  /// disk.
  private static final class Site {
    final SimScheduler world;
    final SimCluster cluster;
    final Host original;
    final Host copy;
    private int requests;

    Site(long seed) {
      world = new SimScheduler(seed);
      cluster = new SimCluster(world, 5);
      original = host("h4");
      copy = cluster.new Host("h6", false);
      await(
          "all nodes",
          () ->
              cluster.committed().nodes().values().stream()
                  .allMatch(node -> node.status().state() == NodeState.READY));
      cluster.hosts().put(copy.name, copy);
      ask(new ControlRequest.CreateVolume("rows", VolumeSpec.NONE, Optional.of(NODE)));
      ask(new ControlRequest.CreateService(ModelJson.read(ServiceSpec.class, SERVICE)));
      keepWriting();
      awaitOnlyOn(original);
      var labels = new TreeMap<>(Map.of(StandbyPolicy.INTERVAL_LABEL, "10s"));
      ask(new ControlRequest.UpdateVolume("rows", labels, List.of()));
      await("a standby copy", () -> standbyRows() > 0);

      copy.engine.disk.putAll(original.engine.disk);
      copy.engine.all().putAll(original.engine.all());
      copy.engine.hostDied();
      copy.content.putAll(original.content);
      cluster.network().certify(copy.name, original.name);
      world.runFor(Duration.ofSeconds(2));
    }

    private void keepWriting() {
      running().forEach(host -> host.content.merge("rows", 1L, Long::sum));
      world.schedule(Duration.ofMillis(300), this::keepWriting);
    }

    long standbyRows() {
      return host("h5").copyStore.values().stream()
          .mapToLong(whole -> whole.getOrDefault("rows", 0L))
          .max()
          .orElse(0);
    }

    /// The host of each running container.
    List<Host> running() {
      var hosts = Stream.<Host>builder();
      List.of(original, copy)
          .forEach(host -> host.engine.forEachRunning((_, _) -> hosts.add(host)));
      return hosts.build().toList();
    }

    /// The standby copy is newer than the disk of `host`, on which no container may start.
    void runUntilItWaits(Host host) {
      await(
          "the wait",
          () -> {
            assertThat(running()).doesNotContain(host);
            return facts().volumes().newer().wentBack("rows", home());
          });
    }

    void startCopy() {
      copy.start();
      await("the refusal", () -> status().copies().equals(List.of(copy.name)));
    }

    /// Runs for a while, in which `refused` must neither become the node nor run its task.
    void runWithout(Host refused, Duration time) {
      boolean hasTakenOver =
          world.runUntil(
              () ->
                  running().contains(refused)
                      || status().addr().equals(refused.name)
                      || refused.session() instanceof SessionState.Connected,
              time);
      assertThat(hasTakenOver).as("%s has taken over; %s", refused.name, status()).isFalse();
    }

    /// `skep swarm leave --force`, which removes the containers, and `skep swarm join`.
    void joinAsNewNode(Host host, String name) {
      host.die(false);
      host.engine.all().clear();
      cluster.network().certify(host.name, name);
      var first = cluster.committed().node(NODE).orElseThrow();
      ask(
          new ControlRequest.AddNode(
              first
                  .withId(SimCluster.nodeId(name))
                  .withCreatedAt(world.now())
                  .withDescription(NodeDescription.UNKNOWN)
                  .withStatus(new NodeStatus(NodeState.UNKNOWN, "", host.name))));
      host.start();
      await("the new node", () -> facts().volumes().copy("node-" + name, "rows").isPresent());
    }

    void awaitOnlyOn(Host host) {
      await(
          "the service on " + host.name,
          () -> running().equals(List.of(host)) && home().state() == HomeState.MARKED);
    }

    /// The simulated group may lose its leader, and then the request is repeated under its id.
    void ask(ControlRequest request) {
      var id = "request " + ++requests;
      for (int attempt = 1; ; attempt++) {
        var response = leader().manager().orElseThrow().leader().submit(id, request);
        await("a response to " + request, response::isDone);
        if (!response.isCompletedExceptionally() || attempt == 5) {
          assertThat(response).isCompleted();
          return;
        }
        world.runFor(Duration.ofSeconds(1));
      }
    }

    void await(String what, BooleanSupplier condition) {
      assertThat(world.runUntil(condition, TIMEOUT))
          .as(() -> what + ClusterRun.lines(cluster.committed().tasks().values()))
          .isTrue();
    }

    NodeStatus status() {
      return cluster.committed().node(NODE).map(Node::status).orElseThrow();
    }

    Home home() {
      return facts().volumes().homes("rows").getFirst();
    }

    CopyFacts facts() {
      return new CopyFacts(cluster.committed());
    }

    Host host(String name) {
      return Objects.requireNonNull(cluster.hosts().get(name));
    }

    Host leader() {
      await("a leader", () -> cluster.group().leader().isPresent());
      return host(cluster.group().leader().orElseThrow());
    }
  }

  @Test
  void a_copy_gets_neither_the_node_nor_its_task_and_keeps_its_data() {
    var site = new Site(1);
    var containers = List.copyOf(site.original.engine.all().keySet());
    long snapshot = site.copy.content.getOrDefault("rows", 0L);

    site.copy.start();
    site.runWithout(site.copy, Duration.ofSeconds(40));

    assertThat(site.running()).containsExactly(site.original);
    assertThat(site.original.engine.all()).containsOnlyKeys(containers);
    assertThat(site.copy.engine.all()).containsOnlyKeys(containers);
    assertThat(site.copy.content).containsEntry("rows", snapshot);
    assertThat(site.standbyRows()).isGreaterThan(snapshot);
    assertThat(site.status().copies()).containsExactly("h6");
  }

  @Test
  void a_copy_that_has_joined_as_a_new_node_has_older_data_than_the_home() {
    var site = new Site(1);
    site.startCopy();
    site.awaitOnlyOn(site.original);
    site.original.die(true);
    site.await("the home is down", () -> site.status().state() == NodeState.DOWN);

    site.joinAsNewNode(site.copy, "new");

    site.await("the end of the problem", () -> site.status().copies().isEmpty());
    assertThat(site.facts().volumes().marker("node-new", "rows").orElseThrow().generation())
        .isLessThan(site.home().marker().generation());
    assertThat(site.running()).isEmpty();
    site.original.start();
    site.awaitOnlyOn(site.original);
  }

  @Test
  void a_copy_that_is_switched_off_is_forgotten() {
    var site = new Site(1);
    site.startCopy();

    site.copy.die(true);

    site.await("the end of the problem", () -> site.status().copies().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_original_that_returns_too_late_is_refused_and_the_operator_chooses(boolean isChosen) {
    var site = new Site(1);
    Stream.of("h1", "h2", "h3").forEach(manager -> site.cluster.network().cut("h4", manager));
    site.copy.start();
    site.runUntilItWaits(site.copy);
    site.ask(new ControlRequest.SetVolumeHome("rows", NODE, Optional.empty(), false));
    site.await("the copy's task", () -> site.running().contains(site.copy));
    var containers = List.copyOf(site.original.engine.all().keySet());

    site.cluster.network().healAll();

    site.await("the refusal", () -> site.status().copies().equals(List.of("h4")));
    site.awaitOnlyOn(site.copy);
    long kept = site.original.content.getOrDefault("rows", 0L);
    site.runWithout(site.original, Duration.ofSeconds(30));
    assertThat(site.original.engine.all()).containsOnlyKeys(containers);

    site.joinAsNewNode(site.original, "new");
    site.await("the end of the problem", () -> site.status().copies().isEmpty());
    assertThat(site.original.content).containsEntry("rows", kept);
    if (isChosen) {
      site.ask(new ControlRequest.SetVolumeHome("rows", "node-new", Optional.empty(), false));
    }
    site.awaitOnlyOn(isChosen ? site.original : site.copy);
    assertThat(site.copy.engine.disk).containsKey("rows");
  }

  static LongStream seeds() {
    return Seeds.from(1, 5);
  }

  /// The copy is a snapshot with memory, so its container runs at first.
  @ParameterizedTest
  @MethodSource("seeds")
  void no_fault_lets_a_copy_run_the_task_once_it_has_reached_a_leader(long seed) {
    var site = new Site(seed);
    var random = site.world.random("faults");
    site.copy.engine.all().putAll(site.original.engine.all());
    site.startCopy();
    site.awaitOnlyOn(site.original);

    for (int round = 0; round < 8; round++) {
      var victim = List.of(site.original, site.copy, site.leader()).get(random.nextInt(3));
      boolean isCut = random.nextInt(3) == 0;
      if (isCut) {
        site.cluster.hosts().keySet().stream()
            .filter(other -> !other.equals(victim.name))
            .forEach(other -> site.cluster.network().cut(victim.name, other));
      } else {
        victim.die(random.nextBoolean());
      }
      site.runWithout(site.copy, Duration.ofSeconds(1 + random.nextInt(25)));
      site.cluster.network().healAll();
      victim.start();
      site.runWithout(site.copy, Duration.ofSeconds(10));
    }

    site.awaitOnlyOn(site.original);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void a_copy_that_reaches_a_new_leader_first_is_not_accepted(long seed) {
    var site = new Site(seed);

    site.original.pause(Duration.ofSeconds(3));
    site.leader().die(false);
    site.copy.start();

    site.runWithout(site.copy, Duration.ofSeconds(20));
    assertThat(site.running()).containsExactly(site.original);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void power_cuts_during_rounds_never_look_like_a_snapshot(long seed) {
    var site = new Site(seed);
    var random = site.world.random("faults");
    for (int cut = 0; cut < 12; cut++) {
      site.await(
          "a round",
          () -> site.facts().standbys().stream().anyMatch(it -> !it.roundId().isEmpty()));
      site.world.runFor(Duration.ofMillis(random.nextInt(3_000)));
      var victim = List.of(site.original, site.host("h5"), site.leader()).get(cut % 3);
      victim.die(true);
      victim.start();
      assertThat(
              site.world.runUntil(
                  () -> site.facts().volumes().newer().wentBack("rows", site.home()),
                  Duration.ofSeconds(15)))
          .isFalse();
    }
    site.awaitOnlyOn(site.original);
  }
}
