package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// From hosts with sshd and a Docker Engine to a swarm, by real ssh. One is reached through
/// another, one runs a container of somebody else's.
@Tag("slow")
final class BootstrapTest {
  @TempDir Path home;

  @Test
  void bare_hosts_become_a_swarm_and_a_second_run_changes_nothing() {
    try (var bare = BareHosts.three()) {
      var lab = bare.lab();
      var operator = Operator.at(home);
      var foreign = bare.host(3).exec("docker", "run", "-d", lab.image("nginx")).ok();
      var file = operator.write("hosts.yaml", inventory(bare)).toString();

      var checked = operator.skep("bootstrap", "check", "-f", file);
      assertThat(checked.stdout()).contains("0 problems, 1 note").contains("will not be touched");
      assertThat(operator.skep("bootstrap", "apply", "-f", file).exit()).isEqualTo(9);
      assertThat(bare.host(1).exec("ls", "/opt/skep").exit()).isNotZero();

      var made = operator.skep("bootstrap", "apply", "--yes", "-f", file);
      System.out.println(made.stdout() + made.stderr());
      assertThat(made.ok()).contains("quorum 3/3, tolerates 1, 3 of 3 nodes ready");
      assertThat(made.stdout() + made.stderr()).doesNotContainPattern("\\bm[123]\\b|version.bring");
      assertThat(
              made.stderr()
                  .lines()
                  .filter(line -> line.matches(".* docker-node0.  ok: manager, .*")))
          .hasSize(3);
      operator
          .skep("service", "create", "--name", "web", "--replicas", "3", lab.image("nginx"))
          .ok();
      var containers = bare.containers();

      var again = operator.skep("bootstrap", "apply", "-f", file);
      assertThat(again.ok()).contains("0 changes");
      assertThat(bare.containers()).isEqualTo(containers).contains("h3 " + foreign);
      assertThat(bare.traces()).doesNotContain("SKEPTKN");
      assertThat(document(operator, "apply", file)).contains("\"Changes\":0,");
      assertThat(document(operator, "plan", file)).contains("\"Stages\":[]");
      assertThat(document(operator, "check", file)).contains("\"Faults\":[{\"Host\":\"m3\"");
      assertThat(document(operator, "status", file))
          .contains("\"Part\":\"manager\"")
          .contains("\"Tolerance\":1,");

      var reset = operator.skep("bootstrap", "reset", "-f", file, "--confirm", "lab");
      assertThat(reset.ok()).contains("reset ");
      assertThat(bare.host(2).exec("ls", "/opt/skep").exit()).isNotZero();
      assertThat(bare.host(3).exec("docker", "inspect", "-f", "{{.State.Status}}", foreign).ok())
          .isEqualTo("running");
    }
  }

  @Test
  void a_terminal_shows_each_host_by_its_own_name_and_a_failure_with_its_fix() {
    try (var bare = BareHosts.many(2)) {
      var operator = Operator.at(home);
      var apply =
          "bootstrap apply --yes root@%s root@%s"
              .formatted(bare.host(1).address(), bare.host(2).address());
      bare.host(2).exec("touch", "/opt/skep").ok();
      var failed = onTerminal(operator, apply);
      assertThat(failed.exit()).isEqualTo(8);
      assertThat(failed.stdout())
          .contains(
              "docker-node02  FAILED: bring ",
              "docker-node01  not finished",
              "skep bootstrap resume");

      bare.host(2).exec("rm", "/opt/skep").ok();
      assertThat(onTerminal(operator, apply).ok())
          .contains(
              "docker-node01  create the swarm (",
              "docker-node02  ok: worker, ",
              "docker-node02=" + bare.host(2).address())
          .doesNotContainPattern("\\b(m1|n2)\\b");
      assertThat(onTerminal(operator, "doctor").stdout()).contains("through the context \"skep\"");
      assertThat(onTerminal(operator, "bootstrap reset --confirm skep --host n2").ok())
          .contains("docker-node02  ok: reset, ");
    }
  }

  private static Result onTerminal(Operator operator, String line) {
    var command = operator.command(List.of("TERM=xterm", "COLUMNS=120"), line.split(" "));
    var quoted = "'" + String.join("' '", command) + "'";
    var result = Result.of(Operator.LIMIT, List.of("script", "-qec", quoted, "/dev/null"));
    System.out.println(result.stdout());
    return result;
  }

  /// The output for programs: one line of JSON.
  private static String document(Operator operator, String verb, String file) {
    var output = operator.skep("bootstrap", verb, "--format", "json", "-f", file).ok();
    assertThat(output.lines()).hasSize(1);
    return output;
  }

  private static String inventory(BareHosts bare) {
    return """
    cluster: lab
    ssh: {user: root}
    hosts:
      - {name: m1, address: %s, role: manager, labels: {disk: ssd}}
      - {name: m2, address: %s, role: manager, jump: root@%s}
      - {name: m3, address: %s, role: manager}
    """
        .formatted(
            bare.host(1).address(),
            bare.host(2).address(),
            bare.host(1).address(),
            bare.host(3).address());
  }
}
