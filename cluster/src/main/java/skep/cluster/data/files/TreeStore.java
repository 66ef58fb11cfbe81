package skep.cluster.data.files;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealKey;
import skep.cluster.seal.SealKey.SealException;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.TreeExchange;
import skep.spec.ProjectMount;
import skep.text.Failures;

/// The trees that a node holds. Manifests and blobs are encrypted with the node's data key, like
/// the Raft log; versions of a tree share their blobs. A damaged file is deleted when it is read,
/// so that it is fetched again. Thread-safe.
final class TreeStore implements TreeExchange.TreeSink, TreeExchange.BlobSource {
  /// How long a tree stays after its last use. Covers the time from upload to deployment, and a
  /// manager that has not caught up with the log.
  static final Duration GRACE = Duration.ofMinutes(10);

  private static final int CHUNK_BYTES = 64 << 10;
  private static final long UNPACKED_ENTRY_BYTES = 4 << 10;
  private static final String SEALED = "sealed-";
  private static final String RESEALING = "resealing";
  private static final String INCOMING = "incoming-";

  private final Path root;
  private final Path unpacked;
  private final DataKeys dataKeys;
  private final Map<SealKey, Sealed> byKey = new ConcurrentHashMap<>();
  private final InstantSource clock;
  private final TreeSpace space;

  /// Last use, by tree id. A tree that is not listed counts as used now.
  private final Map<String, Instant> lastUse = new ConcurrentHashMap<>();

  /// When a manager last needed each tree for the swarm.
  private final Map<String, Instant> lastKept = new ConcurrentHashMap<>();

  /// When the first transfer since the last removal of blobs ended. The blobs of a failed one wait
  /// for the next attempt; later transfers do not extend that time.
  private volatile Optional<Instant> strayBlobsSince;

  private final Set<Pin> pins = ConcurrentHashMap.newKeySet();

  /// Read: files are being added or unpacked. Write: they are being removed or resealed. No thread
  /// waits for the network while it holds this lock.
  private final ReadWriteLock lock = new ReentrantReadWriteLock();

  /// The directory of the files that one data key seals.
  private record Sealed(Path directory, SealKey key) {}

  /// Keeps trees and blobs from the sweep until it is closed, which counts as a use. As a sink, it
  /// also keeps each tree that it receives, so that none expires while the next one arrives.
  final class Pin implements TreeExchange.TreeSink, AutoCloseable {
    private final Set<String> names = ConcurrentHashMap.newKeySet();

    @Override
    public boolean has(String id) throws IOException {
      names.add(id);
      boolean isStored = TreeStore.this.has(id);
      if (!isStored) {
        names.remove(id);
      }
      return isStored;
    }

    @Override
    public SortedMap<String, Long> missing(FileTree tree) {
      return TreeStore.this.missing(tree);
    }

    @Override
    public void store(FileTree tree, SortedMap<String, Long> missing, InputStream blobs)
        throws IOException {
      TreeStore.this.store(tree, missing, blobs);
      names.add(tree.id());
    }

    @Override
    public void close() {
      names.forEach(name -> lastUse.replace(name, clock.instant()));
      pins.remove(this);
    }
  }

  /// @param root is created with the first tree
  TreeStore(Path root, DataKeys dataKeys, InstantSource clock) {
    this(root, dataKeys, clock, () -> DiskBudget.of(root));
  }

  TreeStore(Path root, DataKeys dataKeys, InstantSource clock, Supplier<DiskBudget> disk) {
    this.root = root;
    this.space = new TreeSpace(root, disk);
    this.dataKeys = dataKeys;
    this.unpacked = root.resolve("trees");
    this.clock = clock;
    this.strayBlobsSince = Optional.of(clock.instant());
  }

  /// @param names ids of trees or digests of blobs, which need not be stored yet
  Pin pin(Collection<String> names) {
    var pin = new Pin();
    pin.names.addAll(names);
    pins.add(pin);
    return pin;
  }

  private boolean isPinned(String name) {
    return pins.stream().anyMatch(pin -> pin.names.contains(name));
  }

  private Sealed sealedWith(SealKey dataKey) {
    return byKey.computeIfAbsent(
        dataKey,
        _ -> {
          var salt = new byte[] {1};
          var key = dataKey.derived(salt, "project files");
          var name = SEALED + HexFormat.of().formatHex(key.derivedBytes(salt, "name", 8));
          return new Sealed(root.resolve(name), key);
        });
  }

  /// The newest directory that exists. That of a new key appears only when it is complete.
  private Sealed sealed() {
    var all = dataKeys.all().stream().map(this::sealedWith).toList();
    return all.stream()
        .filter(each -> all.size() == 1 || Files.exists(each.directory()))
        .findFirst()
        .orElse(all.getFirst());
  }

  private Path directory() {
    return sealed().directory();
  }

  /// Moves all trees under the current data key. They stay usable meanwhile, and after a crash.
  void reseal() throws IOException {
    var to = sealedWith(dataKeys.current());
    var draft = new Sealed(root.resolve(RESEALING), to.key());
    Directories.deleteTree(draft.directory());
    // Most of the work needs no lock.
    resealMissing(to, draft);
    try {
      if (!lock.writeLock().tryLock(1, TimeUnit.SECONDS)) {
        throw new IOException("project files are being written");
      }
    } catch (InterruptedException e) {
      throw Failures.interrupted("the node's daemon is stopping");
    }
    try {
      resealMissing(to, draft);
      if (Files.exists(draft.directory())) {
        AtomicFile.rename(draft.directory(), to.directory());
      }
      deleteOthers();
    } finally {
      lock.writeLock().unlock();
    }
  }

  private void resealMissing(Sealed to, Sealed draft) throws IOException {
    var from = sealed();
    if (Files.exists(to.directory()) || Files.notExists(from.directory())) {
      return;
    }
    var written = new ArrayList<Path>();
    Directories.createPrivate(draft.directory());
    for (var file : Directories.list(from.directory())) {
      var copy = draft.directory().resolve(name(file));
      try {
        if (Files.notExists(copy)) {
          written.add(
              AtomicFile.at(copy).unsynced().fill(part -> resealFile(file, from, draft, part)));
        }
      } catch (NoSuchFileException | SealException e) {
        // It was removed meanwhile, or is damaged.
        if (Files.notExists(draft.directory())) {
          throw e;
        }
      }
    }
    written.add(draft.directory());
    TreeWriter.force(written);
  }

  private static void resealFile(Path file, Sealed from, Sealed to, Path copy) throws IOException {
    try (var in = Files.newInputStream(file);
        var out = Files.newOutputStream(copy)) {
      int length = CHUNK_BYTES;
      for (long index = 0; length == CHUNK_BYTES; index++) {
        var context = context(name(file), index);
        var chunk = from.key().open(in.readNBytes(CHUNK_BYTES + SealKey.OVERHEAD_BYTES), context);
        out.write(to.key().seal(chunk, context));
        length = chunk.length;
      }
    }
  }

  /// Deletes the directories of earlier keys and memberships.
  private void deleteOthers() throws IOException {
    var all = Directories.list(root);
    var used = directory();
    for (var other : all) {
      if (name(other).startsWith(SEALED) && !other.equals(used)) {
        Directories.deleteTree(other);
      }
    }
  }

  /// Where {@link #unpack} puts trees.
  Path unpacked() {
    return unpacked;
  }

  /// For the store of secrets, before anything is written to it.
  void requireMemory() throws IOException {
    var type = Files.getFileStore(Directories.createPrivate(root)).type();
    if (!List.of("tmpfs", "ramfs").contains(type)) {
      throw new IOException(
          "secrets are kept in memory only, but %s is on a disk (%s): mount a tmpfs at /run"
              .formatted(root, type));
    }
  }

  boolean isEmpty() {
    return Files.notExists(root);
  }

  /// Cheaper than {@link #has}, and blind to lost blobs.
  boolean hasManifest(String id) {
    return ProjectMount.isTreeId(id) && Files.exists(directory().resolve(id));
  }

  @Override
  public boolean has(String id) throws IOException {
    return find(id).isPresent();
  }

  /// The tree, if all of its blobs are stored. Counts as a use.
  Optional<FileTree> find(String id) throws IOException {
    lock.readLock().lock();
    try {
      var tree = manifest(id);
      if (tree.isEmpty()) {
        return tree;
      }
      if (!missing(tree.get()).isEmpty()) {
        Files.deleteIfExists(directory().resolve(id));
        return Optional.empty();
      }
      lastUse.put(id, clock.instant());
      return tree;
    } finally {
      lock.readLock().unlock();
    }
  }

  private Optional<FileTree> manifest(String id) throws IOException {
    if (!hasManifest(id)) {
      return Optional.empty();
    }
    var bytes = new ByteArrayOutputStream();
    try {
      open(id, bytes);
      return Optional.of(
          FileTree.read(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()))));
    } catch (NoSuchFileException | EOFException damaged) {
      Files.deleteIfExists(directory().resolve(id));
      return Optional.empty();
    }
  }

  @Override
  public SortedMap<String, Long> missing(FileTree tree) {
    var missing = tree.blobs();
    missing.entrySet().removeIf(blob -> hasBlob(blob.getKey(), blob.getValue()));
    return missing;
  }

  private boolean hasBlob(String digest, long size) {
    long sealed = size + (size / CHUNK_BYTES + 1) * SealKey.OVERHEAD_BYTES;
    return directory().resolve(digest).toFile().length() == sealed;
  }

  @Override
  public void store(FileTree tree, SortedMap<String, Long> missing, InputStream blobs)
      throws IOException {
    var bytes = new ByteArrayOutputStream();
    FileTree.write(tree.entries(), new DataOutputStream(bytes));
    var sizes = new ArrayList<>(missing.values());
    sizes.add((long) bytes.size());
    var unwritten = new ArrayDeque<Long>();
    var incoming = new Sealed(root.resolve(INCOMING + UUID.randomUUID()), sealed().key());
    var needed = new ArrayList<>(tree.blobs().keySet());
    needed.add(name(incoming.directory()));
    var pin = pin(needed);
    try {
      claim(incoming, sizes);
      unwritten.addAll(sizes);
      for (var blob : missing.entrySet()) {
        adopt(incoming, seal(incoming, blob.getKey(), blob.getValue(), blobs));
        space.stored(unwritten.removeFirst());
      }
      commit(tree, missing.keySet(), bytes.toByteArray());
      space.stored(unwritten.removeFirst());
    } finally {
      space.release(unwritten);
      Directories.deleteTreeQuietly(incoming.directory());
      lock.readLock().lock();
      try {
        pin.close();
        strayBlobsSince = strayBlobsSince.or(() -> Optional.of(clock.instant()));
      } finally {
        lock.readLock().unlock();
      }
    }
  }

  /// Creates the directories of an upload, and claims its space.
  private void claim(Sealed incoming, List<Long> sizes) throws IOException {
    lock.readLock().lock();
    try {
      Directories.createPrivate(root);
      Directories.createPrivate(incoming.directory());
      space.claim(Directories.createPrivate(directory()), sizes);
    } finally {
      lock.readLock().unlock();
    }
  }

  /// Moves a received blob into the store, whose key may have changed meanwhile.
  private void adopt(Sealed incoming, Path blob) throws IOException {
    lock.readLock().lock();
    try {
      var to = sealed();
      var target = to.directory().resolve(name(blob));
      if (to.key().equals(incoming.key())) {
        AtomicFile.renameUnsynced(blob, target);
      } else {
        space.require(Files.size(blob));
        var file = AtomicFile.at(target).concurrent().unsynced();
        file.fill(draft -> resealFile(blob, incoming, to, draft));
        Files.delete(blob);
      }
    } finally {
      lock.readLock().unlock();
    }
  }

  /// Syncs the received blobs, and then writes the manifest.
  private void commit(FileTree tree, Set<String> received, byte[] manifest) throws IOException {
    lock.readLock().lock();
    try {
      if (!missing(tree).isEmpty()) {
        throw new IOException("files were removed during the transfer; try again");
      }
      var to = sealed();
      TreeWriter.force(received.stream().map(to.directory()::resolve).toList());
      var file = seal(to, tree.id(), manifest.length, new ByteArrayInputStream(manifest));
      TreeWriter.force(List.of(file, to.directory()));
      lastUse.put(tree.id(), clock.instant());
    } finally {
      lock.readLock().unlock();
    }
  }

  /// Writes chunks that are sealed one by one; the last is shorter than the others, or empty.
  private Path seal(Sealed to, String name, long size, InputStream in) throws IOException {
    // The caller syncs all files in one go.
    var file = AtomicFile.at(to.directory().resolve(name)).concurrent().unsynced();
    return file.fill(draft -> {
      var digest = FileTree.sha256();
      try (var out = space.guarded(Files.newOutputStream(draft))) {
        for (long index = 0; index <= size / CHUNK_BYTES; index++) {
          int length = (int) Math.min(CHUNK_BYTES, size - index * CHUNK_BYTES);
          var chunk = in.readNBytes(length);
          if (chunk.length < length) {
            throw new EOFException("the transfer ended early");
          }
          digest.update(chunk);
          out.write(to.key().seal(chunk, context(name, index)));
        }
      }
      if (!ProjectMount.isTreeId(name) && !HexFormat.of().formatHex(digest.digest()).equals(name)) {
        throw new IOException("a file changed while it was sent");
      }
    });
  }

  @Override
  public void copy(String digest, long size, OutputStream out) throws IOException {
    open(digest, out);
  }

  private void open(String name, OutputStream out) throws IOException {
    var from = sealed();
    var file = from.directory().resolve(name);
    try (var in = Files.newInputStream(file)) {
      int length = CHUNK_BYTES;
      for (long index = 0; length == CHUNK_BYTES; index++) {
        var chunk =
            from.key()
                .open(in.readNBytes(CHUNK_BYTES + SealKey.OVERHEAD_BYTES), context(name, index));
        out.write(chunk);
        length = chunk.length;
      }
    } catch (SealException damaged) {
      Files.deleteIfExists(file);
      throw new NoSuchFileException(file.toString(), null, "it was damaged");
    }
  }

  private static byte[] context(String name, long index) {
    return (name + " " + index).getBytes(US_ASCII);
  }

  /// Counts as a use.
  boolean isUnpacked(String id) {
    lock.readLock().lock();
    try {
      lastUse.put(id, clock.instant());
      return Files.exists(unpacked.resolve(id));
    } finally {
      lock.readLock().unlock();
    }
  }

  /// Writes the tree in plain for containers. The caller unpacks each tree once at a time.
  ///
  /// @param blobs this store, or another one that has the blobs
  void unpack(FileTree tree, TreeExchange.BlobSource blobs, int firstUserId) throws IOException {
    lock.readLock().lock();
    try {
      Directories.createPrivate(unpacked);
      var draft = unpacked.resolve("draft-" + tree.id());
      Directories.deleteTree(draft);
      // A tree can name one blob many times, and directories take space too.
      space.require(UNPACKED_ENTRY_BYTES * tree.entries().size());
      try {
        new TreeWriter(blobs, firstUserId, space).unpack(tree, draft);
      } catch (IOException e) {
        Directories.deleteTree(draft);
        throw e;
      }
      AtomicFile.rename(draft, unpacked.resolve(tree.id()));
    } finally {
      lock.readLock().unlock();
    }
  }

  /// Removes what is not pinned and was not used for {@link #GRACE}. Does nothing while another
  /// thread holds the lock.
  ///
  /// @param kept trees that this node holds for the swarm
  /// @param mounted trees that containers of this node mount; only these stay unpacked
  void sweep(Set<String> kept, Set<String> mounted) throws IOException {
    if (!lock.writeLock().tryLock()) {
      return;
    }
    try {
      var now = clock.instant();
      mounted.forEach(id -> lastUse.put(id, now));
      for (var tree : Directories.list(unpacked)) {
        if (isExpired(name(tree), now)) {
          // A tree is whole or absent, also after a crash.
          var doomed = unpacked.resolve("removed");
          Directories.deleteTree(doomed);
          if (Files.exists(tree)) {
            Directories.deleteTree(AtomicFile.renameUnsynced(tree, doomed));
          }
        }
      }
      sweepSealed(kept, now);
    } finally {
      space.forget();
      lock.writeLock().unlock();
    }
  }

  private void sweepSealed(Set<String> kept, Instant now) throws IOException {
    deleteOthers();
    for (var other : Directories.list(root)) {
      if (name(other).startsWith(INCOMING) && !isPinned(name(other))) {
        Directories.deleteTree(other);
      }
    }
    var directory = directory();
    kept.forEach(id -> lastKept.put(id, now));
    lastKept.values().removeIf(time -> time.plus(GRACE).isBefore(now));
    boolean hasStrayBlobs = strayBlobsSince.filter(t -> t.plus(GRACE).isBefore(now)).isPresent();
    var staying = new ArrayList<String>();
    try (var manifests = Files.newDirectoryStream(Files.createDirectories(directory), "tree-*")) {
      for (var file : manifests) {
        if (!lastKept.containsKey(name(file)) && isExpired(name(file), now)) {
          Files.delete(file);
          lastUse.remove(name(file));
          hasStrayBlobs = true;
        } else {
          staying.add(name(file));
        }
      }
    }
    if (hasStrayBlobs) {
      var used = new HashSet<>(staying);
      for (var id : staying) {
        manifest(id).ifPresent(tree -> used.addAll(tree.blobs().keySet()));
      }
      for (var file : Directories.list(directory)) {
        if (!used.contains(name(file)) && !isPinned(name(file))) {
          Files.delete(file);
        }
      }
      strayBlobsSince = Optional.empty();
    }
  }

  private boolean isExpired(String id, Instant now) {
    return !isPinned(id) && lastUse.computeIfAbsent(id, _ -> now).plus(GRACE).isBefore(now);
  }

  /// For a node that has left its swarm.
  void clear() throws IOException {
    Directories.deleteTree(root);
    space.forget();
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }
}
