package skep.shell.project;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.core.urls.ProbeReply;
import skep.model.Service;
import skep.spec.DiscoveryRole;

/// The host names that a project's own proxy serves. nginx-proxy answers any other name, and so a
/// node's address, with 503.
record ProxiedSites(List<String> names) {
  private static final String VARIABLE = "VIRTUAL_HOST=";
  private static final int UNAVAILABLE = 503;
  private static final int ASKED_MAX = 5;

  /// @param site the name that was asked for; empty: the address
  record SiteReply(ProbeReply reply, Optional<String> site) {}

  /// Leaves out wildcards and regular expressions.
  static ProxiedSites of(List<Service> services) {
    return new ProxiedSites(
        services.stream()
            .flatMap(service -> service.spec().taskTemplate().containerSpec().env().stream())
            .filter(variable -> variable.startsWith(VARIABLE))
            .flatMap(variable -> Stream.of(variable.substring(VARIABLE.length()).split(",", -1)))
            .map(String::strip)
            .filter(name -> name.matches("\\w[\\w.-]*"))
            .distinct()
            .limit(ASKED_MAX)
            .toList());
  }

  /// @param address the `Host` that is tried first
  /// @param request asks a port of `service` for a host name
  SiteReply ask(Service service, String address, Function<String, ProbeReply> request) {
    var reply = request.apply(address);
    if (!(reply instanceof ProbeReply.Status status) || status.code() != UNAVAILABLE) {
      return new SiteReply(reply, Optional.empty());
    }
    if (names.isEmpty()
        && DiscoveryRole.of(service.labels()).equals(Optional.of(DiscoveryRole.WATCHER))) {
      return new SiteReply(new ProbeReply.NoSite(), Optional.empty());
    }
    for (var name : names) {
      reply = request.apply(name);
      if (reply.isGood()) {
        return new SiteReply(reply, Optional.of(name));
      }
    }
    return new SiteReply(reply, Optional.empty());
  }
}
