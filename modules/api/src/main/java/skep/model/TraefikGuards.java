package skep.model;

import static skep.model.TraefikLabels.isOff;
import static skep.model.TraefikLabels.isOn;
import static skep.model.TraefikLabels.words;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import skep.model.RouteGuards.AllowList;
import skep.model.RouteGuards.ForwardAuth;
import skep.model.RouteGuards.IpStrategy;
import skep.model.RouteGuards.RateLimit;
import skep.text.GoDuration;

/// Reads the options of a Traefik middleware that becomes one of the {@link RouteGuards}. Each
/// option is consumed as it is read; one that is left over is refused, since it may be a
/// restriction.
final class TraefikGuards {
  static final List<String> TYPES =
      List.of("ipallowlist", "ipwhitelist", "ratelimit", "forwardauth");

  private final TreeMap<String, String> options;
  private final Consumer<String> leftOut;

  private TraefikGuards(SortedMap<String, String> options, Consumer<String> leftOut) {
    this.options = new TreeMap<>(options);
    this.leftOut = leftOut;
  }

  /// @param type one of {@link #TYPES}
  /// @param options by their names below the type
  /// @param leftOut receives the harmless options that have no effect
  /// @throws IllegalArgumentException if the guard cannot be enforced as it is written
  static RouteSpec add(
      RouteSpec route, String type, SortedMap<String, String> options, Consumer<String> leftOut) {
    var reader = new TraefikGuards(options, leftOut);
    var guards =
        switch (type) {
          case "forwardauth" -> route.guards().with(reader.forwardAuth(route));
          case "ratelimit" -> reader.rateLimit().map(route.guards()::with).orElse(route.guards());
          default -> route.guards().with(reader.allowList());
        };
    if (!reader.options.isEmpty()) {
      throw new IllegalArgumentException(
          "the option %s is not supported".formatted(reader.options.firstKey()));
    }
    return route.withGuards(guards);
  }

  private AllowList allowList() {
    skip("rejectstatuscode");
    takeIfOff("usexforwardedfor");
    return new AllowList(words(take("sourcerange")), strategy("ipstrategy"));
  }

  /// Empty for an average of 0, which means no limit.
  private Optional<RateLimit> rateLimit() {
    long average = number("average");
    long burst = Math.max(1, number("burst"));
    var period = period(take("period"));
    var strategy = strategy("sourcecriterion.ipstrategy");
    var header = take("sourcecriterion.requestheadername").toLowerCase(Locale.ROOT);
    boolean isByHost = isOn(take("sourcecriterion.requesthost"));
    return average == 0
        ? Optional.empty()
        : Optional.of(new RateLimit(average, period, burst, strategy, isByHost ? "host" : header));
  }

  /// A bare number means seconds.
  private static Duration period(String text) {
    return text.matches("0*")
        ? Duration.ofSeconds(1)
        : GoDuration.parse(text.matches("\\d+") ? text + "s" : text);
  }

  private ForwardAuth forwardAuth(RouteSpec route) {
    // The server always gets the values that this node has verified.
    take("trustforwardheader");
    // These concern Traefik's access log and its buffers.
    List.of("headerfield", "maxbodysize", "maxresponsebodysize").forEach(this::take);
    List.of("forwardbody", "preserverequestmethod").forEach(this::takeIfOff);
    var auth =
        new ForwardAuth(
            take("address"),
            words(take("authresponseheaders")),
            take("authresponseheadersregex"),
            words(take("authrequestheaders")),
            isOn(take("preservelocationheader")),
            route.strip(),
            route.requestHeaders(),
            words(take("addauthcookiestoresponse")));
    if (!auth.server().isTls()) {
      options.keySet().removeIf(option -> option.startsWith("tls."));
    }
    takeIfOff("tls.insecureskipverify");
    return auth;
  }

  private Optional<IpStrategy> strategy(String name) {
    take(name);
    return Optional.of(
        new IpStrategy((int) number(name + ".depth"), words(take(name + ".excludedips"))));
  }

  private long number(String option) {
    var text = take(option);
    if (!text.matches("\\d{0,9}")) {
      throw new IllegalArgumentException("%s=%s is not a number".formatted(option, text));
    }
    return text.isEmpty() ? 0 : Long.parseLong(text);
  }

  private String take(String option) {
    return Fields.text(options.remove(option));
  }

  private void takeIfOff(String option) {
    if (isOff(options.getOrDefault(option, ""))) {
      take(option);
    }
  }

  private void skip(String option) {
    if (!take(option).isEmpty()) {
      leftOut.accept(option);
    }
  }
}
