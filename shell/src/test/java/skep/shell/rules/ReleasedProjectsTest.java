package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.node.ReleaseData;
import skep.cluster.node.manager.SwarmBackups;
import skep.cluster.sim.VirtualSwarm;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.protocol.backup.BackupException;

/// A swarm gets the specs that a release's own `up` has stored, and then this build runs `up` on
/// the same files. The tasks stay pending, because a backup does not have the mounted project
/// files.
final class ReleasedProjectsTest {
  private static final String LASTING = "shop_backup shop_db shop_web shop_worker";

  /// Earlier releases stored a port on `0.0.0.0` as one on all addresses.
  private static final int FIRST_LEVEL_WITH_ADDRESS_FAMILIES = 45;

  @TempDir Path directory;

  static Stream<ReleaseData> releases() throws IOException {
    return ReleaseData.all().stream().filter(ReleaseData::hasProject);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void the_first_up_after_an_upgrade_replaces_no_task(ReleaseData release)
      throws IOException, BackupException {
    var project = project(release);
    try (var swarm = new VirtualSwarm()) {
      swarm.skep("node update --availability pause node1").exits(0);
      var stack = stack(SwarmBackups.state(release.backup()));
      var response = swarm.client().post("/skep/stacks/shop", stack, "released");
      assertThat(response.status()).as(response.body()).isEqualTo(200);
      var before = templatesAndTasks(swarm);
      assertThat(before).as("four templates and five tasks").hasSize(9);

      var up = swarm.skep(project.line("up --no-wait")).exits(0);

      assertThat(templatesAndTasks(swarm)).as(up.out()).containsExactlyElementsOf(before);
      assertThat(up.out().contains("all -> IPv4 only"))
          .as("the port narrows:%n%s", up.out())
          .isEqualTo(release.level() < FIRST_LEVEL_WITH_ADDRESS_FAMILIES);
      assertThat(swarm.skep("service ls").out()).contains("0.0.0.0:8080");
      assertThat(swarm.skep(project.line("up --dry-run")).exits(0).out())
          .as("the paused node runs no task")
          .contains("shop is unchanged");
    }
  }

  private static List<String> templatesAndTasks(VirtualSwarm swarm) {
    swarm.pass(Duration.ofMinutes(1));
    return Stream.of("service inspect --format {{.Spec.TaskTemplate|json}} ", "service ps -q ")
        .flatMap(command -> swarm.skep(command + LASTING).exits(0).out().lines())
        .toList();
  }

  /// Writes the same files as `lab/release-data`.
  private ComposeDirectory project(ReleaseData release) throws IOException {
    var project =
        ComposeDirectory.create(directory, "shop")
            .write("compose.yaml", withTestImage(Files.readString(release.path("compose.yaml"))))
            .write("conf/site", "site\n")
            .write("conf/.DS_Store", "")
            .write("key", "key\n");
    var modes = Map.of("conf", 0755, "conf/site", 0644, "conf/.DS_Store", 0644, "key", 0400);
    for (var mode : modes.entrySet()) {
      Files.setAttribute(project.path().resolve(mode.getKey()), "unix:mode", mode.getValue());
    }
    return project;
  }

  /// Returns the stored project as a stack document, which refers to objects by name.
  private String stack(ClusterState state) throws IOException {
    var services = specs(state.services(), Service::spec);
    for (var network : state.all(Network.KIND).values()) {
      services = services.replace(network.id(), network.name());
    }
    // The private secret has the owner of its file, and the release ran as root.
    var uid = Files.getAttribute(directory, "unix:uid");
    var gid = Files.getAttribute(directory, "unix:gid");
    services =
        services
            .replaceAll("\"(SecretID|ConfigID|SkepVersionID)\":\"\\w+\"", "\"$1\":\"\"")
            .replace(privateTo(0, 0), privateTo(uid, gid));
    return "{\"networks\":%s,\"secrets\":%s,\"configs\":%s,\"services\":%s}"
        .formatted(
            specs(state.all(Network.KIND), Network::spec),
            specs(state.all(Secret.KIND), Secret::spec),
            specs(state.all(Config.KIND), Config::spec),
            withTestImage(services));
  }

  private static String privateTo(Object uid, Object gid) {
    return "\"UID\":\"%s\",\"GID\":\"%s\",\"Mode\":%d".formatted(uid, gid, 0400);
  }

  private static <T extends ClusterObject> String specs(
      Map<String, T> objects, Function<T, Object> spec) {
    return objects.values().stream()
        .filter(object -> object.name().startsWith("shop_"))
        .map(object -> "\"%s\":%s".formatted(object.name(), ModelJson.write(spec.apply(object))))
        .collect(Collectors.joining(",", "{", "}"));
  }

  /// Replaces the lab's registry, digest and platforms with those of the scripted registry.
  private static String withTestImage(String text) {
    return text.replaceAll("[\\d.]+:5000/", "registry.test/")
        .replaceAll("(?<=\"Platforms\":\\[)[^]]*", "")
        .replaceAll("@sha256:\\p{XDigit}{64}", "@sha256:" + "1".repeat(64));
  }
}
