package skep.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Obeys;

/// Tests a project's connections under the faults of a provider's network. PostgreSQL and Redis run
/// on host 2. Their clients on host 3 have a connection pool, an advisory lock, a running query and
/// a subscription.
@Tag("slow")
@OrderedSteps
@Timeout(600)
final class RentedNetworkTest {
  private static final Duration TWO_MINUTES = Duration.ofMinutes(2);
  private static final int POOL = 20;

  private static final String COMPOSE =
      """
      x-base: &base {image: IMAGES/nginx, stop_grace_period: 1s}
      x-data: &data {placement: {constraints: [node.hostname==docker-node02]}}
      x-client: &client {placement: {constraints: [node.labels.clients==yes]}}
      x-first: &first {placement: {constraints: [node.hostname==docker-node01]}}
      services:
        db:
          image: IMAGES/postgres
          volumes: ["db:/var/lib/postgresql/data"]
          healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, retries: 60}
          deploy: *data
        cache:
          image: IMAGES/redis
          command: redis-server --port 7000 --protected-mode no --dir /data
          volumes: ["cache:/data"]
          ports: ["7000:7000"]
          healthcheck: {test: redis-cli -p 7000 ping, interval: 1s}
          deploy: *data
        scheduler:
          <<: *base
          image: IMAGES/postgres
          tmpfs: /var/lib/postgresql/data
          command:
            - sh
            - -c
            - |
              echo 'select 1' >/tmp/one.sql
              pgbench -h db -n -c 20 -R 5 -T 3600 -f /tmp/one.sql &
              (echo 'select pg_advisory_lock(1);'; echo '\\! touch /tmp/locked'; sleep 1d) | psql -h db
          depends_on: {db: {condition: service_healthy}}
          deploy: *client
        subscriber:
          <<: *base
          command: [sh, -c, "(echo SUBSCRIBE news; sleep 1d) | nc cache 7000 >/tmp/news"]
          depends_on: {cache: {condition: service_healthy}}
          deploy: *client
        api:
          <<: *base
          command: [sh, -c, "sleep 8; exec serve"]
          deploy: {replicas: 3, restart_policy: {delay: 1s}, placement: {max_replicas_per_node: 2}}
        proxy:
          <<: *base
          sysctls: {net.ipv4.tcp_keepalive_time: 300}
          deploy: *first
        echo: {<<: *base, deploy: *first}
        monitor: {<<: *base, command: sleep 1d, network_mode: host, deploy: *first}
      volumes: {db: {}, cache: {}}
      """;

  private static final String REQUESTS =
      "while [ ! -e /tmp/stop ]; do timeout 3 wget -qO- http://api || echo failed; sleep 0.1; done";

  private ProjectSwarm swarm;
  private Lab lab;
  private Project shop;

  @BeforeAll
  void deploy(@TempDir Path scratch) {
    DataSwarm.requireProgram("redis-server");
    swarm = ProjectSwarm.bootstrap(scratch);
    lab = swarm.lab();
    shop = Project.create(lab, "shop", COMPOSE);
    lead();
    shop.type("skep node update --label-add clients=yes docker-node03; skep up").ok();
    shop.type("skep node update --label-add clients=yes docker-node01").ok();
    eventually(() -> assertThat(sessions()).hasSize(POOL + 1));
    eventually(() -> assertThat(redis("pubsub numsub news")).endsWith("1"));
  }

  @AfterAll
  void deleteHosts() {
    swarm.close();
  }

  @Test
  @Order(1)
  void containers_get_short_keep_alive_times_unless_the_file_or_the_host_decides() {
    var read = "cd /proc/sys/net/ipv4; cat tcp_keepalive_time tcp_keepalive_intvl";

    assertThat(shop.in("db", read).lines()).containsExactly("60", "7");
    assertThat(shop.in("proxy", read).lines()).containsExactly("300", "7");
    assertThat(shop.in("monitor", read).lines()).containsExactly("7200", "75");
  }

  @Test
  @Order(2)
  void no_connection_breaks_while_the_databases_host_is_cut_off_for_25_s() throws Exception {
    var sessions = sessions();
    shop.in("scheduler", "psql -h db -Atc 'select 42 from pg_sleep(8)' >/tmp/query 2>&1 &");
    eventually(() -> assertThat(sessions()).hasSize(POOL + 2));
    try (var outside = new Socket(lab.host(1).address(), 7000)) {
      assertThat(ping(outside)).isEqualTo("+PONG");

      lab.host(2).cut();
      var end = Instant.now().plusSeconds(25);
      eventually(() -> assertThat(shop.type("skep node ls").ok()).contains("Down"));
      Thread.sleep(Duration.between(Instant.now(), end));
      lab.host(2).heal();

      assertThat(ping(outside)).isEqualTo("+PONG");
    }
    eventually(() -> assertThat(shop.in("scheduler", "cat /tmp/query")).isEqualTo("42"));
    assertThat(redis("publish news healed")).isEqualTo("1");
    eventually(() -> assertThat(shop.in("subscriber", "cat /tmp/news")).contains("healed"));
    var healed = sql("select now()");
    var used =
        "select count(*) from pg_stat_activity where query like 'select 1%%' and query_start > '%s'"
            .formatted(healed);
    eventually(() -> assertThat(sql(used)).isEqualTo("" + POOL));
    assertThat(sessions()).isEqualTo(sessions);
    assertThat(sql("select count(*) from pg_locks where locktype = 'advisory'")).isEqualTo("1");
  }

  @Test
  @Order(3)
  void a_restarted_or_added_replica_gets_no_connection_until_it_listens() {
    awaitReplicas(3);

    var crashed = shop.hosts("api").getFirst();
    // Connections to the crashed task fail until the swarm notices the crash, so the client starts
    // after that.
    crashed.exec("sh", "-c", "docker kill $(docker ps -qf name=api | head -1)").ok();
    eventually(() -> assertThat(shop.type("skep ps api --no-trunc").ok()).contains("137"));
    eventually(() -> assertThat(shop.containers("api")).hasSize(3));
    shop.in("proxy", "(%s) >/tmp/requests 2>&1 &".formatted(REQUESTS));
    awaitReplicas(3);
    shop.type("skep scale api=4").ok();
    assertThat(shop.in("proxy", "nslookup -type=a tasks.api. | grep -c '^Name'")).isEqualTo("4");
    awaitReplicas(4);

    var requests = shop.in("proxy", "touch /tmp/stop; cat /tmp/requests").lines();
    assertThat(requests).hasSizeGreaterThan(50).allMatch(line -> line.startsWith("this is"));
  }

  /// The connections wait for minutes, so a later step reads their results.
  @Test
  @Order(4)
  void connections_in_each_state_begin_in_the_overlay_and_in_a_bridge_network() {
    var host = lab.host(1);
    host.install(Path.of("src/test/resources/tcp_states.py"), "/srv/tcp_states.py");
    var script =
        """
        inside() { nsenter -n -t $(docker inspect -f '{{.State.Pid}}' $1) python3 /srv/tcp_states.py $2; }
        docker network create plain
        for name in client server; do docker run -d --name $name --network plain %s; done
        inside server >/dev/null 2>&1 &
        inside %s >/dev/null 2>&1 &
        sleep 3
        inside client $(docker exec server hostname -i) >/srv/bridge 2>&1 &
        inside %s %s >/srv/overlay 2>&1 &
        """
            .formatted(
                lab.image("nginx"),
                shop.containers("echo").getFirst(),
                shop.containers("proxy").getFirst(),
                shop.in("proxy", "nslookup -type=a echo. | awk '/^Address/ {a=$2} END {print a}'"));
    host.exec("sh", "-ec", script).ok();
  }

  @Obeys("path-blocked")
  @Test
  @Order(5)
  void a_blocked_vxlan_port_is_a_problem_until_it_is_opened() {
    var firewall =
        "add table inet provider; add chain inet provider in { type filter hook input priority -10; }; add rule inet provider in udp dport 51871 drop";
    lab.host(3).exec("nft", firewall).ok();

    var cause = "between docker-node03 and the other nodes, probably because 51871/udp is blocked";
    eventually(TWO_MINUTES, () -> assertThat(status().stdout()).contains(cause));
    assertThat(status().exit()).isEqualTo(1);
    assertThat(status().stdout()).contains("$ skep why shop_");
    assertThat(shop.type("skep why api").ok())
        .contains(cause, "allow 51871/udp between the nodes")
        .doesNotContain("it is found as");

    lab.host(3).exec("nft", "insert rule inet provider in udp dport 51871 accept").ok();

    eventually(
        Duration.ofSeconds(30), () -> assertThat(status().stdout()).doesNotContain("packet"));
    awaitReplicas(4);
  }

  @Test
  @Order(6)
  void lost_firewall_rules_of_docker_are_named_as_the_cause() {
    var host = lab.host(3);
    host.exec(
            "sh",
            "-ec",
            "sysctl -w net.bridge.bridge-nf-call-iptables=1; printf '*filter\\n:FORWARD DROP [0:0]\\nCOMMIT\\n' | iptables-restore")
        .ok();

    var fix = "on docker-node03: sudo systemctl restart docker";
    eventually(
        TWO_MINUTES,
        () ->
            assertThat(status().stdout())
                .contains("Docker's firewall rules are missing on docker-node03"));
    assertThat(shop.type("skep why api").ok()).contains(fix);
    assertThat(shop.type("skep doctor").stdout())
        .contains("has lost Docker's rules", fix)
        .doesNotContain("allow 51871/udp");

    // Pausing host 1 keeps the clients on host 3 while its Docker restarts.
    shop.type("skep node pause docker-node01").ok();
    host.exec("systemctl", "restart", "docker").ok();

    eventually(() -> assertThat(status().stdout()).doesNotContain("packet"));
    awaitReplicas(4);
    eventually(() -> assertThat(shop.hosts("scheduler")).containsExactly(host));
    eventually(() -> assertThat(shop.hosts("subscriber")).containsExactly(host));
    shop.type("skep node activate docker-node01").ok();
  }

  @Test
  @Order(7)
  void each_state_of_a_connection_works_as_in_a_bridge_network() {
    var host = lab.host(1);
    eventually(
        () -> assertThat(host.exec("cat", "/srv/overlay", "/srv/bridge").ok().lines()).hasSize(16));

    assertThat(host.exec("cat", "/srv/overlay").ok())
        .isEqualTo(host.exec("cat", "/srv/bridge").ok())
        .isEqualTo(
            """
            idle ok
            closed-by-client ok
            closed-by-server ok
            stalled-reader ok
            stray-segment ok
            reset ConnectionResetError
            refused ConnectionRefusedError
            many-short ok\
            """);
  }

  @Test
  @Order(8)
  void the_successor_gets_the_lock_about_two_minutes_after_the_clients_host_has_died() {
    Duration limit = TWO_MINUTES.plusSeconds(30);
    eventually(limit, () -> assertThat(shop.in("scheduler", "ls /tmp")).contains("locked"));
    eventually(limit, () -> assertThat(sessions()).hasSize(POOL + 1));
    shop.in("scheduler", "psql -h db -c 'select pg_sleep(10)' >/dev/null 2>&1 &");
    eventually(() -> assertThat(sessions()).hasSize(POOL + 2));
    var old = sessions();

    lab.host(3).kill();
    redis("publish news dead");

    eventually(
        limit,
        () -> {
          assertThat(status().stdout()).doesNotContain("packet");
          assertThat(sessions()).hasSize(POOL + 1).doesNotContainAnyElementsOf(old);
          assertThat(redis("pubsub numsub news")).endsWith("\n1");
        });
    assertThat(
            lab.host(1)
                .exec("sh", "-c", "docker exec $(docker ps -qf name=scheduler) ls /tmp")
                .ok())
        .contains("locked");
  }

  @Test
  @Order(9)
  void without_a_leader_a_virtual_address_leaves_out_dead_tasks() {
    awaitReplicas(4);
    assertThat(lab.host(2).exec("docker", "ps", "-qf", "name=api").ok()).isNotEmpty();

    lab.host(2).kill();

    eventually(Duration.ofMinutes(1), () -> assertThat(pages()).doesNotContain("failed"));
  }

  private void lead() {
    if (!shop.type("skep node ls | grep Leader").ok().contains("docker-node01")) {
      shop.type("skep swarm transfer-leader docker-node01").ok();
    }
  }

  private Result status() {
    return shop.type("skep status");
  }

  /// Sends enough requests to reach each replica of `api`, and returns the distinct responses.
  private List<String> pages() {
    var script = "for i in $(seq 8); do timeout 2 wget -qO- http://api || echo failed; done";
    return shop.in("proxy", script).lines().distinct().toList();
  }

  private void awaitReplicas(int count) {
    eventually(() -> assertThat(pages()).doesNotContain("failed").hasSize(count));
  }

  /// The process ids of the database's remote clients.
  private List<String> sessions() {
    return sql("select pid from pg_stat_activity where client_addr <> '127.0.0.1' order by 1")
        .lines()
        .toList();
  }

  private String sql(String statement) {
    return shop.in("db", "psql -Atc \"%s\"".formatted(statement));
  }

  private String redis(String command) {
    return shop.in("cache", "redis-cli -p 7000 " + command);
  }

  private static String ping(Socket redis) throws IOException {
    redis.setSoTimeout(60_000);
    redis.getOutputStream().write("PING\r\n".getBytes(UTF_8));
    return new String(redis.getInputStream().readNBytes(7), UTF_8).strip();
  }
}
