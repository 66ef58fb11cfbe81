package skep.shell.bootstrap;

import java.util.List;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.plan.HostReport;
import skep.project.kit.Exit;
import skep.project.kit.UserError;
import skep.shell.bootstrap.HostRoster.MatchedHost;
import skep.shell.bootstrap.RemovalRules.Identity;

/// The names by which commands find a host.
final class HostNames {
  private HostNames() {}

  /// By its name in the inventory or in `node ls`, or its node's ID; else by `[USER@]ADDRESS`.
  static HostReport find(Bootstrap bootstrap, String word) {
    var all = bootstrap.sights();
    var alias = word.substring(word.lastIndexOf('@') + 1);
    var found =
        where(
            all,
            one ->
                !word.isEmpty()
                    && List.of(
                            one.name(), nodeName(bootstrap, one), identity(bootstrap, one).nodeId())
                        .contains(word));
    if (found.isEmpty()) {
      found = where(all, one -> identity(bootstrap, one).aliases().contains(alias));
    }
    // The successor of an interrupted replacement may have the same host name.
    var settled = where(found, one -> !isPending(bootstrap, one.name()));
    if (found.size() == 1 || settled.size() == 1) {
      return (found.size() == 1 ? found : settled).getFirst();
    }
    var names = (found.isEmpty() ? all : found).stream().map(one -> text(bootstrap, one)).toList();
    throw new UserError(
        found.isEmpty() ? Exit.NOT_FOUND : Exit.CONFLICT,
        "%s host %s in the swarm %s"
            .formatted(
                found.isEmpty() ? "no" : "more than one", word, bootstrap.inventory().cluster()),
        "there are: "
            + String.join(", ", names)
            + (found.isEmpty()
                ? "; a node that joined by hand needs skep bootstrap add USER@HOST first"
                : "; use the address"));
  }

  private static List<HostReport> where(List<HostReport> all, Predicate<HostReport> test) {
    return all.stream().filter(test).toList();
  }

  /// `m1 (web-1, 192.0.2.11)`
  static String text(Bootstrap bootstrap, HostReport host) {
    var node = nodeName(bootstrap, host);
    return "%s (%s%s)"
        .formatted(
            host.name(),
            node.isEmpty() || node.equals(host.name()) ? "" : node + ", ",
            host.entry().address());
  }

  /// Says which name `node ls` has for each host, where it is another; empty if none is.
  static String legend(Bootstrap bootstrap) {
    var pairs = new StringJoiner("  ", "Node names: ", "").setEmptyValue("");
    for (var host : bootstrap.sights()) {
      var known = nodeName(bootstrap, host);
      var node =
          known.isEmpty()
              ? host.facts().map(facts -> facts.platform().hostname()).orElse("")
              : known;
      if (!node.isEmpty() && !node.equals(host.name())) {
        pairs.add(host.name() + "=" + node);
      }
    }
    return pairs.toString();
  }

  static boolean isPending(Bootstrap bootstrap, String name) {
    return bootstrap.swarmHosts().of(name).filter(MatchedHost::isPending).isPresent();
  }

  /// Its name in `node ls`; empty: not known.
  static String nodeName(Bootstrap bootstrap, HostReport host) {
    return bootstrap
        .swarmHosts()
        .of(host.name())
        .map(MatchedHost::nodeName)
        .or(
            () ->
                host.member().flatMap(_ -> host.facts()).map(facts -> facts.platform().hostname()))
        .orElse("");
  }

  static Identity identity(Bootstrap bootstrap, HostReport host) {
    var entry = host.entry();
    var known = bootstrap.swarmHosts().of(host.name());
    var aliases = new TreeSet<>(List.of(entry.address(), entry.advertise()));
    aliases.add(entry.address().replaceFirst("^([A-Za-z][^.]*)\\..*", "$1"));
    host.facts().ifPresent(facts -> aliases.add(facts.platform().hostname()));
    known.ifPresent(one -> aliases.add(one.listed().ssh().address()));
    aliases.remove("");
    var nodeId =
        host.member()
            .map(SwarmMembership::node)
            .or(() -> known.filter(one -> one.stored().isPresent()).map(MatchedHost::nodeId));
    return new Identity(entry.name(), nodeId.orElse(""), aliases);
  }
}
