package skep.shell.rules;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.Run;

/// `skep backup` and its `--setup`, in a virtual swarm.
@Tag("lab")
final class BackupSetupTest {
  private static final String PASSWORD = "only-in-a-secret-4711";

  /// Without its last line end.
  private static final String SHOP =
      """
      services:
        db: {<<: *base, volumes: ["data:/data"], environment: {KEY: "${KEY:?}"}}
        web: {<<: *base, volumes: ["./uploads:/up", "thumbs:/thumbs"]}
      volumes: {data: {}, thumbs: }\
      """;

  private static final String SMALL =
      """
      services: {db: {<<: *base, volumes: ["data:/data"]}}
      volumes: {data: {}}
      """;

  @TempDir Path directory;

  @BeforeAll
  static void requirePrograms() {
    InProcessCopier.requirePrograms();
  }

  private Map<String, String> inShop() {
    return Map.of("HOME", directory.toString(), "PWD", directory.resolve("shop").toString());
  }

  private Run skep(VirtualSwarm swarm, String line, String... typed) {
    return swarm.skep(inShop(), line, typed);
  }

  private ComposeDirectory shop(String text) throws IOException {
    Files.writeString(directory.resolve("right"), PASSWORD + "\n");
    Files.writeString(directory.resolve("wrong"), "another");
    return ComposeDirectory.create(directory, "shop").compose(text);
  }

  private String setup(String passwordFile) {
    return "backup --setup --repo %s/backups --password-file ../%s"
        .formatted(directory, passwordFile);
  }

  private void append(String lines) throws IOException {
    Files.writeString(directory.resolve("shop/compose.yaml"), lines, APPEND);
  }

  private List<String> secrets(VirtualSwarm swarm) {
    return skep(swarm, "secret ls --format {{.Name}}").exits(0).out().lines().toList();
  }

  @Test
  void the_result_has_each_backup_and_no_wait_leaves_the_last_one_running() throws IOException {
    shop(SHOP).write("uploads/seed", "seed");
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "env set KEY=stored").exits(0);
      skep(swarm, "up").exits(0);
      JsonResultsTest.result(skep(swarm, setup("right") + " --write --format json"), 0);
      skep(swarm, "up").exits(0);

      var verified = skep(swarm, "backup -y --verify --format json");
      assertThat(JsonResultsTest.result(verified, 0).get("Volumes").items())
          .hasSize(2)
          .allMatch(it -> it.get("Verified").isTrue() && it.get("Snapshot").isTrue());
      JsonResultsTest.assertDocumented("backup", verified);

      var begun = JsonResultsTest.result(skep(swarm, "backup --no-wait --format json"), 0);
      assertThat(begun.get("Volumes").items())
          .map(it -> it.get("Verdict").text())
          .containsExactly("succeeded", "running");

      Files.move(directory.resolve("backups"), directory.resolve("moved"));
      Files.writeString(directory.resolve("backups"), "not a directory");
      var failed = JsonResultsTest.result(skep(swarm, "backup data --format json"), 1);
      assertThat(failed.get("Volumes").items())
          .map(it -> it.get("Verdict").text())
          .containsExactly("failed");
    }
  }

  @Test
  void the_output_is_the_whole_edit_and_the_first_backup_restores_the_project() throws IOException {
    shop(SHOP).write("uploads/seed", "seed");
    try (var log = new DaemonLogCapture()) {
      try (var swarm = new VirtualSwarm()) {
        skep(swarm, "env set KEY=stored").exits(0);
        skep(swarm, "up").exits(0);
        Files.writeString(swarm.container("shop_db").file("/data/rows"), "5000");
        skep(swarm, "backup")
            .exits(4)
            .complains(
                "error: project shop has no backup repository; `skep backup --setup --write` sets one up\n");

        var run = skep(swarm, "backup --setup", directory + "/backups/", PASSWORD, PASSWORD);
        run.exits(0)
            .prints(
                """

                x-skep-backup:
                  repo: %s/backups/${COMPOSE_PROJECT_NAME}
                  password-secret: shop-backup-password
                  schedule: "0 3 * * *"
                  keep: daily=7,weekly=4
                  verify-schedule: "@weekly"
                """
                    .formatted(directory));
        assertThat(run.err()).contains("password manager", "skep up").doesNotContain(PASSWORD);
        assertThat(run.err().lines().filter(line -> line.startsWith("verified"))).hasSize(2);

        append(run.out());
        assertThat(skep(swarm, "backup").exits(4).err()).contains("`skep up` applies");
        assertThat(skep(swarm, "up").exits(0).err()).doesNotContain("warning");
        swarm.await("all volumes have the plan", () -> scheduled(swarm) == 3);
        assertThat(skep(swarm, "volume ls --format '{{.LastBackup}}|{{.Verified}}'").out().lines())
            .hasSize(3)
            .allMatch(row -> row.matches(".*(ago|now)\\|.*(ago|now)"));
        skep(swarm, setup("right")).exits(4).prints("");
      }
      try (var swarm = new VirtualSwarm()) {
        skep(swarm, "secret create shop-backup-password " + directory + "/right").exits(0);
        skep(swarm, "up --restore --confirm shop").exits(0);
        assertThat(swarm.container("shop_db").file("/data/rows")).hasContent("5000");
        assertThat(skep(swarm, "env ls --show-values").out()).contains("stored");
        backsUpAllOrTheNamed(swarm);
      }
      assertThat(log.text()).doesNotContain(PASSWORD);
    }
  }

  private long scheduled(VirtualSwarm swarm) {
    return skep(swarm, "volume inspect --pretty shop_data shop_thumbs shop__dir--uploads")
        .out()
        .lines()
        .filter(line -> line.contains("at '0 3 * * *'"))
        .count();
  }

  /// No plan has a backup yet on this swarm.
  private void backsUpAllOrTheNamed(VirtualSwarm swarm) {
    assertThat(skep(swarm, "backup thumbs ./uploads").exits(0).out().lines())
        .singleElement()
        .asString()
        .contains("shop__dir--uploads, shop_thumbs");
    assertThat(skep(swarm, "backup nope").exits(3).err()).contains("./uploads, data, thumbs");

    skep(swarm, "env set -p copy KEY=other").exits(0);
    assertThat(skep(swarm, "up -p copy").exits(0).err()).doesNotContain("warning");
    assertThat(skep(swarm, "backup -p copy --verify data").exits(0).out().lines())
        .hasSize(2)
        .allMatch(line -> line.contains("copy_data") && line.contains("/backups/copy"));
  }

  @Test
  void a_failed_or_repeated_setup_leaves_only_secrets_that_work() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      shop(SMALL);
      assertThat(skep(swarm, setup("right")).exits(3).err()).contains("not deployed");
      skep(swarm, "up").exits(0);
      refusesBadInput(swarm);

      Files.writeString(
          Files.createDirectories(directory.resolve("backups/shop")).resolve("password"), PASSWORD);
      isInterruptedInItsFirstBackup(swarm);
      assertThat(skep(swarm, setup("wrong")).exits(1).prints("").err())
          .contains("wrong password", "nothing is set up");
      assertThat(secrets(swarm)).isEmpty();

      var first = skep(swarm, setup("right")).exits(0).out();
      skep(swarm, setup("wrong")).exits(1).prints("");
      assertThat(secrets(swarm)).containsExactly("shop-backup-password");
      skep(swarm, setup("right")).exits(0).prints(first);

      var elsewhere = setup("wrong").replace("/backups", "/other") + " --keep last=3";
      assertThat(skep(swarm, elsewhere).exits(0).out())
          .contains("password-secret: shop-backup-password-2", "keep: last=3");
      append(first);
      skep(swarm, "up").exits(0);
      skep(swarm, "backup").exits(0);
    }
  }

  @Test
  void servers_need_their_keys_and_a_second_node_gets_the_standby_copy() throws IOException {
    try (var swarm = new VirtualSwarm("worker")) {
      shop(SMALL);
      var manager = new RequestSpy(swarm, 1);
      manager.run(inShop(), "up").exits(0);
      var bucket = "s3:s3.test" + directory + "/bucket";
      var denied = manager.run(inShop(), "backup --setup", bucket, "ann", "no", PASSWORD, PASSWORD);
      assertThat(denied.exits(1).prints("").err()).contains("Access Denied");

      var sftp =
          "backup --setup --password-file ../right --repo sftp:u@sftp.test:" + directory + "/sftp";
      assertThat(manager.run(inShop(), sftp, "~/wrong", "../wrong").exits(0).out())
          .contains("ssh-key-secret: shop-backup-ssh-key", "known-hosts-secret: shop-backup-known");

      var run =
          manager.run(inShop(), "backup --setup", bucket, "ann", "key-of-ann", PASSWORD, PASSWORD);
      assertThat(run.exits(0).out())
          .contains(
              "s3-key-id-secret: shop-backup-s3-key-id\n", "s3-key-secret: shop-backup-s3-key\n")
          .endsWith("  standby: 5m\n");
      assertThat(run.out() + run.err()).doesNotContain("key-of-ann");
      append(run.out());
      assertThat(manager.run(inShop(), "up").exits(0).err()).doesNotContain("warning");
      swarm.await(
          "the standby copy is made",
          () -> manager.run(inShop(), "volume ls --format {{.Standby}}").out().contains(" old"));
    }
  }

  @Test
  void one_failing_volume_does_not_hide_the_others() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      shop("services: {db: {<<: *base}}");
      skep(swarm, "up").exits(0);
      assertThat(skep(swarm, setup("right")).exits(4).err()).contains("writes no volume");

      shop(
          """
          services:
            db: {<<: *base, volumes: ["data:/data"]}
            idle: {<<: *base, scale: 0, volumes: ["cold:/cold"]}
          volumes: {data: {}, cold: {}}
          """);
      skep(swarm, "up").exits(0);
      var run = skep(swarm, setup("right")).exits(8);
      assertThat(run.err()).contains("cannot back up volume shop_cold", "verified snapshot");
      append(run.out());
      skep(swarm, "up").exits(0);

      assertThat(skep(swarm, "backup").exits(8).out()).contains("files of shop_data");
      skep(swarm, "backup cold").exits(1).prints("");
    }
  }

  private void isInterruptedInItsFirstBackup(VirtualSwarm swarm) {
    var spy =
        new RequestSpy(swarm, 1)
            .before(
                "GET /skep/volume-backups/shop_data ",
                () -> {
                  throw new UserError(Exit.INTERRUPTED, "interrupted", "");
                });
    spy.run(inShop(), setup("wrong")).exits(130).prints("");
    assertThat(secrets(swarm)).isEmpty();
  }

  private void refusesBadInput(VirtualSwarm swarm) {
    Map.of(
            "backup --setup",
            "needs --repo",
            "backup --setup --repo s3:s3.test/b",
            "--s3-key-id-file and --s3-key-file and --password-file",
            "backup --setup --repo sftp:u@sftp.test:b",
            "--ssh-key-file and --known-hosts-file",
            "backup --setup --repo s3:s3.test",
            "--repo must be",
            "backup --repo /b",
            "without --setup",
            "backup --setup data",
            "takes no VOLUME",
            setup("right") + " --s3-key-file x",
            "does not apply",
            setup("right") + " --keep all",
            "invalid rule",
            setup("right") + " --schedule nightly",
            "nightly",
            "backup --setup --repo /b --password-file /dev/null",
            "from 1 to")
        .forEach((line, text) -> assertThat(skep(swarm, line).exits(2).err()).contains(text));
    assertThat(skep(swarm, setup("missing")).exits(1).err()).contains("cannot read ../missing");
    assertThat(skep(swarm, "backup --setup", "/b", "one", "two").exits(2).err()).contains("differ");
    assertThat(skep(swarm, "backup --setup", "/b", " ").exits(2).err()).contains("empty");
    assertThat(swarm.skep(Map.of("PWD", directory.toString()), "backup").exits(1).err())
        .contains("with -p", "skep swarm backup");
    assertThat(secrets(swarm)).isEmpty();
  }
}
