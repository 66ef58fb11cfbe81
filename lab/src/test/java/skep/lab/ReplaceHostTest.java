package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two operators replace and remove the hosts of one swarm: dead, reinstalled, unreachable and live
/// ones. Ann has set it up from a file with SSH aliases, which becomes stale. Bob has only a
/// context and one host's key.
@Tag("slow")
@OrderedSteps
final class ReplaceHostTest {
  private static final String INVENTORY =
      """
      hosts:
        - {name: m1, address: h1, role: manager}
        - {name: m2, address: h2, role: manager, labels: {disk: ssd}}
      """;

  @AutoClose private final BareHosts hosts = BareHosts.three();

  @AutoClose("disconnect")
  private Operator ann;

  @AutoClose("disconnect")
  private Operator bob;

  private Path file;

  @BeforeAll
  void prepare(@TempDir Path annsHome, @TempDir Path bobsHome) {
    ann = Operator.at(annsHome);
    bob = Operator.at(bobsHome).withoutConfig();
    file = ann.write("hosts.yaml", INVENTORY);
  }

  @Test
  @Order(1)
  void a_terminal_shows_each_host_by_its_own_name_and_a_failure_with_its_fix() {
    var apply = "bootstrap apply --yes --allow-even -f " + file;
    hosts.sh(2, "touch /opt/skep");
    var failed = onAnnsTerminal(apply);
    assertThat(failed.exit()).isEqualTo(8);
    assertThat(failed.stdout())
        .contains(
            "docker-node02  FAILED: bring ",
            "docker-node01  not finished",
            "skep bootstrap resume");

    hosts.sh(2, "rm /opt/skep");
    assertThat(onAnnsTerminal(apply).ok())
        .contains("docker-node01  create the swarm (", "docker-node02  ok: manager, ")
        .contains("docker-node02=h2")
        .doesNotContainPattern("\\bm[12]\\b");
  }

  /// The shell's `DryRunAndFormatTest` has the commands that need no hosts.
  @Test
  @Order(2)
  void dry_runs_print_a_document_and_change_nothing() throws IOException {
    var saved = ann.home().resolve(".config/skep/skep.yaml");
    var inventory = Files.readString(saved);

    for (var command : List.of("resume", "add root@h3", "replace m2 root@h3", "rm m2")) {
      assertThat(ann.type("bootstrap " + command + " --dry-run --format json").ok())
          .as(command)
          .matches("\\{.*}");
    }

    assertThat(saved).hasContent(inventory);
    assertThat(nodes("{{.Status}}{{.Availability}}")).containsExactly("ReadyActive", "ReadyActive");
    assertThat(hosts.leftovers(3)).isEmpty();
  }

  @Test
  @Order(3)
  void nothing_is_replaced_without_a_quorum() throws IOException {
    var keys = Files.readAllLines(ann.sshConfig().resolveSibling("known_hosts"));
    Files.write(
        bob.home().resolve("known_hosts"),
        keys.stream().filter(line -> line.startsWith(hosts.host(1).address() + " ")).toList());
    var key = ann.sshConfig().resolveSibling("key");
    bob.type("context create prod --identity %s --host ssh://%s".formatted(key, hosts.login(1)))
        .ok();
    bob.type("context use prod").ok();
    hosts.host(2).kill();
    hosts.await(1, "skep swarm status | grep 'NO QUORUM'");

    assertThat(bob.type("bootstrap status").stdout()).contains("docker-node02", "quorum 1/2");
    assertThat(bob.type(replace("docker-node02", 3)).exit()).isEqualTo(6);

    // These hosts have no init system, which would run the script at boot.
    hosts.host(2).start();
    hosts.sh(2, "/etc/init.d/skep start");
    hosts.await(1, "skep swarm status | grep HEALTHY");
  }

  @Test
  @Order(4)
  void a_stale_file_does_not_undo_a_demotion() {
    bob.type("node demote docker-node02").ok();
    assertThat(bob.type("bootstrap status").ok()).contains("docker-node02", "2 of 2 nodes ready");
    assertThat(bob.home().resolve("known_hosts")).content().contains(hosts.host(2).address());

    var stale = ann.type("bootstrap plan -f " + file);

    assertThat(stale.ok()).contains("0 changes");
    assertThat(stale.stderr()).contains("docker-node02 (h2) is a worker now");
  }

  @Test
  @Order(5)
  void a_dead_host_blocks_nobody_and_cannot_replace_itself() {
    hosts.host(2).kill();
    hosts.await(1, "skep node ls | grep Down");

    var partly = ann.type("bootstrap apply --yes");

    assertThat(partly.exit()).as(partly.stderr()).isEqualTo(8);
    assertThat(partly.stdout()).contains("0 changes");
    assertThat(partly.stderr()).contains("was left out: cannot connect");
    assertThat(ann.type("bootstrap replace --yes m2 h2").exit()).isEqualTo(4);
    assertThat(nodes("{{.ID}}")).hasSize(2);
  }

  /// The first attempt fails on the new host, after the dead node was removed.
  @Test
  @Order(6)
  void a_dead_host_is_replaced_with_its_labels_and_a_stale_file_does_not_undo_that() {
    var line = replace("docker-node02", 3);
    hosts.sh(3, "touch /opt/skep");
    assertThat(bob.type(line).exit()).isEqualTo(8);
    assertThat(nodes("{{.ID}}")).hasSize(1);
    hosts.sh(3, "rm /opt/skep");
    assertThat(bob.type(line).ok()).contains("docker-node03 is in the place of docker-node02");
    assertThirdHostIsLabelledWorker();

    hosts.host(2).start();
    var stale = ann.type("bootstrap apply --yes -f " + file);
    assertThat(stale.ok()).contains("2 of 2 nodes ready");
    assertThat(stale.stderr())
        .contains("h2 is no longer a host", "also has the host docker-node03");
  }

  /// The first attempt is killed once the host has joined.
  @Test
  @Order(7)
  void a_reinstalled_host_takes_its_own_place() throws IOException {
    assertThat(onAnnsTerminal("bootstrap reset --confirm skep " + hosts.login(3)).ok())
        .contains("docker-node03  ok: reset, ");
    hosts.await(1, "skep node ls | grep Down");
    var line = replace("docker-node03", 3) + " --verbose";
    var run = new ProcessBuilder(bob.command(line.split(" "))).redirectErrorStream(true).start();
    try (var lines = run.inputReader()) {
      assertThat(lines.lines().anyMatch(one -> one.contains("swarm.join ok"))).isTrue();
      run.destroyForcibly().onExit().join();
    }

    assertThat(bob.type(line).ok()).contains("is being finished", "2 of 2 nodes ready");

    assertThirdHostIsLabelledWorker();
    assertThat(bob.type(line).stderr()).contains("was not reinstalled");
  }

  @Test
  @Order(8)
  void a_ready_node_without_ssh_is_removed_only_by_force() {
    hosts.sh(3, "kill $(cat /run/sshd.pid)");

    assertThat(ann.type("bootstrap rm --yes docker-node03").stderr()).contains("use --force");
    assertThat(ann.type("bootstrap rm --yes --force docker-node03").ok())
        .contains("node docker-node03", "changes nothing on the host");

    assertThat(bob.type("bootstrap status").ok())
        .contains("1 of 1 nodes")
        .doesNotContain("docker-node03");
    hosts.sh(3, "/usr/sbin/sshd");
    ann.type("bootstrap reset --confirm skep " + hosts.login(3)).ok();
    assertThat(hosts.leftovers(3)).isEmpty();
  }

  @Test
  @Order(9)
  void the_only_manager_is_replaced_while_it_lives() {
    ann.type(replace("docker-node01", 3)).ok();

    assertThat(ann.type("node ls --format {{.Hostname}}:{{.ManagerStatus}}").ok())
        .isEqualTo("docker-node03:Leader");
    assertThat(hosts.leftovers(1)).isEmpty();
  }

  private String replace(String old, int successor) {
    return "bootstrap replace --yes " + old + " " + hosts.login(successor);
  }

  private List<String> nodes(String format) {
    return hosts.sh(1, "skep node ls --format " + format).lines().toList();
  }

  private void assertThirdHostIsLabelledWorker() {
    assertThat(nodes("{{.Hostname}}:{{.ManagerStatus}}"))
        .containsExactlyInAnyOrder("docker-node01:Leader", "docker-node03:");
    assertThat(hosts.sh(1, "skep node inspect docker-node03")).contains("\"disk\": \"ssd\"");
  }

  private Result onAnnsTerminal(String line) {
    var command = ann.command(List.of("TERM=xterm", "COLUMNS=120"), line.split(" "));
    var quoted = "'" + String.join("' '", command) + "'";
    return Result.of(Operator.LIMIT, List.of("script", "-qec", quoted, "/dev/null"));
  }
}
