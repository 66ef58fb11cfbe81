package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.sim.VirtualSwarm;
import skep.common.watch.SwarmWatch;
import skep.health.problems.SwarmView;

/// Faults in a virtual swarm. The offered keys are pressed, the real commands run and ask in the
/// dashboard, and the problem ends.
@Tag("slow")
@Timeout(150)
final class RepairInSwarmTest {
  private static final String CREATE = "service create -d --no-resolve-image --restart-delay 1s ";
  private static final AtomicReference<SwarmView> VIEW = new AtomicReference<>(SwarmView.UNKNOWN);

  @AutoClose private static VirtualSwarm swarm;
  @AutoClose private static SwarmWatch watch;
  @TempDir private Path home;
  private DashOperator operator;
  private DashDriver dash;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    watch = SwarmWatch.of(swarm.client(), false, VIEW::set);
    watch.start();
  }

  @BeforeEach
  void open() {
    operator = new DashOperator(swarm, VIEW::get, Map.of("HOME", home.toString()));
    dash = operator.dash;
  }

  private static String skep(String line) {
    return swarm.skep(line).exits(0).out();
  }

  /// @param lines make the service `name` faulty
  /// @param step what the problem's line or its window offers
  record Fault(String name, List<String> lines, String step, String keys) {}

  static Stream<Fault> faults() {
    return Stream.of(
        new Fault(
            "updated",
            List.of(
                CREATE + "--name updated web",
                "service wait updated",
                "service update -d --no-resolve-image --image crash updated"),
            "roll back updated",
            "1y"),
        new Fault(
            "typo",
            List.of(CREATE + "--name typo missing"),
            "change its image",
            "1web --no-resolve-image\n"),
        new Fault(
            "gpu",
            List.of(CREATE + "--name gpu --constraint node.labels.gpu==yes web"),
            "give a node the label",
            "1node2\n"),
        new Fault(
            "pinned",
            List.of(CREATE + "--name pinned --constraint node.hostname==gone web"),
            "drop the constraint",
            "1y"),
        new Fault(
            "drained",
            List.of(
                "node drain node3",
                CREATE + "--name drained --constraint node.hostname==node3 web"),
            "activate node3",
            "1y"));
  }

  @ParameterizedTest
  @MethodSource("faults")
  void the_offered_step_ends_the_problem(Fault fault) {
    fault.lines().forEach(RepairInSwarmTest::skep);
    awaitStep(fault.step());

    operator.press(fault.keys());

    skep("service wait " + fault.name());
    operator.awaitScreen("HEALTHY");
  }

  @Test
  void a_dead_host_is_repaired_step_by_step() throws IOException {
    skep("volume create --node node4 --label skep.standby=1h copied");
    skep("volume create --node node4 single");
    for (var name : List.of("copied", "single")) {
      skep(CREATE + "--name %1$s --mount src=%1$s,dst=/data db".formatted(name));
      skep("service wait " + name);
    }
    swarm.await(
        "a standby copy",
        () ->
            skep("volume inspect -f '{{if .Standby}}{{if .Standby.AsOf}}whole{{end}}{{end}}' copied")
                .contains("whole"));
    swarm.killHost(4);
    awaitStep("3  promote the standby copy of copied");
    assertThat(dash.screen())
        .contains("1  start node4 if you can", "2  if the host of node4 runs, repair it over SSH");
    assertThat(dash.screen()).contains("Later writes are lost", "lacks ALL its data");

    assertThat(operator.press("3", "wrong"))
        .containsSubsequence("LOST: everything", "Type the name");
    assertThat(dash.screen()).contains("error: not confirmed", "FAILED");
    assertThat(dash.model().echo().text()).startsWith("exit 9: error: not confirmed");

    operator.press("\n3", "copied");
    assertThat(dash.screen()).contains("copied is on node", "done");
    dash.type("\n");
    awaitStep("3  start single EMPTY");
    assertThat(operator.press("3node2\n", "single")).contains("starts EMPTY on node2");
    dash.type("\n");
    awaitStep("4  remove node4");
    operator.press("4node4\n");

    skep("service wait copied");
    skep("service wait single");
    operator.awaitScreen("HEALTHY");
  }

  private void awaitStep(String text) {
    swarm.await(
        () -> text + " in\n" + dash.screen(),
        // Only a window that is opened again numbers its steps again.
        () -> operator.refresh().type("iqi").screen().contains(text));
  }
}
