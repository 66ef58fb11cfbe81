package skep.shell.output;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import skep.base.text.YamlText;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.format.Listing;
import skep.shell.terminal.Console;
import skep.spec.template.Template;
import skep.text.JsonText;
import skep.text.Value;

/// Flags, filters and formats of all commands that show something.
public final class OutputFlags {
  public static final Option FORMAT =
      Option.value(
          "--format",
          "string",
          "Format output: table, wide, json, yaml, name, 'table TEMPLATE' or 'TEMPLATE'");
  public static final Option INSPECT_FORMAT =
      Option.value("--format", "-f", "string", "Format output: json, yaml or 'TEMPLATE'");
  public static final Option TIME =
      Option.value("--time", "string", "Show times as 'relative' or 'iso' (default relative)");
  public static final Option FILTER =
      Option.many("--filter", "-f", "Filter output based on conditions");
  public static final Option QUIET = Option.flag("--quiet", "-q", "Only display IDs");
  public static final Option NO_TRUNC = Option.flag("--no-trunc", "", "Do not truncate output");
  public static final Option NO_RESOLVE =
      Option.flag("--no-resolve", "", "Do not map IDs to Names");
  public static final Option PRETTY =
      Option.flag("--pretty", "", "Print the information in a human friendly format");

  /// The flags of commands that list objects.
  public static final List<Option> LIST = List.of(FILTER, FORMAT, QUIET);

  private static final int SHORT_ID = 12;
  private static final int DIALOG_WIDTH = 72;

  private OutputFlags() {}

  public static void list(CommandContext context, Arguments arguments, Listing<?> listing) {
    var format = arguments.text("--format");
    for (var field : withAge(context, Value.noFields()).fields().entrySet()) {
      listing.field(field.getKey(), _ -> field.getValue());
    }
    if (arguments.isOn("--quiet")) {
      context.console().data(listing.renderQuiet());
    } else if (Listing.isTable(format)) {
      var console = context.console();
      Console.raw(console.out(), listing.render(format, console.width(), console.hasColours()));
    } else {
      context.console().data(listing.render(format));
    }
  }

  /// Adds `Stale` and `StaleSeconds` to an object if the command has read stale state.
  public static Value withAge(CommandContext context, Value object) {
    var stale = context.api().staleness();
    if (stale.isEmpty()) {
      return object;
    }
    var seconds = stale.get().age().map(age -> Value.of(age.toSeconds())).orElse(Value.nothing());
    return object.with("Stale", true).with("StaleSeconds", seconds);
  }

  /// Whether a person reads the default format, which leaves out digests and ids.
  public static boolean isScreen(Console console, Arguments arguments) {
    return console.isForPerson() && List.of("", "table").contains(arguments.text("--format"));
  }

  /// The [#width], or else that of a dialog in the smallest dashboard.
  public static int screenWidth(Console console) {
    int width = console.width();
    return width > 0 ? width : DIALOG_WIDTH;
  }

  /// Whether times are to be shown as they are, not as how long ago.
  static boolean isIso(Arguments arguments) {
    var given = arguments.text("--time");
    if (!given.isEmpty() && !given.equals("iso") && !given.equals("relative")) {
      throw UserError.usage("invalid time format \"" + given + "\"", "use relative or iso");
    }
    return given.equals("iso");
  }

  /// The values of the `--filter` flags, by key.
  ///
  /// @param known keys the API understands
  public static Map<String, List<String>> filters(Arguments arguments, List<String> known) {
    var byKey = new TreeMap<String, List<String>>();
    for (var filter : arguments.texts("--filter")) {
      int equals = filter.indexOf('=');
      if (equals <= 0) {
        throw UserError.usage(
            "invalid argument \"%s\" for \"-f, --filter\" flag: invalid filter '%s'"
                .formatted(filter, filter),
            "write it as KEY=VALUE; keys: " + String.join(", ", known));
      }
      var key = filter.substring(0, equals).strip().toLowerCase(Locale.ROOT);
      if (!known.contains(key)) {
        throw UserError.usage(
            "invalid filter '" + key + "'", "there are: " + String.join(", ", known));
      }
      byKey.computeIfAbsent(key, _ -> new ArrayList<>()).add(filter.substring(equals + 1).strip());
    }
    return byKey;
  }

  /// The handler of a command that only calls [#inspect].
  public static Command.Handler inspecting(
      Class<?> type,
      BiFunction<CommandContext, String, Value> fetch,
      Function<Value, String> pretty) {
    return (context, arguments) ->
        inspect(context, arguments, type, name -> fetch.apply(context, name), pretty);
  }

  /// The documents of `names` as Docker's inspect prints them: those found, then the errors.
  ///
  /// @param type the record that defines the fields of a document
  public static Exit inspect(
      CommandContext context,
      Arguments arguments,
      Class<?> type,
      Function<String, Value> fetch,
      Function<Value, String> pretty) {
    var format = arguments.text("--format");
    if (arguments.isOn("--pretty") && !format.isEmpty()) {
      throw UserError.usage("--format is incompatible with human friendly format", "");
    }
    var found = new ArrayList<Value>();
    var failures = new LinkedHashMap<String, Failure>();
    for (var name : arguments.positionals()) {
      try {
        found.add(fetch.apply(name));
      } catch (ApiException e) {
        failures.put(name, Failure.of(e));
      }
    }
    if (arguments.isOn("--pretty")) {
      context.console().out().print(String.join("\n", found.stream().map(pretty).toList()));
    } else {
      found.replaceAll(document -> withAge(context, document));
      context.console().data(documents(format, type, found));
    }
    boolean isJson = format.equals("json");
    failures.values().forEach(failure -> failure.show(context.console(), isJson));
    if (failures.isEmpty()) {
      return Exit.OK;
    }
    return found.isEmpty() ? failures.values().iterator().next().exit() : Exit.PARTLY_FAILED;
  }

  private static String documents(String format, Class<?> type, List<Value> found) {
    if (format.isEmpty()) {
      return JsonText.writeIndented(new Value.Items(found)) + "\n";
    }
    if (format.equals("json")) {
      return Listing.lines(found.stream().map(JsonText::write).toList());
    }
    if (format.equals("yaml")) {
      return YamlText.write(new Value.Items(found));
    }
    return Listing.lines(Template.compile(format).forType(type).render(found));
  }

  /// One document in a format that was asked for: json, yaml or a template.
  public static String document(String format, Class<?> type, Value document) {
    return switch (format) {
      case "json" -> JsonText.write(document) + "\n";
      case "yaml" -> YamlText.write(document);
      case String template -> Template.compile(template).forType(type).render(document) + "\n";
    };
  }

  public static String shortId(String id) {
    return id.length() <= SHORT_ID ? id : id.substring(0, SHORT_ID);
  }

  /// `running` as `Running`.
  public static String capital(String word) {
    return word.isEmpty()
        ? word
        : word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1);
  }
}
