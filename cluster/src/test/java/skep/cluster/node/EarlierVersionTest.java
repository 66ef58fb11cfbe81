package skep.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.avaje.jsonb.Jsonb;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.node.manager.SwarmBackups;
import skep.cluster.node.state.ReplayedState;
import skep.cluster.raft.DirectoryStorage;
import skep.cluster.raft.LogLevels;
import skep.cluster.raft.RaftLog;
import skep.cluster.seal.SealKey;
import skep.cluster.session.SessionCodec;
import skep.core.store.StoreCodec;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ModelJson;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.Reachability;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.protocol.backup.BackupException;
import skep.protocol.backup.BackupFile;
import skep.protocol.backup.BackupSecret;

/// What the last version without feature levels (commit 6af96ed) wrote: every field of every object
/// and message was set. It is read, and written back without the loss or change of a single name or
/// value, so that managers and nodes of both versions understand each other.
///
/// The files are never written again.
class EarlierVersionTest {
  private static final Path FILES = Path.of("src", "test", "resources", "written-by-6af96ed");
  private static final SealKey DATA_KEY = SealKey.of(new byte[SealKey.BYTES]);
  private static final Jsonb JSON = Jsonb.builder().build();

  @Test
  void its_log_with_a_snapshot_and_its_backup_add_up_to_the_same_state(@TempDir Path directory)
      throws IOException, BackupException {
    Files.copy(FILES.resolve("raft.log"), directory.resolve("raft.log"));
    var replayed = new ReplayedState();
    try (var log = RaftLog.open(new DirectoryStorage(directory, DATA_KEY))) {
      assertThat(LogLevels.of(log)).isZero();
      log.replay(replayed);
    }
    var sealed = Files.readAllBytes(FILES.resolve("backup"));
    var backup = BackupFile.open(sealed, BackupSecret.keyFile(new byte[SealKey.BYTES]));

    assertThat(replayed.state().services()).hasSize(1);
    assertThat(replayed.state().tasks()).hasSize(1);
    assertThat(SwarmBackups.state(backup)).isEqualTo(replayed.state());
    var written = StoreCodec.snapshot(replayed.state());
    for (int chunk = 0; chunk < written.size(); chunk++) {
      keepsAll(backup.chunks().get(chunk), new String(written.get(chunk), UTF_8));
    }
  }

  static Stream<String> sessions() throws IOException {
    return Files.readAllLines(FILES.resolve("sessions.jsonl")).stream();
  }

  @ParameterizedTest
  @MethodSource("sessions")
  void its_session_messages_are_read_and_written_with_the_same_names(String message) {
    keepsAll(message, SessionCodec.encode(SessionCodec.decode(message.getBytes(UTF_8))));
  }

  static Stream<String> batches() throws IOException {
    return Files.readAllLines(FILES.resolve("batches.jsonl")).stream();
  }

  @ParameterizedTest
  @MethodSource("batches")
  void its_log_entries_are_read_and_written_with_the_same_names(String batch) {
    var written = StoreCodec.encode(StoreCodec.decode(("\u0001" + batch).getBytes(UTF_8)));

    assertThat(written[0]).as("the format that it reads").isEqualTo((byte) 1);
    keepsAll(batch, new String(written, 1, written.length - 1, UTF_8));
  }

  @Test
  void its_states_and_roles_have_the_same_names() throws IOException {
    var kinds =
        ObjectKind.all().stream()
            .map(ModelJson::write)
            .reduce("ObjectKind:", (before, name) -> before + " " + name);
    var names =
        Stream.of(
                TaskState.class,
                NodeState.class,
                RestartCondition.class,
                Availability.class,
                Reachability.class,
                NodeRole.class)
            .map(EarlierVersionTest::names)
            .toList();

    assertThat(Files.readAllLines(FILES.resolve("enums.txt")))
        .containsAll(names)
        .filteredOn(line -> line.startsWith("ObjectKind"))
        .allSatisfy(line -> assertThat(kinds.split(" ")).contains(line.split(" ")));
  }

  private static String names(Class<? extends Enum<?>> type) {
    return Arrays.stream(type.getEnumConstants())
        .map(ModelJson::write)
        .reduce(type.getSimpleName() + ":", (before, name) -> before + " " + name);
  }

  /// Every line of `before` is in `after`, which may have more fields.
  static void keepsAll(String before, String after) {
    var now = after.lines().toList();
    var lines = before.lines().toList();
    assertThat(now).hasSameSizeAs(lines);
    for (int i = 0; i < lines.size(); i++) {
      keepsAll(
          "",
          JSON.type(Object.class).fromJson(lines.get(i)),
          JSON.type(Object.class).fromJson(now.get(i)));
    }
  }

  private static void keepsAll(String where, Object before, Object after) {
    switch (before) {
      case Map<?, ?> fields -> {
        assertThat(after).as(where).isInstanceOf(Map.class);
        fields.forEach((name, value) -> {
          var kept = Optional.<Object>ofNullable(((Map<?, ?>) after).get(name));
          assertThat(kept).as(where + "/" + name).isPresent();
          keepsAll(where + "/" + name, value, kept.orElseThrow());
        });
      }
      case List<?> elements -> {
        assertThat(after)
            .as(where)
            .asInstanceOf(InstanceOfAssertFactories.LIST)
            .hasSameSizeAs(elements);
        for (int i = 0; i < elements.size(); i++) {
          keepsAll(where + "/" + i, elements.get(i), ((List<?>) after).get(i));
        }
      }
      default -> assertThat(after).as(where).isEqualTo(before);
    }
  }
}
