package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// An upgrade of a swarm by hand, manager by manager: a release and this build lead in turn. Three
/// managers and a worker, each started by the launcher of its version.
@Tag("slow")
@DeletesHosts
class MixedVersionsTest {
  /// A manager of level 0 takes a snapshot after 5,000 commits, and later ones after 1,000.
  private static final int MOST_COMMITS = 6_000;

  /// This build keeps 100 entries from before its snapshot. A follower that lacks more gets the
  /// snapshot.
  private static final int FEWEST_COMMITS = 200;

  private static final Duration SOON = Duration.ofMinutes(2);
  private static final Pattern TOKEN = Pattern.compile("\"(Worker|Manager)\":\"(SKEPTKN-[^\"]+)\"");
  private static final Pattern NAME = Pattern.compile("\"Spec\":\\{\"Name\":\"([^\"]+)\"");

  /// Of the service web. A manager that knew a field no more would write the service back without
  /// it.
  private static final List<String> SETTINGS =
      List.of(
          "\"Labels\":{\"team\":\"blue\"}",
          "\"Env\":[\"A=1\",\"B=2\"]",
          "\"Constraints\":[\"node.role==worker\"]",
          "\"Parallelism\":2");

  private final TreeMap<String, Node> nodes = new TreeMap<>();
  private final Set<String> created = new TreeSet<>();

  private Skep skep;

  @BeforeEach
  void start_hosts() {
    skep = new Skep(Lab.recreate(4));
  }

  @AfterEach
  void delete_hosts() {
    if (skep != null) {
      Skep.scrap(skep.lab());
    }
  }

  @ParameterizedTest
  @MethodSource("skep.lab.Release#chosen")
  void old_and_new_managers_lead_in_turn_and_nothing_is_lost(Release release) {
    var now = Skep.jar();
    var old = release.jar();
    form(old);
    create("web", 3);
    Await.within(SOON, "3 tasks run", () -> containers().size() == 3);
    var containers = containers();

    // A new manager reads an old one's snapshot and log, and follows an old leader.
    writeUntilSnapshot(node("a"));
    node("b").restart(now);
    write();

    // A new manager leads old ones. The one that was away gets a snapshot from it.
    node("c").stop();
    lead("b");
    writeUntilSnapshot(node("b"));
    node("c").start(old);
    write();

    // An old manager leads again, now by what a new one wrote.
    lead("c");
    write();
    node("a").restart(now);
    write();

    // An upgrade that is taken back, and made again.
    node("b").restart(old);
    write();
    node("b").restart(now);

    lead("a");
    node("c").restart(now);
    for (var leader : List.of("a", "b", "c")) {
      lead(leader);
      write();
      assertThat(services()).as("led by " + leader).isEqualTo(created);
    }
    assertThat(containers()).isEqualTo(containers);
    assertThat(ask("GET", "/services/web", "")).contains(SETTINGS);
  }

  @Test
  void a_feature_waits_for_the_last_manager_of_level_0_and_keeps_it_out_from_then_on() {
    assertVolumesWaitFor(new Release(0));
  }

  @Test
  void a_feature_waits_for_the_last_manager_of_level_1_and_keeps_it_out_from_then_on() {
    assertVolumesWaitFor(new Release(1));
  }

  private void assertVolumesWaitFor(Release release) {
    var now = Skep.jar();
    var old = release.jar();
    form(old);
    node("a").restart(now);
    node("b").restart(now);
    lead("a");

    // The new leader hears of its own level as soon as its agent has found it.
    Await.within(SOON, "only c is in the way", () -> refusal().contains("version of skep on c\n"));
    node("c").restart(now);
    Await.within(SOON, "the leader knows of the upgrade", () -> refusal().isEmpty());

    var upgraded = node("c");
    upgraded.stop();
    upgraded.install(old);
    var refused = skep.run(upgraded.number, "daemon");
    assertThat(refused.exit()).isNotZero();
    assertThat(refused.stderr())
        .containsAnyOf("this build reads version 2", "written by a newer version of skep");
    upgraded.start(now);
  }

  @Test
  void the_cause_of_a_wait_needs_all_managers_and_keeps_no_old_one_out() {
    var old = new Release(18).jar();
    form(old);
    node("a").restart(Skep.jar());
    node("b").restart(Skep.jar());
    lead("a");
    assertThat(waitingTask("early")).doesNotContain("SkepCause");

    node("c").restart(Skep.jar());
    Await.within(
        SOON,
        "a cause is stored",
        () -> waitingTask("late" + created.size()).contains("SkepCause"));

    node("c").restart(old);
    lead("c");
    write();
    assertThat(services()).isEqualTo(created);
  }

  /// Creates a service that no node can run, and returns its task as skep's client gets it.
  private String waitingTask(String name) {
    ask("POST", "/services/create", spec(name, 1).replace("node.role==worker", "node.id==none"));
    created.add(name);
    var inspect =
        "curl -sG -H 'Skep-Scope: swarm' --unix-socket /run/skep/skep.sock http://skep/tasks --data-urlencode 'filters={\"service\":[\"%s\"]}'"
            .formatted(name);
    Await.within(
        SOON, "its task waits", () -> skep.shell(1, inspect).stdout().contains("no suitable node"));
    return skep.shell(1, inspect).ok();
  }

  /// Creates a volume, and returns the error; empty if there was none.
  private String refusal() {
    var result = skep.typed(node("a").number, "volume create data");
    return result.exit() == 0 ? "" : result.stderr();
  }

  private void form(Path jar) {
    for (var name : List.of("a", "b", "c", "worker")) {
      var node = new Node(name, nodes.size() + 1);
      nodes.put(name, node);
      node.start(jar);
    }
    var first = node("a");
    exchange(first, "POST", "/swarm/init", membership(first, "drain", ""));
    if (skep.ok(first.number, "swarm", "update", "--help").contains("--worker-access")) {
      skep.ok(first.number, "swarm", "update", "--worker-access", "full");
    }
    var tokens = new TreeMap<String, String>();
    TOKEN
        .matcher(exchange(first, "GET", "/swarm", ""))
        .results()
        .forEach(found -> tokens.put(found.group(1), found.group(2)));
    for (var name : List.of("b", "c", "worker")) {
      boolean isWorker = name.equals("worker");
      var token = tokens.get(isWorker ? "Worker" : "Manager");
      var joining =
          ",\"RemoteAddrs\":[\"%s\"],\"JoinToken\":\"%s\"".formatted(first.address, token);
      var availability = isWorker ? "active" : "drain";
      exchange(node(name), "POST", "/swarm/join", membership(node(name), availability, joining));
    }
  }

  private static String membership(Node node, String availability, String more) {
    return "{\"ListenAddr\":\"%s\",\"AdvertiseAddr\":\"%s\",\"Availability\":\"%s\"%s}"
        .formatted(node.address, node.address, availability, more);
  }

  private Node node(String name) {
    return Optional.ofNullable(nodes.get(name)).orElseThrow();
  }

  private void lead(String name) {
    Await.within(
        SOON,
        name + " leads",
        () -> {
          try {
            ask("POST", "/skep/transfer-leader?to=" + name, "");
            return node("worker").socket().nodes().stream()
                .anyMatch(seen -> seen.isLeader() && seen.hostname().equals(name));
          } catch (IllegalStateException | UncheckedIOException notYet) {
            return false;
          }
        });
  }

  /// A service without tasks, which is to be there for ever.
  private void write() {
    create("after-" + created.size(), 0);
  }

  /// A snapshot replaces the file of the log.
  private void writeUntilSnapshot(Node leader) {
    writeBriefly(leader, FEWEST_COMMITS);
    var file = leader.logInode();
    for (int commits = 0; leader.logInode().equals(file); commits += 100) {
      assertThat(commits).as("commits without a snapshot").isLessThan(MOST_COMMITS);
      writeBriefly(leader, 100);
    }
  }

  /// Straight to the leader, because forwarding would double the time.
  private void writeBriefly(Node leader, int commits) {
    for (int i = 0; i < commits; i += 2) {
      exchange(leader, "POST", "/services/create", spec("brief", 0));
      exchange(leader, "DELETE", "/services/brief", "");
    }
  }

  private void create(String name, int replicas) {
    ask("POST", "/services/create", spec(name, replicas));
    created.add(name);
  }

  private String spec(String name, int replicas) {
    return """
    {"Name":"%s","Labels":{"team":"blue"},
     "TaskTemplate":{"ContainerSpec":{"Image":"%s","Env":["A=1","B=2"]},
       "Placement":{"Constraints":["node.role==worker"]}},
     "Mode":{"Replicated":{"Replicas":%d}},"UpdateConfig":{"Parallelism":2}}\
    """
        .formatted(name, skep.image("nginx"), replicas);
  }

  private Set<String> services() {
    return NAME.matcher(ask("GET", "/services", ""))
        .results()
        .map(found -> found.group(1))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// Ids of the tasks that run. A task never changes its container.
  private Set<String> containers() {
    return node("worker").socket().tasks().stream()
        .filter(SwarmSocket.TaskSeen::isRunning)
        .map(SwarmSocket.TaskSeen::id)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /// Through the worker, which never stops and finds the current leader.
  private String ask(String method, String target, String body) {
    if (!method.equals("GET")) {
      return exchange(node("worker"), method, target, body);
    }
    // A read has two seconds, and on a busy machine a change of leader takes longer.
    var responses = new ArrayList<String>();
    Await.within(
        SOON,
        "an answer to " + target,
        () -> {
          try {
            return responses.add(exchange(node("worker"), method, target, body));
          } catch (UncheckedIOException notYet) {
            return false;
          } catch (IllegalStateException refused) {
            assertThat(refused).hasMessageContaining("status=503");
            return false;
          }
        });
    return responses.getFirst();
  }

  /// @throws IllegalStateException with the response when it is refused
  private static String exchange(Node node, String method, String target, String body) {
    return node.socket().exchange(method, target, body);
  }

  /// A daemon: its state directory stays, its process and its version change.
  private final class Node {
    private final String name;
    private final int number;
    private final String address;
    private final SwarmSocket socket;

    Node(String name, int number) {
      this.name = name;
      this.number = number;
      this.address = skep.host(number).address() + ":2377";
      this.socket = skep.socket(number);
      skep.shell(number, "hostname %1$s; echo %1$s >/etc/hostname".formatted(name)).ok();
    }

    void install(Path jar) {
      skep.host(number).install(jar, "/usr/local/lib/skep.jar");
      skep.host(number).install(Skep.launcherOf(jar), "/usr/local/bin/skep");
    }

    void start(Path jar) {
      install(jar);
      skep.startDaemon(number);
    }

    void stop() {
      skep.stopDaemon(number);
    }

    /// Comes back when the swarm counts on this manager again.
    void restart(Path jar) {
      stop();
      start(jar);
      Await.within(
          SOON,
          name + " is reachable",
          () ->
              MixedVersionsTest.this
                  .ask("GET", "/nodes/" + name, "")
                  .contains("\"Reachability\":\"reachable\""));
    }

    String logInode() {
      return skep.shell(number, "stat -c %i /var/lib/skep/raft/raft.log").ok();
    }

    SwarmSocket socket() {
      return socket;
    }
  }
}
