package skep.cluster.data.copier;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.model.ModelJson;
import skep.text.Failures;

/// The copies on a node's disk. Thread-safe; one process at a time may write.
///
///     copies/NAME/whole.json       the manifest; renaming it into place is the commit
///     copies/NAME/ID/tree/VOLUME   the files. The manifest's ID is whole, any other is a draft
///     copies/NAME/ID/stamps/       what is known about them; absent while they change
///     copies/NAME/installing       the whole copy is becoming the data
///     tmp/                         emptied at each start
final class CopyStore {
  private static final System.Logger LOG = System.getLogger(CopyStore.class.getName());

  /// In a tree: the records of what `skep up` has sent to each volume.
  static final String RECORDS = ".skep-files";

  private static final String MANIFEST = "whole.json";

  /// A call that was just cancelled needs a moment to end its programs.
  private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration DRAFT_LIFETIME = Duration.ofDays(1);

  private final Path root;
  private final StoreDisk disk;
  private final Set<String> locked = new HashSet<>();

  /// Directories of copies, once for each reader.
  private final List<Path> held = new ArrayList<>();

  /// Releases a lock or hold.
  interface Lease extends AutoCloseable {
    @Override
    void close();
  }

  CopyStore(Path root, StoreDisk disk) throws IOException {
    this.root = root;
    this.disk = disk;
    Directories.createPrivate(root);
    for (var name : List.of("copies", "tmp", "home")) {
      Files.createDirectories(root.resolve(name));
    }
    removeAll(Directories.list(root.resolve("tmp")));
    removeAll(abandoned());
  }

  /// Names without a whole copy are not listed, so after a crash nobody may ask to delete them.
  private List<Path> abandoned() throws IOException {
    var limit = FileTime.from(Instant.now().minus(DRAFT_LIFETIME));
    var found = new ArrayList<Path>();
    for (var name : Directories.list(root.resolve("copies"))) {
      if (Files.notExists(name.resolve(MANIFEST)) && lastChange(name).compareTo(limit) < 0) {
        found.add(name);
      }
    }
    return found;
  }

  /// Each round changes the directory of its draft.
  private static FileTime lastChange(Path name) throws IOException {
    var times = new ArrayList<>(List.of(Files.getLastModifiedTime(name)));
    for (var draft : Directories.list(name)) {
      times.add(Files.getLastModifiedTime(draft));
    }
    return Collections.max(times);
  }

  /// The store of an engine. It is on the file system of the volumes, so that a rename installs a
  /// copy.
  static Path rootIn(Path dataRoot) {
    return dataRoot.resolve("skep-copies");
  }

  /// Any process may call this at any time.
  static List<WholeCopy> list(Path root) throws IOException {
    var copies = new ArrayList<WholeCopy>();
    for (var directory : Directories.list(root.resolve("copies"))) {
      manifest(directory).ifPresent(copies::add);
    }
    return copies;
  }

  /// Any process may call this at any time.
  static boolean hasTemporaries(Path root) throws IOException {
    return !Directories.list(root.resolve("tmp")).isEmpty();
  }

  private static Optional<WholeCopy> manifest(Path directory) throws IOException {
    var file = directory.resolve(MANIFEST);
    try {
      return Optional.of(ModelJson.read(WholeCopy.class, Files.readAllBytes(file)));
    } catch (NoSuchFileException none) {
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " is damaged; move its directory away", e);
    }
  }

  Path root() {
    return root;
  }

  StoreDisk disk() {
    return disk;
  }

  /// Fails before the disk is full.
  Guard roomGuard() {
    return () -> disk.requireRoom(root, 0);
  }

  Path directory(String name) throws IOException {
    return root.resolve("copies").resolve(WholeCopy.requireName(name));
  }

  Path directory(WholeCopy copy) throws IOException {
    return directory(copy.name()).resolve(copy.id());
  }

  static Path tree(Path directory) {
    return directory.resolve("tree");
  }

  Path installFlag(String name) throws IOException {
    return directory(name).resolve("installing");
  }

  Optional<WholeCopy> whole(String name) throws IOException {
    return manifest(directory(name));
  }

  /// A path that does not exist.
  Path temporary() {
    return root.resolve("tmp").resolve(UUID.randomUUID().toString());
  }

  /// Needed for every change of a name.
  synchronized Lease lock(String name) throws IOException {
    awaitUnless(() -> locked.contains(name), "copy " + name + " is being written");
    locked.add(name);
    return () -> release(() -> locked.remove(name));
  }

  /// Needed to write a new copy.
  Lease lockForRound(String name) throws IOException {
    var lease = lock(WholeCopy.requireWritableName(name));
    if (Files.exists(installFlag(name))) {
      lease.close();
      throw halfInstalled(name);
    }
    return lease;
  }

  private static IOException halfInstalled(String name) {
    return new IOException(
        "copy %s is partly installed; repeat the command that installs it".formatted(name));
  }

  record Held(WholeCopy copy, Path tree, Lease lease) {}

  synchronized Held hold(String name) throws IOException {
    var copy = whole(name).orElseThrow(() -> new IOException("the node has no copy " + name));
    if (Files.exists(installFlag(name))) {
      throw halfInstalled(name);
    }
    var directory = directory(copy);
    held.add(directory);
    return new Held(copy, tree(directory), () -> release(() -> held.remove(directory)));
  }

  private synchronized void release(Runnable change) {
    change.run();
    notifyAll();
  }

  /// Waits for the readers of a name. No new one comes while the caller holds this monitor.
  synchronized void requireUnheld(String name) throws IOException {
    var directory = directory(name);
    awaitUnless(
        () -> held.stream().anyMatch(each -> each.startsWith(directory)),
        "copy " + name + " is being read, probably for a backup");
  }

  private synchronized void awaitUnless(BooleanSupplier isBusy, String why) throws IOException {
    long deadline = System.nanoTime() + BUSY_TIMEOUT.toNanos();
    try {
      while (isBusy.getAsBoolean()) {
        long millis = (deadline - System.nanoTime()) / 1_000_000;
        if (millis <= 0) {
          throw new IOException(why + "; try again later");
        }
        wait(millis);
      }
    } catch (InterruptedException e) {
      throw ChildProcess.cancelled();
    }
  }

  /// A directory for the next round, as like the source as possible: the last draft or the previous
  /// whole copy, else a duplicate of the whole copy. It shares no file with the whole copy.
  ///
  /// @param bytes that the round will need in all
  /// @param entries files and directories, likewise
  Path draft(String name, long bytes, long entries, Guard guard) throws IOException {
    var unused = unused(name);
    if (!unused.isEmpty()) {
      removeAll(unused.subList(1, unused.size()));
      var present = TreeSize.of(unused.getFirst(), guard);
      disk.requireRoom(root, bytes - present.bytes());
      disk.requireInodes(root, entries - present.entries());
      return unused.getFirst();
    }
    var whole = whole(name);
    disk.requireRoom(root, Math.max(bytes, whole.map(WholeCopy::bytes).orElse(0L)));
    disk.requireInodes(root, entries);
    var seed = temporary();
    try {
      if (whole.isPresent()) {
        ChildProcess.run(guard, "cp", "-a", directory(whole.get()).toString(), seed.toString());
        disk.sync(root);
      } else {
        Files.createDirectories(tree(seed));
      }
      var draft = Files.createDirectories(directory(name)).resolve(seed.getFileName());
      disk.rename(seed, draft);
      return draft;
    } finally {
      removeAll(List.of(seed));
    }
  }

  /// The directories of a name that are neither whole nor read.
  synchronized List<Path> unused(String name) throws IOException {
    var whole = whole(name).map(WholeCopy::id).orElse("");
    return Directories.list(directory(name)).stream()
        .filter(each -> Files.isDirectory(each) && !each.endsWith(whole) && !held.contains(each))
        .toList();
  }

  /// Makes a synced directory the whole copy.
  void commit(Path draft, WholeCopy copy) throws IOException {
    var directory = Files.createDirectories(directory(copy.name()));
    disk.rename(draft, directory(copy));
    AtomicFile.sync(root.resolve("copies"));
    disk.write(directory.resolve(MANIFEST), ModelJson.bytes(copy));
  }

  /// Takes a name out of the store at once. Returns its files, for {@link #removeAll}.
  synchronized List<Path> detach(String name) throws IOException {
    requireUnheld(name);
    return discard(directory(name));
  }

  /// The same for any path in the store.
  List<Path> discard(Path path) throws IOException {
    if (Files.notExists(path, NOFOLLOW_LINKS)) {
      return List.of();
    }
    var doomed = temporary();
    disk.rename(path, doomed);
    return List.of(doomed);
  }

  /// Deletes directories. A draft first loses its name, so that half of it is never used.
  void removeAll(List<Path> paths) {
    for (var path : paths) {
      try {
        for (var doomed : path.startsWith(root.resolve("tmp")) ? List.of(path) : discard(path)) {
          if (Files.exists(doomed, NOFOLLOW_LINKS)) {
            ChildProcess.run(Guard.NONE, "rm", "-rf", doomed.toString());
          }
        }
      } catch (IOException e) {
        LOG.log(Level.WARNING, "cannot delete " + path + ": " + Failures.message(e));
      }
    }
  }
}
