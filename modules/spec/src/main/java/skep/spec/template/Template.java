package skep.spec.template;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.text.Value;

/// A compiled Go template. Immutable.
///
/// Supported: fields, `$`, variables, pipes, parentheses, `if`/`else if`/`else`, `range`, `with`,
/// trimming `{{-`, comments, and functions.
public final class Template {
  /// Steps and characters for all that one `--format` shows, which may be a whole swarm. What stays
  /// in memory of them fits into the heap that a JVM takes on a host of 1 GB.
  private static final long FORMAT_WORK = 32_000_000;

  /// The limit of a process that runs commands of several people.
  private static final ScopedValue<FormatLimit> LIMIT = ScopedValue.newInstance();

  private final List<Node> nodes;
  private final Functions functions;
  private final Class<?> type;

  private Template(List<Node> nodes, Functions functions, Class<?> type) {
    this.type = type;
    this.nodes = nodes;
    this.functions = functions;
  }

  /// What a field that does not exist leads to.
  enum Absent {
    /// `<no value>`
    SHOWN,
    /// An error if it is a field of the whole document.
    REFUSED_IN_ROOT,
    REFUSED
  }

  /// Part of a template.
  sealed interface Node {
    record Literal(String text) implements Node {}

    record Show(Expression expression) implements Node {}

    record If(Expression test, List<Node> then, List<Node> otherwise) implements Node {}

    record With(Expression test, List<Node> then, List<Node> otherwise) implements Node {}

    /// @param names of the variables, none to two: value, or key and value
    record Range(Expression over, List<String> names, List<Node> body, List<Node> otherwise)
        implements Node {}

    record Assign(String name, Expression expression) implements Node {}
  }

  /// Expression inside an action.
  sealed interface Expression {
    record Constant(Value value) implements Expression {}

    /// @param base empty for the dot
    record Path(Optional<Expression> base, List<String> fields) implements Expression {}

    record Variable(String name) implements Expression {}

    record Call(String function, List<Expression> arguments) implements Expression {}
  }

  /// A template for `--format`, with the functions of Docker's client.
  ///
  /// @throws TemplateException when the text is not a template or uses what is not supported
  public static Template compile(String source) {
    return compile(source, new FormatFunctions());
  }

  static Template compile(String source, Functions functions) {
    return new Template(
        new Parser(Lexer.pieces(source), functions).parse(), functions, Object.class);
  }

  /// This template for the JSON of a record, whose unset fields then have their zero values.
  public Template forType(Class<?> type) {
    return new Template(nodes, functions, type);
  }

  /// The text for `data`; an absent field shows as `<no value>`.
  ///
  /// @throws TemplateException when a function does not fit its arguments
  public String render(Value data) {
    return render(List.of(data)).getFirst();
  }

  /// The text for each of the documents. All have one limit together.
  ///
  /// @throws TemplateException when a function does not fit its arguments
  public List<String> render(List<Value> documents) {
    var budget = forFormat();
    return documents.stream().map(data -> render(data, Absent.SHOWN, budget)).toList();
  }

  /// The text for each row, whose fields are all known: another name is an error. All have one
  /// limit together.
  ///
  /// @throws TemplateException also for a field the row does not have
  public List<String> renderRows(List<Value.Fields> rows) {
    var budget = forFormat();
    return rows.stream().map(row -> render(row, Absent.REFUSED_IN_ROOT, budget)).toList();
  }

  private static Budget forFormat() {
    return LIMIT.isBound()
        ? new Budget(LIMIT.get().units(), LIMIT.get().exceeded())
        : new Budget(FORMAT_WORK);
  }

  /// Runs a command whose `--format` may cause less work than usual.
  public static <T> T limited(FormatLimit limit, Supplier<T> command) {
    return ScopedValue.where(LIMIT, limit).call(command::get);
  }

  /// @param units steps and characters
  /// @param exceeded makes what is thrown when a template needs more
  public record FormatLimit(long units, Supplier<RuntimeException> exceeded) {}

  /// @throws TemplateException also when the budget is exceeded
  String render(Value data, Absent absent, Budget budget) {
    var root = new TypedValue(data, type);
    var run = new Run(functions, root, absent, budget);
    run.nodes(nodes, root);
    return run.out.toString();
  }

  /// Work that a template may still cause: one unit for each step, and for each character that it
  /// reads or writes. This limits its time and its memory alike, since a few nested actions can
  /// double a text again and again.
  static final class Budget {
    private final Supplier<RuntimeException> exceeded;
    private long left;

    Budget(long units) {
      this(
          units,
          () ->
              new TemplateException("template: it takes too many steps or makes too long a text"));
    }

    private Budget(long units, Supplier<RuntimeException> exceeded) {
      this.left = units;
      this.exceeded = exceeded;
    }

    /// Called before the work is done.
    void spend(long units) {
      left -= units;
      if (left < 0) {
        throw exceeded.get();
      }
    }
  }

  /// One rendering: output and variables.
  private static final class Run {
    private final StringBuilder out = new StringBuilder();
    private final Map<String, TypedValue> variables = new TreeMap<>();
    private final Functions functions;
    private final Value root;
    private final Absent absent;
    private final Budget budget;

    Run(Functions functions, TypedValue root, Absent absent, Budget budget) {
      this.functions = functions;
      this.root = root.json();
      this.absent = absent;
      this.budget = budget;
      variables.put("$", root);
    }

    void nodes(List<Node> nodes, TypedValue dot) {
      for (var node : nodes) {
        node(node, dot);
      }
    }

    private void add(String text) {
      budget.spend(text.length());
      out.append(text);
    }

    private void node(Node node, TypedValue dot) {
      budget.spend(1);
      switch (node) {
        case Node.Literal(var text) -> add(text);
        case Node.Show(var expression) -> {
          var value = value(expression, dot);
          add(value.isNil() ? "<nil>" : Functions.shown(value.orZero(), budget));
        }
        case Node.If(var test, var then, var otherwise) ->
            nodes(value(test, dot).json().isTrue() ? then : otherwise, dot);
        case Node.With(var test, var then, var otherwise) -> {
          var inner = value(test, dot);
          nodes(inner.json().isTrue() ? then : otherwise, inner.json().isTrue() ? inner : dot);
        }
        case Node.Assign(var name, var expression) -> variables.put(name, value(expression, dot));
        case Node.Range range -> range(range, dot);
      }
    }

    private void range(Node.Range range, TypedValue dot) {
      var over = value(range.over(), dot);
      if (!over.json().isTrue()) {
        nodes(range.otherwise(), dot);
        return;
      }
      long index = 0;
      for (var item : over.json().items()) {
        step(range, Value.of(index++), over.element(item));
      }
      for (var field : new TreeMap<>(over.json().fields()).entrySet()) {
        step(range, Value.of(field.getKey()), over.element(field.getValue()));
      }
    }

    private void step(Node.Range range, Value key, TypedValue item) {
      var names = range.names();
      if (names.size() == 2) {
        variables.put(names.get(0), TypedValue.untyped(key));
      }
      if (!names.isEmpty()) {
        variables.put(names.getLast(), item);
      }
      nodes(range.body(), item);
    }

    private TypedValue value(Expression expression, TypedValue dot) {
      budget.spend(1);
      return switch (expression) {
        case Expression.Constant(var constant) -> TypedValue.untyped(constant);
        case Expression.Variable(var name) -> variable(name);
        case Expression.Path(var base, var fields) -> {
          var value = base.isPresent() ? value(base.get(), dot) : dot;
          for (var field : fields) {
            value = field(value, field);
          }
          yield value;
        }
        case Expression.Call(var function, var arguments) -> {
          var values = arguments.stream().map(argument -> value(argument, dot)).toList();
          yield call(function, values);
        }
      };
    }

    private TypedValue call(String function, List<TypedValue> arguments) {
      var values =
          arguments.stream()
              .map(each -> function.equals("json") ? each.forJson() : each.orZero())
              .toList();
      var result = functions.call(function, values, budget);
      return function.equals("index") && values.size() == 2
          ? arguments.getFirst().element(result)
          : TypedValue.untyped(result);
    }

    private TypedValue field(TypedValue owner, String name) {
      var value = owner.json();
      var field = owner.field(name);
      if (!(field.json() instanceof Value.Nothing)) {
        return field;
      }
      boolean isRefused =
          absent == Absent.REFUSED || (absent == Absent.REFUSED_IN_ROOT && value.equals(root));
      if (isRefused && !value.fields().containsKey(name)) {
        throw new TemplateException(
            "template: no field ." + name + ", there are: " + fieldNames(value));
      }
      return field;
    }

    private static String fieldNames(Value value) {
      return value.fields().isEmpty() ? "none" : "." + String.join(" .", value.fields().keySet());
    }

    private TypedValue variable(String name) {
      var value = variables.get(name);
      if (value == null) {
        throw new TemplateException("template: undefined variable \"" + name + "\"");
      }
      return value;
    }
  }

  /// A template that cannot be read or that asks for what is not there. The message is for the
  /// person who wrote the template.
  public static final class TemplateException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    public TemplateException(String message) {
      super(message);
    }
  }
}
