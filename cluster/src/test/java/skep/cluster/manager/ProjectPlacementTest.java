package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;
import static skep.cluster.manager.DataWorld.where;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.core.SampleRecords;
import skep.core.reconcile.World;
import skep.core.requests.ControlRequest;
import skep.core.requests.SampleDeploys;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.ResourceLimits;
import skep.model.TaskSpec.ResourceRequirements;

/// Where the services of `skep up` run.
class ProjectPlacementTest {
  private static final String READ_ONLY =
      "{\"Type\":\"volume\",\"Source\":\"media\",\"Target\":\"/m\",\"ReadOnly\":true}";

  private final DataWorld swarm = new DataWorld();

  static ServiceSpec labelled(ServiceSpec spec, String key, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(key, value);
    return spec.withLabels(labels);
  }

  static ServiceSpec[] marked(ServiceSpec... specs) {
    return Stream.of(specs)
        .map(spec -> labelled(spec, ComposeLabels.MARK, "true"))
        .toArray(ServiceSpec[]::new);
  }

  static ServiceSpec reserving(long gigabytes, ServiceSpec spec) {
    var reserved = new ResourceLimits(0, gigabytes * 1_000_000_000L, 0);
    return spec.withTaskTemplate(
        spec.taskTemplate().withResources(new ResourceRequirements(ResourceLimits.NONE, reserved)));
  }

  static ServiceSpec updated(ServiceSpec spec) {
    return spec.withTaskTemplate(spec.taskTemplate().withImage("image:2"));
  }

  private static ServiceSpec after(String other, DependencyCondition condition, ServiceSpec spec) {
    return spec.withDependsOn(new TreeMap<>(Map.of(other, condition)));
  }

  private String up(ServiceSpec... specs) {
    return swarm.deploy(marked(specs));
  }

  private String places(String... services) {
    return String.join(" | ", Stream.of(services).map(swarm::places).toList());
  }

  private List<String> liveIds() {
    return swarm.world.state().tasks().values().stream()
        .filter(Task::isLive)
        .map(Task::id)
        .toList();
  }

  @Test
  void single_services_share_a_node_while_replicas_and_other_projects_spread() {
    up(spec("a", 1), spec("b", 1), spec("db", 1, "data"), spec("web", 3));
    assertThat(places("a", "b", "db", "web")).isEqualTo("n1 | n1 | n1 | n2 n3 n1");

    var others =
        Stream.of(marked(spec("x", 1), spec("y", 1)))
            .map(spec -> labelled(spec, ClusterObject.STACK_LABEL, "other"))
            .toList();
    swarm.ask(SampleDeploys.of("other", List.of(), List.of(), List.of(), others, true));
    assertThat(places("x", "y")).isEqualTo("n2 | n2");
  }

  @Test
  void a_stack_still_spreads() {
    swarm.deploy(spec("a", 1), spec("b", 1), spec("web", 3, "media"));
    assertThat(swarm.places("a")).isNotEqualTo(swarm.places("b"));
    assertThat(swarm.places("web").split(" ", -1)).containsExactlyInAnyOrder("n1", "n2", "n3");
  }

  @Test
  void services_that_start_one_after_another_follow_a_job_that_has_ended() {
    swarm.ask(
        new ControlRequest.CreateService(on("n1", World.spec("x", ServiceMode.replicated(1)))));
    up(
        spec("migrate", 1).withMode(SampleRecords.jobMode(1, 1)),
        after("migrate", DependencyCondition.SERVICE_COMPLETED_SUCCESSFULLY, spec("db", 1, "data")),
        after("db", DependencyCondition.SERVICE_HEALTHY, spec("web", 1)));
    assertThat(swarm.places("migrate")).isEqualTo("n2");
    swarm.ask(
        new ControlRequest.CreateService(on("n2", World.spec("y", ServiceMode.replicated(3)))));
    swarm.observe("migrate", TaskState.COMPLETE, "");
    swarm.run();
    assertThat(places("db", "web")).isEqualTo("n2 | n2");
  }

  @Test
  void the_first_service_chooses_a_node_that_suits_those_that_wait() {
    up(spec("a", 1), after("a", DependencyCondition.SERVICE_HEALTHY, on("n3", spec("z", 1))));
    assertThat(places("a", "z")).isEqualTo("n3 | n3");
  }

  @Test
  void the_first_service_chooses_a_node_with_room_for_all() {
    swarm.ask(
        new ControlRequest.CreateService(
            reserving(4, on("n1", World.spec("big", ServiceMode.replicated(1))))));
    swarm.ask(
        new ControlRequest.CreateService(
            where("node.hostname!=n1", World.spec("small", ServiceMode.replicated(4)))));
    up(reserving(3, spec("a", 1)), reserving(3, spec("b", 1)));
    assertThat(places("a", "b")).isEqualTo("n2 | n2");
  }

  @Test
  void constraints_and_resources_win() {
    up(
        on("n1", reserving(5, spec("db", 1, "data"))),
        reserving(5, spec("big", 1)),
        on("n3", spec("edge", 1)),
        spec("web", 1));
    assertThat(places("db", "edge")).isEqualTo("n1 | n3");
    assertThat(swarm.places("big")).isIn("n2", "n3");
  }

  @Test
  void a_project_returns_to_its_data_after_down() {
    swarm.deploy(on("n3", spec("db", 1, "data")));
    swarm.deploy();
    up(spec("a", 1), after("a", DependencyCondition.SERVICE_HEALTHY, spec("db", 1, "data")));
    assertThat(places("a", "db")).isEqualTo("n3 | n3");
  }

  @Test
  void a_project_leaves_a_dead_or_drained_node_as_one_and_updates_do_not_wander() {
    up(spec("a", 1), spec("b", 1), spec("c", 1));
    swarm.set("n1", NodeState.DOWN);
    assertThat(places("a", "b", "c")).isEqualTo("n2 | n2 | n2");
    swarm.set("n1", NodeState.READY);
    up(updated(spec("a", 1)), updated(spec("b", 1)), updated(spec("c", 1)));
    assertThat(places("a", "b", "c")).isEqualTo("n2 | n2 | n2");
    swarm.set("n2", Availability.DRAIN);
    assertThat(places("a", "b", "c")).isEqualTo("n1 | n1 | n1");
  }

  @Test
  void a_split_project_is_left_running_and_gathers_with_updates_but_not_with_restarts() {
    swarm.deploy(spec("a", 1), spec("b", 1), spec("db", 1, "data"));
    var before = liveIds();
    up(spec("a", 1), spec("b", 1), spec("db", 1, "data"));
    assertThat(liveIds()).isEqualTo(before);
    swarm.redeploy("a");
    assertThat(places("a", "b", "db")).isEqualTo("n2 | n3 | n1");
    up(updated(spec("a", 1)), spec("b", 1), spec("db", 1, "data"));
    assertThat(places("a", "b", "db")).isEqualTo("n1 | n3 | n1");
  }

  @Test
  void the_only_service_of_a_project_is_updated_on_its_node() {
    up(spec("a", 1));
    swarm.ask(
        new ControlRequest.CreateService(on("n1", World.spec("x", ServiceMode.replicated(2)))));
    up(updated(spec("a", 1)));
    assertThat(swarm.places("a")).isEqualTo("n1");
  }

  @Test
  void a_service_without_room_for_two_tasks_is_updated_beside_its_project() {
    var port = PortConfig.of("tcp", 80, 8080, "ingress");
    var web =
        reserving(5, spec("web", 1))
            .withEndpointSpec(new EndpointSpec(EndpointSpec.NONE.mode(), List.of(port)));
    up(web, spec("db", 1));
    up(updated(web), spec("db", 1));
    assertThat(places("web", "db")).isEqualTo("n1 | n1");
  }

  @Test
  void a_service_leaves_its_project_when_the_node_rejects_it() {
    up(spec("a", 1));
    swarm.world.broken(List.of("n1"));
    up(spec("a", 1), spec("b", 1));
    assertThat(places("a", "b")).isEqualTo("n1 | n2");
  }

  @Test
  void replicas_share_one_volume_and_move_with_it() {
    var result = up(spec("web", 3, "media"), spec("static", 2, READ_ONLY), spec("cron", 1));
    assertThat(result).doesNotContain("its own volume");
    assertThat(places("web", "static", "cron")).isEqualTo("n1 n1 n1 | n1 n1 | n1");

    swarm.ask(
        new ControlRequest.MoveVolume("media", Optional.of("n3"), Optional.empty(), List.of()));
    new CopyingNodes(swarm).finishAll();
    assertThat(places("web", "static", "cron")).isEqualTo("n3 n3 n3 | n3 n3 | n1");

    swarm.deploy();
    up(spec("web", 4, "media"));
    assertThat(swarm.places("web")).isEqualTo("n3 n3 n3 n3");
    swarm.set("n3", Availability.DRAIN);
    assertThat(swarm.places("web")).startsWith("volume media is on n3, which is drained");
  }

  @Test
  void replicas_that_gain_a_volume_gather_on_its_node() {
    up(spec("web", 3));
    up(spec("web", 3, "media"));
    assertThat(swarm.places("web")).matches("(n.) \\1 \\1");
  }

  @Test
  void a_volume_with_data_on_several_nodes_stays_there_until_one_is_chosen() {
    var web = spec("web", 3, "media");
    swarm.deploy(spec("web", 1, "media"));
    swarm.deploy(DataWorld.likeSwarm(web));
    var before = liveIds();
    assertThat(up(web)).contains("volume media has separate data on n1, n2, n3");
    assertThat(liveIds()).isEqualTo(before);
    swarm.deploy();
    up(updated(web));
    assertThat(swarm.places("web")).isEqualTo("n1 n2 n3");

    up(updated(spec("web", 1, "media")));
    swarm.home("media", "n2", false);
    assertThat(up(updated(web))).doesNotContain("separate data");
    assertThat(swarm.places("web")).isEqualTo("n2 n2 n2");
  }

  @Test
  void replicas_spread_with_volumes_that_are_not_one_local_volume() {
    var limited = spec("limited", 3, "own");
    var template = limited.taskTemplate();
    var options = "{\"Type\":\"volume\",\"Source\":\"%s\",\"Target\":\"/m\",\"VolumeOptions\":%s}";
    up(
        spec("slots", 3, "d.{{.Task.Slot}}"),
        spec("scratch", 3, options.formatted("tmp", "{\"Labels\":{\"skep.scratch\":\"true\"}}")),
        spec(
            "nfs",
            3,
            options.formatted("share", "{\"DriverConfig\":{\"Options\":{\"type\":\"nfs\"}}}")),
        spec("unwritten", 3, READ_ONLY),
        spec("global", 1, "state").withMode(World.global()),
        limited.withTaskTemplate(template.withPlacement(template.placement().withMaxReplicas(1))));
    for (var name : List.of("slots", "scratch", "nfs", "unwritten", "global", "limited")) {
      assertThat(swarm.places(name).split(" ", -1))
          .as(name)
          .containsExactlyInAnyOrder("n1", "n2", "n3");
    }
  }
}
