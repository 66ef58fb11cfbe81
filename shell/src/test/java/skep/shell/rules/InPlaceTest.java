package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Directories;
import skep.base.testing.Obeys;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.sim.VirtualSwarm;
import skep.core.volumes.InPlaceVolumes;
import skep.shell.Run;
import skep.spec.ProjectVolume;

/// Projects that run in their directory, and copies that do not pretend to. The commands run on the
/// worker `node2`, whose host is this machine.
final class InPlaceTest {
  private static final String HOME = "/nowhere";
  private static final String SERVICES =
      """
      services:
        db: {<<: *base, volumes: ["./db:/data", "./a.conf:/a.conf:ro"], secrets: [key]}
      secrets: {key: {file: ./key}}
      """;

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm("worker");
    swarm.skep(swarm.client(1), "swarm update --worker-access full").exits(0);
    swarm.shareFiles(2);
  }

  private ComposeDirectory project(String name) throws IOException {
    return ComposeDirectory.create(directory.toRealPath(), name)
        .compose(SERVICES)
        .write("a.conf", "one")
        .write("key", "first");
  }

  private static Run in(Path directory, String line, String... typed) {
    return swarm.skep(Map.of("HOME", HOME, "PWD", directory.toString()), line, typed);
  }

  private static Run in(ComposeDirectory project, String line, String... typed) {
    return in(project.path(), line, typed);
  }

  private static Run onOtherNode(ComposeDirectory project, String line) {
    var environment = Map.of("HOME", HOME, "PWD", project.path().toString());
    return swarm.skep(environment, swarm.client(1), line);
  }

  private static Run docker(ComposeDirectory project, String line) {
    var engine = "unix:///var/run/docker.sock";
    var pwd = project.path().toString();
    return swarm.skep(Map.of("HOME", HOME, "PWD", pwd, "SKEP_PLUGIN_ENGINE", engine), line);
  }

  private static void replace(String volume) {
    var volumes = swarm.engine(2).volumes();
    volumes.remove(volume).join();
    volumes.create(volume, new TreeMap<>()).join();
    swarm.pass(Duration.ofSeconds(1));
  }

  @Obeys("volume-copy")
  @Test
  void a_volume_that_a_script_has_restored_is_accepted_with_one_warning() throws IOException {
    var app =
        project("restored")
            .compose(
                """
                services:
                  db: {<<: *base, volumes: ["data:/data"]}
                  web: {<<: *base, volumes: ["data:/data:ro"]}
                volumes: {data: {labels: {skep.standby: 1m}}}
                """);
    var warning = "volume restored_data was replaced on node2";
    var resume = "skep volume home restored_data node2";
    docker(app, "compose up -d").exits(0);
    swarm.await("a standby copy", () -> in(app, "status").out().contains("data: standby "));

    for (var pair : List.of("down;up -d", "stop;start", "down;run -d web")) {
      var commands = pair.split(";", -1);
      docker(app, "compose " + commands[0]).exits(0);
      replace("restored_data");
      assertThat(docker(app, "compose " + commands[1]).exits(0).err())
          .containsOnlyOnce(warning)
          .contains(resume);
    }

    assertThat(docker(app, "compose up -d").exits(0).err()).doesNotContain(warning);
    assertThat(swarm.skep("changes restored_data").out()).contains("was replaced on node2");
    assertThat(in(app, "status").out()).contains("are paused", resume);
    swarm.skep(resume.substring("skep ".length())).exits(0);
    assertThat(in(app, "status").out()).doesNotContain("paused");
    docker(app, "compose down -v").exits(0);
  }

  @Test
  void a_project_stays_in_its_directory_until_it_is_made_movable() throws IOException {
    var shop = project("shop");
    assertThat(onOtherNode(shop, "up --in-place").exits(4).err())
        .contains("node1 does not have this machine's directory");

    assertThat(in(shop, "up", "y").exits(0).out())
        .contains("shop runs in place, in " + shop.path() + " on node2");
    var db = swarm.container("shop_db");
    assertThat(db.file("/data")).isEqualTo(shop.path().resolve("db"));
    assertThat(db.file("/a.conf")).isEqualTo(shop.path().resolve("a.conf"));
    assertThat(db.file("/run/secrets/key")).isEqualTo(shop.path().resolve("key"));
    assertThat(swarm.skep("secret ls").out()).doesNotContain("shop_key");
    var link = Files.createSymbolicLink(directory.resolve("link"), shop.path());
    assertThat(in(link, "up -p shop").exits(0).out()).contains("up to date");

    assertThat(onOtherNode(shop, "up").exits(4).err()).contains("shop runs in place");
    assertThat(onOtherNode(shop, "stack deploy -c compose.yaml shop").exits(4).err())
        .contains("does not come from there");
    onOtherNode(shop, "env set A=1").exits(0);
    onOtherNode(shop, "restart db").exits(0);
    assertThat(in(shop, "down").exits(0).err()).doesNotContain("compose fetch");
    onOtherNode(shop, "up").exits(4);

    shop.write("db/rows", "5000").write("db/wiki/.git/HEAD", "main");
    var moved = new ComposeDirectory(Files.move(shop.path(), directory.resolve("moved")));
    assertThat(in(moved, "up -p shop --yes").exits(4).err()).contains("--use-directory");
    in(moved, "up -p shop --use-directory").exits(0);
    assertThat(swarm.container("shop_db").file("/data/rows")).hasContent("5000");

    assertThat(in(moved, "up -p shop --movable").exits(0).out()).contains("no longer the data");
    var copy = swarm.container("shop_db");
    assertThat(copy.volumes()).containsExactly("shop__dir--db");
    assertThat(copy.file("/data/rows")).hasContent("5000");
    assertThat(copy.file("/data/wiki/.git/HEAD")).hasContent("main");
    assertThat(swarm.skep("volume ls -q").out()).doesNotContain("--moved--", "--shop--");
    assertThat(onOtherNode(moved, "up -p shop").exits(0).out()).contains("up to date");
  }

  @Test
  void a_move_that_cannot_succeed_stops_nothing() throws IOException {
    var kept = project("kept");
    in(kept, "up --in-place").exits(0);
    var db = swarm.container("kept_db");
    Files.delete(kept.path().resolve("a.conf"));
    Files.createSymbolicLink(
        kept.path().resolve("a.conf"), Files.createFile(directory.resolve("far")));

    assertThat(in(kept, "up --movable").exits(1).err()).contains("outside the project");
    in(kept, "up --no-in-place").exits(4);

    assertThat(swarm.container("kept_db")).isSameAs(db);
    assertThat(in(kept, "up").exits(0).out()).contains("up to date");
  }

  /// The service `other` mounts the same path without the key, and must not create it either.
  private ComposeDirectory guarded(String name, String source, boolean isReadOnly)
      throws IOException {
    return project(name)
        .compose(
            """
            x-quick: &quick {<<: *deploy, restart_policy: {delay: 100ms}}
            services:
              db:
                <<: *base
                deploy: *quick
                volumes:
                  - {type: bind, source: %1$s, target: /data, read_only: %2$s,
                     bind: {create_host_path: "${CREATE:-false}"}}
              other: {<<: *base, deploy: *quick, volumes: ["%1$s:/data:ro"]}
            """
                .formatted(source, isReadOnly));
  }

  @ParameterizedTest
  @CsvSource({
    "up --in-place, ./db, false",
    "up --in-place, ./db, true",
    "up --in-place other, ./db, false",
    "compose run --in-place db true, ./db, false",
    "up --no-in-place, ./db, false",
    "up --no-in-place, ./db, true",
    "up --no-in-place, /nowhere/db, false",
    "compose run db true, ./db, false"
  })
  void a_guarded_path_that_is_missing_is_not_deployed(
      String line, String source, boolean isReadOnly) throws IOException {
    var lacking = guarded("lacking", source, isReadOnly);

    // `compose run` has Compose's exit codes.
    int exit = line.startsWith("compose") ? 1 : 4;
    assertThat(in(lacking, line, "n").exits(exit).err())
        .contains("/db ", "create_host_path: false");

    assertThat(lacking.path().resolve("db")).doesNotExist();
    assertThat(swarm.skep("service ls").out()).doesNotContain("lacking");
  }

  @Test
  void a_task_starts_only_while_its_guarded_path_exists() throws IOException {
    var disk = guarded("disk", "./db", false).write("db/rows", "5000");
    var db = disk.path().resolve("db");
    in(disk, "up --in-place").exits(0);
    var first = swarm.container("disk_db");

    var unmounted = Files.move(db, directory.resolve("unmounted"));
    first.run("exit 1");
    swarm.container("disk_other").run("exit 1");
    for (var service : List.of("disk_db", "disk_other")) {
      swarm.await(
          "a rejected task of " + service,
          () ->
              swarm
                  .skep("service ps --no-trunc " + service)
                  .out()
                  .contains(db + " on node node2; mount its disk"));
    }
    assertThat(db).doesNotExist();

    Files.move(unmounted, db);
    assertThat(swarm.awaitContainer("disk_db", List.of(first)).file("/data/rows"))
        .hasContent("5000");
  }

  private ComposeDirectory mounting(String name, Path source) throws IOException {
    return project(name)
        .compose("services: {db: {<<: *base, volumes: ['%s:/data']}}".formatted(source));
  }

  @Test
  void a_failure_after_the_removal_of_services_says_so() throws IOException {
    var gone = project("gone").compose("services: {db: {<<: *base}}");
    in(gone, "up --no-in-place").exits(0);
    var engines = List.of(swarm.engine(1), swarm.engine(2));
    Consumer<String> refusal =
        _ -> {
          throw EngineException.refused("the image is damaged");
        };

    engines.forEach(engine -> engine.beforeInspection(refusal));
    var run = in(gone, "up --in-place");
    engines.forEach(engine -> engine.beforeInspection(_ -> {}));

    assertThat(run.exits(1).err()).contains("gone_db was removed").doesNotContain("nothing was");
  }

  @Test
  void a_host_directory_is_not_left_behind_on_another_node() throws IOException {
    var files = directory.toRealPath().resolve("files");
    var volume = new ProjectVolume(files.toString(), false).name("");
    swarm.skep("volume create --node node1 " + volume).exits(0);
    var far = mounting("far", files);
    in(far, "up --no-in-place").exits(0);
    var db = swarm.container("far_db");

    Files.createDirectory(files);
    for (var line : List.of("up --in-place", "up --use-directory")) {
      assertThat(in(far, line).exits(4).err()).contains(files + " is on node1", "rsync");
    }
    assertThat(swarm.container("far_db")).isSameAs(db);

    Files.writeString(files.resolve("rows"), "5000");
    in(far, "up --in-place").exits(4);
    assertThat(in(far, "up --use-directory").exits(4).err()).contains("far_db still writes");
    assertThat(swarm.container("far_db")).isSameAs(db);
    in(far, "compose stop").exits(0);
    // The services are created again, and must keep their digests.
    swarm.registry().setDown(true);
    var moved = in(far, "up --use-directory");
    swarm.registry().setDown(false);
    assertThat(moved.exits(0).err()).contains("that were not copied stay on node1");
    assertThat(swarm.container("far_db").task().spec().containerSpec().image())
        .contains("@sha256:");
    assertThat(in(far, "up").exits(0).out()).contains("up to date");

    // The volume on node1 is outdated now.
    db = swarm.container("far_db");
    assertThat(in(far, "up --movable").exits(4).err())
        .contains(files + " is on node2", "skep volume rm " + volume);
    assertThat(swarm.container("far_db")).isSameAs(db);
    assertThat(swarm.skep("volume rm --yes " + volume).exits(0).err())
        .contains("The files of its host directory stay.");
    in(far, "up --movable").exits(0);
    assertThat(swarm.engine(2).running()).contains(swarm.container("far_db"));
  }

  @Test
  void backups_cover_the_directory() throws IOException {
    var saved =
        project("saved")
            .write("db/rows", "5000")
            .compose(
                """
                services: {db: {<<: *base, volumes: ["./db:/data", "./cache:/cache"]}}
                secrets: {key: {file: ./key}}
                x-skep-backup: {repo: %s, password-secret: key, schedule: "0 0 29 2 *", exclude: [./cache]}
                """
                    .formatted(directory.resolve("repository")));
    assertThat(in(saved, "up --in-place").exits(0).err()).doesNotContain("warning");
    swarm.backUp(InPlaceVolumes.name(saved.path().resolve("db").toString()));
    in(saved, "down").exits(0);
    Directories.deleteTree(saved.path().resolve("db"));

    in(saved, "up --restore").exits(0);

    assertThat(saved.path().resolve("db/rows")).hasContent("5000");
  }

  @Test
  void the_plugin_deploys_in_place_and_deletes_volumes_without_a_question() throws IOException {
    var vendor =
        project("vendor")
            .compose(
                """
                services: {db: {<<: *base, volumes: ["./db:/data", "named:/named"]}}
                volumes: {named: {}}
                """)
            .write("db/rows", "5000");
    docker(vendor, "compose up -d").exits(0);
    assertThat(swarm.container("vendor_db").file("/data")).isEqualTo(vendor.path().resolve("db"));

    in(vendor, "compose down -v").exits(9);
    docker(vendor, "compose down -v").exits(0);
    assertThat(swarm.skep("volume ls -q").out()).doesNotContain("vendor_named");

    assertThat(in(vendor, "compose down --purge").exits(0).err())
        .contains("no longer runs in place");
    assertThat(swarm.skep("volume ls -q").out()).doesNotContain("vendor");
    assertThat(vendor.path().resolve("db/rows")).hasContent("5000");
    assertThat(onOtherNode(vendor, "up --dry-run").exits(0).out()).contains("vendor__dir--db");
  }

  @Test
  void the_data_of_a_copy_is_fetched_and_replaced_while_it_is_down() throws IOException {
    var copy = project("copy").write("db/seed", "seed");
    in(copy, "up", "n").exits(0);
    Files.writeString(swarm.container("copy_db").file("/data/rows"), "5000");
    assertThat(in(copy, "up --in-place").exits(4).err()).contains("skep compose fetch");
    in(copy, "up --use-directory").exits(4);
    docker(copy, "compose up -d").exits(1);
    assertThat(docker(copy, "compose down").exits(1).err()).contains("movable project");

    assertThat(in(copy, "down").exits(0).err())
        .contains("./db is in volumes", "skep compose fetch");
    in(copy, "compose fetch ./other").exits(1);
    assertThat(in(copy, "compose fetch").exits(0).out()).contains("db.old-1");
    assertThat(copy.path().resolve("db/rows")).hasContent("5000");
    assertThat(copy.path().resolve("db.old-1").toFile().list()).containsExactly("seed");

    copy.write("db/rows", "4000");
    Files.delete(copy.path().resolve("db/seed"));
    in(copy, "compose replace --yes db").exits(9);
    in(copy, "compose replace --confirm copy db").exits(0);
    in(copy, "up").exits(0);
    var db = swarm.container("copy_db");
    assertThat(db.file("/data").toFile().list()).containsExactly("rows");
    assertThat(db.file("/data/rows")).hasContent("4000");

    in(copy, "down").exits(0);
    assertThat(in(copy, "up --use-directory").exits(0).err()).contains("stays in volumes");
    assertThat(in(copy, "up --movable").exits(4).err()).contains("skep volume rm copy__dir--db");
  }

  @Test
  void restart_and_start_send_edited_files_and_no_change_of_the_compose_file() throws IOException {
    var services =
        """
        services:
          web:
            <<: *base
            environment: {MODE: %s}
            volumes: ["${PWD}/a.conf:/a.conf:ro", "./%s:/b.conf:ro", "./db:/data"]
            secrets: [key]
        secrets: {key: {file: ./key}}
        """;
    var edit =
        project("edit").write("b", "b").write("c", "c").compose(services.formatted("old", "b"));
    var link = Files.createSymbolicLink(directory.resolve("current"), edit.path());
    assertThat(in(link, "up -p edit").exits(0).out()).containsPattern("\\./a.conf +read-only copy");
    assertThat(in(link, "restart edit_web").exits(0).err()).doesNotContain("warning", "note");

    edit.write("a.conf", "two").write("key", "second").compose(services.formatted("new", "c"));
    assertThat(in(link, "restart edit_web").exits(0).err())
        .contains("does not get the changes in ./a.conf, ./key;");
    var before = swarm.container("edit_web");
    assertThat(before.file("/a.conf")).hasContent("one");

    assertThat(in(link, "compose -p edit restart").exits(0).err())
        .contains("Sending ./a.conf, ./key");
    var web = swarm.awaitContainer("edit_web", List.of(before));
    assertThat(web.file("/a.conf")).hasContent("two");
    assertThat(web.secret("key")).isEqualTo("second");
    assertThat(web.file("/b.conf")).hasContent("b");
    assertThat(web.variable("MODE")).contains("old");

    assertThat(in(link, "compose -p edit stop").exits(0).err()).contains("./db is in volumes");
    edit.write("a.conf", "three");
    in(link, "compose -p edit start").exits(0);
    assertThat(swarm.container("edit_web").file("/a.conf")).hasContent("three");

    assertThat(in(project("other"), "compose -p edit restart --dry-run").exits(0).err())
        .contains("no edited files are sent");
  }
}
