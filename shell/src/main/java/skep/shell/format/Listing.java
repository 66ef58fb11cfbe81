package skep.shell.format;

import static java.time.temporal.ChronoUnit.SECONDS;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import skep.base.text.YamlText;
import skep.shell.format.TextTable.Spacing;
import skep.spec.template.Template;
import skep.text.JsonText;
import skep.text.Value;

/// A list of objects and the formats that it can be shown in. One call adds a column to the table,
/// to JSON and YAML, and to templates. `-q` prints the first column.
///
/// @param <T> the object of a row
public final class Listing<T> {
  private final List<T> objects;
  private final List<Column<T>> columns = new ArrayList<>();
  private Function<T, String> mark = _ -> "";

  /// @param header empty: the field is in no table
  /// @param isWide whether only the wide table has it
  private record Column<T>(String field, String header, boolean isWide, Function<T, Value> value) {}

  private Listing(List<T> objects) {
    this.objects = objects;
  }

  public static <T> Listing<T> of(Collection<T> objects) {
    return new Listing<>(List.copyOf(objects));
  }

  /// A column whose header is the field's name: `DesiredState` as DESIRED STATE.
  public Listing<T> column(String field, Function<T, String> text) {
    return column(field, header(field), text);
  }

  public Listing<T> column(String field, String header, Function<T, String> text) {
    columns.add(new Column<>(field, header, false, text.andThen(Value::of)));
    return this;
  }

  /// A column that the default table leaves out.
  public Listing<T> wide(String field, Function<T, String> text) {
    columns.add(new Column<>(field, header(field), true, text.andThen(Value::of)));
    return this;
  }

  /// A field of any type that no table shows.
  public Listing<T> field(String field, Function<T, Value> value) {
    columns.add(new Column<>(field, "", true, value));
    return this;
  }

  /// A number that no table shows.
  public Listing<T> number(String field, ToLongFunction<T> number) {
    return field(field, object -> Value.of(number.applyAsLong(object)));
  }

  /// A size that no table shows; null in JSON if it is unknown.
  public Listing<T> bytes(String field, Function<T, Optional<Long>> size) {
    return field(
        field, size.andThen(it -> it.map(n -> Value.of(n.longValue())).orElse(Value.nothing())));
  }

  /// A time in UTC that no table shows; null in JSON if there is none. It has whole seconds,
  /// because jq's `fromdate` takes no fraction.
  public Listing<T> time(String field, Function<T, Optional<Instant>> time) {
    return field(
        field,
        time.andThen(it ->
            it.map(at -> Value.of(at.truncatedTo(SECONDS).toString())).orElse(Value.nothing())));
  }

  /// A boolean that no table shows.
  public Listing<T> bool(String field, Predicate<T> isTrue) {
    return field(field, object -> Value.of(isTrue.test(object)));
  }

  /// A field that is true or false. Tables show it as `*` in their first column.
  public Listing<T> marked(String field, Predicate<T> isMarked) {
    mark = object -> isMarked.test(object) ? " *" : "  ";
    return bool(field, isMarked);
  }

  private static String header(String field) {
    var header = new StringBuilder();
    for (int i = 0; i < field.length(); i++) {
      boolean isWord =
          i > 0
              && Character.isUpperCase(field.charAt(i))
              && (Character.isLowerCase(field.charAt(i - 1))
                  || (i + 1 < field.length() && Character.isLowerCase(field.charAt(i + 1))));
      header.append(isWord ? " " : "").append(Character.toUpperCase(field.charAt(i)));
    }
    return header.toString();
  }

  /// Whether a format is for people only: a table, not values for a program.
  public static boolean isTable(String format) {
    return format.isEmpty()
        || format.equals("table")
        || format.equals("wide")
        || format.startsWith("table ");
  }

  /// The text in `format`: empty or `table` for the table, `wide` for all its columns uncut,
  /// `json`, `yaml`, `name`, `table TEMPLATE` or `TEMPLATE`.
  ///
  /// @param width of the terminal, in columns; 0: not known, or none
  /// @param isColoured whether a table shows in red what is wrong
  /// @throws skep.spec.template.Template.TemplateException when the template does not fit
  public String render(String format, int width, boolean isColoured) {
    switch (format) {
      case "", "table" -> {
        return FitToWidth.render(table(false), width, isColoured);
      }
      case "wide" -> {
        return TextTable.render(table(true), Spacing.DOCKER, isColoured);
      }
      case "json" -> {
        return lines(rows(), JsonText::writeSorted);
      }
      case "yaml" -> {
        return YamlText.write(new Value.Items(List.copyOf(rows())));
      }
      case "name" -> {
        return lines(rows(), this::name);
      }
      default -> {}
    }
    if (format.startsWith("table ")) {
      return templateTable(plain(format.substring("table ".length())));
    }
    return lines(Template.compile(plain(format)).renderRows(rows()));
  }

  /// The same where the output is not a terminal.
  public String render(String format) {
    return render(format, 0, false);
  }

  /// The first column, one value per line.
  public String renderQuiet() {
    return lines(objects.stream().map(columns.getFirst().value()).map(Value::text).toList());
  }

  /// What people call the object, else what `-q` prints.
  private String name(Value.Fields row) {
    var name = row.get("Name").isPresent() ? row.get("Name") : row.get("Hostname");
    return name.isPresent()
        ? name.text().replaceFirst("^ \\\\_ ", "")
        : row.get(columns.getFirst().field()).text();
  }

  private List<Value.Fields> rows() {
    return objects.stream().map(object -> row(column -> column.value().apply(object))).toList();
  }

  private Value.Fields row(Function<Column<T>, Value> value) {
    var fields = new LinkedHashMap<String, Value>();
    columns.forEach(column -> fields.put(column.field(), value.apply(column)));
    return new Value.Fields(fields);
  }

  private List<List<String>> table(boolean isWide) {
    var shown =
        columns.stream()
            .filter(column -> isWide ? !column.header().isEmpty() : !column.isWide())
            .toList();
    var lines = new ArrayList<List<String>>();
    lines.add(shown.stream().map(Column::header).toList());
    for (var object : objects) {
      var cells = new ArrayList<String>();
      shown.forEach(column -> cells.add(column.value().apply(object).text()));
      cells.set(0, cells.getFirst() + mark.apply(object));
      lines.add(cells);
    }
    return lines;
  }

  private String templateTable(String source) {
    var all = new ArrayList<>(rows());
    all.addFirst(row(column -> Value.of(column.header())));
    return TextTable.render(
        Template.compile(source).renderRows(all).stream().map(Listing::cells).toList());
  }

  private static List<String> cells(String line) {
    return List.of(line.split("\t", -1));
  }

  /// Docker's CLI lets people write `\t` and `\n` for tab and newline.
  private static String plain(String template) {
    return template.replace("\\t", "\t").replace("\\n", "\n");
  }

  private static String lines(List<Value.Fields> rows, Function<Value.Fields, String> line) {
    return lines(rows.stream().map(line).toList());
  }

  /// The lines as one text, each with its line break.
  public static String lines(List<String> lines) {
    var out = new StringBuilder();
    lines.forEach(line -> out.append(line).append('\n'));
    return out.toString();
  }
}
