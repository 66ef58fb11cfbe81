package skep.ingress.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.ServedPort;
import skep.ingress.Target;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.ingress.tls.SampleCertificates;
import skep.spec.ClientAddress;

/// The loop's thread is never started: the test is the thread.
@EnabledOnOs(OS.LINUX)
final class AttemptsTest {
  private static final long TIMEOUT = Duration.ofMillis(300).toNanos();
  private static final long MILLI = 1_000_000;

  private final List<Target> failed = new ArrayList<>();
  private final List<Throwable> bugs = new CopyOnWriteArrayList<>();
  private ServerSocket task;
  private ServedPort port;
  private EpollLoop loop;

  @BeforeEach
  void open() throws IOException {
    task = new ServerSocket(0, 16, InetAddress.ofLiteral("127.0.0.1"));
    var backend =
        new Backend("a", "other", "127.0.0.1", task.getLocalPort(), "", 0, ClientAddress.GATEWAY);
    var route =
        new PortRoute(
            PublishedPort.tcp(80), "s1", "web", 80, RouteOptions.NONE, List.of(backend), 0);
    var settings = DataPathSettings.of("here", bugs::add, SampleCertificates.none());
    port = new ServedPort(route, settings);
    var files = new FileBudget(1024);
    loop = new EpollLoop(1, files, new HoldLimit(files), 1 << 20, settings);
  }

  @AfterEach
  void close() throws IOException {
    loop.start();
    loop.close();
    task.close();
  }

  @Test
  void time_begins_with_the_call_however_long_the_batch_of_events_has_taken() {
    LockSupport.parkNanos(TIMEOUT);

    long before = System.nanoTime();
    dial();

    assertThat(loop.attempts().deadlineNanos())
        .isBetween(before + TIMEOUT, System.nanoTime() + TIMEOUT);
  }

  @Test
  void a_bug_outside_of_a_connection_is_reported_to_the_owner() throws InterruptedException {
    var bug = new IllegalStateException("a bug");
    var turned = new CountDownLatch(1);
    var running =
        new EpollLoop(
            2,
            loop.budget(),
            new HoldLimit(loop.budget()),
            1 << 20,
            DataPathSettings.of("here", bugs::add, SampleCertificates.none()));
    running.execute(() -> {
      throw bug;
    });
    running.execute(turned::countDown);

    running.start();
    turned.await();
    running.close();

    assertThat(bugs).containsExactly(bug);
  }

  @Test
  void a_task_that_is_checked_in_time_and_not_there_has_failed() {
    dial();

    loop.attempts().expire(loop.attempts().deadlineNanos() + MILLI);

    assertThat(failed).hasSize(1);
    assertThat(loop.attempts().deadlineNanos()).isEqualTo(Attempts.NEVER);
  }

  @Test
  void a_loop_that_was_held_up_itself_waits_once_more() {
    dial();
    dial();
    long late = loop.attempts().deadlineNanos() + 1000 * MILLI;

    loop.attempts().expire(late);

    assertThat(failed).isEmpty();
    assertThat(loop.attempts().deadlineNanos()).isEqualTo(late + TIMEOUT);

    loop.attempts().expire(late + TIMEOUT + 1000 * MILLI);

    assertThat(failed).hasSize(2);
    assertThat(loop.attempts().deadlineNanos()).isEqualTo(Attempts.NEVER);
  }

  private void dial() {
    var dialing =
        new Attempt.Dialing() {
          @Override
          public void connected(Target target, int fd, long ticket, int events) {
            throw new AssertionError("nobody reads events");
          }

          @Override
          public void failed(Target target, boolean isTimeout) {
            failed.add(target);
          }
        };
    var begun = loop.dialer().dial(port.rotation().next().orElseThrow(), port, -1, dialing);
    assertThat(begun).isEqualTo(TaskDialer.Begun.WAITING);
  }
}
