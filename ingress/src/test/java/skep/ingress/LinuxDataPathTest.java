package skep.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;

@EnabledOnOs(OS.LINUX)
class LinuxDataPathTest extends DataPathContract {

  @Test
  void after_load_no_file_stays_open() throws IOException {
    serve(started(TcpTask.echoing("a")), started(TcpTask.echoing("b")));
    assertThat(Client.ask(port, "warm")).isEqualTo("warm");
    await("it is closed", () -> traffic().active() == 0);
    long base = openFiles();

    var clients = new ArrayList<Socket>();
    for (int i = 0; i < 100; i++) {
      clients.add(Client.connect(port));
    }
    // Enough for pipes to be used, and more than anybody reads.
    for (var client : clients.subList(0, 10)) {
      client.setSendBufferSize(1024);
      Thread.ofVirtual().start(() -> write(client));
    }
    await("all are served", () -> traffic().active() == 100);
    await("much is on its way", () -> traffic().bytesIn() > 8 * 1024 * 1024);
    assertThat(openFiles()).isGreaterThan(base + 300);
    for (var client : clients) {
      client.close();
    }

    await("all files are closed", () -> openFiles() <= base);
    assertThat(traffic().active()).isZero();
  }

  @Test
  void the_only_task_may_begin_to_listen_between_its_two_tries() throws IOException {
    long began = System.nanoTime();
    var isListening = new AtomicBoolean();
    reopen(() -> isListening.get() ? System.nanoTime() : began);
    int late = Client.freePort();
    serve(TcpTask.backend("a", late));
    try (var socket = Client.connect(port)) {
      await("the first try fails", () -> traffic().backends().getFirst().failedConnects() > 0);
      started(new TcpTask("a", late, client -> client.getOutputStream().write('a')));
      isListening.set(true);

      assertThat(socket.getInputStream().read()).isEqualTo('a');
    }
  }

  @Test
  void an_idle_path_uses_no_cpu() throws IOException {
    serve(started(TcpTask.echoing("a")));
    try (var idle = Client.connect(port)) {
      await("it is served", () -> traffic().active() == 1);
      idle.getOutputStream().write(1);
      idle.getInputStream().read();

      long before = ingressCpuNanos();
      LockSupport.parkNanos(Duration.ofMillis(400).toNanos());

      assertThat(ingressCpuNanos() - before).isLessThan(Duration.ofMillis(10).toNanos());
    }
  }

  @Test
  void a_thousand_ports_open_and_close() throws IOException {
    var task = started(TcpTask.naming("a"));
    var routes = new ArrayList<PortRoute>();
    for (int published = 20_000; published < 21_000; published++) {
      routes.add(route(PublishedPort.tcp(published), RouteOptions.NONE, List.of(task.backend())));
    }

    var applied = path.apply(new IngressTable(7, routes));

    assertThat(applied.version()).isEqualTo(7);
    assertThat(path.traffic()).hasSize(1000 - applied.problems().size());
    assertThat(Client.ask(path.traffic().getLast().port().port(), "")).isEqualTo("a");
    path.apply(IngressTable.EMPTY);
    assertThat(path.traffic()).isEmpty();
  }

  @Test
  void a_path_that_closes_lets_tasks_answer() throws IOException {
    var isAsked = new CountDownLatch(1);
    serve(
        started(
            new TcpTask(
                "slow",
                client -> {
                  client.getInputStream().read();
                  isAsked.countDown();
                  LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
                  client.getOutputStream().write('!');
                })));

    try (var socket = Client.connect(port)) {
      socket.getOutputStream().write('?');
      await("the task is asked", () -> isAsked.getCount() == 0);
      path.close();

      assertThat(socket.getInputStream().read()).isEqualTo('!');
    }
  }

  /// Only this data path looks for dead hosts, and must not take a silent task for one.
  @Test
  @Tag("lab")
  void a_task_that_left_may_be_slow_to_read_and_to_respond() throws Exception {
    var accepted = new Semaphore(0);
    var resumed = new Semaphore(0);
    var slow =
        new TcpTask(
            "a",
            client -> {
              accepted.release();
              resumed.acquireUninterruptibly();
              long checksum = Payload.checksumOf(client.getInputStream());
              client.getOutputStream().write(Long.toString(checksum).getBytes(UTF_8));
            });
    serve(started(slow));

    try (var waiting = Client.connect(port);
        var uploading = Client.connect(port)) {
      var sending = Thread.ofVirtual().start(() -> Payload.send(uploading));
      waiting.shutdownOutput();
      await("both are accepted", () -> accepted.availablePermits() == 2);
      serve(started(TcpTask.echoing("b")));
      Thread.sleep(Duration.ofSeconds(7));
      resumed.release(2);

      assertThat(waiting.getInputStream()).hasContent("0");
      assertThat(uploading.getInputStream()).hasContent(Long.toString(Payload.checksum()));
      sending.join();
    }
  }

  private static void write(Socket client) {
    try {
      for (int i = 0; i < 64; i++) {
        client.getOutputStream().write(new byte[256 * 1024]);
      }
    } catch (IOException e) {
      // The test closes it in the middle.
    }
  }

  private static long openFiles() {
    return Objects.requireNonNull(new File("/proc/self/fd").list()).length;
  }

  private static long ingressCpuNanos() {
    var threads = ManagementFactory.getThreadMXBean();
    long nanos = 0;
    for (var thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().startsWith("ingress-")) {
        nanos += threads.getThreadCpuTime(thread.threadId());
      }
    }
    return nanos;
  }
}
