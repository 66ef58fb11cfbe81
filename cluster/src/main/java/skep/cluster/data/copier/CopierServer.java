package skep.cluster.data.copier;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import skep.client.DaemonDialer;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.CopierCalls.CommitCall;
import skep.cluster.data.copier.CopierCalls.CopierOperation;
import skep.cluster.data.copier.CopierCalls.CreateCall;
import skep.cluster.data.copier.CopierCalls.FileCall;
import skep.cluster.data.copier.CopierCalls.InstallCall;
import skep.cluster.data.copier.CopierCalls.ReceiveCall;
import skep.cluster.data.copier.CopierCalls.RunCall;
import skep.cluster.data.copier.CopierCalls.SendCall;
import skep.cluster.data.copier.CopierCalls.SendEvent;
import skep.cluster.data.copier.VolumeCopier.PauseExceededException;
import skep.cluster.data.copier.WatchedVolumes.WatchSettings;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.cluster.transfer.Connections;
import skep.model.ModelJson;
import skep.protocol.TransferStream;
import skep.text.Failures;

/// Serves the {@link CopierCalls} in the copier process. A call ends, with its programs, when its
/// connection does.
public final class CopierServer {
  private static final System.Logger LOG = System.getLogger(CopierServer.class.getName());

  private final StoreDisk disk;
  private final InstantSource clock;
  private final WatchSettings watchSettings;
  private final RoundSender.Freezer freezer;
  private final ProgramRunner programs;
  private final Map<Path, CopyStore> stores = new HashMap<>();
  private final Map<String, Attached> attached = new ConcurrentHashMap<>();
  private final Map<String, Leased> directories = new ConcurrentHashMap<>();

  private record Attached(TransferStream stream, CountDownLatch used) {}

  private record Leased(Path directory, Guard guard) {}

  /// Thaws what an earlier copier left frozen.
  ///
  /// @param directory for the files that end with a reboot; no other copier may use it
  public CopierServer(Path directory) throws IOException {
    this(directory, new StoreDisk(), InstantSource.system(), WatchSettings.DEFAULT);
  }

  CopierServer(Path directory, StoreDisk disk, InstantSource clock, WatchSettings watchSettings)
      throws IOException {
    Freeze.thawRecorded(directory);
    this.disk = disk;
    this.clock = clock;
    this.watchSettings = watchSettings;
    this.freezer = new RoundSender.Freezer(directory, new ReentrantLock());
    this.programs = new ProgramRunner(directory.resolve("secrets"));
  }

  /// Whether containers may be frozen by the copier of this directory.
  public static boolean hasFreeze(Path directory) {
    return Files.exists(directory.resolve(Freeze.RECORD));
  }

  /// Serves one call, on the caller's thread.
  public void serve(DaemonDialer.Connection connection) {
    respond(connection, this::dispatch);
  }

  @FunctionalInterface
  private interface Responder {
    void respond(TransferStream stream) throws IOException;
  }

  private static void respond(DaemonDialer.Connection connection, Responder responder) {
    try (var stream = TransferStream.over(connection, "the daemon")) {
      try {
        responder.respond(stream);
        stream.out().close();
      } catch (IOException e) {
        stream.fail(Failures.message(e));
      } catch (RuntimeException e) {
        LOG.log(Level.ERROR, "bug in the copier", e);
        stream.fail("internal error in the copier: " + e);
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "a call did not start", e);
    }
  }

  private void dispatch(TransferStream daemon) throws IOException {
    var operation = CopierOperation.valueOf(daemon.readText());
    var store = store(Path.of(daemon.readText()));
    var argument = daemon.readText();
    switch (operation) {
      case LIST -> RoundMessages.write(daemon, CopyStore.list(store.root()));
      case DELETE -> delete(store, argument, daemon);
      case ATTACH -> attach(daemon);
      case SEND -> send(store, ModelJson.read(SendCall.class, argument), daemon);
      case RECEIVE ->
          new RoundReceiver(store, ModelJson.read(ReceiveCall.class, argument), daemon).run();
      case HOLD -> hold(store, argument, daemon);
      case CREATE -> create(store, ModelJson.read(CreateCall.class, argument), daemon);
      case RUN -> run(store, ModelJson.read(RunCall.class, argument), daemon);
      case COPY_FILE -> copyFile(ModelJson.read(FileCall.class, argument), daemon);
      case INSTALL ->
          new CopyInstaller(store, ModelJson.read(InstallCall.class, argument), daemon, clock)
              .serve();
    }
  }

  private synchronized CopyStore store(Path dataRoot) throws IOException {
    var store = stores.get(dataRoot);
    if (store == null) {
      if (!Files.isDirectory(dataRoot)) {
        throw new IOException(
            "Docker's data root %s is not on the node; copies need an Engine on the same host"
                .formatted(dataRoot));
      }
      store = new CopyStore(CopyStore.rootIn(dataRoot), disk);
      stores.put(dataRoot, store);
    }
    return store;
  }

  private static void delete(CopyStore store, String name, TransferStream daemon)
      throws IOException {
    try (var _ = store.lock(name)) {
      store.removeAll(store.detach(name));
    }
    daemon.writeText("");
  }

  private void attach(TransferStream receiver) throws IOException {
    var id = UUID.randomUUID().toString();
    var connection = new Attached(receiver, new CountDownLatch(1));
    attached.put(id, connection);
    try {
      receiver.writeText(id);
      while (!connection.used().await(1, TimeUnit.SECONDS)) {
        if (attached.containsKey(id)) {
          receiver.requireConnected();
        }
      }
    } catch (InterruptedException e) {
      throw ChildProcess.cancelled();
    } finally {
      attached.remove(id);
    }
  }

  private void send(CopyStore store, SendCall call, TransferStream daemon) throws IOException {
    var connection =
        call.connection().isEmpty() ? receiveHere(store, call) : attached.remove(call.connection());
    if (connection == null) {
      throw new IOException("lost the connection to the target node");
    }
    try (var receiver = connection.stream();
        var watched = new WatchedVolumes(watchSettings);
        var clones = new VolumeClones(store, call.volumes())) {
      var result = new RoundSender(call, daemon, receiver, freezer, clock, watched, clones).run();
      RoundMessages.write(daemon, new SendEvent(SendEvent.Kind.DONE, 0, ModelJson.write(result)));
    } catch (PauseExceededException e) {
      RoundMessages.write(
          daemon, new SendEvent(SendEvent.Kind.GIVEN_UP, e.needed().toMillis(), e.reason()));
    } finally {
      connection.used().countDown();
    }
  }

  private static Attached receiveHere(CopyStore store, SendCall send) throws IOException {
    var names = send.volumes().stream().map(CopierCalls.LocalVolume::name).toList();
    var call = new ReceiveCall(send.name(), names, send.nodeId(), send.firstUserId(), true);
    var pair = Connections.pair();
    var _ =
        ChildProcess.thread(
            () -> respond(pair.far(), sender -> new RoundReceiver(store, call, sender).run()));
    return new Attached(TransferStream.over(pair.near(), "the store"), new CountDownLatch(1));
  }

  private void hold(CopyStore store, String name, TransferStream daemon) throws IOException {
    var held = store.hold(name);
    try (var _ = held.lease();
        var _ = lease(new Leased(held.tree(), daemon::requireConnected), daemon)) {
      RoundMessages.write(daemon, held.copy());
      var _ = daemon.in().read();
    }
  }

  private CopyStore.Lease lease(Leased leased, TransferStream daemon) throws IOException {
    var id = UUID.randomUUID().toString();
    directories.put(id, leased);
    try {
      daemon.writeText(id);
    } catch (IOException e) {
      directories.remove(id);
      throw e;
    }
    return () -> directories.remove(id);
  }

  private void create(CopyStore store, CreateCall call, TransferStream daemon) throws IOException {
    var filled = store.temporary();
    var draft = store.temporary();
    try (var _ = store.lockForRound(call.name())) {
      disk.requireRoom(store.root(), call.expectedBytes());
      Files.createDirectory(filled);
      CommitCall commit;
      var guard = store.roomGuard().and(daemon::requireConnected);
      try (var _ = lease(new Leased(filled, guard), daemon)) {
        commit = RoundMessages.read(daemon, CommitCall.class);
      }
      var volumes = arrange(filled, commit, Files.createDirectories(CopyStore.tree(draft)));
      var id = UUID.randomUUID().toString();
      var copy = new WholeCopy(call.name(), id, commit.instant(), call.nodeId(), false, volumes);
      disk.sync(draft);
      store.commit(draft, copy);
      store.removeAll(store.unused(call.name()));
      RoundMessages.write(daemon, copy);
    } finally {
      store.removeAll(List.of(filled, draft));
    }
  }

  /// Moves the directories that a commit names into a tree, each with its record.
  private static List<CopiedVolume> arrange(Path filled, CommitCall commit, Path tree)
      throws IOException {
    if (commit.directories().isEmpty()) {
      throw new IOException("a copy needs at least one volume");
    }
    var base = filled.toRealPath();
    var volumes = new ArrayList<CopiedVolume>();
    for (var entry : commit.directories().entrySet()) {
      var name = WholeCopy.requireName(entry.getKey());
      var source = base.resolve(entry.getValue()).normalize();
      if (!source.startsWith(base) || !Files.isDirectory(source) || !isReal(source)) {
        throw new IOException("the copy has no directory for volume " + name);
      }
      var record = source.resolveSibling(CopyStore.RECORDS).resolve(source.getFileName());
      if (record.startsWith(base)
          && Files.isRegularFile(record, NOFOLLOW_LINKS)
          && isReal(record)) {
        Files.move(record, Files.createDirectories(tree.resolve(CopyStore.RECORDS)).resolve(name));
      }
      long bytes = TreeSize.of(Files.move(source, tree.resolve(name)), Guard.NONE).bytes();
      volumes.add(new CopiedVolume(name, Optional.empty(), new TreeMap<>(), bytes));
    }
    return volumes;
  }

  private static boolean isReal(Path path) throws IOException {
    return path.toRealPath().equals(path);
  }

  private void copyFile(FileCall call, TransferStream daemon) throws IOException {
    var leased = directories.get(call.directory());
    if (leased == null) {
      throw new IOException("the copy is no longer held");
    }
    var target = leased.directory().resolve(WholeCopy.requireName(call.name()));
    var guard = leased.guard().and(daemon::requireConnected);
    var copy =
        new FileCopy(Path.of(call.path()), target, freezer.directory(), call.maxPause(), guard);
    disk.requireRoom(leased.directory(), copy.size());
    freezer.lock().lock();
    try {
      daemon.writeText("");
      copy.run(ModelJson.readList(String.class, daemon.readText()).stream().map(Path::of).toList());
    } finally {
      freezer.lock().unlock();
    }
    daemon.writeText(String.valueOf(Files.size(target)));
  }

  private void run(CopyStore store, RunCall call, TransferStream daemon) throws IOException {
    var empty = Files.createDirectory(store.temporary());
    try {
      var leased = call.directory().map(directories::get);
      if (leased.isEmpty() && call.directory().isPresent()) {
        throw new IOException("the copy is no longer held");
      }
      // A repository or a cache may be on this disk.
      long minFreeBytes = disk.budget(empty).backupReserveBytes();
      Guard guard =
          () -> {
            daemon.requireConnected();
            if (disk.budget(store.root()).freeBytes() < minFreeBytes) {
              store.roomGuard().check();
            }
          };
      programs.run(
          call.program(),
          leased.map(Leased::directory).orElse(empty),
          store.root().resolve("home"),
          guard.and(leased.map(Leased::guard).orElse(Guard.NONE)),
          daemon);
    } finally {
      store.removeAll(List.of(empty));
    }
  }
}
