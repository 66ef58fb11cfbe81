package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The addresses that servers see of their clients, and the names of services of `skep up`. The
/// nodes h1 and h2 have ufw; h1 has a new Engine without `userland-proxy`, h2 this machine's with
/// it. h3 is the client.
@Tag("lab")
@Tag("slow")
@SuppressWarnings("NullAway.Init") // set before each test needs them
@DeletesHosts
final class ClientAddressTest {
  private static final Duration CONVERGED = Duration.ofMinutes(2);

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

  private final SoftAssertions softly = new SoftAssertions();
  private Skep skep;

  @AfterEach
  void scrap() {
    if (skep != null) {
      Skep.scrap(skep.lab());
    }
  }

  @Test
  void tasks_see_clients_or_nodes_and_find_their_own_names() {
    prepareHosts();
    var up = deploy();
    softly.assertThat(up.stderr()).contains("shop_mail sees the real client of 2525/tcp, 5353/udp");
    softly.assertThat(up.stderr()).doesNotContain("shop_each sees");

    List<Runnable> steps =
        List.of(
            this::checkClients,
            this::checkOtherServices,
            this::checkNames,
            this::checkLabelAndRepair,
            this::checkTunnel,
            this::checkWithoutDaemon);
    for (var step : steps) {
      if (softly.errorsCollected().isEmpty()) {
        softly.check(step::run);
      }
    }
    if (!softly.errorsCollected().isEmpty()) {
      softly.fail(
          "%s", skep.shell(1, "skep stack ps --no-trunc shop; skep service logs shop_cache"));
      for (int host : List.of(1, 2)) {
        var state =
            "nft list table ip skep_mask; ip rule; docker ps -a; tail -n 20 /var/log/skep.log";
        softly.fail("h%d:\n%s", host, skep.shell(host, state));
      }
    }
    softly.assertAll();
  }

  @Test
  void a_port_with_a_wildcard_address_is_open_for_that_family_only() {
    prepareHosts();
    var project =
        """
        x-any: &any
          image: IMAGE
          stop_grace_period: 1s
          deploy: {placement: {constraints: [node.hostname==docker-node02]}}
        services:
          mesh: {<<: *any, ports: ['V4:2525:25', 'V6:3525:25', 'V4:5353:53/udp', 'V6:3353:53/udp']}
          own:
            <<: *any
            ports:
              - {target: 25, published: 2526, mode: host, host_ip: 0.0.0.0}
              - {target: 25, published: 2527, mode: host, host_ip: '::'}
        """
            .replace("IMAGE", skep.image("nginx"));
    skep.shell(1, "mkdir -p /tmp/shop").ok();
    write(1, "/tmp/shop/compose.yaml", project.replaceAll("V[46]:", ""));
    skep.typed(1, "up --no-wait -f /tmp/shop/compose.yaml").ok();
    serve(2, "shop_mesh");
    serve(2, "shop_own");
    sees(3, "tcp fd77::2 2525", address(2));
    var container = container(2, "shop_mesh");

    write(1, "/tmp/shop/compose.yaml", project.replace("V4", "0.0.0.0").replace("V6", "[::]"));
    var up = skep.typed(1, "up --no-wait -f /tmp/shop/compose.yaml");

    softly.assertThat(up.toString()).contains("port 2525:25: host addresses all -> IPv4 only");
    var refused = "[Errno 111] Connection refused";
    for (var port : List.of("tcp %s 2525", "udp %s 5353", "tcp %s 2526")) {
      sees(3, port.formatted("fd77::2"), refused);
      sees(3, port.formatted(address(2)), address(3));
    }
    for (var port : List.of("tcp %s 3525", "udp %s 3353", "tcp %s 2527")) {
      sees(3, port.formatted(address(2)), refused);
      softly.assertThat(ask(3, port.formatted("fd77::2"))).as(port).matches("[\\d.]+");
    }
    softly.assertThat(container(2, "shop_mesh")).isEqualTo(container);
    softly
        .assertThat(skep.shell(2, "find /var/lib/skep -name 'ingress.json*' -printf %f").ok())
        .as("a table that earlier releases do not read")
        .isEqualTo("ingress.json.level-45");

    skep.shell(1, "sysctl -qw net.ipv6.conf.all.disable_ipv6=1").ok();
    skep.typed(1, "service update --publish-add [::]:4526:25 shop_mesh").ok();
    Await.within(
        Skep.SOON,
        "the node without IPv6 names the cause",
        () -> skep.ok(1, "ingress", "inspect", "4526").contains("needs IPv6, which is disabled"));
    softly.assertAll();
  }

  private void checkClients() {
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

  /// In Docker's default network.
  private void checkOtherServices() {
    sees(3, "tcp " + address(1) + " 4525", address(1));
    sees(3, "udp " + address(1) + " 4353", address(1));
    sees(3, "tcp " + address(2) + " 4525", address(2));
    sees(3, "udp " + address(1) + " 4354", address(3));
    sees(3, "tcp " + address(1) + " 4526", address(3));
    softly.assertThat(ask(1, "http 127.0.0.1 4080")).isEqualTo("172.17.0.1");
    softly.assertThat(skep.run(1, "doctor").stdout()).doesNotContain("gateway", "degraded");
  }

  private void checkNames() {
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

  private void checkTunnel() {
    skep.typed(1, "swarm update --encrypt-ports").ok();
    sees(3, "tcp " + address(1) + " 2525", "198.18.0.1");
    sees(3, "tcp " + address(2) + " 2525", address(3));
    sees(3, "http " + address(2) + " 80", address(2));
  }

  private void checkLabelAndRepair() {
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

  private void checkWithoutDaemon() {
    skep.killDaemon(2);
    sees(3, "tcp " + address(2) + " 2525", address(3));
    var own = inside(2, "shop_cache", "ip -4 -o addr");
    var found = inside(2, "shop_cache", "nslookup -type=a cache | tail -n 2 | grep -o '[0-9.]*$'");
    softly.assertThat(own).as("the standby resolver").contains("inet " + found + "/");
  }

  private void prepareHosts() {
    skep = Skep.onNewHosts(3, "--containerd-store", "h1");
    skep.shell(1, "sed -i 's|^{|{\"userland-proxy\": false, |' /etc/docker/daemon.json").ok();
    Lab.run(CONVERGED, List.of("engine", "h1", "stop")).ok();
    Lab.run(CONVERGED, List.of("engine", "h1", "start")).ok();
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
      skep.shell(host, EncryptedPortsTest.WITH_WIREGUARD).ok();
      skep.shell(
              host,
              """
          sysctl -qw net.ipv4.conf.all.src_valid_mark=1 net.ipv4.conf.all.rp_filter=1
          ufw allow from %s; ufw allow from 198.18.0.0/16; ufw allow 80,2525,2526,2527,3525,4525,4526/tcp
          ufw allow 3353,4353,4354,5353/udp; ufw logging off; ufw --force enable
          """
                  .formatted(address(3 - host)))
          .ok();
    }
    skep.form("worker");
  }

  private Result deploy() {
    skep.shell(1, "mkdir -p /tmp/shop").ok();
    write(1, "/tmp/shop/compose.yaml", PROJECT.replace("IMAGE", skep.image("nginx")));
    var up = skep.run(1, "up", "--no-wait", "-f", "/tmp/shop/compose.yaml");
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

  private void serve(int host, String service) {
    skep.shell(
            host,
            """
        nsenter -n -t $(docker inspect -f '{{.State.Pid}}' %s) \\
          setsid python3 /tmp/server.py >>/tmp/server.log 2>&1 </dev/null &
        """
                .formatted(container(host, service)))
        .ok();
  }

  /// Waits, because tables and rules follow a change within seconds.
  private void sees(int from, String request, String expected) {
    var seen = ask(from, request);
    for (int i = 0;
        i < (softly.errorsCollected().size() < 3 ? 8 : 1) && !seen.equals(expected);
        i++) {
      skep.shell(from, "sleep 1");
      seen = ask(from, request);
    }
    softly.assertThat(seen).as("h%d: %s", from, request).isEqualTo(expected);
  }

  private String ask(int from, String request) {
    return skep.shell(from, "python3 -S /tmp/client.py " + request).ok();
  }

  private String inside(int host, String service, String script) {
    var result =
        skep.host(host).exec("docker", "exec", container(host, service), "sh", "-c", script);
    return (result.stdout() + result.stderr()).strip();
  }

  private String container(int host, String service) {
    Await.within(CONVERGED, service + " runs", () -> skep.running(service, host) > 0);
    return skep.containers(host, service).getFirst();
  }

  private String address(int host) {
    return skep.host(host).address();
  }

  private void write(int host, String path, String text) {
    skep.shell(host, "cat >%s <<'END'\n%s\nEND".formatted(path, text)).ok();
  }
}
