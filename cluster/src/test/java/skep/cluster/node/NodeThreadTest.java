package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import skep.base.testing.Await;

@Timeout(LIMIT_SECONDS)
final class NodeThreadTest {
  private final CountDownLatch begun = new CountDownLatch(1);
  private final CountDownLatch isClosing = new CountDownLatch(1);

  @Test
  void what_is_under_way_comes_to_its_end_and_nothing_begins_after_it() throws Exception {
    var thread = new NodeThread(Await.LIMIT);
    var isDone = new AtomicBoolean();
    var isNextDone = new AtomicBoolean();
    thread.later(() -> {
      begun.countDown();
      isDone.set(isAwaited());
    });
    thread.later(() -> isNextDone.set(true));
    var waiting = thread.run(() -> "never");
    begun.await();

    var closing = Thread.ofPlatform().start(thread::close);
    while (closing.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    isClosing.countDown();
    closing.join();

    assertThat(isDone).isTrue();
    assertThat(isNextDone).isFalse();
    assertThatThrownBy(waiting::join).hasMessageContaining("this daemon is stopping");
  }

  @Test
  void what_takes_too_long_is_interrupted() throws Exception {
    var thread = new NodeThread(Duration.ofMillis(10));
    var isInterrupted = new CountDownLatch(1);
    thread.later(() -> {
      begun.countDown();
      if (!isAwaited()) {
        isInterrupted.countDown();
      }
    });
    begun.await();

    thread.close();

    assertThat(isInterrupted.await(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  /// False if interrupted while it waits.
  private boolean isAwaited() {
    try {
      return isClosing.await(LIMIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      return false;
    }
  }
}
