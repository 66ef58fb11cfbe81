package skep.shell;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.PATH;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.base.testing.Obeys;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.cluster.sim.VirtualSwarm;
import skep.common.watch.SwarmWatch;
import skep.health.problems.SwarmView;
import skep.ingress.ca.WebKey;
import skep.ingress.pem.CaException;
import skep.shell.image.SampleImages;

/// Takes the dashboard's repairs from the offer to a swarm without problems. Each story has a
/// virtual swarm of its own. They run at once, because the dashboard's view is refreshed in real
/// time.
final class RepairEndsTest {
  private static final String CREATE = "service create -d --no-resolve-image --restart-delay 10ms ";
  private static final String DB = CREATE + "--name db --mount src=data,dst=/data db";
  private static final String PLAN = " --schedule @yearly --repo DIR/repo --password-secret restic";

  @TempDir static Path root;

  private interface Story {
    void tell(Repaired swarm) throws Exception;
  }

  @BeforeAll
  static void requirePrograms() {
    InProcessCopier.requirePrograms();
  }

  @Obeys("certificate-failing")
  @TestFactory
  Stream<DynamicTest> the_offered_steps_end_the_problem() {
    return Stream.of(
        begin("diverged data", RepairEndsTest::divergedData, "worker"),
        begin(
            "diverged data of a dead home",
            RepairEndsTest::divergedWhileHomeIsDown,
            "worker",
            "worker"),
        begin("the list of old copies", RepairEndsTest::oldCopies, "worker"),
        begin("copies and a full disk", RepairEndsTest::copiesAndDisk, "worker"),
        begin("services and a certificate", RepairEndsTest::servicesAndCertificate),
        begin("a failed backup and verification", RepairEndsTest::failedBackup),
        begin("a lost volume and retention", RepairEndsTest::lostData),
        begin("the swarm's backup and a lost image", RepairEndsTest::swarmBackupAndImage));
  }

  private static DynamicTest begin(String title, Story story, String... roles) {
    var told =
        new FutureTask<>(() -> {
          try (var swarm = new Repaired(roles)) {
            story.tell(swarm);
            swarm.awaitScreen("HEALTHY");
            return title;
          }
        });
    Thread.ofPlatform().daemon().start(told);
    return dynamicTest(title, told::get);
  }

  private static void servicesAndCertificate(Repaired it) throws IOException, CaException {
    it.skep(CREATE + "--name once --restart-condition none web");
    it.running("once").run("exit 1");
    it.repair("start it again", "y");
    it.awaitScreen("HEALTHY");
    it.running("once");

    it.skep(CREATE + "--name job --mode replicated-job --restart-condition none web");
    it.swarm.container("job").run("exit 1");
    it.repair("run the job again", "y");
    it.swarm.container("job").run("exit 0");
    it.skep("service wait job");
    it.awaitScreen("HEALTHY");

    it.skep(CREATE + "--name hungry --limit-memory 16M --update-monitor 10ms web");
    it.swarm.engine(1).killForMemory(it.running("hungry"));
    it.repair("double the memory limit of hungry", "y");
    it.awaitScreen("HEALTHY");
    assertThat(it.running("hungry").task().spec().resources().limits().memoryBytes())
        .isEqualTo(32 << 20);

    it.skep("certificate add shop.lan " + it.certificate(Duration.ofDays(88)));
    it.repair("add a new certificate", it.certificate(Duration.ZERO) + "\n");
  }

  private static void failedBackup(Repaired it) throws IOException {
    it.skep(DB);
    Files.writeString(it.running("db").file("/data/rows"), "5000");
    it.skep("volume backup data" + PLAN);
    it.failWhileRepositoryIsBlocked("volume backup data");
    it.repair("remove the cause, then back up now", "y");
    it.awaitScreen("HEALTHY");

    try (var files = Files.list(it.directory.resolve("repo"))) {
      files.filter(Files::isDirectory).forEach(Directories::deleteTreeQuietly);
    }
    it.swarm.skep("volume verify data").exits(1);
    it.repair("remove the cause, then back up now and verify", "y");
  }

  private static void lostData(Repaired it) throws IOException {
    it.skep(DB);
    Files.writeString(it.running("db").file("/data/rows"), "5000");
    it.skep("volume backup data --keep last=5" + PLAN);
    it.skep("volume backup data");
    loseData(it);
    it.repair("restore data on node1", "", "data");
    assertThat(it.running("db").file("/data/rows")).hasContent("5000");

    loseData(it);
    it.awaitScreen("MISSING");
    it.skep("volume home --empty --confirm data data node1");
    it.repair("resume retention", "y");
  }

  private static void loseData(Repaired it) {
    it.skep("scale db=0");
    it.swarm.engine(1).volumes().remove("data").join();
    it.skep("scale -d db=1");
  }

  private static void swarmBackupAndImage(Repaired it) throws IOException {
    it.skep("swarm backup" + PLAN);
    it.failWhileRepositoryIsBlocked("swarm backup");
    it.repair("remove the cause, then back up now", "y");
    it.awaitScreen("HEALTHY");

    it.push("app:1");
    it.skep(CREATE + "--name app app:1");
    it.running("app");
    var images = it.swarm.engine(1).images().orElseThrow();
    for (var image : images.list()) {
      assertThat(images.remove(image.id())).isTrue();
    }
    // The node reports its images now, not after half a minute.
    it.skep("image prune");
    it.repair("push app:1", "y");
    assertThat(images.list()).isNotEmpty();
  }

  private static void copiesAndDisk(Repaired it) throws IOException {
    it.skep("volume create --node node1 data");
    it.skep(DB);
    Files.writeString(it.running("db").file("/data/rows"), "5000");
    it.skep("node drain node1");
    it.repair("activate node1", "y");
    it.awaitScreen("HEALTHY");

    var engine = it.swarm.engine(2);
    engine.data().orElseThrow().create("data", new TreeMap<>());
    assertThat(it.repair("use the copy of data on node1", "y")).contains("choose how to continue");
    it.awaitScreen("HEALTHY");

    engine.fillDisk(true);
    it.repair("remove unused images", "y");
    it.repair("delete the redundant copies of volumes", "");
    assertThat(engine.volumes().list().join()).as("it may have writes of its own").isNotEmpty();
    it.skep("volume prune --yes data --copy node2");
    assertThat(engine.volumes().list().join()).isEmpty();
    engine.fillDisk(false);
    assertThat(it.running("db").file("/data/rows")).hasContent("5000");

    engine.data().orElseThrow().create("data", new TreeMap<>());
    it.repair("use the leftover copy of data on node2", "y", "data");
    assertThat(it.skep("volume ls --format {{.Home}}")).contains("node2");
  }

  private static void oldCopies(Repaired it) throws IOException {
    it.skep("volume create --node node1 files");
    it.skep(CREATE + "--name db --mount src=files,dst=/data db");
    Files.writeString(it.running("db").file("/data/rows"), "before the move");
    it.skep("volume mv files node2");
    Files.writeString(it.running("db").file("/data/rows"), "after the move");

    var saved = Path.of("files-node1.tar");
    try {
      it.actOnOldCopy("files +node1 +set-aside", "sy");
      assertThat(saved).content().contains("before the move");
    } finally {
      Files.deleteIfExists(saved);
    }
    it.actOnOldCopy("files +node1 +set-aside", "uy", "files");
    it.swarm.await(
        "db runs on node1",
        () -> it.skep("service ps db -f desired-state=running").contains("node1"));
    assertThat(it.running("db").file("/data/rows")).hasContent("before the move");
    it.actOnOldCopy("files +node2 +set-aside", "ry", "delete");
    assertThat(it.swarm.engine(2).volumes().list().join()).isEmpty();
  }

  private static void divergedData(Repaired it) throws IOException {
    it.skep("volume create --node node2 data");
    it.skep(DB);
    var rows = it.running("db").file("/data/rows");
    Files.writeString(rows, "copied");
    it.skep("volume update --standby 1h data");
    it.swarm.await(
        "a standby copy", () -> it.skep("volume inspect --pretty data").contains(" old;"));
    Files.writeString(rows, "only on node2");

    it.swarm.killHost(2);
    it.repair("promote the standby copy of data", "", "data");
    it.swarm.await(
        "no promise that nothing is lost",
        () -> it.operator().dash.type("i").screen().contains("Its volumes continue elsewhere"));
    it.swarm.startDaemon(2);
    var saved = Path.of("data-node2.tar");
    try {
      assertThat(it.repair("save the diverged data", "y", "delete"))
          .contains("use the diverged copy of data on node2");
      assertThat(saved).content().contains("only on node2");
    } finally {
      Files.deleteIfExists(saved);
    }
    assertThat(it.running("db").file("/data/rows")).hasContent("copied");
  }

  /// A restore leaves two diverged copies: one on the dead home, and the standby copy. While the
  /// home is down, the repair can save only the standby copy, and must keep the home's copy.
  private static void divergedWhileHomeIsDown(Repaired it) throws IOException {
    it.skep("volume create --node node2 orders");
    it.skep(CREATE + "--name db --mount src=orders,dst=/data db");
    var rows = it.running("db").file("/data/rows");
    Files.writeString(rows, "backed up");
    it.skep("volume backup orders DIR/orders.tar");
    Files.writeString(rows, "in the standby copy");
    it.skep("volume update --standby 1h orders");
    it.swarm.await(
        "a standby copy", () -> it.skep("volume inspect --pretty orders").contains(" old;"));
    Files.writeString(rows, "only on node2");
    it.swarm.killHost(2);
    it.awaitScreen("fallback: promote the standby copy of orders");
    it.skep("volume restore --confirm orders --node node1 orders DIR/orders.tar");

    try {
      assertThat(it.repair("save the diverged data", "y", "delete")).doesNotContain("--copy node2");
      assertThat(savedOrders()).singleElement(PATH).content().contains("in the standby copy");
      it.swarm.await(
          "the dashboard no longer offers the deleted copy",
          () -> !it.operator().dash.screen().contains("has diverged"));
      it.swarm.startDaemon(2);
      it.repair("save the diverged data", "y", "delete");
      assertThat(Path.of("orders-node2.tar")).content().contains("only on node2");
    } finally {
      for (var file : savedOrders()) {
        Files.delete(file);
      }
    }
    assertThat(it.running("db").file("/data/rows")).hasContent("backed up");
  }

  private static List<Path> savedOrders() throws IOException {
    try (var files = Files.list(Path.of(""))) {
      return files.filter(file -> file.toString().matches("orders-.*\\.tar")).toList();
    }
  }

  /// A swarm with a dashboard.
  private static final class Repaired implements AutoCloseable {
    private static final Duration REFRESH = Duration.ofMillis(200);

    final Path directory = Files.createTempDirectory(root, "story");
    final VirtualSwarm swarm;

    private final AtomicReference<SwarmView> view = new AtomicReference<>(SwarmView.UNKNOWN);
    private final SwarmWatch watch;

    Repaired(String... roles) throws IOException {
      swarm = new VirtualSwarm(roles);
      watch = SwarmWatch.of(swarm.client(1), false, view::set);
      watch.start();
      skep("secret create restic " + Files.writeString(directory.resolve("password"), "secret"));
    }

    String skep(String line) {
      var client = swarm.client(1);
      return swarm.skep(client, line.replace("DIR", directory.toString())).exits(0).out();
    }

    ScriptedContainer running(String service) {
      swarm.await(
          service + " runs",
          () -> skep("service ls --format {{.Replicas}} -f name=" + service).startsWith("1/1"));
      return swarm.container(service);
    }

    void failWhileRepositoryIsBlocked(String backup) throws IOException {
      var blocker = Files.createFile(directory.resolve("repo"));
      swarm.skep(backup).exits(1);
      Files.delete(blocker);
    }

    /// Returns the files of a certificate that lasts 90 days.
    String certificate(Duration age) throws IOException, CaException {
      var keys = new WebKey(new SecureRandom());
      var issued = swarm.now().minus(age);
      var certificate = keys.issue(keys.createCa("test", issued), "shop.lan", issued);
      return Files.writeString(directory.resolve("chain.pem"), certificate.chainPem())
          + " "
          + Files.writeString(directory.resolve("key.pem"), certificate.keyPem());
    }

    /// Afterwards the stand-in for `docker` has the image too.
    void push(String image) throws IOException {
      SampleImages.write(directory.resolve("image.tar"), "layer");
      var script = "#!/bin/sh\n[ $1 = save ] && exec cat ${0%/*}/image.tar\necho sha256:unknown\n";
      var docker = Files.writeString(directory.resolve("docker"), script);
      assertThat(docker.toFile().setExecutable(true)).isTrue();
      skep("image push --input DIR/image.tar " + image);
    }

    DashOperator operator() {
      watch.refresh();
      LockSupport.parkNanos(REFRESH.toNanos());
      var environment = Map.of("HOME", directory.toString(), "PATH", directory + ":/usr/bin:/bin");
      var operator = new DashOperator(swarm, view::get, environment);
      operator.refresh();
      return operator;
    }

    /// Waits until one of the first two problems offers the step, and takes it.
    ///
    /// @param keys those after the step's number
    /// @return the screens up to the last question
    String repair(String title, String keys, String... answers) {
      var step = Pattern.compile("(\\d)  " + title).matcher("");
      var last = new AtomicReference<DashOperator>();
      var cursors = new ArrayList<>(List.of("", "j"));
      swarm.await(
          () -> title + " in\n" + requireNonNull(last.get()).dash.screen(),
          () -> {
            var operator = operator();
            last.set(operator);
            cursors.add(cursors.removeFirst());
            return step.reset(operator.dash.type(cursors.getFirst() + "i").screen()).find();
          });
      var operator = requireNonNull(last.get());
      var shown = operator.dash.screen() + operator.press(step.group(1) + keys, answers);
      assertThat(operator.dash.screen()).contains("done").doesNotContain("FAILED: exit");
      assertThat(shown + operator.dash.screen()).doesNotContain("null", "Skep ");
      return shown;
    }

    /// Waits until `:old` has the row, and presses the keys in its menu.
    void actOnOldCopy(String row, String keys, String... answers) {
      swarm.await(
          row, () -> Pattern.compile(row).matcher(operator().dash.type(":old\n").screen()).find());
      var operator = operator();
      operator.press(":old\na" + keys, answers);
      assertThat(operator.dash.screen()).contains("done").doesNotContain("FAILED: exit");
    }

    void awaitScreen(String text) {
      swarm.await(
          () -> text + " in\n" + operator().dash.screen(),
          () -> operator().dash.screen().contains(text));
    }

    @Override
    public void close() throws IOException {
      watch.close();
      swarm.close();
    }
  }
}
