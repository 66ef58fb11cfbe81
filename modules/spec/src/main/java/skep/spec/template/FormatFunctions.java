package skep.spec.template;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import skep.spec.template.Template.Budget;
import skep.spec.template.Template.TemplateException;
import skep.text.JsonText;
import skep.text.Value;

/// The functions of `--format`: Go's own and those that Docker's client adds.
final class FormatFunctions extends Functions {
  private static final List<String> NAMES =
      List.of("json", "upper", "lower", "title", "join", "split", "pad", "truncate");

  @Override
  boolean has(String name) {
    return NAMES.contains(name) || super.has(name);
  }

  @Override
  Value call(String name, List<Value> arguments, Budget budget) {
    if (!NAMES.contains(name)) {
      return super.call(name, arguments, budget);
    }
    var first = argument(name, arguments, 0);
    if (name.equals("split")) {
      return split(first, argument(name, arguments, 1));
    }
    var text =
        switch (name) {
          case "json" -> JsonText.write(first);
          case "upper" -> first.text().toUpperCase(Locale.ROOT);
          case "lower" -> first.text().toLowerCase(Locale.ROOT);
          case "title" -> title(first.text());
          case "join" -> join(first.texts(), argument(name, arguments, 1).text(), budget);
          case "truncate" -> truncate(first.text(), argument(name, arguments, 1).number());
          default ->
              blanks(argument(name, arguments, 1).number())
                  + first.text()
                  + blanks(argument(name, arguments, 2).number());
        };
    budget.spend(text.length());
    return Value.of(text);
  }

  private static String join(List<String> texts, String separator, Budget budget) {
    budget.spend((long) texts.size() * separator.length());
    return String.join(separator, texts);
  }

  private static String title(String text) {
    return text.isEmpty()
        ? text
        : text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
  }

  private static Value split(Value text, Value separator) {
    var pattern = Pattern.compile(separator.text(), Pattern.LITERAL);
    return Value.ofTexts(Arrays.asList(pattern.split(text.text(), -1)));
  }

  private static String truncate(String text, long length) {
    return text.length() <= length ? text : text.substring(0, (int) Math.max(0, length));
  }

  private static String blanks(long count) {
    if (count < 0 || count > WIDEST) {
      throw new TemplateException("template: not a number of blanks: " + count);
    }
    return " ".repeat((int) count);
  }
}
