package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The last release runs `examples/django` on three managers like rented servers, and backs it up.
/// This build upgrades the swarm while [PageVisitors] load the site, deploys a change, and restores
/// that backup. The fourth host has the laptop's Engine and the repository.
@Tag("slow")
@OrderedSteps
@SuppressWarnings("NullAway.Init") // set before the first step
final class DjangoUpgradeTest {
  private static final String ADD_NOTE =
      """
      skep exec -T web python manage.py shell -c "
      from notes.models import Note; from django.core.files.base import ContentFile
      Note.objects.create(text='%1$s note', attachment=ContentFile(b'%1$s upload', name='%1$s.txt'))"
      """;

  @AutoClose
  private final BareHosts hosts = BareHosts.many(4, "--rough", "--containerd-store", "h1,h2,h3,h4");

  private final Project project = new Project(hosts.lab(), "notes");
  private final Browser browser = Browser.of(hosts.lab(), hosts.lab().hosts().subList(0, 3));

  @AutoClose("disconnect")
  private Operator operator;

  private DjangoLaptop laptop;
  private String apply;
  private Instant backedUpAt;

  @BeforeAll
  void deploy_and_back_up_with_the_last_release(@TempDir Path home) throws IOException {
    operator = Operator.at(home);
    laptop = DjangoLaptop.create(operator, hosts.lab(), hosts.host(4));
    laptop.markVersion(1);
    var old = laptop.with(Release.last());
    apply =
        "skep bootstrap apply --yes --open-firewall --ssh-config %s ubuntu@%s"
            .formatted(operator.sshConfig(), String.join(" ubuntu@", browser.addresses()));

    var images = CompletableFuture.runAsync(laptop::provideImages);
    old.type(apply).ok();
    old.type("skep swarm update --acme-url https://acme.test:14000/dir").ok();
    images.join();
    old.type("skep env set SITE=%s SECRET_KEY=s3cr3t DB_PASSWORD=s3cr3t".formatted(Browser.SITE))
        .ok();
    old.type("skep up").ok();
    old.type(ADD_NOTE.formatted("early")).ok();
    old.type("skep backup --setup --write " + laptop.provideRepository()).ok();
    old.type("skep up; skep backup").ok();
    backedUpAt = Instant.now();
    PageVisitors.awaitVersion(browser, 1);
  }

  @Test
  @Order(1)
  void the_upgrade_breaks_no_page_and_keeps_all_containers() {
    var containers = hosts.containers();
    var visitors = new PageVisitors(browser);
    try (visitors) {
      visitors.awaitMore(5);
      assertThat(laptop.type(apply).ok()).contains("quorum 3/3");
      visitors.awaitMore(30);
    }

    assertThat(visitors.broken()).as("of %d loads", visitors.loads()).isEmpty();
    assertThat(hosts.containers()).hasSize(5).isEqualTo(containers);
    assertThat(laptop.type("skep node inspect $(skep node ls -q) | grep SkepLevel").ok().lines())
        .hasSize(3)
        .noneMatch(line -> line.contains(Integer.toString(Release.last().level())));
  }

  @Test
  @Order(2)
  void the_first_release_afterwards_breaks_no_page_and_keeps_the_databases_running() {
    var databases = List.of(project.containers("db"), project.containers("redis"));
    BuildKit.keepImage(hosts.host(4), "notes-web");
    laptop.markVersion(2);
    var visitors = new PageVisitors(browser);
    try (visitors) {
      visitors.awaitMore(5);
      laptop.type("skep up").ok();
      PageVisitors.awaitVersion(browser, 2);
      Project.eventually(() -> assertThat(project.containers("web")).hasSize(1));
      visitors.awaitMore(10);
    }

    assertThat(visitors.broken()).as("of %d loads", visitors.loads()).isEmpty();
    assertThat(visitors.versions()).containsExactly(1, 2);
    assertThat(List.of(project.containers("db"), project.containers("redis"))).isEqualTo(databases);
  }

  @Test
  @Order(3)
  void the_backup_of_the_last_release_brings_back_its_rows_and_uploads() {
    laptop.type(ADD_NOTE.formatted("late")).ok();
    assertThat(browser.open("/").body()).contains("early note", "late note");

    laptop.type("skep down; skep volume rm --yes notes_data notes_media notes_queue").ok();
    laptop.type("skep up --restore --restore-at " + backedUpAt).ok();

    PageVisitors.awaitVersion(browser, 2);
    assertThat(browser.open("/").body()).contains("early note").doesNotContain("late note");
    assertThat(browser.open("/attachments/1").body()).isEqualTo("early upload");
    assertThat(project.in("web", "ls media")).isEqualTo("early.txt");
    laptop.type("skep backup --verify").ok();
  }
}
