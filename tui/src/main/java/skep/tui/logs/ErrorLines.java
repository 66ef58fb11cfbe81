package skep.tui.logs;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Finds the line of a log that most likely says why requests fail.
public final class ErrorLines {
  private static final Pattern ERROR =
      Pattern.compile(
          "(?i)(error|exception)\\b|\\b(err|fatal|panic|critical|fail(s|ed|ure)?|refused|denied)\\b");

  private static final Pattern EXIT = Pattern.compile("\\bexit(s|ed) with (code )?[1-9]");

  /// The status in a line of an access log.
  private static final Pattern STATUS = Pattern.compile("[\\s=:]5\\d\\d(\\s|$)");

  /// Numbers, times and ids: words that have a digit, and the groups of a UUID that have none.
  private static final Pattern VARYING =
      Pattern.compile("\\b[\\w&&\\D]*+\\d\\w*+|\\b\\p{XDigit}{4,}+\\b");

  private ErrorLines() {}

  /// The newest line of the commonest error; empty if no line looks like one. Lines count as the
  /// same error if they differ only in numbers and ids.
  ///
  /// @param lines oldest first
  public static String commonest(List<String> lines) {
    return commonest(lines, ERROR).or(() -> commonest(lines, STATUS)).orElse("");
  }

  static boolean hasErrorWord(String line) {
    return ERROR.matcher(line).find() || EXIT.matcher(line).find();
  }

  private static Optional<String> commonest(List<String> lines, Pattern kind) {
    return lines.reversed().stream()
        .filter(kind.asPredicate())
        .collect(
            groupingBy(line -> VARYING.matcher(line).replaceAll("#"), LinkedHashMap::new, toList()))
        .values()
        .stream()
        .max(Comparator.comparingInt(List::size))
        .map(same -> same.getFirst().strip());
  }
}
