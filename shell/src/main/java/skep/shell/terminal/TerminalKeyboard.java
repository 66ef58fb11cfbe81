package skep.shell.terminal;

import java.io.InputStream;
import java.util.function.BooleanSupplier;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.UserInterruptException;
import org.jspecify.annotations.Nullable;
import skep.common.Exit;
import skep.common.UserError;
import skep.health.SafeText;
import skep.shell.terminal.Console.Keyboard;

/// Questions of commands, answered at the shell's terminal and kept in no history.
///
/// @param mayAsk whether a question can be shown now
public record TerminalKeyboard(SharedTerminal terminal, BooleanSupplier mayAsk)
    implements Keyboard {
  @Override
  public boolean isAttended() {
    return mayAsk.getAsBoolean();
  }

  @Override
  public InputStream input() {
    return System.in;
  }

  @Override
  public String line(String prompt) {
    return ask(prompt, null);
  }

  @Override
  public char[] secret(String prompt) {
    return ask(prompt, '\0').toCharArray();
  }

  /// @param mask what JLine shows for each character; null shows the character, and NUL nothing
  private String ask(String prompt, @Nullable Character mask) {
    terminal.discardInput();
    var editor = new Editor(terminal.jline());
    editor.setVariable(LineReader.DISABLE_HISTORY, true);
    try {
      return editor.readLine(SafeText.of(prompt), mask);
    } catch (EndOfFileException _) {
      return "";
    } catch (UserInterruptException _) {
      throw new UserError(Exit.INTERRUPTED, "interrupted", "");
    }
  }
}
