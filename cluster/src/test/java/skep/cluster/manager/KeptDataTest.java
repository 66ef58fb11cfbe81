package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.session.AgentMessage.Observed;
import skep.core.SampleGroup;
import skep.core.SampleRecords;
import skep.core.requests.ControlException;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.volumes.DataOrder;
import skep.core.volumes.ReportedData;
import skep.health.GroupView.RaftRole;
import skep.model.ContainerSpec.Mount;
import skep.model.Feature;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.Volume;
import skep.spec.DataMounts;

/// The data rules of new services with one replica that do not come from `skep up`.
class KeptDataTest {
  private static final ServiceSpec DB = spec("db", 1);
  private static final ServiceSpec BOUND = spec("db", 1, "/srv/db");
  private static final String VOLUME =
      DataMounts.anonymousVolume("db", "/data").replace("{{.Task.Slot}}", "1");

  private final DataWorld swarm = new DataWorld();

  /// Deploys the services. The newest task of the last one reports `paths`, and then all settle.
  private Task deploy(List<String> paths, ServiceSpec... specs) {
    swarm.send(DataWorld.stack(specs));
    var task = report(specs[specs.length - 1].name(), paths);
    swarm.run();
    return task;
  }

  private Task report(String service, List<String> paths) {
    var task =
        swarm.live(service).stream().max(Comparator.comparing(Task::createdAt)).orElseThrow();
    var draft = new Draft(swarm.world.state());
    var preparing = TaskStatus.of(swarm.world.now(), TaskState.PREPARING, "preparing");
    new Observations(draft, swarm.world.now())
        .task(
            task.nodeId().orElseThrow(),
            new Observed(task.id(), ReportedData.reason(paths).in(preparing)));
    swarm.world.commit(draft);
    swarm.world.settle();
    return task;
  }

  private static ServiceSpec scaled(ServiceSpec spec, int replicas) {
    return spec.withMode(ServiceMode.replicated(replicas));
  }

  private static ServiceSpec scratch(ServiceSpec spec, String value) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(Volume.SCRATCH_LABEL, value);
    return spec.withLabels(labels);
  }

  private List<String> sources(String service) {
    return swarm.live(service).getFirst().spec().containerSpec().mounts().stream()
        .map(Mount::source)
        .toList();
  }

  @Test
  void the_first_task_goes_on_with_a_volume_and_the_spec_stays_as_written() {
    swarm.send(DataWorld.stack(DB));
    var created = swarm.service("db");

    var first = report("db", List.of("/data"));

    assertThat(swarm.homes(VOLUME)).containsExactly(first.nodeId().orElseThrow());
    assertThat(swarm.live("db").getFirst().status().err()).isEmpty();
    swarm.run();
    assertThat(swarm.world.state().tasks().keySet()).containsExactly(first.id());
    assertThat(sources("db")).containsExactly(DataMounts.anonymousVolume("db", "/data"));
    assertThat(swarm.service("db").spec()).isEqualTo(created.spec());
    assertThat(swarm.service("db").specVersion()).isEqualTo(created.specVersion());
    assertThat(swarm.service("db").updateStatus()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"/data", "/d0"})
  void a_service_waits_for_the_node_with_its_data(String path) {
    deploy(List.of(path), on("n2", BOUND));
    swarm.deploy(BOUND);
    swarm.redeploy("db");

    swarm.set("n2", NodeState.DOWN);

    assertThat(swarm.live("db")).extracting(Task::nodeId).containsExactly(Optional.of("n2"));
  }

  @Test
  void a_service_that_is_created_again_moves_to_its_data_before_it_starts() {
    deploy(List.of("/data"), on("n2", DB));
    swarm.deploy();

    var first = deploy(List.of("/data"), DB);

    assertThat(swarm.places("db")).isEqualTo("n2");
    assertThat(first.nodeId()).contains("n1");
  }

  @Test
  void a_later_image_adds_its_volumes_and_does_not_outdate_earlier_tasks() {
    deploy(List.of("/data"), DB);
    var old = swarm.live("db").getFirst();

    deploy(List.of("/more"), DB.withTaskTemplate(DB.taskTemplate().withImage("db:2")));

    assertThat(sources("db")).hasSize(2);
    assertThat(swarm.service("db").withSpec(DB).isOutdated(old, swarm.world.state()::node))
        .isFalse();
  }

  @Test
  void an_anonymous_volume_gets_a_name() {
    deploy(List.of("/data"), spec("db", 1, "{\"Type\":\"volume\",\"Target\":\"/data/\"}"));

    assertThat(sources("db")).containsExactly(DataMounts.anonymousVolume("db", "/data"));
  }

  @Test
  void a_node_cannot_turn_other_mounts_into_volumes() {
    deploy(List.of("/d0", "/d1"), spec("db", 1, "/var/run/docker.sock", "named"));

    assertThat(sources("db")).containsExactly("/var/run/docker.sock", "named");
  }

  @Test
  void a_service_that_constraints_keep_from_a_directory_has_its_own() {
    deploy(List.of("/d0"), BOUND);

    deploy(List.of("/d0"), BOUND, on("n3", BOUND.withName("other")));

    assertThat(swarm.places("db")).isEqualTo("n1");
    assertThat(swarm.places("other")).isEqualTo("n3");
  }

  @Test
  void only_new_services_with_one_replica_and_without_the_label_get_an_order() {
    swarm.deploy(spec("old", 1));
    swarm.world.put(swarm.service("old").withKeptData(Optional.empty()));

    swarm.deploy(
        DB,
        spec("old", 1),
        spec("two", 2),
        scratch(spec("cache", 1), "true"),
        spec("job", 1).withMode(SampleRecords.jobMode(1, 1)));

    assertThat(swarm.world.state().services().values())
        .filteredOn(service -> DataOrder.of(service).isPresent())
        .containsExactly(swarm.service("db"));
    assertThatThrownBy(() -> swarm.deploy(scratch(DB, "yes")))
        .hasMessageContaining("valid: true, false");
  }

  @Test
  void a_service_keeps_no_data_while_a_manager_has_the_previous_release() {
    var node = swarm.world.state().node("n1").orElseThrow();
    var old =
        node.withSpec(node.spec().withRole(NodeRole.MANAGER))
            .withDescription(node.description().withLevel(Feature.OLDEST_LEVEL));
    var draft =
        new Draft(
            ClusterState.of(
                1,
                Feature.OLDEST_LEVEL,
                List.of(old, swarm.world.state().cluster().orElseThrow())));
    var group = SampleGroup.group("n1", RaftRole.LEADER, 1, Optional.of("n1"), 0, List.of());

    new ControlHandler(draft, swarm.world.now(), () -> "db", group)
        .handle(new ControlRequest.CreateService(DB));

    assertThat(draft.state().service("db").orElseThrow().keptData()).isEmpty();
  }

  @Test
  void an_image_volume_never_prevents_scaling() {
    deploy(List.of("/data"), DB);

    swarm.deploy(scaled(DB, 3));

    assertThat(swarm.places("db")).isEqualTo("n1 n2 n3");
    assertThat(swarm.facts().names()).hasSize(3);
  }

  @ParameterizedTest
  @CsvSource({"/srv/db, /srv/db is on n1", "data, volume data is on n1"})
  void scaling_is_refused_if_a_replica_would_lack_the_data(String source, String text) {
    var db = spec("db", 1, source);
    deploy(List.of("/d0"), db);

    assertThatThrownBy(() -> swarm.deploy(scaled(db, 2)))
        .isInstanceOf(ControlException.class)
        .hasMessageContaining(text);
    swarm.deploy(scaled(db, 0));
    assertThatThrownBy(() -> swarm.deploy(scaled(db, 2))).hasMessageContaining(text);

    swarm.deploy(on("n1", scaled(db, 2)));
    assertThat(swarm.places("db")).isEqualTo("n1 n1");
    assertThatThrownBy(() -> swarm.deploy(scaled(db, 2))).hasMessageContaining(text);

    swarm.deploy(scratch(scaled(db, 3), "true"));
    assertThat(swarm.live("db")).hasSize(3);
    assertThat(sources("db")).containsExactly(source);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          data-{{.Task.Slot}}
          /var/log
          {"Source":"dd","Target":"/d0","VolumeOptions":{"Labels":{"skep.scratch":"true"}}}
          {"Source":"dd","Target":"/d0","VolumeOptions":{"DriverConfig":{"Options":{"type":"nfs"}}}}
          """)
  void other_mounts_do_not_prevent_scaling(String source) {
    deploy(List.of("/d0"), spec("db", 1, source));

    swarm.deploy(spec("db", 2, source));

    assertThat(swarm.places("db")).isEqualTo("n1 n2");
  }

  @Test
  void a_label_that_is_added_later_leaves_the_volume_mounted_and_says_so() {
    var first = deploy(List.of("/data"), DB);

    assertThat(swarm.deploy(scratch(DB, "true"))).contains("skep volume update " + VOLUME);

    assertThat(swarm.live("db").getFirst().id()).isEqualTo(first.id());
    swarm.redeploy("db");
    assertThat(sources("db")).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          data/    | /srv/db                                               | /d0 /data
          /d0      | named                                                 | ''
          /{{x}}   | /etc                                                  | ''
          /d0      | /srv/{{.Task.Slot}}                                   | ''
          /d0      | {"Type":"tmpfs","Target":"/d0/"}                      | ''
          /d0      | {"Type":"volume","Target":"/a"}                       | /a /d0
          /a       | {"Type":"bind","Source":"/a","Target":"/a","ReadOnly":true} | ''
          /a       | {"Type":"bind","Source":"/a","Target":"/a","BindOptions":{"Propagation":"rshared"}} | ''
          /a       | {"Type":"volume","Target":"/a","VolumeOptions":{"Labels":{"skep.scratch":"true"}}}  | ''
          """)
  void a_node_reports_only_data_that_could_be_lost(String declared, String mount, String paths) {
    var container = spec("db", 1, mount).taskTemplate().containerSpec();
    var binds = DataOrder.VOLUMES_AND_BINDS.binds(container);

    assertThat(String.join(" ", DataOrder.paths(container, List.of(declared), binds)))
        .isEqualTo(paths);
    assertThat(DataOrder.VOLUMES.binds(container)).isEmpty();
  }
}
