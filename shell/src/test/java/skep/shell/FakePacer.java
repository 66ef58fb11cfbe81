package skep.shell;

import java.time.Duration;
import java.time.Instant;
import skep.common.Pacer;

/// Time stands still until somebody waits.
public final class FakePacer implements Pacer {
  private Instant now;

  public FakePacer(Instant start) {
    now = start;
  }

  @Override
  public Instant now() {
    return now;
  }

  @Override
  public void pause(Duration length) {
    now = now.plus(length);
  }

  @Override
  public Watch onInterrupt(Runnable farewell) {
    return () -> {};
  }
}
