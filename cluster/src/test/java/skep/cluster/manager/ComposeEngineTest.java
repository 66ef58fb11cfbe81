package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.manager.DataWorld.spec;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.access.DeployerInputs;
import skep.core.allocator.NetworkAddresses;
import skep.core.deployments.Deployments;
import skep.core.dispatch.NodeTasks;
import skep.core.orchestrator.OrdersCodec;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest;
import skep.core.store.Draft;
import skep.core.volumes.NodeOrders;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeWarnings;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.NetworkSpec;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume.HomeState;
import skep.spec.DataMounts;

/// What the leader decides so that a project looks like one of Docker Compose to its Engine.
class ComposeEngineTest {
  private static final ServiceSpec DB = project(spec("db", 1, "data"));
  private final DataWorld swarm = new DataWorld();
  private final World world = swarm.world;

  private static ServiceSpec project(ServiceSpec spec) {
    return labelled(spec, ComposeLabels.MARK, "true");
  }

  private static ServiceSpec labelled(ServiceSpec spec, String label, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(label, value);
    return spec.withLabels(labels);
  }

  private static ServiceSpec in(String stack, String key, int replicas) {
    return labelled(project(spec(stack + "_" + key, replicas)), ClusterObject.STACK_LABEL, stack);
  }

  private Optional<String> nameOf(String service) {
    var task = swarm.live(service).getFirst();
    return OrdersCodec.read(new NodeTasks(world.state()).shown(task)).containerName();
  }

  @ParameterizedTest
  @CsvSource({
    "1, , shop-db-1",
    "2, , ",
    "1, postgres, postgres",
    "1, a/b, shop-db-1",
    "1, skep-image-check-abc, shop-db-1",
    "1, blog_db.1.abcdefghijklmnopqrstuvwxy, shop-db-1"
  })
  void one_replica_that_stops_first_has_composes_name(int replicas, String given, String name) {
    var spec = in("shop", "db", replicas);
    world.service(given == null ? spec : labelled(spec, ComposeLabels.CONTAINER_NAME, given)).run();

    assertThat(nameOf("shop_db")).isEqualTo(Optional.ofNullable(name));
  }

  @Test
  void a_deployer_does_not_get_a_name_that_means_another_stack() {
    world.service(in("shop", "db", 0));
    world.service(labelled(in("blog", "db", 1), ComposeLabels.CONTAINER_NAME, "shop-db-1")).run();
    assertThat(nameOf("blog_db")).contains("shop-db-1");

    world.put(DeployerInputs.rightsOf(world.state(), "ci", "blog"));

    assertThat(nameOf("blog_db")).contains("blog-db-1");
  }

  @Test
  void created_tasks_wait_at_ready_and_then_start_in_order() {
    var web = labelled(project(spec("web", 1)), ComposeOrder.AFTER, "db");
    swarm.deploy(
        labelled(DB, ComposeLabels.CREATED, "true"), labelled(web, ComposeLabels.CREATED, "true"));
    var tasks = List.of(swarm.live("db").getFirst(), swarm.live("web").getFirst());
    assertThat(tasks).allMatch(task -> task.desiredState() == TaskState.READY);
    assertThat(tasks).allMatch(task -> task.nodeId().isPresent());
    assertThat(Deployments.isSettled(world.state(), swarm.service("web"), world.now())).isTrue();

    swarm.deploy(labelled(DB, ComposeLabels.CREATED, "true"), web);
    assertThat(swarm.live("web").getFirst().desiredState()).isEqualTo(TaskState.READY);
    swarm.deploy(DB, web);

    assertThat(List.of(swarm.live("db").getFirst(), swarm.live("web").getFirst()))
        .allMatch(task -> task.state() == TaskState.RUNNING)
        .extracting(Task::id)
        .isEqualTo(tasks.stream().map(Task::id).toList());
    assertThat(swarm.service("db").previousSpec().orElseThrow().labels())
        .doesNotContainKey(ComposeLabels.CREATED);
  }

  @Test
  void a_projects_network_is_attachable_where_it_has_tasks_and_keeps_its_room_for_them() {
    var plain = ModelJson.read(NetworkSpec.class, "{\"Name\":\"shop\"}");
    var labelled =
        ModelJson.read(
            NetworkSpec.class,
            "{\"Name\":\"shop\",\"Labels\":{\"%s\":\"true\"}}".formatted(ComposeLabels.ATTACHABLE));
    world.ask(new ControlRequest.CreateNetwork(labelled));
    world.ask(new ControlRequest.CreateService(World.in("shop", "db", 1)));
    world.run();

    var network = List.copyOf(world.state().all(Network.KIND).values()).getFirst();
    assertThat(network.spec().isAttachable()).isTrue();
    assertThat(network.members().values())
        .singleElement()
        .satisfies(
            member -> assertThat(member.ranges()).singleElement().asString().endsWith("/29"));
    assertThat(NetworkAddresses.capacity(network)).isGreaterThanOrEqualTo(253);
    assertThat(network.spec().isAlike(plain)).isTrue();
    assertThat(plain.isAlike(labelled)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "true, shop_data, com.docker.stack.namespace, project=shop version=2.40.0 volume=data",
    "true, own-name, com.docker.stack.namespace, project=shop version=2.40.0",
    "true, shop_external, other, ''",
    "true, 'shop_db-x.{{.Task.Slot}}', com.docker.stack.namespace, ''",
    "false, shop_data, com.docker.stack.namespace, ''"
  })
  void a_node_creates_a_projects_volumes_with_composes_labels(
      boolean isProject, String volume, String label, String expected) {
    var mount =
        """
        {"Type":"volume","Source":"%s","Target":"/d","VolumeOptions":{"Labels":{"%s":"shop"}}}\
        """
            .formatted(volume, label);
    swarm.deploy(isProject ? project(spec("db", 1, mount)) : spec("db", 1, mount));

    var sent = NodeOrders.withVolumeSettings(world.state(), swarm.live("db").getFirst());

    var labels = DataMounts.spec(sent.spec().containerSpec().mounts().getFirst()).labels();
    var shown = labels.subMap("com.docker.compose.", "com.docker.compose/").entrySet().stream();
    assertThat(
            shown
                .map(each -> each.toString().replace("com.docker.compose.", ""))
                .collect(Collectors.joining(" ")))
        .isEqualTo(expected);
  }

  /// @return the volume's home
  private String runDatabase() {
    List.of("n1", "n2", "n3").forEach(node -> swarm.engineIds.put(node, "first"));
    swarm.deploy(DB);
    return swarm.places("db");
  }

  @ParameterizedTest
  @CsvSource({"first, true", "another, false"})
  void a_volume_that_the_same_engine_has_deleted_after_down_starts_empty(
      String engine, boolean starts) {
    var home = runDatabase();
    swarm.deploy();
    swarm.disk(home).clear();
    swarm.engineIds.put(home, engine);
    swarm.run();

    world.service(DB);
    var warnings = VolumeWarnings.of(new VolumeFacts(world.state()), DB);
    swarm.run();

    assertThat(warnings).hasSize(starts ? 1 : 0).allMatch(text -> text.contains("was deleted"));
    assertThat(swarm.places("db")).startsWith(starts ? home : "volume data is missing");
  }

  @Test
  void the_report_of_the_deletion_may_come_after_the_deployment() {
    var home = runDatabase();
    swarm.deploy();
    world.service(DB).settle();
    world.pass(Duration.ofSeconds(1));
    swarm.disk(home).clear();
    var draft = new Draft(world.state());
    new Observations(draft, world.now())
        .volumes(home, swarm.disk(home), Optional.of("first"), Optional.empty());
    world.commit(draft);
    world.settle();

    assertThat(new VolumeFacts(world.state()).homes("data").getFirst().state())
        .isEqualTo(HomeState.NEW);
  }

  @Test
  void the_deleted_volume_of_a_stopped_service_stays_missing() {
    var home = runDatabase();
    swarm.deploy(DB.withMode(ServiceMode.replicated(0)));
    swarm.disk(home).clear();
    swarm.run();

    swarm.deploy(DB);

    assertThat(swarm.places("db")).startsWith("volume data is missing");
  }
}
