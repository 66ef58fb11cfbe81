package skep.cluster.containers.saved;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.Directories;
import skep.cluster.containers.saved.LogStore.LogRecord;
import skep.cluster.containers.saved.SavedLogFile.FileHeader;
import skep.cluster.containers.saved.SavedLogFile.LogReader;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.cluster.node.ReleaseData;

/// The log of a removed service, as a worker of each release has saved it.
final class ReleasedLogsTest {
  static List<ReleaseData> releases() throws IOException {
    return ReleaseData.since(43);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void the_saved_log_is_listed_and_has_its_line(ReleaseData release, @TempDir Path directory)
      throws IOException {
    var root = release.copy("worker/state/logs", directory.resolve("logs"));
    var swarm = Directories.list(root).getFirst();
    // At this time no sample has expired.
    var clock = InstantSource.fixed(Instant.EPOCH);
    var store = new LogStore(root, String.valueOf(swarm.getFileName()), clock);

    var logs = store.list(owner -> owner.service().equals("brief"));

    assertThat(logs).extracting(SavedLog::lines).containsExactly(1);
    try (var reader = new LogReader(logs.getFirst().file())) {
      assertThat(reader.next(FileHeader.class).map(FileHeader::owner))
          .contains(logs.getFirst().owner());
      assertThat(reader.nextLine().map(LogPiece::text)).contains("version 1 serves on port 80");
      assertThat(reader.nextLine()).isEmpty();
    }
    ReleaseData.assertWhole(
        release.path("worker/state/logs/" + swarm.getFileName() + "/record.json"),
        new LogRecord(store.begin(), store.losses(_ -> true)));
  }
}
