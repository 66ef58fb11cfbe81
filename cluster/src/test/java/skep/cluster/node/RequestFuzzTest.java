package skep.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.api.server.Endpoints;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.HostPort;
import skep.model.Node.NodeRole;

/// Requests that are nearly right, and garbage, to every endpoint of a running manager: from an
/// operator, from a member, and from anybody. Each gets a response in Docker's form, and none stops
/// the swarm. `-Dskep.seed=N` replays a seed.
final class RequestFuzzTest {
  private static final long SEED = Long.getLong("skep.seed", 13);
  private static final long SECONDS_MAX = Await.LIMIT_SECONDS;
  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.1 ([2-5][0-9][0-9]) ");
  private static final List<String> UNAUTHENTICATED_REQUESTS =
      List.of("GET /ca/root", "GET /ca/standing", "POST /ca/join", "POST /ca/renew");
  private static final List<String> FOR_MEMBERS =
      List.of("GET /group", "POST /answers/{id}", "GET /session", "POST /ca/renew");

  @TempDir private Path directory;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Queue<String> bugs = new ConcurrentLinkedQueue<>();
  private final List<String> faults = new ArrayList<>();

  private String last = "the start";

  private interface Connection {
    /// Sends `request`, says that no more follows, and returns what comes back.
    String exchange(byte[] request) throws IOException;
  }

  @Test
  void no_request_does_harm() throws Exception {
    run(300);
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void no_request_of_ten_thousand_does_harm() throws Exception {
    run(10_000);
  }

  private void run(int requests) throws Exception {
    var log = new BugLog();
    Logger.getLogger("").addHandler(log);
    var settings =
        EmbeddedNodes.settings(directory.resolve("state"), directory.resolve("skep.sock"), "host1");
    try (var daemon = new Daemon(settings)) {
      var address = Demo.address();
      var id = daemon.node().init(EmbeddedNodes.init(address)).get(60, TimeUnit.SECONDS);
      var client = ApiClient.unix(settings.socket()).withTimeout(Await.LIMIT);
      client.post("/services/create", service("web"), "web");
      attack(requests, daemon, settings.socket(), address, List.of(id, "web", "nothing"));

      assertThat(faults).isEmpty();
      assertThat(bugs).isEmpty();
      assertThat(client.post("/services/create", service("afterwards"), "after").status())
          .isEqualTo(201);
    } finally {
      Logger.getLogger("").removeHandler(log);
      threads.shutdownNow();
    }
  }

  private static String service(String name) {
    return """
    {"Name":"%s","TaskTemplate":{"ContainerSpec":{"Image":"nginx"}},\
    "Mode":{"Replicated":{"Replicas":1}}}\
    """
        .formatted(name);
  }

  private void attack(int requests, Daemon daemon, Path socket, String address, List<String> ids)
      throws Exception {
    var port = HostPort.parse(address, 0).port();
    var member = daemon.node().tls().orElseThrow().mutual(EnumSet.of(NodeRole.MANAGER));
    var anybody = SwarmTls.fetchingRoot();
    Connection operator = request -> overSocket(socket, request);
    LongSupplier version = () -> versionOfWeb(daemon);
    var api = new RequestMutator(SEED, Endpoints.all(), ids, version);
    var members = new RequestMutator(SEED + 1, FOR_MEMBERS, ids, version);
    var unauthenticated = new RequestMutator(SEED + 2, UNAUTHENTICATED_REQUESTS, ids, version);
    for (int i = 0; i < requests; i++) {
      switch (i % 10) {
        case 0 -> check(i, request -> overTls(anybody, port, request), unauthenticated.next(""));
        case 1 -> check(i, request -> overTls(member, port, request), members.next(""));
        case 2 -> check(i, request -> overTls(member, port, request), api.next("/api"));
        case 3 -> send(i, request -> overTcp(port, request), unauthenticated.garbage());
        case 4 -> send(i, request -> overTls(anybody, port, request), unauthenticated.garbage());
        default -> check(i, operator, api.next(""));
      }
      assertThat(daemon.node().manager()).as("the manager after %s", last).isPresent();
    }
  }

  private static long versionOfWeb(Daemon daemon) {
    var state = daemon.node().manager().orElseThrow().state();
    return Optional.ofNullable(state.serviceIds().get("web"))
        .flatMap(state::service)
        .map(service -> service.version().index())
        .orElse(0L);
  }

  private void check(int number, Connection connection, byte[] request) throws Exception {
    var response = send(number, connection, request);
    var status = STATUS.matcher(response);
    boolean isGood =
        status.lookingAt()
            && !status.group(1).equals("500")
            && !response.contains("<html")
            && !response.contains("Exception")
            && !response.contains("\tat ");
    if (!isGood) {
      faults.add(describe(number, request) + "\n -> " + response);
    }
    last = describe(number, request) + "\n -> " + response;
  }

  private String send(int number, Connection connection, byte[] request) throws Exception {
    try {
      return threads.submit(() -> connection.exchange(request)).get(SECONDS_MAX, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      return "connection: " + e.getCause();
    } catch (TimeoutException e) {
      faults.add(describe(number, request) + "\n -> no answer in " + SECONDS_MAX + " s");
      return "HTTP/1.1 200 already reported";
    }
  }

  private static String describe(int number, byte[] request) {
    var text = new String(request, 0, Math.min(request.length, 1500), UTF_8);
    return "seed %d, request %d: %s".formatted(SEED, number, text);
  }

  private static String overSocket(Path socket, byte[] request) throws IOException {
    try (var channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      write(Channels.newOutputStream(channel), request);
      channel.shutdownOutput();
      return answer(Channels.newInputStream(channel));
    }
  }

  private static String overTcp(int port, byte[] request) throws IOException {
    try (var plain = new Socket(InetAddress.getLoopbackAddress(), port)) {
      write(plain.getOutputStream(), request);
      plain.shutdownOutput();
      return answer(plain.getInputStream());
    }
  }

  private static String overTls(SSLContext tls, int port, byte[] request) throws IOException {
    try (var secure = (SSLSocket) tls.getSocketFactory().createSocket("127.0.0.1", port)) {
      write(secure.getOutputStream(), request);
      secure.shutdownOutput();
      return answer(secure.getInputStream());
    }
  }

  /// A server may answer and hang up before it has read everything.
  private static void write(OutputStream to, byte[] request) {
    try {
      to.write(request);
      to.flush();
    } catch (IOException e) {
      // The response says why.
    }
  }

  /// The head, and the body unless it is a stream.
  private static String answer(InputStream from) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int b = from.read();
      if (b < 0) {
        return head.toString();
      }
      head.append((char) b);
    }
    var text = head.toString();
    if (text.startsWith("HTTP/1.1 100")) {
      return answer(from);
    }
    var length = Pattern.compile("(?i)content-length: ([0-9]+)").matcher(text);
    return length.find()
        ? text + new String(from.readNBytes(Integer.parseInt(length.group(1))), UTF_8)
        : text;
  }

  /// Takes down what was logged with a stack trace.
  private final class BugLog extends Handler {
    @Override
    public void publish(LogRecord entry) {
      if (entry.getThrown() != null) {
        bugs.add(entry.getLoggerName() + ": " + entry.getMessage() + ": " + entry.getThrown());
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
