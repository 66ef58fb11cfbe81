package skep.base.text;

import java.util.ArrayList;
import java.util.List;

/// Words of a command line as a POSIX shell reads them: quotes and backslashes, no expansion.
public final class ShellWords {
  private ShellWords() {}

  /// `word` as the shell reads it back; in quotes only if it needs them.
  public static String quoted(String word) {
    boolean isPlain = word.matches("[\\w.=:/,+@%-]+");
    return isPlain ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /// @throws IllegalArgumentException when a quote is not closed
  public static List<String> split(String line) {
    var words = new ArrayList<String>();
    var word = new StringBuilder();
    boolean hasWord = false;
    char quote = 0;
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (c == '\\' && quote != '\'' && i + 1 < line.length()) {
        word.append(line.charAt(++i));
        hasWord = true;
      } else if (quote != 0) {
        if (c == quote) {
          quote = 0;
        } else {
          word.append(c);
        }
      } else if (c == '"' || c == '\'') {
        quote = c;
        hasWord = true;
      } else if (Character.isWhitespace(c)) {
        if (hasWord) {
          words.add(word.toString());
          word.setLength(0);
          hasWord = false;
        }
      } else {
        word.append(c);
        hasWord = true;
      }
    }
    if (quote != 0) {
      throw new IllegalArgumentException("unclosed quote in: " + line);
    }
    if (hasWord) {
      words.add(word.toString());
    }
    return words;
  }
}
