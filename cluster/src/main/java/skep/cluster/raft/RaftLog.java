package skep.cluster.raft;

import static skep.cluster.raft.ModelCodec.MODELS;

import io.microraft.MembershipChangeMode;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import skep.cluster.raft.LogStorage.CorruptLogException;
import skep.cluster.raft.LogStorage.LogFile;
import skep.cluster.raft.LogStorage.NewerLogException;
import skep.cluster.raft.WireReader.MalformedException;
import skep.core.store.StoreCodec;
import skep.protocol.model.Epoch;

/// A manager's persistent raft state: its identity, term and vote, the log, and the newest
/// snapshot. One file of checked records ({@link LogRecords}) is rewritten after each snapshot; a
/// second file records how much of it was acknowledged ({@link AckRecord}).
///
/// The first failed write or force is final: all later calls fail too, so nothing is ever
/// acknowledged on top of a half-written log (an fsync that failed once may have dropped pages and
/// would succeed the next time). A restart reads what is really on disk. Not thread-safe: only the
/// group's loop uses it.
public final class RaftLog implements RaftStore, Closeable {
  private static final System.Logger LOG = System.getLogger(RaftLog.class.getName());

  private final LogStorage storage;
  private final LogState state;
  LogRecords records;
  private final AckRecord acks;

  /// Whether the {@link AckRecord} covers everything acknowledged.
  boolean isSettled = true;

  private boolean isRewriteDue;
  private Optional<IOException> failure = Optional.empty();
  private Consumer<IOException> failureListener = _ -> {};
  private Runnable rewriteListener = () -> {};
  private Runnable writeListener = () -> {};

  private RaftLog(LogStorage storage, LogState state, LogRecords records, AckRecord acks) {
    this.storage = storage;
    this.state = state;
    this.records = records;
    this.acks = acks;
  }

  /// Reads the log, or begins a new one.
  ///
  /// @throws CorruptLogException when the log must not be used; the message is for the operator
  /// @throws NewerLogException when this version of skep cannot read it
  /// @throws IOException when the disk cannot be read or written
  public static RaftLog open(LogStorage storage) throws IOException {
    var state = new LogState();
    var file = storage.open();
    try {
      var found = AckRecord.read(storage);
      var key = LogRecords.keyOf(file, storage.keys());
      var opened = LogRecords.open(file, storage.name(), key, found, state::read);
      if (opened.tornBytes() > 0) {
        LOG.log(
            Level.WARNING,
            "{0}: cut off {1} bytes that were not written to their end before the last stop",
            storage.name(),
            opened.tornBytes());
      }
      var log = new RaftLog(storage, state, opened.records(), new AckRecord(storage, found));
      log.acks.fill(log.records.ack(state.end()));
      if (!opened.isRecorded()) {
        log.rewrite();
      }
      return log;
    } catch (MalformedException unknown) {
      file.close();
      // Records are sealed, so another version wrote this; it is not damaged.
      throw new NewerLogException(storage.name(), String.valueOf(unknown.getMessage()));
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  /// Reads a damaged log up to the first bad record. It cannot be written until it is {@link
  /// #repair}ed.
  public static RaftLog readable(LogStorage storage) throws IOException {
    var state = new LogState();
    var file = storage.open();
    var key = LogRecords.keyOf(file, storage.keys());
    var records = LogRecords.read(file, storage.name(), key, state::read);
    var log = new RaftLog(storage, state, records, new AckRecord(storage, AckRecord.read(storage)));
    log.failure = Optional.of(new IOException("it is damaged"));
    return log;
  }

  /// Returns the feature level that the log's header asks for. It neither reads nor checks the
  /// rest.
  public static int levelOf(LogStorage storage) throws IOException {
    try (var file = storage.open()) {
      return LogRecords.levelOf(file);
    }
  }

  /// Cuts the log off after its readable part. What followed is lost, and so are this manager's
  /// promises to others: only for the first manager of a new epoch.
  public void repair() throws IOException {
    failure = Optional.empty();
    rewrite();
    acks.fill(records.ack(state.end()));
  }

  /// Begins a new epoch with `self` as the only voter, after a majority of managers was lost for
  /// good. Call it on the log of a stopped manager; keeps everything in this log, acknowledged or
  /// not.
  ///
  /// @param commands applied first in the new epoch, after everything in the log
  /// @throws IllegalArgumentException when this log belongs to another manager or never had a
  ///   group, or `epoch` is not newer
  public void forceNewCluster(String self, Epoch epoch, List<byte[]> commands) throws IOException {
    checkOwner(self);
    if (!epoch.isNewerThan(state.epoch())) {
      throw new IllegalArgumentException("epoch %s after %s".formatted(epoch, state.epoch()));
    }
    int term = state.term().getTerm() + 1;
    var me = ModelCodec.members(List.of(self));
    var onlyMe =
        MODELS
            .createUpdateRaftGroupMembersOpBuilder()
            .setMembers(me)
            .setVotingMembers(me)
            .setEndpoint(me.getFirst())
            .setMode(MembershipChangeMode.ADD_OR_PROMOTE_TO_FOLLOWER)
            .build();
    persistAndFlushTerm(MODELS.createRaftTermPersistentStateBuilder().setTerm(term).build());
    // In this order, a crash in between leaves the old group's log, or one of the new epoch without
    // a majority; then the same is done again.
    begin(epoch);
    for (var command : commands) {
      persistLogEntries(List.of(next(term, command)));
    }
    persistLogEntries(List.of(next(term, onlyMe)));
    flush();
  }

  /// Turns an empty log into that of a new group's only manager, with an initial state.
  ///
  /// @param snapshot from {@link RaftStateMachine#snapshot}
  public void found(String self, Epoch epoch, List<byte[]> snapshot) throws IOException {
    if (isInitialized() || state.lastIndex() > 0) {
      throw new IllegalArgumentException(storage.name() + " is in use");
    }
    var me = ModelCodec.members(List.of(self));
    var view =
        MODELS
            .createRaftGroupMembersViewBuilder()
            .setLogIndex(0)
            .setMembers(me)
            .setVotingMembers(me)
            .build();
    begin(epoch);
    persistAndFlushLocalEndpoint(
        MODELS
            .createRaftEndpointPersistentStateBuilder()
            .setLocalEndpoint(me.getFirst())
            .setVoting(true)
            .build());
    persistAndFlushInitialGroupMembers(view);
    persistAndFlushTerm(MODELS.createRaftTermPersistentStateBuilder().setTerm(1).build());
    for (int number = 0; number < snapshot.size(); number++) {
      persistSnapshotChunk(
          MODELS
              .createSnapshotChunkBuilder()
              .setIndex(1)
              .setTerm(1)
              .setSnapshotChunkIndex(number)
              .setSnapshotChunkCount(snapshot.size())
              .setOperation(snapshot.get(number))
              .setGroupMembersView(view)
              .build());
    }
    flush();
  }

  /// Sets the epoch, for the empty log of a manager that joins.
  public void begin(Epoch epoch) throws IOException {
    if (!epoch.equals(state.epoch())) {
      write(LogState.epochRecord(epoch), () -> state.epoch(epoch));
    }
  }

  /// The epoch of the swarm that this log belongs to.
  public Epoch epoch() {
    return state.epoch();
  }

  /// Applies everything in this log, acknowledged or not, to `machine`.
  public void replay(RaftStateMachine machine) {
    var chunks = state.snapshot().stream().map(chunk -> (byte[]) chunk.getOperation()).toList();

    if (state.snapshotIndex() > 0) {
      machine.install(state.snapshotIndex(), contentOf(chunks));
    }
    for (var entry : state.entriesAfterSnapshot()) {
      if (entry.getOperation() instanceof byte[] command) {
        machine.apply(entry.getIndex(), command);
      }
    }
  }

  /// Returns the state machine's chunks of a stored snapshot, of which some may be empty. A single
  /// empty chunk stands for none.
  static List<byte[]> contentOf(List<byte[]> stored) {
    return stored.size() == 1 && stored.getFirst().length == 0 ? List.of() : stored;
  }

  private LogEntry next(int term, Object operation) {
    return MODELS
        .createLogEntryBuilder()
        .setIndex(state.lastIndex() + 1)
        .setTerm(term)
        .setOperation(operation)
        .build();
  }

  /// Whether this manager was started with this log before.
  public boolean isInitialized() {
    return state.endpoint().isPresent() && state.initialMembers().isPresent();
  }

  /// Checks that the log has a history, for a manager that was in its group before.
  ///
  /// @throws CorruptLogException when this log is empty
  public void requireHistory() throws CorruptLogException {
    if (!isInitialized()) {
      throw new CorruptLogException(storage.name(), 0, "it is missing or empty");
    }
  }

  LogState state() {
    return state;
  }

  /// The listener is called once with the first failure, on the thread where it happened.
  void onFailure(Consumer<IOException> listener) {
    failureListener = listener;
  }

  /// The listener is called before the whole file is written again.
  void beforeRewrite(Runnable listener) {
    rewriteListener = listener;
  }

  /// The listener is called before any other write or sync, each of which may wait for the disk.
  void beforeWrite(Runnable listener) {
    writeListener = listener;
  }

  /// Fails this log like a failed write, for a manager that must stop.
  void fail(IOException cause) {
    if (failure.isEmpty()) {
      failure = Optional.of(cause);
      failureListener.accept(cause);
    }
  }

  void checkOwner(String self) {
    var owner = state.endpoint().map(e -> ModelCodec.idOf(e.getLocalEndpoint())).orElse("");
    if (!owner.equals(self)) {
      throw new IllegalArgumentException(
          "%s is the log of manager '%s', not of '%s'".formatted(storage.name(), owner, self));
    }
  }

  @Override
  public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState endpoint)
      throws IOException {
    boolean isKnown =
        state
            .endpoint()
            .filter(e ->
                e.getLocalEndpoint().equals(endpoint.getLocalEndpoint())
                    && e.isVoting() == endpoint.isVoting())
            .isPresent();
    if (!isKnown) {
      write(LogState.endpointRecord(endpoint), () -> state.endpoint(endpoint));
      force();
    }
  }

  @Override
  public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
    if (state.initialMembers().isEmpty()) {
      write(LogState.initialMembersRecord(members), () -> state.initialMembers(members));
      force();
    }
  }

  @Override
  public void persistAndFlushTerm(RaftTermPersistentState term) throws IOException {
    var before = state.term();
    var voteBefore = Optional.ofNullable(before.getVotedFor());
    if (before.getTerm() != term.getTerm()
        || !voteBefore.equals(Optional.ofNullable(term.getVotedFor()))) {
      write(LogState.termRecord(term), () -> state.term(term));
      force();
    }
  }

  @Override
  public void persistLogEntries(List<LogEntry> entries) throws IOException {
    for (var entry : entries) {
      raiseLevel(entry.getOperation());
      write(LogState.entryRecord(entry), () -> state.add(entry));
    }
  }

  @Override
  public void persistSnapshotChunk(SnapshotChunk chunk) throws IOException {
    raiseLevel(chunk.getOperation());
    write(LogState.chunkRecord(chunk), () -> state.add(chunk));
  }

  @Override
  public void truncateLogEntriesFrom(long indexInclusive) throws IOException {
    write(LogState.truncateFromRecord(indexInclusive), () -> state.truncateFrom(indexInclusive));
  }

  /// Writes nothing: a restart drops entries that a snapshot covers, and the next flush leaves them
  /// out. MicroRaft answers a snapshot before it flushes this, so a record here would be a promise
  /// that is not yet on disk.
  @Override
  public void truncateLogEntriesUntil(long indexInclusive) {
    state.truncateUntil(indexInclusive);
    isRewriteDue = true;
  }

  @Override
  public void deleteSnapshotChunks(long index, int chunkCount) throws IOException {
    write(LogState.deleteChunksRecord(index), () -> state.deleteChunks(index));
  }

  @Override
  public void flush() throws IOException {
    if (isRewriteDue && state.snapshotIndex() > 0) {
      // MicroRaft truncates the log when a snapshot is durable, so entries that it covers can be
      // dropped now.
      rewrite();
    } else {
      force();
    }
  }

  @Override
  public void close() throws IOException {
    records.file().close();
    storage.close();
  }

  private void write(byte[] record, Runnable remember) throws IOException {
    writeListener.run();
    guarded(() -> records.append(record));
    remember.run();
  }

  private void force() throws IOException {
    guarded(() -> {
      if (records.isForced()) {
        return;
      }
      writeListener.run();
      isSettled = !records.isTailCopied();
      if (isSettled) {
        records.force();
        acks.settle(records.ack(state.end()));
      } else {
        acks.write(records.ack(state.end()));
        records.force();
      }
    });
  }

  /// Updates the {@link AckRecord}, and rewrites the log when there is a new data key; call it
  /// regularly.
  void settle() throws IOException {
    if (failure.isEmpty() && !records.dataKey().equals(storage.keys().current())) {
      rewrite();
      // Its pages have copies of records that the earlier key sealed.
      guarded(() -> acks.fill(records.ack(state.end())));
    }
    if (!isSettled && records.isForced()) {
      writeListener.run();
      guarded(() -> acks.settleSoon(records.ack(state.end())));
      isSettled = true;
    }
  }

  /// The header of a file says which feature level it needs, so the file is rewritten before the
  /// first record with a higher level.
  private void raiseLevel(Object operation) throws IOException {
    int needed = operation instanceof byte[] command ? StoreCodec.levelOf(command) : 0;
    if (needed > records.level()) {
      rewrite(needed);
    }
  }

  private void rewrite() throws IOException {
    rewrite(records.level());
  }

  private void rewrite(int level) throws IOException {
    rewriteListener.run();
    guarded(() -> {
      LogFile created = storage.create();
      var rewritten = LogRecords.begin(created, level, storage.keys().current());
      try {
        state.writeAll(record -> appendUnchecked(rewritten, record));
      } catch (UncheckedIOException e) {
        created.close();
        throw e.getCause();
      }
      rewritten.force();
      // Written before the file becomes the log; the previous page still describes the old
      // file.
      acks.settle(rewritten.ack(state.end()));
      storage.replace(created);
      records.file().close();
      records = rewritten;
      isSettled = true;
      isRewriteDue = false;
    });
  }

  private static void appendUnchecked(LogRecords records, byte[] record) {
    try {
      records.append(record);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private interface DiskWork {
    void run() throws IOException;
  }

  private void guarded(DiskWork work) throws IOException {
    if (failure.isPresent()) {
      throw new IOException(
          "the log failed before and is closed: " + storage.name(), failure.get());
    }
    try {
      work.run();
    } catch (IOException e) {
      fail(e);
      throw e;
    }
  }
}
