package skep.lab;

import java.time.Duration;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What programs in tasks see of names and ports, on two real hosts. Where it matters, the same
/// question is asked on the node of the other task and on another.
@Tag("lab")
@Tag("slow")
@SharedSwarm("worker")
final class TaskNetworkingTest {
  private static final Duration CONVERGED = Duration.ofMinutes(3);

  /// A DNS server on the address `argv[1]` that answers every A query with `argv[2]`.
  static final String DNS_SERVER =
      """
      import socket, sys
      server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
      server.bind((sys.argv[1], 53))
      while True:
          query, client = server.recvfrom(512)
          end = query.index(0, 12) + 5
          is_a = query[end - 3] == 1
          head = query[:2] + bytes([0x81, 0x80, 0, 1, 0, is_a, 0, 0, 0, 0]) + query[12:end]
          record = bytes([0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 1, 0, 4]) + socket.inet_aton(sys.argv[2])
          server.sendto(head + record * is_a, client)
      """;

  private static Skep skep;
  private static ServiceContainers tasks;

  @BeforeAll
  static void prepare(Skep shared) {
    skep = shared;
    tasks = new ServiceContainers(skep);
    skep.ok(1, "network", "create", "--attachable", "balancer");
    write(1, "/tmp/dns.py", DNS_SERVER);
    skep.shell(1, "cp /etc/resolv.conf /tmp/resolv.conf").ok();
  }

  @AfterAll
  static void restore() {
    if (skep != null) {
      skep.shell(
          1, "cat /tmp/resolv.conf >/etc/resolv.conf; xargs kill </tmp/dns.pids; rm /tmp/dns.pids");
    }
  }

  @Test
  void names_do_not_depend_on_the_node() {
    deploy(
        "blog",
        """
        services:
          app: {<<: *one, hostname: app, networks: [balancer]}
        networks: {balancer: {external: true}}
        """);
    deploy(
        "store",
        """
        services:
          web: {<<: *each, networks: [default, balancer]}
          app: *two
          db: {<<: *one, hostname: db}
          mq: {<<: *each, hostname: 'mq-{{.Node.Hostname}}'}
          pool: {<<: *each, hostname: shared}
          late:
            <<: *one
            hostname: not-yet
            healthcheck: {test: 'false', interval: 1h}
          self:
            <<: *two
            healthcheck: {test: 'wget -qO- http://self', interval: 1s, retries: 30}
        networks: {balancer: {external: true}}
        """);
    var plain = "docker run -d --name plain --hostname by-hand --network balancer ";
    skep.shell(1, plain + skep.image("nginx")).ok();
    var plainAddress =
        skep.shell(1, "docker inspect -f '{{.NetworkSettings.Networks.balancer.IPAddress}}' plain")
            .ok();
    tasks.id(1, "blog_app");
    tasks.id(2, "store_self");
    var expected =
        String.join(
            "\n",
            "app " + virtualIp("store_app"),
            "db " + virtualIp("store_db"),
            "mq-docker-node01 " + tasks.address(1, "store_mq"),
            "mq-docker-node02 " + tasks.address(2, "store_mq"),
            "not-yet " + tasks.address(1, "store_late"),
            "by-hand " + plainAddress);
    var pool = List.of(tasks.address(1, "store_pool"), tasks.address(2, "store_pool"));
    var each = "for n in app db mq-docker-node01 mq-docker-node02 not-yet by-hand";

    var softly = new SoftAssertions();
    for (int host : List.of(1, 2)) {
      softly
          .assertThat(inside(host, "store_web", each + "; do echo $n $(lookup $n); done"))
          .as("on h%d", host)
          .isEqualTo(expected);
      softly
          .assertThat(inside(host, "store_web", "lookup shared").split("\n"))
          .containsExactlyInAnyOrderElementsOf(pool);
    }
    softly.assertAll();
    Await.within(
        Skep.SOON,
        "a health check reaches its own service",
        () ->
            skep.ok(1, "service", "ps", "--format", "{{.CurrentState}}", "store_self")
                .startsWith("Running"));
  }

  @Test
  void service_why_shows_the_output_of_a_failing_health_check() {
    deploy(
        "ill",
        """
        services:
          starting:
            <<: *two
            healthcheck: {test: 'echo no quorum; exit 1', interval: 1s, start_period: 1h}
          killed:
            <<: *two
            healthcheck: {test: 'echo no quorum; exit 1', interval: 1s, retries: 1}
        """);

    for (var service : List.of("ill_starting", "ill_killed")) {
      Await.within(
          CONVERGED,
          "the output of " + service,
          () ->
              skep.ok(1, "service", "why", service)
                  .contains("health check exited with 1: no quorum"));
    }
    skep.ok(1, "stack", "rm", "ill");
  }

  @Test
  void dns_options_mean_what_they_mean_in_a_plain_container() {
    skep.shell(1, "echo nameserver 127.0.0.153 >/etc/resolv.conf").ok();
    serveDns("", "127.0.0.153", "192.0.2.1");
    deploy(
        "dns",
        """
        services:
          usual: {<<: *one, links: ['own:peer']}
          closed: {<<: *one, networks: [inner]}
          own: {<<: *one, dns: [127.0.0.1], links: ['usual:peer']}
          options:
            <<: *one
            hostname: mail
            domainname: example.test
            dns_search: [a.test, b.test]
            dns_opt: ['ndots:2']
            extra_hosts: ['far:192.0.2.7', 'far6:fd00::7']
        networks: {inner: {internal: true}}
        """);
    var pid = "$(docker inspect -f '{{.State.Pid}}' %s)".formatted(tasks.id(1, "dns_own"));
    serveDns("nsenter -n -t " + pid, "127.0.0.1", "192.0.2.2");
    var probe =
        "sh -c 'hostname; hostname -f; cat /proc/sys/kernel/domainname; grep far /etc/hosts;"
            + " grep -E \"^(search|options)\" /etc/resolv.conf'";
    var options =
        "--hostname mail --domainname example.test --dns-search a.test --dns-search b.test"
            + " --dns-option ndots:2 --add-host far:192.0.2.7 --add-host far6:fd00::7";
    var plain =
        "docker run --rm --network balancer %s %s %s"
            .formatted(options, skep.image("nginx"), probe);

    var softly = new SoftAssertions();
    softly.assertThat(inside(1, "dns_usual", "lookup outside.test")).isEqualTo("192.0.2.1");
    softly.assertThat(inside(1, "dns_closed", "lookup outside.test")).as("internal").isEmpty();
    softly.assertThat(inside(1, "dns_own", "lookup outside.test")).isEqualTo("192.0.2.2");
    softly.assertThat(inside(1, "dns_own", "lookup peer")).isEqualTo(virtualIp("dns_usual"));
    softly.assertThat(inside(1, "dns_usual", "lookup peer")).isEqualTo(virtualIp("dns_own"));
    softly
        .assertThat(skep.shell(1, "docker exec " + tasks.id(1, "dns_options") + " " + probe).ok())
        .isEqualTo(skep.shell(1, plain).ok());
    softly.assertAll();
  }

  @Test
  void ports_and_routes_reach_a_server_on_any_of_its_addresses() {
    // One server for each address of the container, in the ports 81 to 83.
    var servers =
        """
        command:
          - sh
          - -c
          - |
            echo served >/tmp/index.html; port=80
            for ip in $$(ip -4 -o addr | grep -o 'inet [0-9.]*' | cut -c6- | grep -v ^127); do
              port=$$((port + 1)); httpd -p $$ip:$$port -h /tmp
            done
            httpd -p 127.0.0.1:89 -h /tmp; sleep 1000
        """
            .indent(4);
    deploy(
        "bound",
        """
        services:
          mixed:
            <<: *two
            networks: [a, b, c]
        %1$s
            ports: ['8081:81', '8082:82', '8083:83', '8089:89',
              {target: 81, published: 9081, mode: host}, {target: 82, published: 9082, mode: host},
              {target: 83, published: 9083, mode: host}]
          inner:
            <<: *two
            networks: [a]
        %1$s
            ports: ['8181:81', '8182:82']
          routed:
            image: IMAGE
            networks: [a, b]
        %1$s
            deploy:
              placement: {constraints: [node.hostname==docker-node02]}
              labels: {skep.route.r81.test: 81/http, skep.route.r82.test: 82/http}
        networks: {a: {internal: true}, b: {}, c: {}}
        """
            .formatted(servers));
    List.of("mixed", "inner", "routed").forEach(service -> tasks.id(2, "bound_" + service));
    var ask = "curl -sm 2 -o /dev/null -w '%%{http_code}' %s";
    Await.within(
        CONVERGED,
        "the proxies listen",
        () -> !skep.shell(3, ask.formatted(skep.host(1).address())).stdout().equals("000"));

    var softly = new SoftAssertions();
    for (int host : List.of(1, 2)) {
      var address = skep.host(host).address();
      for (var target :
          List.of(
              "%s:8081",
              "%s:8082",
              "%s:8083",
              "%s:8181",
              "%s:8182",
              "-H Host:r81.test %s",
              "-H Host:r82.test %s")) {
        var request = ask.formatted("--retry 3 --retry-all-errors " + target.formatted(address));
        softly.assertThat(skep.shell(3, request).stdout()).as(request).isEqualTo("200");
      }
      var loopback = ask.formatted(address + ":8089");
      softly.assertThat(skep.shell(3, loopback).stdout()).as(loopback).isEqualTo("000");
    }
    for (int port = 9081; port <= 9083; port++) {
      var request = ask.formatted(skep.host(2).address() + ":" + port);
      softly.assertThat(skep.shell(3, request).stdout()).as(request).isEqualTo("200");
    }
    softly.assertAll();
  }

  /// The anchors `one`, `two` and `each` are services on h1, on h2 and on both.
  private static void deploy(String stack, String yaml) {
    var anchors =
        """
        x-one: &one {image: IMAGE, deploy: {placement: {constraints: [node.hostname==docker-node01]}}}
        x-two: &two {image: IMAGE, deploy: {placement: {constraints: [node.hostname==docker-node02]}}}
        x-each: &each {image: IMAGE, deploy: {mode: global}}
        """;
    write(1, "/tmp/stack.yml", (anchors + yaml).replace("IMAGE", skep.image("nginx")));
    skep.ok(1, "stack", "deploy", "--detach", "-c", "/tmp/stack.yml", stack);
  }

  private static void write(int host, String path, String text) {
    skep.shell(host, "cat >%s <<'END'\n%s\nEND".formatted(path, text)).ok();
  }

  private static void serveDns(String prefix, String address, String answer) {
    var start =
        "%s python3 /tmp/dns.py %s %s >/dev/null 2>&1 & echo $! >>/tmp/dns.pids"
            .formatted(prefix, address, answer);
    skep.shell(1, start).ok();
    Await.within(
        Skep.SOON,
        "the DNS server listens",
        () -> skep.shell(1, prefix + " ss -uln").ok().contains(address + ":53 "));
  }

  private static String virtualIp(String service) {
    var format = "{{(index .Endpoint.VirtualIPs 0).Addr}}";
    return skep.ok(1, "service", "inspect", "-f", format, service).strip().split("/", 2)[0];
  }

  private static String inside(int host, String service, String script) {
    return tasks.inNetwork(host, service, script).stdout().strip();
  }
}
