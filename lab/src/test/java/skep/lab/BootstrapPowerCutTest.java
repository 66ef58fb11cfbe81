package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.PowerCuts.Step.printed;
import static skep.lab.PowerCuts.Step.wrote;

import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import skep.lab.PowerCuts.Step;

/// A host loses its power during a bootstrap, after it and during an upgrade. What was reported as
/// done is on its disk, and the same command finishes the rest. In `ssh-bootstrap`, `KilledRunTest`
/// ends a run at each of its calls, and `PowerCutTest` checks the order of the other syncs.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class BootstrapPowerCutTest {
  private static final Pattern EVENT = Pattern.compile("\"step\":\"([\\w.]+)\",\"state\":\"(\\w+)");

  @TempDir static Path home;

  private final Lab lab = Lab.recreate(1, "--cgroup2", "--no-java");
  private final DataSwarm swarm = new DataSwarm(new Skep(lab));

  @AfterAll
  void scrap() {
    Skep.scrap(lab);
  }

  @Test
  @Order(1)
  void a_bootstrap_repeats_no_step_that_it_has_reported() {
    var apply = apply(Operator.at(home));
    var cuts = new PowerCuts(lab.host(1), repeatsNoStep());

    cuts.cutAfter(done("runtime.bring"), apply);
    cuts.cutAfter(done("service.install"), apply);
    swarm.awaitResponse(1, "/info", "LocalNodeState");
    cuts.cutAtEnd(apply).ok();

    swarm.awaitReady();
    assertThat(Operator.at(home).skep("bootstrap", "apply", "-f", inventory()).ok())
        .contains("0 changes");
  }

  @Test
  @Order(2)
  void the_daemon_starts_after_a_cut_at_the_switch_of_versions() {
    swarm.sh(1, "echo kept | skep config create kept -").ok();
    var jar = "tr '\\0' '\\n' </proc/%s/cmdline | grep skep.jar".formatted(Skep.DAEMON);
    var before = swarm.sh(1, jar).ok();
    var upgrade = apply(Operator.at(home).upgraded());

    new PowerCuts(lab.host(1), _ -> swarm.awaitReady())
        .cutAfter(wrote("/opt/skep", "current"), upgrade);
    Result.of(Operator.LIMIT, upgrade).ok();

    assertThat(swarm.sh(1, jar).ok()).isNotEqualTo(before);
    swarm.awaitResponse(1, "/configs", "kept");
  }

  private String inventory() {
    return Operator.at(home)
        .write(
            "hosts.yaml",
            "cluster: lab\nssh: {user: root}\nhosts: [{name: h1, address: %s, role: manager}]\n"
                .formatted(lab.host(1).address()))
        .toString();
  }

  private List<String> apply(Operator operator) {
    return operator.command("bootstrap", "apply", "--yes", "--format", "json", "-f", inventory());
  }

  private static Step done(String step) {
    return printed("\"%s\",\"state\":\"done".formatted(step));
  }

  /// No run begins a step that an earlier one has reported as done.
  private static Consumer<String> repeatsNoStep() {
    var reported = new TreeSet<String>();
    return output -> {
      for (var event : EVENT.matcher(output).results().toList()) {
        assertThat(reported).as(output).doesNotContain(event.group(1));
        if (event.group(2).equals("done")) {
          reported.add(event.group(1));
        }
      }
    };
  }
}
