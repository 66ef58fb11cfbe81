package skep.shell.user;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.sim.VirtualSwarm;
import skep.model.BackupPlan.BackupMethod;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.VolumeBackup;
import skep.model.Webhook.Notice;
import skep.shell.Run;
import skep.spec.ProjectBackup;
import skep.text.JsonText;

/// Tests what happens to a project's backup settings when a file or a rollback omits them. The
/// backups are due only on 29 February.
final class KeptBackupsTest {
  private static final String CRON = "0 3 29 2 *";
  private static final String REPOSITORY = "repo: /mnt/backups, password-secret: restic";
  private static final String SCHEDULE = REPOSITORY + ", schedule: '%s'".formatted(CRON);
  private static final String ALL = SCHEDULE + ", keep: daily=7, standby: 5m";
  private static final String DUMP = ", dump: {db: {volume: data, command: save, load: load}}";
  private static final String PROJECT =
      """
      services:
        db: {image: registry.test/db, volumes: ["data:/data"]}
        web: {image: registry.test/web}
      volumes: {data: {}}
      """;
  private static final String LABELLED =
      PROJECT.replace(
          "data: {}",
          "data: {labels: {skep.standby: 5m, %s}}"
              .formatted(SCHEDULE.replaceAll("([a-z-]+: )", "skep.backup.$1")));

  @AutoClose private final VirtualSwarm swarm = new VirtualSwarm("worker", "manager");
  @TempDir Path root;

  KeptBackupsTest() throws IOException {}

  @BeforeEach
  void createSecret() throws IOException {
    Files.createDirectories(root.resolve("shop"));
    skep("secret create restic " + Files.writeString(root.resolve("password"), "x")).exits(0);
  }

  private Run run(Path socket, String line) {
    return swarm.skep(
        Map.of("HOME", "/nowhere", "PWD", root.resolve("shop").toString()),
        ApiClient.unix(socket).withTimeout(Await.LIMIT),
        line);
  }

  private Run skep(String line) {
    return run(swarm.socket(1), line);
  }

  private Path write(String text) throws IOException {
    return Files.writeString(root.resolve("shop/compose.yaml"), text);
  }

  private Run up(String text, String... flags) throws IOException {
    write(text);
    return skep(("up " + String.join(" ", flags)).strip()).exits(0);
  }

  private static String key(String settings) {
    return "x-skep-backup: {%s}\n".formatted(settings);
  }

  private String volume(String field) {
    swarm.pass(Duration.ofSeconds(3));
    return JsonText.read(swarm.client().get("/skep/volumes/shop_data").body()).at(field).toString();
  }

  private String protection() {
    return volume("Backup.Plan") + volume("Standby.Interval");
  }

  private void assertProtected() {
    assertThat(volume("Backup.Plan")).contains(CRON);
    assertThat(volume("Standby")).contains("Interval");
  }

  private void assertEnded() {
    assertThat(volume("Backup.Plan")).doesNotContain(CRON);
    assertThat(volume("Standby")).doesNotContain("Interval");
  }

  private List<String> tasks() {
    return swarm.state().all(Task.KIND).values().stream()
        .filter(task -> task.serviceName().startsWith("shop_"))
        .map(Task::id)
        .toList();
  }

  @Test
  void status_names_the_setting_that_resumes_an_ended_schedule() throws IOException {
    // This backup is really written, so its repository has to be the test's own.
    var repository = "repo: %s, password-secret: restic".formatted(root.resolve("backups"));
    up(key(repository + ", schedule: '%s'".formatted(CRON)) + PROJECT);
    skep("backup").exits(0);
    up(key(repository + ", schedule: off") + PROJECT);

    assertThat(skep("status").out())
        .contains("set x-skep-backup.schedule")
        .doesNotContain("--setup");
  }

  @Test
  void a_dump_or_a_live_volume_that_has_no_effect_is_a_warning() throws IOException {
    assertThat(up(key(SCHEDULE + DUMP) + PROJECT).err()).doesNotContain("no effect");
    assertThat(up(key(SCHEDULE + ", live: [data]") + PROJECT).err()).doesNotContain("no effect");

    assertThat(up(key(SCHEDULE + DUMP.replace("db", "web")) + PROJECT).err())
        .contains("x-skep-backup.dump has no effect for shop_data");
    assertThat(up(key(SCHEDULE + DUMP + ", exclude: [data]") + PROJECT).err())
        .contains("x-skep-backup.dump has no effect for shop_data");
    assertThat(up(key(SCHEDULE + ", live: [./photos]") + PROJECT).err())
        .contains("x-skep-backup.live has no effect for ./photos");
    assertThat(up(key(SCHEDULE + DUMP + ", live: [data]") + PROJECT).err())
        .contains("x-skep-backup.live has no effect for shop_data");
  }

  @Test
  void in_place_a_dump_and_a_live_directory_take_relative_paths() throws IOException {
    swarm.shareFiles(1);
    Files.createDirectories(root.resolve("shop/pgdata"));
    Files.createDirectories(root.resolve("shop/files"));
    var settings = SCHEDULE + DUMP.replace("data", "./pgdata") + ", live: [./files]";
    var project = PROJECT.replace("\"data:/data\"", "./pgdata:/data, ./files:/files");

    assertThat(up(key(settings) + project, "--in-place").err()).doesNotContain("no effect");

    swarm.pass(Duration.ofSeconds(3));
    assertThat(swarm.state().all(VolumeBackup.KIND).values())
        .map(backup -> backup.plan().orElseThrow().method())
        .containsExactlyInAnyOrder(BackupMethod.DUMP, BackupMethod.LIVE);
  }

  @Test
  void a_file_without_the_key_keeps_all_and_its_warning_has_the_line_that_ends_it()
      throws IOException {
    up(key(ALL + DUMP) + PROJECT);
    var before = protection() + tasks();

    var warning = up(PROJECT).err();
    assertThat(warning).containsOnlyOnce("keeps its backup schedule").contains("standby copy");
    assertThat(protection() + tasks()).isEqualTo(before);
    assertThat(skep("status").out()).containsPattern("data +GAP +the deployed files omit");
    assertThat(up(PROJECT).out()).contains("up to date");

    assertThat(up(key(ALL + DUMP) + PROJECT).err()).doesNotContain("keeps");
    assertThat(skep("status").out()).doesNotContain("omit");

    var line = warning.replaceFirst("(?s).*`(x-skep-backup: .*?)`.*", "$1\n");
    up(line + PROJECT.replace("data: {}", "data: {labels: {skep.standby: off}}"));
    assertEnded();
    assertThat(up(PROJECT).err()).doesNotContain("keeps");
    assertThat(skep("status").out()).doesNotContain("omit");
    assertThat(swarm.state().services().values())
        .allMatch(service -> ProjectBackup.of(service.labels()).isEmpty());
  }

  @Test
  void a_key_without_schedule_and_standby_keeps_them_until_it_says_off() throws IOException {
    up(key(ALL) + PROJECT);
    var before = protection();

    assertThat(up(key(REPOSITORY) + PROJECT).err()).contains("`schedule: off`");
    assertThat(protection()).isEqualTo(before);
    assertThat(skep("status").out()).doesNotContain("omit");

    assertThat(up(key(REPOSITORY + ", schedule: off, standby: off") + PROJECT).err())
        .contains("no backup schedule covers shop_data");
    assertEnded();
  }

  @Test
  void a_new_exclusion_ends_both_also_without_a_repository() throws IOException {
    for (var settings : List.of(ALL + ", exclude: [data]", "exclude: [data]")) {
      up(key(ALL) + PROJECT);
      assertProtected();
      up(key(settings) + PROJECT);
      assertEnded();
    }
  }

  @Test
  void the_labels_of_a_volume_stay_and_no_task_is_replaced() throws IOException {
    up(LABELLED);
    var before = protection() + tasks();

    assertThat(up(PROJECT).err()).contains("`skep.backup.schedule: off`", "`skep.standby: off`");
    assertThat(protection() + tasks()).isEqualTo(before);

    var off = "data: {labels: {skep.standby: off, skep.backup.schedule: off}}";
    for (var file : List.of(PROJECT.replace("data: {}", off), PROJECT)) {
      up(file);
      up(file);
      assertEnded();
    }
  }

  @Test
  void a_renamed_service_keeps_the_settings_and_a_second_writer_gets_no_commands()
      throws IOException {
    up(key(ALL + DUMP) + PROJECT);
    var before = protection();
    var renamed = PROJECT.replace("  db:", "  pg:");

    up(renamed, "--remove-orphans");
    assertThat(protection()).isEqualTo(before.replace("shop_db", "shop_pg"));

    up(
        renamed.replace(
            "  web:", "  aid: {image: registry.test/aid, volumes: ['data:/d']}\n  web:"));
    assertThat(skep("service inspect shop_aid").out()).contains(CRON).doesNotContain("save");
  }

  @Test
  void a_service_that_is_removed_before_its_successor_comes_passes_its_settings_on()
      throws IOException {
    var project = "services:\n  db: {image: registry.test/db, volumes: [/data]}\n";
    up(key(ALL) + project);

    up(project.replace("  db:", "  pg:"), "--keep-data");
    assertThat(skep("service inspect shop_pg").out()).contains(CRON);
  }

  @Test
  void the_leader_keeps_them_for_other_clients_and_says_so() throws IOException {
    var deploy = "stack deploy --prune -c %s shop".formatted(write(LABELLED));
    skep(deploy).exits(0);

    write(PROJECT.replace("  db:", "  pg:"));
    assertThat(skep(deploy).exits(0).err()).contains("keeps its backup schedule");
    assertProtected();

    var update = skep("service update --mount-add src=shop_data,dst=/data shop_pg").exits(0);
    assertThat(update.err()).contains("keeps its backup schedule");
    assertProtected();
  }

  @Test
  void the_credentials_of_the_newer_file_stay() throws IOException {
    up(key(ALL) + PROJECT + "secrets: {restic: {environment: HOME}}");

    up(PROJECT, "--remove-orphans");
    assertThat(volume("Backup.Plan")).contains("shop_restic");
    assertThat(skep("secret ls").out()).contains("shop_restic");
  }

  @Test
  void a_change_of_variables_leaves_what_was_kept() throws IOException {
    var project = PROJECT.replace("/db,", "/db, environment: {A: '${A:-1}'},");
    up(key(ALL) + project);
    up(project);
    var before = protection();

    skep("env set A=2").exits(0);
    assertThat(skep("service inspect shop_db").out()).contains("A=2");
    assertThat(protection()).isEqualTo(before);
    assertThat(skep("status").out()).contains("omit");
  }

  @Test
  void rollbacks_keep_the_settings_and_take_the_commands_of_their_release() throws IOException {
    up(PROJECT.replace("/db,", "/db:1,"));
    up(key(REPOSITORY + DUMP.replace("save", "old")) + PROJECT.replace("/db,", "/db:2,"));
    up(key(ALL + DUMP) + PROJECT.replace("/db,", "/db:3,"));

    skep("rollback").exits(0);
    assertProtected();
    assertThat(volume("Backup.Plan")).contains("old").doesNotContain("save");

    skep("rollback --to 1").exits(0);
    assertProtected();
    assertThat(volume("Backup.Plan")).doesNotContain("old");
    assertThat(skep("service ls").out()).contains("db:1");
    assertThat(skep("status").out()).contains("omit");

    up(key(REPOSITORY + ", schedule: off, standby: off") + PROJECT);
    skep("service rollback shop_db").exits(0);
    assertEnded();
  }

  @Test
  void a_rollback_from_a_live_backup_to_a_dump_keeps_the_schedule() throws IOException {
    up(LABELLED.replace("skep.standby", "skep.backup.command: save, skep.standby"));
    up(
        LABELLED
            .replace("skep.standby", "skep.backup.live: 'true', skep.standby")
            .replace("/db,", "/db:2,"));

    skep("rollback").exits(0);

    assertProtected();
    assertThat(volume("Backup.Plan")).contains("save");
  }

  @Test
  void an_automatic_rollback_keeps_what_the_failed_release_has_set_up() throws IOException {
    var project =
        PROJECT.replace(
            "/db,", "/db, deploy: {update_config: {monitor: 8s, failure_action: rollback}},");
    up(project);
    write(key(ALL) + project.replace("/db,", "/db, command: exit 3,"));

    skep("up").exits(1);
    swarm.pass(Duration.ofMinutes(2));
    assertThat(skep("service inspect shop_db").out()).doesNotContain("\"exit\"");
    assertProtected();
  }

  @Test
  void a_deployer_deploys_an_older_branch_and_cannot_end_the_backups() throws IOException {
    var key = Files.writeString(root.resolve("ci.pub"), SampleKeys.line(1));
    skep("user add ci --key %s --role deploy --image registry.test/ --stack shop".formatted(key))
        .exits(0);
    up(key(ALL + DUMP + ", verify-command: check") + PROJECT);
    var before = protection();

    try (var _ = UserSockets.open(swarm.socket(1), 1, root.resolve("ci"))) {
      write(PROJECT.replace("/db,", "/db:1,").replace("  web:", "  old:"));
      run(root.resolve("ci"), "up").exits(0);
      for (var settings : List.of(REPOSITORY + ", schedule: off", "exclude: [data]")) {
        write(key(settings) + PROJECT);
        run(root.resolve("ci"), "up").exits(1);
      }
    }
    assertThat(protection()).isEqualTo(before);
  }

  @Test
  void each_end_sends_one_notice_and_a_pause_sends_none() throws IOException {
    var texts = new CopyOnWriteArrayList<String>();
    var receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          var notice = ModelJson.read(Notice.class, exchange.getRequestBody().readAllBytes());
          if (notice.event().equals("protection-ended") && notice.name().equals("shop_data")) {
            texts.add(notice.text());
          }
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    receiver.start();
    try {
      skep("swarm update --webhook http://127.0.0.1:" + receiver.getAddress().getPort()).exits(0);
      // At first, the backup plan for all volumes of the task is stored under `shop_a`.
      up(key(ALL) + PROJECT.replace("[", "['a:/a', ").replace("{data:", "{a: {}, data:"));
      up(key(ALL) + PROJECT);
      skep("down").exits(0);
      up(key(ALL) + PROJECT);
      skep("stop shop_db").exits(0);
      swarm.pass(Duration.ofMinutes(6));
      assertThat(texts).isEmpty();

      up(key(SCHEDULE + ", standby: off") + PROJECT);
      skep("down").exits(0);
      swarm.pass(Duration.ofMinutes(11));
      assertThat(texts)
          .containsExactlyInAnyOrder(
              "the standby copy of volume shop_data has ended",
              "the backup schedule of volume shop_data has ended");
    } finally {
      receiver.stop(0);
    }
  }
}
