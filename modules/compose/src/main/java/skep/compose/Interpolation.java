package skep.compose;

import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Fills in `$NAME`, `${NAME}`, `$$` and the operators `:-`, `-`, `:?`, `?`, `:+`, `+`, whose texts
/// may have variables too.
///
/// @param unset gives the value of a variable that is not set and has no default
/// @param dialect for stacks, `$NAME` in the text of an operator stays as it is when NAME is not
///   set: Docker's client fills in none there, and defaults are often hashes of passwords
record Interpolation(
    Function<String, Optional<String>> lookup, Function<String, String> unset, Dialect dialect) {
  private static final int DEPTH_MAX = 20;
  private static final int LENGTH_MAX = 1 << 20;

  private static final Pattern NAME = Pattern.compile("[_a-zA-Z][_a-zA-Z0-9]*");
  private static final Pattern INNER = Pattern.compile("\\$(?:\\$|([_a-zA-Z][_a-zA-Z0-9]*))");
  private static final Pattern OPERATOR = Pattern.compile(":?[-+?]");

  /// A value is too long or too deeply nested. The message quotes nothing.
  static final class LimitExceeded extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    LimitExceeded(String message) {
      super(message);
    }
  }

  /// A variable with the operator `?` is not set.
  static final class MissingVariable extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    final String variable;

    MissingVariable(String variable, String explanation) {
      super("the variable %s must be set%s".formatted(variable, explanation));
      this.variable = variable;
    }
  }

  /// @throws IllegalArgumentException saying which variable is missing or written wrong
  String fill(String text) {
    return fill(text, 0);
  }

  private String fill(String text, int depth) {
    if (depth > DEPTH_MAX) {
      throw tooDeep();
    }
    var out = new StringBuilder();
    var name = NAME.matcher(text);
    int at = 0;
    for (int dollar = text.indexOf('$'); dollar >= 0; dollar = text.indexOf('$', at)) {
      out.append(text, at, dollar);
      at = dollar + 1;
      if (text.startsWith("$", at)) {
        out.append('$');
        at++;
      } else if (text.startsWith("{", at)) {
        int end = closing(text, at);
        out.append(braced(text.substring(at + 1, end), depth));
        at = end + 1;
      } else if (name.region(at, text.length()).lookingAt()) {
        out.append(plain(name.group()));
        at = name.end();
      } else {
        out.append('$');
      }
      if (out.length() > LENGTH_MAX) {
        throw new LimitExceeded("the value has more than 1 MiB with its variables filled in");
      }
    }
    return out.append(text, at, text.length()).toString();
  }

  private String inner(String text, int depth) {
    if (dialect == Dialect.COMPOSE) {
      return fill(text, depth + 1);
    }
    var known = new StringBuilder();
    int at = 0;
    for (var name = INNER.matcher(text); name.find(); at = name.end()) {
      known.append(text, at, name.start());
      boolean isText = name.group(1) != null && lookup.apply(name.group(1)).isEmpty();
      known.append(isText ? "$" : "").append(name.group());
    }
    return fill(known.append(text, at, text.length()).toString(), depth + 1);
  }

  private String plain(String name) {
    return lookup.apply(name).orElseGet(() -> unset.apply(name));
  }

  private String braced(String inner, int depth) {
    var name = NAME.matcher(inner);
    if (!name.lookingAt()) {
      throw invalid(inner);
    }
    var rest = inner.substring(name.end());
    if (rest.isEmpty()) {
      return plain(name.group());
    }
    var operator = OPERATOR.matcher(rest);
    if (!operator.lookingAt()) {
      throw invalid(inner);
    }
    var text = rest.substring(operator.end());
    boolean countsEmpty = rest.startsWith(":");
    var value = lookup.apply(name.group()).filter(set -> !countsEmpty || !set.isEmpty());
    return switch (rest.charAt(operator.end() - 1)) {
      case '-' -> value.orElseGet(() -> inner(text, depth));
      case '+' -> value.isPresent() ? inner(text, depth) : "";
      default ->
          value.orElseThrow(() ->
              new MissingVariable(name.group(), text.isEmpty() ? "" : ": " + inner(text, depth)));
    };
  }

  private static IllegalArgumentException invalid(String inner) {
    return new IllegalArgumentException(
        "${%s} is not a variable; write $$ for a dollar sign".formatted(inner));
  }

  private static LimitExceeded tooDeep() {
    return new LimitExceeded("more than %d levels of ${...}".formatted(DEPTH_MAX));
  }

  /// Index of the closing brace for the opening one at `open`.
  private static int closing(String text, int open) {
    int depth = 0;
    for (int i = open; i < text.length(); i++) {
      char c = text.charAt(i);
      depth += c == '{' ? 1 : c == '}' ? -1 : 0;
      if (depth == 0) {
        return i;
      }
      if (depth > DEPTH_MAX) {
        throw tooDeep();
      }
    }
    int first = text.indexOf('}', open);
    if (first < 0) {
      throw new IllegalArgumentException("a ${ is not closed; write $$ for a dollar sign");
    }
    return first;
  }
}
