package skep.shell.line;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// One command of the prompt or of a script, and what `/bin/sh` does with its output.
///
/// Words are cut as a POSIX shell does, with quotes and backslashes, without expansion. From the
/// first unquoted `|` or `>` on, the rest of the line belongs to `/bin/sh`, except a final `&`. A
/// line continues after a backslash, in open quotes and after a final `|`, `&&` or `||`.
///
/// @param words of the command; empty for `!COMMAND`
/// @param answers `< FILE`: the input of `exec` and `run`; its first line answers any question
/// @param shell the part for `/bin/sh`, as it was written; for `!COMMAND` the whole command
/// @param problem why this line cannot run; the words before it are kept, for completion
/// @param number of its first line, from 1
/// @param text as it was written, without the operator
/// @param operator what follows the command
public record InputLine(
    List<Word> words,
    Optional<Word> answers,
    Optional<Word> shell,
    Optional<Problem> problem,
    int number,
    String text,
    Operator operator) {
  public InputLine {
    words = List.copyOf(words);
  }

  /// What ends a command, in the order of matching.
  public enum Operator {
    AND("&&"),
    OR("||"),
    BACKGROUND("&"),
    SEQUENCE(";"),
    NONE("");

    final String symbol;

    Operator(String symbol) {
      this.symbol = symbol;
    }

    boolean isConditional() {
      return this == AND || this == OR;
    }
  }

  /// A piece of a line.
  ///
  /// @param text without quotes and backslashes
  /// @param start of its first character in the source
  /// @param end behind its last character in the source
  public record Word(String text, int start, int end) {}

  /// A syntax error in a line.
  ///
  /// @param message lower case, no full stop
  /// @param hint what to do; empty: nothing to say
  /// @param isIncomplete whether more text could complete the line
  /// @param number of the line where it was noticed, from 1
  public record Problem(String message, String hint, boolean isIncomplete, int number) {}

  /// Whether this is `!COMMAND`, a command of this machine.
  public boolean isLocal() {
    return words.isEmpty() && shell.isPresent();
  }

  /// The commands of `source`. Only the last one can have a problem.
  ///
  /// @param firstNumber number of the first line
  public static List<InputLine> parse(String source, int firstNumber) {
    var scanner = new Scanner(source, firstNumber);
    var lines = new ArrayList<InputLine>();
    while (scanner.skipToCommand() || scanner.operator.isConditional()) {
      lines.add(scanner.line());
    }
    return lines;
  }

  /// The command that is being typed at the end of `source`.
  public static InputLine last(String source) {
    var lines = parse(source, 1);
    boolean isNext =
        lines.isEmpty()
            || lines.getLast().operator() != Operator.NONE
            || (source.endsWith("\n") && !lines.getLast().isOpen());
    return isNext
        ? new InputLine(
            List.of(), Optional.empty(), Optional.empty(), Optional.empty(), 1, "", Operator.NONE)
        : lines.getLast();
  }

  private boolean isOpen() {
    return problem.filter(Problem::isIncomplete).isPresent();
  }

  private static final class Scanner {
    private final String source;
    private int at;
    private int number;

    private final List<Word> words = new ArrayList<>();
    private Optional<Word> answers = Optional.empty();
    private Optional<Word> shell = Optional.empty();
    private Optional<Problem> problem = Optional.empty();
    private Operator operator = Operator.NONE;
    private int operatorNumber;

    Scanner(String source, int firstNumber) {
      this.source = source;
      this.number = firstNumber;
    }

    /// False at the end of the source.
    boolean skipToCommand() {
      while (at < source.length()) {
        char c = source.charAt(at);
        if (c == '#') {
          skipComment();
        } else if (continuation() > 0 && at + continuation() < source.length()) {
          skipContinuation();
        } else if (Character.isWhitespace(c) || (c == ';' && !operator.isConditional())) {
          number += c == '\n' ? 1 : 0;
          at++;
        } else {
          return true;
        }
      }
      return false;
    }

    InputLine line() {
      words.clear();
      answers = Optional.empty();
      shell = Optional.empty();
      problem = Optional.empty();
      int start = at;
      int first = number;
      if (at == source.length()) {
        incomplete("a command must follow " + operator.symbol, operatorNumber);
      } else if (nextOperator() != Operator.NONE) {
        wrong("no command before " + nextOperator().symbol, "");
      } else if (source.charAt(at) == '!') {
        at++;
        shell();
        if (problem.isEmpty() && shell.orElseThrow().text().isEmpty()) {
          wrong("! needs a command of this machine", "as in !ls");
        }
      } else {
        command();
      }
      int end = at;
      if (problem.isPresent()) {
        // the rest of the line cannot be read either
        at = source.length();
      }
      operator = nextOperator();
      operatorNumber = number;
      at += operator.symbol.length();
      return new InputLine(
          words, answers, shell, problem, first, source.substring(start, end).strip(), operator);
    }

    private Operator nextOperator() {
      for (var candidate : Operator.values()) {
        if (source.startsWith(candidate.symbol, at)) {
          return candidate;
        }
      }
      return Operator.NONE;
    }

    private void command() {
      while (problem.isEmpty() && at < source.length() && source.charAt(at) != '\n') {
        char c = source.charAt(at);
        if (continuation() > 0) {
          skipContinuation();
        } else if (Character.isWhitespace(c)) {
          at++;
        } else if (c == '#') {
          skipComment();
        } else if (source.startsWith("&>", at)) {
          wrong("&> is not supported", "use > FILE 2>&1");
        } else if (nextOperator() != Operator.NONE) {
          return;
        } else if (c == '<') {
          answers();
        } else if (c == '|' || c == '>') {
          if (words.isEmpty()) {
            wrong("no command before " + c, "");
          } else {
            shell();
          }
          return;
        } else {
          var word = word();
          if (at < source.length() && source.charAt(at) == '>' && isNumber(word)) {
            // the 2 of 2> FILE
            at = word.start();
            shell();
            return;
          }
          words.add(word);
        }
      }
    }

    private boolean isNumber(Word word) {
      return !word.text().isEmpty()
          && word.text().length() == word.end() - word.start()
          && word.text().chars().allMatch(c -> c >= '0' && c <= '9');
    }

    private void answers() {
      at++;
      if (at < source.length() && "<&(".indexOf(source.charAt(at)) >= 0) {
        wrong(
            "<" + source.charAt(at) + " is not supported by skep yet",
            "use < FILE: its first line answers what the command asks");
        return;
      }
      while (at < source.length() && " \t".indexOf(source.charAt(at)) >= 0) {
        at++;
      }
      if (at == source.length() || isEndOfWord(source.charAt(at))) {
        wrong("a file name must follow <", "");
      } else {
        answers = Optional.of(word());
      }
    }

    /// Everything up to the end of the line, as `/bin/sh` finds that end.
    private void shell() {
      int start = at;
      char quote = 0;
      int quoteNumber = number;
      while (at < source.length()
          && (quote != 0 || source.charAt(at) != '\n' || isPipeOpen(start))) {
        char c = source.charAt(at);
        if (c == '&' && quote == 0 && !words.isEmpty() && isFinalAmpersand()) {
          break;
        }
        if (c == '#' && quote == 0 && Character.isWhitespace(source.charAt(at - 1))) {
          skipComment();
          continue;
        }
        if (c == '\\' && quote != '\'' && at + 1 < source.length()) {
          at++;
        } else if (c == '\\' && quote != '\'') {
          incomplete("nothing follows the last \\", number);
        } else if (quote == 0 && (c == '\'' || c == '"')) {
          quote = c;
          quoteNumber = number;
        } else if (c == quote) {
          quote = 0;
        }
        number += source.charAt(at) == '\n' ? 1 : 0;
        at++;
      }
      if (quote != 0) {
        incomplete("unclosed quote " + quote, quoteNumber);
      } else if (isPipeOpen(start)) {
        incomplete("a command must follow |", number);
      }
      shell = Optional.of(new Word(source.substring(start, at).strip(), start, at));
      var input = ShellRest.input(source.substring(start, at));
      if (input.isPresent() && !words.isEmpty() && problem.isEmpty()) {
        at = start + input.get();
        answers();
        at = shell.orElseThrow().end();
      }
    }

    private boolean isFinalAmpersand() {
      int next = at + 1;
      while (next < source.length() && " \t\r".indexOf(source.charAt(next)) >= 0) {
        next++;
      }
      return "&|<>".indexOf(source.charAt(at - 1)) < 0
          && (next == source.length() || "\n#".indexOf(source.charAt(next)) >= 0);
    }

    private boolean isPipeOpen(int start) {
      return source.substring(start, at).stripTrailing().endsWith("|");
    }

    private Word word() {
      int start = at;
      var text = new StringBuilder();
      while (problem.isEmpty() && at < source.length() && !isEndOfWord(source.charAt(at))) {
        char c = source.charAt(at);
        if (c == '\'' || c == '"') {
          quoted(c, text);
        } else if (continuation() > 0) {
          skipContinuation();
        } else if (c == '\\' && at + 1 == source.length()) {
          at++;
          incomplete("nothing follows the last \\", number);
        } else {
          at += c == '\\' ? 1 : 0;
          text.append(source.charAt(at++));
        }
      }
      return new Word(text.toString(), start, at);
    }

    private void quoted(char quote, StringBuilder text) {
      int first = number;
      at++;
      while (at < source.length() && source.charAt(at) != quote) {
        char c = source.charAt(at);
        number += c == '\n' ? 1 : 0;
        at++;
        if (c == '\\' && quote == '"' && at < source.length()) {
          escapedInQuotes(text);
        } else {
          text.append(c);
        }
      }
      if (at == source.length()) {
        incomplete("unclosed quote " + quote, first);
      } else {
        at++;
      }
    }

    /// Between double quotes a backslash has a meaning only before a few characters.
    private void escapedInQuotes(StringBuilder text) {
      char c = source.charAt(at++);
      if (c == '\n') {
        number++;
      } else if ("\"\\$`".indexOf(c) >= 0) {
        text.append(c);
      } else {
        text.append('\\').append(c);
      }
    }

    private void skipComment() {
      while (at < source.length() && source.charAt(at) != '\n') {
        at++;
      }
    }

    private void skipContinuation() {
      at += continuation();
      number++;
      if (at == source.length()) {
        incomplete("nothing follows the last \\", number);
      }
    }

    /// The length of a backslash and the end of a line behind it; 0: there is none.
    private int continuation() {
      return source.startsWith("\\\n", at) ? 2 : source.startsWith("\\\r\n", at) ? 3 : 0;
    }

    private static boolean isEndOfWord(char c) {
      return Character.isWhitespace(c) || ";|&<>".indexOf(c) >= 0;
    }

    private void wrong(String message, String hint) {
      problem = Optional.of(new Problem(message, hint, false, number));
    }

    private void incomplete(String message, int where) {
      problem = Optional.of(new Problem(message, "", true, where));
    }
  }
}
