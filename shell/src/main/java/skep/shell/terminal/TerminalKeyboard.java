package skep.shell.terminal;

import java.io.IOException;
import java.io.InputStream;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.UserInterruptException;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.terminal.Console.Keyboard;
import skep.view.SafeText;

/// Questions of commands, answered at the shell's terminal and kept in no history.
public final class TerminalKeyboard implements Keyboard {
  private final SharedTerminal terminal;

  public TerminalKeyboard(SharedTerminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public boolean isAttended() {
    return true;
  }

  @Override
  public InputStream input() {
    return System.in;
  }

  @Override
  public String line(String prompt) {
    try {
      return reader().readLine(SafeText.of(prompt));
    } catch (EndOfFileException _) {
      return "";
    } catch (UserInterruptException _) {
      throw interrupted();
    }
  }

  @Override
  public char[] secret(String prompt) {
    try {
      return reader().readLine(SafeText.of(prompt), '\0').toCharArray();
    } catch (EndOfFileException _) {
      return new char[0];
    } catch (UserInterruptException _) {
      throw interrupted();
    }
  }

  /// Nothing is piped into an interactive shell.
  @Override
  public String piped() {
    return "";
  }

  private LineReader reader() {
    try {
      terminal.discardInput();
    } catch (IOException _) {
      throw interrupted();
    }
    var editor = new Editor(terminal.jline());
    editor.setVariable(LineReader.DISABLE_HISTORY, true);
    return editor;
  }

  private static UserError interrupted() {
    return new UserError(Exit.INTERRUPTED, "interrupted", "");
  }
}
