package skep.cluster.node.state;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.cluster.loop.EventLoop;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.seal.KeyFile;
import skep.cluster.seal.UnlockKey;
import skep.cluster.session.AgentMessage;
import skep.model.Node.NodeRole;
import skep.model.RootKey;
import skep.text.Failures;

/// Makes what this node keeps on disk follow what the swarm wants: who is shut out, and, on
/// managers, with which key the disk is locked. What has to take effect at once does; the disk
/// follows on a thread of its own.
public final class TrustKeeper implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(TrustKeeper.class.getName());
  private static final Duration RETRY = Duration.ofSeconds(5);

  private final ThreadLoop loop;
  private final RemovedNodes removed;
  private final StateDirectory directory;
  private final KeyFile keys;
  private final KeyChange change;
  private final Supplier<NodeRole> role;
  private volatile Optional<String> lockProblem = Optional.empty();

  /// On the loop only.
  private Optional<EventLoop.Timer> retry = Optional.empty();

  /// @param keys unlocked
  /// @param onFailure called when the files can no longer be updated
  public TrustKeeper(
      RemovedNodes removed,
      StateDirectory directory,
      KeyFile keys,
      KeyChange.AgentFiles agentFiles,
      Supplier<NodeRole> role,
      Consumer<Throwable> onFailure) {
    this.loop = new ThreadLoop("skep-trust", onFailure);
    this.removed = removed;
    this.directory = directory;
    this.keys = keys;
    this.change = KeyChange.start(directory, keys, agentFiles);
    this.role = role;
  }

  /// What a manager reads in the log.
  ///
  /// @return the nodes that were not shut out before
  public SortedSet<String> follow(RootKey key) {
    loop.execute(() -> lock(key.unlockKey(), key.version().index()));
    return shutOut(key.removedNodes().keySet());
  }

  /// Applies the trust that a manager sent. Managers use their own state instead.
  public void follow(AgentMessage.Trust trust) {
    if (role.get() == NodeRole.WORKER) {
      shutOut(trust.removed());
    }
  }

  /// Only managers' disks are locked.
  public void becameWorker() {
    loop.execute(() -> {
      retry.ifPresent(EventLoop.Timer::cancel);
      lockProblem = Optional.empty();
      try {
        keys.forgetLock();
        change.wake();
      } catch (IOException e) {
        LOG.log(Level.ERROR, "this node's disk could not be unlocked", e);
      }
    });
  }

  private SortedSet<String> shutOut(Collection<String> ids) {
    var added = removed.become(ids);
    if (!added.isEmpty()) {
      loop.execute(removed::save);
    }
    return added;
  }

  private void lock(String unlockKey, long revision) {
    retry.ifPresent(EventLoop.Timer::cancel);
    try {
      var wanted = Optional.of(unlockKey).filter(text -> !text.isEmpty()).map(UnlockKey::parse);
      keys.follow(wanted, revision, directory.keptKeyFiles());
      lockProblem = Optional.empty();
    } catch (IOException e) {
      var text = "the lock of this manager's disk could not be changed: " + Failures.message(e);
      LOG.log(lockProblem.isEmpty() ? Level.ERROR : Level.DEBUG, text, e);
      lockProblem = Optional.of(text);
      retry = Optional.of(loop.schedule(RETRY, () -> lock(unlockKey, revision)));
    }
    change.wake();
  }

  /// Why the disk is not locked as the swarm asks, for the operator.
  public List<String> problems() {
    return Stream.concat(lockProblem.stream(), change.problem().stream()).toList();
  }

  @Override
  public void close() {
    loop.close();
    change.close();
  }
}
