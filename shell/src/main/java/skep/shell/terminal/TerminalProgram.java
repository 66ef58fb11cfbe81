package skep.shell.terminal;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import skep.base.Subprocess;
import skep.common.Exit;

/// A command of `/bin/sh` that has the keyboard until it ends, such as a pager, a pipe or an
/// editor.
///
/// The terminal sends Ctrl-C to such a program too, and the program decides whether it ends. So
/// skep waits for it, as bash does: a program that was left behind would compete for the keys.
public final class TerminalProgram {
  /// `/bin/sh` runs this trap only when its command has ended, so it outlives all of its children.
  private static final String OUTLIVE_CHILDREN = "trap 'exit 130' INT; ";

  private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);
  private static final AtomicLong STARTED = new AtomicLong();
  private static final AtomicLong ENDED = new AtomicLong();

  private TerminalProgram() {}

  /// @param arguments `$1` and the following
  public static Subprocess shell(String command, String... arguments) {
    var words = Stream.of("/bin/sh", "-c", OUTLIVE_CHILDREN + command, "sh");
    return Subprocess.of(Stream.concat(words, Stream.of(arguments)).toList());
  }

  /// Starts the program, which ends at the latest when this process does.
  public static Process start(Subprocess program) throws IOException {
    var process = program.start();
    var hook = new Thread(() -> end(process), "skep-program-end");
    STARTED.incrementAndGet();
    Runtime.getRuntime().addShutdownHook(hook);
    var _ =
        process
            .onExit()
            .thenRun(() -> {
              ENDED.incrementAndGet();
              Runtime.getRuntime().removeShutdownHook(hook);
            });
    return process;
  }

  /// Waits for the exit code. An interrupt does not end the wait, and stays set if the program
  /// ended because of Ctrl-C.
  public static int await(Process process) {
    int exit = process.onExit().join().exitValue();
    if (exit != Exit.INTERRUPTED.code()) {
      var _ = Thread.interrupted();
    }
    return exit;
  }

  /// Ends a program together with its children.
  public static void end(Process process) {
    process.descendants().forEach(ProcessHandle::destroy);
    Subprocess.kill(process, GRACE_PERIOD);
  }

  public static boolean isRunning() {
    return STARTED.get() > ENDED.get();
  }

  /// The number of programs that were started so far.
  public static long started() {
    return STARTED.get();
  }
}
