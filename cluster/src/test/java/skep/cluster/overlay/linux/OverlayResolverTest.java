package skep.cluster.overlay.linux;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Closeables;
import skep.base.testing.Await;
import skep.cluster.overlay.linux.NameClients.NameClient;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayContainer;
import skep.core.overlay.table.OverlayTable.OverlayMember;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayService;
import skep.core.overlay.table.OverlayTable.OverlaySettings;
import skep.core.overlay.table.OverlayTable.OverlaySubnet;
import skep.core.overlay.table.OverlayTable.OverlayTask;
import skep.model.ModelJson;

/// The networks `app` and `back` are parts of the loopback network, where each client can have the
/// address it has in the table.
class OverlayResolverTest {
  private static final String APP = "127.77.1.";
  private static final String BACK = "127.77.2.";

  private static final OverlayService WEB =
      new OverlayService(
          "s-web",
          "web",
          List.of("www"),
          List.of(APP + "2"),
          List.of(task("t1", "1", APP + "21"), task("t2", "2", APP + "22")),
          "",
          List.of(),
          List.of(),
          false,
          List.of(),
          List.of());
  private static final OverlayService API =
      new OverlayService(
          "s-api",
          "Api",
          List.of(),
          List.of(),
          List.of(task("t3", "1", APP + "31")),
          "",
          List.of(),
          List.of(),
          false,
          List.of(),
          List.of());
  private static final OverlayService DB =
      new OverlayService(
          "s-db",
          "db",
          List.of(),
          List.of(BACK + "2"),
          List.of(task("t4", "1", BACK + "41")),
          "",
          List.of(),
          List.of(),
          false,
          List.of(),
          List.of());

  static final OverlayResolver.Opener HERE =
      new OverlayResolver.Opener() {
        @Override
        public <T> T call(Callable<T> opening) throws IOException {
          try {
            return opening.call();
          } catch (Exception e) {
            throw new IOException(e);
          }
        }

        @Override
        public Object identity() {
          return "here";
        }
      };

  private final int port = freePort();
  @TempDir private Path directory;
  @AutoClose private OverlayResolver resolver;

  @BeforeEach
  void serve() throws IOException {
    Files.writeString(directory.resolve("resolv.conf"), "# none\n");
    resolver =
        new OverlayResolver(
            "n1",
            HERE,
            port,
            new Forwarder(directory.resolve("resolv.conf"), port, Await.LIMIT),
            bug -> {
              throw new AssertionError(bug);
            });
    serve(List.of(WEB, API), true);
  }

  @Test
  void each_name_leads_where_it_should() throws IOException {
    assertThat(table("web", "www", "WEB", "web.app", "Web.App", "api", "tasks.api"))
        .isEqualTo(
            """
            web: 127.77.1.2
            www: 127.77.1.2
            WEB: 127.77.1.2
            web.app: 127.77.1.2
            Web.App: 127.77.1.2
            api: 127.77.1.31
            tasks.api: 127.77.1.31
            """);
    assertThat(table("web.1.t1", "web.2.t2.app", "c-t3", "shell", "sh", "c-shell"))
        .isEqualTo(
            """
            web.1.t1: 127.77.1.21
            web.2.t2.app: 127.77.1.22
            c-t3: 127.77.1.31
            shell: 127.77.1.129
            sh: 127.77.1.129
            c-shell: 127.77.1.129
            """);
  }

  @Test
  void tasks_take_turns() throws IOException {
    for (var name : List.of("tasks.web", "tasks.www")) {
      var first = new TreeSet<String>();
      for (int i = 0; i < 2; i++) {
        // A client asks for both kinds of addresses each time.
        assertThat(ask(name, DnsQuery.AAAA)).isEmpty();
        var answer = ask(name, DnsQuery.A);
        assertThat(answer.split(" ")).containsExactlyInAnyOrder(APP + "21", APP + "22");
        first.add(answer.split(" ")[0]);
      }
      assertThat(first).hasSize(2);
    }
  }

  @Test
  void a_node_without_virtual_addresses_answers_the_tasks() throws IOException {
    serve(List.of(WEB, API), false);

    assertThat(ask("web", DnsQuery.A).split(" ")).containsExactlyInAnyOrder(APP + "21", APP + "22");
  }

  @Test
  void a_known_name_without_such_records_exists_all_the_same() throws IOException {
    int mail = 15;

    assertThat(ask("web", DnsQuery.AAAA)).isEmpty();
    assertThat(ask("web", mail)).isEmpty();
    assertThat(ask("elsewhere", DnsQuery.A)).isEqualTo("code 3");
  }

  @Test
  void an_address_leads_to_its_name() throws IOException {
    assertThat(ask("2.1.77.127.in-addr.arpa", DnsQuery.PTR)).isEqualTo("web.app.");
    assertThat(ask("21.1.77.127.in-addr.arpa", DnsQuery.PTR)).isEqualTo("web.1.t1.app.");
    assertThat(ask("129.1.77.127.in-addr.arpa", DnsQuery.PTR)).isEqualTo("shell.app.");
    assertThat(ask("254.1.77.127.in-addr.arpa", DnsQuery.PTR)).isEqualTo("code 3");
    assertThat(ask("300.x.77.127.in-addr.arpa", DnsQuery.PTR)).isEqualTo("code 3");
  }

  @Test
  void a_container_sees_the_networks_it_is_in() throws IOException {
    assertThat(ask(APP + "21", APP, "db", DnsQuery.A)).isEqualTo(BACK + "2");
    assertThat(ask(APP + "31", APP, "db", DnsQuery.A)).isEqualTo("code 3");
    assertThat(ask(BACK + "41", BACK, "web", DnsQuery.A)).isEqualTo("code 3");
    try (var outsider = client(BACK + "41")) {
      outsider.setSoTimeout(200);
      assertThat(ask(outsider, APP, "web", DnsQuery.A)).isEqualTo("silence");
    }
    assertThat(ask(APP + "21", APP, "2.2.77.127.in-addr.arpa", DnsQuery.PTR)).isEqualTo("db.back.");
  }

  @Test
  void a_plain_container_is_sent_to_its_other_resolver() throws IOException {
    assertThat(ask(APP + "129", APP, "web", DnsQuery.A)).isEqualTo(APP + "2");
    assertThat(ask(APP + "129", APP, "elsewhere", DnsQuery.A)).isEqualTo("code 5");
  }

  @Test
  void many_addresses_are_cut_in_a_datagram_and_whole_by_tcp() throws IOException {
    var tasks =
        IntStream.range(0, 100).mapToObj(i -> task("t" + i, "" + i, APP + (30 + i))).toList();
    serve(
        List.of(
            new OverlayService(
                "s", "many", List.of(), List.of(), tasks, "", List.of(), List.of(), false,
                List.of(), List.of())),
        true);

    assertThat(ask("many", DnsQuery.A).split(" ")).hasSize(31).startsWith("cut");
    assertThat(askByTcp("many").split(" ")).hasSize(100);
  }

  @Test
  void other_names_are_asked_of_the_host_s_resolver() throws IOException {
    var upstream = InetAddress.ofLiteral("127.77.9.9");
    try (var socket = new DatagramSocket(new InetSocketAddress(upstream, port))) {
      Files.writeString(directory.resolve("resolv.conf"), "nameserver 127.77.9.9\n");
      Thread.ofVirtual()
          .start(() -> {
            try {
              var packet = new DatagramPacket(new byte[512], 512);
              socket.receive(packet);
              var asked = ByteBuffer.wrap(packet.getData(), 0, packet.getLength()).slice();
              var out = ByteBuffer.allocate(512);
              var query = DnsQuery.parse(asked).orElseThrow();
              query.writeAddresses(out, List.of(new byte[] {1, 2, 3, 4}), 0, true);
              packet.setData(out.array(), 0, out.limit());
              socket.send(packet);
            } catch (IOException e) {
              throw new AssertionError(e);
            }
          });

      assertThat(ask("example.com", DnsQuery.A)).isEqualTo("1.2.3.4");
    }
    assertThat(ask("example.com", DnsQuery.A)).isEqualTo("code 2");
  }

  @Test
  void a_slow_server_can_still_answer_after_the_next_one_was_asked() throws IOException {
    var servers = upstreams("127.77.9.8", "127.77.9.9");
    try (var first = servers.getFirst();
        var second = servers.getLast();
        var client = client(APP + "21")) {
      for (var answering : servers) {
        send(client, "example.com");
        var queries = List.of(receive(first), receive(second));
        respond(answering, queries.get(servers.indexOf(answering)));
        assertThat(response(client, "example.com")).isEqualTo("1.2.3.4");
      }
    }
  }

  @Test
  void a_burst_is_forwarded_up_to_the_limit_and_the_excess_is_dropped() throws IOException {
    try (var upstream = upstreams("127.77.9.9").getFirst();
        var client = client(APP + "21");
        var other = client(APP + "22")) {
      var waiting = new ArrayList<DatagramPacket>();
      for (int i = 0; i < 1_024; i++) {
        send(client, "example.com");
        waiting.add(receive(upstream));
      }
      send(client, "excess.example.com");
      assertThat(ask(client, APP, "web", DnsQuery.A)).as("the next response").isEqualTo(APP + "2");

      send(other, "example.org");
      respond(upstream, receive(upstream));
      assertThat(response(other, "example.org")).isEqualTo("1.2.3.4");
      for (var query : waiting) {
        respond(upstream, query);
        assertThat(response(client, "example.com")).isEqualTo("1.2.3.4");
      }
    }
  }

  @Test
  void a_client_can_have_hundreds_of_connections() throws IOException {
    var open = new ArrayList<Socket>();
    try {
      for (int i = 0; i < 300; i++) {
        open.add(connection());
      }
      assertThat(askByTcp("web")).isEqualTo(APP + "2");
    } finally {
      open.forEach(Closeables::closeUnchecked);
    }
  }

  @Test
  void nonsense_is_refused_or_ignored_and_the_next_is_answered() throws IOException {
    var random = new Random(7);
    var leg = new InetSocketAddress(InetAddress.ofLiteral(APP + "254"), port);
    var query = query("web", DnsQuery.A);
    for (int round = 0; round < 50; round++) {
      // From another address, because the next socket may get this one's port, and its responses.
      try (var client = client(APP + "22")) {
        // No more than the socket has room for.
        for (int i = 0; i < 100; i++) {
          var damaged = query.clone();
          for (int n = random.nextInt(6); n >= 0; n--) {
            damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(256);
          }
          client.send(new DatagramPacket(damaged, random.nextInt(damaged.length + 1), leg));
        }
      }
      assertThat(ask("web", DnsQuery.A)).isEqualTo(APP + "2");
    }
  }

  @Test
  void a_network_that_is_gone_is_not_answered_for() throws IOException {
    resolver.serve(new OverlayTable(2, List.of(), List.of()), NameClients.NONE, true);

    // The socket is closed a moment later.
    String answer;
    do {
      try (var client = client(APP + "21")) {
        client.setSoTimeout(100);
        answer = ask(client, APP, "web", DnsQuery.A);
      }
    } while (answer.equals("silence"));
    assertThat(answer).isEqualTo("refused");
  }

  @Test
  void the_standby_follows_the_saved_table_through_a_time_without_one() throws IOException {
    var file = directory.resolve(LinuxOverlay.FILE);
    var standby = new StandbyResolver(file, resolver);
    for (var service : List.of(API, WEB)) {
      var network = network("net1", "app", APP, List.of(service), List.of());
      Files.write(file, ModelJson.bytes(new OverlayTable(1, List.of(), List.of(network))));

      assertThat(standby.follow()).isTrue();
      assertThat(ask("web", DnsQuery.A)).isEqualTo(service.equals(WEB) ? APP + "2" : "code 3");
    }

    Files.writeString(file, "{damaged");
    assertThat(standby.follow()).isTrue();
    assertThat(ask("web", DnsQuery.A)).isEqualTo(APP + "2");
    Files.delete(file);
    assertThat(standby.follow()).isFalse();
    assertThat(standby.follow()).as("it stays without networks").isFalse();

    var again = network("net2", "back", BACK, List.of(DB), List.of());
    Files.write(file, ModelJson.bytes(new OverlayTable(2, List.of(), List.of(again))));
    assertThat(standby.follow()).isTrue();
    try (var client = client(BACK + "21")) {
      assertThat(ask(client, BACK, "db", DnsQuery.A)).startsWith(BACK);
    }
  }

  private void serve(List<OverlayService> inApp, boolean isBalanced) {
    var container =
        new OverlayContainer("c-shell", "n1", List.of("shell", "sh"), List.of(APP + "129"));
    var table =
        new OverlayTable(
            1,
            List.of(),
            List.of(
                network("net1", "app", APP, inApp, List.of(container)),
                network("net2", "back", BACK, List.of(DB), List.of())));
    var both = new TreeMap<String, List<String>>();
    both.put("net1", List.of(APP + "21"));
    both.put("net2", List.of(BACK + "21"));
    var client =
        new NameClient(both, List.of(), "t1", "s-web", "1", "", new TreeMap<>(), false, false);
    assertThat(resolver.serve(table, NameClients.NONE.with(client), isBalanced)).isEmpty();
  }

  static OverlayNetwork network(
      String id,
      String name,
      String prefix,
      List<OverlayService> services,
      List<OverlayContainer> containers) {
    return new OverlayNetwork(
        id,
        new OverlaySettings(
            name,
            5000,
            List.of(new OverlaySubnet(prefix + "0/24", prefix + "1")),
            1450,
            false,
            true,
            false,
            4789,
            true,
            true,
            Optional.empty(),
            Optional.empty()),
        List.of(new OverlayMember("n1", List.of(prefix + "254"), List.of())),
        services,
        containers);
  }

  static OverlayTask task(String id, String slot, String ip) {
    return new OverlayTask(id, slot, "c-" + id, List.of(ip), "");
  }

  /// What a task in `app` and `back` is answered.
  private String table(String... names) throws IOException {
    var text = new StringBuilder();
    for (var name : names) {
      text.append(name).append(": ").append(ask(name, DnsQuery.A)).append('\n');
    }
    return text.toString();
  }

  private String ask(String name, int type) throws IOException {
    return ask(APP + "21", APP, name, type);
  }

  private String ask(String from, String network, String name, int type) throws IOException {
    try (var client = client(from)) {
      return ask(client, network, name, type);
    }
  }

  private String ask(DatagramSocket client, String network, String name, int type)
      throws IOException {
    try {
      client.connect(new InetSocketAddress(InetAddress.ofLiteral(network + "254"), port));
      var query = query(name, type);
      client.send(new DatagramPacket(query, query.length));
      var packet = new DatagramPacket(new byte[4096], 4096);
      client.receive(packet);
      return text(ByteBuffer.wrap(packet.getData(), 0, packet.getLength()), query);
    } catch (SocketTimeoutException _) {
      return "silence";
    } catch (PortUnreachableException _) {
      return "refused";
    }
  }

  private String askByTcp(String name) throws IOException {
    try (var client = connection()) {
      var query = query(name, DnsQuery.A);
      var out = new DataOutputStream(client.getOutputStream());
      out.writeShort(query.length);
      out.write(query);
      var in = new DataInputStream(client.getInputStream());
      return text(ByteBuffer.wrap(in.readNBytes(in.readUnsignedShort())), query);
    }
  }

  private Socket connection() throws IOException {
    return new Socket(
        InetAddress.ofLiteral(APP + "254"), port, InetAddress.ofLiteral(APP + "21"), 0);
  }

  /// Opens a socket at each address, and makes these the host's DNS servers.
  private List<DatagramSocket> upstreams(String... ips) throws IOException {
    var sockets = new ArrayList<DatagramSocket>();
    var settings = new StringBuilder();
    for (var ip : ips) {
      sockets.add(new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral(ip), port)));
      sockets.getLast().setSoTimeout((int) Await.LIMIT.toMillis());
      settings.append("nameserver ").append(ip).append('\n');
    }
    Files.writeString(directory.resolve("resolv.conf"), settings);
    return sockets;
  }

  private void send(DatagramSocket client, String name) throws IOException {
    var query = query(name, DnsQuery.A);
    client.send(new DatagramPacket(query, query.length, InetAddress.ofLiteral(APP + "254"), port));
  }

  private static DatagramPacket receive(DatagramSocket socket) throws IOException {
    var packet = new DatagramPacket(new byte[512], 512);
    socket.receive(packet);
    return packet;
  }

  /// Answers a query with the address 1.2.3.4.
  private static void respond(DatagramSocket upstream, DatagramPacket packet) throws IOException {
    var query = DnsQuery.parse(ByteBuffer.wrap(packet.getData(), 0, packet.getLength()));
    var out = ByteBuffer.allocate(512);
    query.orElseThrow().writeAddresses(out, List.of(new byte[] {1, 2, 3, 4}), 0, true);
    upstream.send(new DatagramPacket(out.array(), out.limit(), packet.getSocketAddress()));
  }

  private static String response(DatagramSocket client, String name) throws IOException {
    var packet = receive(client);
    return text(ByteBuffer.wrap(packet.getData(), 0, packet.getLength()), query(name, DnsQuery.A));
  }

  static DatagramSocket client(String ip) throws IOException {
    var socket = new DatagramSocket(new InetSocketAddress(InetAddress.ofLiteral(ip), 0));
    socket.setSoTimeout((int) Await.LIMIT.toMillis());
    return socket;
  }

  static byte[] query(String name, int type) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    out.writeShort(4711);
    out.writeShort(0x0100);
    out.writeShort(1);
    out.writeShort(0);
    out.writeInt(0);
    for (var label : name.split("\\.")) {
      out.writeByte(label.length());
      out.writeBytes(label);
    }
    out.writeByte(0);
    out.writeShort(type);
    out.writeShort(1);
    return bytes.toByteArray();
  }

  private static String text(ByteBuffer answer, byte[] query) throws IOException {
    assertThat(Short.toUnsignedInt(answer.getShort(0))).isEqualTo(4711);
    int code = answer.get(3) & 0xf;
    if (code != 0) {
      return "code " + code;
    }
    var words = new ArrayList<String>();
    if ((answer.get(2) & 2) != 0) {
      words.add("cut");
    }
    answer.position(query.length);
    for (int i = answer.getShort(6); i > 0; i--) {
      answer.position(answer.position() + 10);
      var data = new byte[answer.getShort()];
      answer.get(data);
      words.add(data.length == 4 ? InetAddress.getByAddress(data).getHostAddress() : name(data));
    }
    assertThat(answer.hasRemaining()).isFalse();
    return String.join(" ", words);
  }

  private static String name(byte[] labels) {
    var name = new StringBuilder();
    for (int at = 0; labels[at] != 0; at += labels[at] + 1) {
      name.append(new String(labels, at + 1, labels[at], UTF_8)).append('.');
    }
    return name.toString();
  }

  static int freePort() {
    try (var socket = new DatagramSocket()) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
