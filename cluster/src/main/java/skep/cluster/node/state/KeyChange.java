package skep.cluster.node.state;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import skep.base.Backoff;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.loop.BackgroundJob;
import skep.cluster.seal.KeyFile;

/// Brings a node's files under its newest data key while the node runs, and then drops the earlier
/// keys. Each file is replaced atomically and opens with any of the keys, so after a crash the same
/// steps run again. The manager rewrites its log by itself; this waits for that.
///
/// Nothing restarts for this: all managers would stop at once, before the operator has read the new
/// unlock key. Kept directories are not encrypted again, because their logs may be damaged; only
/// their key files are locked.
public final class KeyChange implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(KeyChange.class.getName());
  private static final Duration FIRST_PAUSE = Duration.ofMillis(250);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /// The agent's files.
  @FunctionalInterface
  public interface AgentFiles {
    /// Returns when all of them are on disk under the current key.
    void reseal() throws IOException;
  }

  private final StateDirectory directory;
  private final KeyFile keys;
  private final AgentFiles agentFiles;
  private final BackgroundJob job = new BackgroundJob("replacing the data key", this::step);
  private final Semaphore changes = new Semaphore(0);
  private final Thread thread = Thread.ofVirtual().name("skep-key-change").unstarted(this::run);

  private KeyChange(StateDirectory directory, KeyFile keys, AgentFiles agentFiles) {
    this.directory = directory;
    this.keys = keys;
    this.agentFiles = agentFiles;
  }

  /// Also continues a change that was interrupted.
  static KeyChange start(StateDirectory directory, KeyFile keys, AgentFiles agentFiles) {
    var change = new KeyChange(directory, keys, agentFiles);
    change.thread.start();
    return change;
  }

  /// The keys may have changed.
  void wake() {
    changes.release();
  }

  Optional<String> problem() {
    return job.problem();
  }

  private void run() {
    try {
      while (true) {
        for (int tries = 0; keys.hasEarlierKeys(); tries++) {
          Thread.sleep(Backoff.delay(FIRST_PAUSE, LONGEST_PAUSE, tries));
          job.run();
        }
        changes.acquire();
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void step() throws IOException {
    var key = keys.current();
    NodeIdentity.reseal(directory.certificates(), keys);
    agentFiles.reseal();
    if (!directory.isLogSealedWith(key)) {
      throw new IOException("the manager has not rewritten its log yet");
    }
    keys.dropEarlier(key, directory.keptKeyFiles());
    if (!keys.hasEarlierKeys()) {
      LOG.log(Level.INFO, "this node's files are sealed with a new data key");
    }
  }

  /// Waits for the thread, because the caller may delete or copy the files next.
  @Override
  public void close() {
    thread.interrupt();
    try {
      var _ = thread.join(CLOSE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
