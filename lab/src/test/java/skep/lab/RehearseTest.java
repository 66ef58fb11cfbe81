package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Five failures are rehearsed, and then caused by power cuts. The facts are the containers and
/// volumes of the hosts' Engines, and whether a write succeeds. Hosts 1 to 3 are managers.
@Tag("slow")
final class RehearseTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Duration STEADY = Duration.ofSeconds(3);
  private static final Map<String, Integer> REPLICAS =
      Map.of("web", 4, "spread", 4, "db", 1, "ssd", 2, "kv", 2);
  private static final String FORMAT =
      "{{with .Named}}quorum {{.QuorumHolds}}\n"
          + "{{range .Services}}service {{.Name}} {{.Running}}\n{{end}}"
          + "{{range .Volumes}}volume {{.Name}}\n{{end}}{{end}}";

  private final Skep skep = Skep.onFreshHosts(4);

  @Test
  void forecast_and_fact_agree() {
    skep.form("manager", "manager", "worker");
    skep.typed(1, "node label %s disk=ssd".formatted(name(3))).ok();
    skep.typed(1, "node label %s disk=ssd".formatted(name(4))).ok();
    create("web", "");
    create("spread", "--replicas-max-per-node 1 ");
    create("db", "--constraint node.role==worker --mount src=pgdata,dst=/data ");
    create("ssd", "--constraint node.labels.disk==ssd ");
    create("kv", "--mount src=kv-{{.Task.Slot}},dst=/data ");

    rehearseAndKill(List.of(4), true);
    int leader = skep.leader();
    rehearseAndKill(List.of(leader), true);
    rehearseAndKill(List.of(leader % 3 + 1), true);
    rehearseAndKill(List.of(3, 4), true);
    rehearseAndKill(List.of(2, 3), false);
  }

  private void create(String name, String flags) {
    skep.typed(
            1,
            "service create --name %s --replicas %d %s%s"
                .formatted(name, REPLICAS.get(name), flags, skep.image("nginx")))
        .ok();
  }

  private void rehearseAndKill(List<Integer> victims, boolean hasQuorum) {
    var all = List.of(1, 2, 3, 4);
    var others = all.stream().filter(host -> !victims.contains(host)).toList();
    int observer = others.getFirst();
    Await.within(
        LIMIT,
        "all managers answer and all tasks run",
        () ->
            skep.typed(observer, "rehearse --format {{.ReachableManagers}}{{.DownNodes}}")
                    .ok()
                    .matches("3(\\[])?")
                && containers(all).equals(REPLICAS));
    var words = new ArrayList<>(List.of("rehearse"));
    victims.forEach(host -> words.add(name(host)));
    System.out.println(skep.ok(observer, words.toArray(String[]::new)));
    words.addAll(List.of("--format", FORMAT));
    var forecast = skep.ok(observer, words.toArray(String[]::new)).lines().toList();
    var expected = new TreeMap<>(REPLICAS);
    var lost = new TreeSet<String>();
    for (var line : forecast) {
      var cells = List.of(line.split(" "));
      switch (cells.getFirst()) {
        case "service" -> expected.put(cells.get(1), Integer.parseInt(cells.get(2)));
        case "volume" -> lost.add(cells.get(1));
        default -> assertThat(line).isEqualTo("quorum " + hasQuorum);
      }
    }
    assertThat(victims.stream().flatMap(host -> docker(host, "volume ls -q").stream()))
        .containsExactlyInAnyOrderElementsOf(lost);

    victims.parallelStream().forEach(host -> skep.host(host).kill());

    if (hasQuorum) {
      Await.within(
          LIMIT,
          "the hosts are Down",
          () -> skep.typed(observer, "node ls").stdout().split("Down", -1).length > victims.size());
    }
    awaitSteady(others, expected);
    assertThat(skep.typed(observer, "swarm update --task-history-limit 4").exit() == 0)
        .isEqualTo(hasQuorum);
    assertThat(containers(others)).isEqualTo(expected);
    victims.parallelStream()
        .forEach(
            host -> {
              skep.host(host).start();
              skep.startDaemon(host);
            });
  }

  /// A count that is reached on the way to a higher one does not last.
  private void awaitSteady(List<Integer> hosts, Map<String, Integer> expected) {
    Await.within(LIMIT, "containers are " + expected, () -> containers(hosts).equals(expected));
    long began = System.nanoTime();
    while (System.nanoTime() - began < STEADY.toNanos()) {
      assertThat(containers(hosts)).isEqualTo(expected);
    }
  }

  private SortedMap<String, Integer> containers(List<Integer> hosts) {
    var counts = new TreeMap<String, Integer>();
    REPLICAS.keySet().forEach(service -> counts.put(service, 0));
    hosts.stream()
        .flatMap(host -> docker(host, "ps --format {{.Names}}").stream())
        .forEach(name -> counts.merge(name.substring(0, name.indexOf('.')), 1, Integer::sum));
    return counts;
  }

  private List<String> docker(int host, String line) {
    return skep.host(host).exec(("docker " + line).split(" ")).ok().lines().toList();
  }

  private static String name(int host) {
    return "docker-node0" + host;
  }
}
