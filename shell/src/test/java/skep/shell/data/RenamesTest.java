package skep.shell.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.compose.ComposeProject;
import skep.compose.ProjectOptions;
import skep.model.ModelJson;
import skep.model.Service;
import skep.project.data.ProjectName;
import skep.project.data.VolumeCensus;
import skep.protocol.model.VolumeInfo;
import skep.shell.Run;
import skep.shell.command.Arguments;
import skep.shell.project.UpCommand;
import skep.shell.stack.ComposeFlags;

/// `up` after renames, in a swarm whose containers have no files. Each test has services and paths
/// of its own, so that its project resembles no other.
@Tag("lab")
@Timeout(90)
final class RenamesTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path root;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line, String... typed) {
    return swarm.skep(line, typed);
  }

  private Path write(String project, String compose) throws IOException {
    var directory = Files.createDirectories(root.resolve(project));
    return Files.writeString(directory.resolve("compose.yaml"), compose);
  }

  private Run up(String project, String compose, String flags, String... typed) throws IOException {
    return skep(
        "up --no-wait --pull never -f %s %s".formatted(write(project, compose), flags), typed);
  }

  private void down(String project) {
    skep("down -f " + root.resolve(project).resolve("compose.yaml")).exits(0);
  }

  /// Deploys, and waits until a node has reported each volume.
  private void deploy(String project, String compose, String flags) throws Exception {
    up(project, compose, flags).exits(0);
    awaitData();
  }

  private static void awaitData() {
    var template =
        "{{if .Services}}{{if .Copies}}{{(index .Copies 0).Exists}}{{else}}false{{end}}{{end}}";
    swarm.await(
        "each volume is reported",
        () -> {
          var names = skep("volume ls -q").exits(0).out().replace('\n', ' ');
          return !skep("volume inspect -f '%s' %s".formatted(template, names))
              .exits(0)
              .out()
              .contains("false");
        });
  }

  private static String sources(String service) {
    var template = "{{range .Spec.TaskTemplate.ContainerSpec.Mounts}}{{.Source}} {{end}}";
    return skep("service inspect %s -f '%s'".formatted(service, template)).exits(0).out().strip();
  }

  private static String named(String service, String volume) {
    return "{services: {%s: {image: db, volumes: ['%s:/data']}}, volumes: {%2$s: {}}}"
        .formatted(service, volume);
  }

  private static String mounting(String service, String mount) {
    return "services: {%s: {image: db, volumes: ['%s']}}".formatted(service, mount);
  }

  @Test
  void a_renamed_volume_stops_and_kept_data_stays_kept() throws Exception {
    deploy("shop", named("db", "data"), "");
    skep("volume create shop_data").exits(0);
    var renamed = named("db", "pgdata");

    assertThat(up("shop", renamed, "--yes").exits(9).err())
        .contains("/data of shop_db had data in volume shop_data", "--keep-data", "--start-empty");
    assertThat(up("shop", renamed, "--dry-run").exits(0).err()).contains("would stop and ask");
    up("shop", renamed, "--dry-run --keep-data").exits(0);
    up("shop", renamed, "", "y").exits(9);
    up("shop", renamed, "--keep-data --start-empty").exits(2);
    skep("volume inspect shop_pgdata").exits(3);

    assertThat(up("shop", renamed, "", "keep").exits(0).out()).contains("up to date");
    down("shop");
    assertThat(up("elsewhere/shop", renamed, "").exits(0).err())
        .contains("kept in volume shop_data");
    assertThat(sources("shop_db")).isEqualTo("shop_data");

    var reused =
        "{services: {db: {image: db, volumes: ['pgdata:/data', 'data:/b']}}, volumes: {data: {}, pgdata: {}}}";
    assertThat(up("shop", reused, "").exits(4).err()).contains("its name is taken");
    up("shop", named("db", "third"), "").exits(9);
    up("shop", named("db", "third"), "--keep-data").exits(0);
    assertThat(sources("shop_db")).isEqualTo("shop_data");

    up("shop", named("db", "data"), "").exits(0);
    up("shop", named("db", "third"), "").exits(9);
  }

  @Test
  void after_down_the_volume_remembers_and_starting_empty_is_asked_once() throws Exception {
    deploy("blog", named("posts", "one"), "");
    down("blog");

    up("blog", named("posts", "two"), "").exits(9);
    deploy("blog", named("posts", "two"), "--start-empty");
    down("blog");
    up("blog", named("posts", "two"), "").exits(0);

    assertThat(sources("blog_posts")).isEqualTo("blog_two");
    assertThat(up("blog", named("posts", "three"), "").exits(9).err())
        .contains("blog_two")
        .doesNotContain("blog_one");
  }

  @Test
  void a_stack_that_left_no_history_is_known_by_the_services_of_its_homes() throws Exception {
    skep("stack deploy -d --resolve-image never -c %s old"
            .formatted(write("old", named("sql", "one"))))
        .exits(0);
    awaitData();
    skep("stack rm old").exits(0);

    up("older", named("sql", "one"), "").exits(9);
    up("old", named("sql", "two"), "").exits(9);
    up("old", named("sql", "two"), "--keep-data").exits(0);

    assertThat(sources("old_sql")).isEqualTo("old_one");
  }

  @Test
  void a_renamed_service_takes_its_anonymous_volume_from_the_old_one() throws Exception {
    var compose = "services: {%s: {image: db, ports: ['18431:80'], volumes: [/var/anon]}}";
    deploy("anon", compose.formatted("first"), "");
    var volume = sources("anon_first");

    assertThat(up("anon", compose.formatted("second"), "--remove-orphans").exits(9).err())
        .contains("anon_first is removed first");
    deploy("anon", compose.formatted("second"), "--keep-data");

    skep("service inspect anon_first").exits(3);
    assertThat(sources("anon_second")).isEqualTo(volume);
    assertThat(up("anon", compose.formatted("second"), "").exits(0).out()).contains("up to date");
    assertThat(up("anon", mounting("first", "/var/anon"), "").exits(9).err())
        .contains("together with anon_second");
  }

  @Test
  void a_kept_volume_has_the_settings_of_its_new_name_and_keeps_its_standby_copy()
      throws Exception {
    var compose = named("ledger", "%1$s").replace("{}", "{labels: {skep.standby: %2$s}}");
    deploy("bank", compose.formatted("one", "1h"), "");

    up("bank", compose.formatted("two", "2h"), "--keep-data").exits(0);

    swarm.await(
        "the standby copy has the new period",
        () -> skep("volume inspect --pretty bank_one").exits(0).out().contains("old; every 2h"));
    skep("volume inspect bank_two").exits(3);
  }

  @Test
  void each_replica_keeps_its_own_volume_under_a_new_service() throws Exception {
    var compose = "services: {%s: {image: db, volumes: [/var/shard], deploy: {replicas: 2}}}";
    deploy("ring", compose.formatted("member"), "");
    var volumes = sources("ring_member");
    down("ring");

    assertThat(up("ring", compose.formatted("peer"), "").exits(9).err()).contains("the 2 volumes");
    up("ring", compose.formatted("peer"), "--keep-data").exits(0);
    down("ring");
    up("ring", compose.formatted("peer"), "").exits(0);

    assertThat(sources("ring_peer")).isEqualTo(volumes).endsWith("{{.Task.Slot}}");
  }

  @Test
  void an_anonymous_volume_gets_a_name() throws Exception {
    deploy("nam", mounting("store", "/data"), "");
    var volume = sources("nam_store").replace("{{.Task.Slot}}", "1");

    up("nam", named("store", "data"), "").exits(9);
    up("nam", named("store", "data"), "--keep-data").exits(0);
    up("nam", named("store", "data"), "").exits(0);

    assertThat(sources("nam_store")).isEqualTo(volume);
  }

  @Test
  void a_renamed_directory_is_kept_but_not_as_another_kind_of_mount() throws Exception {
    deploy("dir", mounting("up", "./uploads:/data"), "");

    assertThat(up("dir", named("up", "files"), "--keep-data").exits(9).err())
        .contains("skep volume restore --from dir__dir--uploads dir_files");
    up("dir", mounting("up", "./media:/data"), "").exits(9);
    up("dir", mounting("up", "./media:/data"), "--keep-data").exits(0);
    up("dir", mounting("up", "./media:/data"), "").exits(0);

    assertThat(sources("dir_up")).isEqualTo("dir__dir--uploads");
    down("dir");
    up("dir2", mounting("up", "./media:/data"), "").exits(9);
  }

  @Test
  void scratch_data_and_data_that_another_stack_mounts_stop_nothing() throws Exception {
    var scratch = named("cache", "%1$s").replace("{}", "{labels: {skep.scratch: 'true'}}");
    deploy("tmp", scratch.formatted("one"), "");
    up("tmp", scratch.formatted("two"), "").exits(0);

    deploy("lent", named("owner", "one"), "");
    deploy("guest", named("reader", "x").replace("{}", "{external: true, name: lent_one}"), "");
    up("lent", named("owner", "two"), "").exits(0);
  }

  @Test
  void a_renamed_project_goes_on_as_its_stack_and_a_copy_is_another() throws Exception {
    var compose = named("wiki", "pages");
    deploy("docs", compose, "");
    assertThat(up("staging", compose, "").exits(0).err()).contains("new stack with its own data");

    Files.move(root.resolve("docs"), root.resolve("manual"));
    assertThat(up("manual", compose, "").exits(9).err()).contains("project docs (docs_pages)");
    up("manual", compose, "--keep-data").exits(0);
    assertThat(up("elsewhere/manual", compose, "").exits(0).out()).contains("docs is up to date");
    down("manual");
    skep("service inspect docs_wiki").exits(3);

    up("explicit", compose, "-p given").exits(0);
    up("alike", compose, "").exits(9);
    deploy("alike", compose, "--start-empty");
    down("alike");
    up("alike", compose, "").exits(0);
    assertThat(sources("alike_wiki")).isEqualTo("alike_pages");
  }

  @Test
  void a_stack_with_an_explicit_name_is_no_earlier_name_of_a_project() throws Exception {
    deploy("trial", named("forum", "posts"), "-p pr7");
    skep("down -p pr7").exits(0);

    up("trial", named("forum", "posts"), "").exits(0);
  }

  @Test
  void a_directory_and_its_volume_are_renamed_at_once() throws Exception {
    deploy("crm", named("contacts", "one"), "");
    Files.move(root.resolve("crm"), root.resolve("sales"));

    up("sales", named("contacts", "two"), "").exits(9);
    // The second question is about the stack's new origin.
    up("sales", named("contacts", "two"), "", "keep", "y", "keep").exits(0);
    up("sales", named("contacts", "two"), "").exits(0);

    assertThat(sources("crm_contacts")).isEqualTo("crm_one");
  }

  @Test
  void a_chosen_name_is_a_rename_only_in_the_same_directory() throws Exception {
    var compose = "name: %s\n" + mounting("mail", "./spool:/spool");
    deploy("post", compose.formatted("inbox"), "");
    down("post");

    up("post", compose.formatted("outbox"), "").exits(9);
    up("other", compose.formatted("outbox"), "").exits(0);
    up("unnamed", mounting("mail", "./spool:/spool"), "").exits(0);
  }

  @Test
  void a_project_with_another_image_is_another_project() throws Exception {
    deploy("photos", named("base", "rows"), "");
    down("photos");

    up("music", named("base", "rows"), "").exits(9);
    up("music", named("base", "rows").replace("image: db", "image: other"), "").exits(0);
  }

  /// The project's stack for a shell that has entered `link`.
  private String stackBehind(String link, String release) throws Exception {
    var path = root.resolve(link);
    Files.deleteIfExists(path);
    Files.createSymbolicLink(path, root.resolve(release));
    var context = Run.context(Map.of("PWD", path.toString()));
    var source =
        new ComposeProject.Source(
            List.of(),
            path.toRealPath().toString(),
            new TreeMap<>(context.console().environment()),
            List.of(),
            ComposeFlags.source(
                    context,
                    new Arguments(UpCommand.command(), new TreeMap<>(), List.of()),
                    List.of())
                .files());
    var name = new ProjectName(context, ProjectOptions.of(source));
    name.followQuietly(
        new VolumeCensus(
            ModelJson.readList(VolumeInfo.class, skep("volume inspect r2026_logs").exits(0).out()),
            ModelJson.readList(Service.class, skep("service inspect r2026_app").exits(0).out()),
            List.of()));
    return name.stack();
  }

  @Test
  void behind_a_link_the_name_is_the_links_unless_the_real_directory_has_a_stack()
      throws Exception {
    deploy("releases/r2026", named("app", "logs"), "");
    write("releases/r2027", named("app", "logs"));
    write("releases/r2027/sub", "name: own\n" + mounting("app", "/x"));

    assertThat(stackBehind("current", "releases/r2027")).isEqualTo("current");
    assertThat(stackBehind("current", "releases/r2026")).isEqualTo("r2026");
    assertThat(stackBehind("current", "releases/r2027/sub")).isEqualTo("own");
    Files.createDirectory(root.resolve("releases/r2027/inner"));
    assertThat(stackBehind("current", "releases/r2027/inner")).isEqualTo("r2027");
  }
}
