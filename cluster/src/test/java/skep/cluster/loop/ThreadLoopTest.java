package skep.cluster.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import skep.base.testing.Await;
import skep.cluster.loop.ThreadLoop.LoopWatch;

/// A loop ends with the first bug, and its owner hears why.
@Timeout(60)
final class ThreadLoopTest {
  private static final Duration LIMIT = Duration.ofSeconds(100);

  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  private Throwable failure() throws Exception {
    return failure.get(Await.LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void after_a_task_that_threw_nothing_runs_any_more() throws Exception {
    var ran = new AtomicInteger();
    try (var loop = new ThreadLoop("test", failure::complete)) {
      var given = new CountDownLatch(1);
      loop.execute(() -> {
        awaitQuietly(given, false);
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

  private ThreadLoop loopOfAge(Duration age) {
    return new ThreadLoop("test", LIMIT, age, failure::complete);
  }

  /// Gives the loop a task that waits until the returned latch is counted down.
  private static CountDownLatch block(ThreadLoop loop, boolean hasTimeout) {
    var begun = new CompletableFuture<Thread>();
    var end = new CountDownLatch(1);
    loop.execute(() -> {
      begun.complete(Thread.currentThread());
      awaitQuietly(end, hasTimeout);
    });
    var state = hasTimeout ? Thread.State.TIMED_WAITING : Thread.State.WAITING;
    await("the task waits", () -> begun.join().getState() == state);
    return end;
  }

  /// The watchdog counts its checks, so no real time has to pass.
  private static void pass(ThreadLoop loop, int seconds) {
    for (int i = 0; i < seconds; i++) {
      LoopWatch.checkNow(loop);
    }
  }

  @Test
  void a_loop_that_waits_for_ever_is_ended() throws Exception {
    try (var loop =
        new ThreadLoop("test", Duration.ofSeconds(1), Duration.ofHours(1), failure::complete)) {
      loop.execute(() -> awaitQuietly(new CountDownLatch(1), false));

      assertThat(failure()).hasMessage("test is stuck: one task has run for 1 s");
      assertThat(failure().getStackTrace())
          .as("where it stands")
          .anyMatch(frame -> frame.getMethodName().equals("awaitQuietly"));
    }
  }

  @Test
  void a_loop_that_works_for_long_at_many_tasks_does_not_stand_still() {
    try (var loop = loopOfAge(Duration.ofHours(1))) {
      for (int i = 0; i < 7; i++) {
        var end = block(loop, false);
        pass(loop, 40);
        end.countDown();
        assertThat(failure).isNotDone();
      }
    }
  }

  @Test
  void the_first_tasks_of_a_loop_may_exceed_the_limit() {
    try (var loop = loopOfAge(LIMIT.multipliedBy(4))) {
      var end = block(loop, false);
      pass(loop, 200);
      end.countDown();

      assertThat(failure).isNotDone();
    }
  }

  @Test
  void waits_with_timeouts_of_their_own_may_add_up_to_fifteen_limits() throws Exception {
    try (var loop = loopOfAge(Duration.ofHours(1))) {
      var _ = block(loop, true);
      pass(loop, 1_500);
      assertThat(failure).isNotDone();

      pass(loop, 110);
      assertThat(failure()).hasMessageContaining("is stuck");
    }
  }

  private static void awaitQuietly(CountDownLatch latch, boolean hasTimeout) {
    try {
      if (hasTimeout) {
        var _ = latch.await(1, TimeUnit.HOURS);
      } else {
        latch.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
