package skep.shell.context;

import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;
import skep.shell.terminal.Console;

/// Where the connections of a process print their notes and ask for passwords. That changes while a
/// connection lives, because the prompt and the dashboard take over the terminal. Thread-safe.
public final class ConnectionConsole implements Supplier<Console> {
  private final ConcurrentLinkedDeque<Console> consoles = new ConcurrentLinkedDeque<>();

  public ConnectionConsole(Console first) {
    consoles.add(first);
  }

  @Override
  public Console get() {
    return consoles.getLast();
  }

  /// Uses `other` until the result is closed.
  public Redirection redirect(Console other) {
    consoles.add(other);
    return () -> consoles.removeLastOccurrence(other);
  }

  /// Closing it returns to the console before.
  public interface Redirection extends AutoCloseable {
    @Override
    void close();
  }
}
