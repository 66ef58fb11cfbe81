package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A swarm as its operator reaches it from afar, when its first manager loses its power and boots
/// again.
@Tag("slow")
final class ContextTest {
  @TempDir Path home;

  @Test
  void the_next_manager_answers_when_the_first_is_gone() {
    try (var bare = BareHosts.three()) {
      var operator = Operator.at(home);
      var file = operator.write("hosts.yaml", bare.inventory()).toString();
      operator.skep("bootstrap", "apply", "--yes", "-f", file).ok();
      var first = url(bare, 1);
      var second = url(bare, 2);
      var all = operator.skep("--context", "lab", "node", "ls", "-q");
      assertThat(all.ok().lines()).hasSize(3);
      assertThat(all.stderr()).isEmpty();

      answersWithoutJava(operator, first);

      bare.host(1).kill();

      var without = operator.skep("node", "ls", "-q");
      assertThat(without.ok().lines()).hasSize(3);
      assertThat(without.stderr()).contains("note: " + second + ":22 answers, not").contains(first);
      assertThat(named(operator, second).ok().lines()).hasSize(3);
      var dead = named(operator, first);
      assertThat(dead.exit()).as(dead.stderr()).isEqualTo(7);

      // Nothing in a lab's host is an init system: this is what one does at boot.
      bare.host(1).start();
      bare.host(1).exec("/etc/init.d/skep", "start").ok();
      Await.within(
          Duration.ofMinutes(2),
          "the first manager is back",
          () -> named(operator, first).stdout().lines().count() == 3);
      Await.within(
          Duration.ofMinutes(2),
          "all managers are well",
          () -> operator.skep("bootstrap", "status", "-f", file).stdout().contains("quorum 3/3"));
      assertThat(operator.skep("node", "ls", "-q").stderr()).isEmpty();
    }
  }

  /// The daemon of a host answers over a connection that is kept: what is in Java's place fails.
  private void answersWithoutJava(Operator operator, String url) {
    // The launcher is given no login whose configuration a variable has chosen.
    var config = "--ssh-config=" + operator.sshConfig();
    operator.skep("context", "create", "kept", "--host", url, config, "--keep-connection").ok();
    var java = operator.write("java", "#!/bin/sh\nexit 77\n");
    var bin = home.resolve("none/bin");
    Result.of(Operator.LIMIT, List.of("install", "-D", java.toString(), bin + "/java")).ok();
    var command = new ArrayList<>(List.of("env", "HOME=" + home, "JAVA_HOME=" + bin.getParent()));
    command.addAll(List.of("SKEP_AOT=0", "SKEP_JAR=" + operator.jar(), "sh", "../launch.sh"));
    command.addAll(List.of("--context", "kept", "node", "ls", "-q"));
    // The launcher gives up after 2 s, which a daemon's first command may need on a busy machine.
    Await.within(
        Skep.SOON,
        "the launcher alone lists the nodes",
        () -> Result.of(Operator.LIMIT, command).stdout().lines().count() == 3);
    operator.skep("context", "rm", "kept").ok();
  }

  private static String url(BareHosts bare, int number) {
    return "ssh://root@" + bare.host(number).address();
  }

  /// `SKEP_HOST` goes before the context in use.
  private static Result named(Operator operator, String url) {
    return Result.of(
        Operator.LIMIT, operator.command(List.of("SKEP_HOST=" + url), "node", "ls", "-q"));
  }
}
