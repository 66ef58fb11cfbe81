package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Docker's client on skep's socket, for everything: the swarm, and the Docker Engine of the host.
@Tag("lab")
@SharedSwarm("worker")
final class DockerSocketTest {
  private static final String DOCKER = "export DOCKER_HOST=unix:///run/skep/skep.sock; docker ";
  private static Skep skep;

  @BeforeAll
  static void use(Skep shared) {
    skep = shared;
  }

  private static String docker(int host, String arguments) {
    return skep.shell(host, DOCKER + image(arguments)).ok();
  }

  private static String image(String arguments) {
    return arguments.replace("IMAGE", skep.image("nginx"));
  }

  @Test
  void containers_run_are_entered_and_are_logged() {
    assertThat(docker(1, "pull IMAGE")).contains("Status: ");
    assertThat(docker(1, "run --rm IMAGE echo hello")).isEqualTo("hello");
    docker(1, "run -d --name own IMAGE sh -c 'echo first; sleep 1; echo second'");
    assertThat(docker(1, "logs -f own")).isEqualTo("first\nsecond");
    docker(1, "start own");
    assertThat(skep.shell(1, "seq 1 50000 | (" + DOCKER + "exec -i own md5sum)").ok())
        .isEqualTo(skep.shell(1, "seq 1 50000 | md5sum").ok());
    assertThat(skep.shell(1, DOCKER + "exec own sh -c 'exit 7'").exit()).isEqualTo(7);
    assertThat(docker(1, "rm -f own")).isEqualTo("own");
  }

  @Test
  void images_are_built_saved_and_loaded() {
    var file = "printf 'FROM IMAGE\\nRUN echo x >/y\\n' | docker build -q -t mine -";
    assertThat(docker(1, "version >/dev/null; " + file)).startsWith("sha256:");
    assertThat(docker(1, "save mine | docker load")).contains("Loaded image: mine:latest");
    assertThat(docker(1, "rmi mine")).contains("Untagged: mine:latest");
  }

  @Test
  void networks_of_the_swarm_and_of_the_host_are_in_one_list() {
    docker(1, "network create -d overlay --attachable app");
    docker(1, "network create own");
    Await.within(
        Skep.SOON,
        "both hosts have the network",
        () -> skep.shell(2, "docker network inspect app").exit() == 0);

    for (int host : new int[] {1, 2}) {
      assertThat(docker(host, "network ls --format '{{.Name}} {{.Driver}} {{.Scope}}'").lines())
          .as("on a manager and on a worker, which may not ask the swarm")
          .contains("app overlay swarm", "bridge bridge local")
          .doesNotContain("app bridge local");
    }
    assertThat(docker(1, "run --rm --network app IMAGE hostname -i")).startsWith("10.");
    assertThat(docker(2, "network prune -f")).doesNotContain("app");
    assertThat(docker(1, "network rm own app")).isEqualTo("own\napp");
  }

  /// As Traefik does it: the stack mounts `/var/run/docker.sock`.
  @Test
  void a_container_reads_the_swarm_before_and_after_a_restart_of_the_daemon() {
    var programs =
        Stream.of(
                "/usr:/usr",
                "/usr/lib:/lib",
                "/usr/lib64:/lib64",
                "/var/run/docker.sock:/var/run/docker.sock")
            .map(each -> "--mount type=bind,src=%s,dst=%s ".formatted((Object[]) each.split(":")))
            .collect(Collectors.joining());
    var reader = "service create -d --constraint node.role==manager --name %s %s IMAGE";
    assertThat(skep.shell(1, DOCKER + image(reader.formatted("reader", programs))).stderr())
        .contains("reader can read the swarm", "skep.socket-access=full");
    docker(1, reader.formatted("writer --label skep.socket-access=full", programs));
    Await.within(
        Skep.SOON, "both run", () -> skep.running("reader", 1) + skep.running("writer", 1) == 2);

    assertThat(asked("reader", "GET", "services")).contains("\"Name\":\"reader\"");
    assertThat(asked("reader", "POST", "services/create")).contains("skep.socket-access=full");
    skep.stopDaemon(1);
    skep.startDaemon(1);

    assertThat(asked("reader", "GET", "services")).contains("\"Name\":\"reader\"");
    assertThat(asked("writer", "DELETE", "services/reader")).isEmpty();
    docker(1, "service rm writer");
  }

  /// As after an upgrade: earlier versions mounted the Engine's socket.
  @Test
  void doctor_names_services_whose_containers_have_the_engines_socket() {
    docker(
        1,
        "service create -d --constraint node.role==manager --name old --update-monitor 1ms"
            + " --label skep.socket-access=engine"
            + " --mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock IMAGE");
    Await.within(Skep.SOON, "it runs", () -> skep.running("old", 1) == 1);
    assertThat(skep.run(1, "doctor").stdout()).doesNotContain("old has the Docker Engine");

    skep.typed(1, "service update -d --label-rm skep.socket-access old").ok();
    assertThat(skep.run(1, "doctor").stdout())
        .contains("old has the Docker Engine's socket", "skep service update --force old");

    skep.typed(1, "service update --force old").ok();
    assertThat(skep.run(1, "doctor").stdout()).doesNotContain("old has the Docker Engine");
  }

  private static String asked(String service, String method, String path) {
    return docker(
        1,
        "exec %s /usr/bin/curl -s -X %s --unix-socket /var/run/docker.sock http://docker/%s"
            .formatted(skep.containers(1, service).getFirst(), method, path));
  }

  @Test
  void events_of_containers_and_services_come_together() {
    var events =
        "events --since %s --format '{{.Type}} {{.Action}}' "
            .formatted(Instant.now().getEpochSecond());
    var follower = docker(1, events + ">/tmp/events 2>&1 </dev/null & echo $!");
    try {
      docker(1, "service create -d --name seen IMAGE; docker run --rm IMAGE true");
      for (var event : List.of("service create", "container die")) {
        Await.within(Skep.SOON, event, () -> skep.shell(1, "cat /tmp/events").ok().contains(event));
      }
    } finally {
      skep.shell(1, "kill " + follower);
    }

    assertThat(docker(1, events + "--until $(($(date +%s) + 1))"))
        .contains("service create", "container die");
    assertThat(docker(1, "info --format '{{.Swarm.LocalNodeState}} {{.Images}}'"))
        .matches("active [1-9]\\d*");
  }
}
