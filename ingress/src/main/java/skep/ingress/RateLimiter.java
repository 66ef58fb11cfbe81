package skep.ingress;

import java.util.LinkedHashMap;
import java.util.Optional;
import skep.ingress.http.ClientAddresses;
import skep.ingress.http.OwnResponse;
import skep.ingress.http.RequestHead;
import skep.ingress.http.RequestOrigin;
import skep.model.IpRange;
import skep.model.RouteGuards.RateLimit;
import skep.model.RouteSpec;
import skep.model.RouteSpec.Match;

/// The token buckets of this node: one for each route, rate limit and client. Any thread may call
/// it.
public final class RateLimiter {
  /// About 4 MB. Beyond that, the client that has been silent longest is forgotten.
  static final int BUCKETS_MAX = 20_000;

  private static final int KEY_LENGTH_MAX = 64;

  private final LinkedHashMap<Key, Bucket> buckets = new LinkedHashMap<>(16, 0.75f, true);

  private record Key(Match route, RateLimit limit, String client) {}

  private record Bucket(double tokens, long atNanos) {}

  /// Counts a request.
  ///
  /// @return the response if it exceeds a limit of the route
  public Optional<OwnResponse> refusal(
      RouteSpec route, RequestHead request, RequestOrigin origin, long nowNanos) {
    for (var limit : route.guards().rateLimits()) {
      long seconds = take(new Key(route.match(), limit, client(limit, request, origin)), nowNanos);
      if (seconds > 0) {
        return Optional.of(
            new OwnResponse(429, "Retry-After: " + seconds + "\r\n", "429 too many requests\n"));
      }
    }
    return Optional.empty();
  }

  /// @return seconds until the bucket has a token; 0: one was taken
  private synchronized long take(Key key, long nowNanos) {
    var limit = key.limit();
    double perNano = (double) limit.average() / limit.period().toNanos();
    var before = buckets.getOrDefault(key, new Bucket((double) limit.burst(), nowNanos));
    // The clocks of two loops may differ by a turn.
    long passed = Math.max(0, nowNanos - before.atNanos());
    double tokens = Math.min((double) limit.burst(), before.tokens() + passed * perNano);
    buckets.put(key, new Bucket(tokens >= 1 ? tokens - 1 : tokens, before.atNanos() + passed));
    if (buckets.size() > BUCKETS_MAX) {
      buckets.pollFirstEntry();
    }
    return tokens >= 1 ? 0 : Math.max(1, (long) Math.ceil((1 - tokens) / perNano / 1e9));
  }

  private static String client(RateLimit limit, RequestHead request, RequestOrigin origin) {
    if (limit.header().equals("host")) {
      return shortened(request.host());
    }
    if (!limit.header().isEmpty()) {
      return shortened(request.listOf(limit.header()).stream().findFirst().orElse(""));
    }
    var address = ClientAddresses.source(limit.strategy(), origin);
    // One subscriber has a whole /64 of IPv6.
    return address.contains(":")
        ? IpRange.parse(address + "/64").map(IpRange::toString).orElse(address)
        : address;
  }

  private static String shortened(String text) {
    return text.length() > KEY_LENGTH_MAX
        ? text.substring(0, KEY_LENGTH_MAX) + text.hashCode()
        : text;
  }
}
