package skep.spec.template;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import skep.spec.template.Template.Budget;
import skep.spec.template.Template.TemplateException;
import skep.text.JsonText;
import skep.text.Value;

/// The functions that a template can call: Go's own here, others in subclasses. No message quotes a
/// value, which may be a secret.
class Functions {
  private static final List<String> NAMES =
      List.of(
          "print", "println", "printf", "eq", "ne", "lt", "le", "gt", "ge", "and", "or", "not",
          "len", "index", "slice", "html", "js");

  /// A wider column is taken to be a mistake.
  static final int WIDEST = 10_000;

  private static final int DIGITS = 6;

  boolean has(String name) {
    return NAMES.contains(name);
  }

  Value call(String name, List<Value> arguments, Budget budget) {
    return switch (name) {
      case "and" -> arguments.stream().filter(v -> !v.isTrue()).findFirst().orElse(last(arguments));
      case "or" -> arguments.stream().filter(Value::isTrue).findFirst().orElse(last(arguments));
      case "not" -> Value.of(!argument(name, arguments, 0).isTrue());
      case "eq" -> Value.of(equalsAny(name, arguments, budget));
      case "ne" -> Value.of(!equalsAny(name, arguments, budget));
      case "lt" -> Value.of(compare(name, arguments, budget) < 0);
      case "le" -> Value.of(compare(name, arguments, budget) <= 0);
      case "gt" -> Value.of(compare(name, arguments, budget) > 0);
      case "ge" -> Value.of(compare(name, arguments, budget) >= 0);
      case "len" -> Value.of(length(argument(name, arguments, 0)));
      case "index" -> index(arguments);
      case "slice" -> slice(arguments, budget);
      case "print" -> Value.of(joined(arguments, "", budget));
      case "println" -> Value.of(joined(arguments, " ", budget) + "\n");
      case "printf" -> Value.of(format(arguments, budget));
      case "html" -> Value.of(escaped(joined(arguments, "", budget), "&<>\"'", "&#%d;", budget));
      case "js" -> Value.of(escaped(joined(arguments, "", budget), "\\'\"<>&=", "\\u%04X", budget));
      default -> throw new TemplateException("template: function \"" + name + "\" not defined");
    };
  }

  /// How a value stands in the output.
  static String shown(Value value, Budget budget) {
    budget.spend(1);
    return switch (value) {
      case Value.Nothing() -> "<no value>";
      case Value.Items(var values) ->
          "[" + String.join(" ", values.stream().map(each -> shown(each, budget)).toList()) + "]";
      case Value.Fields(var values) -> {
        var parts = new ArrayList<String>();
        new TreeMap<>(values).forEach((key, each) -> parts.add(key + ":" + shown(each, budget)));
        yield "map[" + String.join(" ", parts) + "]";
      }
      case Value.Bool _, Value.Num _, Value.Text _ -> {
        var text = value.text();
        budget.spend(text.length());
        yield text;
      }
    };
  }

  static String joined(List<Value> values, String separator, Budget budget) {
    var text = new StringBuilder();
    for (var value : values) {
      budget.spend(separator.length());
      text.append(shown(value, budget)).append(separator);
    }
    text.setLength(Math.max(0, text.length() - separator.length()));
    return text.toString();
  }

  static Value argument(String name, List<Value> arguments, int index) {
    if (index >= arguments.size()) {
      throw new TemplateException(
          "template: wrong number of args for " + name + ": got " + arguments.size());
    }
    return arguments.get(index);
  }

  private static Value last(List<Value> arguments) {
    if (arguments.isEmpty()) {
      throw new TemplateException("template: wrong number of args: want at least 1 got 0");
    }
    return arguments.getLast();
  }

  private static boolean equalsAny(String name, List<Value> arguments, Budget budget) {
    var first = argument(name, arguments, 0);
    argument(name, arguments, 1);
    return arguments.stream().skip(1).anyMatch(other -> same(first, other, budget));
  }

  private static boolean same(Value a, Value b, Budget budget) {
    return (a instanceof Value.Num x && b instanceof Value.Num y)
        ? x.toDouble() == y.toDouble()
        : shown(a, budget).equals(shown(b, budget)) && a.equals(b);
  }

  private static int compare(String name, List<Value> arguments, Budget budget) {
    var a = argument(name, arguments, 0);
    var b = argument(name, arguments, 1);
    return (a instanceof Value.Num x && b instanceof Value.Num y)
        ? Double.compare(x.toDouble(), y.toDouble())
        : shown(a, budget).compareTo(shown(b, budget));
  }

  private static long length(Value value) {
    return switch (value) {
      case Value.Text(var text) -> text.length();
      case Value.Items(var values) -> values.size();
      case Value.Fields(var values) -> values.size();
      case Value.Nothing _, Value.Bool _, Value.Num _ ->
          throw new TemplateException("template: error calling len: not a list, map or string");
    };
  }

  private static Value index(List<Value> arguments) {
    var value = argument("index", arguments, 0);
    for (var key : arguments.subList(1, arguments.size())) {
      if (value instanceof Value.Items(var values)) {
        if (key.number() < 0 || key.number() >= values.size()) {
          throw new TemplateException("template: error calling index: out of range");
        }
        value = values.get((int) key.number());
      } else {
        value = value.get(key.text());
      }
    }
    return value;
  }

  private static Value slice(List<Value> arguments, Budget budget) {
    var text = shown(argument("slice", arguments, 0), budget);
    long from = arguments.size() > 1 ? arguments.get(1).number() : 0;
    long to = arguments.size() > 2 ? arguments.get(2).number() : text.length();
    if (from < 0 || to < from || to > text.length()) {
      throw new TemplateException("template: error calling slice: out of range");
    }
    return Value.of(text.substring((int) from, (int) to));
  }

  /// @param marks characters that must not stand in the output
  /// @param form of a mark's replacement, by its number
  private static String escaped(String text, String marks, String form, Budget budget) {
    var out = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      var part = marks.indexOf(c) < 0 ? String.valueOf(c) : form.formatted((int) c);
      budget.spend(part.length());
      out.append(part);
    }
    return out.toString();
  }

  /// `%s`, `%v`, `%d`, `%q` and `%%`; widths as in `%-10s` and `%05d`.
  private static String format(List<Value> arguments, Budget budget) {
    var format = shown(argument("printf", arguments, 0), budget);
    var out = new StringBuilder();
    int next = 1;
    for (int i = 0; i < format.length(); i++) {
      char c = format.charAt(i);
      if (c != '%') {
        out.append(c);
        continue;
      }
      int start = ++i;
      while (i < format.length() && "-0123456789".indexOf(format.charAt(i)) >= 0) {
        i++;
      }
      char verb = i < format.length() ? format.charAt(i) : '%';
      if (verb == '%') {
        out.append('%');
        continue;
      }
      if ("svdq".indexOf(verb) < 0) {
        throw new TemplateException("template: printf knows only the verbs %s, %v, %d and %q");
      }
      var text = shown(argument("printf", arguments, next++), budget);
      var part =
          padded(verb == 'q' ? JsonText.write(Value.of(text)) : text, format.substring(start, i));
      budget.spend(part.length());
      out.append(part);
    }
    return out.toString();
  }

  /// @param how `-` for padding on the right, `0` for padding with zeros, the least width
  private static String padded(String text, String how) {
    boolean isLeft = how.contains("-");
    var width = how.replace("-", "");
    boolean isZero = width.startsWith("0") && !isLeft;
    if (width.isEmpty()) {
      return text;
    }
    if (width.length() > DIGITS || Integer.parseInt(width) > WIDEST) {
      throw new TemplateException("template: printf width is too large");
    }
    var padding = (isZero ? "0" : " ").repeat(Math.max(0, Integer.parseInt(width) - text.length()));
    return isLeft ? text + padding : padding + text;
  }
}
