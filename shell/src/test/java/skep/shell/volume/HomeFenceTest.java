package skep.shell.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.client.ApiException;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Exit;
import skep.common.HostLogin;
import skep.common.UserError;
import skep.shell.ClientApi;
import skep.shell.Run;

/// Commands replace the home on node2, whose links are broken while its service `db` keeps running.
@Timeout(120)
final class HomeFenceTest {
  private static final String PROMOTE = "volume promote --confirm orders orders";

  @AutoClose private VirtualSwarm swarm;
  @TempDir private Path directory;

  @BeforeEach
  void cutOffTheHome() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm("worker", "manager");
    swarm.skep("volume create --node node2 orders").exits(0);
    swarm
        .skep(
            "service create --no-resolve-image --name db --publish 5000:5000 --mount src=orders,dst=/data db")
        .exits(0);
    swarm
        .skep("service create --no-resolve-image --name web --constraint node.hostname==node2 web")
        .exits(0);
    Files.writeString(swarm.container("db").file("/data/rows"), "first");
    swarm.skep("volume backup orders " + directory.resolve("orders.tar")).exits(0);
    swarm.skep("volume update --standby 1h orders").exits(0);
    swarm.await(
        "a standby copy",
        () -> swarm.skep("volume inspect --pretty orders").out().contains(" old;"));
    swarm.breakLink(1, 2);
    swarm.breakLink(3, 2);
    swarm.await(
        "the home is lost", () -> swarm.skep("volume promote --dry-run orders").exit() == 0);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"promote orders", "restore --node node1 orders FILE", "home --empty orders node1"})
  void the_old_home_stops_after_the_question(String words) {
    var line = "volume " + words.replace("FILE", directory.resolve("orders.tar").toString());

    assertThat(skep(swarm.loginTo(2), line).exits(9).err())
        .contains("node2 responds over SSH")
        .doesNotContain("may still be running");
    assertThat(onOldHome()).containsExactly("db", "web");

    skep(swarm.loginTo(2), line, "orders").exits(0);
    swarm.pass(Duration.ofMinutes(2));
    assertThat(onOldHome()).containsExactly("web");

    var restarted = new AtomicInteger();
    swarm.every(
        Duration.ofMillis(20), () -> restarted.addAndGet(onOldHome().contains("db") ? 1 : 0));
    swarm.repairLinks();
    swarm.await("node2 is back", () -> !swarm.skep("node ls").out().contains("Down"));
    swarm.pass(Duration.ofSeconds(10));
    assertThat(restarted).as("moments in which the old home ran again").hasValue(0);
    assertThat(swarm.running("db")).hasSize(1);
  }

  @Test
  void a_dry_run_and_a_refusal_stop_nothing() {
    var before = swarm.container("db");
    skep(swarm.loginTo(2), PROMOTE + " --dry-run").exits(0);
    skep(swarm.loginTo(2), "volume home --confirm orders orders node1").exits(4);
    assertThat(before.isToldToStop()).isFalse();
  }

  @Test
  void a_host_that_skep_cannot_stop_is_named_and_does_not_prevent_the_switch() {
    HostLogin old =
        (_, _) -> {
          throw new ApiException(404, "page not found", "", "");
        };
    assertThat(skep(old, "volume promote orders").exits(9).err())
        .contains("node2 may still be running", "too old");
    assertThat(skep(swarm.loginTo(3), "volume promote orders").exits(9).err())
        .contains("node2 may still be running", "another node responds");
    assertThat(swarm.skep(PROMOTE).exits(0).err()).contains("node2 may still be running");
    assertThat(onOldHome()).containsExactly("db", "web");
  }

  @Test
  void a_stop_whose_response_is_lost_changes_nothing() {
    var calls = new AtomicInteger();
    HostLogin failing =
        (request, timeout) -> {
          swarm.loginTo(2).send(request, timeout);
          if (calls.incrementAndGet() == 2) {
            throw new UserError(Exit.UNREACHABLE, "the connection broke", "");
          }
        };

    assertThat(skep(failing, PROMOTE).exits(1).err()).contains("the home was not changed");

    swarm.await("db runs again", () -> onOldHome().contains("db"));
    assertThat(swarm.skep("volume ls --format {{.Home}}").out()).startsWith("node2");
  }

  @ParameterizedTest
  @CsvSource({
    "PRECONDITION, 4, true, may run again",
    "OUTCOME_UNKNOWN, 5, false, may stay stopped"
  })
  void the_tasks_start_again_only_if_the_switch_has_certainly_failed(
      String kind, int exit, boolean runs, String message) {
    var api =
        new ClientApi(
            swarm.client(),
            request -> {
              if (request.endsWith("/promote")) {
                assertThat(onOldHome()).containsExactly("web");
                throw new ApiException(503, "no switch", kind, "");
              }
            });

    assertThat(swarm.skep(swarm.loginTo(2), api, PROMOTE).exits(exit).err()).contains(message);
    swarm.pass(Duration.ofSeconds(30));
    assertThat(onOldHome().contains("db")).isEqualTo(runs);

    swarm.repairLinks();
    swarm.await("db runs", () -> swarm.skep("service ls --filter name=db").out().contains("1/1"));
    swarm.await("db is on node2", () -> onOldHome().contains("db"));
  }

  @Test
  void a_move_that_fails_after_its_start_lets_the_old_home_run_again() {
    var api =
        new ClientApi(
            swarm.client(),
            _ -> {},
            response -> response.replace("\"Phase\":\"done\"", "\"Phase\":\"failed\""));

    assertThat(swarm.skep(swarm.loginTo(2), api, PROMOTE).exits(1).err()).contains("may run again");

    swarm.await("db runs again", () -> onOldHome().contains("db"));
  }

  @Test
  void the_fence_outlasts_the_daemon() throws IOException {
    var container = swarm.container("db");
    skep(swarm.loginTo(2), PROMOTE).exits(0);
    swarm.killDaemon(2);
    swarm
        .engine(2)
        .start(
            swarm.engine(2).containerOf(container.task().id()).join().orElseThrow().containerId())
        .join();
    assertThat(onOldHome()).containsExactly("db", "web");

    swarm.startDaemon(2);

    swarm.await("db is stopped again", () -> onOldHome().equals(List.of("web")));
  }

  private Run skep(HostLogin login, String line, String... typed) {
    return swarm.skep(login, new ClientApi(swarm.client()), line, typed);
  }

  private List<String> onOldHome() {
    return swarm.engine(2).running().stream().map(it -> it.task().serviceName()).sorted().toList();
  }
}
