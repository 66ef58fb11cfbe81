package skep.cluster.engine;

import java.nio.file.Path;
import java.util.List;
import skep.protocol.NodeDisks;

/// The disks of an engine's host. Thread-safe.
public interface EngineDisks {
  /// Makes the node's description also report a full disk under skep's state directory.
  void watchState(Path directory);

  /// The file systems of the engine's and of skep's directory.
  List<NodeDisks.DiskSpace> spaces();

  /// Blocks for up to two seconds; a longer measurement goes on for the next call.
  NodeDisks measure();
}
