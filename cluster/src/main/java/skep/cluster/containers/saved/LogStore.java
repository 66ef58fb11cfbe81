package skep.cluster.containers.saved;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.cluster.containers.saved.SavedLogFile.FileHeader;
import skep.cluster.containers.saved.SavedLogFile.LogWriter;
import skep.cluster.engine.LogOwner;
import skep.model.Fields;
import skep.model.ModelJson;

/// The directory of a node's saved logs, with an index in memory. Thread-safe; methods block.
public final class LogStore {
  private static final String RECORD = "record.json";
  private static final int LOSSES_MAX = 1_000;

  private final Path root;
  private final Path directory;
  private final InstantSource clock;
  private final Supplier<DiskBudget> disk;

  /// By task id.
  private final TreeMap<String, SavedLog> logs = new TreeMap<>();

  private final List<Loss> losses = new ArrayList<>();
  private Instant begin = Instant.EPOCH;
  private boolean isLoaded;
  private boolean isDeleted;

  /// Logs of a service that are missing, although they are not too old.
  ///
  /// @param isPurge whether somebody deleted them; otherwise there was no space or no time
  @Json
  public record Loss(LogOwner owner, Instant before, boolean isPurge) {
    public Loss {
      owner = Fields.need(owner, "owner");
      before = Fields.need(before, "before");
    }
  }

  /// The content of `record.json`.
  @Json
  record LogRecord(Instant begin, List<Loss> losses) {
    LogRecord {
      begin = Fields.need(begin, "begin");
      losses = Fields.list(losses);
    }
  }

  /// @param root has a directory for each swarm; those of other swarms are deleted
  public LogStore(Path root, String swarmId, InstantSource clock) {
    this(root, swarmId, clock, () -> DiskBudget.of(root));
  }

  LogStore(Path root, String swarmId, InstantSource clock, Supplier<DiskBudget> disk) {
    this.root = root;
    this.directory = root.resolve(swarmId);
    this.clock = clock;
    this.disk = disk;
  }

  private void load() throws IOException {
    if (isDeleted) {
      throw new IOException("the node has left the swarm");
    } else if (isLoaded) {
      return;
    }
    Directories.createPrivate(directory);
    for (var other : Directories.list(root)) {
      if (!other.equals(directory)) {
        Directories.deleteTree(other);
      }
    }
    for (var file : Directories.list(directory)) {
      var log = SavedLogFile.describe(file);
      // Of a task's two files the longer one begins earlier, so it is listed first.
      boolean isKept =
          log.isPresent() && logs.putIfAbsent(log.get().owner().taskId(), log.get()) == null;
      if (!isKept && !file.endsWith(RECORD)) {
        Directories.deleteTree(file);
      }
    }
    isLoaded = true;
    try {
      var known = ModelJson.read(LogRecord.class, Files.readAllBytes(directory.resolve(RECORD)));
      begin = known.begin();
      losses.addAll(known.losses());
    } catch (IOException | IllegalArgumentException _) {
      begin = clock.instant();
      writeRecord();
    }
  }

  private void writeRecord() throws IOException {
    AtomicFile.at(directory.resolve(RECORD))
        .unsynced()
        .write(ModelJson.bytes(new LogRecord(begin, losses)));
  }

  public synchronized List<SavedLog> list(Predicate<LogOwner> isWanted) throws IOException {
    load();
    return logs.values().stream().filter(log -> isWanted.test(log.owner())).toList();
  }

  public synchronized Optional<SavedLog> find(String taskId) {
    return Optional.ofNullable(logs.get(taskId));
  }

  public synchronized List<Loss> losses(Predicate<LogOwner> isWanted) throws IOException {
    load();
    return losses.stream().filter(loss -> isWanted.test(loss.owner())).toList();
  }

  /// From when on this node has the logs of its removed containers, except for [#losses].
  public synchronized Instant begin() throws IOException {
    load();
    return later(begin, expiry());
  }

  /// The time of the oldest line of a container to save; empty if none is to be saved.
  synchronized Optional<Instant> wantedSince(LogOwner owner) throws IOException {
    load();
    return logs.containsKey(owner.taskId())
        ? Optional.empty()
        : Optional.of(later(expiry(), purgedBefore(owner)));
  }

  synchronized LogWriter create(LogOwner owner, Instant ended) throws IOException {
    boolean isFirstFailure = LogRetention.isFirstFailure(owner, ended, logs.values());
    var space = disk.get().requireInodes(DiskUse.EVIDENCE, root, 0);
    if (space.spareBytes(DiskUse.EVIDENCE) <= 0 || (!isFirstFailure && budget(space) <= 0)) {
      throw new IOException("the disk is nearly full");
    }
    return new LogWriter(directory, new FileHeader(owner, isFirstFailure));
  }

  /// Takes a finished file in place of its task's shorter one. It is dropped if its service was
  /// purged meanwhile, or if it lacks the end because its container was removed.
  synchronized void add(Path file) throws IOException {
    var log = SavedLogFile.describe(file).orElseThrow(() -> new IOException(file + " is damaged"));
    var shorter = find(log.owner().taskId()).filter(old -> !old.file().equals(file));
    if (log.first().plusMillis(1).isBefore(purgedBefore(log.owner()))
        || shorter.filter(old -> old.last().isAfter(log.last())).isPresent()) {
      Files.deleteIfExists(file);
      return;
    }
    delete(shorter.stream().toList());
    logs.put(log.owner().taskId(), log);
    sweep();
  }

  /// Records that a log could not be saved.
  synchronized void lose(LogOwner owner, Instant before) throws IOException {
    load();
    note(new Loss(owner.withoutTask(), before, false));
    writeRecord();
  }

  /// Deletes what is too old, and what exceeds the limit or the room on the disk.
  synchronized void sweep() throws IOException {
    load();
    var expiry = expiry();
    delete(logs.values().stream().filter(log -> log.last().isBefore(expiry)).toList());
    var space = disk.get();
    var evicted = LogRetention.evicted(logs.values(), budget(space), space.floorBytes());
    evicted.forEach(log -> note(new Loss(log.owner().withoutTask(), log.last(), false)));
    delete(evicted);
    if (losses.removeIf(loss -> loss.before().isBefore(expiry)) || !evicted.isEmpty()) {
      writeRecord();
    }
  }

  /// Deletes the logs of these services. What their containers have logged so far is not saved
  /// later.
  ///
  /// @param services see [LogOwner#withoutTask]
  public synchronized void purge(Collection<LogOwner> services) throws IOException {
    delete(list(owner -> services.contains(owner.withoutTask())));
    services.forEach(service -> note(new Loss(service, clock.instant(), true)));
    writeRecord();
  }

  /// Deletes everything, for a node that leaves the swarm.
  public synchronized void deleteAll() {
    isDeleted = true;
    logs.clear();
    Directories.deleteTreeQuietly(root);
  }

  private void delete(List<SavedLog> gone) throws IOException {
    for (var log : gone) {
      Files.deleteIfExists(log.file());
      logs.remove(log.owner().taskId());
    }
  }

  private long budget(DiskBudget space) {
    long used = logs.values().stream().mapToLong(SavedLog::bytes).sum();
    return Math.min(LogRetention.BYTES_MAX, used + space.spareBytes(DiskUse.HISTORY));
  }

  private void note(Loss loss) {
    Predicate<Loss> isSame =
        other -> other.owner().equals(loss.owner()) && other.isPurge() == loss.isPurge();
    var before =
        losses.stream().filter(isSame).map(Loss::before).reduce(loss.before(), LogStore::later);
    losses.removeIf(isSame);
    losses.add(new Loss(loss.owner(), before, loss.isPurge()));
    if (losses.size() > LOSSES_MAX) {
      begin = later(begin, losses.removeFirst().before());
    }
  }

  private Instant purgedBefore(LogOwner owner) {
    return losses.stream()
        .filter(loss -> loss.isPurge() && loss.owner().equals(owner.withoutTask()))
        .map(Loss::before)
        .reduce(Instant.EPOCH, LogStore::later);
  }

  private Instant expiry() {
    return clock.instant().minus(LogRetention.AGE_MAX);
  }

  private static Instant later(Instant one, Instant other) {
    return one.isAfter(other) ? one : other;
  }
}
