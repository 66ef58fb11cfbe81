package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.text.JsonText;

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
    assertThat(docker(kept, "create --force-recreate").exits(1).err()).contains("compose stop");
    assertThat(swarm.container("kept_db")).isSameAs(db);

    var copy = project("copy", "services: {db: *base}");
    swarm.skep(copy.line("compose up -d")).exits(0);
    assertThat(swarm.skep(copy.line("compose top")).exits(1).err())
        .contains("copy does not run in place");
  }
}
