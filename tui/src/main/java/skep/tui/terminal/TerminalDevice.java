package skep.tui.terminal;

import java.io.IOException;
import java.io.OutputStream;
import skep.tui.cells.Area.Size;

/// The terminal that the dashboard borrows. Its owner keeps its modes, its size and its signals.
public interface TerminalDevice {
  /// What [#read] returns when nothing was typed for a tenth of a second.
  int NO_INPUT = -2;

  /// What [#read] returns when the terminal has hung up.
  int GONE = -1;

  /// Returns the next character, [#NO_INPUT] or [#GONE].
  int read() throws IOException;

  /// Whether [#read] would return a character without waiting.
  boolean hasInput() throws IOException;

  OutputStream out();

  Size size();

  /// From now on each key comes as it is pressed, Ctrl-C and Ctrl-Z too, and is not echoed.
  void raw();

  /// Sets the modes that the terminal had before [#raw].
  void restore();

  /// @param changed is called, on any thread, when the size may have changed, and when this process
  ///   is resumed after a stop
  /// @param exiting is called when a signal ends this process
  void watch(Runnable changed, Runnable exiting);

  /// Gives the terminal to `work`, and takes it back afterwards. Ctrl-C interrupts `work`.
  void lend(Runnable work);

  /// Stops this process, as Ctrl-Z does, and returns when it is resumed.
  void suspend();
}
