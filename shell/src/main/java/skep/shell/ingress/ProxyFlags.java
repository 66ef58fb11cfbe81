package skep.shell.ingress;

import java.util.List;
import java.util.regex.Pattern;
import skep.model.IpRange;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.text.Value;

/// The flags of `swarm update` for a swarm behind a CDN or load balancer.
public final class ProxyFlags {
  public static final Option TRUSTED =
      Option.value(
          "--trusted-proxies",
          "ranges",
          "Proxies whose X-Forwarded-For and -Proto are believed, by commas ('' for none)");
  public static final Option PROXY_PROTOCOL =
      Option.value(
          "--proxy-protocol-from",
          "ranges",
          "Balancers that may send the PROXY protocol to ports 80 and 443 ('' for none)");
  public static final Option HOST_CHECK =
      Option.flag(
          "--acme-host-check",
          "",
          "Order a certificate only if its name leads to the swarm (true|false)");

  private ProxyFlags() {}

  public static Value edit(Value given, Arguments arguments) {
    var spec = ranges(given, arguments, TRUSTED, "SkepIngress.TrustedProxies");
    spec = ranges(spec, arguments, PROXY_PROTOCOL, "SkepIngress.ProxyProtocolFrom");
    return arguments.has(HOST_CHECK.name())
        ? spec.with("SkepAcme.SkipHostCheck", !arguments.isOn(HOST_CHECK.name()))
        : spec;
  }

  private static Value ranges(Value spec, Arguments arguments, Option option, String path) {
    return arguments
        .parsed(option.name(), ProxyFlags::ranges)
        .map(ranges -> spec.with(path, Value.ofTexts(ranges)))
        .orElse(spec);
  }

  /// CDNs publish their ranges one to a line.
  private static List<String> ranges(String text) {
    return IpRange.checked(
        Pattern.compile("[,\\s]+")
            .splitAsStream(text)
            .filter(word -> !word.isEmpty())
            .distinct()
            .toList());
  }
}
