package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.lab.SwarmSocket.NodeSeen;

/// One swarm of three managers on Engine 20.10 is upgraded by hand from level 0, through a list of
/// releases, to the last release. This build refuses the swarm until then. It then shares the swarm
/// with the last release, takes it over, and restores the backup of each release. Containers and
/// services stay throughout.
///
/// h2 runs tasks all the time, h1 from the first project on, and h3 never.
///
/// A subclass needs [OrderedSteps].
abstract class UpgradeChain {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final Pattern TOKEN = Pattern.compile("\"Manager\":\"(SKEPTKN-[^\"]+)\"");
  private static final Pattern NAME = Pattern.compile("\"Spec\":\\{\"Name\":\"(web|kept-\\d+)\"");

  private static final String CHECKSUMS =
      "cd /var/lib/skep; find certificates raft data.key *.json -type f | sort | xargs sha256sum";

  /// A manager that no longer knew one of these would write a service back without it.
  private static final List<String> SETTINGS =
      List.of(
          "\"Labels\":{\"team\":\"blue\"}",
          "\"Env\":[\"A=1\",\"B=2\"]",
          "\"Constraints\":[\"node.role==manager\"]",
          "\"Parallelism\":2");

  @AutoClose private final BareHosts hosts = BareHosts.many(3, "--old-engine", "h1,h2,h3");
  private final Skep skep = new Skep(hosts.lab());
  private final UpgradedProject first = new UpgradedProject(hosts, new Release(18), "");

  /// After this release, the address `0.0.0.0` came to mean only IPv4.
  private final UpgradedProject ipv4 = new UpgradedProject(hosts, new Release(44), "0.0.0.0:");

  private final UpgradedProject last = new UpgradedProject(hosts, Release.last(), "");
  private final List<UpgradedProject> deployed = new ArrayList<>();
  private final Set<String> services = new TreeSet<>();
  private final Map<Release, Set<String>> backedUp = new LinkedHashMap<>();
  private final List<Release> earlier;
  private int briefCount;

  /// @param earlier in order, from level 0 to [Release#beforeLast]
  UpgradeChain(List<Release> earlier) {
    this.earlier = earlier;
  }

  final List<Release> earlier() {
    return earlier;
  }

  @BeforeAll
  void form() {
    var jar = new Release(0).jar();
    IntStream.of(1, 2, 3).parallel().forEach(number -> start(number, jar));
    skep.socket(1).exchange("POST", "/swarm/init", membership(1, "drain", ""));
    var token = TOKEN.matcher(skep.socket(1).exchange("GET", "/swarm", "")).results().findFirst();
    var joining =
        ",\"RemoteAddrs\":[\"%s:2377\"],\"JoinToken\":\"%s\""
            .formatted(hosts.host(1).address(), token.orElseThrow().group(1));
    skep.socket(2).exchange("POST", "/swarm/join", membership(2, "active", joining));
    skep.socket(3).exchange("POST", "/swarm/join", membership(3, "drain", joining));
    create(1, "web", 2);
    await(
        "both tasks run",
        () -> skep.socket(1).tasks().stream().filter(task -> task.isRunning()).count() == 2);
    hosts.sh(3, "head -c 32 /dev/urandom >/srv/key");
  }

  @Order(1)
  @ParameterizedTest
  @MethodSource("earlier")
  void the_swarm_steps_through_an_earlier_release(Release release) {
    if (release.level() > 0) {
      upgradeAll(release);
    }
    backUp(release);
    Stream.of(first, ipv4).filter(it -> it.release().equals(release)).forEach(this::deploy);
  }

  @Test
  @Order(2)
  void this_builds_apply_refuses_the_earlier_swarm_and_changes_nothing(@TempDir Path home) {
    awaitLevelOf(Release.beforeLast());
    var containers = hosts.containers();
    var daemons = hosts.daemons();

    var refused =
        Operator.at(home)
            .skep("bootstrap", "apply", "--yes", hosts.login(1), hosts.login(2), hosts.login(3));

    assertRefusal(refused);
    assertThat(hosts.daemons()).isEqualTo(daemons);
    assertThat(hosts.containers()).isEqualTo(containers);
    IntStream.of(1, 2, 3).forEach(number -> hosts.sh(number, "test ! -e /opt/skep"));
  }

  @Test
  @Order(3)
  void a_manager_of_this_build_refuses_to_start_and_its_earlier_program_works_again() {
    var containers = hosts.containers();
    skep.stopDaemon(3);
    var checksums = hosts.sh(3, CHECKSUMS);
    hosts.install(3, Skep.jar());

    assertRefusal(skep.run(3, "daemon"));

    assertThat(hosts.sh(3, CHECKSUMS)).isEqualTo(checksums);
    start(3, Release.beforeLast().jar());
    lead(3);
    assertThat(hosts.containers()).isEqualTo(containers);
  }

  /// A refusal names the swarm's version, this build's, and the release to step through.
  private static void assertRefusal(Result result) {
    var output = result.stdout() + result.stderr();
    assertThat(result.exit()).as(output).isNotZero();
    assertThat(output)
        .contains(Release.beforeLast().version(), Skep.version(), Release.last().version());
  }

  @Test
  @Order(4)
  void the_swarm_reaches_the_last_release() {
    upgradeAll(Release.last());
    awaitLevelOf(Release.last());
    backUp(Release.last());
    deploy(last);
  }

  @Test
  @Order(5)
  void the_last_release_and_this_build_lead_in_turn_and_read_each_others_snapshots() {
    var containers = hosts.containers();
    restart(2, Skep.jar());

    catchUpFromSnapshot(2, Release.last().jar());
    catchUpFromSnapshot(1, Skep.jar());

    assertThat(hosts.containers()).isEqualTo(containers);
    lead(1);
    last.deployCopyWithNewClient();
  }

  /// h3 falls behind the snapshot of `leader`, starts again with `jar`, and then leads.
  private void catchUpFromSnapshot(int leader, Path jar) {
    lead(leader);
    skep.stopDaemon(3);
    IntStream.range(0, 60).forEach(_ -> writeBriefly());
    writeUntilSnapshot(leader);
    start(3, jar);
    lead(3);
  }

  /// Restarts one host after another with the release. Afterwards h1 leads.
  private void upgradeAll(Release release) {
    var containers = hosts.containers();
    for (int number : List.of(3, 2, 1)) {
      restart(number, release.jar());
      lead(number);
    }
    assertThat(hosts.containers()).isEqualTo(containers);
  }

  private void awaitLevelOf(Release release) {
    var level = Pattern.compile("\"SkepLevel\": ?" + release.level() + "\\b");
    var inspect = "skep node inspect $(skep node ls -q)";
    await(
        "all nodes have reported level " + release.level(),
        () -> level.matcher(hosts.sh(1, inspect)).results().count() == 3);
  }

  private void backUp(Release release) {
    await("h3 lists " + services, () -> services(3).equals(services));
    hosts.sh(3, "skep swarm backup --key-file /srv/key /srv/backup-" + release.level());
    backedUp.put(release, Set.copyOf(services));
  }

  private void deploy(UpgradedProject project) {
    if (deployed.isEmpty()) {
      hosts.sh(1, "skep node update --availability active docker-node01");
    }
    deployed.add(project);
    project.deploy();
  }

  @Test
  @Order(6)
  void neither_the_last_upgrade_nor_the_next_up_replaces_a_task() {
    var containers = hosts.containers();
    restart(1, Skep.jar());
    lead(1);
    await("all nodes are ready", () -> skep.socket(1).nodes().stream().allMatch(NodeSeen::isReady));

    var outputs = deployed.parallelStream().map(UpgradedProject::upUnchanged).toList();

    assertThat(hosts.containers()).as("%s", outputs).isEqualTo(containers);
    assertThat(skep.socket(1).exchange("GET", "/services/web", "")).contains(SETTINGS);
    assertThat(last.migrations()).as("a one-shot runs once for each `up`").isEqualTo(2);
    if (deployed.contains(ipv4)) {
      assertThat(outputs.get(deployed.indexOf(ipv4))).contains("all -> IPv4 only");
      assertThat(ipv4.migrations()).isEqualTo(2);
    }
    if (deployed.contains(first)) {
      assertThat(first.migrations()).isOne();
      assertThat(skep.run(1, "doctor").stdout()).contains(first.name() + "_web");
    }
  }

  @Test
  @Order(7)
  void the_projects_can_be_changed_also_by_the_client_of_the_last_release() {
    Stream.of(first, last).filter(deployed::contains).parallel().forEach(UpgradedProject::change);

    if (deployed.contains(first)) {
      assertThat(first.workers()).as("each has data").containsExactly(1, 1);
    }
    assertThat(last.workers()).as("they share a volume").containsExactlyInAnyOrder(2, 0);
    last.changeWithOldClient();
  }

  @Test
  @Order(8)
  void an_earlier_release_refuses_the_log_of_this_build() {
    skep.stopDaemon(3);
    hosts.host(1).kill();
    hosts.host(2).kill();

    for (var release : List.of(new Release(0), Release.beforeLast())) {
      hosts.install(3, release.jar());
      var refused = skep.run(3, "daemon");
      assertThat(refused.exit()).isNotZero();
      assertThat(refused.stderr())
          .containsAnyOf("this build reads version 2", "written by a newer version of skep");
    }
  }

  @Test
  @Order(9)
  void this_build_restores_the_backup_of_each_release() {
    hosts.sh(3, "find /var/lib/skep -mindepth 1 -delete");
    start(3, Skep.jar());

    backedUp.forEach((release, expected) -> {
      hosts.sh(
          3,
          "skep swarm restore --advertise-addr %s --key-file /srv/key /srv/backup-%d"
              .formatted(hosts.host(3).address(), release.level()));
      await(release + " is restored", () -> services(3).equals(expected));
      hosts.sh(3, "skep swarm leave --force");
    });
  }

  private String membership(int number, String availability, String more) {
    return "{\"ListenAddr\":\"%1$s:2377\",\"AdvertiseAddr\":\"%1$s:2377\",\"Availability\":\"%2$s\"%3$s}"
        .formatted(hosts.host(number).address(), availability, more);
  }

  private void start(int number, Path jar) {
    hosts.install(number, jar);
    skep.startDaemon(number);
  }

  /// Announces the restart as `bootstrap` does, because the oldest releases do not do it
  /// themselves.
  private void restart(int number, Path jar) {
    var target = "/skep/nodes/docker-node0%d/await?seconds=110".formatted(number);
    skep.socket(number).exchange("POST", target, "");
    skep.stopDaemon(number);
    start(number, jar);
  }

  /// Makes a manager the leader. Then each node lists all services, and creates one more.
  private void lead(int leader) {
    var name = "docker-node0" + leader;
    var socket = skep.socket(leader);
    await(
        name + " leads",
        () -> {
          socket.exchange("POST", "/skep/transfer-leader?to=" + name, "");
          return socket.nodes().stream()
              .anyMatch(node -> node.isLeader() && node.hostname().equals(name));
        });
    for (int number : List.of(1, 2, 3)) {
      await("h" + number + " lists " + services, () -> services(number).equals(services));
      create(number, "kept-" + services.size(), 0);
    }
  }

  /// A manager takes a snapshot after 1,000 commits, and then replaces the log's file.
  private void writeUntilSnapshot(int number) {
    var inode = "stat -c %i /var/lib/skep/raft/raft.log";
    var before = hosts.sh(number, inode);
    for (int commits = 0; hosts.sh(number, inode).equals(before); commits += 100) {
      assertThat(commits).as("commits without a snapshot on h" + number).isLessThan(2_000);
      IntStream.range(0, 50).forEach(_ -> writeBriefly());
    }
  }

  /// Makes two commits. A manager keeps 100 from before its snapshot for a follower that is behind.
  private void writeBriefly() {
    var name = "brief-" + briefCount++;
    var socket = skep.socket(2);
    socket.exchange("POST", "/services/create", spec(name, 0));
    socket.exchange("DELETE", "/services/" + name, "");
  }

  private void create(int number, String name, int replicas) {
    skep.socket(number).exchange("POST", "/services/create", spec(name, replicas));
    services.add(name);
  }

  private String spec(String name, int replicas) {
    return """
    {"Name":"%s","Labels":{"team":"blue"},
     "TaskTemplate":{"ContainerSpec":{"Image":"%s","Env":["A=1","B=2"]},
       "Placement":{"Constraints":["node.role==manager"]}},
     "Mode":{"Replicated":{"Replicas":%d}},"UpdateConfig":{"Parallelism":2}}\
    """
        .formatted(name, skep.image("nginx"), replicas);
  }

  private Set<String> services(int number) {
    return NAME.matcher(skep.socket(number).exchange("GET", "/services", ""))
        .results()
        .map(found -> found.group(1))
        .collect(Collectors.toSet());
  }

  /// Requests may fail meanwhile, as they do during a change of leader.
  private static void await(String what, BooleanSupplier condition) {
    Await.within(
        SOON,
        what,
        () -> {
          try {
            return condition.getAsBoolean();
          } catch (IllegalStateException | UncheckedIOException _) {
            return false;
          }
        });
  }
}
