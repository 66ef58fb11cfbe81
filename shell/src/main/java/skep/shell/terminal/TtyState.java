package skep.shell.terminal;

import java.lang.ProcessBuilder.Redirect;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.base.Subprocess;

/// The terminal's settings as they were, to be put back at the end. JLine puts back what it knows,
/// but its native part leaves garbage in the speed and the line discipline.
final class TtyState {
  private static final long TIMEOUT_MS = 500;

  static final TtyState UNKNOWN = new TtyState(CompletableFuture.completedFuture(""));

  private final CompletableFuture<String> saved;

  private TtyState(CompletableFuture<String> saved) {
    this.saved = saved;
  }

  /// Begins to read them; [#await] before anything is changed.
  static TtyState read() {
    return new TtyState(CompletableFuture.supplyAsync(() -> run("stty", "-g")));
  }

  void await() {
    settings();
  }

  void restore() {
    var settings = settings();
    if (!settings.isEmpty()) {
      run("stty", settings);
      // not among the settings above; every terminal that people type on has the first
      run("stty", "line", "0");
    }
  }

  /// Empty when they are not known.
  private String settings() {
    try {
      return saved.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException _) {
      return "";
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return "";
    }
  }

  /// What it printed; empty when it failed.
  private static String run(String... command) {
    var result = Subprocess.system(command).stdin(Redirect.INHERIT).run();
    return result.isOk() ? result.stdout().strip() : "";
  }
}
