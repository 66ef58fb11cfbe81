package skep.core.access;

import java.util.Locale;
import java.util.regex.Pattern;
import skep.text.Value;

/// Hides the values in Traefik's rules that are neither hosts nor paths. A rule such as
/// ``Header(`X-Token`, `secret`)`` is a password.
final class RuleTexts {
  /// Also those that end early, as in a shortened message.
  private static final String ARGUMENTS =
      "\\s*+\\((?:`[^`]*+`?|\"(?:[^\"\\\\]++|\\\\.)*+\"?|[^)`\"]++)*+\\)?";

  private static final Pattern MATCHER = Pattern.compile("(?i)\\b(?!host|path)(\\w++)" + ARGUMENTS);

  /// Version 1 writes `Host:a.test;Headers:X-Token,secret`.
  private static final Pattern MATCHER_OF_V1 =
      Pattern.compile("(?i)(^|;)\\s*+(?!host|path)(\\w++)\\s*+:[^;]*+");

  private static final Pattern QUOTED =
      Pattern.compile("(?i)\\b((?:Headers?|Query)(?:Regexp)?)" + ARGUMENTS);

  private RuleTexts() {}

  static Value inLabel(String label, Value value) {
    if (!label.toLowerCase(Locale.ROOT).matches("traefik\\.(.*\\.)?rule")) {
      return value;
    }
    var rule = MATCHER.matcher(value.text()).replaceAll("$1(***)");
    return Value.of(MATCHER_OF_V1.matcher(rule).replaceAll("$1$2:***"));
  }

  /// The reason why a route is closed quotes the rule.
  static String inText(String text) {
    return text.indexOf('(') < 0 ? text : QUOTED.matcher(text).replaceAll("$1(***)");
  }
}
