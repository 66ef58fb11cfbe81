package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Hosts with a real systemd, whose unit takes most rights from the daemon: what it does must still
/// be possible, and must come back after a crash and after a power cut.
@Tag("slow")
@DeletesHosts
final class SystemdTest {
  private static final Path SYSTEMD = Path.of("/lib/systemd/systemd");
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  /// Served by the proxy, by nftables, and with the client's own address.
  private static final List<Integer> PORTS = List.of(80, 81, 82);

  @TempDir Path home;

  @Test
  void the_unit_runs_all_that_a_daemon_does() {
    assumeTrue(Files.isExecutable(SYSTEMD), "there is no systemd on this machine");
    var lab = Lab.recreate(3, "--systemd");
    try {
      var operator = Operator.at(home);
      var inventory = operator.write("hosts.yaml", inventory(lab)).toString();

      operator.skep("bootstrap", "apply", "--yes", "-f", inventory).ok();
      assertThat(unit(lab.host(1), "ActiveState", "UnitFileState", "NoNewPrivileges"))
          .isEqualTo("NoNewPrivileges=yes\nActiveState=active\nUnitFileState=enabled");
      operator.skep("network", "create", "app").ok();
      operator
          .skep(
              ("service create --name web --network app --replicas 3 -p 80:80"
                      + " -p published=81,target=80,accelerate=nft"
                      + " -p published=82,target=80,client-address=keep "
                      + lab.image("nginx"))
                  .split(" "))
          .ok();
      assertAllAnswer(lab);
      assertThat(lab.host(1).exec("nft", "list", "table", "ip", "skep_ingress").ok())
          .contains("81 : goto tcp_81");
      assertThat(operator.skep("service", "exec", "web", "echo", "inside").ok())
          .isEqualTo("inside");
      assertFindsItself(operator);
      assertThat(operator.skep("doctor").ok()).contains("0 problems, 0 notes");

      lab.host(2).exec("systemctl", "kill", "-s", "KILL", "skep").ok();
      awaitReady(operator);
      assertThat(unit(lab.host(2), "NRestarts")).isEqualTo("NRestarts=1");
      lab.host(3).kill();
      lab.host(3).start();
      awaitReady(operator);
      assertAllAnswer(lab);
      assertFindsItself(operator);

      operator.skep("bootstrap", "reset", "-f", inventory, "--confirm", "lab").ok();
      assertThat(unit(lab.host(1), "LoadState")).isEqualTo("LoadState=not-found");
      assertThat(lab.host(1).exec("pgrep", "-f", "skep.Main daemon").stdout()).isEmpty();
    } finally {
      Skep.scrap(lab);
    }
  }

  @Test
  void a_host_that_joined_by_hand_comes_back_after_a_power_cut() {
    assumeTrue(Files.isExecutable(SYSTEMD), "there is no systemd on this machine");
    var lab = Lab.recreate(1, "--systemd");
    try {
      var host = lab.host(1);
      host.install(Skep.jar(), "/usr/local/lib/skep.jar");
      host.install(Skep.command(), "/usr/local/bin/skep");

      var made = host.exec("skep", "swarm", "init", "--advertise-addr", host.address());
      assertThat(made.stderr()).contains("The daemon starts at boot: systemd unit skep.service");
      host.kill();
      host.start();
      awaitAnswer(host);
      assertThat(host.exec("skep", "doctor").stdout()).contains("the daemon starts at boot");

      host.exec("systemctl", "stop", "skep").ok();
      assertThat(host.exec("skep", "node", "ls").stderr())
          .contains("start it with `sudo systemctl start skep`")
          .doesNotContain("swarm init");
      host.exec("systemctl", "start", "skep").ok();
      awaitAnswer(host);
      assertReadOnlyContainerKeepsTheSocket(host, lab.image("nginx"));
      assertNextDaemonWaitsForNoProgram(host);
      assertRestartsCostNoRequest(host, lab.image("nginx"));
      assertTunnelOutlivesTheDaemon(host, lab.image("nginx"));

      host.exec("skep", "swarm", "leave", "--force").ok();
      assertThat(unit(host, "UnitFileState")).isEqualTo("UnitFileState=disabled");
    } finally {
      Skep.scrap(lab);
    }
  }

  @Test
  void names_resolve_while_the_daemon_is_stopped() {
    assumeTrue(Files.isExecutable(SYSTEMD), "there is no systemd on this machine");
    var lab = Lab.recreate(1, "--systemd");
    try {
      var host = lab.host(1);
      var operator = Operator.at(home);
      var inventory = operator.write("hosts.yaml", new BareHosts(lab).inventory()).toString();
      operator.skep("bootstrap", "apply", "--yes", "-f", inventory).ok();
      operator.skep("network", "create", "front").ok();
      operator.skep("network", "create", "back").ok();
      var create = "service create --name web --network front --network back -p 80:80 ";
      operator.skep((create + lab.image("nginx")).split(" ")).ok();
      var standby = "ip netns exec skep ss -ltn | grep -q :15353";
      Await.within(Skep.SOON, "it listens", () -> host.exec("sh", "-c", standby).exit() == 0);

      host.exec("sh", "-c", "systemctl kill -s KILL skep; systemctl stop skep").ok();

      var task = "docker exec $(docker ps -q) ";
      assertThat(host.exec("sh", "-c", task + "timeout 4 wget -qO- http://web").ok())
          .contains("index page");
      assertThat(host.exec("sh", "-c", task + "cat /etc/resolv.conf").ok())
          .as("the unit lets the daemon prepare containers")
          .doesNotContain("nameserver 127.0.0.11");
      var rules =
          "nsenter -n -t $(docker inspect -f {{.State.Pid}} $(docker ps -q)) nft list tables";
      assertThat(host.exec("sh", "-c", rules).ok()).contains("skep_ports");
      var memory = "grep -E '^(Rss|Pss):' /proc/$(pgrep -f '[s]kep.Main __resolver')/smaps_rollup";
      System.out.println("the standby resolver: " + host.exec("sh", "-c", memory).ok());
      var units = "systemctl list-units --all --no-legend 'skep-resolver-*'";
      assertThat(host.exec("sh", "-c", units).ok()).contains("active running");

      operator.skep("bootstrap", "reset", "-f", inventory, "--confirm", "lab").ok();
      Await.within(Skep.SOON, "it ends", () -> host.exec("sh", "-c", units).stdout().isEmpty());
    } finally {
      Skep.scrap(lab);
    }
  }

  @Test
  void the_proxy_has_a_unit_of_its_own() throws IOException {
    assumeTrue(Files.isExecutable(SYSTEMD), "there is no systemd on this machine");
    var lab = Lab.recreate(1, "--systemd");
    try {
      var host = lab.host(1);
      var operator = Operator.at(home);
      var inventory = operator.write("hosts.yaml", new BareHosts(lab).inventory()).toString();
      operator.skep("bootstrap", "apply", "--yes", "-f", inventory).ok();

      ProxyProcessTest.assertProxyIsIndependent(
          host,
          lab.image("nginx"),
          new ProxyProcessTest.DaemonControl() {
            @Override
            public void kill() {
              host.exec("sh", "-c", "systemctl kill -s KILL skep; systemctl stop skep").ok();
            }

            @Override
            public void start(String variable) {
              var script = "echo %s >/etc/default/skep; systemctl start skep".formatted(variable);
              host.exec("sh", "-c", script).ok();
              awaitAnswer(host);
            }
          });
      var units = "systemctl list-units --all --no-legend 'skep-proxy-*'";
      assertThat(host.exec("sh", "-c", units).ok()).contains("active running");

      // With open connections, which a proxy that only drains would keep.
      try (var _ = new LongConnections(host)) {
        operator.skep("bootstrap", "reset", "-f", inventory, "--confirm", "lab").ok();
        assertThat(LongConnections.proxies(host)).isEmpty();
      }
      assertThat(host.exec("sh", "-c", units + "; ls -d /run/skep-proxy").stdout()).isEmpty();
    } finally {
      Skep.scrap(lab);
    }
  }

  private static void awaitAnswer(Host host) {
    Await.within(
        Duration.ofMinutes(2), "it answers", () -> host.exec("skep", "node", "ls").exit() == 0);
  }

  /// It cannot have a link to the socket of the next daemon.
  private static void assertReadOnlyContainerKeepsTheSocket(Host host, String image) {
    var mounts =
        Stream.of(
                "/usr:/usr",
                "/usr/lib:/lib",
                "/usr/lib64:/lib64",
                "/var/run/docker.sock:/var/run/docker.sock")
            .map(each -> "--mount type=bind,src=%s,dst=%s ".formatted((Object[]) each.split(":")))
            .collect(Collectors.joining());
    host.exec("sh", "-c", "skep service create --name reader --read-only " + mounts + image).ok();
    var container = host.exec("docker", "ps", "-q", "-f", "name=reader.1").ok();
    var question =
        "docker exec %s /usr/bin/curl -s --unix-socket /var/run/docker.sock http://docker/services"
            .formatted(container);
    assertThat(host.exec("sh", "-c", question).stdout()).contains("\"Name\":\"reader\"");

    host.exec("systemctl", "restart", "skep").ok();
    Await.within(
        Duration.ofMinutes(2),
        "the same container reads the swarm again",
        () -> host.exec("sh", "-c", question).stdout().contains("\"Name\":\"reader\""));
  }

  /// Clients wait for the next daemon, and the program that writes its AOT cache may take long to
  /// end.
  private static void assertNextDaemonWaitsForNoProgram(Host host) {
    host.exec(
            "sh",
            "-c",
            """
            units=$(find /sys/fs/cgroup -path "*$(systemctl show -P ControlGroup skep)/cgroup.procs")
            (trap '' TERM; for unit in $units; do echo 0 >"$unit"; done; exec sleep 99) </dev/null >/dev/null 2>&1 &
            until systemctl status skep | grep -q 'sleep 99'; do sleep 0.1; done
            """)
        .ok();

    host.exec("timeout", "20", "systemctl", "restart", "skep").ok();
    awaitAnswer(host);
  }

  /// The proxy serves the ports meanwhile.
  private static void assertRestartsCostNoRequest(Host host, String image) {
    host.exec(
            "sh",
            "-c",
            "skep service create --name web -p 8080:80 -p host=app.lan,target=80 " + image)
        .ok();
    var https = "curl -sSfk -m 30 --resolve app.lan:443:127.0.0.1 https://app.lan/";
    Await.within(
        Duration.ofMinutes(1), "HTTPS answers", () -> host.exec(https.split(" ")).exit() == 0);
    host.exec(
            "sh",
            "-c",
            "while [ ! -e /tmp/stop ]; do curl -sSf -m 30 http://127.0.0.1:8080/; %s; done >/tmp/asked 2>&1 </dev/null &"
                .formatted(https))
        .ok();

    for (int round = 0; round < 3; round++) {
      host.exec("systemctl", "restart", "skep").ok();
      host.exec(https.split(" ")).ok();
    }

    host.exec("touch", "/tmp/stop").ok();
    assertThat(host.exec("cat", "/tmp/asked").ok().lines())
        .hasSizeGreaterThan(10)
        .allMatch(line -> line.contains("index page"));
    awaitAnswer(host); // the ports were served before
    host.exec("skep", "service", "rm", "web").ok();
    Await.within(
        Duration.ofMinutes(1),
        "clients are refused",
        () -> host.exec("curl", "-s", "http://127.0.0.1:8080/").exit() == 7);
  }

  /// This machine's kernel may lack WireGuard; then a program has the tunnel of encrypted networks.
  private static void assertTunnelOutlivesTheDaemon(Host host, String image) {
    if (host.exec("sh", "-c", "command -v wg && command -v wireguard-go").exit() != 0
        || host.exec("sh", "-c", "ip link add wg9 type wireguard && ip link del wg9").exit() == 0) {
      return;
    }
    host.exec("skep", "network", "create", "--opt", "encrypted", "vault").ok();
    host.exec("skep", "service", "create", "--name", "safe", "--network", "vault", image).ok();
    var tunnel = host.exec("pgrep", "-x", "wireguard-go").ok();

    host.exec("systemctl", "restart", "skep").ok();
    awaitAnswer(host);
    assertThat(host.exec("pgrep", "-x", "wireguard-go").ok()).isEqualTo(tunnel);
  }

  /// By its name, at its virtual address, on every node.
  private static void assertFindsItself(Operator operator) {
    for (int slot : HOSTS) {
      Await.within(
          Duration.ofMinutes(1),
          "web." + slot + " finds the service",
          () ->
              operator
                  .skep("service", "exec", "web." + slot, "wget", "-qO-", "http://web")
                  .stdout()
                  .contains("index page"));
    }
  }

  private static void awaitReady(Operator operator) {
    Await.within(
        Duration.ofMinutes(2),
        "all nodes are ready and vote",
        () ->
            operator
                .skep("swarm", "status", "--format", "json")
                .stdout()
                .contains("\"State\":\"HEALTHY\""));
    Await.within(
        Duration.ofMinutes(2),
        "the service runs",
        () ->
            operator
                .skep("service", "ls", "--format", "{{.Replicas}}")
                .stdout()
                .strip()
                .equals("3/3"));
  }

  /// Every port of every host, asked from this machine.
  private static void assertAllAnswer(Lab lab) {
    for (int host : HOSTS) {
      for (int port : PORTS) {
        var url = "http://%s:%d/".formatted(lab.host(host).address(), port);
        Await.within(
            Duration.ofMinutes(1),
            url + " answers",
            () ->
                Result.of(Duration.ofMinutes(1), List.of("curl", "-sf", "-m", "3", url)).exit()
                    == 0);
      }
    }
  }

  private static String unit(Host host, String... properties) {
    return host.exec("systemctl", "show", "skep", "-p", String.join(",", properties)).ok();
  }

  private static String inventory(Lab lab) {
    return HOSTS.stream()
        .map(
            number ->
                "  - {name: m%d, address: %s, role: manager}"
                    .formatted(number, lab.host(number).address()))
        .collect(Collectors.joining("\n", "cluster: lab\nssh: {user: root}\nhosts:\n", "\n"));
  }
}
