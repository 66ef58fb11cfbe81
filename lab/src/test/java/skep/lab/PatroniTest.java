package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/// `examples/patroni` on three hosts, under a client that records each acknowledged entry. The
/// fourth host has the backups, and replaces the one that dies. Each step prints its longest pauses
/// of writes. The image is made from the packages and files of the example's Dockerfiles.
@Tag("slow")
@Tag("long")
@OrderedSteps
final class PatroniTest {
  private static final Duration LIMIT = Duration.ofMinutes(15);
  private static final String CONTAINERS =
      "docker ps -q --no-trunc -f label=com.docker.swarm.service.name=ledger_";

  private static final String LOGS =
      """
      hostname; uptime; docker ps -a
      for id in $(docker ps -aq); do
        docker inspect -f '== {{.Name}} {{with .State.Health}}{{.Status}} {{range .Log}}{{.Output}}{{end}}{{end}}' $id
        docker logs -t --tail 40 $id 2>&1 | cut -c 1-260
      done
      """;

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(4);

  @AutoClose("disconnect")
  private Operator ann;

  @AutoClose private LedgerWriter writer;

  private final List<Integer> living = new ArrayList<>(List.of(1, 2, 3));
  private Path home;
  private Path file;
  private String compose;
  private int dead;

  @BeforeAll
  void prepare(@TempDir Path directory) throws IOException {
    home = directory;
    ann = Operator.at(Files.createDirectory(home.resolve("first")));
    Result.of(LIMIT, List.of("./application-images", "fetch", "patroni")).ok();
    Result.of(LIMIT, List.of("./application-images", "push", hosts.lab().registry(), "patroni"))
        .ok();
    var project = Files.createDirectory(home.resolve("ledger"));
    var server = hosts.host(4).address();
    var key =
        "ssh-keygen -q -N '' -t ed25519 -f /root/key; cat /root/key.pub >>/root/.ssh/authorized_keys; sync -f /; cat /root/key";
    Files.writeString(project.resolve("key"), hosts.sh(4, key) + "\n");
    Files.writeString(
        project.resolve("known"), hosts.sh(4, "ssh-keyscan -t ed25519 " + server) + "\n");
    Files.writeString(project.resolve("password"), "secret");
    var backups =
        """
        secrets:
          key: {file: key}
          known: {file: known}
          password: {file: password}
        x-skep-backup:
          repo: sftp:root@%s:/var/tmp/backups
          ssh-key-secret: key
          known-hosts-secret: known
          password-secret: password
          schedule: "0 0 29 2 *"
          max-pause: 15s
        """
            .formatted(server);
    compose =
        Files.readString(Path.of("../examples/patroni/compose.yaml"))
            .replaceAll("build: \\S+", "image: " + hosts.lab().registry() + "/apps/patroni")
            .replace("x-skep-backup:\n", backups);
    file = Files.writeString(project.resolve("compose.yaml"), compose);
    writer = new LedgerWriter(hosts.lab().hosts());
  }

  @Test
  @Order(1)
  void the_example_starts_with_one_member_of_each_cluster_on_each_host() throws Throwable {
    step(
        "first up",
        () -> {
          bootstrap();
          up("").ok();
          awaitHealthy();
          assertThat(living).allMatch(host -> members(host).size() == 2);
        });
  }

  @Test
  @Order(2)
  void writes_return_after_a_power_cut_of_the_primarys_host() throws Throwable {
    var isPrimary =
        "docker exec $(%spg) curl -fs http://127.0.0.1:8008/primary".formatted(CONTAINERS);
    step(
        "power cut",
        () -> {
          dead =
              living.stream()
                  .filter(it -> hosts.host(it).exec("sh", "-c", isPrimary).exit() == 0)
                  .findFirst()
                  .orElseThrow();
          living.remove(Integer.valueOf(dead));
          hosts.host(dead).kill();
        });
  }

  @Test
  @Order(3)
  void an_update_and_a_drain_leave_the_other_members_running() throws Throwable {
    step(
        "up and drain with a dead host",
        () -> {
          Project.eventually(() ->
              assertThat(status())
                  .contains("etcd: 2 of 3", "pg: 2 of 3", "bootstrap replace")
                  .doesNotContain("volume promote", "volume restore"));
          var before = members();
          changeAllMembers();
          var up = up(" --timeout 20s");
          var drain = skep("node drain --wait --deadline 20s " + name(living.getFirst()));
          assertThat(List.of(up, drain))
              .allMatch(run -> run.exit() == 5)
              .allSatisfy(run ->
                  assertThat(run.stderr())
                      .contains(name(dead) + ", which is down", "--ignore-clusters"));
          skep("node activate " + name(living.getFirst())).ok();
          Files.writeString(file, compose);
          up(" --no-wait").ok();
          assertThat(members()).isEqualTo(before);
        });
  }

  @Test
  @Order(4)
  void the_members_start_empty_on_the_host_that_replaces_the_dead_one() throws Throwable {
    step(
        "replacement",
        () -> {
          skep("bootstrap replace --yes %s %s".formatted(name(dead), hosts.login(4))).ok();
          living.add(4);
          awaitHealthy();
        });
  }

  @Test
  @Order(5)
  void all_members_are_updated() throws Throwable {
    step(
        "update",
        () -> {
          var before = members();
          changeAllMembers();
          up("").ok();
          assertThat(members()).hasSize(6).doesNotContainAnyElementsOf(before);
        });
  }

  @Test
  @Order(6)
  void all_hosts_are_rebooted_and_the_members_keep_their_addresses() throws Throwable {
    var before = addresses();
    step(
        "reboot",
        () -> {
          var isOver = new AtomicBoolean();
          try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
              living.forEach(
                  it -> threads.execute(() -> hosts.host(it).startAtReboot(isOver::get)));
              skep("bootstrap reboot --yes --timeout 4m").ok();
            } finally {
              isOver.set(true);
            }
          }
        });
    assertThat(addresses()).isEqualTo(before);
  }

  @Test
  @Order(7)
  void writes_return_after_a_power_cut_of_all_hosts() throws Throwable {
    step(
        "power cut of all hosts",
        () -> {
          onAllAtOnce(Host::kill);
          onAllAtOnce(Host::start);
          writer.awaitWrites();
          awaitHealthy();
        });
  }

  private void onAllAtOnce(Consumer<Host> action) {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      living.stream()
          .map(it -> CompletableFuture.runAsync(() -> action.accept(hosts.host(it)), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  @Test
  @Order(8)
  void a_new_swarm_continues_from_the_backup_of_one_member() throws Throwable {
    var saved = writer.acknowledged();
    step("backup", () -> skep("backup -p ledger").ok());
    explained(() -> {
      skep("bootstrap reset --confirm skep").ok();
      ann.disconnect();
      living.forEach(it ->
          hosts.sh(
              it,
              "docker ps -aq | xargs -r docker rm -f; docker volume ls -q | xargs -r docker volume rm"));
      ann = Operator.at(Files.createDirectory(home.resolve("second")));
      bootstrap();
      var start = Instant.now();
      assertThat(up(" --restore").ok())
          .containsOnlyOnce("restoring ")
          .contains("restoring ledger_pg-");
      awaitHealthy();
      writer.awaitWrites();
      System.out.printf(
          "MEASURED restore: up and all members healthy after %d s%n",
          Duration.between(start, Instant.now()).toSeconds());

      assertThat(writer.stored()).containsAll(saved);
      var count =
          "docker exec $(%spg) psql -XAt -U postgres -c 'select count(*) from entries'"
              .formatted(CONTAINERS);
      assertThat(living).allMatch(it -> Integer.parseInt(hosts.sh(it, count)) > saved.size());
    });
  }

  /// Runs a step, after which writes must succeed, and no acknowledged entry may be missing.
  private void step(String name, Executable action) throws Throwable {
    explained(() -> {
      var start = Instant.now();
      action.execute();
      writer.awaitWrites();
      var acknowledged = writer.acknowledged();
      System.out.printf(
          "MEASURED %s: took %d s, longest pauses %s, %d entries so far, load %s%n",
          name,
          Duration.between(start, Instant.now()).toSeconds(),
          writer.pausesSince(start).stream()
              .limit(4)
              .map(it -> "%.1f s".formatted(it.toMillis() / 1000.0))
              .toList(),
          acknowledged.size(),
          Files.readString(Path.of("/proc/loadavg")).strip());
      assertThat(new HashSet<>(writer.stored())).containsAll(acknowledged);
    });
  }

  private void explained(Executable action) throws Throwable {
    try {
      action.execute();
    } catch (AssertionError | RuntimeException e) {
      living.forEach(it -> System.out.println(hosts.host(it).exec("sh", "-c", LOGS).stdout()));
      List.of("status ledger", "stack ps --no-trunc ledger", "volume ls", "changes")
          .forEach(this::skep);
      throw e;
    }
  }

  private Result skep(String line) {
    var began = Instant.now();
    var result = Result.of(LIMIT, ann.command(line.split(" ")));
    System.out.printf(
        "%s $ skep %s%n%s%s[exit %d after %d s]%n",
        began,
        line,
        result.stdout(),
        result.stderr(),
        result.exit(),
        Duration.between(began, Instant.now()).toSeconds());
    return result;
  }

  private void bootstrap() {
    var logins = living.stream().map(hosts::login).collect(Collectors.joining(" "));
    skep("bootstrap apply --yes " + logins).ok();
  }

  private Result up(String flags) {
    return skep("up -f " + file + flags);
  }

  private void changeAllMembers() throws IOException {
    Files.writeString(file, compose.replace("stop_grace_period: 30s", "stop_grace_period: 31s"));
  }

  private String status() {
    var status = ann.type("status ledger").stdout().replaceAll("\\s+", " ");
    LockSupport.parkNanos(Duration.ofSeconds(2).toNanos());
    return status;
  }

  private void awaitHealthy() {
    Project.eventually(
        Duration.ofMinutes(4), () -> assertThat(status()).contains("etcd: 3 of 3", "pg: 3 of 3"));
  }

  private List<String> members(int host) {
    return hosts.sh(host, "%1$setcd; %1$spg".formatted(CONTAINERS)).lines().toList();
  }

  private List<String> members() {
    return living.stream().flatMap(host -> members(host).stream()).toList();
  }

  private List<String> addresses() {
    var format = "docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}' ";
    return living.stream()
        .map(host -> hosts.sh(host, format + String.join(" ", members(host))))
        .toList();
  }

  private static String name(int host) {
    return "docker-node0" + host;
  }
}
