package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Redis with Sentinel as named services on three managers, written as most Compose files have it.
/// A replica's health check fails long before Sentinel elects another primary.
@Tag("slow")
@OrderedSteps
final class SentinelTest {
  private static final Duration LIMIT = Duration.ofMinutes(4);
  private static final List<String> MEMBERS = List.of("redis1", "redis2", "redis3");
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  private static final String COMPOSE =
      """
      x-redis: &redis
        image: IMAGE
        labels: {skep.cluster: redis}
        DEPLOY
        healthcheck:
          test: redis-cli info replication | grep -qE 'role:master|master_link_status:up'
          interval: 2s
          retries: 2
      x-sentinel: &sentinel
        image: IMAGE
        labels: {skep.cluster: sentinel}
        depends_on: [redis1]
        command:
          - sh
          - -c
          - |
            cat >/tmp/sentinel.conf <<END
            sentinel resolve-hostnames yes
            sentinel monitor kv redis1 6379 2
            sentinel down-after-milliseconds kv 15000
            sentinel failover-timeout kv 15000
            END
            exec redis-server /tmp/sentinel.conf --sentinel
        healthcheck: {test: redis-cli -p 26379 ping, interval: 2s}
      services:
        redis1:
          <<: *redis
          command: redis-server OPTIONS
          volumes: ["r1:/data"]
        redis2:
          <<: *redis
          command: redis-server OPTIONS --replicaof redis1 6379
          volumes: ["r2:/data"]
          depends_on: [redis1]
        redis3:
          <<: *redis
          command: redis-server OPTIONS --replicaof redis1 6379
          volumes: ["r3:/data"]
          depends_on: [redis1]
        sentinel1: *sentinel
        sentinel2: *sentinel
        sentinel3: *sentinel
      volumes: {r1: {}, r2: {}, r3: {}}
      x-skep-backup: {repo: /srv/kv-repo, password-secret: pw, schedule: "0 0 29 2 *", max-pause: 10s}
      """;

  private final DataSwarm swarm = BackupSwarm.formed("manager", "manager");
  private List<Integer> living = HOSTS;

  @BeforeAll
  void prepare() {
    DataSwarm.requireProgram("redis-server");
    HOSTS.forEach(host -> swarm.sh(host, "rm -rf /srv/kv /srv/kv-repo; mkdir -p /srv/kv").ok());
  }

  /// Members behind virtual addresses are what a swarm has after an upgrade from 0.8.0.
  @Test
  @Order(1)
  void the_next_up_lets_sentinel_see_the_replicas_at_their_own_addresses() {
    write("deploy: {endpoint_mode: vip}", "");
    skep("up").ok();
    cli("redis1", "eval \"for i=1,1000 do redis.call('set',i,i) end\" 0");
    awaitKeys(1000);

    write("", "");
    var up = skep("up");
    up.ok();
    assertThat(up.stderr()).contains("kv_redis1 restarts once");

    awaitReplicas();
    awaitKeys(1000);
  }

  @Test
  @Order(2)
  void a_mistyped_option_costs_only_the_primary() {
    Project.eventually(
        LIMIT, () -> assertThat(swarm.typed("status kv").stdout()).contains("redis: 3 of 3"));
    var first = primary();
    int host = hostOf(first);
    var old = container(first);
    var others = MEMBERS.stream().filter(it -> !it.equals(first)).toList();
    var containers = others.stream().map(this::container).toList();

    write("", "--maxmemroy 100mb");
    // The update begins with the member whose new task is prepared first.
    setAvailability(others, "pause");
    skep("up --no-wait").ok();
    Await.within(LIMIT, "the primary has stopped", () -> !containerOn(host, first).equals(old));
    setAvailability(others, "active");
    assertThat(skep("stack wait kv").exit()).isEqualTo(1);

    Project.eventually(
        LIMIT, () -> assertThat(others).extracting(this::address).contains(primaryAddress()));
    assertThat(others).extracting(this::container).isEqualTo(containers);
    skep("rollback --yes").ok();
    write("", "");
    awaitReplicas();
    awaitKeys(1000);
  }

  @Test
  @Order(3)
  void sentinel_fails_over_when_the_primarys_host_dies() {
    var primary = primary();
    var others = MEMBERS.stream().filter(it -> !it.equals(primary)).toList();
    int dead = hostOf(primary);
    living = HOSTS.stream().filter(host -> host != dead).toList();

    swarm.skep().host(dead).kill();

    Project.eventually(
        LIMIT, () -> assertThat(others).extracting(this::address).contains(primaryAddress()));
    var next = others.stream().filter(it -> address(it).equals(primaryAddress())).findFirst();
    assertThat(cli(next.orElseThrow(), "set after failover")).isEqualTo("OK");
    swarm.boot(dead);
    living = HOSTS;
    awaitKeys(1001);
  }

  /// By the manual's way back to an older backup.
  @Test
  @Order(4)
  void a_restore_fills_the_named_member_and_the_others_copy_its_keys() {
    Project.eventually(
        LIMIT, () -> assertThat(swarm.typed("status kv").stdout()).contains("redis: 3 of 3"));
    skep("backup").ok();
    var time = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    cli(primary(), "flushall");
    awaitKeys(0);
    Await.within(LIMIT, "a later second", () -> Instant.now().isAfter(time));

    skep("backup").ok();
    skep("down").ok();
    skep("volume rm --yes kv_r1 kv_r2 kv_r3").ok();
    assertThat(skep("up --restore --restore-at " + time).exit()).isEqualTo(9);
    skep("up --restore --restore-member redis1 --restore-at " + time).ok();

    awaitReplicas();
    awaitKeys(1001);
  }

  private void write(String deploy, String options) {
    var text =
        COMPOSE
            .replace("IMAGE", swarm.skep().image("redis"))
            .replace("DEPLOY", deploy)
            .replace("OPTIONS", "--dir /data --appendonly yes --protected-mode no " + options);
    swarm.sh(1, "cat >/srv/kv/compose.yaml <<'EOF'\n" + text + "EOF").ok();
  }

  private Result skep(String line) {
    var result = swarm.skep().host(1).exec(LIMIT, "sh", "-c", "cd /srv/kv; skep " + line);
    System.out.printf(
        "$ skep %s%n%s%s[exit %d]%n", line, result.stdout(), result.stderr(), result.exit());
    return result;
  }

  private String containerOn(int host, String service) {
    return swarm.sh(host, "docker ps -q -f label=com.docker.swarm.service.name=kv_" + service).ok();
  }

  private int hostOf(String service) {
    var hosts = living.stream().filter(host -> !containerOn(host, service).isEmpty()).toList();
    assertThat(hosts).as("the hosts of %s", service).hasSize(1);
    return hosts.getFirst();
  }

  private String container(String service) {
    return containerOn(hostOf(service), service);
  }

  private String in(String service, String command) {
    int host = hostOf(service);
    return swarm.sh(host, "docker exec %s %s".formatted(containerOn(host, service), command)).ok();
  }

  private String cli(String service, String command) {
    return in(service, "redis-cli " + command);
  }

  private String address(String service) {
    return in(service, "hostname -i");
  }

  /// Asks the Sentinel of a living host.
  private String sentinel(String command) {
    var local =
        Stream.of("sentinel1", "sentinel2", "sentinel3")
            .filter(it -> !containerOn(living.getFirst(), it).isEmpty())
            .toList();
    assertThat(local).isNotEmpty();
    return cli(local.getFirst(), "-p 26379 " + command);
  }

  private String primaryAddress() {
    return sentinel("sentinel get-master-addr-by-name kv").lines().findFirst().orElse("");
  }

  private String primary() {
    var address = primaryAddress();
    var found = MEMBERS.stream().filter(it -> address(it).equals(address)).toList();
    assertThat(found).as("the member at %s", address).hasSize(1);
    return found.getFirst();
  }

  private void setAvailability(List<String> services, String availability) {
    for (var service : services) {
      skep("node update --availability " + availability + " docker-node0" + hostOf(service)).ok();
    }
  }

  /// Waits until the primary and Sentinel know both replicas by their containers' addresses.
  private void awaitReplicas() {
    Project.eventually(
        LIMIT,
        () -> {
          var primary = primary();
          var addresses =
              MEMBERS.stream().filter(it -> !it.equals(primary)).map(this::address).toList();
          var links = cli(primary, "info replication");
          assertThat(addresses)
              .allMatch(it -> links.contains("ip=" + it + ",port=6379,state=online"));
          assertThat(sentinel("sentinel replicas kv").lines()).containsAll(addresses);
        });
  }

  private void awaitKeys(int count) {
    Project.eventually(
        LIMIT,
        () -> assertThat(MEMBERS).extracting(it -> cli(it, "dbsize")).containsOnly("" + count));
  }
}
