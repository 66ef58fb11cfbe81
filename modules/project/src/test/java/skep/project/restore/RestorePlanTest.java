package skep.project.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Task;
import skep.project.data.VolumeAliases;
import skep.project.restore.RestorePlan.FoundSnapshot;
import skep.project.stack.SpecJson;
import skep.protocol.BackupSnapshotBuilder;
import skep.protocol.VolumeBackups.DumpLoad;
import skep.protocol.model.VolumeInfo;
import skep.spec.DataMounts;
import skep.spec.ProjectData;

class RestorePlanTest {
  private static final String SCHEDULED =
      "skep.backup.repo: /b, skep.backup.password-secret: pw, skep.backup.schedule: '@daily'";
  private static final String SETTINGS =
      "x-skep-backup: {repo: /b, password-secret: pw, schedule: '@daily', exclude: [cache]}\n";
  private static final List<Node> NODES = List.of(node("n1"), node("n2"));

  private static final long GIB = 1L << 30;

  private final List<Task> tasks = new ArrayList<>();
  private final Map<String, Long> freeBytes = new TreeMap<>();
  private final List<FoundSnapshot> snapshots = new ArrayList<>();
  private final SortedMap<String, String> keptAs = new TreeMap<>();

  private static Node node(String name) {
    return node(name, 8, false);
  }

  private static Node node(String name, int gibibytes, boolean isFull) {
    return ModelJson.read(
        Node.class,
        """
        {"ID": "%1$s", "Spec": {"Role": "worker", "Availability": "active"},
         "Description": {"Hostname": "%1$s", "Resources": {"MemoryBytes": %2$d}%3$s},
         "Status": {"State": "ready"}}\
        """
            .formatted(name, gibibytes * GIB, isFull ? ", \"SkepFullDisk\": \"/\"" : ""));
  }

  private static StackSpecs specs(String file) throws ComposeException {
    var source =
        new ComposeProject.Source(
            List.of(),
            "/p",
            new TreeMap<>(),
            List.of(),
            path -> Optional.of(file.getBytes(UTF_8)).filter(_ -> path.equals("/p/compose.yaml")));
    return ComposeApp.read(ProjectOptions.of(source), true).specs();
  }

  private static ProjectData data(String file, VolumeInfo... known) throws ComposeException {
    return ProjectData.of(SpecJson.read(specs(file)).values(), List.of(known));
  }

  private void snapshot(String id, boolean isDump, List<Node> nodes, String... volumes) {
    var snapshot =
        BackupSnapshotBuilder.builder()
            .id(id)
            .takenAt(Instant.EPOCH)
            .volumes(List.of(volumes))
            .isDump(isDump)
            .isPlanned(true)
            .swarm("swarm")
            .sizeBytes(Optional.of(5 * GIB))
            .build();
    snapshots.add(new FoundSnapshot(snapshot, new TreeMap<>(), nodes));
  }

  /// For all volumes but those with a home.
  private RestorePlan plan(String file, Map<String, String> homes) throws ComposeException {
    var uses = data(file).uses();
    var wanted = new TreeSet<>(uses.stream().map(ProjectData.DataUse::volume).toList());
    wanted.removeAll(homes.keySet());
    return RestorePlan.of(
        uses,
        wanted,
        homes,
        snapshots,
        VolumeAliases.ofLabels(keptAs),
        new RestorePlan.RestoreAbilities() {
          @Override
          public Optional<DumpLoad> load(String volume) {
            return Optional.empty();
          }

          @Override
          public Optional<String> refusal(Node node, Set<String> services) {
            return Optional.empty();
          }
        },
        new RestoreRoom(SpecJson.read(specs(file)), tasks, freeBytes));
  }

  private static List<String> steps(RestorePlan plan) {
    return plan.steps().stream()
        .map(step -> step.source().snapshot().id() + step.names().keySet() + step.node().name())
        .toList();
  }

  @Test
  void volumes_of_a_task_come_from_their_newest_snapshot_onto_one_allowed_node() throws Exception {
    var file =
        """
        services:
          web: {image: x, volumes: ["a:/a", "b:/b"]}
          job: {image: x, volumes: ["b:/b", "c:/c"], deploy: {placement: {constraints: [node.hostname==n2]}}}
          db: {image: x, volumes: ["d:/d", "e:/e"]}
        volumes: {a: {}, b: {}, c: {}, d: {}, e: {}}
        """;
    snapshot("old", false, NODES, "p_a", "p_b", "p_c");
    snapshot("new", false, NODES, "p_a", "p_b");
    snapshot("db", false, NODES, "p_d", "p_e");

    assertThat(steps(plan(file, Map.of())))
        .containsExactlyInAnyOrder("new[p_a, p_b]n2", "old[p_c]n2", "db[p_d, p_e]n1");
    assertThat(steps(plan(file, Map.of("p_d", "n2")))).contains("db[p_e]n2");
    assertThat(plan(file, Map.of("p_a", "n1")).obstacles()).containsOnlyKeys("p_b", "p_c");
  }

  @Test
  void replicas_are_spread_and_a_directory_is_read_where_it_is() throws Exception {
    var file =
        """
        services:
          db: {image: x, volumes: [/data], deploy: {replicas: 2}}
          web: {image: x, volumes: ["a:/a"]}
        volumes: {a: {}}
        """;
    var name = DataMounts.anonymousVolume("p_db", "/data").replace("{{.Task.Slot}}", "");
    snapshot("s1", false, NODES, name + 1);
    snapshot("s2", false, NODES, name + 2);
    snapshot("s3", false, NODES.subList(1, 2), "p_a");

    assertThat(steps(plan(file, Map.of())))
        .containsExactly("s3[p_a]n2", "s1[" + name + "1]n1", "s2[" + name + "2]n2");
  }

  /// Returns the nodes for two volumes of 5 GiB each, whose services are limited to 2 GiB.
  private List<String> chosen(Map<String, String> homes, Node... nodes) throws ComposeException {
    var file =
        """
        services:
          a: {image: x, volumes: ["a:/a"], mem_limit: 2g}
          b: {image: x, volumes: ["b:/b"], mem_limit: 2g}
        volumes: {a: {}, b: {}}
        """;
    snapshot("a", false, List.of(nodes), "p_a");
    snapshot("b", false, List.of(nodes), "p_b");
    return plan(file, homes).steps().stream().map(step -> step.node().name()).toList();
  }

  @Test
  void the_node_with_the_most_unclaimed_memory_gets_the_project() throws Exception {
    assertThat(chosen(Map.of(), node("n1"), node("n2", 16, false))).containsExactly("n2", "n2");

    tasks.add(
        ModelJson.read(
            Task.class,
            """
            {"ID": "t", "NodeID": "n2", "Spec": {"ContainerSpec": {}, "Resources": {"Limits": {"MemoryBytes": %d}}}}\
            """
                .formatted(10 * GIB)));
    assertThat(chosen(Map.of(), node("n1"), node("n2", 16, false))).containsExactly("n1", "n1");
  }

  @Test
  void a_project_stays_with_its_data_unless_that_node_lacks_memory() throws Exception {
    var homes = Map.of("p_a", "n1");

    assertThat(chosen(homes, node("n1"), node("n2", 16, false))).containsExactly("n1");
    assertThat(chosen(homes, node("n1", 3, false), node("n2"))).containsExactly("n2");
    assertThat(chosen(homes, node("n1", 1, false), node("n2", 2, false))).containsExactly("n2");
  }

  @Test
  void a_node_without_room_on_its_disk_is_the_last_choice() throws Exception {
    assertThat(chosen(Map.of(), node("n1", 16, true), node("n2"))).containsExactly("n2", "n2");
    assertThat(chosen(Map.of(), node("n1", 16, true))).containsExactly("n1", "n1");

    freeBytes.put("n1", 7 * GIB);
    assertThat(chosen(Map.of(), node("n1", 16, false), node("n2"))).containsExactly("n1", "n2");
  }

  @Test
  void what_would_start_empty_or_old_is_an_obstacle() throws Exception {
    var file =
        """
        services:
          db: {image: x, volumes: ["none:/a", "dumped:/b", "bound:/c", "read:/d:ro", "tmp:/e"]}
        volumes:
          none: {}
          dumped: {}
          read: {}
          tmp: {labels: {skep.scratch: "true"}}
          bound: {driver_opts: {type: ext4, device: /dev/sdb}}
        """;
    snapshot("old", false, NODES, "p_dumped", "p_bound");
    snapshot("new", true, NODES, "p_dumped");

    var plan = plan(file, Map.of());

    assertThat(plan.steps()).isEmpty();
    assertThat(plan.obstacles()).containsOnlyKeys("p_none", "p_dumped", "p_bound");
  }

  @Test
  void a_volume_that_was_kept_at_a_rename_comes_from_the_snapshots_of_its_old_name()
      throws Exception {
    var file =
        """
        services: {db: {image: x, volumes: ["pgdata:/a", "wal:/b"]}}
        volumes: {pgdata: {}, wal: {}}
        """;
    snapshot("stale", false, NODES, "p_pgdata");
    snapshot("new", false, NODES, "p_data", "p_wal");
    keptAs.put("p_data", "p_pgdata");

    assertThat(plan(file, Map.of()).steps())
        .singleElement()
        .extracting(RestorePlan.RestoreStep::names)
        .isEqualTo(Map.of("p_pgdata", "p_data", "p_wal", "p_wal"));
  }

  @Test
  void a_host_directory_is_created_with_the_options_of_its_volume() throws Exception {
    var file =
        """
        services: {db: {image: x, volumes: ["bound:/a", "plain:/b"]}}
        volumes: {plain: {}, bound: {driver_opts: {type: none, o: bind, device: /srv/x}}}
        """;
    snapshot("s1", false, NODES, "p_bound", "p_plain");
    var plan = plan(file, Map.of());

    assertThat(plan.obstacles()).isEmpty();
    assertThat(plan.steps().getFirst().bound())
        .singleElement()
        .satisfies(volume -> assertThat(volume.options()).containsEntry("device", "/srv/x"));
  }

  @Test
  void data_without_a_schedule_is_named() throws Exception {
    var file =
        """
        services:
          db: {image: x, volumes: ["db:/a", "wal:/b", "/var/run/docker.sock:/s"]}
          web: {image: x, volumes: ["up:/a", "cache:/b", "nfs:/c", "/etc/x:/d:ro"]}
        volumes:
          db: {labels: {%s}}
          nfs: {driver_opts: {type: nfs, o: addr=s, device: ":/x"}}
          wal: {}
          up: {}
          cache: {}
        """;
    var files = file.formatted(SCHEDULED);
    var planned =
        ModelJson.read(
            VolumeInfo.class,
            """
            {"Name": "p_up", "Type": "local", "Backup": {"NextRun": "2026-01-01T00:00:00Z"}}\
            """);

    assertThat(data(files).uncovered()).containsExactly("p_cache", "p_nfs", "p_up");
    assertThat(data(files, planned).uncovered()).containsExactly("p_cache", "p_nfs");
    assertThat(data(file.formatted(SCHEDULED + ", skep.backup.command: dump")).uncovered())
        .contains("p_wal");
    assertThat(data(SETTINGS + files).uncovered()).containsExactly("p_nfs");
  }
}
