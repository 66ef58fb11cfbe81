package skep.lab;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The interactive shell in SSH sessions on two real hosts, with `docker` in front of each line. It
/// starts without a daemon, forms a swarm, and its prompt follows the managers and the exit codes.
@Tag("slow")
final class ReplTutorialTest {
  private static final Duration LONG = Duration.ofMinutes(2);
  private static Skep skep;

  @BeforeAll
  static void prepare() {
    assumeTrue(Screen.isThere(), "lab: there is no tmux");
    skep = Skep.onFreshHosts(2);
  }

  @Test
  void the_tutorial_is_typed_into_the_shell() {
    try (var one = shell(1);
        var two = shell(2)) {
      formASwarm(one, two);
      changeRoles(one);
      one.line("clear").line("docker node rm docker-node02").shows("is not down").shows("✗4");
      one.line("!hostname").shows("^docker-node01$");
      two.line("docker swarm leave").shows(LONG, "Node left the swarm");
      one.line("exit").shows("ENDED 0");
    }
  }

  private static void formASwarm(Screen one, Screen two) {
    var address = skep.host(1).address();
    one.shows("local .*no daemon ›");
    one.line("docker swarm init --advertise-addr " + address)
        .shows(LONG, "Swarm initialized: current node \\(\\w{25}\\) is now a manager")
        .shows(LONG, "^local ●1/1 managers ›");
    var token = skep.ok(1, "swarm", "join-token", "-q", "worker");
    two.line("docker swarm join --token " + token + " " + address + ":2377")
        .shows(LONG, "This node joined a swarm as a worker\\.");
    one.line("docker node inspect self | grep Hostname").shows("\"Hostname\": \"docker-node01\"");
  }

  private static void changeRoles(Screen one) {
    one.line("clear").line("docker node promote docker-node02");
    one.shows(LONG, "docker-node02 promoted to a manager").shows(LONG, "^local ●2/2 managers ›");
    one.line("docker node demote docker-node02");
    one.shows(LONG, "docker-node02 demoted").shows(LONG, "^local ●1/1 managers ›");
    // Until then it refuses to leave, as a manager does.
    Await.within(
        Skep.SOON,
        "its log is gone",
        () -> skep.shell(2, "test -e /var/lib/skep/raft").exit() != 0);
  }

  /// `skep` alone, on a terminal of an ssh session.
  private static Screen shell(int host) {
    var config = Lab.run(LONG, List.of("ssh-config")).ok();
    var screen =
        new Screen(
            130,
            40,
            Map.of("TERM", "xterm-256color", "LC_ALL", "C.UTF-8"),
            "ssh -F %s -t docker-node0%d LC_ALL=C.UTF-8 skep".formatted(config, host));
    return screen.shows(LONG, "local .*›");
  }
}
