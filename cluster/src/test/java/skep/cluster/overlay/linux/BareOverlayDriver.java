package skep.cluster.overlay.linux;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import skep.base.Subprocess;
import skep.cluster.engine.Engine;
import skep.core.overlay.plan.BridgeNetwork;
import skep.core.overlay.table.OverlayTable;
import skep.model.ModelJson;
import skep.model.NodeDescription.DataPath;

/// Like [OverlayDriver], for a host without Docker, where network namespaces stand for containers.
/// It answers each line of its input with one line. It also makes the test's traffic, because
/// another JVM takes long to start in an emulated machine.
///
/// - `key`: the public key, and whether the kernel encrypts.
/// - `next-key`: the public key of a daemon that would start now, without a key file.
/// - `serve TABLE`: the problems.
/// - `report`: the result of the tunnel's test.
/// - `sh SCRIPT`: its output.
/// - `listen NAMESPACE PORT`: starts to echo TCP and UDP.
/// - `tcp NAMESPACE IP PORT BYTES`, and `udp` alike: whether the bytes came back.
/// - `client`: the address from which the last bytes came.
public final class BareOverlayDriver {
  private static final int TIMEOUT_MILLIS = 30_000;
  private static final int LARGEST_DATAGRAM = 65_535;

  private final List<BridgeNetwork> bridges = new CopyOnWriteArrayList<>();
  private final LinuxOverlay overlay;
  private volatile String lastClient = "";

  private BareOverlayDriver(String nodeId) {
    overlay = new LinuxOverlay(engine(), nodeId, Path.of("/tmp", nodeId + ".json"), () -> {});
  }

  /// @param arguments node id
  public static void main(String[] arguments) {
    var driver = new BareOverlayDriver(arguments[0]);
    for (var line = IO.readln(); line != null; line = IO.readln()) {
      String answer;
      try {
        answer = driver.answer(line);
      } catch (Exception e) {
        answer = "failed: " + e;
      }
      IO.println(answer.strip().replaceAll("\\s+", " "));
    }
    System.exit(0);
  }

  private String answer(String line) throws Exception {
    var words = line.split(" ");
    var rest = line.substring(words[0].length());
    return switch (words[0]) {
      case "key" -> dataPath().tunnelKey() + " " + dataPath().isTunnelInKernel();
      case "next-key" -> new WireGuard().publicKey();
      case "serve" ->
          overlay.serve(ModelJson.read(OverlayTable.class, rest.getBytes(UTF_8))).get().toString();
      case "report" -> dataPath().tunnel().map(Object::toString).orElse("none");
      case "sh" -> shell(rest);
      case "listen" -> listen(words[1], Integer.parseInt(words[2]));
      case "tcp", "udp" -> {
        var target = new InetSocketAddress(words[2], Integer.parseInt(words[3]));
        var sent = "x".repeat(Integer.parseInt(words[4])).getBytes(UTF_8);
        var received =
            words[0].equals("tcp") ? tcp(words[1], target, sent) : udp(words[1], target, sent);
        yield Arrays.equals(received, sent) ? "echoed" : received.length + " other bytes";
      }
      case "client" -> lastClient;
      default -> throw new IllegalArgumentException(line);
    };
  }

  private DataPath dataPath() {
    return overlay.dataPath().orElseThrow();
  }

  private Engine engine() {
    InvocationHandler onlyBridges =
        (self, method, arguments) ->
            switch (method.getName()) {
              case "networks" -> completedFuture(List.copyOf(bridges));
              case "createNetwork" -> completedFuture(addBridge((BridgeNetwork) arguments[0]));
              default -> InvocationHandler.invokeDefault(self, method, arguments);
            };
    return (Engine)
        Proxy.newProxyInstance(
            Engine.class.getClassLoader(), new Class<?>[] {Engine.class}, onlyBridges);
  }

  private boolean addBridge(BridgeNetwork network) {
    shell("ip link add %s mtu %d up type bridge".formatted(network.bridge(), network.mtu()));
    return bridges.add(network);
  }

  private static String shell(String script) {
    return HostCommands.requireSuccess(
        Subprocess.system("sh", "-ec", script).timeout(Duration.ofMinutes(1)).run());
  }

  private String listen(String namespace, int port) throws IOException {
    var server = inside(namespace, () -> new ServerSocket(port));
    var datagrams = inside(namespace, () -> new DatagramSocket(port));
    repeat(() -> {
      try (var socket = server.accept()) {
        lastClient = socket.getInetAddress().getHostAddress();
        socket.getOutputStream().write(socket.getInputStream().readAllBytes());
      }
    });
    repeat(() -> {
      var packet = new DatagramPacket(new byte[LARGEST_DATAGRAM], LARGEST_DATAGRAM);
      datagrams.receive(packet);
      lastClient = packet.getAddress().getHostAddress();
      datagrams.send(packet);
    });
    return "listening";
  }

  private interface Exchange {
    void run() throws IOException;
  }

  private static void repeat(Exchange exchange) {
    Thread.ofPlatform()
        .start(() -> {
          while (true) {
            try {
              exchange.run();
            } catch (IOException _) {
              // The client reports it.
            }
          }
        });
  }

  private static byte[] tcp(String namespace, InetSocketAddress target, byte[] sent)
      throws IOException {
    return inside(
        namespace,
        () -> {
          try (var socket = new Socket()) {
            socket.connect(target, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(sent);
            socket.shutdownOutput();
            return socket.getInputStream().readAllBytes();
          }
        });
  }

  private static byte[] udp(String namespace, InetSocketAddress target, byte[] sent)
      throws IOException {
    try (var socket = inside(namespace, DatagramSocket::new)) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.send(new DatagramPacket(sent, sent.length, target));
      var packet = new DatagramPacket(new byte[LARGEST_DATAGRAM], LARGEST_DATAGRAM);
      socket.receive(packet);
      return Arrays.copyOf(packet.getData(), packet.getLength());
    }
  }

  /// @param namespace a name below /run/netns
  private static <T> T inside(String namespace, Callable<T> action) throws IOException {
    return new NetworkNamespace(Path.of("/run/netns", namespace)).call(action);
  }
}
