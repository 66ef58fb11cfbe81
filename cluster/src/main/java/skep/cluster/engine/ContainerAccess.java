package skep.cluster.engine;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.protocol.TaskTransfers.PathStat;

/// Output, ports and files of this swarm's containers. Every method blocks, and may also throw
/// {@link Engine.EngineException}. A path whose files the Engine sees differently from the task is
/// refused.
public interface ContainerAccess {
  /// The exact output of a container with {@link skep.protocol.TaskTransfers#ATTACH_LABEL}, from
  /// its first byte. Present once, within a minute of the start.
  Optional<ExecProcess> takeOutput(String taskId);

  /// Enters network namespaces.
  @FunctionalInterface
  interface NamespaceDialer {
    /// Runs `dial` inside the namespace that `file` names.
    ///
    /// @throws IOException when it cannot be entered
    Optional<Socket> dialInside(Path file, Callable<Optional<Socket>> dial) throws IOException;
  }

  /// Connects to a TCP port of the container, published or not.
  Socket connect(String taskId, int port, NamespaceDialer namespaces) throws IOException;

  /// Counts the container as in use until the result is closed, see {@link Engine#use}.
  Closeable beginUse(String taskId);

  /// The sorted paths that were changed outside its mounts, without scratch files.
  List<String> unsavedFiles(String taskId) throws IOException;

  PathStat stat(String taskId, String path) throws IOException;

  /// Writes a tar archive whose top entry is the last element of `path`.
  void archive(String taskId, String path, OutputStream to) throws IOException;

  /// Unpacks a tar archive in an existing directory.
  void extract(String taskId, String directory, SeekableByteChannel archive) throws IOException;
}
