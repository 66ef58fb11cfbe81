package skep.shell.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import skep.bootstrap.ssh.Secrets;
import skep.client.DaemonDialer;
import skep.shell.context.DaemonChannel.Fitness;
import skep.shell.context.DaemonChannel.Probed;

@Timeout(60)
final class ManagerSearchTest {
  private final CompletableFuture<String> closed = new CompletableFuture<>();

  @Test
  void the_next_host_is_tried_beside_a_silent_one_whose_late_login_is_closed() throws Exception {
    var late = new CompletableFuture<String>();
    var bothShown = new CompletableFuture<String>();
    var search =
        search(
            2,
            Secrets.NONE,
            (way, _) -> {
              (way.host().equals("h0") ? late : bothShown).join();
              return daemon(way, Fitness.MANAGER);
            });

    var found =
        search.run(
            _ -> true,
            progress -> {
              if (progress.text().equals("trying h0, h1")) {
                bothShown.complete("");
              }
            });

    assertThat(found.orElseThrow().way().host()).isEqualTo("h1");
    assertThat(search.passedOver()).endsWith("ssh://h0: no answer yet");
    late.complete("");
    assertThat(closed.get()).isEqualTo("h0");
  }

  @Test
  void a_slow_host_that_has_answered_keeps_its_turn() throws IOException {
    var search =
        search(
            3,
            Secrets.NONE,
            (way, secrets) -> {
              secrets.hostAnswered();
              if (way.host().equals("h0")) {
                new CompletableFuture<>().completeOnTimeout("", 2, TimeUnit.SECONDS).join();
              }
              return daemon(way, Fitness.MANAGER);
            });

    assertThat(run(search)).isEqualTo("h0");
  }

  @Test
  void the_searching_thread_asks_the_questions_of_parallel_logins() throws IOException {
    var askers = new ArrayList<Thread>();
    var person =
        (Secrets)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Secrets.class},
                (_, _, _) -> {
                  askers.add(Thread.currentThread());
                  return Optional.of("secret".toCharArray());
                });
    var bothRun = new Phaser(2);
    var search =
        search(
            2,
            person,
            (way, secrets) -> {
              bothRun.arriveAndAwaitAdvance();
              boolean isAnswered = secrets.sudo("ops", "").isPresent();
              return daemon(
                  way, isAnswered && way.host().equals("h1") ? Fitness.MANAGER : Fitness.WORKER);
            });

    assertThat(run(search)).isEqualTo("h1");
    assertThat(askers).isNotEmpty().containsOnly(Thread.currentThread());
  }

  @Test
  void a_manager_is_found_behind_a_hundred_workers() throws IOException {
    var search =
        search(
            101,
            Secrets.NONE,
            (way, _) -> daemon(way, way.host().equals("h100") ? Fitness.MANAGER : Fitness.WORKER));

    assertThat(run(search)).isEqualTo("h100");
  }

  private static ManagerSearch search(int hosts, Secrets secrets, ManagerSearch.Opener opener) {
    var ways = IntStream.range(0, hosts).mapToObj(number -> DaemonEndpoint.way("ssh://h" + number));
    return new ManagerSearch(ways.toList(), opener, secrets);
  }

  private static String run(ManagerSearch search) throws IOException {
    return search
        .run(host -> host.fitness() == Fitness.MANAGER, _ -> {})
        .orElseThrow()
        .way()
        .host();
  }

  private Probed daemon(Contexts.Way way, Fitness fitness) {
    DaemonDialer unused =
        () -> {
          throw new AssertionError("a search sends no request");
        };
    return new Probed(
        new DaemonChannel(unused, true, false, () -> closed.complete(way.host())), fitness, "");
  }
}
