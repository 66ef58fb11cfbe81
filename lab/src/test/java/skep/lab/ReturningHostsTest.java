package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.TIMEOUT;
import static skep.lab.DataSwarm.node;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Hosts that come back, or that were never gone, cost PostgreSQL no row. The swarm has three
/// managers, and the database begins on host 3 with a standby copy.
@Tag("slow")
@OrderedSteps
final class ReturningHostsTest {
  private static final String VOLUME = "shop_data";

  private final Skep skep = DataSwarm.hostsWithSystemd(3, "--cgroup2");
  private final DataSwarm swarm = new DataSwarm(skep);

  @BeforeAll
  void start_the_database() {
    skep.form("manager", "manager");
    swarm.typed("volume create --node %s %s".formatted(node(3), VOLUME)).ok();
    createDatabase(1, "db", VOLUME, 5432);
    awaitSql(1, 5432, "create table if not exists rows (name text primary key)");
    swarm.awaitMarked(VOLUME);
    swarm.typed("volume update --standby 10s --max-pause 1m " + VOLUME).ok();
    awaitCopy();
  }

  @AfterAll
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  @Order(1)
  void a_broken_link_is_called_one_and_replaces_no_majority() {
    swarm.awaitLeadOfFirst();
    var container = skep.containers(3, "db");
    skep.host(1).deafen(List.of(skep.host(3)));
    skep.host(3).deafen(List.of(skep.host(1)));
    await(1, "node ls", "Down");
    write(2, "beside the broken link");

    var transfer = "swarm transfer-leader " + node(2);
    for (int host = 1; host <= 3; host++) {
      for (var command : List.of("swarm status", "doctor")) {
        assertThat(await(host, command, transfer))
            .doesNotContain("swarm recover", "force-new-cluster", "volume promote", "can lose 1");
      }
    }
    await(3, "network create late", "has reached no leader");
    for (var command : List.of("recover --yes", "init --force-new-cluster")) {
      var refused = swarm.sh(3, "skep swarm " + command);
      assertThat(refused.exit()).isNotZero();
      assertThat(refused.stderr()).contains("majority");
    }

    swarm.typed(transfer).ok();
    swarm.awaitReady();
    swarm.sh(3, "echo x | skep config create after-the-transfer -").ok();
    await(2, "swarm status", "can lose 0");
    skep.host(1).heal();
    skep.host(3).heal();
    await(1, "swarm status", "HEALTHY", "can lose 1");
    assertThat(skep.containers(3, "db")).isEqualTo(container);
  }

  /// Follows the runbook. The leader stays, because a new term would repair the log anyway.
  @Test
  @Order(2)
  void a_host_from_a_snapshot_catches_up_and_overwrites_no_newer_copy() {
    swarm.awaitLeadOfFirst();
    skep.host(3).saveDisks();
    write(1, "after the snapshot");
    awaitCopy();
    skep.host(3).restoreDisks();
    skep.host(3).start();

    var steps = ManualBlock.under("runbooks.md", "A host was restored from a snapshot");
    var promote = steps.get(1).text().strip();
    await(1, "doctor", promote, steps.get(2).text().strip().replace("n2", node(3)));
    assertThat(skep.containers(3, "db")).isEmpty();
    await(1, "swarm status", "HEALTHY", "can lose 1");
    skep.host(2).cut();
    swarm.sh(1, "echo x | skep config create with-the-restored-vote -").ok();
    skep.host(2).heal();
    swarm.awaitReady();

    swarm.sh(1, promote + " --confirm " + VOLUME).ok();
    assertThat(rows(1, 5432)).contains("after the snapshot");
    await(1, "volume ls", node(3) + " (diverged)");
    swarm.sh(1, steps.get(3).text().strip() + " --force").ok();
    awaitCopy();
  }

  @Test
  @Order(3)
  void the_old_side_of_a_wrong_recovery_stops_and_keeps_its_rows() {
    int alone = number(swarm.inspect(VOLUME, "{{.Standby.Node}}"));
    var others = IntStream.rangeClosed(1, 3).filter(it -> it != alone).boxed().toList();
    int home =
        others.stream()
            .filter(it -> !skep.containers(it, "db").isEmpty())
            .findFirst()
            .orElseThrow();
    skep.host(alone).cut();
    await(alone, "swarm status", "NO QUORUM");
    swarm.sh(alone, "skep swarm recover --yes").ok();
    others.forEach(host -> swarm.sh(alone, "skep node rm --force " + node(host)).ok());
    swarm.sh(alone, "skep volume promote %1$s --confirm %1$s".formatted(VOLUME)).ok();
    write(alone, "on the new side");
    write(home, "on the old side");

    skep.host(alone).heal();
    Await.within(TIMEOUT, "the second database stops", () -> skep.containers(home, "db").isEmpty());
    for (int host : others) {
      await(host, "info", "inactive");
      assertThat(swarm.sh(host, "echo x | skep config create late -").exit()).isNotZero();
    }
    assertThat(rows(alone, 5432)).contains("on the new side").doesNotContain("on the old side");
    await(alone, "changes", "recover");
    var save = "skep volume backup --copy %1$s %2$s %2$s-%1$s.tar".formatted(node(home), VOLUME);
    var forget = "skep node forget " + node(home);
    await(alone, "doctor", "writes that this swarm lacks", save, forget);

    swarm.sh(home, swarm.sh(alone, "skep swarm join-token worker | grep -e --token").ok()).ok();
    await(alone, "volume ls", node(home) + " (");
    swarm
        .sh(
            alone,
            "cd /root && %s && %s && skep volume restore --node %s --from %s old *.tar"
                .formatted(save, forget, node(alone), VOLUME))
        .ok();
    createDatabase(alone, "old", "old", 5433);
    assertThat(rows(alone, 5433)).contains("on the old side");
  }

  private void createDatabase(int host, String name, String volume, int port) {
    swarm
        .sh(
            host,
            "skep service create -d --name %s --restart-delay 1s --mount src=%s,dst=%s -p %d:5432 --label skep.public-ports=5432 %s"
                .formatted(name, volume, PostgresService.DATA, port, skep.image("postgres")))
        .ok();
  }

  private static int number(String node) {
    return Integer.parseInt(node.replace("docker-node", ""));
  }

  private void write(int host, String row) {
    awaitSql(host, 5432, "insert into rows values ('%s') on conflict do nothing".formatted(row));
  }

  private List<String> rows(int host, int port) {
    return awaitSql(host, port, "select name from rows").lines().toList();
  }

  /// Goes through the published port of this host.
  private String awaitSql(int host, int port, String statement) {
    var psql =
        "timeout 10 psql -XAt -U postgres -h %s -p %d -c \"%s\""
            .formatted(skep.host(host).address(), port, statement);
    return swarm.sh(host, "until %s; do sleep 1; done".formatted(psql)).ok();
  }

  /// Waits until the standby copy has all that was written so far.
  private void awaitCopy() {
    swarm.awaitStandbyCopy(VOLUME, Instant.now());
  }

  /// Repeats a command on a host until it prints all these texts, and returns that output.
  private String await(int host, String line, String... texts) {
    var output = new AtomicReference<>("");
    try {
      Await.within(
          TIMEOUT,
          "%s on h%d says %s".formatted(line, host, List.of(texts)),
          () -> {
            output.set(swarm.sh(host, "skep %s 2>&1".formatted(line)).stdout());
            return Stream.of(texts).allMatch(output.toString()::contains);
          });
    } finally {
      System.out.printf("h%d$ skep %s%n%s%n", host, line, output);
    }
    return output.toString();
  }
}
