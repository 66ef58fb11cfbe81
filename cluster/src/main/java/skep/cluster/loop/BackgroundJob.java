package skep.cluster.loop;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Optional;
import skep.text.Failures;

/// Work that is repeated in the background. An exception ends one run, not the thread or the timer
/// that repeats it, and is reported until a run succeeds. One thread at a time may run it.
public final class BackgroundJob implements Runnable {
  private static final System.Logger LOG = System.getLogger(BackgroundJob.class.getName());

  /// Fewer I/O errors in a row may be an election or a restart.
  private static final int REPORTED_FAILURES = 3;

  /// One run.
  @FunctionalInterface
  public interface Work {
    void run() throws IOException;
  }

  private final String name;
  private final Work work;
  private int failures;
  private volatile Optional<String> problem = Optional.empty();

  /// @param name such as `fetching project files`
  public BackgroundJob(String name, Work work) {
    this.name = name;
    this.work = work;
  }

  @Override
  public void run() {
    try {
      work.run();
      problem.ifPresent(_ -> LOG.log(Level.INFO, () -> name + " works again"));
      failures = 0;
      problem = Optional.empty();
    } catch (IOException e) {
      var text = name + " fails: " + Failures.message(e);
      LOG.log(++failures == REPORTED_FAILURES ? Level.WARNING : Level.DEBUG, text);
      if (failures >= REPORTED_FAILURES) {
        problem = Optional.of(text);
      }
    } catch (RuntimeException bug) {
      // Any worker may read the problem, and the message of a bug may contain anything.
      var text =
          "%s fails with %s; see the daemon's log".formatted(name, bug.getClass().getSimpleName());
      LOG.log(problem.equals(Optional.of(text)) ? Level.DEBUG : Level.ERROR, name + " fails", bug);
      problem = Optional.of(text);
    }
  }

  /// Why it fails, for the operator. Callable from any thread.
  public Optional<String> problem() {
    return problem;
  }
}
