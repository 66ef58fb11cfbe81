package skep.shell.bootstrap;

import java.util.List;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.HostWords;
import skep.bootstrap.inventory.ShownNames;
import skep.bootstrap.plan.HostReport;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.bootstrap.HostRoster.MatchedHost;
import skep.shell.bootstrap.RemovalRules.Identity;

/// The names by which commands find and show a host.
final class HostNames {
  private HostNames() {}

  /// By its name in the inventory or in `node ls`, or its node's ID; else by its address, as
  /// [HostWords] reads it.
  static HostReport find(Bootstrap bootstrap, String word) {
    var all = bootstrap.sights();
    int port = HostWords.parse(word).map(host -> host.login().port()).orElse(0);
    var found =
        where(
            all,
            one ->
                !word.isEmpty()
                    && List.of(
                            one.name(), nodeName(bootstrap, one), identity(bootstrap, one).nodeId())
                        .contains(word));
    if (found.isEmpty()) {
      found = where(all, one -> identity(bootstrap, one).aliases().contains(address(word)));
      found = where(found, one -> port == 0 || port == sshPort(bootstrap, one.entry()));
    }
    // The successor of an interrupted replacement may have the same host name.
    var settled = where(found, one -> !isPending(bootstrap, one.name()));
    if (found.size() == 1 || settled.size() == 1) {
      return (found.size() == 1 ? found : settled).getFirst();
    }
    var names = (found.isEmpty() ? all : found).stream().map(HostNames::text).toList();
    var unseen =
        all.stream()
            .filter(one -> !one.isAway())
            .flatMap(one -> one.trouble().stream())
            .findFirst()
            .map(trouble -> "; a host did not tell its name: " + trouble.text());
    throw new UserError(
        found.isEmpty() ? Exit.NOT_FOUND : Exit.CONFLICT,
        "%s host %s in the swarm %s"
            .formatted(
                found.isEmpty() ? "no" : "more than one", word, bootstrap.inventory().cluster()),
        "there are: "
            + String.join(", ", names)
            + (found.isEmpty()
                ? "; a node that joined by hand needs skep bootstrap add USER@HOST first"
                    + unseen.orElse("")
                : "; use the address"));
  }

  /// The word without scheme, user and port. An IPv6 address may also come without brackets.
  static String address(String word) {
    return HostWords.parse(word).map(host -> host.address()).orElse(word.replaceFirst(".*@", ""));
  }

  private static int sshPort(Bootstrap bootstrap, HostEntry host) {
    return bootstrap.probe().resolve(host.address(), bootstrap.inventory().login(host)).port();
  }

  private static List<HostReport> where(List<HostReport> all, Predicate<HostReport> test) {
    return all.stream().filter(test).toList();
  }

  /// The reports with the names that people see. A host that is no node yet will get its host name.
  static List<HostReport> named(Bootstrap bootstrap, List<HostReport> hosts) {
    var own =
        hosts.stream()
            .map(host ->
                host.facts()
                    .filter(facts -> !facts.isMember() || nodeName(bootstrap, host).isEmpty())
                    .map(facts -> facts.platform().hostname())
                    .orElse(nodeName(bootstrap, host)))
            .toList();
    var names = ShownNames.of(hosts.stream().map(HostReport::entry).toList(), own);
    return IntStream.range(0, hosts.size())
        .mapToObj(i -> hosts.get(i).withShownName(names.get(i)))
        .toList();
  }

  /// `web-1 (192.0.2.11)`
  static String text(HostReport host) {
    return ShownNames.withAddress(host.shownName(), host.entry());
  }

  /// Says how each host was given, where that is not its shown name; empty if there is none.
  static String legend(List<HostReport> hosts) {
    var pairs = new StringJoiner("  ", "Given as: ", "").setEmptyValue("");
    for (var host : hosts) {
      var given = ShownNames.given(host.entry());
      if (!given.equals(host.shownName())) {
        pairs.add(host.shownName() + "=" + given);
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
        .or(() ->
            host.member().flatMap(_ -> host.facts()).map(facts -> facts.platform().hostname()))
        .orElse("");
  }

  /// The identities of all other hosts.
  static List<Identity> others(Bootstrap bootstrap, HostReport host) {
    return bootstrap.sights().stream()
        .filter(other -> !other.name().equals(host.name()))
        .map(other -> identity(bootstrap, other))
        .toList();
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
    return new Identity(entry.name(), host.shownName(), nodeId.orElse(""), aliases);
  }
}
