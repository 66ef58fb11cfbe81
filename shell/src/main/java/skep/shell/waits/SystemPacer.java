package skep.shell.waits;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.function.Supplier;
import skep.common.Pacer;
import skep.common.Retries;

/// Real time, and the process's own interrupt signal.
public sealed class SystemPacer implements Pacer {
  @Override
  public Instant now() {
    return Instant.now();
  }

  @Override
  public void pause(Duration length) throws InterruptedException {
    Thread.sleep(length);
  }

  @Override
  public Watch onInterrupt(Runnable farewell) {
    return onExit(() -> {
      if (isInterrupted()) {
        farewell.run();
      }
    });
  }

  /// A signal ends the JVM by itself, with 128 plus its number as the exit code.
  @Override
  public Watch onExit(Runnable cleanUp) {
    var hook = new ExitHook(cleanUp);
    Runtime.getRuntime().addShutdownHook(new Thread(hook, "skep-farewell"));
    return hook;
  }

  /// The JVM runs shutdown hooks for SIGHUP too, and no supported API tells which signal came. But
  /// it handles each on a thread that is named after it, and that waits for the hooks. If these
  /// names ever change, nothing is stopped and `SignalsTest` fails. systemd ends a login with
  /// SIGTERM and SIGHUP together.
  private static boolean isInterrupted() {
    return (isHandling("SIGINT") || isHandling("SIGTERM")) && !isHandling("SIGHUP");
  }

  /// The code with which a signal is ending the process.
  public static int signalExit() {
    return isHandling("SIGTERM") ? 143 : isHandling("SIGHUP") ? 129 : 130;
  }

  private static boolean isHandling(String signal) {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> thread.getName().equals(signal + " handler"));
  }

  /// Closing waits for an action that has begun, so that the command's end does not cut it short.
  private static final class ExitHook implements Runnable, Watch {
    private final Runnable action;
    private boolean isClosed;

    ExitHook(Runnable action) {
      this.action = action;
    }

    @Override
    public synchronized void run() {
      if (!isClosed) {
        // The process must end even if the daemon does not respond.
        var _ =
            Retries.off(() -> {
              action.run();
              return true;
            });
      }
    }

    @Override
    public synchronized void close() {
      isClosed = true;
    }
  }

  /// Real time for a command that is ended by an interrupt of its thread, not of the process: what
  /// it has to say then it says when it finds itself interrupted.
  public static final class InterruptiblePacer extends SystemPacer {
    private final InstantSource clock;
    private final Supplier<ZoneId> zone;

    public InterruptiblePacer() {
      this(InstantSource.system(), ZoneId::systemDefault);
    }

    /// @param zone of the user, when another process runs the command
    public InterruptiblePacer(InstantSource clock, Supplier<ZoneId> zone) {
      super();
      this.clock = clock;
      this.zone = zone;
    }

    @Override
    public Instant now() {
      return clock.instant();
    }

    @Override
    public ZoneId zone() {
      return zone.get();
    }

    @Override
    public Watch onExit(Runnable cleanUp) {
      return () -> {};
    }
  }
}
