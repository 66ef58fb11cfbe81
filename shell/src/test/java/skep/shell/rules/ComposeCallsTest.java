package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.project.OneOffs;
import skep.text.JsonText;
import skep.text.Value;

/// What programs get from skep as `docker compose`.
final class ComposeCallsTest {
  private static final String SERVICES =
      """
      services:
        web: {<<: *base, ports: ["127.0.0.1:%d:80"], volumes: ["data:/data"], environment: {A: %s}}
      volumes: {data: {}}
      """;

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm();
    swarm.shareFiles(1);
  }

  private ComposeDirectory project(String name, String services) throws IOException {
    return ComposeDirectory.create(directory.toRealPath(), name).compose(services);
  }

  private static Run docker(ComposeDirectory project, String line) {
    var engine = "unix:///var/run/docker.sock";
    var pwd = project.path().toString();
    return swarm.skep(
        Map.of("HOME", "/nowhere", "PWD", pwd, "SKEP_PLUGIN_ENGINE", engine), "compose " + line);
  }

  /// The events that Ansible's module counts as changes. Every line must be JSON.
  private static List<String> changes(ComposeDirectory project, String line) {
    var run = docker(project, "--ansi never --progress json " + line + " --").exits(0);
    return run.err()
        .lines()
        .map(JsonText::read)
        .filter(event -> event.get("status").text().matches("(?!Running).*ing|Recreate"))
        .map(event -> event.get("status").text() + " " + event.get("id").text())
        .toList();
  }

  @Test
  void progress_as_json_tells_whether_anything_changes() throws IOException {
    var play = project("play", SERVICES.formatted(8081, "one"));
    var up = "up --detach --no-color --quiet-pull";
    var web = " Container play-web-1";
    var first =
        List.of(
            "Creating Network play_default",
            "Creating Volume play_data",
            "Creating" + web,
            "Starting" + web);
    assertThat(changes(play, up + " --dry-run")).isEqualTo(first);
    assertThat(changes(play, up)).isEqualTo(first);
    assertThat(changes(play, up)).isEmpty();

    play.compose(SERVICES.formatted(8081, "two"));
    assertThat(changes(play, up)).containsExactly("Recreate" + web, "Starting" + web);
    assertThat(changes(play, up + " -V")).containsExactly("Recreate" + web, "Starting" + web);
    assertThat(changes(play, "restart")).containsExactly("Restarting" + web);

    assertThat(changes(play, up + " --no-start")).isEmpty();
    assertThat(changes(play, "stop")).containsExactly("Stopping" + web);
    assertThat(changes(play, up + " --no-start")).isEmpty();
    assertThat(changes(play, up)).containsExactly("Starting" + web);

    var last =
        List.of("Removing" + web, "Removing Network play_default", "Removing Volume play_data");
    assertThat(changes(play, "down --volumes --dry-run")).isEqualTo(last);
    assertThat(changes(play, "down --volumes")).isEqualTo(last);
    assertThat(changes(play, "down --volumes")).isEmpty();
    assertThat(changes(play, "ps --format json --all --no-trunc")).isEmpty();
    docker(play, "images --format json").exits(0).prints("[]\n");

    var failure = JsonText.read(docker(play, "--progress json stop nosuch").exits(1).err());
    assertThat(failure.get("message").text()).startsWith("no such service");
  }

  @Test
  void a_flag_without_effect_in_its_call_gets_a_warning() throws IOException {
    var idle = project("idle", SERVICES.formatted(8099, "one"));

    assertThat(docker(idle, "create --wait").exits(0).err())
        .contains("warning: --wait has no effect");
    assertThat(docker(idle, "up --no-start --abort-on-container-exit").exits(0).err())
        .contains("warning: --abort-on-container-exit has no effect with --no-start");
    assertThat(docker(idle, "up -d --no-color --timestamps --no-attach web").exits(0).err())
        .contains("--timestamps has no effect with --detach", "--no-attach has no effect")
        .doesNotContain("--no-color");
    docker(idle, "down --volumes").exits(0);
  }

  /// The calls of one task of `docker_compose_v2`, as community.docker makes them for Compose 2.40.
  ///
  /// @return the changes
  private static List<String> ansible(ComposeDirectory project, String command, String state) {
    docker(project, "version --format json").exits(0).prints("{\"version\":\"v2.40.0\"}\n");
    var base = "--project-directory %s ".formatted(project.path());
    var changes = changes(project, base + command);
    var json = "--ansi never --progress json " + base;
    var containers = docker(project, json + "ps --format json --all --no-trunc").exits(0);
    assertThat(containers.out().lines().map(JsonText::read))
        .singleElement()
        .satisfies(row -> {
          assertThat(row.get("Name").text()).isEqualTo("twice-web-1");
          assertThat(row.get("State").text()).isEqualTo(state);
          assertThat(row.get("Labels").text()).contains("com.docker.compose.service=web");
          assertThat(row.get("Networks").text()).isEqualTo("twice_default");
          assertThat(row.get("Publishers")).isInstanceOf(Value.Items.class);
        });
    var images = JsonText.read(docker(project, json + "images --format json").exits(0).out());
    assertThat(images.items())
        .extracting(image -> image.get("ContainerName").text())
        .containsExactly("twice-web-1");
    return changes;
  }

  @Test
  void the_second_run_of_an_ansible_task_changes_nothing() throws IOException {
    var twice = project("twice", SERVICES.formatted(8083, "one"));
    var present = "up --detach --no-color --quiet-pull";
    assertThat(ansible(twice, present, "running")).isNotEmpty();
    var web = swarm.container("twice_web");
    assertThat(ansible(twice, present, "running")).isEmpty();
    assertThat(ansible(twice, present + " --dry-run", "running")).isEmpty();
    assertThat(swarm.container("twice_web")).isSameAs(web);

    twice.compose(SERVICES.formatted(8083, "two"));
    var stopped = present + " --scale web=1 --no-start";
    assertThat(ansible(twice, stopped + " --dry-run", "running"))
        .contains("Recreate Container twice-web-1");
    assertThat(ansible(twice, stopped, "created")).contains("Recreate Container twice-web-1");
    assertThat(ansible(twice, stopped, "created")).isEmpty();
  }

  @Test
  void pull_and_kill_have_the_events_of_compose() throws IOException {
    var news = project("news", "services: {own: {build: .}, web: *base}");
    docker(news, "up -d web").exits(0);

    assertThat(docker(news, "--progress json pull").exits(0).err().lines())
        .containsSubsequence(
            "{\"id\":\"own\",\"text\":\"Skipped - Nothing to pull\"}",
            "{\"id\":\"web\",\"text\":\"Pulling\"}",
            "{\"id\":\"web\",\"text\":\"Pulled\"}");
    assertThat(changes(news, "kill --dry-run")).containsExactly("Killing Container news-web-1");
    assertThat(docker(news, "--progress json kill").exits(0).err())
        .contains("{\"id\":\"Container news-web-1\",\"status\":\"Killed\"}");
    news.write("Dockerfile", "FROM scratch");
    assertThat(changes(news, "build --dry-run")).containsExactly("Building Image news-own:latest");
  }

  private static void hasStates(ComposeDirectory project, String... rows) {
    assertThat(docker(project, "ps -a --format '{{.Name}} {{.State}}'").out().lines())
        .containsExactlyInAnyOrder(rows);
  }

  @Test
  void create_replaces_the_containers_of_changed_services_and_starts_none() throws IOException {
    var file =
        """
        services:
          db: {<<: *base, labels: {revision: %s}}
          app: {<<: *base, depends_on: {db: {condition: service_started, restart: true}}}
          web: {<<: *base, depends_on: [db], environment: {A: %s}}
        """;
    var edit = project("edit", file.formatted("one", "one"));
    docker(edit, "up -d").exits(0);
    var others = docker(edit, "ps -q app web").out();
    docker(edit, "pause web").exits(0);
    docker(edit, "create").exits(0);
    docker(edit, "unpause web").exits(0);

    edit.compose(file.formatted("two", "one"));
    docker(edit, "create --no-recreate").exits(0);
    assertThat(docker(edit, "create --dry-run").exits(0).err())
        .isEqualTo("would stop edit_app\nwould stop edit_db\nwould recreate edit_db\n");
    hasStates(edit, "edit-db-1 running", "edit-app-1 running", "edit-web-1 running");
    docker(edit, "create").exits(0);
    hasStates(edit, "edit-db-1 created", "edit-app-1 exited", "edit-web-1 running");
    docker(edit, "start").exits(0);
    docker(edit, "ps -q app web").prints(others);
    assertThat(changes(edit, "up -d")).isEmpty();

    docker(edit, "stop web").exits(0);
    edit.compose(file.formatted("two", "two"));
    docker(edit, "up --no-start").exits(0);
    hasStates(edit, "edit-db-1 running", "edit-app-1 running", "edit-web-1 created");
    docker(edit, "create --force-recreate app").exits(0);
    hasStates(edit, "edit-db-1 running", "edit-app-1 created", "edit-web-1 created");
    docker(edit, "up --no-start --force-recreate --always-recreate-deps app").exits(0);
    hasStates(edit, "edit-db-1 created", "edit-app-1 created", "edit-web-1 created");
  }

  @Test
  void create_refuses_what_it_cannot_do_and_leaves_a_movable_project_alone() throws IOException {
    var file = "services: {one: {<<: *base, environment: {A: %s}, deploy: {mode: %s}}}";
    var everywhere = project("everywhere", file.formatted("one", "global"));
    docker(everywhere, "up -d").exits(0);
    everywhere.compose(file.formatted("two", "global"));
    assertThat(docker(everywhere, "create").exits(1).err()).contains("compose rm --stop one");
    assertThat(swarm.running("everywhere_one")).hasSize(1);

    var moves = project("moves", file.formatted("one", "replicated"));
    swarm.skep(moves.line("compose up -d")).exits(0);
    var container = swarm.container("moves_one");
    moves.compose(file.formatted("two", "replicated"));
    swarm.skep(moves.line("compose create")).exits(0);
    swarm.skep(moves.line("compose create --force-recreate")).exits(1);
    assertThat(swarm.container("moves_one")).isSameAs(container);
  }

  @Test
  void compatibility_names_new_containers_with_underscores() throws IOException {
    var old =
        project(
            "old", "services: {a: *base, b: {<<: *base, environment: {A: '${A:-}'}}, c: *base}");
    docker(old, "up -d a").exits(0);
    assertThat(docker(old, "--compatibility up -d b").exits(0).err()).doesNotContain("warning");
    old.write(".env", "COMPOSE_COMPATIBILITY=true");
    assertThat(docker(old, "up -d").exits(0).err()).contains("renames no container of old_a");
    hasStates(old, "old-a-1 running", "old_b_1 running", "old_c_1 running");

    old.write(".env", "");
    assertThat(changes(old, "up -d")).isEmpty();
    swarm.skep(old.line("env set A=new")).exits(0);
    hasStates(old, "old-a-1 running", "old_b_1 running", "old_c_1 running");

    var sent = project("sent", "services: {a: *base}");
    assertThat(swarm.skep(sent.line("compose --compatibility up -d")).exits(0).err())
        .contains("only in a project that runs in place");
    swarm.skep(sent.line("compose ps --format {{.Name}}")).prints("sent-a-1\n");
  }

  @Test
  void a_volume_that_is_deleted_is_not_said_to_stay() throws IOException {
    var file = "services: {a: {<<: *base, volumes: ['data:/data', /cache]}}\nvolumes: {data: {}}";
    var gone = project("gone", file);
    docker(gone, "up -d").exits(0);
    assertThat(docker(gone, "rm -s -f -v").exits(0).err())
        .contains("volume gone_data stays")
        .doesNotContainPattern("gone_a-cache\\S* stays");

    docker(gone, "up -d").exits(0);
    assertThat(docker(gone, "down -v --dry-run").exits(0).err()).doesNotContain("keep");
    assertThat(docker(gone, "down -v").exits(0).err()).doesNotContain("stays");
  }

  @Test
  void queries_have_the_shapes_of_compose() throws IOException {
    var ask = project("ask", SERVICES.formatted(8082, "one"));
    var file = ask.path().resolve("compose.yaml").toString();
    docker(ask, "up -d").exits(0);

    var row = JsonText.read(docker(ask, "ps --format json").out());
    assertThat(row.get("Labels").text().replace("com.docker.compose.", "").split(",", -1))
        .contains("project=ask", "service=web", "container-number=1", "oneoff=False")
        .contains("project.working_dir=" + ask.path(), "project.config_files=" + file)
        .noneMatch(label -> label.startsWith("config-hash"));
    assertThat(row.get("Mounts").text()).isEqualTo("ask_data");
    assertThat(row.get("Networks").text()).isEqualTo("ask_default");
    assertThat(docker(ask, "ls --format json").out()).contains(file);
    assertThat(docker(ask, "images --format json").exits(0).out())
        .contains("\"Repository\":\"registry.test/app\",\"Tag\":\"latest\"");
    docker(ask, "volumes -q web").prints("ask_data\n");
    docker(ask, "port web 80").prints("127.0.0.1:8082\n");
    assertThat(docker(ask, "port --protocol udp web 80").exits(1).err()).contains("80/udp");
    assertThat(docker(ask, "port --index 2 web 80").exits(1).err()).contains("container #2");
    assertThat(docker(ask, "--dry-run commit -p=false -m 'a b' web mine:1").exits(0).err())
        .containsPattern("docker commit '--message=a b' '?--pause=false'? \\S+ mine:1");
  }

  @Test
  void a_detached_run_has_its_name_and_goes_at_its_end_only_with_rm() throws IOException {
    var runs = project("runs", "services: {db: {<<: *base, container_name: base}}");
    docker(runs, "run -d --rm --name import db").exits(0);
    docker(runs, "run -d --name export db").exits(0);
    swarm.pass(Duration.ofMinutes(1));
    var jobs = "service ls --format {{.Name}} --filter label=" + OneOffs.STACK + "=runs";
    swarm.skep(jobs).prints("export\nimport\n");
    var task = swarm.client().tasksOfService("import").getFirst();
    assertThat(task.status().containerStatus().orElseThrow().name()).hasValue("import");

    swarm.container("import").run("exit 0");
    swarm.container("export").run("exit 0");
    swarm.pass(Duration.ofSeconds(10));

    swarm.skep(jobs).prints("export\n");
    docker(runs, "run -d --rm --name import db").exits(0);
    docker(runs, "down").exits(0);
  }

  @Test
  void down_leaves_what_compose_leaves() throws IOException {
    var both = "services: {a: *base, b: {<<: *base, profiles: [p]}%s}";
    var left = project("left", both.formatted(", c: *base"));
    docker(left, "--profile p up -d").exits(0);
    assertThat(changes(left, "scale a=2"))
        .containsExactly("Creating Container left-a-2", "Starting Container left-a-2");
    left.compose(both.formatted(""));

    docker(left, "down").exits(0);
    docker(left, "ps --services").prints("b\nc\n");
    docker(left, "down --remove-orphans").exits(0);
    docker(left, "ps --services").prints("b\n");
  }

  @Test
  void what_cannot_be_right_is_refused_before_any_change() throws IOException {
    var kept = project("kept", "services: {db: {<<: *base, volumes: [/data]}}");
    docker(kept, "up -d").exits(0);
    var db = swarm.container("kept_db");

    assertThat(docker(kept, "up -d -V").exits(1).err()).contains("skep volume rm kept_db-data-");
    kept.compose("services: {db: {<<: *base, volumes: [/data], scale: 2}}");
    assertThat(docker(kept, "create").exits(1).err()).contains("compose rm --stop db");
    assertThat(swarm.container("kept_db")).isSameAs(db);

    var copy = project("copy", "services: {db: *base}");
    swarm.skep(copy.line("compose up -d")).exits(0);
    assertThat(swarm.skep(copy.line("compose top")).exits(1).err())
        .contains("copy does not run in place");
  }
}
