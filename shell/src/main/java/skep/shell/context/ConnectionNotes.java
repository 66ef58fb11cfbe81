package skep.shell.context;

import java.util.function.Consumer;

/// Tells the user which managers a connection has passed over, unless the dashboard has the screen.
public final class ConnectionNotes {
  private final Consumer<String> output;
  private volatile boolean isMuted;

  public ConnectionNotes(Consumer<String> output) {
    this.output = output;
  }

  void print(String note) {
    if (!isMuted) {
      output.accept("note: " + note);
    }
  }

  /// Drops all notes until the result is closed.
  public Muted mute() {
    isMuted = true;
    return () -> isMuted = false;
  }

  /// Closing it lets notes through again.
  public interface Muted extends AutoCloseable {
    @Override
    void close();
  }
}
