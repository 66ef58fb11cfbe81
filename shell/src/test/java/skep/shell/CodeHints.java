package skep.shell;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Finds the command lines of skep in the string literals of Java source.
final class CodeHints {
  private static final Pattern TOKEN =
      Pattern.compile(
          "//[^\n]*|/\\*.*?\\*/|'(?:\\\\.|[^'\\\\])++'|\"\"\"(?<block>.*?)\"\"\"|\"(?<text>(?:[^\"\\\\]++|\\\\.)*+)\"",
          Pattern.DOTALL);

  private static final Pattern QUOTED =
      Pattern.compile("`(?:sudo )?(skep [^`\n]*)|'(skep [^'\n]*)'");

  /// Without quotes, `skep` is often the subject of a sentence.
  private static final Pattern BARE =
      Pattern.compile("(?<![`'\\w./-])skep ([a-z][a-z-]*)[^`\n;,()|]*");

  private static final Pattern CONTINUATION = Pattern.compile("\\\\\n *");
  private static final Pattern COMPUTED = Pattern.compile("\\+[^;\"]*\\+");
  private static final List<String> FIRST_WORDS = CommandsForTests.table().firstWords();

  private CodeHints() {}

  /// Each begins with `skep`. What is computed stands as `%s`.
  static List<String> in(String source) {
    var lines = new ArrayList<String>();
    for (var text : strings(source)) {
      if (!text.contains("skep ")) {
        continue;
      }
      QUOTED
          .matcher(text)
          .results()
          .forEach(found -> lines.add(found.group(found.group(1) == null ? 2 : 1).strip()));
      BARE.matcher(QUOTED.matcher(text).replaceAll("``"))
          .results()
          .filter(found -> FIRST_WORDS.contains(found.group(1)))
          .forEach(found -> lines.add(found.group().strip().replaceFirst("[.:]$", "")));
    }
    return lines;
  }

  /// Literals that `+` joins are one string.
  private static List<String> strings(String source) {
    var strings = new ArrayList<String>();
    int end = 0;
    for (var token = TOKEN.matcher(source); token.find(); ) {
      var literal = token.group("block") == null ? token.group("text") : token.group("block");
      if (literal == null) {
        continue;
      }
      var text =
          CONTINUATION.matcher(literal).replaceAll("").replace("\\n", "\n").replace("\\\"", "\"");
      var between = source.substring(end, token.start()).strip();
      if (between.equals("+")) {
        strings.add(strings.removeLast() + text);
      } else if (between.startsWith("+")
          && COMPUTED.matcher(between).matches()
          && !strings.isEmpty()) {
        strings.add(strings.removeLast() + "%s" + text);
      } else {
        strings.add(text);
      }
      end = token.end();
    }
    return strings;
  }
}
