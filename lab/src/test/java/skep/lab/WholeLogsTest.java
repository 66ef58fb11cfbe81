package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Long lines, terminals and a followed project, on a real Engine.
@Tag("lab")
@Tag("slow")
final class WholeLogsTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);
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

  private final Skep skep = Skep.onFreshHosts(1);

  private String sh(String line) {
    return skep.shell(1, "mkdir -p /root/shop && cd /root/shop && " + line).ok().replace("\r", "");
  }

  private void addService(String name, String more) {
    sh(
        "echo '  %s: {image: \"%s\", stop_grace_period: 1s, %s}' >>compose.yaml"
            .formatted(name, skep.image("nginx"), more));
  }

  @Test
  void lines_are_whole_and_a_followed_project_gains_services() {
    skep.form();
    sh("echo services: >compose.yaml; cat >talk <<'END'\n" + SCRIPT + "END");
    var talk = "entrypoint: [sh, /talk], volumes: [\"./talk:/talk:ro\"]";
    addService("plain", talk);
    addService("term", talk + ", tty: true");
    sh("skep up --no-in-place");
    Await.within(LIMIT, "all lines", () -> sh("skep logs shop").lines().count() == 10);
    assertWhole("shop_plain");
    assertWhole("shop_term");

    sh("setsid timeout 170 skep logs -f -n 0 shop </dev/null >/tmp/stack 2>&1 & true");
    sh("setsid timeout 170 skep compose logs -f -n 0 </dev/null >/tmp/compose 2>&1 & true");
    addService("late", "entrypoint: [sh, -c, \"echo born; exec sleep 999\"]");
    sh("sleep 5; skep up");
    Await.within(LIMIT, "a new service", () -> births("/tmp/stack") + births("/tmp/compose") == 2);

    sh("skep compose down");
    Await.within(LIMIT, "no container", () -> sh("docker ps -aq -f name=shop_").isEmpty());
    assertWhole("--since 1h shop_plain");
    assertWhole("--since 1h shop_term");
    sh("skep up --no-in-place");
    Await.within(LIMIT, "the same name again", () -> births("/tmp/stack") == 2);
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
