package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import skep.ingress.DataPath.AppliedTable;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.DataPath.PortTraffic;
import skep.ingress.boring.BoringTls;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.ingress.tls.TlsLibrary;

/// A data path with one port. A test that wants a timeout to expire calls [#reopen].
abstract class DataPathFixture {
  static final Duration CONNECT_TIMEOUT = Duration.ofMillis(250);
  static final Duration EJECTION = Duration.ofMillis(300);
  static final Duration NEVER = Duration.ofHours(1);

  DataPath path;
  int port;
  private final List<AutoCloseable> closeables = new ArrayList<>();
  private final List<Throwable> bugs = new CopyOnWriteArrayList<>();
  private long version;

  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(settings, new ListeningSockets());
  }

  static TlsLibrary boringTls(Path directory) {
    try {
      return BoringTls.load(directory);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  @BeforeEach
  void open() throws IOException {
    path = open(SampleSettings.of("here", NEVER, EJECTION, NEVER, bugs::add));
    port = Client.freePort();
  }

  /// Replaces the data path, before it has a table.
  void reopen(Duration connectTimeout, Duration ejection, Duration udpIdle) {
    path.close();
    path = open(SampleSettings.of("here", connectTimeout, ejection, udpIdle, bugs::add));
  }

  /// Replaces the data path with one whose epoll loops read `nanoClock`.
  void reopen(LongSupplier nanoClock) {
    path.close();
    var settings = SampleSettings.of("here", NEVER, EJECTION, NEVER, bugs::add);
    path = open(SampleSettings.withHttpTimeouts(settings, settings.httpTimeouts(), nanoClock));
  }

  /// Clients and tasks end first, because the data path would wait for them.
  @AfterEach
  void close() throws Exception {
    try {
      for (var closeable : closeables.reversed()) {
        closeable.close();
      }
    } finally {
      path.close();
    }
    assertThat(bugs).isEmpty();
  }

  /// Closes `task` after the test.
  <T extends AutoCloseable> T started(T task) {
    closeables.add(task);
    return task;
  }

  AppliedTable apply(PortRoute... routes) {
    return path.apply(new IngressTable(++version, List.of(routes)));
  }

  void serve(TcpTask... tasks) {
    apply(route(tasks));
  }

  void serve(Backend backend, TcpTask... tasks) {
    var backends = new ArrayList<>(List.of(backend));
    Arrays.stream(tasks).map(TcpTask::backend).forEach(backends::add);
    apply(route(PublishedPort.tcp(port), RouteOptions.NONE, backends));
  }

  PortRoute route(TcpTask... tasks) {
    return route(
        PublishedPort.tcp(port),
        RouteOptions.NONE,
        Arrays.stream(tasks).map(TcpTask::backend).toList());
  }

  static PortRoute route(PublishedPort published, RouteOptions options, List<Backend> backends) {
    return new PortRoute(published, "s1", "web", 80, options, backends, 0);
  }

  /// The number of responses that have begun.
  static long begun(RouteCounters route) {
    return route.times().stream().mapToLong(count -> count).sum();
  }

  PortTraffic traffic() {
    return path.traffic().getFirst();
  }
}
