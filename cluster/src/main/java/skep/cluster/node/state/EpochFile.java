package skep.cluster.node.state;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import skep.base.AtomicFile;
import skep.model.ModelJson;
import skep.protocol.model.Epoch;

/// The newest epoch of the swarm this node has seen: `epoch.json` in the state directory. It only
/// ever grows, whatever the manager's log beside it says. Missing: the first. Thread-safe.
public final class EpochFile {
  public static final String NAME = "epoch.json";

  private final Path file;
  private Epoch newest;

  private EpochFile(Path file, Epoch newest) {
    this.file = file;
    this.newest = newest;
  }

  /// @throws IOException naming the file, when it is damaged
  public static EpochFile open(Path directory) throws IOException {
    var file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return new EpochFile(file, Epoch.FIRST);
    }
    try {
      return new EpochFile(file, ModelJson.read(Epoch.class, Files.readAllBytes(file)));
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "%s is damaged (%s): restore it from a backup, or delete %s and join this node to the swarm again"
              .formatted(file, e.getMessage(), directory),
          e);
    }
  }

  public synchronized Epoch newest() {
    return newest;
  }

  /// Keeps `seen` when it is news; safe on disk when this returns.
  public synchronized void saw(Epoch seen) throws IOException {
    if (seen.isNewerThan(newest)) {
      follow(seen);
    }
  }

  /// Stores `chosen` like [#saw], but also replaces another epoch with the same number. After two
  /// recoveries, a node belongs to the one that its agent follows, or that the operator keeps.
  public synchronized void follow(Epoch chosen) throws IOException {
    if (!chosen.isOlderThan(newest)) {
      AtomicFile.at(file).write(ModelJson.write(chosen));
      newest = chosen;
    }
  }
}
