package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.common.watch.SteppedWatch;
import skep.common.watch.SwarmWatch;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.model.ModelJson;
import skep.text.JsonText;

class SwarmWatchTest {
  @TempDir Path directory;
  private final LinkedBlockingQueue<SwarmView> seen = new LinkedBlockingQueue<>();
  private Path socket = Path.of("");

  @BeforeEach
  void name() {
    socket = directory.resolve("s");
  }

  @Test
  void a_worker_that_may_not_see_the_swarm_still_shows_how_the_managers_are() throws Exception {
    try (var daemon = new FakeDaemon(socket);
        var watch = SwarmWatch.of(ApiClient.unix(socket), false, seen::add)) {
      daemon.answer("/skep/status", ModelJson.write(Views.status(3)));
      daemon.refuseWorker("/swarm");
      daemon.refuseWorker("/nodes");

      watch.start();

      var view = first(known -> known.status().isPresent());
      assertThat(view.status().orElseThrow().state()).isEqualTo("HEALTHY");
      assertThat(view.objects().isEmpty()).isTrue();
      assertThat(view.connection())
          .isInstanceOfSatisfying(
              DaemonConnection.Live.class,
              live -> assertThat(live.withheld()).contains("not a swarm manager"));
    }
  }

  @Test
  void what_changes_is_shown_at_once_and_put_into_words() throws Exception {
    try (var daemon = new FakeDaemon(socket);
        var watch = SwarmWatch.of(ApiClient.unix(socket), false, seen::add)) {
      daemon.answer("/skep/status", ModelJson.write(Views.status(3)));
      daemon.answer("/nodes", ModelJson.write(List.of(Views.node("m1", "ready"))));
      daemon.answer("/swarm", "{\"ID\":\"c\",\"Spec\":{\"Name\":\"prod\"}}");
      watch.start();
      first(view -> view.objects().nodes().size() == 1);
      Await.await("it follows", () -> daemon.followers() == 1);

      daemon.tell("node", "m1-id", Views.node("m1", "down"));

      var view = first(known -> !known.events().isEmpty());
      assertThat(view.events().getLast().sentence()).isEqualTo("node m1 DOWN: heartbeat failure");
      assertThat(view.health().nodes().getFirst().word()).isEqualTo("DOWN");
      assertThat(view.objects().clusterName()).isEqualTo("prod");
    }
  }

  /// The stream of changes stays open and silent in each case.
  @ParameterizedTest
  @CsvSource({
    "a recovery,               2, 10, c, 1",
    "a restore,                1,  5, c, 1",
    "another swarm,            1, 10, d, 1",
    "changes that do not come, 1, 11, c, 3",
  })
  void a_view_that_does_not_fit_the_swarm_is_loaded_again(
      String cause, String epoch, long revision, String swarm, int heartbeats) throws Exception {
    var now = new AtomicReference<>(Instant.EPOCH.plusSeconds(1));
    try (var daemon = new FakeDaemon(socket);
        var watch = new SteppedWatch(ApiClient.unix(socket), now::get, (_, _) -> () -> {})) {
      show(daemon, "1", 10, "c", "ready");
      watch.beat();
      daemon.answer("/nodes", ModelJson.write(List.of(Views.node("m1", "down"))));
      assertThat(watch.beat().health().nodes().getFirst().word())
          .as("while it fits")
          .isEqualTo("ready");

      show(daemon, epoch, revision, swarm, "down");
      var view = SwarmView.UNKNOWN;
      for (int i = 0; i < heartbeats; i++) {
        now.updateAndGet(time -> time.plusSeconds(1));
        view = watch.beat();
      }

      assertThat(view.health().nodes().getFirst().word()).as(cause).isEqualTo("DOWN");
    }
  }

  private static void show(
      FakeDaemon daemon, String epoch, long revision, String swarm, String state) {
    daemon.jump(epoch, revision);
    var status = JsonText.read(ModelJson.write(Views.status(3)));
    daemon.answer(
        "/skep/status",
        JsonText.write(
            status.with("Revision", revision).with("ClusterID", swarm).with("Linearizable", true)));
    daemon.answer("/swarm", "{\"ID\":\"%s\"}".formatted(swarm));
    daemon.answer("/nodes", ModelJson.write(List.of(Views.node("m1", state))));
  }

  private SwarmView first(Predicate<SwarmView> wanted) throws InterruptedException {
    long deadline = System.nanoTime() + Await.LIMIT.toNanos();
    while (true) {
      var view = seen.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      assertThat(view).as("such a view within a minute").isNotNull();
      if (wanted.test(view)) {
        return view;
      }
    }
  }
}
