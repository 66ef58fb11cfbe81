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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// One swarm of three managers on Engine 20.10 is upgraded by hand from level 0 through a list of
/// releases to this build. Containers and services stay, each release shares the swarm with this
/// build and leads it, and this build opens the state directory and the backup of each.
///
/// | host | runs |
/// |---|---|
/// | h1 | each release in turn, and tasks from the first project on |
/// | h2 | level 0 and then this build, and tasks all the time |
/// | h3 | each release, and this build between any two of them; no tasks |
///
/// A subclass needs [OrderedSteps].
abstract class UpgradeChain {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final Pattern TOKEN = Pattern.compile("\"Manager\":\"(SKEPTKN-[^\"]+)\"");
  private static final Pattern NAME = Pattern.compile("\"Spec\":\\{\"Name\":\"(web|kept-\\d+)\"");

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
  private final List<Release> releases;
  private int briefCount;

  /// @param releases in order, from level 0 to the last release
  UpgradeChain(List<Release> releases) {
    this.releases = releases;
  }

  final List<Release> releases() {
    return releases;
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
  @MethodSource("releases")
  void a_release_and_this_build_lead_in_turn(Release release) {
    var containers = hosts.containers();
    if (release.level() == 0) {
      restart(2, Skep.jar());
      lead(2);
      // The oldest release falls behind, and gets a snapshot from this build.
      skep.stopDaemon(1);
      IntStream.range(0, 60).forEach(_ -> writeBriefly());
      writeUntilSnapshot(2);
      start(1, release.jar());
      lead(1);
    } else {
      skep.stopDaemon(3);
      skep.shell(3, Skep.KILL_ALL); // The manual asks to stop the proxy of a node that goes back.
      start(3, release.jar());
      lead(2);
      restart(1, release.jar());
      lead(1);
      writeUntilSnapshot(3);
    }
    hosts.sh(3, "skep swarm backup --key-file /srv/key /srv/backup-" + release.level());
    backedUp.put(release, Set.copyOf(services));
    assertThat(hosts.containers()).isEqualTo(containers);
    deployProject(release);

    restart(3, Skep.jar());
    lead(3);
    if (release.level() < 2) {
      hosts.await(3, "skep volume create data 2>&1 | grep 'version of skep on docker-node01$'");
    }
  }

  private void deployProject(Release release) {
    if (release.equals(first.release())) {
      assertThat(deploy(first)).as("it lacks Compose's rules").contains("upgrade");
    } else if (release.equals(ipv4.release())) {
      assertThat(deploy(ipv4)).contains("_web is open on all addresses");
    } else if (release.equals(last.release())) {
      assertThat(deploy(last)).doesNotContain("warning");
    }
  }

  private String deploy(UpgradedProject project) {
    if (deployed.isEmpty()) {
      hosts.sh(1, "skep node update --availability active docker-node01");
    }
    deployed.add(project);
    return project.deploy();
  }

  @Test
  @Order(2)
  void neither_the_last_upgrade_nor_the_next_up_replaces_a_task() {
    var containers = hosts.containers();
    restart(1, Skep.jar());
    lead(1);
    hosts.await(1, "skep volume create data");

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
  @Order(3)
  void the_projects_can_be_changed_also_by_the_client_of_the_last_release() {
    Stream.of(first, last).filter(deployed::contains).parallel().forEach(UpgradedProject::change);

    if (deployed.contains(first)) {
      assertThat(first.workers()).as("each has data").containsExactly(1, 1);
    }
    assertThat(last.workers()).as("they share a volume").containsExactlyInAnyOrder(2, 0);
    last.changeWithOldClient();
  }

  @Test
  @Order(4)
  void a_release_refuses_a_log_with_newer_features() {
    skep.stopDaemon(3);
    hosts.host(1).kill();
    hosts.host(2).kill();

    for (int level : List.of(0, 1)) {
      hosts.install(3, new Release(level).jar());
      var refused = skep.run(3, "daemon");
      assertThat(refused.exit()).isNotZero();
      assertThat(refused.stderr())
          .containsAnyOf("this build reads version 2", "written by a newer version of skep");
    }
  }

  @Test
  @Order(5)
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

  /// Makes two commits. This build keeps 100 from before its snapshot for a follower that is
  /// behind.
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
