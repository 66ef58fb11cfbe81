package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// What `skep backup --setup` does to a project's files and containers, in a virtual swarm.
@Tag("lab")
final class BackupSetupWriteTest {
  private static final String SHOP =
      """
      services:
        db: {image: registry.test/app, volumes: ["data:/data"]}
      volumes: {data: {}}
      """;

  private static final String JSON =
      """
      {"services": {"db": {"image": "registry.test/app", "volumes": ["data:/data"]}},
       "volumes": {"data": {}}}
      """;

  @TempDir Path directory;
  private ComposeDirectory shop;
  private String setup;

  @BeforeAll
  static void requirePrograms() {
    InProcessCopier.requirePrograms();
  }

  @BeforeEach
  void createProject() throws IOException {
    shop = ComposeDirectory.create(directory, "shop");
    Files.writeString(directory.resolve("password"), "secret");
    setup = "backup --setup --repo %1$s/backups --password-file %1$s/password".formatted(directory);
  }

  private Map<String, String> in(Path path) {
    return Map.of("HOME", directory.toString(), "PWD", path.toString());
  }

  private Run skep(VirtualSwarm swarm, String line) {
    return new RequestSpy(swarm, 1).run(in(shop.path()), line);
  }

  private Path file(String name) {
    return shop.path().resolve(name);
  }

  @Test
  void the_lines_go_into_the_first_file_behind_its_link() throws IOException {
    var real = Files.writeString(directory.resolve("real.yml"), SHOP);
    Files.setPosixFilePermissions(real, PosixFilePermissions.fromString("rw-rw----"));
    if (Files.getAttribute(real, "unix:uid").equals(0)) {
      Files.setAttribute(real, "unix:uid", 4711);
      Files.setAttribute(real, "unix:gid", 4712);
    }
    var attributes = Files.readAttributes(real, "unix:uid,gid,mode");
    Files.createSymbolicLink(file("docker-compose.yml"), real);
    shop.write("docker-compose.override.yml", "services: {}\n");
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "up").exits(0);

      var run = skep(swarm, setup + " --write").exits(0).prints("");

      assertThat(run.err()).contains("Added x-skep-backup to docker-compose.yml", "skep up");
      assertThat(file("docker-compose.yml")).isSymbolicLink();
      assertThat(real).content().startsWith(SHOP + "\nx-skep-backup:\n  repo: ");
      assertThat(Files.readAttributes(real, "unix:uid,gid,mode")).isEqualTo(attributes);
      assertThat(shop.path().toFile().list()).hasSize(2);
      assertThat(skep(swarm, setup + " --write").exits(4).err())
          .contains("has x-skep-backup already", "`skep up` applies it");
      skep(swarm, "up").exits(0);
      skep(swarm, "backup").exits(0);
    }
  }

  @Test
  void the_lines_join_a_key_that_only_excludes() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      var project = SHOP.replace("services:\n", "services:\n  cache: {image: x, volumes: [/c]}\n");
      shop.write("compose.yaml", project + "x-skep-backup: {exclude: ['cache:/c']}\n");
      skep(swarm, "up").exits(0);
      assertThat(skep(swarm, setup + " --write").exits(1).err()).contains("flow style");

      var excluded = "    # rebuilt\n    exclude: ['cache:/c']\n";
      shop.write("compose.yaml", "x-skep-backup:\n" + excluded + project);
      skep(swarm, setup + " --write").exits(0);

      assertThat(file("compose.yaml"))
          .content()
          .startsWith("x-skep-backup:\n    repo: ")
          .endsWith(excluded + project);
      skep(swarm, "up").exits(0);
      skep(swarm, "backup").exits(0);
    }
  }

  @Test
  void a_file_that_cannot_take_the_lines_is_refused_before_any_change() throws IOException {
    shop.write("stack.json", JSON);
    var blog = ComposeDirectory.create(directory, "blog").write("compose.yaml", SHOP);
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "up -f stack.json").exits(0);
      var write = setup + " --write";

      assertThat(skep(swarm, write + " -f stack.json").exits(1).prints("").err())
          .contains("stack.json", "JSON", "without --write");
      assertThat(skep(swarm, write + " -p shop").exits(1).err()).contains("-f");
      assertThat(swarm.skep(in(blog.path()), write + " -p shop", "n").exits(9).err())
          .contains("was deployed from");
      assertThat(skep(swarm, "backup --write").exits(2).err()).contains("without --setup");

      skep(swarm, "secret ls -q").prints("");
      assertThat(directory.resolve("backups")).doesNotExist();
      assertThat(shop.path().toFile().list()).containsExactly("stack.json");
      assertThat(file("stack.json")).hasContent(JSON);
      assertThat(blog.path().resolve("compose.yaml")).hasContent(SHOP);
    }
  }

  @Test
  void printed_lines_come_with_a_warning_if_appending_them_would_break_the_file()
      throws IOException {
    shop.write("compose.yaml", SHOP);
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "up").exits(0);
      var plain = skep(swarm, setup).exits(0);
      assertThat(plain.err()).doesNotContain("cannot be appended");

      for (var text : List.of(JSON, SHOP.indent(2), SHOP + "...\n")) {
        shop.write("compose.yaml", text);
        assertThat(skep(swarm, setup).exits(0).prints(plain.out()).err())
            .contains("warning: these lines cannot be appended to compose.yaml");
      }
    }
  }

  @Test
  void an_edit_during_the_first_backup_is_kept() throws IOException {
    shop.write("compose.yaml", SHOP);
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "up").exits(0);

      var run = whileSavedAs(swarm, JSON).exits(1);
      assertThat(run.out()).contains("x-skep-backup:");
      assertThat(run.err()).contains("add the printed lines");
      assertThat(file("compose.yaml")).hasContent(JSON);

      shop.write("compose.yaml", SHOP);
      whileSavedAs(swarm, "# edited\n" + SHOP).exits(0);
      assertThat(file("compose.yaml")).content().startsWith("# edited").contains("x-skep-backup");
    }
  }

  private Run whileSavedAs(VirtualSwarm swarm, String text) {
    Runnable save =
        () -> {
          try {
            shop.write("compose.yaml", text);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        };
    return new RequestSpy(swarm, 1)
        .before("POST /skep/volume-backups/shop_data", save)
        .run(in(shop.path()), setup + " --write");
  }

  @Test
  void an_empty_file_that_hides_the_real_one_is_named() throws IOException {
    shop.write("docker-compose.yml", SHOP);
    try (var swarm = new VirtualSwarm()) {
      skep(swarm, "up").exits(0);
      shop.write("compose.yaml", "");

      for (var line : List.of("status", "up", "up -p shop", setup, setup + " -p shop")) {
        assertThat(skep(swarm, line).exits(1).prints("").err().lines().findFirst())
            .as(line)
            .hasValue("error: compose.yaml is empty and hides docker-compose.yml; remove it");
      }
      assertThat(skep(swarm, "status --all").out()).contains("shop");
    }
  }

  @Test
  void the_up_after_setup_keeps_every_container() throws IOException {
    shop.compose(
        """
        services:
          db: {<<: *base, volumes: ["data:/data", "/anonymous"]}
          web:
            <<: *base
            volumes: ["./uploads:/up", "thumbs:/thumbs"]
            depends_on: {db: {condition: service_started, restart: true}}
        volumes: {data: {}, thumbs: {}}
        """);
    try (var swarm = new VirtualSwarm("worker")) {
      skep(swarm, "up").exits(0);
      var tasks = tasks(swarm);
      var versions = versions(swarm);
      var run = skep(swarm, setup + " --write").exits(0);

      var up = skep(swarm, "up").exits(0);
      assertThat(up.out()).contains("standby every 5m").doesNotContain("restarts");
      swarm.await("the standby copies are made", () -> standby(swarm).contains(" old"));
      assertThat(tasks(swarm)).isEqualTo(tasks);
      // By these, a job and a later leader of an older version would replace the tasks.
      assertThat(versions(swarm)).isEqualTo(versions);
      assertThat(run.err()).doesNotContain("restart");

      shop.write("compose.yaml", Files.readString(file("compose.yaml")).replace("5m", "\"off\""));
      skep(swarm, "up").exits(0);
      swarm.await("the standby copies end", () -> !standby(swarm).contains(" old"));
      assertThat(tasks(swarm)).isEqualTo(tasks);
    }
  }

  private String versions(VirtualSwarm swarm) {
    var line = "service inspect --format {{.SpecVersion.Index}} shop_db shop_web";
    return skep(swarm, line).exits(0).out();
  }

  private String standby(VirtualSwarm swarm) {
    return skep(swarm, "volume ls --format {{.Standby}}").out();
  }

  private List<String> tasks(VirtualSwarm swarm) {
    return skep(swarm, "stack ps -q shop").exits(0).out().lines().sorted().toList();
  }
}
