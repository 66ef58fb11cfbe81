package skep.common;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

/// Time as a command that waits sees it.
public interface Pacer {
  Instant now();

  /// The time zone of the user, for times that say none.
  default ZoneId zone() {
    return ZoneId.systemDefault();
  }

  void pause(Duration length) throws InterruptedException;

  /// Registers what to do when SIGINT or SIGTERM ends the process; closing it takes that back. It
  /// does not run after SIGHUP, because a closed terminal is no request to stop anything.
  Watch onInterrupt(Runnable farewell);

  /// The same for any signal. Only for clean-up on this machine.
  default Watch onExit(Runnable cleanUp) {
    return onInterrupt(cleanUp);
  }

  /// Something registered.
  interface Watch extends AutoCloseable {
    @Override
    void close();
  }
}
