package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// The voting application of Docker's tutorials on two real hosts, deployed twice from the same
/// file: by skep as the stack `ours`, and by Docker's own client as `theirs`. Each is changed,
/// rolled back and removed.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
@SharedSwarm("worker")
final class StackTest {
  private static final String DOCKER = "docker -H unix:///run/skep/skep.sock ";
  private static final Duration CONVERGED = Duration.ofMinutes(2);
  private static final List<String> PARTS = List.of("vote", "redis", "worker", "db", "result");
  private static Skep skep;

  /// @param port where votes are cast; the results are on the next one
  private record Stack(String name, String client, int port) {
    /// Runs a command with `stack.yml`, as it is on host 1.
    String run(String command, String image) {
      return skep.shell(
              1,
              "cd /tmp/votes; IMAGE=%s VOTES=%d RESULTS=%d %s -c stack.yml %s 2>&1"
                  .formatted(skep.image(image), port, port + 1, command, name))
          .ok();
    }

    void deploy(String client, String image) {
      run(client + " stack deploy", image);
    }

    /// Votes on one host until another one's results say so.
    void awaitVote(int votesAt, String vote, int resultsAt, String version, String key) {
      var expected = "%s_result %s, key %s, votes for".formatted(name, version, key);
      Await.within(
          CONVERGED,
          "%s has '%s' with %s".formatted(name, expected, vote),
          () -> {
            page(votesAt, port, "vote?" + vote);
            var results = page(resultsAt, port + 1, "result");
            return results.startsWith(expected) && results.contains(vote);
          });
    }

    private static String page(int host, int port, String path) {
      return skep.shell(host, "curl -sm 3 http://localhost:%d/cgi-bin/%s".formatted(port, path))
          .stdout();
    }

    /// Ids of all its containers.
    List<String> containers() {
      return PARTS.stream()
          .flatMap(part ->
              Stream.of(1, 2).flatMap(host -> skep.containers(host, name + "_" + part).stream()))
          .toList();
    }
  }

  private static final Stack OURS = new Stack("ours", "skep", 5000);
  private static final Stack THEIRS = new Stack("theirs", DOCKER, 6000);

  @BeforeAll
  static void install(Skep shared) throws IOException {
    skep = shared;
    try (var files = Files.list(Path.of("src", "test", "resources", "votes").toAbsolutePath())) {
      files.forEach(file -> skep.host(1).install(file, "/tmp/votes/" + file.getFileName()));
    }
  }

  @Test
  @Order(1)
  void both_clients_deploy_it_and_it_answers_across_hosts() {
    for (var stack : List.of(OURS, THEIRS)) {
      stack.deploy(stack.client, "nginx:1");
    }
    for (var stack : List.of(OURS, THEIRS)) {
      stack.awaitVote(2, "cats", 1, "1", "sesame1");
    }
  }

  @Test
  @Order(2)
  void the_other_client_finds_nothing_to_change() {
    Await.within(
        CONVERGED,
        "all tasks run",
        () -> OURS.containers().size() == 6 && THEIRS.containers().size() == 6);
    var containers = Stream.of(OURS, THEIRS).map(Stack::containers).toList();

    OURS.deploy(DOCKER, "nginx:1");
    THEIRS.deploy("skep", "nginx:1");

    assertThat(Stream.of(OURS, THEIRS).map(Stack::containers)).isEqualTo(containers);
  }

  @Test
  @Order(3)
  void another_image_config_and_secret_are_rolled_out_and_back() {
    skep.shell(1, "cd /tmp/votes; printf sesame2 > key; sed -i 's/, votes/, all, votes/' result")
        .ok();
    assertThat(OURS.run("skep stack diff", "nginx:2"))
        .contains("secret key: data changed")
        .doesNotContain("sesame", "c2VzYW1l");
    for (var stack : List.of(OURS, THEIRS)) {
      stack.deploy(stack.client, "nginx:2");
      stack.awaitVote(1, "dogs", 2, "2", "sesame2, all");
      // The end of the update changes the service's version, and Docker's client does not retry.
      skep.shell(1, "skep service wait " + stack.name + "_result").ok();
      skep.shell(1, stack.client + " service rollback " + stack.name + "_result").ok();
      stack.awaitVote(1, "birds", 2, "1", "sesame1");
    }
  }

  @Test
  @Order(4)
  void nothing_is_left_when_it_is_removed() {
    assertThat(skep.shell(1, "grep -rlE 'sesame|c2VzYW1l' /var/lib/skep /var/log").stdout())
        .isEmpty();

    skep.shell(1, DOCKER + "stack rm ours").ok();
    skep.shell(1, "skep stack rm theirs").ok();

    var lists =
        Stream.of("service", "secret", "config", "network")
            .map(kind -> DOCKER + kind + " ls -qf label=com.docker.stack.namespace")
            .toList();
    assertThat(skep.shell(1, String.join("; ", lists)).ok()).isEmpty();
    var onHost = "docker ps -aq; find /run/skep/files -type f; ip -br link | grep -o 'sk-[0-9]*'";
    Await.within(
        CONVERGED,
        "no host has a container, a file or a bridge of it",
        () -> Stream.of(1, 2).allMatch(host -> skep.shell(host, onHost).stdout().isEmpty()));
  }
}
