package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.transport.DockerHttpClient.Request;
import com.github.dockerjava.transport.DockerHttpClient.Response;
import io.avaje.jsonb.Json;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Proxy;
import java.net.Socket;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import skep.client.ApiPath;
import skep.cluster.engine.ContainerAccess;
import skep.cluster.engine.ContainerAccess.NamespaceDialer;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.protocol.TaskTransfers.PathStat;
import skep.text.Failures;

/// Output, ports and files of containers on a Docker Engine.
record DockerAccess(DockerStreams streams, HeldOutputs outputs, DockerUses uses)
    implements ContainerAccess {
  private static final int CONNECT_MILLIS = 5_000;
  private static final Duration SILENCE = Duration.ofMinutes(5);
  private static final Duration EXTRACT_TIMEOUT = Duration.ofHours(6);

  /// Go's `os.ModeDir`.
  private static final long DIRECTORY_BIT = 1L << 31;

  @Json
  record EngineStat(@Json.Property("mode") long mode, @Json.Property("linkTarget") String link) {
    EngineStat {
      link = Fields.text(link);
    }
  }

  private <T> T typed(Supplier<T> call) {
    return DockerErrors.typed(streams.client(), call).get();
  }

  private String containerOf(String taskId) {
    return typed(() -> streams.containerOf(taskId));
  }

  @Override
  public Optional<ExecProcess> takeOutput(String taskId) {
    var id = containerOf(taskId);
    return outputs.take(id).map(connection -> DockerExec.ofContainer(streams, id, connection));
  }

  /// From inside the container's network namespace, which also reaches a server that binds only the
  /// loopback address. Where the daemon cannot enter it, through a bridge that this host is on.
  @Override
  public Socket connect(String taskId, int port, NamespaceDialer namespaces) throws IOException {
    var id = containerOf(taskId);
    var container = typed(() -> streams.client().inspectContainerCmd(id).exec());
    if (!Boolean.TRUE.equals(container.getState().getRunning())) {
      throw new IOException("the task's container is not running");
    }
    var settings = container.getNetworkSettings();
    var namespace = Path.of(Fields.text(settings.getSandboxKey()));
    var addresses = new ArrayList<>(List.of("127.0.0.1"));
    var bridged = new ArrayList<String>();
    for (var network : settings.getNetworks().values()) {
      var address = Fields.text(network.getIpAddress());
      if (!address.isEmpty()) {
        addresses.add(address);
        if (isHostGateway(network)) {
          bridged.add(address);
        }
      }
    }
    addresses.add("::1");
    Optional<Socket> socket;
    try {
      socket = namespaces.dialInside(namespace, () -> connectAny(addresses, port));
    } catch (IOException cannotEnter) {
      if (bridged.isEmpty()) {
        throw cannotEnter;
      }
      socket = connectAny(bridged, port);
    }
    return socket.orElseThrow(
        () -> new IOException("nothing accepts connections on port " + port + " of the task"));
  }

  /// Otherwise the container's address may belong to another machine, as seen from this host.
  private static boolean isHostGateway(ContainerNetwork network) throws IOException {
    var gateway = Fields.text(network.getGateway());
    return !gateway.isEmpty()
        && NetworkInterface.getByInetAddress(InetAddress.ofLiteral(gateway)) != null;
  }

  private static Optional<Socket> connectAny(List<String> addresses, int port) throws IOException {
    for (var address : addresses) {
      var socket = new Socket(Proxy.NO_PROXY);
      try {
        socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), CONNECT_MILLIS);
        return Optional.of(socket);
      } catch (IOException refused) {
        socket.close();
      }
    }
    return Optional.empty();
  }

  @Override
  public PathStat stat(String taskId, String path) throws IOException {
    var id = containerOf(taskId);
    var _ = blindSpots(id).requireVisible(path);
    return engineStat(id, path);
  }

  @Override
  public Closeable beginUse(String taskId) {
    return uses.begin(taskId);
  }

  @Override
  public List<String> unsavedFiles(String taskId) throws IOException {
    var id = containerOf(taskId);
    var inspected = inspected(id);
    var mounts = new ArrayList<String>();
    inspected.mounts().forEach(mount -> mounts.add(mount.destination()));
    inspected.host().ifPresent(host -> mounts.addAll(host.tmpfs().keySet()));
    try (var response = request("GET", ApiPath.of("containers", id, "changes"))) {
      if (response.getStatusCode() != 200) {
        throw new IOException(EngineHttp.message(response.getBody()));
      }
      var changes = LayerChanges.parse(new String(response.getBody().readAllBytes(), UTF_8));
      return LayerChanges.unsaved(changes, mounts, path -> engineStat(id, path).isDirectory());
    }
  }

  private BlindSpots.Inspected inspected(String id) {
    var path = ApiPath.of("containers", id, "json").toString();
    return typed(() -> http().get(path, BlindSpots.Inspected.class));
  }

  private BlindSpots blindSpots(String id) throws IOException {
    return new BlindSpots(inspected(id), link -> engineStat(id, link).linkTarget());
  }

  private PathStat engineStat(String id, String path) throws IOException {
    try (var response = request("HEAD", archivePath(id, path))) {
      if (response.getStatusCode() == 404) {
        return PathStat.ABSENT;
      }
      var header =
          response.getHeaders().entrySet().stream()
              .filter(each -> each.getKey().equalsIgnoreCase("X-Docker-Container-Path-Stat"))
              .map(each -> each.getValue().getFirst())
              .findFirst()
              .orElseThrow(() ->
                  new IOException(
                      "a parent of " + path + " is not a directory, or cannot be read"));
      var stat = ModelJson.read(EngineStat.class, Base64.getDecoder().decode(header));
      return new PathStat(true, (stat.mode() & DIRECTORY_BIT) != 0, stat.link());
    }
  }

  @Override
  public void archive(String taskId, String path, OutputStream to) throws IOException {
    var id = containerOf(taskId);
    blindSpots(id).requireWhole(path);
    try (var response = request("GET", archivePath(id, path))) {
      if (response.getStatusCode() != 200) {
        throw new IOException(EngineHttp.message(response.getBody()));
      }
      response.getBody().transferTo(to);
    }
  }

  @Override
  public void extract(String taskId, String directory, SeekableByteChannel archive)
      throws IOException {
    var id = containerOf(taskId);
    var spots = blindSpots(id);
    var real = spots.resolved(directory);
    // Not closed, because that would close the caller's channel.
    var tar = new TarArchiveInputStream(Channels.newInputStream(archive.position(0)), "UTF-8");
    for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
      spots.requireEntry(real, entry.getName(), entry.isDirectory());
    }
    var path = archivePath(id, directory).with("noOverwriteDirNonDir", "true");
    var whole = Channels.newInputStream(archive.position(0));
    var _ = http().upload("PUT", path.toString(), whole::transferTo, EXTRACT_TIMEOUT);
  }

  private static ApiPath archivePath(String id, String path) {
    return ApiPath.of("containers", id, "archive").with("path", path);
  }

  private Response request(String method, ApiPath path) throws IOException {
    try {
      return http().execute(Request.builder().method(method).path(path.toString()).build());
    } catch (UncheckedIOException e) {
      throw new IOException("the engine does not respond: " + Failures.message(e), e);
    }
  }

  private EngineHttp http() {
    return new EngineHttp(streams.config(), Optional.of(SILENCE));
  }
}
