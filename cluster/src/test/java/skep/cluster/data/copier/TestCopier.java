package skep.cluster.data.copier;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import skep.client.DaemonDialer;
import skep.cluster.data.copier.WatchedVolumes.WatchSettings;
import skep.cluster.engine.EngineData;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.transfer.Connections;
import skep.cluster.transfer.Transfers;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.protocol.ImageVolumes;
import skep.protocol.TransferGrant;
import skep.protocol.TransferRequest;
import skep.protocol.VolumeUsage;

/// A node with the real copier and its real programs, over a directory and without root. The Engine
/// is simulated, a container's cgroup is a plain directory, and the copier runs in this process.
public final class TestCopier implements AutoCloseable {
  private final String nodeId;
  private final Path root;
  private final Transfers transfers;
  private final NodeCopier copier;
  private final Map<String, TestCopier> peers = new ConcurrentHashMap<>();
  private final Map<String, DaemonDialer.Connection> granted = new ConcurrentHashMap<>();
  private final Map<String, Marker> markers = new ConcurrentHashMap<>();
  private final Map<String, EngineData.VolumePlace> places = new ConcurrentHashMap<>();
  private final List<Thread> calls = new CopyOnWriteArrayList<>();
  private volatile CopierServer server;

  /// From the next {@link #restart} on.
  volatile WatchSettings watchSettings = WatchSettings.DEFAULT;

  final List<EngineData.RunningUser> running = new CopyOnWriteArrayList<>();
  volatile int firstUserId;

  /// The record beside each marker.
  final Map<String, List<VolumeRound>> rounds = new ConcurrentHashMap<>();

  /// Gets each write of a marker, and may fail before or after it.
  volatile Consumer<Runnable> marking = Runnable::run;

  /// Runs after the live passes, right before a freeze.
  volatile Runnable beforeFreeze = () -> {};

  /// Added to the copier's clock, so that new files count as settled.
  volatile Duration clockAhead = Duration.ZERO;

  /// Skips the test if rsync is missing.
  public TestCopier(String nodeId, Path directory) throws IOException {
    requireProgram("rsync");
    this.nodeId = nodeId;
    this.root = Files.createDirectories(directory);
    this.server = server(new UnsyncedDisk());
    this.transfers =
        new Transfers(
            nodeId, this::grant, grant -> Objects.requireNonNull(granted.remove(grant.id())));
    this.copier =
        new NodeCopier(nodeId, new Volumes(), new Data(), this::dial, transfers, () -> {});
  }

  /// Skips the test if the copier would not find the program.
  public static void requireProgram(String name) {
    try {
      var _ = ChildProcess.find(name);
    } catch (IOException missing) {
      abort("no " + name + " program on the PATH");
    }
  }

  public synchronized void advanceClock(Duration time) {
    clockAhead = clockAhead.plus(time);
  }

  public VolumeCopier copier() {
    return copier;
  }

  /// Creates a volume unless it exists, and returns the directory of its data.
  public Path volume(String name) throws IOException {
    return volume(name, root.resolve("volumes/" + name + "/_data"), new TreeMap<>());
  }

  Path volume(String name, Path data, SortedMap<String, String> labels) throws IOException {
    var own = Files.createDirectories(root.resolve("volumes").resolve(name));
    if (!places.containsKey(name)) {
      Files.createDirectories(data);
      places.put(name, new EngineData.VolumePlace(name, data, own, !data.startsWith(own), labels));
    }
    return place(name).data();
  }

  EngineData.VolumePlace place(String name) {
    return Objects.requireNonNull(places.get(name));
  }

  public Optional<Marker> marker(String volume) {
    return Optional.ofNullable(markers.get(volume));
  }

  public void mark(String volume, Marker marker) {
    markers.put(volume, marker);
  }

  /// Starts a container that writes all volumes, and returns its `freezer.state`.
  public Path startWriter(String name) throws IOException {
    var cgroup = Files.createDirectories(root.resolve("cgroups").resolve(name));
    running.add(new EngineData.RunningUser(name, name, 1, true));
    return Files.writeString(cgroup.resolve("freezer.state"), "THAWED\n");
  }

  /// Lets this node open transfers to another.
  public void connect(TestCopier target) {
    peers.put(target.nodeId, target);
  }

  Transfers transfers() {
    return transfers;
  }

  Path store() {
    return CopyStore.rootIn(root);
  }

  /// Replaces the copier, when its calls have ended.
  void restart(StoreDisk disk) throws IOException {
    awaitIdle();
    server = server(disk);
  }

  void awaitIdle() {
    try {
      for (var call : calls) {
        call.join();
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private CopierServer server(StoreDisk disk) throws IOException {
    var directory = Files.createDirectories(root.resolve("run"));
    return new CopierServer(directory, disk, () -> Instant.now().plus(clockAhead), watchSettings);
  }

  private DaemonDialer.Connection dial() throws IOException {
    var pair = Connections.pair();
    calls.add(ChildProcess.thread(() -> server.serve(pair.far())));
    return pair.near();
  }

  private TransferGrant grant(TransferRequest request) {
    var target = Objects.requireNonNull(peers.get(request.node()));
    var id = UUID.randomUUID().toString();
    var grant = new TransferGrant(id, nodeId, nodeId, target.nodeId, request, "manager", "");
    try {
      var pair = Connections.pair();
      granted.put(id, pair.near());
      target.granted.put(id, pair.far());
      target.transfers.announced(grant);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return grant;
  }

  @Override
  public void close() {
    awaitIdle();
    transfers.close();
  }

  /// Syncing the whole file system would wait for everything else on the machine.
  static class UnsyncedDisk extends StoreDisk {
    @Override
    void sync(Path path) throws IOException {}
  }

  private final class Data implements EngineData {
    @Override
    public DataRoot root() {
      return new DataRoot(root, firstUserId);
    }

    @Override
    public Optional<VolumePlace> locate(String volume) {
      return Optional.ofNullable(places.get(volume));
    }

    @Override
    public List<RunningUser> users(List<VolumePlace> volumes) {
      return volumes.isEmpty() ? List.of() : List.copyOf(running);
    }

    @Override
    public Path freezer(RunningUser container) {
      beforeFreeze.run();
      return root.resolve("cgroups").resolve(container.id());
    }

    @Override
    public void noteFreeze(RunningUser container, Instant start, Duration length) {}

    @Override
    public void create(String volume, SortedMap<String, String> options) {
      try {
        volume(volume, Path.of(Objects.requireNonNull(options.get("device"))), new TreeMap<>());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void unmark(String volume) {
      markers.remove(volume);
    }
  }

  private final class Volumes implements EngineVolumes {
    @Override
    public CompletableFuture<SortedMap<String, VolumeCopy>> list() {
      var copies = new TreeMap<String, VolumeCopy>();
      places
          .keySet()
          .forEach(name ->
              copies.put(
                  name,
                  new VolumeCopy(
                      Storage.LOCAL,
                      marker(name),
                      false,
                      rounds.getOrDefault(name, List.of()),
                      false)));
      return CompletableFuture.completedFuture(copies);
    }

    @Override
    public CompletableFuture<Void> create(String name, SortedMap<String, String> labels) {
      try {
        volume(name, root.resolve("volumes/" + name + "/_data"), labels);
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
      return CompletableFuture.allOf();
    }

    @Override
    public CompletableFuture<Void> mark(String name, Marker marker, List<VolumeRound> record) {
      try {
        marking.accept(() -> {
          markers.put(name, marker);
          rounds.put(name, record);
        });
      } catch (UncheckedIOException e) {
        return CompletableFuture.failedFuture(e);
      }
      return CompletableFuture.allOf();
    }

    @Override
    public CompletableFuture<Void> remove(String name) {
      throw new UnsupportedOperationException("the copier deletes no volume");
    }

    @Override
    public CompletableFuture<List<VolumeUsage>> usage(Predicate<String> names) {
      return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletableFuture<List<ImageVolumes>> imageVolumes() {
      return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public AutoCloseable watch(Runnable changed) {
      return () -> {};
    }
  }
}
