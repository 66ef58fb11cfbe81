package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// Programs that people use with Docker Swarm, unchanged, on skep's socket. Each is skipped where
/// it is not installed: `apt install ansible python3-docker python3-jsondiff prometheus`.
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ClientsTest {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  /// On host 1, which does not see a checkout in `/tmp`.
  private static final Path RESOURCES = Path.of("/srv/clients");

  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts(2);
    skep.form("worker");
    for (var name : List.of("swarm.yml", "prometheus.yml", "dashboards.py")) {
      skep.host(1).install(Path.of("src/test/resources", name), RESOURCES + "/");
    }
  }

  private static void assumeInstalled(String program) {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin", program)), () -> "no " + program);
  }

  private static String play() {
    var socket = "unix:///run/skep/skep.sock";
    return skep.host(1)
        .exec(
            LIMIT,
            "env",
            "HOME=/root",
            "DOCKER_HOST=" + socket,
            "ansible-playbook",
            "-i",
            "localhost,",
            "-e",
            "ansible_python_interpreter=/usr/bin/python3",
            "-e",
            "socket=" + socket,
            "-e",
            "image=" + skep.image("nginx"),
            RESOURCES.resolve("swarm.yml").toString())
        .ok();
  }

  @Test
  @Order(1)
  void ansible_changes_nothing_the_second_time() {
    assumeInstalled("ansible-playbook");

    assertThat(play()).contains("failed=0").doesNotContain("changed=0");
    assertThat(play()).contains("changed=0", "failed=0");
  }

  @Test
  @Order(2)
  void prometheus_finds_nodes_services_and_tasks_and_reads_the_metrics() {
    assumeInstalled("prometheus");
    // It asks for addresses in networks, where it would reach the tasks.
    skep.typed(1, "network create monitored").ok();
    skep.typed(1, "swarm update --metrics-addr 127.0.0.1:9323").ok();
    skep.typed(
            1,
            "service create --update-monitor 1ms --name seen --network monitored "
                + skep.image("nginx"))
        .ok();
    var command =
        "setsid prometheus --config.file=%s --storage.tsdb.path=/tmp/tsdb >/tmp/prometheus.log 2>&1 &"
            .formatted(RESOURCES.resolve("prometheus.yml"));
    skep.shell(1, command).ok();

    Await.within(
        Duration.ofMinutes(2),
        "targets of all kinds",
        () -> {
          var targets = skep.shell(1, "curl -s localhost:9090/api/v1/targets").stdout();
          return targets.contains("\"__meta_dockerswarm_node_hostname\":\"docker-node02\"")
              && targets.contains("\"__meta_dockerswarm_service_name\":\"seen\"")
              && targets.contains("\"__meta_dockerswarm_task_state\":\"running\"");
        });
    var query = "curl -s localhost:9090/api/v1/query -d 'query={job=\"skep\",service=\"seen\"}'";
    Await.within(
        Skep.SOON,
        "numbers of the service",
        () -> skep.shell(1, query).stdout().contains("skep_service_tasks_running"));
    assertThat(skep.shell(1, "grep -c level=error /tmp/prometheus.log").stdout()).isEqualTo("0\n");
    skep.shell(1, "kill $(pgrep -x prometheus)").ok();
  }

  /// Portainer, swarmpit and dozzle ask from inside a container, at the socket that it mounts.
  @Test
  @Order(3)
  void dashboards_find_all_that_they_read() {
    var mounts =
        Stream.of(
                "/usr:/usr",
                "/usr/lib:/lib",
                "/usr/lib64:/lib64",
                RESOURCES + ":/requests",
                "/var/run/docker.sock:/var/run/docker.sock")
            .map(each -> "--mount type=bind,src=%s,dst=%s ".formatted((Object[]) each.split(":")))
            .collect(Collectors.joining());
    skep.typed(
            1,
            "service create --update-monitor 1ms --name dashboard --label skep.socket-access=full"
                + " --constraint node.role==manager "
                + mounts
                + skep.image("nginx"))
        .ok();

    var script =
        "docker exec %s /usr/bin/python3 /requests/dashboards.py /var/run/docker.sock %s"
            .formatted(skep.containers(1, "dashboard").getFirst(), skep.image("nginx"));
    assertThat(skep.host(1).exec(LIMIT, "sh", "-c", script).ok()).isEqualTo("ok");
  }
}
