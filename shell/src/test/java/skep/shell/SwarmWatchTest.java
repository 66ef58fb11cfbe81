package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.model.ModelJson;
import skep.watch.SwarmView;
import skep.watch.SwarmView.DaemonConnection;
import skep.watch.SwarmWatch;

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

  private SwarmView first(Predicate<SwarmView> wanted) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
    while (true) {
      var view = seen.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      assertThat(view).as("such a view within 20 s").isNotNull();
      if (wanted.test(view)) {
        return view;
      }
    }
  }
}
