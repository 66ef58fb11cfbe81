package skep.model;

import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.text.KeyValue;

/// Reads the options of a route's label that compress responses, add headers to them and log them.
final class ResponseOptions {
  static final List<String> NAMES = List.of("compress", "hsts", "header", "access-log");

  private static final String YEAR_SECONDS = "31536000";
  private static final int HEADERS_MAX = 50;
  private static final int CHARS_MAX = 16 * 1024;

  /// As in CSV, quotes enclose the option or its whole value, and two quotes within them are one.
  private static final Pattern QUOTED =
      Pattern.compile("(?i)(?:header=\"|\"header=)((?:[^\"]|\"\")*+)\"");

  private static final Pattern HEADER = Pattern.compile("([\\w.-]+):([ -~]*)");

  /// These say where a response ends, or belong to one connection.
  private static final Pattern RESERVED =
      Pattern.compile(
          "content-length|transfer-encoding|(proxy-)?connection|keep-alive|upgrade|te|trailer");

  private ResponseOptions() {}

  /// @throws IllegalArgumentException with the reason
  static RouteSpec addTo(RouteSpec given, String label) {
    var route = given;
    for (var part : KeyValue.split(label)) {
      var option = KeyValue.unquoted(part);
      route =
          switch (option.key()) {
            case "compress" -> route.withIsCompressed(isOn(option));
            case "access-log" -> route.withIsLogged(isOn(option));
            case "hsts" -> withHsts(route, option.hasValue() ? option.value().strip() : "true");
            case "header" ->
                withHeader(route, part.contains("\"") ? unquoted(part) : option.value());
            default -> route;
          };
    }
    return route;
  }

  private static boolean isOn(KeyValue option) {
    try {
      return option.isOn();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(e.getMessage() + "; write it without a value", e);
    }
  }

  private static RouteSpec withHsts(RouteSpec route, String value) {
    if (value.equalsIgnoreCase("false")) {
      return route;
    }
    var seconds = value.equalsIgnoreCase("true") ? YEAR_SECONDS : value;
    if (!route.wantsTls() || !seconds.matches("\\d{1,10}")) {
      throw new IllegalArgumentException(
          "write hsts or hsts=SECONDS on a route with HTTPS, or else header=Strict-Transport-Security:VALUE");
    }
    return withHeader(route, "strict-transport-security:max-age=" + seconds);
  }

  private static String unquoted(String part) {
    var quoted = QUOTED.matcher(part.strip());
    if (!quoted.matches()) {
      throw new IllegalArgumentException(
          "put quotes around the whole option, and double those within it: \"header=NAME:a, \"\"b\"\"\"");
    }
    return quoted.group(1).replace("\"\"", "\"");
  }

  private static RouteSpec withHeader(RouteSpec route, String line) {
    var header = HEADER.matcher(line.strip());
    if (!header.matches()) {
      throw new IllegalArgumentException("write header=NAME:VALUE, as one line of printable ASCII");
    }
    var name = header.group(1).toLowerCase(Locale.ROOT);
    if (RESERVED.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "only the proxy can set header %s; remove it".formatted(name));
    }
    var headers = new TreeMap<>(route.responseHeaders());
    if (headers.put(name, header.group(2).strip()) != null) {
      throw new IllegalArgumentException(
          "header %s is set twice; keep one option for it".formatted(name));
    }
    if (headers.size() > HEADERS_MAX || headers.toString().length() > CHARS_MAX) {
      throw new IllegalArgumentException("a route can set 50 headers, with 16 kB in all");
    }
    return route.withResponseHeaders(headers);
  }
}
