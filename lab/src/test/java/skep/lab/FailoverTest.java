package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/// One of three managers loses its daemon, its power, its disk or its network. The others go on
/// within seconds, every acknowledged write is kept, and what `skep rehearse` forecast comes true.
///
/// `-Dskep.kills=20` kills more leaders, for a better median of the time that a write waits.
@Tag("slow")
@Isolated("it asserts short times")
final class FailoverTest {
  private static final int KILLS = Integer.getInteger("skep.kills", 3);
  private static final Duration NEW_LEADER = Duration.ofSeconds(10);
  private static final Duration TASKS_MOVED = Duration.ofSeconds(12);
  private static final Duration NOTICED = Duration.ofSeconds(15);
  private static final Duration BACK = Duration.ofMinutes(2);
  private static final int[] HOSTS = {1, 2, 3};
  private static final Map<String, Integer> REPLICAS = Map.of("web", 3, "spread", 3, "db", 1);
  private static final String FORECAST =
      "{{with .Named}}quorum {{.QuorumHolds}}\n"
          + "{{range .Services}}service {{.Name}} {{.Running}}\n{{end}}"
          + "{{range .Volumes}}volume {{.Name}}\n{{end}}{{end}}";

  private static Skep skep;

  private final List<String> acknowledged = new ArrayList<>();

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts();
    skep.form("manager", "manager");
  }

  @BeforeEach
  void awaitHealth() {
    for (int host : HOSTS) {
      var socket = skep.socket(host);
      Await.within(BACK, "h" + host + " sees three healthy nodes", () -> isHealthy(socket));
    }
  }

  @Test
  void a_write_waits_briefly_for_the_next_leader() {
    var waits = new ArrayList<Duration>();
    for (int kill = 0; kill < KILLS; kill++) {
      int leader = skep.leader();
      var client = skep.socket(others(leader)[0]);
      write(client, "before-" + kill);

      skep.killDaemon(leader);
      long died = System.nanoTime();
      write(client, "after-" + kill);

      waits.add(Duration.ofNanos(System.nanoTime() - died));
      skep.startDaemon(leader);
      awaitHealth();
    }

    assertNothingWasLost();
    waits.sort(null);
    var median = waits.get(waits.size() / 2);
    System.out.printf(
        "failover, %d kills: median %d ms, max %d ms to the first acknowledged write%n",
        KILLS, median.toMillis(), waits.getLast().toMillis());
    assertThat(median).isLessThanOrEqualTo(Await.onThisMachine(Duration.ofSeconds(2)));
    assertThat(waits.getLast()).isLessThanOrEqualTo(Await.onThisMachine(NEW_LEADER));
  }

  @Test
  void a_power_cut_of_the_leader_has_the_rehearsed_effect() {
    int leader = skep.leader();
    int[] others = others(leader);
    var name = "docker-node0" + leader;
    skep.ok(1, "volume", "create", "--node", name, "pgdata");
    create("web", "");
    create("spread", "--replicas-max-per-node 1 ");
    create("db", "--mount src=pgdata,dst=/data ");
    Await.within(BACK, "all tasks run", () -> running(HOSTS).equals(REPLICAS));
    Await.within(
        BACK,
        "the leader knows it",
        () -> skep.socket(leader).tasks().stream().filter(task -> task.isRunning()).count() == 7);
    assertThat(skep.ok(1, "rehearse", name, "--format", FORECAST).lines())
        .containsExactlyInAnyOrder(
            "quorum true", "service spread 2", "service db 0", "volume pgdata");
    assertThat(skep.host(leader).exec("docker", "volume", "ls", "-q").ok()).isEqualTo("pgdata");
    var forecast = Map.of("web", 3, "spread", 2, "db", 0);
    var client = skep.socket(others[0]);

    long died = System.nanoTime();
    skep.host(leader).kill();

    Await.within(NEW_LEADER, "a write succeeds", () -> tryWrite(client, "afterwards"));
    var left = TASKS_MOVED.minusNanos(System.nanoTime() - died);
    Await.within(left, "all tasks run elsewhere", () -> skep.running("web", others) == 3);
    skep.host(leader).start();
    // No further task has started while the host was booting.
    assertThat(running(others)).isEqualTo(forecast);
    skep.startDaemon(leader);
    assertNothingWasLost();
    assertThat(skep.containers(leader, "web")).isEmpty();
    REPLICAS.keySet().forEach(client::remove);
  }

  @Test
  void a_follower_with_a_full_disk_loses_nothing() {
    int follower = others(skep.leader())[0];
    var client = skep.socket(others(follower)[1]);
    write(client, "before-full");

    Lab.run(BACK, List.of("fill", skep.host(follower).name())).ok();

    assertThat(IntStream.range(0, 20).filter(number -> tryWrite(client, "full-" + number)).count())
        .as("writes while two of three managers have room")
        .isGreaterThan(15);
    Lab.run(BACK, List.of("unfill", skep.host(follower).name())).ok();
    // A manager whose disk failed stops voting; its daemon may have ended or may still answer.
    skep.shell(follower, "kill -9 " + Skep.DAEMON);
    skep.startDaemon(follower);
    assertNothingWasLost();
  }

  @Test
  void a_leader_that_is_cut_off_knows_it_and_catches_up() {
    int leader = skep.leader();

    skep.host(leader).cut();
    try {
      Await.within(
          NOTICED, "it knows", () -> status(leader).contains("NO QUORUM  1/3 managers, 2 needed"));
      write(skep.socket(others(leader)[0]), "meanwhile");
    } finally {
      skep.host(leader).heal();
    }

    assertNothingWasLost();
    write(skep.socket(leader), "healed");
  }

  private void assertNothingWasLost() {
    awaitHealth();
    for (int host : HOSTS) {
      assertThat(skep.ok(host, "service", "ls", "--format", "{{.Name}}").lines())
          .containsAll(acknowledged);
    }
  }

  private void write(SwarmSocket client, String name) {
    Await.within(Skep.SOON, name + " is acknowledged", () -> tryWrite(client, name));
  }

  /// A group between two leaders refuses or does not answer. A conflict means that an earlier try
  /// has succeeded.
  private boolean tryWrite(SwarmSocket client, String name) {
    try {
      client.create(name, 0, skep.image("nginx"));
    } catch (IllegalStateException | UncheckedIOException e) {
      if (!String.valueOf(e.getMessage()).contains("name conflicts")) {
        return false;
      }
    }
    return acknowledged.add(name);
  }

  private static void create(String name, String flags) {
    skep.typed(
            1,
            "service create -d --name %s --replicas %d %s%s"
                .formatted(name, REPLICAS.get(name), flags, skep.image("nginx")))
        .ok();
  }

  private static SortedMap<String, Integer> running(int[] hosts) {
    var counts = new TreeMap<String, Integer>();
    REPLICAS.keySet().forEach(service -> counts.put(service, skep.running(service, hosts)));
    return counts;
  }

  private static boolean isHealthy(SwarmSocket socket) {
    try {
      return socket.exchange("GET", "/skep/status", "").contains("\"State\":\"HEALTHY\"")
          && socket.nodes().stream().allMatch(SwarmSocket.NodeSeen::isReady);
    } catch (IllegalStateException | UncheckedIOException _) {
      return false;
    }
  }

  private static String status(int host) {
    return skep.typed(host, "swarm status").stdout();
  }

  private static int[] others(int host) {
    return IntStream.of(HOSTS).filter(other -> other != host).toArray();
  }
}
