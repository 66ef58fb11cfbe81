package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `skep demo` of the packaged program on a terminal, as a user without root: its dashboard shows
/// traffic, a lost node and a lost quorum, and leads to the prompt. It needs no hosts.
@Tag("lab")
@Tag("slow")
final class DemoScreenTest {
  private static final Duration LONG = Duration.ofMinutes(2);

  @TempDir Path home;

  @Test
  void it_shows_a_stack_with_traffic_loses_a_node_and_its_quorum_and_has_a_prompt()
      throws IOException {
    assumeTrue(Screen.isThere(), "no tmux on this machine");
    try (var screen = new Screen(80, 24, Map.of(), command())) {
      screen
          .shows(LONG, "DEMO: containers are simulated")
          .shows(LONG, "1/5 T kills a node")
          .shows(LONG, "shop_web +5/5 +running .* [1-9][0-9.]*/s");

      takeTheTour(screen);

      // Down arrives as an escape sequence. Only a request that reached a task is in its log.
      screen
          .press("3", "Down", "Down", "Down", "Down", "Enter")
          .shows(LONG, "service shop_web")
          .shows(LONG, "shop_web\\.\\d │ GET /\\S* 200")
          .shows(LONG, "ago .* update rolled back");

      screen.press("2").answer("K").shows(LONG, "not killed: node1 serves this terminal");
      screen.press("G").answer("K").shows(LONG, "node5 +worker +(DISCONNECTED|DOWN)");
      screen.answer("R").shows(LONG, "revived node5").shows(LONG, "node5 +worker +ready");

      screen.press("Up", "Up").shows(LONG, "> node3 ").answer("K").shows(LONG, "quorum at risk");
      screen
          .press("Up")
          .shows(LONG, "> node2 ")
          .answer("K")
          .shows(LONG, "NO QUORUM .* old .* READ-ONLY");
      screen.press("a").shows(LONG, "no quorum").press("Escape");
      screen
          .press(":")
          .line("ov")
          .shows(LONG, "node2 +UNREACHABLE")
          .shows(LONG, "Ways out, safest first")
          .shows(LONG, "skep swarm recover");
      screen.answer("R").shows(LONG, "quorum ok");

      screen.press("P").shows(LONG, "^demo .*›");
      screen.line("service ls --format {{.Name}}:listed").shows(LONG, "^shop_web:listed");
      screen.line("exit").shows(LONG, "ENDED 0");
    }
    try (var files = Files.list(home)) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .noneMatch(name -> name.startsWith("skep-demo-"));
    }
  }

  private static void takeTheTour(Screen screen) {
    var url = Pattern.compile("http://shop.localhost:(\\d+)").matcher(screen.text());
    assertThat(url.find()).isTrue();
    var visit =
        List.of(
            "curl",
            "-fsS",
            "--noproxy",
            "*",
            "-H",
            "Host: shop.localhost",
            "127.0.0.1:" + url.group(1));
    assertThat(Result.of(LONG, visit).ok()).contains("shop_web");

    screen.shows("1/5 T kills a node").answer("T").shows("Node map");
    screen.shows(LONG, "2/5 T ships").answer("T").shows("ship a broken release").answer("y");
    screen.shows(LONG, "3/5 T kills two managers").answer("T");
    screen.shows(LONG, "4/5 T starts all nodes").shows("NO QUORUM");
    assertThat(Result.of(LONG, visit).ok()).contains("shop_web");
    screen.answer("T").shows(LONG, "5/5 T looks at last night").answer("T");
    screen.shows(LONG, "PAST: .* problems? then").press("=").shows(LONG, "DEMO: containers");
    screen.shows(LONG, "quorum ok");
    screen.shows("5/5 For real hosts: skep bootstrap apply").answer("Q");
  }

  /// Root runs it as `nobody`, from a copy that this user can read, unless the JDK is out of that
  /// user's reach.
  private String command() throws IOException {
    var program = Files.copy(Skep.program(), home.resolve("skep"));
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
    var asNobody = "setpriv --reuid=65534 --regid=65534 --clear-groups";
    var probe = "%s test -x %s -a -x %s".formatted(asNobody, program, DemoSwarm.java());
    var user = Result.of(LONG, List.of("sh", "-c", probe)).exit() == 0 ? asNobody : "";
    return ("cd %1$s; %2$s env -i HOME=%1$s JAVA_HOME=%3$s PATH=/usr/bin:/bin TERM=xterm-256color"
            + " LANG=C.UTF-8 SKEP_AOT=0 JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=%1$s ./skep demo")
        .formatted(home, user, System.getProperty("java.home"));
  }
}
