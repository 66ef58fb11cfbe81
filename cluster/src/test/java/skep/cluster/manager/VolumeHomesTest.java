package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.manager.DataWorld.UNMARKED;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;
import static skep.cluster.manager.DataWorld.stack;
import static skep.cluster.manager.DataWorld.where;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.SampleRecords;
import skep.core.orchestrator.Dirty;
import skep.core.reconcile.World;
import skep.core.requests.ControlException;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.store.Draft;
import skep.core.volumes.NodeOrders;
import skep.core.volumes.VolumeWarnings;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.PortConfig;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.ResourceLimits;
import skep.model.TaskSpec.ResourceRequirements;
import skep.model.Volume;
import skep.model.Volume.SetAside;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;
import skep.spec.DataMounts;

/// Where tasks with data run, and which requests are refused for their sake.
class VolumeHomesTest {
  private static final ServiceSpec DB = spec("db", 1, "data");
  private final DataWorld swarm = new DataWorld();
  private final World world = swarm.world;

  /// Not on n1, where the scheduler would put it anyway.
  private void runOnN2(ServiceSpec spec) {
    swarm.deploy(on("n2", spec));
    swarm.deploy(spec);
  }

  @Test
  void a_task_returns_to_its_home_after_an_update_a_crash_and_the_removal_of_its_stack() {
    runOnN2(DB);
    swarm.redeploy("db");
    assertThat(swarm.places("db")).isEqualTo("n2");
    swarm.observe("db", TaskState.FAILED, "crash");
    swarm.run();
    assertThat(swarm.places("db")).isEqualTo("n2");
    swarm.deploy();
    swarm.deploy(
        spec("renamed", 1, "data"), spec("job", 1, "data").withMode(SampleRecords.jobMode(2, 2)));
    assertThat(swarm.places("renamed")).isEqualTo("n2");
    assertThat(swarm.places("job")).isEqualTo("n2 n2");
  }

  @Test
  void a_drained_home_holds_its_task() {
    runOnN2(DB);
    swarm.set("n2", Availability.DRAIN);
    assertThat(swarm.places("db")).startsWith("volume data is on n2, which is drained");
    swarm.set("n2", Availability.ACTIVE);
    assertThat(swarm.places("db")).isEqualTo("n2");
  }

  @Test
  void a_vanished_or_recreated_volume_holds_its_task_until_somebody_decides() {
    runOnN2(DB);
    swarm.deploy();
    swarm.disk("n2").clear();
    swarm.deploy(DB);
    assertThat(swarm.places("db")).startsWith("volume data is missing on its home n2");
    swarm.disk("n2").put("data", UNMARKED);
    swarm.run();
    assertThat(swarm.places("db")).startsWith("volume data on n2 was replaced");
    swarm.home("data", "n2", false);
    assertThat(swarm.places("db")).isEqualTo("n2");
  }

  @Test
  void services_that_share_volumes_go_to_a_node_that_suits_all() {
    swarm.deploy(
        spec("a", 1, "one"),
        spec("b", 1, "one", "two"),
        on("n3", spec("c", 1, "two")),
        spec("web", 2, "one"));
    assertThat(swarm.places("a")).isEqualTo("n3");
    assertThat(swarm.places("b")).isEqualTo("n3");
    assertThat(swarm.places("c")).isEqualTo("n3");
    assertThat(swarm.places("web")).isEqualTo("n3 n3");
  }

  @Test
  void the_reservations_of_services_that_share_a_volume_add_up() {
    swarm.change(
        "n3",
        node ->
            node.withDescription(
                node.description()
                    .withResources(new NodeDescription.Resources(8_000_000_000L, 1L << 30))));
    var threeCpus =
        DB.taskTemplate()
            .withResources(
                new ResourceRequirements(
                    ResourceLimits.NONE, new ResourceLimits(3_000_000_000L, 0, 0)));
    swarm.deploy(DB.withTaskTemplate(threeCpus), DB.withName("other").withTaskTemplate(threeCpus));
    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThat(swarm.places("other")).isEqualTo("n3");
  }

  @Test
  void services_that_constraints_keep_apart_have_a_volume_each() {
    var a = on("n2", spec("a", 1, "data"));
    var b = on("n3", spec("b", 1, "data"));
    assertThat(swarm.deploy(a, b)).contains("service a does not share volume data with b");
    swarm.deploy();
    swarm.deploy(a, b, DB);
    assertThat(swarm.places("a")).isEqualTo("n2");
    assertThat(swarm.places("b")).isEqualTo("n3");
    assertThat(swarm.places("db")).startsWith("volume data has different data on n2, n3");
    swarm.ask(new ControlRequest.SetVolumeHome("data", "n3", Optional.of("db"), false));
    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThat(swarm.homes("data")).containsExactly("n2", "n3");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"Labels\":{\"skep.scratch\":\"true\"}}",
        "{\"DriverConfig\":{\"Options\":{\"type\":\"nfs\"}}}",
        "{\"DriverConfig\":{\"Options\":{\"type\":\"cifs\"}}}"
      })
  void scratch_and_shared_volumes_fail_over(String options) {
    runOnN2(
        spec("db", 1, "{\"Source\":\"data\",\"Target\":\"/d\",\"VolumeOptions\":" + options + "}"));
    swarm.set("n2", NodeState.DOWN);
    assertThat(swarm.places("db")).isEqualTo("n1");
    assertThat(swarm.homes("data")).isEmpty();
  }

  @Test
  void a_shared_volume_that_is_known_by_name_only_stays_on_the_nodes_that_define_it() {
    for (var node : List.of("n2", "n3")) {
      swarm.disk(node).put("data", SampleRecords.volumeCopy(Storage.SHARED));
    }
    swarm.deploy(DB);
    swarm.set("n2", NodeState.DOWN);
    assertThat(swarm.places("db")).isEqualTo("n3");
  }

  @Test
  void a_volume_that_is_no_longer_scratch_has_its_home_where_it_is_in_use() {
    runOnN2(DB);
    swarm.set("n2", Availability.DRAIN);
    swarm.ask(
        new ControlRequest.UpdateVolume(
            "data", new TreeMap<>(Map.of(Volume.SCRATCH_LABEL, "true")), List.of()));
    assertThat(swarm.places("db")).isEqualTo("n1");
    swarm.ask(
        new ControlRequest.UpdateVolume("data", new TreeMap<>(), List.of(Volume.SCRATCH_LABEL)));
    assertThat(swarm.homes("data")).containsExactly("n1");
  }

  @Test
  void a_global_service_has_no_home_and_does_not_hide_that_of_another() {
    var agent = spec("agent", 1, "data").withMode(World.global());
    swarm.deploy(spec("first", 1, "other"));
    swarm.deploy(
        agent,
        DB.withDependsOn(
            new TreeMap<>(Map.of("agent", ServiceSpec.DependencyCondition.SERVICE_HEALTHY))));
    assertThat(swarm.places("agent")).isEqualTo("n1 n2 n3");
    assertThat(swarm.homes("data")).containsExactly(swarm.places("db"));
  }

  @Test
  void replicas_with_one_name_fail_over_and_prefer_their_last_node() {
    assertThat(swarm.deploy(spec("web", 2, "data"))).contains("each node has its own volume data");
    swarm.set("n1", NodeState.DOWN);
    assertThat(swarm.places("web")).isEqualTo("n3 n2");
    swarm.set("n1", NodeState.READY);
    swarm.redeploy("web");
    assertThat(swarm.places("web")).isEqualTo("n3 n2");
    assertThat(swarm.homes("data")).isEmpty();
    swarm.deploy(spec("web", 1, "data"));
    assertThat(swarm.homes("data")).containsExactly("n3");
  }

  @Test
  void each_slot_has_a_home_that_survives_scaling() {
    var three = spec("kv", 3, "{{.Service.Name}}-{{ .Task.Slot }}");
    swarm.deploy(three);
    assertThat(swarm.places("kv")).isEqualTo("n1 n2 n3");
    swarm.set("n1", Availability.DRAIN);
    swarm.deploy(three.withMode(ServiceMode.replicated(1)));
    assertThat(swarm.places("kv")).startsWith("volume kv-1 is on n1");
    swarm.deploy(three);
    swarm.set("n1", Availability.ACTIVE);
    assertThat(swarm.places("kv")).isEqualTo("n1 n2 n3");
  }

  @Test
  void scaling_down_keeps_the_task_at_the_home() {
    runOnN2(DB);
    swarm.deploy(DataWorld.likeSwarm(spec("db", 2, "data")));
    swarm.set("n2", Availability.DRAIN);
    swarm.set("n2", Availability.ACTIVE);
    swarm.deploy(spec("db", 3, "data"));
    assertThat(swarm.places("db")).isEqualTo("n3 n1 n2");
    var atHome = swarm.live("db").getLast();
    swarm.deploy(DB);
    assertThat(swarm.live("db")).containsExactly(atHome);
  }

  @Test
  void the_last_replica_goes_back_to_the_home() {
    runOnN2(DB);
    swarm.deploy(DataWorld.likeSwarm(spec("db", 2, "data")));
    swarm.set("n2", Availability.DRAIN);
    swarm.set("n2", Availability.ACTIVE);
    swarm.deploy(DB);
    assertThat(swarm.places("db")).isEqualTo("n2");
  }

  @Test
  void a_node_that_rejects_the_first_task_does_not_become_the_home() {
    world.broken(List.of("n1"));
    swarm.deploy(DB);
    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(swarm.homes("data")).containsExactly("n2");
  }

  @Test
  void a_node_that_is_lost_before_it_reports_the_first_task_stays_the_home() {
    swarm.deploy(spec("first", 1, "other"));
    swarm.send(stack(DB));
    swarm.set("n1", NodeState.DOWN);
    swarm.deploy();
    swarm.deploy(DB);
    assertThat(swarm.places("db")).startsWith("volume data is on n1, which is down");
  }

  @Test
  void a_home_is_written_before_its_task() {
    swarm.deploy(spec("first", 1, "other"));
    var kinds = new ArrayList<String>();
    world.onCommit(
        (_, _, batch) -> batch.actions().forEach(action -> kinds.add(action.kind().word())));
    swarm.send(new ControlRequest.CreateService(DB.withLabels(new TreeMap<>())));
    assertThat(kinds).containsExactly("service", "volume", "task");
  }

  @Test
  void a_task_with_a_writable_bind_mount_returns_to_its_node_and_a_move_is_reported() {
    var app = spec("app", 1, "/srv/app");
    runOnN2(app);
    swarm.deploy();
    swarm.deploy(app);
    assertThat(swarm.places("app")).isEqualTo("n2");
    world.broken(List.of("n2"));
    swarm.redeploy("app");
    world.broken(List.of());
    world.pass(Duration.ofMinutes(5));
    swarm.run();
    swarm.run();
    swarm.run();
    assertThat(swarm.places("app")).isEqualTo("n2");
    world.nodeState("n2", NodeState.DOWN);
    var move = "moved from n2 to n1; what it wrote to /srv/app stays on n2";
    assertThat(world.settle()).contains(move);
    swarm.run();
    assertThat(VolumeWarnings.moves(world.state(), swarm.service("app")))
        .containsExactly("app.1 " + move);
  }

  @ParameterizedTest
  @CsvSource({"one,1", "many,2"})
  void one_writer_updates_stop_first_unless_its_owner_insists(String writers, int liveTasks) {
    var labels = new TreeMap<>(DB.labels());
    labels.put(Volume.WRITERS_LABEL, writers);
    var response =
        swarm.deploy(
            DB.withLabels(labels)
                .withUpdateConfig(
                    Optional.of(
                        new UpdateConfig(
                            1, Optional.empty(), "pause", Optional.empty(), 0, "start-first"))));
    world.image(swarm.service("db").id(), "db:2");
    world.settle();
    assertThat(swarm.live("db")).hasSize(liveTasks);
    assertThat(response.contains("updates stop-first")).isEqualTo(liveTasks == 1);
  }

  @Test
  void a_service_that_is_created_again_waits_for_the_task_of_the_removed_one() {
    runOnN2(DB);
    swarm.send(stack());
    swarm.send(stack(DB));
    assertThat(swarm.places("db")).startsWith("waiting for the earlier task db.1 on n2");
    swarm.run();
    assertThat(swarm.places("db")).isEqualTo("n2");
  }

  @Test
  void a_constraint_that_excludes_the_home_is_refused() {
    runOnN2(DB);
    var db = swarm.service("db");
    for (var request :
        List.of(
            stack(on("n1", DB)),
            new ControlRequest.UpdateService("db", db.version().index(), on("n1", DB)),
            new ControlRequest.CreateService(on("n1", spec("other", 1, "data"))))) {
      assertThatThrownBy(() -> swarm.ask(request))
          .hasMessageContaining("volume data is on n2, which the constraint node.hostname==n1")
          .hasMessageContaining("skep volume mv data NODE");
    }
  }

  @Test
  void volumes_with_different_homes_are_refused_in_one_service() {
    swarm.deploy(spec("a", 1, "one"), spec("b", 1, "two"));
    assertThatThrownBy(() -> swarm.deploy(spec("c", 1, "one", "two")))
        .hasMessageContaining("volume one is on n1 and volume two on n2");
    assertThatThrownBy(() -> swarm.deploy(spec("a", 1, "one", "new"), spec("b", 1, "two", "new")))
        .hasMessageContaining("needed on one node");
  }

  @Test
  void changes_that_would_strand_a_running_task_are_refused() {
    world.label("n2", "db", "yes");
    swarm.deploy(where("node.labels.db==yes", DB));
    var node = Lookup.node(world.state(), "n2");
    assertThatThrownBy(() ->
            swarm.ask(
                new ControlRequest.UpdateNode(
                    "n2", node.version().index(), node.spec().withLabels(new TreeMap<>()), false)))
        .hasMessageStartingWith("db.1 would stop");
    assertThatThrownBy(() -> swarm.home("data", "n1", true))
        .hasMessageStartingWith("db.1 would stop");
  }

  @Test
  void a_home_that_is_left_while_it_is_ready_has_not_diverged() {
    runOnN2(DB);
    swarm.deploy(spec("db", 0, "data"));

    swarm.home("data", "n3", true);

    var volume = swarm.facts().volume("data").orElseThrow();
    assertThat(volume.isSetAsideOn("n2")).isTrue();
    assertThat(volume.divergedOn("n2")).isEmpty();
  }

  @Test
  void a_home_that_is_gone_for_good_is_replaced_only_on_request() {
    runOnN2(DB);
    swarm.set("n2", NodeState.DOWN);
    assertThatThrownBy(() -> swarm.ask(new ControlRequest.RemoveNode("n2", false)))
        .hasMessage("node n2 has the data of volume data");
    assertThatThrownBy(() -> swarm.home("data", "n3", false))
        .hasMessageContaining("n3 has no copy");
    swarm.home("data", "n3", true);
    swarm.set("n2", NodeState.READY);
    swarm.redeploy("db");
    assertThat(swarm.places("db")).isEqualTo("n3");
    assertThat(swarm.facts().prunable("data")).extracting(SetAside::nodeId).containsExactly("n2");
    assertThat(swarm.facts().volume("data").orElseThrow().divergedOn("n2")).isPresent();
    swarm.disk("n2").clear();
    swarm.run();
    assertThat(swarm.facts().prunable("data")).isEmpty();
  }

  @Test
  void a_created_volume_has_its_home_and_settings_and_is_removed_only_when_unused() {
    var settings = new VolumeSpec("", new TreeMap<>(Map.of("type", "ext4")), new TreeMap<>());
    swarm.ask(new ControlRequest.CreateVolume("data", settings, Optional.of("n3")));
    swarm.deploy(DB);
    assertThat(swarm.places("db")).isEqualTo("n3");
    var sent = NodeOrders.withVolumeSettings(world.state(), swarm.live("db").getFirst());
    assertThat(DataMounts.spec(sent.spec().containerSpec().mounts().getFirst()).options())
        .isEqualTo(settings.options());
    assertThatThrownBy(() -> swarm.ask(new ControlRequest.RemoveVolume("data")))
        .hasMessage("volume data is in use by service db");
    swarm.deploy();
    swarm.ask(new ControlRequest.RemoveVolume("data"));
    assertThat(swarm.homes("data")).isEmpty();
  }

  @Test
  void a_change_of_one_volume_concerns_only_its_services() {
    swarm.deploy(DB, on("n1", spec("other", 1, "files")), spec("web", 3));
    var draft = new Draft(world.state());
    var home = swarm.places("db");
    swarm.disk(home).remove("data");
    new Observations(draft, world.now())
        .volumes(home, swarm.disk(home), Optional.empty(), Optional.empty());
    var dirty = Dirty.of(world.state(), draft.state(), draft.batch());
    assertThat(dirty.volumes()).containsExactly("data");
    assertThat(dirty.services()).containsExactly(swarm.service("db").id());
  }

  @ParameterizedTest
  @CsvSource({
    "bind,port,1",
    "bind,limit,1",
    "bind,cpus,1",
    "bind,nothing,2",
    "volume,port,1",
    "volume,cpus,1",
    "volume,nothing,2"
  })
  void an_update_stops_first_if_the_node_with_the_data_has_no_room_for_two(
      String mount, String obstacle, int liveTasks) {
    var source =
        mount.equals("bind")
            ? "/srv/app"
            : "{\"Source\":\"data\",\"Target\":\"/d\",\"ReadOnly\":true}";
    var app =
        spec("app", 1, source)
            .withUpdateConfig(
                Optional.of(
                    new UpdateConfig(
                        1, Optional.empty(), "pause", Optional.empty(), 0, "start-first")));
    var template = app.taskTemplate();
    var port = new PortConfig("", "tcp", 80, 80, "host", Optional.empty(), List.of());
    var threeCpus =
        new ResourceRequirements(ResourceLimits.NONE, new ResourceLimits(3_000_000_000L, 0, 0));
    var response =
        swarm.deploy(
            switch (obstacle) {
              case "port" -> app.withEndpointSpec(new EndpointSpec("vip", List.of(port)));
              case "limit" ->
                  app.withTaskTemplate(
                      template.withPlacement(template.placement().withMaxReplicas(1)));
              case "cpus" -> app.withTaskTemplate(template.withResources(threeCpus));
              default -> app;
            });
    var node = swarm.places("app");

    world.image(swarm.service("app").id(), "app:2");
    world.settle();
    var duringUpdate = swarm.live("app");
    swarm.run();

    assertThat(swarm.places("app")).isEqualTo(node);
    assertThat(duringUpdate).hasSize(liveTasks);
    assertThat(response.contains("updates stop-first"))
        .isEqualTo(List.of("port", "limit").contains(obstacle));
  }

  @Test
  void a_local_volume_with_the_name_of_a_shared_one_holds_the_task_until_it_is_deleted() {
    swarm.disk("n2").put("data", SampleRecords.volumeCopy(Storage.SHARED));
    swarm.deploy(DB);

    swarm.disk("n1").put("data", UNMARKED);
    swarm.run();
    swarm.redeploy("db");
    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(swarm.facts().otherCopies("data")).containsExactly("n1");

    swarm.disk("n1").clear();
    swarm.run();
    assertThat(swarm.homes("data")).isEmpty();
  }

  @Test
  void a_new_home_for_one_service_leaves_that_of_a_removed_service_alone() {
    swarm.deploy(on("n2", DB), on("n3", spec("other", 1, "data")));
    swarm.deploy(DB);

    swarm.ask(new ControlRequest.SetVolumeHome("data", "n1", Optional.of("db"), true));

    assertThat(swarm.facts().prunable("data")).extracting(SetAside::nodeId).containsExactly("n2");
    swarm.deploy(DB, spec("other", 1, "data"));
    assertThat(swarm.places("other")).isEqualTo("n3");
  }

  @Test
  void nothing_is_pruned_while_a_paused_home_lacks_its_data() {
    runOnN2(DB);
    swarm.home("data", "n3", true);
    swarm.deploy();
    swarm.set("n3", Availability.PAUSE);
    assertThat(swarm.facts().prunable("data")).hasSize(1);

    swarm.disk("n3").clear();
    swarm.run();
    assertThat(swarm.facts().prunable("data")).isEmpty();

    swarm.disk("n3").put("data", UNMARKED);
    swarm.run();
    assertThat(swarm.facts().prunable("data")).isEmpty();
  }

  @Test
  void services_of_a_stack_that_are_created_one_by_one_are_placed_together() {
    for (var service :
        List.of(
            spec("a", 1, "one"),
            spec("b", 1, "two"),
            DB,
            spec("web", 1),
            spec("backup", 1, "one", "two"))) {
      world.pass(Duration.ofSeconds(3));
      swarm.send(new ControlRequest.CreateService(service));
    }
    assertThat(swarm.places("web")).isEqualTo("n1");
    assertThat(swarm.places("a")).startsWith("waiting for more services of stack app");

    world.pass(Duration.ofSeconds(5));
    world.settle();

    assertThat(List.of("a", "b", "backup")).map(swarm::places).containsOnly("n2");
    assertThat(swarm.places("db")).isEqualTo("n3");
  }

  @Test
  void a_stack_that_keeps_growing_does_not_hold_a_volume_for_ever() {
    swarm.send(new ControlRequest.CreateService(DB));
    for (int i = 0; i < 30; i++) {
      world.pass(Duration.ofSeconds(4));
      swarm.send(new ControlRequest.CreateService(spec("web" + i, 0)));
    }
    assertThat(swarm.places("db")).isEqualTo("n1");
  }

  @Test
  void a_whole_stack_and_a_volume_whose_node_is_given_do_not_wait() {
    swarm.deploy(spec("first", 1, "first"));
    swarm.send(stack(DB));
    assertThat(swarm.places("db")).isEqualTo("n1");
    swarm.send(new ControlRequest.CreateService(spec("backup", 1, "data", "new")));
    assertThat(swarm.places("backup")).isEqualTo("n1");
    swarm.send(new ControlRequest.CreateService(on("n3", spec("pinned", 1, "other"))));
    assertThat(swarm.places("pinned")).isEqualTo("n3");
  }

  @Test
  void a_waiting_volume_gets_its_home_before_a_global_service_makes_copies() {
    swarm.deploy(spec("first", 1, "first"));
    swarm.send(new ControlRequest.CreateService(DB));
    swarm.send(new ControlRequest.CreateService(spec("agent", 1, "data").withMode(World.global())));
    assertThat(swarm.homes("data")).containsExactly(swarm.places("db"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1", "n2"})
  void services_with_different_homes_are_merged_only_by_name(String node) {
    var other = spec("other", 1, "data");
    swarm.deploy(on("n2", DB), on("n3", other));
    swarm.deploy(DB, other);

    assertThatThrownBy(() -> swarm.home("data", node, true))
        .hasMessage("volume data has different data for db on n2 and for other on n3")
        .isInstanceOfSatisfying(
            ControlException.class, e -> assertThat(e.hint().orElseThrow()).contains("--service"));

    swarm.ask(new ControlRequest.SetVolumeHome("data", "n2", Optional.of("other"), false));
    assertThat(swarm.homes("data")).containsExactly("n2");
  }

  @Test
  void the_volumes_of_a_stopped_services_slots_can_be_moved_but_not_removed() {
    swarm.deploy(spec("kv", 2, "kv7{{.Task.Slot}}"));
    swarm.deploy(spec("kv", 0, "kv7{{.Task.Slot}}"));
    assertThatThrownBy(() -> swarm.ask(new ControlRequest.RemoveVolume("kv72")))
        .hasMessage("volume kv72 is in use by service kv");
    swarm.home("kv72", "n3", true);
    assertThat(swarm.homes("kv72")).containsExactly("n3");

    swarm.deploy(spec("kv", 1, "kv7{{.Task.Slot}}"));
    swarm.ask(new ControlRequest.RemoveVolume("kv72"));
    assertThat(swarm.homes("kv72")).isEmpty();
  }
}
