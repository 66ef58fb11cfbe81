package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Three plain hosts become a swarm through runs that are killed and cut off, and are then removed
/// one by one until nothing of skep is left. The third is behind the second, which runs somebody
/// else's container. `KilledRunTest` interrupts simulated runs at every call.
@Tag("slow")
@OrderedSteps
final class BootstrapTest {
  @AutoClose private final BareHosts hosts = BareHosts.three();

  @AutoClose("disconnect")
  private Operator operator;

  private String file;
  private String foreign;

  @BeforeAll
  void prepare(@TempDir Path home) {
    operator = Operator.at(home);
    var inventory =
        hosts
            .inventory()
            .replace("m1,", "m1, labels: {disk: ssd},")
            .replace("m3,", "m3, jump: " + hosts.login(2) + ",");
    file = " -f " + operator.write("hosts.yaml", inventory);
    foreign = hosts.sh(2, "docker run -d " + hosts.lab().image("nginx"));
  }

  @Test
  @Order(1)
  void nothing_changes_without_consent() {
    assertThat(document("check" + file)).contains("\"Faults\":[{\"Host\":\"m2\"");
    assertThat(document("adopt --dry-run" + file)).contains("swarm.found");
    assertThat(operator.type("bootstrap apply --dry-run" + file).ok())
        .contains("0 problems, 1 note", "will not be touched", "create the swarm");
    assertThat(operator.type("bootstrap apply" + file).exit()).isEqualTo(9);

    assertThat(hosts.leftovers(1)).isEmpty();
  }

  @Test
  @Order(2)
  void runs_that_are_killed_or_cut_off_are_finished_by_the_next() throws IOException {
    applyUntil("m1", "version.bring").destroyForcibly().onExit().join();

    var cut = applyUntil("m3", "service.start");
    hosts.host(3).cut();
    var events = cut.errorReader().lines().toList();
    assertThat(cut.onExit().join().exitValue()).as("%s", events).isEqualTo(8);
    hosts.host(3).heal();

    applyUntil("m2", "swarm.join").destroyForcibly().onExit().join();

    var resumed = operator.type("bootstrap resume --yes");
    assertThat(resumed.ok()).contains("quorum 3/3, tolerates 1, 3 of 3 nodes ready");
    assertThat(resumed.stdout() + resumed.stderr())
        .doesNotContainPattern("\\bm[123]\\b|version.bring");
    assertThat(resumed.stderr().lines())
        .filteredOn(line -> line.matches(".* docker-node0.  ok: manager, .*"))
        .hasSize(3);
  }

  @Test
  @Order(3)
  void a_second_run_changes_nothing() {
    operator.type("network create app").ok();
    var create = "service create --name web --replicas 3 --network app -p 8080:80";
    operator.type(create + " --update-monitor 1ms " + hosts.lab().image("nginx")).ok();
    var containers = hosts.containers();

    assertThat(document("apply" + file)).contains("\"Changes\":0,");

    assertThat(hosts.containers()).isEqualTo(containers).contains("h2 " + foreign);
    assertThat(hosts.traces()).doesNotContain("SKEPTKN");
    assertThat(document("plan" + file)).contains("\"Stages\":[]");
    assertThat(document("status" + file)).contains("\"Part\":\"manager\"", "\"Tolerance\":1,");
    assertThat(operator.skep("-c", "docker ps").ok()).contains("web.");
  }

  @Test
  @Order(4)
  void the_next_manager_answers_when_the_first_is_dead() {
    assertThat(operator.type("node ls -q").stderr()).isEmpty();
    hosts.host(1).kill();

    var waited = operator.type("node wait --for down docker-node01");

    waited.ok();
    assertThat(waited.stderr())
        .contains("note: ssh://" + hosts.login(2) + ":22 answers, not", hosts.login(1));
    assertThat(operator.type("node ls", "SKEP_HOST=ssh://" + hosts.login(1)).exit())
        .as("the variable overrides the context")
        .isEqualTo(7);
  }

  @Test
  @Order(5)
  void a_dead_manager_is_removed_but_none_that_the_quorum_needs() {
    assertThat(operator.type("bootstrap rm --yes m3").stderr()).contains("would lose the quorum");
    assertThat(hosts.sh(2, "skep node ls")).doesNotContain("Drain");
    assertThat(operator.type("bootstrap rm --yes m1").ok()).contains("managers 3 -> 2");

    hosts.host(1).start();
    operator.type("bootstrap reset --cluster lab --confirm lab " + hosts.login(1)).ok();
    assertThat(hosts.leftovers(1)).isEmpty();
  }

  @Test
  @Order(6)
  void a_live_manager_is_removed_and_keeps_what_is_not_skeps() {
    assertThat(hosts.leftovers(3)).contains("skep_vxlan", "skx-");
    hosts.sh(3, "docker volume create kept; nft add table ip skeptic");
    assertThat(operator.type("bootstrap rm m3").exit()).isEqualTo(9);

    assertThat(document("rm --yes docker-node03"))
        .contains("\"Host\":\"m3\"", "\"Removed\":true,\"Uninstalled\":true");

    hosts.sh(3, "docker volume rm kept; nft delete table ip skeptic");
    assertThat(hosts.leftovers(3)).isEmpty();
    hosts.await(2, "skep service ls | grep 3/3");
    assertThat(operator.type("context show").ok())
        .doesNotContain(hosts.host(1).address(), hosts.host(3).address());
    assertThat(operator.type("bootstrap resume").ok()).contains("0 changes", "1 of 1 nodes");
    assertThat(operator.type("bootstrap rm --yes m3").exit()).isEqualTo(3);
  }

  @Test
  @Order(7)
  void the_last_manager_goes_only_by_a_reset() {
    assertThat(operator.type("bootstrap rm --yes m2").stderr()).contains("is the last manager");

    assertThat(operator.type("bootstrap reset --confirm lab").ok()).contains("reset ");

    assertThat(hosts.leftovers(2)).isEmpty();
    assertThat(hosts.containers()).containsExactly("h2 " + foreign);
    assertThat(operator.type("context ls -q").ok()).isEqualTo("default");
    assertThat(operator.type("bootstrap status --cluster lab").ok()).contains("docker-node02");
  }

  /// Starts a run, and returns it as soon as a host begins a step.
  private Process applyUntil(String host, String step) throws IOException {
    var command = operator.command(("bootstrap apply --yes --format json" + file).split(" "));
    var run = new ProcessBuilder(command).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    run.getOutputStream().close();
    var begin = "\"host\":\"%s\",\"step\":\"%s\",\"state\":\"begin\"".formatted(host, step);
    var events = new ArrayList<String>();
    boolean hasBegun = run.errorReader().lines().peek(events::add).anyMatch(e -> e.contains(begin));
    assertThat(hasBegun).as("%s begins %s: %s", host, step, events).isTrue();
    return run;
  }

  /// The output of a `bootstrap` command for programs: one line of JSON.
  private String document(String line) {
    var output = operator.type("bootstrap " + line + " --format json").ok();
    assertThat(output).hasLineCount(1).startsWith("{");
    return output;
  }
}
