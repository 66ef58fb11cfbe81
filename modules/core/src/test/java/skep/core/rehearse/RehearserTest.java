package skep.core.rehearse;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.core.rehearse.SampleHosts.reserving;
import static skep.core.rehearse.SampleHosts.spec;
import static skep.core.rehearse.SampleHosts.where;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.core.SampleRecords;
import skep.core.reconcile.World;
import skep.model.BackupResult;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.CopyLocation;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.NodeDescription.Platform;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Standby;
import skep.model.Standby.StandbyCopy;
import skep.model.StandbyPolicy;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.Storage;
import skep.model.VolumeBackup;
import skep.spec.DiscoveryRole;
import skep.spec.SharedNetwork;

/// The text of each kind of verdict. n1 to n3 are managers.
class RehearserTest {
  private static final String ONE_PER_NODE = "'Placement':{'MaxReplicas':1}";
  private final SampleHosts swarm = new SampleHosts(5, 3);
  private final World world = swarm.world;

  /// Runs the service on `node`, without a constraint that keeps it there.
  private void runOn(String node, ServiceSpec spec) {
    var free = spec.taskTemplate().placement();
    var bound = free.withConstraints(List.of("node.hostname==" + node));
    swarm.run(spec.withTaskTemplate(spec.taskTemplate().withPlacement(bound)));
    world.template(spec.name(), task -> task.withPlacement(free));
    world.run();
  }

  @Test
  void long_names_are_not_wrapped_onto_rows_without_a_result() {
    assertThat(
            new SampleHosts("docker-node0", 4, 3)
                .run(spec("db", 1, where("node.hostname==docker-node01")))
                .overview())
        .containsPattern("\n  docker-node02 +ok .*\n  docker-node03 +ok .*\n  docker-node04 +ok ")
        .containsPattern("\n  any 2 of docker-node01 docker-node02 docker-node03:\n +NO QUORUM ");
  }

  @Test
  void tasks_move() {
    swarm.run(spec("web", 10, ""));
    assertThat(swarm.fails("n3"))
        .isEqualTo(
            """
            ok         all tasks come back, no data is lost
            quorum     holds: 2 of 3 managers left, 2 needed
            moves      web: 2 tasks to n1, n2
            """);
  }

  @Test
  void a_task_that_completed_is_not_short_whatever_came_before_it() {
    swarm.run(spec("migrate", 1, "'RestartPolicy':{'Condition':'on-failure'}"));
    world.report(liveTask(), TaskState.FAILED, "task: non-zero exit (1)");
    world.run();
    world.report(liveTask(), TaskState.COMPLETE, "");
    world.run();

    var report = new Rehearser(swarm.copy()).report(new Outage(List.of(), "", false));

    assertThat(report.shortAlready()).isEmpty();
  }

  private String liveTask() {
    return world.state().tasks().values().stream()
        .filter(Task::isLive)
        .findFirst()
        .orElseThrow()
        .id();
  }

  @Test
  void services_that_need_one_node_move_as_one() {
    var app = ofProject(spec("app", 1, "'Networks':[{'Target':'none'}]"), DiscoveryRole.OFF);
    var container =
        app.taskTemplate()
            .containerSpec()
            .withLabels(new TreeMap<>(Map.of(SharedNetwork.LABEL, "web")));
    runOn("n4", ofProject(spec("proxy", 1, ""), DiscoveryRole.WATCHER));
    swarm.run(
        ofProject(spec("api", 2, ""), DiscoveryRole.TARGET),
        ofProject(spec("web", 1, ""), DiscoveryRole.TARGET),
        app.withTaskTemplate(app.taskTemplate().withContainerSpec(container)));
    assertThat(swarm.fails("n4"))
        .startsWith("ok ")
        .contains("api: 2 tasks to n1\n", "app: 1 task to n1", "proxy: 1 task to n1");
  }

  private static ServiceSpec ofProject(ServiceSpec spec, DiscoveryRole role) {
    return spec.withLabels(
        new TreeMap<>(Map.of(ComposeLabels.MARK, "true", DiscoveryRole.LABEL, role.wire())));
  }

  @Test
  void without_quorum_no_task_is_replaced() {
    swarm.run(spec("web", 5, ""));
    runOn("n1", spec("mail", 1, ""));
    assertThat(swarm.fails("n1", "n2"))
        .isEqualTo(
            """
            NO QUORUM  1 of 3 managers left, 2 needed
            DOWN       mail: no task is replaced without quorum
            SHORT      web 3/5: no task is replaced without quorum
            """);
  }

  @Test
  void a_manager_that_is_down_already_has_no_vote_to_give() {
    world.nodeState("n1", NodeState.DOWN);
    assertThat(swarm.fails("n2"))
        .isEqualTo(
            """
            NO QUORUM  1 of 3 managers left, 2 needed

            Down already: n1
            """);
  }

  @Test
  void no_other_node_suits() {
    swarm.label("disk", "ssd", "n4", "n5");
    var ssd = where("node.labels.disk==ssd") + "," + reserving(5);
    swarm.run(
        spec("db", 2, ssd),
        spec("gpu", 1, where("node.hostname==n4")),
        spec("search", 5, ONE_PER_NODE));
    assertThat(swarm.fails("n4"))
        .isEqualTo(
            """
            DOWN       gpu: no suitable node (scheduling constraints not satisfied on 4
                       nodes)
            SHORT      db 1/2: no suitable node (scheduling constraints not satisfied on 3
                       nodes; insufficient resources on 1 node)
            SHORT      search 4/5: no suitable node (max replicas per node limit exceed)
            """);
  }

  @Test
  void the_order_of_two_failures_decides_who_gets_the_last_room() {
    runOn("n4", spec("a", 1, reserving(5)));
    runOn("n5", spec("b", 1, reserving(5)));
    swarm.run(spec("rest", 2, reserving(8)));
    assertThat(swarm.fails("n4", "n5"))
        .isEqualTo(
            """
            DOWN       a, b: no suitable node (insufficient resources on 3 nodes); up to 1
                       may run, by which host is noticed first
            moves      a: 1 task to n3
            """);
  }

  @Test
  void a_volume_holds_its_service_and_is_lost() {
    runOn("n4", spec("db", 1, "", "pgdata"));
    assertThat(swarm.fails("n4"))
        .isEqualTo(
            """
            DOWN       db: volume pgdata is on n4
            LOST       volume pgdata: no standby copy or backup
            """);
    assertThat(swarm.drains("n4")).isEqualTo("DOWN       db: volume pgdata is on n4\n");
    assertThat(swarm.fails("n5")).startsWith("ok");
    var report = new TreeMap<String, VolumeCopy>();
    report.put("pgdata", SampleRecords.volumeCopy(Storage.LOCAL));
    world.put(SampleRecords.nodeVolumes("n4", world.now(), report));
    world.scale("db", 0);
    world.run();
    assertThat(swarm.fails("n4"))
        .isEqualTo("LOST       volume pgdata: no standby copy or backup\n");
  }

  @Test
  void a_standby_copy_counts_while_its_node_is_left() {
    runOn("n4", spec("db", 1, "", "pgdata"));
    var marker =
        world.state().object(Volume.KIND, "pgdata").orElseThrow().homes().getFirst().marker();
    var location = new CopyLocation("copy", "n5", "n5");
    var now = world.now();
    world.put(
        new Standby(
            "standby",
            Version.NONE,
            now,
            now,
            new TreeMap<>(Map.of("pgdata", marker)),
            "n4",
            new StandbyPolicy(Duration.ofMinutes(5), StandbyPolicy.DEFAULT_MAX_PAUSE),
            Optional.of(new StandbyCopy(location, List.of("pgdata"), now.minusSeconds(240))),
            Optional.of(location),
            "",
            now,
            ""));
    assertThat(swarm.fails("n4"))
        .isEqualTo(
            """
            DOWN       db: volume pgdata is on n4
            FALLBACK   volume pgdata: standby copy on n5, 4m old
            """);
    assertThat(swarm.overview())
        .containsPattern("n4\\+n5 +LOST +volume pgdata: no standby copy or backup");
  }

  @Test
  void a_backup_counts_unless_it_is_in_a_directory_of_the_lost_node() {
    runOn("n4", spec("db", 1, "", "pgdata"));
    backUp("s3:https://me:hush@s3.test/backups");
    assertThat(swarm.fails("n4")).endsWith("FALLBACK   volume pgdata: backup, 7h old\n");
    assertThat(swarm.json()).doesNotContain("hush");
    backUp("/var/backups");
    assertThat(swarm.fails("n4")).endsWith("LOST       volume pgdata: no standby copy or backup\n");
  }

  private void backUp(String destination) {
    var json =
        """
        {"Destination":"%s","Node":"n4","Volumes":["pgdata"],"Snapshot":"abc","TakenAt":"%s"}
        """
            .formatted(destination, world.now().minus(Duration.ofHours(7)));
    var result = ModelJson.read(BackupResult.class, json);
    world.put(VolumeBackup.of("pgdata").withLastBackup(Optional.of(result)));
  }

  @Test
  void data_without_a_home_stays_behind() {
    swarm.run(spec("cache", 5, "", "blocks"));
    runOn("n4", spec("wiki", 1, "", "/srv/wiki", "/var/run/docker.sock"));
    assertThat(swarm.fails("n4"))
        .isEqualTo(
            """
            LOST       per-node volume blocks: used by cache
            LOST       bind mount /srv/wiki: used by wiki
            moves      cache: 1 task to n2
            moves      wiki: 1 task to n1
            """);
    world.scale("wiki", 0);
    world.run();
    assertThat(swarm.fails("n4")).contains("bind mount /srv/wiki");
  }

  @Test
  void a_pushed_image_is_lost_with_its_last_copy() {
    var variant =
        new ImageVariant(
            new Platform("amd64", "linux"), "sha256:c", List.of(), 1, List.of("n4", "n5"));
    var image = PushedImage.of("shop:1", List.of(variant));
    world.put(image);
    var shop = spec("shop", 1, "");
    runOn("n4", shop.withTaskTemplate(shop.taskTemplate().withImage(image.reference())));
    assertThat(swarm.fails("n4")).startsWith("ok");
    assertThat(swarm.fails("n4", "n5"))
        .isEqualTo(
            """
            DOWN       shop: no node that is left has image shop:1
            LOST       image shop:1 (linux/amd64): no other node has a copy
            """);
  }

  @Test
  void a_task_comes_back_whatever_its_restart_policy_says() {
    runOn("n4", spec("once", 1, "'RestartPolicy':{'Condition':'none'}"));
    assertThat(swarm.fails("n4")).startsWith("ok         all tasks come back");
  }

  @Test
  void a_global_service_is_down_only_with_its_last_node() {
    swarm.run(
        spec("agent", 1, "").withMode(World.global()),
        spec("edge", 1, where("node.hostname==n4")).withMode(World.global()));
    assertThat(swarm.fails("n4"))
        .isEqualTo("DOWN       edge: global, and it runs on no other node\n");
  }

  @Test
  void a_stack_that_stood_still_starts_in_the_order_of_its_dependencies() {
    runStack();
    assertThat(swarm.fails("n4")).startsWith("ok").contains("db: 1 task", "web: 1 task");
  }

  @Test
  void a_service_waits_for_a_dependency_that_cannot_move() {
    runStack("pgdata");
    assertThat(swarm.fails("n4"))
        .isEqualTo(
            """
            DOWN       db: volume pgdata is on n4
            DOWN       web: waits for db to be healthy
            LOST       volume pgdata: no standby copy or backup
            """);
  }

  private void runStack(String... volumes) {
    var stack = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop"));
    runOn("n4", spec("db", 1, "", volumes).withLabels(stack));
    runOn(
        "n4",
        spec("web", 1, "")
            .withLabels(stack)
            .withDependsOn(new TreeMap<>(Map.of("db", DependencyCondition.SERVICE_HEALTHY))));
  }

  @Test
  void what_is_short_already_is_not_blamed_on_the_failure() {
    swarm.run(spec("ml", 1, where("node.labels.gpu==yes")), spec("search", 7, ONE_PER_NODE));
    swarm.run(spec("pay", 1, where("node.hostname==n4")));
    var pay = world.state().tasksOfService("pay").values().iterator().next();
    world.report(pay.id(), TaskState.FAILED, "exit 1");
    world.run();
    assertThat(swarm.fails("n4"))
        .isEqualTo(
            """
            SHORT      search 4/7: no suitable node (max replicas per node limit exceed)

            Short already: ml 0/1, pay 0/1, search 5/7
            """);
  }

  @Test
  void a_drain_keeps_the_vote_and_the_data() {
    swarm.run(spec("cache", 5, "", "blocks"));
    assertThat(swarm.drains("n3"))
        .isEqualTo(
            """
            ok         no service stays down or short
            moves      cache: 1 task to n1
            """);
  }

  @Test
  void the_overview_names_each_consequence_once() {
    var nine = new SampleHosts(9, 3);
    nine.label("rack", "r1", "n1", "n2", "n4").label("rack", "r2", "n3", "n5");
    nine.label("rack", "r3", "n6", "n7", "n8", "n9").label("gpu", "yes", "n9");
    nine.run(
        spec("db", 1, where("node.hostname==n4"), "pgdata"),
        spec("search", 3, "'Placement':{'MaxReplicas':1,'Constraints':['node.labels.rack==r3']}"),
        spec("web", 12, ""));
    assertThat(nine.overview())
        .isEqualTo(
            """
            Rehearsed 9 hosts, 36 pairs and 4 label values. Nothing was changed.

            IF ONE HOST FAILS
              n4                    DOWN       db: volume pgdata is on n4
                                    LOST       volume pgdata: no standby copy or backup
              any but n4            ok         all tasks come back, no data is lost

            IF TWO HOSTS FAIL, IN ADDITION
              any 2 of n1 n2 n3     NO QUORUM  1 of 3 managers left, 2 needed
              any 2 of n6 n7 n8 n9  SHORT      search 2/3: no suitable node (scheduling
                                               constraints not satisfied on 5 nodes; max
                                               replicas per node limit exceed)
              27 other pairs        nothing more than each of the two alone

            IF ALL HOSTS WITH A LABEL FAIL
              rack=r1               NO QUORUM  1 of 3 managers left, 2 needed
                                    DOWN       db
                                    LOST       volume pgdata
              rack=r3               DOWN       search
              rack=r2               ok         all tasks come back, no data is lost
              gpu=yes               one host each: see above

            Details: skep rehearse NODE... or skep rehearse KEY=VALUE
            """);
  }
}
