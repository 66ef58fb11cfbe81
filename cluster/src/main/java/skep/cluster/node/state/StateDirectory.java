package skep.cluster.node.state;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.base.Inodes;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.raft.DirectoryStorage;
import skep.cluster.raft.LogStorage;
import skep.cluster.seal.KeyFile;
import skep.cluster.seal.SealKey;

/// Directory with the files of a node's membership: all of them are there, or none.
///
/// While a membership begins or ends, a mark says so; a daemon that was killed meanwhile finds the
/// mark at its next start and ends what is left. Each change is on disk when its method returns.
///
/// @param path for its owner only
public record StateDirectory(Path path) {
  private static final String MARK = "unfinished";
  private static final String LOCK = "lock";
  private static final String HOST_ID = "host-id";
  private static final String KEYS = "data.key";
  private static final String KEPT = "kept-";
  private static final String ASIDE = "aside-";
  private static final long LOG_GROWTH_BYTES = 4 << 20;

  /// Sorts by time, holds nothing a file name cannot; milliseconds, so that two do not meet.
  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

  /// Keeps other daemons away until it is closed or this process ends.
  ///
  /// @throws IOException when another daemon has this directory
  public Closeable lock() throws IOException {
    make();
    var channel =
        FileChannel.open(path.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (channel.tryLock() != null) {
        return channel;
      }
    } catch (OverlappingFileLockException e) {
      // another daemon of this very process
    }
    channel.close();
    throw new IOException("another skep daemon runs on " + path);
  }

  /// A random id, made at the first call. It outlasts memberships, so it proves to a swarm that two
  /// joins came from one host.
  public String hostId() throws IOException {
    var file = path.resolve(HOST_ID);
    if (!Files.exists(file) || Files.size(file) == 0) {
      make();
      AtomicFile.at(file).write(UUID.randomUUID().toString());
    }
    return new String(Files.readAllBytes(file), US_ASCII);
  }

  /// For a host whose id was copied from another one. Its next join makes a new id.
  public void forgetHostId() throws IOException {
    Files.deleteIfExists(path.resolve(HOST_ID));
    AtomicFile.sync(path);
  }

  public boolean isMember() {
    return NodeIdentity.isSavedIn(certificates());
  }

  public boolean isUnfinished() {
    return Files.exists(path.resolve(MARK));
  }

  /// A new membership begins; it counts from {@link #finish} on.
  public void begin() throws IOException {
    make();
    AtomicFile.at(path.resolve(MARK)).write("");
    for (var part : parts()) {
      Directories.deleteTree(part);
    }
    Directories.deleteTree(stats());
    AtomicFile.sync(path);
  }

  public void finish() throws IOException {
    Files.deleteIfExists(path.resolve(MARK));
    AtomicFile.sync(path);
  }

  /// Removes everything of a membership, now or, after a crash, at the next start.
  public void forget() throws IOException {
    begin();
    finish();
  }

  /// As {@link #forget}, but everything is moved to a directory of its own.
  ///
  /// @return that directory
  public Path setAside(Instant now) throws IOException {
    Directories.deleteTree(stats());
    var aside = made(ASIDE, now);
    for (var part : parts()) {
      if (Files.exists(part)) {
        AtomicFile.rename(part, aside.resolve(part.getFileName()));
      }
    }
    AtomicFile.sync(path);
    return aside;
  }

  /// Copies everything of the membership before something irrevocable is done to it.
  ///
  /// @return the copy's directory
  public Path copy(Instant now) throws IOException {
    var copy = made(KEPT, now);
    for (var part : parts()) {
      if (Files.exists(part)) {
        copy(part, copy.resolve(part.getFileName()));
      }
    }
    AtomicFile.syncTree(copy);
    return copy;
  }

  private Path made(String prefix, Instant now) throws IOException {
    var directory = path.resolve(prefix + STAMP.format(now));
    Files.createDirectory(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    AtomicFile.sync(path);
    return directory;
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var paths = Files.walk(from)) {
      for (var each : paths.toList()) {
        Files.copy(each, to.resolve(from.relativize(each)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  /// Certificates first: without them there is no membership.
  private List<Path> parts() {
    return List.of(
        certificates(),
        raft(),
        keyFile(),
        path.resolve(SavedNode.FILE),
        path.resolve(EpochFile.NAME));
  }

  /// Removes a manager's log: for a raft id that is never used again, or before the first of a new
  /// one.
  public void forgetLog() throws IOException {
    Directories.deleteTree(raft());
    AtomicFile.sync(path);
  }

  /// As {@link #forgetLog}, but a damaged log is moved to a directory of its own: it may hold what
  /// nobody else has.
  ///
  /// @return that directory
  public Path setLogAside(Instant now) throws IOException {
    var aside = made(ASIDE, now);
    if (Files.exists(raft())) {
      // This node's own key may be replaced or deleted later.
      AtomicFile.at(aside.resolve(KEYS)).write(Files.readAllBytes(keyFile()));
      AtomicFile.rename(raft(), aside.resolve(raft().getFileName()));
      AtomicFile.sync(path);
    }
    return aside;
  }

  /// The storage of this manager's log.
  ///
  /// @param keys unlocked
  public LogStorage logStorage(KeyFile keys) throws IOException {
    return new DirectoryStorage(raft(), keys);
  }

  boolean isLogSealedWith(SealKey key) throws IOException {
    return DirectoryStorage.isSealedWith(raft(), key);
  }

  /// The key files of the directories that were kept or set aside, also of earlier memberships. One
  /// is missing beside a log that an earlier version set aside.
  List<Path> keptKeyFiles() throws IOException {
    return Directories.list(path).stream()
        .filter(
            each -> String.valueOf(each.getFileName()).matches("(%s|%s).*".formatted(KEPT, ASIDE)))
        .map(StateDirectory::new)
        .filter(kept -> Files.exists(kept.keyFile()) || Files.exists(kept.raft()))
        .map(StateDirectory::keyFile)
        .toList();
  }

  /// Ids of nodes that were shut out.
  public Path removedNodes() {
    return certificates().resolve("removed");
  }

  /// @throws IOException naming what is missing, damaged or too old, with the way out
  public KeyFile keys() throws IOException {
    var nodeKey = certificates().resolve("node.key");
    if (!Files.exists(keyFile()) && Files.exists(nodeKey) && isUnsealed(nodeKey)) {
      throw new IOException(
          "%s was written by a development version of skep, unencrypted: remove this node from the swarm, delete %s and join it again"
              .formatted(nodeKey, path));
    }
    return KeyFile.load(keyFile());
  }

  /// Creates the keys of a new member.
  public KeyFile newKeys() throws IOException {
    return KeyFile.create(keyFile());
  }

  private static boolean isUnsealed(Path nodeKey) throws IOException {
    return new String(Files.readAllBytes(nodeKey), US_ASCII).contains("-BEGIN PRIVATE KEY-");
  }

  private Path keyFile() {
    return path.resolve(KEYS);
  }

  /// When this manager's log was last known to be up to date; now, when there is no log yet. The
  /// log's own time is only an upper bound, because a vote or a start also writes to it.
  public Instant logConfirmed() {
    return Stream.of(raft().resolve("raft.log"), confirmation())
        .filter(Files::exists)
        .map(file -> Instant.ofEpochMilli(file.toFile().lastModified()))
        .min(Comparator.naturalOrder())
        .orElseGet(InstantSource.system()::instant);
  }

  /// Creates the file for [#confirmLog]. If the disk is full, [#logConfirmed] falls back to the
  /// log's modification time.
  public void beginConfirmations(Instant time) {
    try {
      Files.write(confirmation(), new byte[0], StandardOpenOption.CREATE_NEW);
      confirmLog(time);
    } catch (IOException _) {
      // Usually, an earlier start has created it.
    }
  }

  /// Records that the log was up to date at `time`. The write is not synced and may fail, which
  /// only makes the log seem older than it is.
  public void confirmLog(Instant time) {
    var _ = confirmation().toFile().setLastModified(time.toEpochMilli());
  }

  private Path confirmation() {
    return raft().resolve("confirmed");
  }

  /// Whether the disk has room for a manager to open its log, which it may rewrite, and to add to
  /// it.
  public boolean hasRoomForLog() {
    var inodes = Inodes.of(path);
    long needed = raft().resolve("raft.log").toFile().length() + LOG_GROWTH_BYTES;
    return path.toFile().getUsableSpace() >= needed && (inodes.total() == 0 || inodes.free() > 0);
  }

  public Path certificates() {
    return path.resolve("certificates");
  }

  /// A manager's recorded numbers. They are never copied or set aside.
  public Path stats() {
    return path.resolve("stats");
  }

  Path raft() {
    return path.resolve("raft");
  }

  void make() throws IOException {
    Files.createDirectories(path);
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwx------"));
  }
}
