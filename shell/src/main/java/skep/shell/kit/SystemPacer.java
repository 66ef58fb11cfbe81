package skep.shell.kit;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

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

  /// SIGINT ends the JVM with exit code 130 by itself; all that is left is to say something first.
  @Override
  public Watch onInterrupt(Runnable farewell) {
    var isOver = new AtomicBoolean();
    var hook =
        new Thread(
            () -> {
              if (!isOver.get()) {
                farewell.run();
              }
            },
            "skep-farewell");
    Runtime.getRuntime().addShutdownHook(hook);
    return () -> isOver.set(true);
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
    public Watch onInterrupt(Runnable farewell) {
      return () -> {};
    }
  }
}
