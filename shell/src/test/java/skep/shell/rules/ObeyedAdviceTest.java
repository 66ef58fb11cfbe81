package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Directories;
import skep.base.testing.Obeys;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.health.ProblemKind;
import skep.shell.Run;
import skep.shell.image.SampleImages;
import skep.spec.DiscoveryRole;

/// Each test causes a problem, types what skep prints, and looks at containers, data and visitors.
final class ObeyedAdviceTest {
  private static final String CREATE = "service create --no-resolve-image --update-monitor 1ms ";
  private static final String GOOD = "command: http 80 200 good";

  @TempDir private Path directory;
  private ObeyedSwarm shop;
  private VirtualSwarm swarm;

  private void start(int workers) throws IOException {
    shop = new ObeyedSwarm(directory, workers);
    swarm = shop.swarm;
  }

  /// A test that has failed has cured nothing, so only other kinds are an error here.
  @AfterEach
  void the_mark_names_the_problem_that_was_cured(TestInfo test) throws IOException {
    if (shop != null) {
      shop.close();
      var mark = test.getTestMethod().orElseThrow().getAnnotation(Obeys.class);
      if (!shop.cured.isEmpty()) {
        assertThat(shop.cured).containsExactly(mark.value());
      }
    }
  }

  private Run ok(String line) {
    var run = shop.skep(line);
    assertThat(run.exit()).as("%s%s", run.out(), run.err()).isZero();
    return run;
  }

  private void web(String keys) throws IOException {
    shop.project.compose(
        "services: {web: {<<: *base, labels: {skep.route.shop.test: 80/http}, %s}}"
            .formatted(keys));
  }

  private void deployGoodRelease() throws IOException {
    start(0);
    web(GOOD);
    ok("up");
  }

  private void assertGoodReleaseServes() {
    assertThat(swarm.container("shop_web").task().spec().containerSpec().args()).endsWith("good");
    assertThat(shop.visit()).isTrue();
    assertThat(shop.problems()).isEmpty();
  }

  /// Deploys a database with one row, whose volume is on this node.
  private void database(String node, int workers) throws IOException {
    InProcessCopier.requirePrograms();
    start(workers);
    ok("volume create --node %s shop_data".formatted(node));
    shop.project.compose(
        "services: {db: {<<: *base, volumes: ['data:/data']}}\nvolumes: {data: {}}");
    ok("up");
    Files.writeString(rows(), "first");
  }

  private Path rows() {
    return swarm.container("shop_db").file("/data/rows");
  }

  private void copyToStandby() {
    ok("volume update --standby 1h shop_data");
    swarm.await(
        "a standby copy", () -> ok("volume inspect --pretty shop_data").out().contains(" old;"));
  }

  private void loseVolume() {
    ok("scale shop_db=0");
    var volumes = swarm.engine(1).volumes();
    swarm.await(
        "no container uses the volume",
        () -> volumes.remove("shop_data").handle((_, refusal) -> refusal == null).join());
    ok("scale -d shop_db=1");
  }

  private void secret(String name, String value) throws IOException {
    ok("secret create %s %s".formatted(name, Files.writeString(directory.resolve(name), value)));
  }

  /// The flags of a backup plan.
  private String plan() throws IOException {
    secret("restic", "secret");
    return " --schedule @yearly --keep last=99 --password-secret restic --repo " + repository();
  }

  private Path repository() {
    return directory.resolve("repo");
  }

  private void failBackup(String command) throws IOException {
    var blocker = Files.createFile(repository());
    shop.skep(command).exits(1);
    Files.delete(blocker);
  }

  private void assertBackupHasRow() throws IOException {
    Files.writeString(rows(), "damaged");
    ok("volume restore shop_data");
    assertThat(rows()).hasContent("first");
  }

  @Obeys("service-failing")
  @Test
  void a_release_that_crashes_is_rolled_back() throws IOException {
    deployGoodRelease();
    web("command: exit 1, deploy: {update_config: {failure_action: continue, monitor: 1ms}}");
    shop.skep("up --timeout 20s");

    assertThat(shop.obey(ProblemKind.SERVICE_FAILING, "doctor"))
        .containsExactly("rollback -p shop");
    assertGoodReleaseServes();
  }

  @Obeys("service-failing")
  @Test
  void a_service_that_is_not_restarted_is_started_again() throws IOException {
    start(0);
    ok(CREATE + "--name once --restart-condition none web");
    swarm.container("once").run("exit 1");

    assertThat(shop.obey(ProblemKind.SERVICE_FAILING, "why once")).hasSize(1);
    assertThat(swarm.running("once")).hasSize(1);
  }

  @Obeys("update-paused")
  @Test
  void a_paused_update_of_a_service_is_rolled_back() throws IOException {
    start(0);
    ok(CREATE + "--name web --replicas 2 --update-monitor 30s --rollback-monitor 1ms web idle");
    var old = swarm.running("web");
    ok("service update -d --env-add BAD=1 web");
    swarm.awaitContainer("web", old).run("exit 1");

    assertThat(shop.obey(ProblemKind.UPDATE_PAUSED, "doctor"))
        .containsExactly("service rollback web");
    assertThat(swarm.running("web")).hasSize(2).allMatch(it -> it.variable("BAD").isEmpty());
  }

  @Obeys("service-pending")
  @Test
  void a_release_that_fits_no_node_is_rolled_back() throws IOException {
    deployGoodRelease();
    web("command: http 80 200 new, deploy: {placement: {constraints: [node.labels.disk==ssd]}}");
    ok("node update --label-add disk=ssd node1");
    ok("up");
    ok("node update --yes --label-rm disk node1");

    assertThat(shop.obey(ProblemKind.SERVICE_PENDING, "doctor"))
        .containsExactly("rollback -p shop");
    assertGoodReleaseServes();
  }

  @Obeys("service-pending")
  @Test
  void the_data_moves_off_a_drained_home() throws IOException {
    database("node1", 1);
    ok("node drain --yes node1");
    shop.await(ProblemKind.SERVICE_PENDING);
    assertThat(shop.skep("why db").out())
        .containsSubsequence("--move-volumes node1", "node activate node1", "--empty");

    assertThat(shop.obey(ProblemKind.SERVICE_PENDING, "status"))
        .containsExactly("node drain --move-volumes node1");

    assertThat(swarm.engine(1).running()).isEmpty();
    assertThat(rows()).hasContent("first");
  }

  @Obeys("service-pending")
  @Test
  void the_only_node_is_not_told_to_move_its_data() throws IOException {
    database("node1", 0);
    ok("node drain --yes node1");

    assertThat(shop.await(ProblemKind.SERVICE_PENDING).fix()).doesNotContain("--move-volumes");
  }

  @Obeys("node-faulty")
  @Test
  void a_node_that_has_kept_going_down_is_activated_after_its_repair() throws IOException {
    start(1);
    for (int outage = 0; outage < 3; outage++) {
      swarm.killHost(2);
      ok("node wait node2 --for down");
      swarm.startDaemon(2);
      ok("node wait node2");
    }

    assertThat(shop.skep("doctor").out()).contains("has gone down 3 times within 10 minutes");
    shop.choose(ProblemKind.NODE_FAULTY, "doctor", "node activate node2");
  }

  @Obeys("deployment-stalled")
  @Test
  void a_deployment_without_progress_is_rolled_back() throws IOException {
    deployGoodRelease();
    web("command: http 80 200 slow, healthcheck: {test: [CMD, never]}");
    var old = swarm.running("shop_web");
    var up = swarm.inBackground(shop.project.line("up"));
    swarm.awaitContainer("shop_web", old).run("unhealthy");

    assertThat(shop.obey(ProblemKind.DEPLOYMENT_STALLED, "doctor"))
        .containsExactly("rollback -p shop");
    up.join().exits(1);
    assertGoodReleaseServes();
  }

  @Obeys("route-failing")
  @Test
  void a_release_that_fails_its_visitors_is_rolled_back() throws IOException {
    deployGoodRelease();
    for (int i = 0; i < 5; i++) {
      assertThat(shop.visit()).isTrue();
      swarm.pass(Duration.ofSeconds(2));
    }
    web("command: 'http 80 %s500 bad'".formatted("200,".repeat(50) + "500,".repeat(200)));
    ok("up");
    swarm.await("visitors get errors", () -> !shop.visit() && !shop.problems().isEmpty());

    assertThat(shop.obey(ProblemKind.ROUTE_FAILING, "doctor", shop::visit))
        .containsExactly("rollback -p shop");
    assertGoodReleaseServes();
  }

  @Obeys("maintenance")
  @Test
  void maintenance_is_ended() throws IOException {
    deployGoodRelease();
    ok("maintenance on");
    assertThat(shop.visit()).isFalse();

    shop.obey(ProblemKind.MAINTENANCE, "doctor");
    assertGoodReleaseServes();
  }

  @Obeys("oom-kill")
  @Test
  void a_service_that_was_killed_gets_more_memory() throws IOException {
    start(0);
    web(GOOD + ", mem_limit: 16M");
    ok("up");
    swarm.engine(1).killForMemory(swarm.container("shop_web"));

    shop.obey(ProblemKind.OOM_KILL, "doctor");
    assertThat(swarm.container("shop_web").task().spec().resources().limits().memoryBytes())
        .isEqualTo(32 << 20);
    assertGoodReleaseServes();
  }

  @Obeys("runs-skipped")
  @Test
  void a_run_that_hangs_is_ended_and_the_schedule_goes_on() throws IOException {
    start(0);
    swarm.passToNext(Duration.ofMinutes(3));
    ok("service create --no-resolve-image --name report --schedule '*/3 * * * *' web");
    var hung = swarm.container("report");

    shop.obey(ProblemKind.RUNS_SKIPPED, "doctor");
    assertThat(swarm.running("report")).doesNotContain(hung);
    swarm.awaitContainer("report", List.of(hung)).run("exit 0");
    assertThat(shop.problems()).isEmpty();
  }

  @Obeys("node-down")
  @Test
  void the_backup_replaces_the_data_of_a_dead_host() throws IOException {
    database("node2", 1);
    secret("key-id", "ann");
    secret("key", "key-of-ann");
    var bucket = plan().replace("--repo ", "--repo s3:s3.test");
    ok("volume backup shop_data --s3-key-id-secret key-id --s3-key-secret key" + bucket);
    ok("volume backup shop_data");
    swarm.killHost(2);

    assertThat(shop.obey(ProblemKind.NODE_DOWN, "doctor"))
        .containsExactly("volume restore --node node1 shop_data");
    assertThat(swarm.engine(1).running().getFirst().file("/data/rows")).hasContent("first");
  }

  @Obeys({"node-down", "volume-diverged"})
  @Test
  void a_standby_copy_is_promoted_and_the_later_writes_are_saved() throws IOException {
    database("node2", 1);
    copyToStandby();
    Files.writeString(rows(), "only on node2");
    swarm.killHost(2);

    assertThat(shop.obey(ProblemKind.NODE_DOWN, "doctor"))
        .containsExactly("volume promote shop_data");
    swarm.startDaemon(2);
    var saved = Path.of("shop_data-node2.tar");
    try {
      shop.obey(ProblemKind.VOLUME_DIVERGED, "doctor");
      assertThat(saved).content().contains("only on node2");
    } finally {
      Files.deleteIfExists(saved);
    }
    assertThat(rows()).hasContent("first");
  }

  /// Puts node2 back to the row "first", after node1 has got a copy of the row "second".
  private void restoreSnapshot() throws IOException {
    database("node2", 1);
    var volumes = swarm.engine(2).volumes();
    copyToStandby();
    var snapshot = Objects.requireNonNull(volumes.list().join().get("shop_data"));
    var file = Files.writeString(rows(), "second");
    var asOf = "volume inspect -f {{.Standby.AsOf}} shop_data";
    var first = ok(asOf).out();
    swarm.pass(Duration.ofHours(1));
    swarm.await("another round", () -> !ok(asOf).out().equals(first));
    swarm.shutDownHost(2);
    Files.writeString(file, "first");
    volumes.mark("shop_data", snapshot.marker().orElseThrow(), snapshot.rounds()).join();
    swarm.startDaemon(2);
    shop.await(ProblemKind.VOLUME_WENT_BACK);
    swarm.pass(Duration.ofSeconds(30));
    assertThat(swarm.engine(2).running()).isEmpty();
  }

  private void assertServedAndKept(String served, String kept) throws IOException {
    swarm.await(
        "a new copy", () -> ok("volume inspect --pretty shop_data").out().contains(" old;"));
    swarm.await("the task runs", () -> ok("service ls").out().contains("1/1"));
    assertThat(rows()).hasContent(served);
    var command =
        Pattern.compile("volume backup --copy \\S+ shop_data ")
            .matcher(ok("volume inspect --pretty shop_data").out());
    assertThat(command.find()).isTrue();
    var saved = directory.resolve("kept.tar");
    ok(command.group() + saved);
    assertThat(saved).content().contains(kept);
    ok("volume prune --yes --diverged shop_data");
    swarm.await("it is deleted", () -> !ok("volume ls").out().contains("diverged"));
  }

  @Obeys("volume-went-back")
  @Test
  void a_restored_host_takes_the_newer_copy() throws IOException {
    restoreSnapshot();
    assertThat(ok("why db").out())
        .containsOnlyOnce("went back in time")
        .containsOnlyOnce("Take the newer copy");
    shop.choose(ProblemKind.VOLUME_WENT_BACK, "status", "volume promote");
    assertServedAndKept("second", "first");
  }

  @Obeys("volume-went-back")
  @Test
  void a_restored_host_goes_on_with_its_own_data() throws IOException {
    restoreSnapshot();
    shop.choose(ProblemKind.VOLUME_WENT_BACK, "doctor", "volume home");
    assertServedAndKept("first", "second");
  }

  @Obeys("volume-unavailable")
  @Test
  void a_standby_copy_replaces_a_deleted_volume() throws IOException {
    database("node1", 1);
    copyToStandby();
    loseVolume();

    shop.chooseFirst(ProblemKind.VOLUME_UNAVAILABLE, "why db");
    assertThat(rows()).hasContent("first");
  }

  @Obeys("service-pending")
  @Test
  void the_backup_replaces_a_deleted_volume() throws IOException {
    database("node1", 0);
    ok("volume backup shop_data" + plan());
    ok("volume backup shop_data");
    loseVolume();

    shop.chooseFirst(ProblemKind.SERVICE_PENDING, "why db");
    assertThat(rows()).hasContent("first");
  }

  @Obeys("volume-copy")
  @Test
  void a_leftover_copy_is_set_aside() throws IOException {
    database("node1", 1);
    swarm.engine(2).data().orElseThrow().create("shop_data", new TreeMap<>());
    shop.await(ProblemKind.VOLUME_COPY);

    var inspection = shop.printed("doctor", "volume inspect");
    assertThat(ok(inspection).out())
        .containsSubsequence("volume backup --copy node2", "volume home");
    shop.choose(ProblemKind.VOLUME_COPY, inspection, "volume home");
    assertThat(rows()).hasContent("first");
    assertThat(swarm.engine(2).volumes().list().join()).hasSize(1);
  }

  @Obeys("backup-failing")
  @Test
  void a_failed_backup_of_a_volume_is_repeated() throws IOException {
    database("node1", 0);
    ok("volume backup shop_data" + plan());
    failBackup("volume backup shop_data");

    shop.obey(ProblemKind.BACKUP_FAILING, "doctor");
    assertBackupHasRow();
  }

  @Obeys("backup-failing")
  @Test
  void a_failed_backup_of_the_swarm_is_repeated() throws IOException {
    InProcessCopier.requirePrograms();
    start(0);
    ok("swarm backup" + plan());
    failBackup("swarm backup");

    assertThat(shop.obey(ProblemKind.BACKUP_FAILING, "doctor")).containsExactly("swarm backup");
    assertThat(repository().resolve("snapshots")).content().hasLineCount(1);
  }

  @Obeys("backup-failing")
  @Test
  void retention_is_resumed_after_the_state_of_the_swarm_has_shrunk() throws IOException {
    InProcessCopier.requirePrograms();
    start(0);
    var noise = new byte[100_000];
    new Random(1).nextBytes(noise);
    secret("large", HexFormat.of().formatHex(noise));
    swarm.passToNext(Duration.ofMinutes(1));
    ok("swarm backup" + plan().replace("@yearly", "'* * * * *'"));
    var snapshots = repository().resolve("snapshots");
    swarm.await("a scheduled backup", () -> Files.exists(snapshots));
    ok("secret rm large");
    swarm.await("retention stops", () -> !shop.problems().isEmpty());

    assertThat(shop.await(ProblemKind.BACKUP_FAILING).fix())
        .endsWith("; then skep swarm backup --resume-retention");
    shop.choose(ProblemKind.BACKUP_FAILING, "doctor", "swarm backup");
    assertThat(Files.readAllLines(snapshots)).hasSizeGreaterThanOrEqualTo(2);
  }

  @Obeys("verification-failed")
  @ParameterizedTest
  @ValueSource(strings = {"doctor", "status"})
  void a_damaged_snapshot_gets_a_successor_that_passes(String look) throws IOException {
    database("node1", 0);
    ok("volume backup shop_data" + plan());
    ok("volume backup shop_data");
    try (var files = Files.list(repository())) {
      files.filter(Files::isDirectory).forEach(Directories::deleteTreeQuietly);
    }
    shop.skep("volume verify shop_data").exits(1);

    shop.obey(ProblemKind.VERIFICATION_FAILED, look);
    assertBackupHasRow();
  }

  @Obeys("retention-stopped")
  @Test
  void retention_is_resumed_after_the_data_was_restored() throws IOException {
    database("node1", 0);
    ok("volume backup shop_data" + plan());
    ok("volume backup shop_data");
    loseVolume();
    swarm.await("the loss is found", () -> !shop.problems().isEmpty());
    ok("volume home --empty shop_data node1");
    shop.await(ProblemKind.RETENTION_STOPPED);
    ok("volume restore shop_data");

    shop.choose(ProblemKind.RETENTION_STOPPED, "doctor", "volume backup");
    assertThat(rows()).hasContent("first");
    assertBackupHasRow();
  }

  @Obeys("image-lost")
  @Test
  void a_lost_image_is_pushed_again() throws IOException {
    start(0);
    var archive = directory.resolve("image.tar");
    SampleImages.write(archive, "layer");
    var script =
        "#!/bin/sh\n[ $1 = save ] && exec cat %s\necho sha256:unknown\n".formatted(archive);
    var docker = Files.writeString(directory.resolve("docker"), script);
    assertThat(docker.toFile().setExecutable(true)).isTrue();
    ok("image push app:1");
    ok(CREATE + "--name app app:1");
    var images = swarm.engine(1).images().orElseThrow();
    for (var image : images.list()) {
      assertThat(images.remove(image.id())).isTrue();
    }
    // The node reports its images now, not after half a minute.
    ok("image prune");

    shop.choose(ProblemKind.IMAGE_LOST, "doctor", "image push");
    assertThat(images.list()).isNotEmpty();
    var old = swarm.container("app");
    old.run("exit 1");
    swarm.awaitContainer("app", List.of(old));
  }

  @Obeys("disk-full")
  @Test
  void a_prune_frees_a_full_disk_of_unused_images_only() throws IOException {
    database("node1", 0);
    var archive = directory.resolve("image.tar");
    SampleImages.write(archive, "old");
    ok("image push --input %s app:1".formatted(archive));
    ok(CREATE + "--name app app:1");
    SampleImages.write(archive, "new");
    ok("image push --input %s app:1".formatted(archive));
    var engine = swarm.engine(1);
    var database = swarm.container("shop_db");
    engine.fillDisk(true);
    var problem = shop.await(ProblemKind.DISK_FULL);
    ok("service rm app");
    swarm.await("only the database runs", () -> engine.running().size() == 1);
    assertThat(engine.images().orElseThrow().list()).hasSize(2);

    ok(shop.printed("doctor", "image prune"));

    // This disk has room for one image.
    engine.fillDisk(engine.images().orElseThrow().list().size() > 1);
    shop.awaitEnd(problem);
    assertThat(swarm.running("shop_db")).containsExactly(database);
    assertThat(rows()).hasContent("first");
    ok(CREATE + "--name app app:1");
  }

  @Obeys("data-left-behind")
  @Test
  void a_restart_brings_a_service_to_the_node_of_its_proxy() throws IOException {
    start(1);
    ok("node update --label-add web=yes node2");
    shop.project.compose(
        """
        services:
          proxy:
            <<: *base
            deploy:
              <<: *deploy
              labels: {%s: watcher}
              placement: {constraints: [node.hostname==node1]}
          web: {<<: *base, deploy: {<<: *deploy, placement: {constraints: [node.labels.web==yes]}}}
        """
            .formatted(DiscoveryRole.LABEL));
    ok("up");
    ok("node update --label-add web=yes node1");

    shop.choose(ProblemKind.DATA_LEFT_BEHIND, "doctor", "restart");
    assertThat(swarm.engine(1).running()).hasSize(2);
  }

  @Obeys("webhook-failing")
  @Test
  void another_webhook_gets_the_notices() throws IOException {
    var received = new AtomicInteger();
    var receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    receiver.createContext(
        "/new",
        exchange -> {
          received.incrementAndGet();
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
    try {
      start(0);
      var server = "http://127.0.0.1:" + receiver.getAddress().getPort();
      shop.skep("swarm update --webhook " + server + "/gone").exits(1);

      shop.choose(ProblemKind.WEBHOOK_FAILING, "doctor", "swarm update", "URL", server + "/new");
      assertThat(received).hasPositiveValue();
    } finally {
      receiver.stop(0);
    }
  }
}
