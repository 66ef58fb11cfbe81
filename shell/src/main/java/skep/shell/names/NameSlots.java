package skep.shell.names;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;

/// Finds the words of a command that name objects, from its usage line and the names of its flags.
/// So a new command accepts short names without code of its own. Pure.
public final class NameSlots {
  private static final Pattern SEPARATORS = Pattern.compile("[^A-Za-z_-]+");

  private NameSlots() {}

  /// The form in which a command takes the names of its positional words.
  public enum NameForm {
    SHORT_OR_FULL,
    /// It creates or deletes the object.
    FULL,
    /// As in the Compose file; the command reads the project itself.
    SHORT;

    public static NameForm of(Command command) {
      var path = command.path();
      if (path.getFirst().equals("compose") || path.getFirst().matches("up|backup")) {
        return SHORT;
      }
      return path.getLast().equals("create") || deletes(command) ? FULL : SHORT_OR_FULL;
    }
  }

  static boolean deletes(Command command) {
    return List.of("rm", "prune", "purge-logs").contains(command.path().getLast());
  }

  /// The arguments with each name replaced.
  ///
  /// @param replacement gets a name and what it may be the name of
  static Arguments map(
      Arguments arguments, BiFunction<String, List<NameKind>, String> replacement) {
    var command = arguments.command();
    if (NameForm.of(command) == NameForm.SHORT) {
      return arguments;
    }
    var positionals = new ArrayList<>(arguments.positionals());
    var places = command.positionals().usage().split(" ", -1);
    for (int i = 0; i < positionals.size() && !command.path().getLast().equals("create"); i++) {
      var place = places[Math.min(i, places.length - 1)];
      var kinds = kindsIn(place);
      if (!kinds.isEmpty()) {
        positionals.set(
            i, inPositional(place, positionals.get(i), name -> replacement.apply(name, kinds)));
      }
    }
    var values = new LinkedHashMap<>(arguments.values());
    for (var option : command.options()) {
      values.computeIfPresent(
          option.name(),
          (_, given) -> given.stream().map(each -> inFlag(option, each, replacement)).toList());
    }
    return new Arguments(command, values, positionals, arguments.read());
  }

  private static List<NameKind> kindsIn(String place) {
    var words = List.of(SEPARATORS.split(place.replace("SERVICE:", "SERVICE|TASK:"), -1));
    var kinds =
        Stream.of(NameKind.values())
            .filter(kind ->
                words.contains(kind.name()) || (kind == NameKind.SERVICE && words.contains("JOB")))
            .toList();
    return kinds.stream().anyMatch(NameKind::isInProjects) ? kinds : List.of();
  }

  /// The name ends at `=` in `web=3`, and at `:` in `web:/path`.
  private static String inPositional(String place, String word, UnaryOperator<String> full) {
    int end =
        place.contains("=")
            ? word.indexOf('=')
            : place.contains("SERVICE:") ? word.indexOf(':') : word.length();
    return end <= 0 ? word : full.apply(word.substring(0, end)) + word.substring(end);
  }

  private static String inFlag(
      Option option, String value, BiFunction<String, List<NameKind>, String> replacement) {
    var flag = option.name().replaceFirst("-add$", "");
    return switch (flag) {
      case "--service" -> replacement.apply(value, List.of(NameKind.SERVICE));
      case "--filter" ->
          inFields(value, "service", name -> replacement.apply(name, List.of(NameKind.SERVICE)));
      case "--network", "--network-rm" -> {
        UnaryOperator<String> full = name -> replacement.apply(name, List.of(NameKind.NETWORK));
        yield value.contains("=") ? inFields(value, "name", full) : full.apply(value);
      }
      case "--secret" -> inFile(value, name -> replacement.apply(name, List.of(NameKind.SECRET)));
      case "--config" -> inFile(value, name -> replacement.apply(name, List.of(NameKind.CONFIG)));
      case "--config-rm" -> replacement.apply(value, List.of(NameKind.CONFIG));
      default -> {
        if (flag.equals("--secret-rm") || flag.endsWith("-secret")) {
          yield replacement.apply(value, List.of(NameKind.SECRET));
        }
        yield option.type().equals("VOLUME")
            ? replacement.apply(value, List.of(NameKind.VOLUME))
            : value;
      }
    };
  }

  /// As in a Compose file, the file in the container has the short name.
  private static String inFile(String value, UnaryOperator<String> full) {
    var fields = value.contains("=") ? value : "source=" + value;
    var changed = inFields(fields, "source|src", full);
    if (changed.equals(fields)) {
      return value;
    }
    return fields.matches("(?s)(.*,)?target=.*")
        ? changed
        : changed + ",target=" + fields.replaceFirst("(?s)(?:.*,)?(?:source|src)=([^,]*).*", "$1");
  }

  /// @param value `key=value,key=value`
  /// @param keys a pattern for those whose values are names
  private static String inFields(String value, String keys, UnaryOperator<String> full) {
    var fields = new ArrayList<String>();
    for (var field : value.split(",", -1)) {
      int equals = field.indexOf('=');
      fields.add(
          equals > 0 && field.substring(0, equals).matches(keys)
              ? field.substring(0, equals + 1) + full.apply(field.substring(equals + 1))
              : field);
    }
    return String.join(",", fields);
  }
}
