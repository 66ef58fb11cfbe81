package skep.cluster.data.copier;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.model.Fields;

/// What a daemon asks of its copier process, which always is of the same build. Each call has a
/// stream of its own, which starts with the operation, the Engine's data root, and the argument.
final class CopierCalls {
  private CopierCalls() {}

  /// A *lease* responds with an id, and lasts until its stream closes.
  enum CopierOperation {
    /// Responds with the manifests.
    LIST,
    /// Takes a name.
    DELETE,
    /// Leases the rest of its stream, as the connection to the receiver of a round.
    ATTACH,
    /// Takes a {@link SendCall}, and sends {@link SendEvent}s.
    SEND,
    /// Takes a {@link ReceiveCall}; the rest of the stream is the round.
    RECEIVE,
    /// Takes a name; leases its whole copy, and adds the manifest.
    HOLD,
    /// Takes a {@link CreateCall}; leases an empty directory, and awaits a {@link CommitCall}.
    CREATE,
    /// Takes a {@link RunCall} and stdin; responds with stdout in {@link Chunks}, and the exit.
    RUN,
    /// Takes a {@link FileCall}. Responds when it may freeze, gets the cgroups, and responds with
    /// the file's size.
    COPY_FILE,
    /// Takes an {@link InstallCall}; see {@link CopyInstaller#serve}.
    INSTALL
  }

  /// A volume of this node.
  ///
  /// @param own the Engine's directory of the volume
  @Json
  record LocalVolume(CopiedVolume described, String data, String own, boolean isBound) {
    String name() {
      return described.name();
    }

    Path directory() {
      return Path.of(data);
    }

    /// What `skep up` has sent to it.
    Path record() {
      return Path.of(own, "skep-files");
    }

    void requireDirectory() throws IOException {
      if (!Files.isDirectory(directory())) {
        throw new IOException(
            "volume %s has no directory %s on its node; is its disk mounted, and does the Engine"
                    .formatted(name(), data)
                + " run on that host?");
      }
    }
  }

  /// @param hasWriters whether the last pass needs a freeze
  /// @param connection lease of the receiver; empty for this node's store
  @Json
  record SendCall(
      String name,
      String nodeId,
      List<LocalVolume> volumes,
      CopyRound.Mode mode,
      Duration maxPause,
      boolean hasWriters,
      int firstUserId,
      String connection,
      SortedMap<String, Long> known) {
    SendCall {
      known = Fields.map(known);
      connection = Fields.text(connection);
    }
  }

  @Json
  record SendEvent(Kind kind, long number, String text) {
    SendEvent {
      text = Fields.text(text);
    }

    enum Kind {
      /// The number is the bytes sent.
      PROGRESS,
      /// The daemon responds with the cgroups to freeze.
      FREEZING,
      /// The number is the pause in milliseconds. The daemon responds if the pass counts.
      PASSED,
      /// The number is the copy's instant in milliseconds. The daemon responds with its records.
      COMMITTING,
      /// The text says how the pause was exceeded, and the number is the pause that the copy needs,
      /// in milliseconds.
      GIVEN_UP,
      /// The text is the result.
      DONE
    }
  }

  @Json
  record ReceiveCall(
      String name, List<String> volumes, String source, int firstUserId, boolean isLocal) {}

  @Json
  record CreateCall(String name, String nodeId, long expectedBytes) {}

  @Json
  record CommitCall(SortedMap<String, String> directories, Instant instant) {
    CommitCall {
      directories = Fields.map(directories);
    }
  }

  /// @param directory lease of the working directory; empty for an empty one
  @Json
  record RunCall(CopierProgram program, Optional<String> directory) {
    RunCall {
      directory = Fields.option(directory);
    }
  }

  /// @param directory lease of the directory that gets the copy, as `name`
  @Json
  record FileCall(String path, String directory, String name, Duration maxPause) {}

  @Json
  record InstallCall(String name, String id, String nodeId) {}
}
