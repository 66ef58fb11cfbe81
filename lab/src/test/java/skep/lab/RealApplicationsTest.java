package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.Project.eventually;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// Real applications keep their data on two hosts with systemd. Their Compose files are like their
/// vendors', with nothing in them for skep. Each is written to through its own interface, and read
/// through every node after each step.
///
/// WordPress, RabbitMQ and Gitea behind Traefik follow their manuals, with skep as `docker
/// compose`. Postfix and PostgreSQL have named volumes and are deployed by `skep up`.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // set before the first test
final class RealApplicationsTest {
  private static final List<String> IMAGES =
      List.of(
          "wordpress", "mariadb", "rabbitmq", "traefik", "gitea", "postgres", "postfix", "dovecot");

  /// The vendor moves the tag of `$image` in the registry.
  private static final String RELEASE =
      """
      old=$(docker create $image); docker commit -c 'ENV RELEASE=2' $old $image; docker rm -v $old
      docker push -q $image; docker rmi $image
      """;

  private static final String MIGRATION_RUNS =
      "psql -U ledger -Atc 'select version from migration_runs order by 1'";

  /// @param main the service that has the application's own image, and its name
  private record Manual(Project project, String main, ApplicationClient client) {}

  @AutoClose private ProjectSwarm swarm;
  private List<Manual> manuals;
  private Project mail;
  private Project ledger;
  private final ApplicationClient postfix = new ApplicationClient.Postfix();

  @BeforeAll
  void form(@TempDir Path scratch) {
    assumeTrue(applicationImages("missing").isEmpty(), "needs `lab/application-images fetch`");
    var skep = Skep.onNewHosts(2, "--systemd");
    swarm = new ProjectSwarm(skep.lab(), scratch);
    applicationImages("push", skep.lab().registry());
    skep.form("worker");
    skep.ok(1, "compose", "install", "--system");
    manuals =
        List.of(
            new Manual(project("blog"), "wordpress", new ApplicationClient.WordPress()),
            new Manual(project("broker"), "rabbitmq", new ApplicationClient.RabbitMq()),
            new Manual(project("forge"), "gitea", new ApplicationClient.Gitea()));
    mail = project("mail");
    ledger = project("ledger");
  }

  @Test
  @Order(1)
  void postgres_finishes_a_slow_import_and_postfix_relays_for_no_outside_client() {
    atOnce(
        List.<Runnable>of(
            () -> ledger.type("skep up").ok(),
            () -> {
              mail.type("skep up").ok();
              postfix.write(mail, node(1));
              readEverywhere(postfix);
            }),
        Runnable::run);
    ProjectSwarm.curl("-d", "written", ledgerAt(node(1))).ok();
    assertLedger("version 1", "imported first", "imported last", "written");
  }

  @Test
  @Order(2)
  void a_failing_migration_runs_once_while_the_old_version_serves() throws Exception {
    swarm.assertNoRequestFails(
        swarm.lab().hosts(),
        8000,
        1, // each request starts psql
        () -> {
          var failed = ledger.type("VERSION=2 skep up");
          assertThat(failed.exit()).isEqualTo(1);
          assertThat(failed.stdout() + failed.stderr())
              .contains("relation \"entrys\" does not exist");
          assertLedger("version 1", "imported first", "imported last", "written");
          assertThat(ledger.in("db", MIGRATION_RUNS).lines()).containsExactly("1", "2");
        });
  }

  @Test
  @Order(3)
  void named_volumes_keep_their_data_when_up_replaces_the_containers() {
    ledger.type("echo VERSION=3 >>.env").ok();
    atOnce(
        List.<Runnable>of(
            () -> redeploy(ledger, "db", "web"), () -> redeploy(mail, "postfix", "dovecot")),
        Runnable::run);

    ProjectSwarm.curl("-d", "later", ledgerAt(node(2))).ok();
    assertLastLedger();
    readEverywhere(postfix);
  }

  @Test
  @Order(4)
  void the_manuals_install_the_other_applications() {
    atOnce(
        manuals,
        manual -> {
          var owner = manual.main().equals("gitea") ? "chown 1000:1000 data; " : "";
          manual.project().type("mkdir data; " + owner + "docker compose up -d").ok();
          manual.client().write(manual.project(), node(2));
          readEverywhere(manual.client());
        });
  }

  @Test
  @Order(5)
  void they_come_back_from_a_tar_file_of_their_directory() {
    atOnce(
        manuals,
        manual -> {
          manual
              .project()
              .type(
                  """
                  docker compose down; tar --numeric-owner -cf "$PWD.tar" .
                  docker compose down -v; rm -rf ./*
                  tar --numeric-owner -xpf "$PWD.tar"; docker compose up -d
                  """)
              .ok();
          readEverywhere(manual.client());
        });
  }

  @Test
  @Order(6)
  void they_are_upgraded_when_their_tag_has_moved() {
    atOnce(
        manuals,
        manual -> {
          var project = manual.project();
          var image = "image=%s/apps/%s\n".formatted(swarm.lab().registry(), manual.main());
          project.type(image + RELEASE + "docker compose pull; docker compose up -d").ok();
          assertThat(
                  project
                      .type(
                          "docker exec %s-%s-1 printenv RELEASE"
                              .formatted(project.name(), manual.main()))
                      .ok())
              .isEqualTo("2");
          readEverywhere(manual.client());
        });
  }

  @Test
  @Order(7)
  void all_keep_their_data_through_a_reboot() {
    atOnce(swarm.lab().hosts(), Host::shutDown);
    swarm.lab().hosts().forEach(Host::start);

    manuals.forEach(manual -> readEverywhere(manual.client()));
    readEverywhere(postfix);
    eventually(this::assertLastLedger);
    assertThat(ledger.in("db", MIGRATION_RUNS).lines()).containsExactly("1", "2", "3");
  }

  /// Sets the variable `TZ`, and asserts that `up` replaces the containers of these services.
  private static void redeploy(Project project, String... services) {
    var before = Stream.of(services).flatMap(one -> project.containers(one).stream()).toList();
    project.type("echo TZ=Etc/GMT >>.env; skep up").ok();
    assertThat(Stream.of(services).flatMap(one -> project.containers(one).stream()))
        .hasSameSizeAs(before)
        .doesNotContainAnyElementsOf(before);
  }

  private void readEverywhere(ApplicationClient client) {
    swarm.lab().hosts().forEach(host -> eventually(() -> client.read(host.address())));
  }

  private void assertLastLedger() {
    assertLedger("version 3", "imported first", "imported last", "written", "later");
  }

  private void assertLedger(String... lines) {
    for (var host : swarm.lab().hosts()) {
      assertThat(ProjectSwarm.curl(ledgerAt(host.address())).ok().lines()).containsExactly(lines);
    }
  }

  private static String ledgerAt(String node) {
    return "http://" + node + ":8000/";
  }

  private String node(int number) {
    return swarm.lab().host(number).address();
  }

  private Project project(String name) {
    return Project.copy(swarm.lab(), Path.of("src/test/resources/projects", name));
  }

  private static String applicationImages(String... words) {
    var start = Stream.concat(Stream.of("./application-images"), Stream.of(words));
    return Result.of(Operator.LIMIT, Stream.concat(start, IMAGES.stream()).toList()).ok();
  }

  private static <T> void atOnce(List<T> items, Consumer<T> action) {
    CompletableFuture.allOf(
            items.stream()
                .map(item ->
                    CompletableFuture.runAsync(
                        () -> action.accept(item), Thread::startVirtualThread))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }
}
