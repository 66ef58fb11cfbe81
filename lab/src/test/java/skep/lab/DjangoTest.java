package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static skep.lab.DjangoLaptop.LIMIT;
import static skep.lab.WebApplicationPageTest.LAPTOP_SECTION;
import static skep.lab.WebApplicationPageTest.PAGE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Deploys `examples/django` with the packaged program and its defaults to two hosts that resemble
/// rented servers, with a certificate from pebble. The first step follows all code blocks of the
/// example's page in the manual. The later steps check that good releases break no page load of
/// [PageVisitors], and that bad releases fail and say why. The third host is the laptop's Engine,
/// which has a base image with Debian's Django.
@Tag("slow")
@OrderedSteps
@SuppressWarnings("NullAway.Init") // set before the first step
final class DjangoTest {
  /// A release that crashes must not use up the two minutes that a URL has for its first response.
  private static final Duration CRASH_LIMIT = Duration.ofSeconds(90);

  private static final String UPLOAD = "An upload that outlives every release.\n".repeat(10_000);
  private static final String WRONG_HOSTS = "skep env set ALLOWED_HOSTS=www.example.com";
  private static final String RIGHT_HOSTS = "skep env set ALLOWED_HOSTS=" + Browser.SITE;

  /// A job that runs until the test lets it end. It reports through files in the media volume.
  private static final String HELD_JOB =
      """

      import pathlib, time

      @shared_task
      def hold(name):
          pathlib.Path(f"media/{name}.began").touch()
          while not pathlib.Path(f"media/{name}.may-end").exists():
              time.sleep(0.1)
          pathlib.Path(f"media/{name}.ended").touch()
      """;

  @AutoClose
  private final BareHosts hosts = BareHosts.many(3, "--rough", "--containerd-store", "h1,h2,h3");

  private final Project project = new Project(hosts.lab(), "notes");

  private final List<String> followed = new ArrayList<>();

  @AutoClose("disconnect")
  private Operator operator;

  private Browser browser;
  private Path media;
  private DjangoLaptop laptop;
  private String checksum;
  private int lastVersion = 1;

  @BeforeAll
  void prepare(@TempDir Path home) throws IOException {
    operator = Operator.at(home);
    laptop = DjangoLaptop.create(operator, hosts.lab(), hosts.host(3));
    DockerCompose.installFor(home);
    browser = Browser.of(hosts.lab(), List.of(hosts.host(1), hosts.host(2)));
    operator.write("upload.txt", UPLOAD);
    operator.write("job.py", HELD_JOB);
    type("cat ~/job.py >>notes/tasks.py").ok();
    laptop.markVersion(lastVersion);
    checksum = type("sha256sum ~/upload.txt").ok().substring(0, 64);

    var images = CompletableFuture.runAsync(laptop::provideImages);
    type("skep bootstrap apply --yes --open-firewall --ssh-config %s ubuntu@%s"
            .formatted(operator.sshConfig(), String.join(" ubuntu@", browser.addresses())))
        .ok();
    type("skep swarm update --acme-url https://acme.test:14000/dir").ok();
    images.join();
  }

  @Test
  @Order(1)
  void the_page_leads_from_development_to_production() throws IOException {
    showSourceToLaptop();
    var dryRun = follow("The development files");
    assertLaptopServesItsSource();
    follow("The override file");
    follow("The databases' ports");
    follow("The route");
    follow("Migrations");
    follow("Uploads");
    follow("Workers and their jobs");
    var up = follow("Deploying");
    awaitVersion(1);
    var status = type("skep status").stdout();
    follow(LAPTOP_SECTION, "compose.dev.yaml");
    assertLaptopServesItsSource();
    type("docker compose down -t 0").ok();

    assertThat(ManualBlock.headings(PAGE))
        .filteredOn(heading -> !ManualBlock.under(PAGE, heading).isEmpty())
        .containsExactlyElementsOf(followed);
    assertThat(dryRun.lines().filter(line -> line.startsWith("warning:")))
        .anyMatch(line -> line.contains("compose.override.yaml"))
        .anyMatch(line -> line.contains("5432"))
        .anyMatch(line -> line.contains("6379"));
    assertThat(up).contains("https://" + Browser.SITE).doesNotContain("warning:");
    assertThat(status).contains(Browser.SITE).doesNotContain("5432", "6379", "FAILING");
    assertThat(project.in("web", "env")).doesNotContain("DEBUG", "=development");
  }

  private String follow(String heading) throws IOException {
    return follow(heading, "compose.yaml");
  }

  /// Types the section's commands, applies its diffs to `fileName`, and returns what was printed.
  private String follow(String heading, String fileName) throws IOException {
    followed.add(heading);
    var directory = operator.home().resolve("django");
    var file = directory.resolve(fileName);
    var output = new StringBuilder();
    for (var block : ManualBlock.under(PAGE, heading)) {
      switch (block.language()) {
        case "sh" -> block.text().lines().map(this::typeFromPage).forEach(output::append);
        case "diff" -> Files.writeString(file, block.appliedTo(Files.readString(file)));
        default ->
            assertThat(directory.resolve("notes/settings.py")).content().contains(block.text());
      }
    }
    return output.toString();
  }

  /// Compose refuses conda-forge's buildx, which reports no version, so it gets the legacy builder.
  private String typeFromPage(String line) {
    return type(line.replaceFirst("^docker compose ", "DOCKER_BUILDKIT=0 $0")).ok() + "\n";
  }

  /// The laptop's Engine resolves the bind mount of `.` on its own host. So that host gets a copy
  /// of the source, with one static file that the image lacks.
  private void showSourceToLaptop() {
    var copy = "%s$PWD".formatted(hosts.host(3).root());
    type("mkdir -p %1$s; cp -R . %1$s; echo mounted >%1$s/notes/static/new.txt".formatted(copy))
        .ok();
  }

  /// The page needs the migrated database. Only `runserver` with `DEBUG` finds a static file that
  /// is not in the image.
  private void assertLaptopServesItsSource() {
    var curl =
        "curl -fsS --noproxy '*' http://localhost:8000/ http://localhost:8000/static/new.txt";
    Project.eventually(() ->
        assertThat(hosts.host(3).exec("sh", "-c", curl).stdout())
            .contains("<h1>Notes</h1>", "mounted"));
  }

  @Test
  @Order(2)
  void the_site_takes_an_upload() {
    var mountpoint = "docker volume inspect -f '{{.Mountpoint}}' notes_media";
    var home = project.hosts("web").getFirst();
    media = Path.of(home.root() + home.exec("sh", "-c", mountpoint).ok());

    var page = browser.open("/");
    var token = Pattern.compile("csrfmiddlewaretoken\" value=\"(\\w+)").matcher(page.body());
    assertThat(token.find()).isTrue();
    var posted =
        browser.open(
            "/",
            "-b" + page.cookies(),
            "-ehttps://%s/".formatted(Browser.SITE),
            "-Fcsrfmiddlewaretoken=" + token.group(1),
            "-Ftext=first note",
            "-Fattachment=@" + operator.home().resolve("upload.txt"));

    assertThat(posted.status()).as(posted.body()).isEqualTo(302);
    Project.eventually(this::assertHasItsData);
    assertThat(media.resolve("upload.txt")).hasContent(UPLOAD);
  }

  @Test
  @Order(3)
  void no_page_load_breaks_over_three_updates_and_a_rollback() {
    var visitors = new PageVisitors(browser);
    boolean hasWebLeftFirst;
    try (visitors) {
      visitors.awaitMore(5);
      update().ok();
      hasWebLeftFirst = updateDuringJob();
      update().ok();
      awaitVersion(4);
      type("skep rollback").ok();
      awaitVersion(3);
      awaitOneWebTask();
      visitors.awaitMore(Math.max(10, 300 - visitors.loads()));
    }

    assertHasItsData();
    assertSoftly(softly -> {
      softly.assertThat(visitors.broken()).as("of %d loads", visitors.loads()).isEmpty();
      softly.assertThat(visitors.versions()).containsExactly(1, 2, 3, 4);
      softly.assertThat(hasWebLeftFirst).as("the old web task left during the job").isTrue();
      softly.assertThat(media.resolve("finishing.ended")).exists();
    });
  }

  /// Returns whether the old web task was gone while the old worker still finished its job.
  private boolean updateDuringJob() {
    awaitOneWebTask();
    var oldWeb = project.containers("web").getFirst();
    var oldWorker = project.containers("worker").getFirst();
    startJob("finishing");
    var up = CompletableFuture.supplyAsync(this::update);
    var logs = "docker logs %s 2>&1".formatted(oldWorker);
    var home = project.hosts("worker").getFirst();
    Await.within(
        LIMIT,
        "the worker is told to stop",
        () -> up.isDone() || home.exec("sh", "-c", logs).stdout().contains("Warm shutdown"));

    // The wait ends well within the worker's grace period, so that the job can always finish.
    var end = Instant.now().plus(Skep.SOON);
    Await.within(
        LIMIT,
        "the old web task is gone",
        () -> !project.containers("web").contains(oldWeb) || Instant.now().isAfter(end));
    boolean hasWebLeftFirst =
        !project.containers("web").contains(oldWeb)
            && project.containers("worker").contains(oldWorker);
    project.in("worker", "touch media/finishing.may-end");

    assertThat(up.join().ok()).doesNotContain("stop_grace_period");
    return hasWebLeftFirst;
  }

  @Test
  @Order(4)
  void with_the_label_a_missing_module_fails_while_the_old_version_serves() {
    failsUnnoticed(this::updateWithMissingModule, "ModuleNotFoundError");
  }

  @Test
  @Order(5)
  void with_the_label_wrong_allowed_hosts_fail_while_the_old_version_serves() {
    failsUnnoticed(() -> type(WRONG_HOSTS), "status 400");
  }

  @Test
  @Order(6)
  void a_migration_fails_while_the_old_version_serves() {
    type(RIGHT_HOSTS).ok();
    type("echo 'raise ValueError(\"bad migration\")' >notes/migrations/0002_bad.py").ok();
    try {
      failsUnnoticed(this::update, "bad migration");
    } finally {
      type("rm notes/migrations/0002_bad.py").ok();
    }
  }

  private void failsUnnoticed(Supplier<Result> release, String cause) {
    awaitOneWebTask();
    int good = servedVersion();
    var oldWeb = project.containers("web");
    var visitors = new PageVisitors(browser);
    Result result;
    List<String> web;
    try (visitors) {
      visitors.awaitMore(5);
      result = release.get();
      awaitOneWebTask();
      web = project.containers("web");
      visitors.awaitMore(10);
      // Otherwise a later `env set` would start from the failed release.
      type("skep rollback").ok();
    }

    assertSoftly(softly -> {
      softly.assertThat(result.exit()).isOne();
      softly.assertThat(result.stdout()).contains(cause).doesNotContain("is down");
      softly.assertThat(visitors.broken()).as("of %d loads", visitors.loads()).isEmpty();
      softly.assertThat(visitors.versions()).containsExactly(good);
      softly.assertThat(web).as("the running web containers").isEqualTo(oldWeb);
    });
  }

  /// This release also shortens the worker's grace period, for the last step.
  @Test
  @Order(7)
  void without_the_label_a_good_release_succeeds() {
    type("sed -i '/skep.volume-writers/d; s/\\(stop_grace_period:\\).*/\\1 5s/' compose.yaml").ok();

    update().ok();

    awaitVersion(lastVersion);
  }

  @Test
  @Order(8)
  void without_the_label_a_missing_module_fails_soon_and_up_shows_the_way_back() {
    int good = servedVersion();
    var oldWeb = project.containers("web").getFirst();
    var running = CompletableFuture.supplyAsync(this::updateWithMissingModule);
    Await.within(
        LIMIT,
        "the old web task has stopped",
        () -> running.isDone() || !project.containers("web").contains(oldWeb));
    var began = Instant.now();
    var up = running.join();
    var took = Duration.between(began, Instant.now());

    type("skep rollback").ok();
    awaitVersion(good);
    assertSoftly(softly -> {
      softly.assertThat(up.exit()).isOne();
      softly
          .assertThat(up.stdout())
          .contains("is down", "skep rollback", "exited with", "ModuleNotFoundError");
      softly
          .assertThat(took)
          .as("the wait with the site down")
          .isLessThan(Await.onThisMachine(CRASH_LIMIT));
    });
  }

  @Test
  @Order(9)
  void without_the_label_wrong_allowed_hosts_fail_and_the_output_shows_the_way_back() {
    int good = servedVersion();
    var set = type(WRONG_HOSTS);
    var status = type("skep status");

    type("skep rollback").ok();
    awaitVersion(good);
    assertHasItsData();
    assertSoftly(softly -> {
      softly.assertThat(set.exit()).isOne();
      softly.assertThat(set.stdout()).contains("is down", "skep rollback", "status 400");
      // A project that works exits with 10 here, because it has no backups.
      softly.assertThat(status.exit()).as("the exit code of status").isOne();
    });
  }

  @Test
  @Order(10)
  void up_warns_of_a_job_that_outlasts_the_grace_period() {
    type(RIGHT_HOSTS).ok();
    startJob("killed");

    var output = update().ok();

    assertThat(media.resolve("killed.ended")).doesNotExist();
    assertThat(output).containsIgnoringCase("warning").contains("stop_grace_period");
  }

  /// Edits the page, the style sheet and the script, and deploys them.
  private Result update() {
    BuildKit.keepImage(hosts.host(3), "notes-web");
    laptop.markVersion(++lastVersion);
    return type("skep up");
  }

  /// Only gunicorn reads `wsgi.py`, so the migration succeeds. gunicorn listens at once. The sleep
  /// simulates the imports of a large application, so the task crashes only after the 5 s of
  /// `monitor`.
  private Result updateWithMissingModule() {
    type("echo 'import time; time.sleep(6); import forgotten_module' >>notes/wsgi.py").ok();
    var result = update();
    type("sed -i /forgotten_module/d notes/wsgi.py").ok();
    return result;
  }

  private void startJob(String name) {
    project.in("worker", "celery -A notes call notes.tasks.hold --args '[\"%s\"]'".formatted(name));
    Await.within(Skep.SOON, "the job begins", () -> Files.exists(media.resolve(name + ".began")));
  }

  private void awaitOneWebTask() {
    Project.eventually(() -> assertThat(project.containers("web")).hasSize(1));
  }

  private int servedVersion() {
    return PageVisitors.versionOf(browser.open("/")).orElseThrow();
  }

  private void awaitVersion(int version) {
    PageVisitors.awaitVersion(browser, version);
  }

  /// The worker has computed the checksum from the upload.
  private void assertHasItsData() {
    assertThat(browser.open("/").body()).contains("first note", checksum);
    assertThat(browser.open("/attachments/1").body()).isEqualTo(UPLOAD);
  }

  private Result type(String line) {
    return laptop.type(line);
  }
}
