package skep.cluster.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.Outages;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.sim.SimCluster.Host;
import skep.cluster.transfer.Connections;
import skep.common.Api;
import skep.core.requests.ControlRequest;
import skep.model.BackupResultBuilder;
import skep.model.ModelJson;
import skep.model.VolumeBackup;
import skep.protocol.BackupSnapshotBuilder;
import skep.protocol.MountSources;
import skep.protocol.MountSources.DeclaredVolumes;
import skep.protocol.MountSources.HostPath;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.StatsHistory;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.BackupSnapshot;

/// Answers what a command asks of hosts and of the backup repository, which simulated daemons lack.
/// It also keeps `doctor` from testing this machine and its network.
final class ShopHosts {
  /// The error of a command that has come as far as reading diverged data into a file.
  static final String EXPORTED = "the simulation has saved the copy";

  static final String NO_LOGS = "simulated programs log nothing";

  private static final List<String> REAL_NETWORK =
      List.of(
          "/skep/hosts", "/skep/outgoing", "/skep/probes", "/skep/registry-check", "/skep/logins");

  private final SimScheduler world;
  private final SimCluster cluster;
  private final ShopSite site;
  private final Optional<Host> inPlace;
  private final List<TransferStream> streams = new ArrayList<>();
  private Optional<Snapshot> snapshot = Optional.empty();
  private int restores;

  record Snapshot(BackupSnapshot listed, long content) {}

  /// @param inPlace the host on which commands are typed, if the project runs in place
  ShopHosts(SimScheduler world, SimCluster cluster, ShopSite site, Optional<Host> inPlace) {
    this.world = world;
    this.cluster = cluster;
    this.site = site;
    this.inPlace = inPlace;
  }

  Optional<Snapshot> snapshot() {
    return snapshot;
  }

  /// Backs up the database, and records that as the leader does. The repository keeps one snapshot.
  void backUp(Host home) {
    var now = world.now();
    var id = "%08x".formatted(now.getEpochSecond());
    var volumes = List.of(WriteLedger.VOLUME);
    var listed =
        BackupSnapshotBuilder.builder()
            .id(id)
            .takenAt(now)
            .volumes(volumes)
            .swarm("cluster")
            .sizeBytes(Optional.of(1L))
            .build();
    snapshot = Optional.of(new Snapshot(listed, WriteLedger.content(home)));
    var result =
        Optional.of(
            BackupResultBuilder.builder()
                .runId(id)
                .destination("s3:store/shop")
                .node(home.name)
                .volumes(volumes)
                .takenAt(Optional.of(now))
                .snapshot(id)
                .sizeBytes(1)
                .build());
    var record =
        VolumeBackup.of(WriteLedger.VOLUME)
            .withLastResult(result)
            .withLastBackup(result)
            .withUpdatedAt(now);
    var _ = cluster.submit("backup " + id, new ControlRequest.StoreResult(List.of(record)));
  }

  void close() {
    streams.forEach(TransferStream::close);
  }

  /// @param line the command that uses the connection
  Api around(SimConnection connection, String line) {
    return new Connection(connection, line.equals("doctor"));
  }

  private Host host(String nodeId) {
    return cluster.hosts().values().stream()
        .filter(host -> SimCluster.nodeId(host.name).equals(nodeId))
        .filter(host -> host.isRunning() && !site.isolated.contains(host.name))
        .findFirst()
        .orElseThrow(
            () -> new ApiException(400, "the node is not connected to the leader", "", ""));
  }

  private String runningContainers(Host host) {
    return host.engine.all().values().stream()
        .filter(container -> container.phase() == Phase.RUNNING)
        .map(container -> "\"%s\":\"running\"".formatted(container.taskId()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  private String composeContainers() {
    return inPlace.stream()
        .flatMap(host -> host.engine.foreign.values().stream())
        .map(it ->
            "{\"Names\":[\"/%s\"],\"Labels\":{\"com.docker.compose.config-hash\":\"1\"}}"
                .formatted(it.name()))
        .collect(Collectors.joining(",", "[", "]"));
  }

  private String mountSources(MountSources asked) {
    var paths =
        asked.paths().stream().map(it -> new HostPath(it, true, true, false, false)).toList();
    var images =
        asked.images().stream().map(it -> new DeclaredVolumes(it, List.of(), List.of())).toList();
    return ModelJson.write(
        cluster.committed().nodes().keySet().stream()
            .map(node -> new NodeSources(node, "", paths, images))
            .toList());
  }

  private String noNumbers() {
    Instant now = world.now();
    return ModelJson.write(
        new StatsHistory(
            now.minusSeconds(3_600),
            now,
            Duration.ofHours(1),
            Optional.empty(),
            List.of(),
            List.of()));
  }

  /// A stream on which the node has already sent everything.
  private TransferStream reply(String text, String bytes) {
    try {
      var pair = Connections.pair();
      var near = TransferStream.over(pair.near(), "the node");
      var far = TransferStream.over(pair.far(), "the command");
      streams.add(far);
      far.writeText(text);
      if (!bytes.isEmpty()) {
        far.out().write(bytes.getBytes(UTF_8));
        far.out().close();
      }
      return near;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  TransferStream transfer(TransferRequest request) {
    return switch (request.kind()) {
      case VolumeBackups.LIST ->
          reply(ModelJson.write(snapshot.map(Snapshot::listed).stream().toList()), "");
      case VolumeBackups.RESTORE -> {
        var copy = "restore-" + ++restores;
        var content = Map.of(WriteLedger.VOLUME, snapshot.orElseThrow().content());
        host(request.node()).copyStore.put(copy, new TreeMap<>(content));
        yield reply(copy, "");
      }
      case VolumeBackups.DISCARD -> reply("", "");
      case VolumeBackups.EXPORT -> throw new ApiException(400, EXPORTED, "", "");
      default -> {
        var task = Objects.requireNonNull(request.params().get(TaskTransfers.TASK), request.kind());
        if (!site.accepts(task)) {
          throw new ApiException(400, "Connection refused", "PRECONDITION", "");
        }
        yield reply("", "HTTP/1.1 200 \r\n\r\n");
      }
    };
  }

  private final class Connection implements Api {
    private final SimConnection swarm;
    private final boolean isDoctor;

    Connection(SimConnection swarm, boolean isDoctor) {
      this.swarm = swarm;
      this.isDoctor = isDoctor;
    }

    private String route(ApiPath path) {
      var route = path.toString().replaceFirst("\\?.*", "");
      if (isDoctor && REAL_NETWORK.contains(route)) {
        throw Outages.cannotConnect();
      }
      return route;
    }

    @Override
    public String get(ApiPath path) {
      var route = route(path);
      if (route.equals(StatsHistory.PATH)) {
        return noNumbers();
      } else if (route.equals("/skep/status")) {
        // Without `check`, for which managers would call each other.
        return swarm.get(ApiPath.of("skep", "status"));
      } else if (route.equals("/containers/json")) {
        return composeContainers();
      } else if (route.matches("/skep/nodes/[^/]+/containers")) {
        return runningContainers(host(route.split("/", -1)[3]));
      } else if (route.equals("/info") && inPlace.isPresent()) {
        return swarm
            .get(path)
            .replace("\"n1\"", "\"" + SimCluster.nodeId(inPlace.get().name) + "\"");
      }
      return swarm.get(path);
    }

    private Optional<String> ownResponse(ApiPath path, String json) {
      var route = route(path);
      if (route.endsWith("/mount-sources") && inPlace.isPresent()) {
        return Optional.of(mountSources(ModelJson.read(MountSources.class, json)));
      }
      return route.endsWith("/ticket") ? Optional.of("{\"ID\":\"ticket\"}") : Optional.empty();
    }

    @Override
    public String post(ApiPath path, String json) {
      return ownResponse(path, json).orElseGet(() -> swarm.post(path, json));
    }

    @Override
    public String post(ApiPath path, String json, String requestId) {
      return ownResponse(path, json).orElseGet(() -> swarm.post(path, json, requestId));
    }

    @Override
    public String delete(ApiPath path) {
      return deleted(path, swarm.delete(path));
    }

    @Override
    public String delete(ApiPath path, String requestId) {
      return deleted(path, swarm.delete(path, requestId));
    }

    /// The node deletes the copy of a volume when the leader has accepted that.
    private String deleted(ApiPath path, String response) {
      var node = SimConnection.requestOf("DELETE", path, "").query("node");
      node.map(ShopHosts.this::host).ifPresent(host -> host.engine.disk.remove(WriteLedger.VOLUME));
      return response;
    }

    @Override
    public long leaderResponses() {
      return swarm.leaderResponses();
    }

    @Override
    public LineFeed stream(ApiPath path) {
      if (route(path).endsWith("/logs")) {
        throw new ApiException(400, NO_LOGS, "", "");
      }
      return swarm.stream(path);
    }

    @Override
    public TransferStream transfer(TransferRequest request) {
      return swarm.transfer(request);
    }

    @Override
    public boolean isLocal() {
      return !isDoctor;
    }
  }
}
