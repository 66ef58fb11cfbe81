package skep.project.image;

import java.util.ArrayList;
import java.util.List;

/// Keeps the output of a push back while a builder has the terminal. Thread-safe.
final class HeldLines {
  private final List<Runnable> held = new ArrayList<>();
  private boolean isHeld;

  synchronized void hold() {
    isHeld = true;
  }

  synchronized boolean isHeld() {
    return isHeld;
  }

  synchronized void print(Runnable line) {
    if (isHeld) {
      held.add(line);
    } else {
      line.run();
    }
  }

  synchronized void release() {
    isHeld = false;
    held.forEach(Runnable::run);
    held.clear();
  }
}
