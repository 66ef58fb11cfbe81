package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Hides what may be a secret in a service's variables and command. It errs on the side of hiding.
public final class SecretText {
  private static final String HIDDEN = "[hidden]";
  private static final Pattern NAME =
      Pattern.compile(
          "(?i)pass|pwd|(?<![a-z])pw|secret|token|key|credential|auth|private|salt|dsn|webhook|licen[cs]e");

  /// A name and its sign. A word of base64 may end in that sign too.
  private static final Pattern ASSIGNMENT = Pattern.compile("[\\w.-]+=(?!=*$)");

  /// Some drivers take `USER:PASSWORD@HOST` without a scheme.
  private static final Pattern URL_PASSWORD =
      Pattern.compile("((?:://|^|=)[^\\s/:=]*:)(?!//)\\S*@(?!sha256:)");

  /// A long word of letters and digits, as generated secrets are.
  private static final Pattern GENERATED = Pattern.compile("(?=[\\w+=-]*\\d)[\\w+=-]{20,}");

  /// A short flag that takes a password only in these programs. A NUL stands between two words.
  private static final Pattern SHORT_FLAG =
      Pattern.compile(
          "(?s)\\b((?:redis|valkey)-cli.*?[\\s\0]-a[\\s\0]|(?:mysql|mariadb).*?[\\s\0]-p"
              + "|(?:mongo|sshpass).*?[\\s\0]-p[\\s\0]?)[^\0]+");

  private SecretText() {}

  /// @param text `NAME=value` or any other word
  public static String word(String text) {
    var assignment = ASSIGNMENT.matcher(text);
    int equals = assignment.lookingAt() ? assignment.end() : 0;
    var name = text.substring(0, equals);
    var value = text.substring(equals);
    boolean isSecret =
        (NAME.matcher(name).find() && !name.endsWith("_FILE="))
            || ((value.contains(" ") || value.contains("=")) && NAME.matcher(value).find());
    if (isSecret) {
      return name + HIDDEN;
    }
    var withoutPassword = URL_PASSWORD.matcher(text).replaceAll("$1" + HIDDEN + "@");
    return withoutPassword.equals(text)
        ? name + GENERATED.matcher(value).replaceAll(HIDDEN)
        : withoutPassword;
  }

  /// Also hides the word after a flag such as `--requirepass`.
  public static String command(List<String> words) {
    var shown = new ArrayList<String>();
    var before = "";
    for (var word : words) {
      boolean isValue =
          before.matches("-[^=]*") && NAME.matcher(before).find() && !word.startsWith("--");
      shown.add(isValue ? HIDDEN : word(word));
      before = word;
    }
    return SHORT_FLAG
        .matcher(String.join("\0", shown))
        .replaceAll("$1" + HIDDEN)
        .replace('\0', ' ');
  }
}
