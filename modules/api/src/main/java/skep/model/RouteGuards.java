package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The checks that a request has to pass before it reaches a task, besides a password. Every one of
/// them must agree, so their order does not matter.
///
/// Forward auth records what earlier middlewares did to the path and headers, because the auth
/// server's rules depend on it.
@Json
public record RouteGuards(
    @Json.Property("AllowLists") List<AllowList> allowLists,
    @Json.Property("RateLimits") List<RateLimit> rateLimits,
    @Json.Property("ForwardAuths") List<ForwardAuth> forwardAuths) {
  public static final RouteGuards NONE = new RouteGuards(List.of(), List.of(), List.of());

  public RouteGuards {
    allowLists = Fields.list(allowLists);
    rateLimits = Fields.list(rateLimits);
    forwardAuths = Fields.list(forwardAuths);
  }

  public boolean isEmpty() {
    return allowLists.isEmpty() && rateLimits.isEmpty() && forwardAuths.isEmpty();
  }

  public RouteGuards with(AllowList more) {
    return new RouteGuards(plus(allowLists, more), rateLimits, forwardAuths);
  }

  public RouteGuards with(RateLimit more) {
    return new RouteGuards(allowLists, plus(rateLimits, more), forwardAuths);
  }

  public RouteGuards with(ForwardAuth more) {
    return new RouteGuards(allowLists, rateLimits, plus(forwardAuths, more));
  }

  private static <T> List<T> plus(List<T> list, T more) {
    return Stream.concat(list.stream(), Stream.of(more)).distinct().toList();
  }

  /// Traefik's way to choose the address that a guard checks. With neither a depth nor exclusions
  /// it is the peer of the connection, even if that is a trusted proxy.
  ///
  /// @param depth position in `X-Forwarded-For` of a trusted proxy, counted from the right
  /// @param excluded without a depth: the rightmost entry outside these ranges is chosen
  @Json
  public record IpStrategy(
      @Json.Property("Depth") int depth, @Json.Property("Excluded") List<String> excluded) {
    public IpStrategy {
      excluded = IpRange.checked(Fields.list(excluded));
    }
  }

  /// Admits only clients with one of these addresses.
  ///
  /// @param strategy absent: the client's address, as far as trusted proxies tell it
  @Json
  public record AllowList(
      @Json.Property("Ranges") List<String> ranges,
      @Json.Property("Strategy") Optional<IpStrategy> strategy) {
    public AllowList {
      ranges = IpRange.checked(Fields.list(ranges));
      strategy = Fields.option(strategy);
      if (ranges.isEmpty()) {
        throw new IllegalArgumentException("the allow list has no address");
      }
    }
  }

  /// A token bucket for each client on each node.
  ///
  /// @param average requests per `period`
  /// @param burst size of the bucket
  /// @param strategy absent: the client's address, as far as trusted proxies tell it
  /// @param header whose value identifies a client instead of an address; empty: none
  @Json
  public record RateLimit(
      @Json.Property("Average") long average,
      @Json.Property("Period") Duration period,
      @Json.Property("Burst") long burst,
      @Json.Property("Strategy") Optional<IpStrategy> strategy,
      @Json.Property("Header") String header) {
    public RateLimit {
      period = Fields.need(period, "Period");
      strategy = Fields.option(strategy);
      header = Fields.text(header);
      if (average < 1 || burst < 1 || !period.isPositive()) {
        throw new IllegalArgumentException("a rate limit needs a positive rate, period and burst");
      }
    }
  }

  /// Asks an auth server about each request. Only a 2xx response lets the request pass.
  ///
  /// @param address a URL; its host is a service of the swarm, a DNS name or an IP address
  /// @param responseHeaders copied from the response to the request, in place of the client's
  /// @param responsePattern the same for all names that match it; empty: none
  /// @param requestHeaders the only headers of the client that the server gets; empty: all
  /// @param keepsLocation whether a relative `Location` reaches the client unchanged
  /// @param strip prefixes that earlier middlewares remove from the path
  /// @param setHeaders headers that earlier middlewares set; an empty value removes one
  /// @param responseCookies names of the cookies that a 2xx response may set in the client
  @Json
  @RecordBuilder
  public record ForwardAuth(
      @Json.Property("Address") String address,
      @Json.Property("ResponseHeaders") List<String> responseHeaders,
      @Json.Property("ResponsePattern") String responsePattern,
      @Json.Property("RequestHeaders") List<String> requestHeaders,
      @Json.Property("KeepsLocation") boolean keepsLocation,
      @Json.Property("Strip") List<String> strip,
      @Json.Property("SetHeaders") SortedMap<String, String> setHeaders,
      @Json.Property("ResponseCookies") List<String> responseCookies)
      implements ForwardAuthBuilder.With {
    public ForwardAuth {
      address = Fields.text(address);
      responseHeaders = headerNames(Fields.list(responseHeaders));
      responsePattern = Fields.text(responsePattern);
      requestHeaders = headerNames(Fields.list(requestHeaders));
      strip = Fields.list(strip);
      setHeaders = Fields.map(setHeaders);
      responseCookies = Fields.list(responseCookies);
      var _ = AuthAddress.parse(address);
      var _ = Pattern.compile(responsePattern);
    }

    public static ForwardAuth of(String address, List<String> responseHeaders) {
      return ForwardAuthBuilder.builder()
          .address(address)
          .responseHeaders(responseHeaders)
          .requestHeaders(List.of())
          .build();
    }

    public AuthAddress server() {
      return AuthAddress.parse(address);
    }

    private static List<String> headerNames(List<String> names) {
      for (var name : names) {
        if (!name.matches("[A-Za-z0-9_.-]+")) {
          throw new IllegalArgumentException("'%s' is not a header name".formatted(name));
        }
      }
      return names.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList();
    }
  }

  /// The parts of an auth server's URL. {@link URI} finds no host in `http://stack_auth`.
  ///
  /// @param authority host and port as they were written
  /// @param host in lower case; an IPv6 address without brackets
  /// @param target path and query
  public record AuthAddress(boolean isTls, String authority, String host, int port, String target) {
    private static final Pattern URL =
        Pattern.compile(
            "(?i)http(?<tls>s?)://(?<authority>(?<host>[a-z0-9_.-]+|\\[[0-9a-f:]+])"
                + "(:(?<port>[1-9]\\d{0,4}))?)(?<target>[/?][!-~&&[^#]]*)?");

    /// @throws IllegalArgumentException if it is not an HTTP URL
    public static AuthAddress parse(String url) {
      return of(url)
          .orElseThrow(() ->
              new IllegalArgumentException(
                  "the address of an auth server is a URL such as http://authelia:9091/api/verify"));
    }

    public static Optional<AuthAddress> of(String url) {
      var parts = URL.matcher(url);
      if (!parts.matches()) {
        return Optional.empty();
      }
      boolean isTls = !parts.group("tls").isEmpty();
      int port = Integer.parseInt(Fields.or(parts.group("port"), isTls ? "443" : "80"));
      var target = Fields.text(parts.group("target"));
      return Optional.of(
              new AuthAddress(
                  isTls,
                  parts.group("authority"),
                  parts.group("host").toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]", ""),
                  port,
                  target.startsWith("/") ? target : "/" + target))
          .filter(_ -> port <= 65_535);
    }
  }
}
