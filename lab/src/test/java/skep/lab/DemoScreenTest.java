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
          .shows(LONG, "shop_web +5/5 +running .* [1-9][0-9.]*/s");

      screen.shows(LONG, "REQUESTS").press("<", "<", "<").shows(LONG, "PAST: .* problems? then");
      screen.press("=").shows(LONG, "DEMO: containers are simulated");

      // Down arrives as an escape sequence. Only a request that reached a task is in its log.
      screen
          .press("3", "Down", "Down", "Down", "Down", "Enter")
          .shows(LONG, "service shop_web")
          .shows(LONG, "shop_web\\.\\d │ GET /\\S* 200")
          .shows(LONG, "ago .* create");

      screen.press("2", "K").shows(LONG, "not killed: node1 serves this terminal");
      screen.press("G", "K").shows(LONG, "node5 +worker +(DISCONNECTED|DOWN)");
      screen.press("R").shows(LONG, "revived node5").shows(LONG, "node5 +worker +ready");

      screen.press("Up", "Up").shows(LONG, "> node3 ").press("K").shows(LONG, "quorum at risk");
      screen
          .press("Up")
          .shows(LONG, "> node2 ")
          .press("K")
          .shows(LONG, "NO QUORUM .* old .* READ-ONLY");
      screen.press("a").shows(LONG, "no quorum").press("Escape");
      screen
          .press(":")
          .line("ov")
          .shows(LONG, "node2 +UNREACHABLE")
          .shows(LONG, "Ways out, safest first")
          .shows(LONG, "skep swarm recover");
      screen.press("R").shows(LONG, "quorum ok");

      screen.press("P").shows(LONG, "^demo .*›");
      screen.line("service ls --format {{.Name}}:listed").shows(LONG, "^shop_web:listed");
      screen.line("exit").shows(LONG, "ENDED 0");
    }
    try (var files = Files.list(home)) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .noneMatch(name -> name.startsWith("skep-demo-"));
    }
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
