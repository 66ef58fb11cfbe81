package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.TIMEOUT;
import static skep.lab.PowerCuts.Step.wrote;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Obeys;
import skep.lab.PowerCuts.Step;

/// The power is cut once for each kind of write: in or right after init, push, `up`, backup,
/// restore, join and leave. The host comes back by itself or the same command repairs it, and
/// nothing that was reported as done is missing.
///
/// The methods run in order. Until the joins host 1 is the whole swarm, so no other node can repair
/// it. The start of a container syncs the whole disk, so a cut after one would show nothing.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class PowerCutTest {
  private static final String STATE = "/var/lib/skep";

  private static final String DATA = DataSwarm.dataOf("data");
  private static final String CHANGE = "cd %s; echo changed | tee a b; sync a b".formatted(DATA);

  /// Pauses the Engine after each sync of its store of networks.
  private static final String SLOW_NETWORK_STORE =
      """
      setsid strace -f -o /run/syncs -e trace=fdatasync -e inject=fdatasync:delay_exit=15s \
        -P /var/lib/docker/network/files/local-kv.db -p $(cat /run/docker.pid) &>/run/strace &
      until grep -q attached /run/strace; do sleep 0.1; done
      """;

  @TempDir static Path home;

  private final Skep skep = DataSwarm.hostsWithSystemd(2, "--cgroup2");
  private final DataSwarm swarm = new DataSwarm(skep);
  private final Host first = skep.host(1);
  private final Host second = skep.host(2);
  private final PowerCuts cuts = new PowerCuts(first, _ -> swarm.awaitReady());

  /// The checksums of the volume's files at its backups.
  private String saved = "";

  @AfterAll
  void scrap() {
    Operator.at(home).disconnect();
    Skep.scrap(skep.lab());
  }

  @Test
  @Order(1)
  void an_interrupted_init_can_be_repeated_and_a_finished_one_stays() {
    var init = on(first, "swarm init --advertise-addr " + first.address());

    becomeMember(first, init);

    swarm.awaitReady();
    assertThat(sh(1, "skep node ls -q").lines()).hasSize(1);
  }

  /// Host 2 stands for the operator's Engine.
  @Test
  @Order(2)
  void a_pushed_image_is_whole() {
    sh(2, "docker pull -q %1$s && docker tag %1$s app:1".formatted(skep.image("large")));
    var push = byOperator("image", "push", "app:1");

    cuts.cutAfter(wrote("/var/lib/docker/image", "*/repositories.json"), push);
    cuts.cutAtEnd(push).ok();

    assertThat(sh(1, "docker run --rm $(docker images -q | head -n 1) md5sum /large"))
        .isEqualTo(sh(2, "docker run --rm app:1 md5sum /large"));
  }

  @Test
  @Order(3)
  void the_files_of_a_project_are_whole() throws IOException {
    var project = Files.createDirectories(home.resolve("shop"));
    for (var name : List.of("site", "work")) {
      Files.writeString(Files.createDirectory(project.resolve(name)).resolve("file"), name + "\n");
    }
    Result.of(
            TIMEOUT, List.of("sh", "-ec", "cd \"$0\"; git init -q; git add .", project.toString()))
        .ok();
    var compose =
        """
        services:
          web:
            image: app:1
            restart: always
            volumes: ["./site:/site:ro", "./work:/work"]
            deploy: {update_config: {monitor: 1ms}}
        """;
    var up =
        byOperator(
            "up", "-f", Files.writeString(project.resolve("compose.yaml"), compose).toString());

    cuts.cutAfter(wrote(STATE, "files/trees/*"), up);
    var repeated = Result.of(Operator.LIMIT, up);
    if (repeated.exit() != 0) {
      // The cut may have hit the creation of the project's network.
      repairNetworks(first, repeated + swarm.typed("why shop_web").stdout());
      Result.of(Operator.LIMIT, up).ok();
    }
    assertThat(inTask("cat /site/file /work/file")).isEqualTo("site\nwork");

    Files.writeString(project.resolve("site/file"), "site 2\n");
    Files.writeString(project.resolve("work/file"), "work 2\n");
    cuts.cutAfter(wrote("/var/lib/docker/volumes", "*/skep-files"), up);
    Result.of(Operator.LIMIT, up).ok();
    assertThat(inTask("cat /site/file /work/file")).isEqualTo("site 2\nwork 2");
    sh(1, "skep down -p shop");
  }

  @Test
  @Order(4)
  void a_backup_in_a_repository_is_whole() {
    DataSwarm.requireProgram("restic");
    sh(
        1,
        "skep service create -d --name app --restart-delay 100ms --mount src=data,dst=/data "
            + skep.image("nginx"));
    swarm.awaitOutput("service ls", "1/1");
    swarm.awaitMarked("data");
    sh(
        1,
        "cd %s; seq 100000 >a; seq 200000 >b; sync a b .; echo hush | skep secret create pw -"
            .formatted(DATA));
    saved = checksums();
    var repository = " --repo /srv/repo --password-secret pw";

    cuts.cutAtEnd(on(first, "volume backup --max-pause 1m data" + repository)).ok();

    sh(1, CHANGE + "; skep volume restore --confirm data data" + repository);
    assertThat(checksums()).isEqualTo(saved);
  }

  @Test
  @Order(5)
  void a_backup_in_a_file_is_whole_and_its_interrupted_restore_goes_on() {
    cuts.cutAtEnd(on(first, "volume backup --max-pause 1m data /root/data.tar")).ok();
    sh(1, CHANGE);

    cuts.cutAfter(
        new Step(
            "the data is replaced", run -> Path.of(run.root() + DATA, "a").toFile().length() > 100),
        on(first, "volume restore --confirm data data /root/data.tar"));

    swarm.awaitOutput("volume inspect -f {{.Move.Phase}} data", "done");
    inTask("true");
    assertThat(checksums()).isEqualTo(saved);
  }

  @Test
  @Order(6)
  void restored_data_is_whole() {
    sh(1, "skep service rm app; " + CHANGE);
    Await.within(TIMEOUT, "the task is gone", () -> sh(1, "docker ps -aq").isEmpty());

    cuts.cutAtEnd(on(first, "volume restore --confirm data data /root/data.tar")).ok();

    assertThat(checksums()).isEqualTo(saved);
  }

  @Test
  @Order(7)
  void a_manager_that_has_joined_votes() {
    becomeMember(second, join("manager"));

    swarm.awaitResponse(1, "/skep/status", "\"Voters\":2", "\"Reachable\":2", "\"Writable\":true");
    swarm.awaitReady();
    assertThat(skep.socket(1).nodes()).hasSize(2);
  }

  @Test
  @Order(8)
  void a_manager_that_has_left_stays_out() {
    new PowerCuts(second, _ -> {}).cutAtEnd(on(second, "swarm leave --force")).ok();

    assertThat(second.root().resolve("var/lib/skep/certificates")).doesNotExist();
    sh(1, "echo x | skep config create writable -; skep node rm --force docker-node02");
  }

  @Test
  @Order(9)
  void a_worker_that_has_joined_comes_back() {
    new PowerCuts(second, _ -> {}).cutAtEnd(join("worker")).ok();

    swarm.awaitResponse(2, "/info", "\"active\"");
    swarm.awaitReady();
    assertThat(skep.socket(1).nodes()).hasSize(2);
  }

  @Obeys("network-half-written")
  @Test
  @Order(10)
  void a_half_written_network_is_avoided_and_its_repair_works() {
    DataSwarm.requireProgram("strace");
    sh(2, "docker network create own; docker volume create kept; sync -f /");
    sh(1, "skep network create -d overlay back");
    var create = "service create --restart-delay 1s --network back %s " + skep.image("nginx");
    sh(2, SLOW_NETWORK_STORE);
    sh(1, "skep " + create.formatted("-d --name bound --constraint node.role==worker"));
    // Two syncs commit the first record, which is the bridge's.
    sh(2, "until [ $(grep -c DELAYED /run/syncs) -ge 2 ]; do sleep 0.1; done");
    second.kill();
    second.start();
    swarm.awaitReady();
    swarm.awaitOutput("service why bound", "sudo mv");

    sh(1, "skep " + create.formatted("--name free --replicas 2 --restart-condition none"));
    assertThat(skep.containers(1, "free")).hasSize(2);
    assertThat(swarm.typed("service why bound").ok()).doesNotContain("skep service logs");
    repairNetworks(second, swarm.typed("doctor").stdout());

    swarm.awaitOutput("service ls -f name=bound", "1/1");
    assertThat(sh(2, "docker network ls --format {{.Name}}; docker volume ls -q").lines())
        .contains("back", "kept")
        .doesNotContain("own");
  }

  private void repairNetworks(Host host, String advice) {
    var command = Pattern.compile("`(sudo systemctl stop [^`]+)`").matcher(advice);
    assertThat(command.find()).as(advice).isTrue();
    var root = host.root();
    host.exec("sh", "-c", command.group(1));
    Await.within(TIMEOUT, "the host shuts down", () -> !Files.exists(root));
    host.start();
    swarm.awaitReady();
  }

  /// Cuts the power in the command, and after its repetition. On a busy machine the first cut may
  /// come after the daemon's last write, which the repetition then reports.
  private static void becomeMember(Host host, List<String> command) {
    var cuts = new PowerCuts(host, _ -> {});
    cuts.cutAfter(wrote(STATE, "data.key"), command);
    var last = cuts.cutAtEnd(command);
    if (last.exit() != 0) {
      assertThat(last.stdout()).contains("already part of a swarm");
    }
  }

  private List<String> join(String role) {
    var token = sh(1, "skep swarm join-token -q " + role);
    return on(second, "swarm join --token %s %s:2377".formatted(token, first.address()));
  }

  private List<String> byOperator(String... words) {
    var environment =
        List.of(
            "SKEP_HOST=ssh://root@" + first.address(),
            "DOCKER_HOST=unix://" + second.root().resolve("run/docker.sock"));
    return Operator.at(home).command(environment, words);
  }

  /// A command of skep that runs on the host.
  private static List<String> on(Host host, String line) {
    return Lab.command(List.of("exec %s skep %s".formatted(host.name(), line).split(" ")));
  }

  private String checksums() {
    return sh(1, "cd %s; cksum *".formatted(DATA));
  }

  /// Waits for the only container of host 1.
  private String inTask(String script) {
    Await.within(TIMEOUT, "a task runs", () -> sh(1, "docker ps -q").lines().count() == 1);
    return sh(1, "docker exec $(docker ps -q) sh -ec '%s'".formatted(script));
  }

  private String sh(int host, String script) {
    return swarm.sh(host, "set -e; " + script).ok();
  }
}
