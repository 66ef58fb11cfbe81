package skep.cluster.raft;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.raft.ModelCodec.MODELS;

import io.microraft.model.log.LogEntry;
import io.microraft.model.log.SnapshotChunk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.node.state.ReplayedState;
import skep.cluster.raft.LogStorage.CorruptLogException;
import skep.cluster.seal.SealKey;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.protocol.model.Epoch;

class RaftLogTest {
  /// Written by commit 6af96ed: three entries, the last of them cut short.
  private static final String FIRST_RELEASE =
      """
      U0tFUFJBRlQCAAAAAAAAALQur8dTfLQDgRd28INh0+1DL77Yn9PLLVNLUkUAAAAqAAAAAAAAAChFdJppmOcXnpCa
      m39HY9DTRkOyBMsA9KlLq1KZVoXM2brONfHNCGmiROz5HLl8A5G+Q1NLUkUAAABRAAAAAAAAAGqDqzL5wgx/lYnV
      sBwRiJ3WtF9+pMOVilThP6WQe2IYTWVKiFpcPdiKVBbF0u5Ux/LPRh+VaBbdOQ5yiqcsiasaWsBVJzY2wCYUcxY6
      hwu3NzoAQX4F+hn0uVNLUkUAAAA2AAAAAAAAANN3Hhce1XzvvWagjg9zPQv6jBBWeI8ZfE3VE/8PkAO1Ax5H9CaA
      EemEF723EMXxYYrqOWsxxdVv4uu+rB1grVNLUkUAAAA2AAAAAAAAASF6o4Bp1QLDgFHZs0WR02WbKJauu+r/eRr3
      4Sl4jzsI46XbUE/SJ/bp5gsIes550x0J4tILlt9OquvD7n2WCVNLUkUAAAA2AAAAAAAAAW8ABmYwAWxMgOdsO5+g
      0Ztgyc7zfQdvtFO7C2jLYg3ebnYW1h9l6JqTMfwhzXbxWF9OWtT7pQ==
      """;

  private final SimDisk disk = new SimDisk();
  private final Logger logger = Logger.getLogger(RaftLog.class.getName());
  private final Logger recordsLogger = Logger.getLogger(LogRecords.class.getName());

  @Test
  void everything_forced_is_there_again() throws IOException {
    try (var log = begun()) {
      log.persistLogEntries(List.of(entry(1), entry(2), entry(3)));
      log.truncateLogEntriesFrom(3);
      log.persistAndFlushTerm(
          MODELS
              .createRaftTermPersistentStateBuilder()
              .setTerm(7)
              .setVotedFor(new MemberId("n2"))
              .build());
    }

    var restored = RaftLog.open(disk).state().restored().orElseThrow();

    assertThat(restored.getLogEntries()).extracting(LogEntry::getIndex).containsExactly(1L, 2L);
    assertThat(restored.getTermPersistentState().getTerm()).isEqualTo(7);
    assertThat(restored.getTermPersistentState().getVotedFor()).isEqualTo(new MemberId("n2"));
    assertThat(restored.getLocalEndpointPersistentState().isVoting()).isTrue();
    assertThat(RaftLog.open(disk).state().initialMembers().orElseThrow().getMembers())
        .extracting(ModelCodec::idOf)
        .containsExactlyInAnyOrder("member-1", "n2");
  }

  @Test
  void a_last_record_that_was_never_acknowledged_is_cut_off_and_those_before_are_kept()
      throws IOException {
    var log = begun();
    append(log, 1);
    int end = disk.contents().length;
    log.persistLogEntries(List.of(entry(2)));
    var whole = disk.contents();
    var acks = disk.readAcks();

    logger.setLevel(Level.SEVERE);
    for (int length = end; length < whole.length; length++) {
      disk.contents(Arrays.copyOf(whole, length));
      disk.acks(acks);

      assertThat(indices()).as("cut at %d", length).containsExactly(1L);
      assertThat(disk.contents()).hasSize(end);
    }
    logger.setLevel(null);
  }

  @Test
  void a_log_that_lost_what_was_acknowledged_has_a_copy_of_the_last_write_and_is_refused_without()
      throws IOException {
    var log = begun();
    append(log, 1);
    append(log, 2);
    int begin = disk.contents().length;
    append(log, 3);
    log.settle();
    var whole = disk.contents();
    var acks = disk.readAcks();

    logger.setLevel(Level.SEVERE);
    recordsLogger.setLevel(Level.SEVERE);
    for (int length = 0; length < whole.length; length++) {
      disk.contents(Arrays.copyOf(whole, length));
      disk.acks(acks);

      if (length >= begin) {
        assertThat(indices()).as("cut at %d", length).containsExactly(1L, 2L, 3L);
        assertThat(disk.contents()).isEqualTo(whole);
      } else {
        assertThatThrownBy(() -> RaftLog.open(disk))
            .as("cut at %d", length)
            .isInstanceOf(CorruptLogException.class);
        assertThat(disk.contents()).hasSize(length);
      }
    }
    logger.setLevel(null);
    recordsLogger.setLevel(null);
  }

  @Test
  void a_changed_byte_of_what_was_acknowledged_is_refused_and_the_part_before_it_can_be_read()
      throws IOException {
    var log = begun();
    append(log, 1);
    int begin = disk.contents().length;
    append(log, 2);
    int end = disk.contents().length;
    append(log, 3);
    log.settle();
    var whole = disk.contents();

    for (int at = begin; at < end; at++) {
      var damaged = whole.clone();
      damaged[at] ^= 0x10;
      disk.contents(damaged);

      assertThatThrownBy(() -> RaftLog.open(disk))
          .as("byte %d", at)
          .isInstanceOf(CorruptLogException.class)
          .hasMessageContaining("sim/raft.log at byte " + begin)
          .hasMessageContaining("acknowledged entries up to 3, byte " + whole.length);
      assertThat(RaftLog.readable(disk).state().lastIndex()).isEqualTo(1);
      assertThat(disk.contents()).isEqualTo(damaged);
    }
  }

  @Test
  void a_damaged_log_is_written_to_only_once_it_is_repaired() throws IOException {
    var log = begun();
    append(log, 1);
    int begin = disk.contents().length;
    append(log, 2);
    disk.contents(Arrays.copyOf(disk.contents(), begin + 5));

    var readable = RaftLog.readable(disk);
    assertThatThrownBy(() -> append(readable, 2)).hasMessageContaining("the log failed before");
    readable.repair();
    append(readable, 2);

    assertThat(indices()).containsExactly(1L, 2L);
  }

  @Test
  void one_page_of_the_record_of_what_was_acknowledged_may_be_lost_but_not_both()
      throws IOException {
    var log = begun();
    append(log, 1);
    append(log, 2);
    var acks = disk.readAcks();
    int half = (int) AckRecord.FILE_BYTES / 2;

    for (int page = 0; page < acks.length; page += half) {
      var damaged = acks.clone();
      Arrays.fill(damaged, page, Math.min(acks.length, page + half), (byte) 7);
      disk.acks(damaged);
      assertThat(indices()).as("page at %d", page).containsExactly(1L, 2L);
    }
    for (var lost : List.of(new byte[0], new byte[acks.length])) {
      disk.acks(lost);
      assertThatThrownBy(() -> RaftLog.open(disk))
          .isInstanceOf(CorruptLogException.class)
          .hasMessageContaining("raft.ack beside it is missing or damaged");
    }
  }

  @Test
  void a_log_of_the_first_release_gets_its_record_at_the_first_start() throws IOException {
    disk.contents(Base64.getMimeDecoder().decode(FIRST_RELEASE));

    assertThat(indices()).containsExactly(1L, 2L);
    assertThat(disk.readAcks()).isNotEmpty();
    var whole = disk.contents();
    disk.contents(Arrays.copyOf(whole, whole.length - 1));
    assertThatThrownBy(() -> RaftLog.open(disk))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("acknowledged entries up to 2");
  }

  @Test
  void a_log_of_the_first_release_is_not_cut_off_at_damage_that_later_records_follow() {
    var damaged = Base64.getMimeDecoder().decode(FIRST_RELEASE);
    damaged[250] ^= 1; // In the record of the first entry.
    disk.contents(damaged.clone());

    assertThatThrownBy(() -> RaftLog.open(disk))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("written after it was safe");
    assertThat(disk.contents()).isEqualTo(damaged);
  }

  @Test
  void records_that_change_places_are_refused() throws IOException {
    var log = begun();
    append(log, 1);
    int first = disk.contents().length;
    append(log, 2);
    int second = disk.contents().length;
    append(log, 3);
    var whole = disk.contents();
    int third = whole.length;
    assertThat(third - second).as("of one size").isEqualTo(second - first);

    var swapped = whole.clone();
    System.arraycopy(whole, second, swapped, first, second - first);
    System.arraycopy(whole, first, swapped, second, second - first);
    disk.contents(swapped);

    assertThatThrownBy(() -> RaftLog.open(disk))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("at byte " + first)
        .hasMessageContaining("a record that was not written here by this manager");
  }

  @Test
  void a_log_sealed_with_another_key_is_refused(@TempDir Path directory) throws IOException {
    RaftLog.open(new DirectoryStorage(directory, SimDisk.KEY)).close();

    assertThatThrownBy(() -> RaftLog.open(new DirectoryStorage(directory, SealKey.random())))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("sealed with another data key than this node's");
  }

  @Test
  void an_unencrypted_log_is_refused_as_such() throws IOException {
    append(begun(), 1);
    var old = disk.contents();
    old[8] = 1;
    disk.contents(old);

    assertThatThrownBy(() -> RaftLog.open(disk))
        .hasMessageContaining("written by a development version of skep, unencrypted");
  }

  @Test
  void nothing_of_an_entry_can_be_read_on_the_disk() throws IOException {
    var log = begun();
    log.persistLogEntries(
        List.of(
            MODELS
                .createLogEntryBuilder()
                .setIndex(1)
                .setTerm(1)
                .setOperation("the root key".getBytes(US_ASCII))
                .build()));

    // Longer words than chance would ever write.
    assertThat(new String(disk.contents(), US_ASCII))
        .doesNotContain("root key")
        .doesNotContain("member-1");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 7, 8, 20, 35})
  void a_changed_file_header_refuses_to_start(int at) throws IOException {
    append(begun(), 1);
    var damaged = disk.contents();
    damaged[at] ^= 0x10;
    disk.contents(damaged);

    assertThatThrownBy(() -> RaftLog.open(disk)).isInstanceOf(CorruptLogException.class);
  }

  /// Versions without feature levels open files of format 2 only.
  @Test
  void a_log_with_a_feature_says_so_at_its_beginning_and_keeps_what_it_had() throws IOException {
    var log = begun();
    append(log, 1);
    log.flush();
    assertThat(disk.contents()[8]).isEqualTo((byte) 2);

    var needsLevel = StoreCodec.encode(new Batch(0, List.of(), List.of(), 1));
    log.persistLogEntries(
        List.of(
            MODELS
                .createLogEntryBuilder()
                .setIndex(2)
                .setTerm(1)
                .setOperation(needsLevel)
                .build()));
    log.flush();

    assertThat(disk.contents()[8]).isEqualTo((byte) 3);
    assertThat(indices()).containsExactly(1L, 2L);
    assertThat(LogLevels.of(RaftLog.open(disk))).isEqualTo(1);
  }

  @Test
  void a_full_disk_is_final_until_the_next_start() throws IOException {
    var log = begun();
    append(log, 1);
    var failures = new ArrayList<IOException>();
    log.onFailure(failures::add);
    disk.full(true);

    assertThatThrownBy(() -> log.persistLogEntries(List.of(entry(2))))
        .hasMessageContaining("no space left");
    disk.full(false);
    assertThatThrownBy(log::flush).hasMessageContaining("the log failed before");

    assertThat(failures).hasSize(1);
    assertThat(indices()).containsExactly(1L);
  }

  @Test
  void a_snapshot_replaces_the_entries_it_covers_and_shrinks_the_file() throws IOException {
    var log = begun();
    for (int i = 1; i <= 100; i++) {
      append(log, i);
    }
    int before = disk.contents().length;
    log.persistSnapshotChunk(chunk(90, 0));
    assertThat(log.state().snapshotIndex()).isZero();
    log.persistSnapshotChunk(chunk(90, 1));
    log.flush();
    log.truncateLogEntriesUntil(90);
    log.flush();

    assertThat(disk.contents().length).isLessThan(before / 2);
    var restored = RaftLog.open(disk).state().restored().orElseThrow();
    var snapshot = Optional.ofNullable(restored.getSnapshotEntry()).orElseThrow();
    assertThat(snapshot.getIndex()).isEqualTo(90);
    assertThat(snapshot.getSnapshotChunkCount()).isEqualTo(2);
    assertThat(restored.getLogEntries()).hasSize(10);
  }

  @Test
  void a_snapshot_without_outcomes_of_requests_is_read_back() throws IOException {
    var log = begun();
    append(log, 1);
    var chunks = StoreCodec.snapshot(ClusterState.EMPTY);
    log.persistSnapshotChunk(chunk(1, 0, chunks.get(0)));
    log.persistSnapshotChunk(chunk(1, 1, chunks.get(1)));
    log.flush();
    var replayed = new ReplayedState();

    RaftLog.open(disk).replay(replayed);

    assertThat(replayed.state().revision()).isZero();
  }

  @Test
  void a_log_of_another_manager_is_refused() throws IOException {
    var log = begun();

    assertThatThrownBy(() -> log.forceNewCluster("n9", new Epoch(2, "x"), List.of()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("the log of manager 'member-1', not of 'n9'");
  }

  @Test
  void files_are_for_their_owner_only(@TempDir Path directory) throws IOException {
    var raft = directory.resolve("raft");

    RaftLog.open(new DirectoryStorage(raft, SimDisk.KEY)).close();

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(raft)))
        .isEqualTo("rwx------");
    var file = raft.resolve("raft.log");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  private RaftLog begun() throws IOException {
    var log = RaftLog.open(disk);
    log.persistAndFlushLocalEndpoint(
        MODELS
            .createRaftEndpointPersistentStateBuilder()
            .setLocalEndpoint(new MemberId("member-1"))
            .setVoting(true)
            .build());
    var members = ModelCodec.members(List.of("member-1", "n2"));
    log.persistAndFlushInitialGroupMembers(
        MODELS
            .createRaftGroupMembersViewBuilder()
            .setLogIndex(0)
            .setMembers(members)
            .setVotingMembers(members)
            .build());
    return log;
  }

  private List<Long> indices() throws IOException {
    return RaftLog.open(disk).state().restored().orElseThrow().getLogEntries().stream()
        .map(LogEntry::getIndex)
        .toList();
  }

  private static void append(RaftLog log, long index) throws IOException {
    log.persistLogEntries(List.of(entry(index)));
    log.flush();
  }

  private static LogEntry entry(long index) {
    return MODELS
        .createLogEntryBuilder()
        .setIndex(index)
        .setTerm(1)
        .setOperation(ByteBuffer.allocate(Long.BYTES).putLong(index).array())
        .build();
  }

  private static SnapshotChunk chunk(long index, int number) {
    return chunk(index, number, new byte[] {1, 2, 3});
  }

  private static SnapshotChunk chunk(long index, int number, byte[] content) {
    var members = ModelCodec.members(List.of("member-1", "n2"));
    return MODELS
        .createSnapshotChunkBuilder()
        .setIndex(index)
        .setTerm(1)
        .setSnapshotChunkIndex(number)
        .setSnapshotChunkCount(2)
        .setGroupMembersView(
            MODELS
                .createRaftGroupMembersViewBuilder()
                .setLogIndex(0)
                .setMembers(members)
                .setVotingMembers(members)
                .build())
        .setOperation(content)
        .build();
  }
}
