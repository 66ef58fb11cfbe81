package skep.model;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.model.RouteGuards.AllowList;
import skep.model.RouteGuards.ForwardAuth;
import skep.model.RouteGuards.RateLimit;
import skep.text.GoDuration;
import skep.text.KeyValue;

/// Reads the options of a `skep.route` label that make its {@link RouteGuards}.
final class GuardOptions {
  static final String FORWARD_AUTH = "forward-auth";
  static final String AUTH_COOKIE = "auth-cookie";
  private static final String ALLOW = "allow";
  private static final String AUTH_HEADER = "auth-header";
  private static final String RATE_LIMIT = "rate-limit";
  static final List<String> NAMES =
      List.of(ALLOW, RATE_LIMIT, FORWARD_AUTH, AUTH_HEADER, AUTH_COOKIE);

  private static final Pattern RATE = Pattern.compile("([1-9]\\d{0,8})/([1-9]\\d{0,4})?([smh])");

  private GuardOptions() {}

  /// @throws IllegalArgumentException with the reason
  static RouteGuards read(List<KeyValue> options) {
    var ranges = values(options, ALLOW);
    var headers = values(options, AUTH_HEADER);
    var servers = values(options, FORWARD_AUTH);
    if (servers.size() > 1) {
      throw new IllegalArgumentException("forward-auth is there twice");
    }
    if (servers.isEmpty() && !headers.isEmpty()) {
      throw new IllegalArgumentException("auth-header needs forward-auth=URL");
    }
    var cookies = values(options, AUTH_COOKIE);
    if (servers.isEmpty() && !cookies.isEmpty()) {
      throw new IllegalArgumentException("auth-cookie needs forward-auth=URL");
    }
    for (var name : cookies) {
      if (!name.matches("[\\w!#$%&'*+.^`|~-]+")) {
        throw new IllegalArgumentException("'%s' is not a cookie name".formatted(name));
      }
    }
    return new RouteGuards(
        ranges.isEmpty() ? List.of() : List.of(new AllowList(ranges, Optional.empty())),
        values(options, RATE_LIMIT).stream().map(GuardOptions::rateLimit).distinct().toList(),
        servers.stream()
            .map(url -> ForwardAuth.of(url, headers).withResponseCookies(cookies))
            .toList());
  }

  static List<String> values(List<KeyValue> options, String name) {
    return options.stream()
        .filter(option -> option.key().equals(name))
        .map(KeyValue::value)
        .toList();
  }

  private static RateLimit rateLimit(String text) {
    var parts = RATE.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "'%s' is not a rate such as 100/s, 20/m or 5/10m".formatted(text));
    }
    long count = Long.parseLong(parts.group(1));
    var period = GoDuration.parse(Fields.or(parts.group(2), "1") + parts.group(3));
    return new RateLimit(count, period, count, Optional.empty(), "");
  }
}
