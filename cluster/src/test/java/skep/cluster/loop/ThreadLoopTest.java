package skep.cluster.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A loop ends with the first bug, and its owner hears why.
@Timeout(30)
final class ThreadLoopTest {
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  private Throwable failure() throws Exception {
    return failure.get(20, TimeUnit.SECONDS);
  }

  @Test
  void after_a_task_that_threw_nothing_runs_any_more() throws Exception {
    var ran = new AtomicInteger();
    try (var loop = new ThreadLoop("test", failure::complete)) {
      var given = new CountDownLatch(1);
      loop.execute(
          () -> {
            awaitQuietly(given);
            throw new IllegalStateException("bug");
          });
      loop.execute(ran::incrementAndGet);
      loop.schedule(Duration.ZERO, ran::incrementAndGet);
      given.countDown();

      assertThat(failure()).hasMessage("bug");
      loop.execute(ran::incrementAndGet);
      assertThat(loop.hasFailed()).isTrue();
    }
    assertThat(ran).hasValue(0);
  }

  @Test
  void a_loop_that_waits_for_ever_is_ended() throws Exception {
    try (var loop = new ThreadLoop("test", Duration.ofSeconds(1), failure::complete)) {
      loop.execute(() -> awaitQuietly(new CountDownLatch(1)));

      assertThat(failure()).hasMessage("test is stuck: one task has run for 1 s");
      assertThat(failure().getStackTrace())
          .as("where it stands")
          .anyMatch(frame -> frame.getMethodName().equals("awaitQuietly"));
    }
  }

  @Test
  void a_loop_that_works_for_long_at_many_tasks_does_not_stand_still() throws Exception {
    try (var loop = new ThreadLoop("test", Duration.ofSeconds(2), failure::complete)) {
      var done = new CompletableFuture<Void>();
      for (int i = 0; i < 7; i++) {
        loop.execute(() -> sleepQuietly(Duration.ofMillis(600)));
      }
      loop.execute(() -> done.complete(null));

      done.get(20, TimeUnit.SECONDS);
      assertThat(failure).isNotDone();
    }
  }

  @Test
  void the_first_tasks_of_a_loop_may_exceed_the_limit() throws Exception {
    try (var loop = new ThreadLoop("test", Duration.ofSeconds(1), failure::complete)) {
      var done = new CompletableFuture<Void>();
      loop.execute(() -> sleepQuietly(Duration.ofMillis(2_200)));
      loop.execute(() -> done.complete(null));

      done.get(20, TimeUnit.SECONDS);
      assertThat(failure).isNotDone();
    }
  }

  @Test
  @Tag("slow")
  void waits_with_timeouts_of_their_own_may_add_up_to_more_than_the_limit() throws Exception {
    try (var loop = new ThreadLoop("test", Duration.ofSeconds(1), failure::complete)) {
      var done = new CompletableFuture<Void>();
      loop.execute(() -> sleepQuietly(Duration.ofSeconds(7)));
      loop.execute(() -> done.complete(null));

      done.get(20, TimeUnit.SECONDS);
      assertThat(failure).isNotDone();
    }
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void sleepQuietly(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
