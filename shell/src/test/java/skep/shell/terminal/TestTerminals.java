package skep.shell.terminal;

import java.util.Optional;
import org.jline.terminal.Terminal;

/// Shares a terminal that a test has made, which is not the terminal of this process.
public final class TestTerminals {
  private TestTerminals() {}

  public static SharedTerminal shared(Terminal terminal) {
    return new SharedTerminal(terminal, Optional.empty());
  }
}
