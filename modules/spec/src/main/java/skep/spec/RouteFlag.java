package skep.spec;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import skep.model.RouteLabels;
import skep.text.KeyValue;

/// An HTTP route as the flag `--publish` asks for it: the label that stands for it.
///
/// @param label with {@link RouteLabels#PREFIX}
public record RouteFlag(String label, String value) {
  private static final Pattern SHORT =
      Pattern.compile("(?<place>[^:=,]+):(?<port>\\d+)/(?<scheme>https?)");
  private static final Pattern PLACE = Pattern.compile("[^:=,]*[a-zA-Z*][^:=,]*");
  private static final Pattern PORT = Pattern.compile("\\d+(-\\d+)?(/[a-zA-Z]+)?");
  private static final String HOST = "host";

  /// Whether `text` asks for a route, not for a port.
  public static boolean isRoute(String text) {
    return text.matches(".*/https?|[^,=]*/https?,.*")
        || lacksScheme(text)
        || KeyValue.list(text).stream().anyMatch(RouteFlag::isHost);
  }

  /// Whether `text` is `HOST[/PATH]:PORT`, a route without its scheme.
  private static boolean lacksScheme(String text) {
    return SHORT.matcher(text + "/https").matches()
        && isPlace(text.substring(0, text.indexOf(':')));
  }

  /// Whether `text` names a route, as `--publish-rm` does: `HOST[/PATH]`.
  public static boolean isPlace(String text) {
    return PLACE.matcher(text).matches() && !PORT.matcher(text).matches();
  }

  /// The route of `HOST[/PATH]:PORT/http`, `.../https` or
  /// `host=HOST[/PATH],target=PORT[,OPTION...]`.
  ///
  /// @param files reads the lines of a file that an option names
  /// @throws IllegalArgumentException with the reason
  public static RouteFlag parse(String text, Function<String, List<String>> files) {
    var match = SHORT.matcher(text);
    if (match.matches()) {
      boolean isPlain = match.group("scheme").equals("http");
      return of(match.group("place"), match.group("port") + (isPlain ? "/http" : ""));
    }
    if (lacksScheme(text)) {
      throw new IllegalArgumentException(
          "a route needs a scheme; write %1$s/https or %1$s/http".formatted(text));
    }
    if (KeyValue.list(text).stream().noneMatch(RouteFlag::isHost)) {
      throw new IllegalArgumentException(
          "'%s' is not a route; write HOST[/PATH]:PORT/https, or host=HOST[/PATH],target=PORT,OPTION..."
              .formatted(text));
    }
    return parseLong(text, files);
  }

  /// The label of `HOST[/PATH]`.
  public static String label(String place) {
    return RouteLabels.PREFIX + RouteLabels.match(place);
  }

  private static RouteFlag parseLong(String text, Function<String, List<String>> files) {
    var place = "";
    var port = "";
    boolean isPlain = false;
    var options = new ArrayList<String>();
    for (var part : KeyValue.split(text)) {
      var field = KeyValue.unquoted(part);
      switch (field.key()) {
        case HOST -> place = field.needed();
        case "target" -> port = String.valueOf(PortSpec.number(field.needed(), 1));
        case "tls" -> {
          isPlain = field.needed().equals("off");
          if (!isPlain) {
            options.add("tls=" + field.value());
          }
        }
        case "auth" -> users(field.needed(), files).forEach(user -> options.add("auth=" + user));
        case "header" -> options.add(part);
        default -> options.add(field.key() + (field.hasValue() ? "=" + field.value() : ""));
      }
    }
    if (!port.isEmpty()) {
      options.addFirst(port + (isPlain ? "/http" : ""));
    } else if (isPlain) {
      options.add("tls=off");
    }
    return of(place, String.join(",", options));
  }

  private static List<String> users(String file, Function<String, List<String>> files) {
    var users =
        files.apply(file).stream()
            .map(String::strip)
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .toList();
    if (users.isEmpty()) {
      throw new IllegalArgumentException(
          "%s has no users; add one with: htpasswd -B %s NAME".formatted(file, file));
    }
    return users;
  }

  private static RouteFlag of(String place, String value) {
    RouteLabels.route(place, value);
    return new RouteFlag(label(place), value);
  }

  private static boolean isHost(KeyValue field) {
    return field.key().equals(HOST) && field.hasValue();
  }
}
