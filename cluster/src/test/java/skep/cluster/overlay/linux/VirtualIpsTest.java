package skep.cluster.overlay.linux;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.cluster.overlay.linux.VirtualIpRules.VirtualIp;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.overlay.table.OverlayTable.OverlayTask;

class VirtualIpsTest {
  private static final String PREFIX = "10.99.1.";
  private static final int PORT = 9000;

  @Test
  void a_task_that_moved_changes_the_rules_of_its_service_only() {
    var before = rules("10.0.1.21", "10.0.1.22");

    assertThat(rules("10.0.1.21", "10.0.1.23").change(before, 6, 7))
        .isEqualTo(
            """
            add chain ip skep generation_7
            delete chain ip skep generation_6
            flush chain ip skep n5000_10.0.1.2
            add rule ip skep n5000_10.0.1.2 meta l4proto tcp ct mark set numgen inc mod 2 \
            map { 0 : 0xf5fffee8, 1 : 0xf5fffeea }
            add rule ip skep n5000_10.0.1.2 meta l4proto tcp dnat to ct mark \
            map { 0xf5fffeea : 10.0.1.21, 0xf5fffee8 : 10.0.1.23 }
            add rule ip skep n5000_10.0.1.2 meta l4proto udp ct mark set numgen inc mod 2 \
            map { 0 : 0x0a000117, 1 : 0x0a000115 }
            add rule ip skep n5000_10.0.1.2 meta l4proto udp dnat to ct mark \
            map { 0x0a000115 : 10.0.1.21, 0x0a000117 : 10.0.1.23 }
            """);
    assertThat(rules("10.0.1.21", "10.0.1.23").staleMarks(before)).containsExactly(0x0a000116);
    assertThat(rules().change(before, 6, 7))
        .endsWith(
            """
            delete element ip skep vips { "n5000" . 10.0.1.2 }
            flush chain ip skep n5000_10.0.1.2
            delete chain ip skep n5000_10.0.1.2
            """);
  }

  @Test
  void a_service_changes_the_rules_only_when_it_has_tasks() {
    var idle = rules();
    var backends = new TreeMap<>(idle.backends());
    var added = new VirtualIpRules.VirtualIp("n5000", "10.0.1.9");

    backends.put(added, List.of());
    assertThat(new VirtualIpRules(backends, idle.legs()).hasSameRules(idle)).isTrue();
    assertThat(new VirtualIpRules(backends, new TreeSet<>()).hasSameRules(idle)).isFalse();
    backends.put(added, List.of("10.0.1.21"));
    assertThat(new VirtualIpRules(backends, idle.legs()).hasSameRules(idle)).isFalse();
    assertThat(idle.hasSameRules(new VirtualIpRules(backends, idle.legs()))).isFalse();
  }

  @Test
  void routes_are_compared_with_what_is_there() {
    assertThat(rules("10.0.1.21").routes(""))
        .isEqualTo(
            """
            route replace local 10.0.1.2 dev n5000 table local proto 137
            route replace local 10.0.1.3 dev n5000 table local proto 137
            """);
    assertThat(
            rules("10.0.1.21")
                .routes(
                    """
                    local 10.0.1.2 dev n5000 scope host\s
                    local 10.0.1.3 dev n5000 scope host\s
                    local 10.0.9.2 dev n5009 scope host\s
                    """))
        .isEqualTo("route del local 10.0.9.2 dev n5009 table local\n");
  }

  @Test
  void a_table_starts_one_program_if_tasks_changed_and_otherwise_none(@TempDir Path directory) {
    var started = new ArrayList<String>();
    var ips =
        new VirtualIps(
            "n1",
            directory.resolve("no-namespace"),
            (words, _) -> {
              started.add(String.join(" ", words.subList(2, words.size())));
              return new ProcessResult(ProcessResult.Ending.EXITED, 0, "", "");
            });
    var tasks = new ArrayList<>(List.of("20"));
    assertThat(ips.apply(table("20"))).isEmpty();
    started.clear();

    for (int task = 21; task <= 50; task++) {
      tasks.add(String.valueOf(task));
      assertThat(ips.apply(table(tasks.toArray(String[]::new)))).isEmpty();
      assertThat(ips.apply(table(tasks.toArray(String[]::new)))).isEmpty();
    }

    assertThat(started).hasSize(30).containsOnly("nft -f -");
  }

  @Test
  @Tag("lab")
  void the_kernel_sends_clients_to_the_tasks_in_turn() throws Exception {
    try (var node = new Namespaces()) {
      var ips = node.virtualIps;
      node.serve("21", "22", "23");
      assertThat(ips.apply(table("21", "22", "23"))).isEmpty();

      var first = node.byTcp();
      var turns = List.of(first, node.byTcp(), node.byTcp());
      assertThat(turns).containsExactlyInAnyOrder("21", "22", "23");
      assertThat(List.of(node.byTcp(), node.byTcp(), node.byTcp())).isEqualTo(turns);

      try (var client = node.client()) {
        var task = ask(client);
        assertThat(ask(client)).isEqualTo(task);
        var others = Stream.of("21", "22", "23").filter(each -> !each.equals(task));

        // A client that never pauses is sent to another task when its own leaves.
        assertThat(ips.apply(table(others.toArray(String[]::new)))).isEmpty();
        var next = ask(client);
        assertThat(next).isNotEqualTo(task);

        // Nobody is left; then one comes.
        assertThat(ips.apply(table())).isEmpty();
        assertThatThrownBy(node::byTcp).isInstanceOf(ConnectException.class);
        client.setSoTimeout(300);
        assertThatThrownBy(() -> ask(client)).isInstanceOf(IOException.class);
        client.setSoTimeout(10_000);
        assertThat(ips.apply(table("22"))).isEmpty();
        assertThat(ask(client)).isEqualTo("22");
        assertThat(node.byTcp()).isEqualTo("22");
      }

      node.run("nft", "flush", "ruleset");
      node.run("ip", "route", "del", "local", PREFIX + "2", "dev", "n5000", "table", "local");
      assertThat(ips.repair(true)).isEmpty();
      assertThat(node.byTcp()).isEqualTo("22");

      // The next daemon takes over, and knows who left meanwhile.
      try (var client = node.client()) {
        assertThat(ask(client)).isEqualTo("22");
        assertThat(new VirtualIps("n1", node.file("a")).apply(table("23"))).isEmpty();
        assertThat(ask(client)).isEqualTo("23");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"false,22", "false,", "true,22"})
  @Tag("lab")
  void a_connection_to_a_removed_task_lasts_until_the_task_no_longer_answers(
      boolean isNextDaemon, @Nullable String successor) throws Exception {
    try (var node = new Namespaces();
        var server = node.listen("21");
        var client = node.tcpClient()) {
      var ips = node.virtualIps;
      node.serve("22");
      assertThat(ips.apply(table("21"))).isEmpty();
      client.connect(new InetSocketAddress(InetAddress.ofLiteral(PREFIX + "2"), PORT), 10_000);
      client.setSoTimeout(3_000);
      try (var accepted = server.accept()) {
        ips = isNextDaemon ? new VirtualIps("n1", node.file("a")) : ips;
        assertThat(ips.apply(successor == null ? table() : table(successor))).isEmpty();
        assertThat(ips.repair(true)).isEmpty();
        client.getOutputStream().write(1);
        accepted.setSoTimeout(3_000);
        assertThat(accepted.getInputStream().read()).isEqualTo(1);
        accepted.getOutputStream().write(2);
        assertThat(client.getInputStream().read()).isEqualTo(2);

        node.cutPower("21");
        client.getOutputStream().write(3);
        assertThat(ips.repair(true)).isEmpty();

        assertThatThrownBy(() -> client.getInputStream().read())
            .isInstanceOf(SocketException.class)
            .hasMessageContaining("reset");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"false,22", "false,", "true,22"})
  @Tag("lab")
  void a_connection_to_a_waiting_task_lasts_until_a_promotion_or_a_removal(
      boolean isNextDaemon, @Nullable String successor) throws Exception {
    try (var node = new Namespaces();
        var server = node.listen("21");
        var client = node.tcpClient()) {
      var ips = node.virtualIps;
      node.serve("22");
      assertThat(ips.apply(table("21"))).isEmpty();
      client.connect(new InetSocketAddress(InetAddress.ofLiteral(PREFIX + "2"), PORT), 10_000);
      try (var accepted = server.accept()) {
        node.cutPower("21");
        assertThat(ips.apply(table(List.of(), List.of("21")))).isEmpty();
        ips = isNextDaemon ? new VirtualIps("n1", node.file("a")) : ips;
        assertThat(ips.apply(table(List.of(), List.of("21")))).isEmpty();
        assertThat(ips.repair(true)).isEmpty();
        node.restorePower();
        assertExchange(accepted, client);

        // The task still answers, as on a host that has only lost its daemon.
        assertThat(ips.apply(successor == null ? table() : table(successor))).isEmpty();
        client.getOutputStream().write(3);

        assertThatThrownBy(() -> client.getInputStream().read())
            .isInstanceOf(SocketException.class)
            .hasMessageContaining("reset");
      }
    }
  }

  @Test
  @Tag("lab")
  void without_a_leader_a_silent_task_gets_no_connections_while_another_answers() throws Exception {
    try (var node = new Namespaces()) {
      var ips = node.virtualIps;
      node.serve("21", "22");
      assertThat(ips.apply(table("21", "22"))).isEmpty();

      node.cutPower("21");
      assertThat(ips.repair(false)).isEmpty();
      assertThat(List.of(node.byTcp(), node.byTcp())).containsOnly("22");

      node.cutPower("22");
      assertThat(ips.repair(false)).isEmpty();
      node.restorePower();
      assertThat(List.of(node.byTcp(), node.byTcp())).containsOnly("21", "22");

      node.cutPower("21");
      assertThat(ips.repair(false)).isEmpty();
      node.restorePower();
      assertThat(ips.repair(false)).isEmpty();
      assertThat(List.of(node.byTcp(), node.byTcp())).containsOnly("21", "22");
    }
  }

  /// As with [PortTunnel], the connection goes through DNAT and has no mark. After each change of
  /// the rules, the server sends first.
  @Test
  @Tag("lab")
  void the_first_task_of_a_service_breaks_no_connection_to_an_encrypted_port() throws Exception {
    try (var node = new Namespaces();
        var server = node.listen("23");
        var client = node.tcpClient()) {
      node.run(
          "nft",
          """
          table ip skep_ports {
            chain in { type nat hook prerouting priority dstnat; ip daddr %1$s254 tcp dport %2$d dnat to %1$s23; }
          }
          """
              .formatted(PREFIX, PORT));
      assertThat(node.virtualIps.apply(table())).isEmpty();
      client.connect(new InetSocketAddress(InetAddress.ofLiteral(PREFIX + "254"), PORT), 10_000);
      try (var accepted = server.accept()) {
        assertThat(node.virtualIps.apply(table("21"))).isEmpty();
        assertExchange(accepted, client);

        assertThat(new VirtualIps("n1", node.file("a")).apply(table("21"))).isEmpty();
        assertExchange(accepted, client);
      }
    }
  }

  private static void assertExchange(Socket first, Socket second) throws IOException {
    first.setSoTimeout(10_000);
    second.setSoTimeout(10_000);
    first.getOutputStream().write(1);
    assertThat(second.getInputStream().read()).isEqualTo(1);
    second.getOutputStream().write(2);
    assertThat(first.getInputStream().read()).isEqualTo(2);
  }

  private static VirtualIpRules rules(String... tasks) {
    var backends = new TreeMap<VirtualIp, List<String>>();
    backends.put(new VirtualIp("n5000", "10.0.1.2"), List.of(tasks));
    backends.put(new VirtualIp("n5000", "10.0.1.3"), List.of("10.0.1.31"));
    return new VirtualIpRules(backends, new TreeSet<>(List.of("10.0.1.254")));
  }

  private static OverlayTable table(String... tasks) {
    return table(List.of(tasks), List.of());
  }

  private static List<OverlayTask> tasks(List<String> ips) {
    return ips.stream().map(ip -> OverlayResolverTest.task("t" + ip, "1", PREFIX + ip)).toList();
  }

  private static OverlayTable table(List<String> running, List<String> waiting) {
    var service =
        new OverlayService(
            "s",
            "web",
            List.of(),
            List.of(PREFIX + "2"),
            tasks(running),
            "",
            List.of(),
            List.of(),
            false,
            tasks(waiting),
            List.of());
    return new OverlayTable(
        1,
        List.of(),
        List.of(OverlayResolverTest.network("net1", "app", PREFIX, List.of(service), List.of())));
  }

  private static String ask(DatagramSocket client) throws IOException {
    client.send(new DatagramPacket(new byte[1], 1));
    var packet = new DatagramPacket(new byte[16], 16);
    client.receive(packet);
    return new String(packet.getData(), 0, packet.getLength(), UTF_8);
  }

  /// The namespace of a node, and one with all tasks and clients of a network.
  private static final class Namespaces implements AutoCloseable {
    private final String prefix = "skep-vip-" + ProcessHandle.current().pid();
    private final List<Closeable> sockets = new ArrayList<>();
    private final NetworkNamespace inside = new NetworkNamespace(file("b"));
    final VirtualIps virtualIps = new VirtualIps("n1", file("a"));

    Namespaces() {
      assumeTrue(
          Subprocess.system("nft", "list", "tables").run().isOk()
              && Subprocess.system("ip", "netns", "add", prefix + "a").run().isOk(),
          "needs root, nft and ip");
      Subprocess.system("ip", "netns", "add", prefix + "b").run();
      run("ip", "link", "set", "lo", "up");
      run("sysctl", "-qw", "net.ipv4.ip_forward=1");
      run(
          "ip",
          "link",
          "add",
          "n5000",
          "type",
          "veth",
          "peer",
          "name",
          "eth0",
          "netns",
          prefix + "b");
      run("ip", "addr", "add", PREFIX + "254/24", "dev", "n5000");
      run("ip", "link", "set", "n5000", "up");
      for (var ip : List.of("21", "22", "23", "31")) {
        done("ip", "-n", prefix + "b", "addr", "add", PREFIX + ip + "/24", "dev", "eth0");
      }
      done("ip", "-n", prefix + "b", "link", "set", "lo", "up");
      done("ip", "-n", prefix + "b", "link", "set", "eth0", "up");
    }

    Path file(String which) {
      return Path.of("/run/netns", prefix + which);
    }

    void run(String... words) {
      done(
          Stream.concat(Stream.of("nsenter", "--net=" + file("a")), Stream.of(words))
              .toArray(String[]::new));
    }

    private static void done(String... words) {
      var result = Subprocess.system(words).run();
      assertThat(result.isOk()).as("%s: %s", String.join(" ", words), result.stderr()).isTrue();
    }

    /// Tasks that answer with the end of their address.
    void serve(String... tasks) throws IOException {
      for (var task : tasks) {
        var address = new InetSocketAddress(InetAddress.ofLiteral(PREFIX + task), PORT);
        var stream = inside.call(() -> new ServerSocket(PORT, 50, address.getAddress()));
        var datagrams = inside.call(() -> new DatagramSocket(address));
        sockets.addAll(List.of(stream, datagrams));
        Thread.ofVirtual()
            .start(() -> {
              try {
                while (true) {
                  try (var client = stream.accept()) {
                    client.getOutputStream().write(task.getBytes(UTF_8));
                  }
                }
              } catch (IOException _) {
                // closed
              }
            });
        Thread.ofVirtual()
            .start(() -> {
              try {
                while (true) {
                  var packet = new DatagramPacket(new byte[16], 16);
                  datagrams.receive(packet);
                  packet.setData(task.getBytes(UTF_8));
                  datagrams.send(packet);
                }
              } catch (IOException _) {
                // closed
              }
            });
      }
    }

    ServerSocket listen(String task) throws IOException {
      return inside.call(() -> new ServerSocket(PORT, 50, InetAddress.ofLiteral(PREFIX + task)));
    }

    /// Nothing reaches the task any more, and it says nothing.
    void cutPower(String task) {
      var rules =
          "table ip power { chain cut { type filter hook input priority 0; ip daddr %s drop; }; }"
              .formatted(PREFIX + task);
      done("nsenter", "--net=" + file("b"), "nft", rules);
    }

    void restorePower() {
      done("nsenter", "--net=" + file("b"), "nft", "delete table ip power");
    }

    Socket tcpClient() throws IOException {
      return inside.call(() -> {
        var made = new Socket();
        made.bind(new InetSocketAddress(InetAddress.ofLiteral(PREFIX + "31"), 0));
        return made;
      });
    }

    String byTcp() throws IOException {
      try (var socket = tcpClient()) {
        socket.connect(new InetSocketAddress(InetAddress.ofLiteral(PREFIX + "2"), PORT), 10_000);
        return new String(socket.getInputStream().readAllBytes(), UTF_8);
      }
    }

    DatagramSocket client() throws IOException {
      var client =
          inside.call(() ->
              new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral(PREFIX + "31"), 0)));
      client.connect(new InetSocketAddress(InetAddress.ofLiteral(PREFIX + "2"), PORT));
      client.setSoTimeout(10_000);
      return client;
    }

    @Override
    public void close() throws IOException {
      for (var socket : sockets) {
        socket.close();
      }
      Subprocess.system("ip", "netns", "del", prefix + "a").run();
      Subprocess.system("ip", "netns", "del", prefix + "b").run();
    }
  }
}
