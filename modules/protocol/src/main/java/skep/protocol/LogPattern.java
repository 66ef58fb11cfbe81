package skep.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/// Regular expression that log lines are searched for, whatever the case. Some expressions take for
/// ever on some lines, so the search of a line has a limit. A line that reaches it counts as found:
/// nothing is hidden.
public record LogPattern(Pattern pattern) {
  private static final int LENGTH_MAX = 1000;

  /// For each character of a line, where a line counts as at least 1,000.
  private static final long STEPS_MAX = 200;

  /// @throws IllegalArgumentException saying what is wrong with the expression
  public static LogPattern of(String expression) {
    if (expression.length() > LENGTH_MAX) {
      throw new IllegalArgumentException(
          "a pattern for logs has at most %d characters".formatted(LENGTH_MAX));
    }
    try {
      return new LogPattern(
          Pattern.compile(expression, Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CASE));
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "'%s' is not a regular expression: %s".formatted(expression, e.getDescription()), e);
    }
  }

  public boolean isIn(LogLine line) {
    return isIn(line.isBase64() ? new String(line.bytes(), UTF_8) : line.text());
  }

  boolean isIn(String text) {
    try {
      return pattern.matcher(new CountedText(text)).find();
    } catch (TooManyStepsException | StackOverflowError _) {
      return true;
    }
  }

  /// The text with `before` and `after` around each match; as it is when that takes too long.
  public String marked(String text, String before, String after) {
    try {
      return pattern
          .matcher(new CountedText(text))
          .replaceAll(found ->
              found.group().isEmpty()
                  ? ""
                  : Matcher.quoteReplacement(before + found.group() + after));
    } catch (TooManyStepsException | StackOverflowError _) {
      return text;
    }
  }

  private static final class TooManyStepsException extends RuntimeException {
    private static final long serialVersionUID = 1;

    TooManyStepsException() {
      super("", null, false, false);
    }
  }

  /// Text that counts how often it is read.
  private static final class CountedText implements CharSequence {
    private final CharSequence text;
    private long steps;

    CountedText(CharSequence text) {
      this.text = text;
    }

    @Override
    public char charAt(int index) {
      if (++steps > STEPS_MAX * Math.max(1_000, text.length())) {
        throw new TooManyStepsException();
      }
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text.toString();
    }
  }
}
