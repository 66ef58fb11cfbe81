package skep.cluster.node.state;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.base.AtomicFile;
import skep.text.Failures;

/// The nodes that were shut out of the swarm, as last reported to this node; checked in each
/// handshake, so it answers from memory. On disk too: a manager that was removed must not be
/// believed by a worker that starts again and happens to dial it first.
public final class RemovedNodes implements Predicate<String> {
  private static final System.Logger LOG = System.getLogger(RemovedNodes.class.getName());

  private final Path file;
  private volatile SortedSet<String> ids = new TreeSet<>();

  /// @param file one id a line; need not exist
  /// @throws IOException if it cannot be read, because removed nodes would then be trusted
  public RemovedNodes(Path file) throws IOException {
    this.file = file;
    try {
      if (Files.exists(file)) {
        ids = new TreeSet<>(Files.readAllLines(file));
      }
    } catch (IOException e) {
      throw new IOException(
          "%s cannot be read (%s): delete it, and a manager sends the list of removed nodes again"
              .formatted(file, Failures.message(e)),
          e);
    }
  }

  @Override
  public boolean test(String nodeId) {
    return ids.contains(nodeId);
  }

  /// Replaces the set of removed nodes.
  ///
  /// @return those among them that are new
  synchronized SortedSet<String> become(Collection<String> removed) {
    var added = new TreeSet<>(removed);
    added.removeAll(ids);
    ids = new TreeSet<>(removed);
    return added;
  }

  /// Writes them down.
  synchronized void save() {
    try {
      AtomicFile.at(file).write(String.join("\n", ids));
    } catch (IOException e) {
      LOG.log(Level.WARNING, "the list of removed nodes could not be saved in " + file, e);
    }
  }
}
