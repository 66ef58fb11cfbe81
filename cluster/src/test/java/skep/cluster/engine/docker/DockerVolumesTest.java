package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.cluster.engine.EngineContract.failure;
import static skep.cluster.engine.EngineContract.get;
import static skep.cluster.engine.EngineContract.mounting;
import static skep.cluster.engine.EngineContract.task;

import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.sun.net.httpserver.HttpServer;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.TaskNetworks;
import skep.core.SampleRecords;
import skep.core.volumes.InPlaceVolumes;
import skep.core.volumes.RoundRules;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.protocol.ImageVolumes;
import skep.protocol.VolumeUsage;
import skep.text.JsonText;

/// Volumes of a real Engine with a custom data root, which the daemon sees or does not see.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DockerVolumesTest {
  private static final String SWARM = "volumes-test";
  private static final Marker MARKER = new Marker("v", 2);

  private DockerHost host;
  private DockerEngine engine;
  private DockerVolumes hidden;

  @BeforeAll
  void start() throws Exception {
    assumeTrue(
        "root".equals(System.getProperty("user.name")) && DockerHost.missing().isEmpty(),
        "needs root, dockerd and busybox");
    host = DockerHost.startPrivate();
    engine = DockerEngines.at(host.socket(), SWARM);
    var config =
        DefaultDockerClientConfig.createDefaultConfigBuilder()
            .withDockerHost(host.socket().toString())
            .build();
    hidden =
        new DockerVolumes(
            new EngineConfig(config),
            SWARM,
            Thread::startVirtualThread,
            Path.of("/nonexistent"),
            false);
  }

  @AfterAll
  void close() {
    if (engine != null) {
      get(engine.containers()).forEach(left -> get(engine.remove(left.containerId())));
      engine.close();
      hidden.close();
    }
  }

  private static Optional<Marker> marker(EngineVolumes volumes, String name) {
    return Objects.requireNonNull(get(volumes.list()).get(name)).marker();
  }

  private void write1024Bytes(String volume) throws Exception {
    host.docker(
        "run --name %1$s -v %1$s:/data %2$s busybox dd if=/dev/zero of=/data/file count=2"
            .formatted(volume, DockerHost.IMAGE));
  }

  @Test
  void a_volume_without_its_claimants_label_is_found() throws Exception {
    host.docker("volume create by-hand");
    host.docker("volume create --label skep.claimed-by=ci of-ci");
    var claimants = new TreeMap<>(Map.of("by-hand", "ci", "of-ci", "ci", "absent", "ci"));

    assertThat(get(engine.volumes().unclaimed(claimants))).containsExactly("by-hand");
    host.docker("volume rm by-hand of-ci");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_adopted_volume_keeps_its_marker_until_it_is_removed(boolean isHidden) throws Exception {
    var volumes = isHidden ? hidden : engine.volumes();
    var name = "adopted-" + isHidden;
    host.docker("volume create " + name);
    get(volumes.mark(name, new Marker("v", 1)));
    get(volumes.mark(name, MARKER));
    var rounds = List.<VolumeRound>of();
    for (int i = 0; i < 3; i++) {
      var own = Objects.requireNonNull(get(volumes.list()).get(name));
      rounds = RoundRules.counted(name, own, "c", Instant.EPOCH);
      get(volumes.mark(name, MARKER, rounds));
    }
    assertThat(rounds.getLast().number()).isEqualTo(3);
    assertThat(failure(volumes.mark(name, new Marker("v", 1))))
        .hasMessageContaining("newer marker");
    Thread.sleep(1100); // creation times are whole seconds
    write1024Bytes(name);
    host.docker("volume prune -f");
    host.stopDaemon();
    host.startDaemon();

    assertThat(marker(volumes, name)).contains(MARKER);
    assertThat(get(volumes.list()).keySet()).noneMatch(each -> each.startsWith("skep-marker"));
    Await.await(
        "the size is known",
        () -> get(volumes.usage(name::equals)).getFirst().sizeBytes().equals(Optional.of(1024L)));
    assertThat(failure(volumes.remove(name)))
        .hasMessageContaining("in use by container " + name + " (exited)");

    try (var _ = volumes.watch(() -> {})) {
      host.docker("rm " + name);
      host.docker("volume rm " + name);
      host.docker("volume create " + name);
      Await.await("the marker is gone", () -> marker(volumes, name).isEmpty());
    }
  }

  @Test
  void a_bound_directory_stays_untouched_and_its_loss_is_noticed(@TempDir Path disk)
      throws Exception {
    var data = Files.createDirectory(disk.resolve("data"));
    var volumes = engine.volumes();
    host.docker("volume create -o type=none -o o=bind -o device=" + data + " bound");
    get(volumes.mark("bound", MARKER));
    assertThat(data).isEmptyDirectory();
    assertThat(marker(volumes, "bound")).contains(MARKER);
    write1024Bytes("bound");
    var usage =
        new VolumeUsage(
            "bound",
            "local",
            Optional.of(1024L),
            Optional.of(Files.getLastModifiedTime(data.resolve("file")).toInstant()));
    Await.await("it is measured", () -> get(volumes.usage("bound"::equals)).equals(List.of(usage)));

    var away = Files.move(data, disk.resolve("away"));
    Files.createDirectory(data);
    assertThat(marker(volumes, "bound")).isEmpty();

    Files.copy(away.resolve("file"), data.resolve("file"));
    assertThat(marker(volumes, "bound")).contains(MARKER);
  }

  @Test
  void a_directory_of_a_project_in_place_may_be_replaced_by_an_empty_one(@TempDir Path disk)
      throws Exception {
    var data = Files.createDirectory(disk.resolve("data"));
    var name = InPlaceVolumes.name(data.toString());
    host.docker("volume create -o type=none -o o=bind -o device=" + data + " " + name);
    get(engine.volumes().mark(name, MARKER));

    Files.move(data, disk.resolve("away"));
    Files.createDirectory(data);

    assertThat(marker(engine.volumes(), name)).contains(MARKER);
  }

  @Test
  void file_servers_and_global_plugins_are_shared() throws Exception {
    host.docker("volume create -o type=nfs -o o=addr=127.0.0.1 -o device=:/export nfs");
    try (var plugin = new FakeVolumePlugin("global")) {
      host.docker("volume create -d " + plugin.name() + " global");

      var shared = SampleRecords.volumeCopy(Storage.SHARED);
      assertThat(get(engine.volumes().list()))
          .containsEntry("nfs", shared)
          .containsEntry("global", shared);
    }
  }

  @Test
  void a_local_plugins_volume_has_a_marker() throws Exception {
    var volumes = engine.volumes();
    try (var _ = volumes.watch(() -> {});
        var plugin = new FakeVolumePlugin("local")) {
      host.docker("volume create -d " + plugin.name() + " plugged");
      get(volumes.mark("plugged", MARKER));
      assertThat(get(volumes.list()))
          .containsEntry(
              "plugged",
              new VolumeCopy(
                  Storage.LOCAL,
                  Optional.of(MARKER),
                  false,
                  RoundRules.begun("plugged", MARKER, List.of()),
                  false));

      host.docker("volume rm plugged");
      host.docker("volume create -d " + plugin.name() + " plugged");
      Await.await("the marker is gone", () -> marker(volumes, "plugged").isEmpty());
    }
  }

  @Test
  void an_images_volume_that_nothing_mounts_is_reported() throws Exception {
    host.docker("create --name base -v /data -v /lost " + DockerHost.IMAGE + " sh");
    host.docker("commit base declaring:1");
    var spec = ContainerSpec.ofImage("declaring:1").withCommand(List.of("busybox", "sleep", "600"));
    for (var volume : List.of("named", "")) {
      var id =
          get(engine.create(task("t" + volume, mounting(volume, spec)), TaskNetworks.NONE))
              .containerId();
      get(engine.start(id));

      assertThat(get(engine.volumes().imageVolumes()))
          .containsExactly(new ImageVolumes("t" + volume, List.of("/lost")));
      assertThat(get(engine.volumes().list()).keySet()).noneMatch(DockerVolume::isAnonymous);
      get(engine.remove(id));
    }
  }

  /// A volume plugin that only remembers names.
  private final class FakeVolumePlugin implements Closeable {
    private final Set<String> names = ConcurrentHashMap.newKeySet();
    private final HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    private final Path spec = host.plugins().resolve(name() + ".spec");

    FakeVolumePlugin(String scope) throws IOException {
      server.createContext(
          "/",
          exchange -> {
            try (exchange) {
              var request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
              var volume = request.isBlank() ? "" : JsonText.read(request).get("Name").text();
              var body =
                  ModelJson.bytes(respond(exchange.getRequestURI().getPath(), volume, scope));
              exchange.sendResponseHeaders(200, body.length);
              exchange.getResponseBody().write(body);
            }
          });
      server.start();
      Files.writeString(spec, "tcp://127.0.0.1:" + server.getAddress().getPort());
    }

    String name() {
      return "skep-test-" + server.getAddress().getPort();
    }

    private Map<String, Object> respond(String path, String volume, String scope) {
      return switch (path) {
        case "/Plugin.Activate" -> Map.of("Implements", List.of("VolumeDriver"));
        case "/VolumeDriver.Capabilities" -> Map.of("Capabilities", Map.of("Scope", scope));
        case "/VolumeDriver.Create" -> Map.of("Err", names.add(volume) ? "" : "exists");
        case "/VolumeDriver.Remove" -> Map.of("Err", names.remove(volume) ? "" : "no such volume");
        case "/VolumeDriver.Get" ->
            names.contains(volume)
                ? Map.of("Volume", Map.of("Name", volume))
                : Map.of("Err", "no such volume");
        case "/VolumeDriver.List" ->
            Map.of("Volumes", names.stream().map(each -> Map.of("Name", each)).toList());
        default -> Map.of();
      };
    }

    /// Until its restart, the Engine would wait for this plugin in every listing.
    @Override
    public void close() throws IOException {
      Files.delete(spec);
      try {
        for (var volume : List.copyOf(names)) {
          host.docker("volume rm " + volume);
        }
        server.stop(0);
        host.stopDaemon();
        host.startDaemon();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
  }
}
