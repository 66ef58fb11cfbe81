package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A real Engine stores long lines in pieces. They come out whole, also from a terminal and from
/// saved logs, and a followed project gains the services that are created later.
@Tag("lab")
@Tag("slow")
@SharedSwarm("worker")
final class WholeLogsTest {
  private static final String SCRIPT =
      """
      pad() { head -c $1 /dev/zero | tr '\\0' x; }
      echo "{\\"msg\\":\\"error $(pad 1500)\\"}"
      echo "$(pad 16381)border$(pad 40000)"
      pad 300000; echo
      echo last error
      echo "{\\"level\\":50,\\"msg\\":\\"$(pad 60000)\\"}"
      exec sleep 999
      """;

  private static final String COMPOSE =
      """
      x-any: &any
        image: IMAGE
        stop_signal: KILL
        deploy: {placement: {constraints: [node.role==manager]}}
      services:
        plain: {<<: *any, entrypoint: [sh, /talk], volumes: ["./talk:/talk:ro"]}
        term: {<<: *any, entrypoint: [sh, /talk], volumes: ["./talk:/talk:ro"], tty: true}
      """;

  private static final String LATE =
      "  late: {<<: *any, entrypoint: [sh, -c, 'echo born; echo lives; exec sleep 999']}\n";

  private final ProjectOnHost project;

  WholeLogsTest(Skep shared) {
    project = new ProjectOnHost(shared, "whole");
  }

  private String sh(String line) {
    return project.run(line).ok().replace("\r", "");
  }

  @Test
  void lines_are_whole_and_a_followed_project_gains_services() {
    project.write("talk", SCRIPT).compose(COMPOSE);
    sh("skep up --no-in-place");
    Await.within(Skep.SOON, "all lines", () -> sh("skep logs whole").lines().count() == 10);
    assertWhole("whole_plain");
    assertWhole("whole_term");

    var followers =
        sh("skep logs -f -n 1 whole </dev/null >/tmp/stack 2>&1 & echo $!")
            + " "
            + sh("skep compose logs -f -n 1 </dev/null >/tmp/compose 2>&1 & echo $!");
    try {
      Await.within(
          Skep.SOON,
          "both follow",
          () -> project.run("test -s /tmp/stack -a -s /tmp/compose").exit() == 0);
      project.compose(COMPOSE + LATE);
      sh("skep up --no-in-place");
      Await.within(
          Skep.SOON, "a new service", () -> births("/tmp/stack") + births("/tmp/compose") == 2);

      sh("skep compose down");
      Await.within(Skep.SOON, "no container", () -> sh("docker ps -aq -f name=whole_").isEmpty());
      assertWhole("--since 1h whole_plain");
      assertWhole("--since 1h whole_term");
      sh("skep up --no-in-place");
      Await.within(Skep.SOON, "the same name again", () -> births("/tmp/stack") == 2);
    } finally {
      project.run("kill " + followers);
    }
  }

  private long births(String file) {
    return sh("cat " + file).lines().filter(line -> line.endsWith("| born")).count();
  }

  private void assertWhole(String source) {
    var logs = "skep logs --raw " + source;
    assertThat(sh(logs).lines().map(String::length))
        .containsExactly(1516, 56_387, 300_000, 10, 60_021);
    assertThat(sh(logs + " --grep error").lines().map(String::length)).containsExactly(1516, 10);
    assertThat(sh(logs + " --grep border")).hasSize(56_387);
    assertThat(sh(logs + " --pretty --tail 1")).isEqualTo("ERROR " + "x".repeat(60_000));
  }
}
