package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;

/// The CDNs and load balancers in front of ports 80 and 443, as IP addresses and ranges. There are
/// two lists because a TCP balancer passes on whatever headers a client has sent.
///
/// @param forwardedFrom peers whose `X-Forwarded-For` and `X-Forwarded-Proto` are believed
/// @param proxyProtocolFrom peers whose connections may begin with a PROXY protocol header
@Json
public record TrustedProxies(
    @Json.Property("ForwardedFrom") List<String> forwardedFrom,
    @Json.Property("ProxyProtocolFrom") List<String> proxyProtocolFrom) {
  public static final TrustedProxies NONE = new TrustedProxies(List.of(), List.of());

  public TrustedProxies {
    forwardedFrom = Fields.list(forwardedFrom);
    proxyProtocolFrom = Fields.list(proxyProtocolFrom);
  }
}
