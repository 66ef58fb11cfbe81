package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// The addresses that servers see of their clients on each path, and the names of services of `skep
/// up`, on both kinds of Engine. The nodes h1 and h2 have ufw; h1 has the new Engine without
/// `userland-proxy`, and h2 the old one with it. h3 is the client.
@Tag("lab")
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // set before the first test
final class ClientAddressTest {
  private static final Duration FOLLOWED = Duration.ofSeconds(20);

  /// Responds with its peer's address on the ports 25 (TCP), 53 (UDP) and 81 (HTTP). It runs on a
  /// host, in a container's network.
  private static final String SERVER =
      """
      import socket, threading
      def stream(port, head):
          server = socket.create_server(("", port), family=socket.AF_INET6, dualstack_ipv6=True)
          while True:
              peer, address = server.accept()
              if head:
                  peer.recv(4096)
              peer.sendall(head + address[0].removeprefix("::ffff:").encode())
              peer.close()
      threading.Thread(target=stream, args=(25, b"")).start()
      threading.Thread(target=stream, args=(81, b"HTTP/1.0 200 OK\\r\\n\\r\\n")).start()
      server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
      server.bind(("", 53))
      while True:
          _, address = server.recvfrom(512)
          server.sendto(address[0].encode(), address)
      """;

  /// `ask tcp|udp|http HOST PORT [SOURCE_PORT]` prints the response or the error.
  private static final String CLIENT =
      """
      import socket, sys
      kind, host, port = sys.argv[1:4]
      client = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET,
          socket.SOCK_DGRAM if kind == "udp" else socket.SOCK_STREAM)
      client.settimeout(3)
      try:
          client.bind(("", int((sys.argv[4:] or [0])[0])))
          client.connect((host, int(port)))
          if kind != "tcp":
              client.send(b"GET / HTTP/1.0\\r\\nHost: peer.test\\r\\n\\r\\n")
          text = client.makefile().read() if kind == "http" else client.recv(512).decode()
          print(text.split("\\n")[-1])
      except OSError as error:
          print(error)
      """;

  private static final String PROJECT =
      """
      x-any: &any {image: IMAGE, stop_grace_period: 1s}
      x-one: &one {placement: {constraints: [node.hostname==docker-node01]}}
      x-two: &two {placement: {constraints: [node.hostname==docker-node02]}}
      services:
        mail:
          <<: *any
          deploy: *two
          networks: [back, default]
          ports: ['2525:25', '5353:53/udp', {target: 25, published: 2526, mode: host}]
          labels: {skep.route.peer.test: 81/http}
        each:
          <<: *any
          deploy: {mode: global}
          ports: ['3525:25', '3353:53/udp']
        db:
          <<: *any
          deploy: *two
          networks: [back, default]
          healthcheck: {test: 'false', interval: 1h}
        cache:
          <<: *any
          deploy: *two
          networks: [back, default]
          command:
            - sh
            - -c
            - | # httpd takes only numeric addresses
              echo cached >/tmp/index.html; sleep 10
              exec httpd -f -h /tmp -p $$(ping -c 1 cache | head -n 1 | grep -o '10[.][0-9.]*'):81
        front: {<<: *any, deploy: *one}
        worker: {<<: *any, deploy: *one, networks: [back]}
        six:
          <<: *any
          deploy: *two
          networks: [six]
          ports: [{target: 25, published: 2527, mode: host}]
      networks:
        back: {}
        six: {enable_ipv6: true, ipam: {config: [{subnet: 'fd00:6::/64'}]}}
      """;

  private static Skep skep;
  private static ServiceContainers tasks;
  private static Result firstUp;

  private final SoftAssertions softly = new SoftAssertions();

  @BeforeAll
  static void deployOnNewHosts() {
    prepareHosts();
    firstUp = deploy();
  }

  @AfterEach
  void reportFailures() {
    if (!softly.errorsCollected().isEmpty()) {
      for (int host : List.of(1, 2)) {
        var state = "nft list table ip skep_mask; ip rule; docker ps -a; tail /var/log/skep.log";
        System.out.printf("h%d: %s%n", host, skep.shell(host, state));
      }
    }
    softly.assertAll();
  }

  @AfterAll
  static void scrap() {
    if (skep != null) {
      Skep.scrap(skep.lab());
    }
  }

  @Test
  @Order(1)
  void tasks_of_a_project_see_clients_of_their_own_node_and_otherwise_a_node() {
    softly
        .assertThat(firstUp.stderr())
        .contains("shop_mail sees the real client of 2525/tcp, 5353/udp")
        .doesNotContain("shop_each sees");
    var client = address(3);
    sees(3, "tcp " + address(2) + " 2525", client);
    sees(3, "udp " + address(2) + " 5353", client);
    // The client's port is one that the node listens on.
    sees(3, "tcp " + address(2) + " 2525 2525", client);
    sees(3, "udp " + address(2) + " 5353 5353", client);
    sees(3, "tcp " + address(1) + " 2525", address(1));
    sees(3, "udp " + address(1) + " 5353", address(1));
    sees(3, "tcp " + address(2) + " 2526", client);
    for (var request : List.of("tcp fd77::2 2525", "udp fd77::2 5353", "tcp fd77::2 2526")) {
      sees(3, request, address(2));
    }
    sees(3, "tcp fd77::2 2527", "fd77::2");
    for (int host : List.of(1, 2)) {
      sees(3, "http " + address(host) + " 80", address(host));
      for (int i = 0; i < 2; i++) {
        sees(3, "tcp " + address(host) + " 3525", client);
        sees(3, "udp " + address(host) + " 3353", client);
      }
      sees(3, "tcp fd77::" + host + " 3525", address(host));
      sees(host, "tcp 127.0.0.1 3525", address(host));
      sees(host, "tcp " + address(host) + " 3525", address(host));
      softly
          .assertThat(inside(host, "shop_each", "nc " + address(host) + " 3525"))
          .isEqualTo(address(host));
    }
  }

  @Test
  @Order(2)
  void tasks_in_the_default_network_see_clients_only_on_request() {
    sees(3, "tcp " + address(1) + " 4525", address(1));
    sees(3, "udp " + address(1) + " 4353", address(1));
    sees(3, "tcp " + address(2) + " 4525", address(2));
    sees(3, "udp " + address(1) + " 4354", address(3));
    sees(3, "tcp " + address(1) + " 4526", address(3));
    sees(3, "tcp " + address(2) + " 4526", address(2));
    softly.assertThat(ask(1, "http 127.0.0.1 4080")).isEqualTo("172.17.0.1");
    softly.assertThat(skep.run(1, "doctor").stdout()).doesNotContain("gateway", "degraded");
  }

  @Test
  @Order(3)
  void services_of_a_project_find_their_own_names_and_unhealthy_services() {
    Await.within(
        Skep.SOON,
        "the server has bound its name",
        () -> inside(2, "shop_cache", "netstat -ltn").contains(":81 "));
    for (var client : List.of("shop_front", "shop_worker")) {
      softly
          .assertThat(inside(1, client, "timeout 3 wget -qO- http://db"))
          .as(client)
          .contains("index page");
      softly
          .assertThat(inside(1, client, "timeout 3 wget -qO- http://cache:81"))
          .as(client)
          .isEqualTo("cached");
    }
  }

  /// The new Engine connects networks so late that a first lookup can come too early.
  @Test
  @Order(4)
  void a_plain_container_on_the_old_engine_finds_a_service_at_its_first_lookup() {
    tasks.id(1, "shop_front");
    Await.within(
        Skep.SOON,
        "a task finds it",
        () -> inside(2, "shop_mail", "timeout 3 wget -qO- http://front").contains("index page"));

    assertThat(
            skep.shell(
                    2,
                    "docker run --rm --network shop_default %s timeout 10 wget -qO- http://front"
                        .formatted(skep.image("nginx")))
                .ok())
        .contains("index page");
  }

  /// The old Engine ends that chain with RETURN, and the new one leaves it empty.
  @Test
  @Order(5)
  void bridged_packets_are_accepted_before_the_end_of_dockers_chain() {
    var filter = "cat /proc/sys/net/bridge/bridge-nf-call-iptables";
    for (int host : List.of(1, 2)) {
      boolean isFiltering = skep.shell(host, filter).stdout().strip().equals("1");
      var rules = skep.shell(host, "iptables -S DOCKER-USER").ok().split("-j RETURN", -1)[0];
      softly
          .assertThat(rules.contains("--physdev-is-bridged -j ACCEPT"))
          .as("h%d: %s", host, rules)
          .isEqualTo(isFiltering);
    }
  }

  @Test
  @Order(6)
  void a_label_changes_the_address_without_a_new_task_and_deleted_rules_come_back() {
    var container = skep.containers(1, "plain");
    var request = "tcp " + address(1) + " 4525";
    skep.typed(1, "service update -d --label-add skep.client-address=gateway plain").ok();
    sees(3, request, "172.17.0.1");
    skep.typed(1, "service update -d --label-add skep.client-address=keep plain").ok();
    sees(3, request, address(3));
    softly.assertThat(skep.containers(1, "plain")).isEqualTo(container);

    skep.shell(1, "nft delete table ip skep_mask; nft delete table ip skep_source").ok();
    sees(3, request, address(3));
    sees(3, "tcp fd77::1 4525", address(1));
  }

  @Test
  @Order(7)
  void a_port_with_a_wildcard_address_is_open_for_that_family_only() {
    var project =
        """
        x-any: &any
          image: IMAGE
          stop_grace_period: 1s
          deploy: {placement: {constraints: [node.hostname==docker-node02]}}
        services:
          mesh: {<<: *any, ports: ['V4:6525:25', 'V6:6526:25', 'V4:6353:53/udp', 'V6:6354:53/udp']}
          own:
            <<: *any
            ports:
              - {target: 25, published: 6527, mode: host, host_ip: 0.0.0.0}
              - {target: 25, published: 6528, mode: host, host_ip: '::'}
        """;
    var family = new ProjectOnHost(skep, "family");
    family.compose(project.replaceAll("V[46]:", "")).run("skep up --no-wait").ok();
    serve(2, "family_mesh");
    serve(2, "family_own");
    sees(3, "tcp fd77::2 6525", address(2));
    var container = tasks.id(2, "family_mesh");

    var up =
        family
            .compose(project.replace("V4", "0.0.0.0").replace("V6", "[::]"))
            .run("skep up --no-wait");

    softly.assertThat(up.toString()).contains("port 6525:25: host addresses all -> IPv4 only");
    var refused = "[Errno 111] Connection refused";
    for (var port : List.of("tcp %s 6525", "udp %s 6353", "tcp %s 6527")) {
      sees(3, port.formatted("fd77::2"), refused);
      sees(3, port.formatted(address(2)), address(3));
    }
    for (var port : List.of("tcp %s 6526", "udp %s 6354", "tcp %s 6528")) {
      sees(3, port.formatted(address(2)), refused);
      softly.assertThat(ask(3, port.formatted("fd77::2"))).as(port).matches("[\\d.]+");
    }
    softly.assertThat(tasks.id(2, "family_mesh")).isEqualTo(container);
    softly
        .assertThat(skep.shell(2, "find /var/lib/skep -name 'ingress.json*' -printf %f").ok())
        .isEqualTo("ingress.json");
  }

  @Test
  @Order(8)
  void tasks_see_the_same_addresses_without_the_tunnel() {
    skep.typed(1, "swarm update --encrypt=false").ok();
    sees(3, "tcp " + address(1) + " 2525", address(1));
    sees(3, "tcp " + address(2) + " 2525", address(3));
    sees(3, "http " + address(2) + " 80", address(2));
  }

  @Test
  @Order(9)
  void a_node_without_ipv6_says_why_it_cannot_serve_an_ipv6_port() {
    skep.shell(1, "sysctl -qw net.ipv6.conf.all.disable_ipv6=1").ok();
    skep.typed(1, "service update -d --publish-add [::]:6529:25 family_mesh").ok();
    Await.within(
        Skep.SOON,
        "the node without IPv6 names the cause",
        () -> skep.ok(1, "ingress", "inspect", "6529").contains("needs IPv6, which is disabled"));
  }

  @Test
  @Order(10)
  void addresses_and_names_stay_while_the_daemon_is_dead() {
    skep.killDaemon(2);
    sees(3, "tcp " + address(2) + " 2525", address(3));
    var own = inside(2, "shop_cache", "ip -4 -o addr");
    var found = inside(2, "shop_cache", "nslookup -type=a cache | tail -n 2 | grep -o '[0-9.]*$'");
    softly.assertThat(own).as("the standby resolver").contains("inet " + found + "/");
  }

  private static void prepareHosts() {
    skep = Skep.onNewHosts(3, "--old-engine", "h2");
    tasks = new ServiceContainers(skep);
    skep.shell(1, "sed -i 's|^{|{\"userland-proxy\": false, |' /etc/docker/daemon.json").ok();
    skep.host(1).stopEngine();
    skep.host(1).startEngine();
    for (int host = 1; host <= 3; host++) {
      write(host, "/tmp/server.py", SERVER);
      write(host, "/tmp/client.py", CLIENT);
      skep.shell(
              host,
              "sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0; ip addr add fd77::%d/64 dev eth0 nodad"
                  .formatted(host))
          .ok();
    }
    for (int host : List.of(1, 2)) {

      skep.shell(
              host,
              """
              sysctl -qw net.ipv4.conf.all.src_valid_mark=1 net.ipv4.conf.all.rp_filter=1
              ufw allow from %s;  ufw allow 80,2525,2526,2527,3525,4525,4526,6525:6528/tcp
              ufw allow 3353,4353,4354,5353,6353,6354/udp; ufw logging off; ufw --force enable
              """
                  .formatted(address(3 - host)))
          .ok();
    }
    skep.form("worker");
  }

  private static Result deploy() {
    var up = new ProjectOnHost(skep, "shop").compose(PROJECT).run("skep up --no-wait");
    assertThat(up.exit()).as(up.toString()).isZero();
    skep.typed(
            1,
            "service create -d --name plain --constraint node.hostname==docker-node01 -p 4525:25"
                + " -p 4353:53/udp -p published=4354,target=53,protocol=udp,client-address=keep"
                + " -p published=4526,target=25,accelerate=nft"
                + " -p host-ip=127.0.0.1,published=4080,target=81 "
                + skep.image("nginx"))
        .ok();
    serve(2, "shop_mail");
    serve(1, "shop_each");
    serve(2, "shop_each");
    serve(2, "shop_six");
    serve(1, "plain");
    return up;
  }

  private static void serve(int host, String service) {
    skep.shell(
            host,
            """
            nsenter -n -t $(docker inspect -f '{{.State.Pid}}' %s) \\
              setsid python3 /tmp/server.py >>/tmp/server.log 2>&1 </dev/null &
            """
                .formatted(tasks.id(host, service)))
        .ok();
  }

  /// Waits, because tables and rules follow a change within seconds. After three failures it asks
  /// only once, so that a broken path does not cost minutes.
  private void sees(int from, String request, String expected) {
    var limit = softly.errorsCollected().size() < 3 ? FOLLOWED : Duration.ZERO;
    try {
      Await.within(limit, request, () -> ask(from, request).equals(expected));
    } catch (AssertionError _) {
      softly.fail("h%d: %s: expected %s, but got %s", from, request, expected, ask(from, request));
    }
  }

  private static String ask(int from, String request) {
    return skep.shell(from, "python3 -S /tmp/client.py " + request).ok();
  }

  private static String inside(int host, String service, String script) {
    var result = tasks.exec(host, service, script);
    return (result.stdout() + result.stderr()).strip();
  }

  private static String address(int host) {
    return skep.host(host).address();
  }

  private static void write(int host, String path, String text) {
    skep.shell(host, "cat >%s <<'END'\n%s\nEND".formatted(path, text)).ok();
  }
}
