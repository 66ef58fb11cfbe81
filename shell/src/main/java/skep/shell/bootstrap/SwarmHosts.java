package skep.shell.bootstrap;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.plan.HostReport;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.HostList;
import skep.model.HostList.SshAddress;
import skep.model.HostList.StoredHost;
import skep.shell.bootstrap.HostRoster.HostSource;
import skep.shell.bootstrap.HostRoster.ListedHost;
import skep.shell.bootstrap.HostRoster.MatchedHost;
import skep.shell.command.CommandContext;

/// Reads and writes the swarm's list of hosts for one command, through the managers that it has
/// logged in to, or else through the context.
final class SwarmHosts {
  private final CommandContext context;
  private final HostProbe probe;
  private final HostSource source;
  private final Map<String, MatchedHost> known = new LinkedHashMap<>();
  private Optional<HostStore> contextStore = Optional.empty();
  private String named = "";
  private boolean hasSwarm;

  SwarmHosts(CommandContext context, HostProbe probe, HostSource source) {
    this.context = context;
    this.probe = probe;
    this.source = source;
  }

  /// Keeps the host that the operator calls `word` in the inventory, even if its node was removed.
  void keepRemoved(String word) {
    named = HostNames.address(word);
  }

  /// Whether a running swarm has answered.
  boolean hasSwarm() {
    return hasSwarm;
  }

  /// What the swarm knows of a host of the merged inventory.
  Optional<MatchedHost> of(String name) {
    return Optional.ofNullable(known.get(name));
  }

  /// Whether a host of the merged inventory has this node in the swarm.
  boolean hasNode(String id) {
    return known.values().stream()
        .flatMap(host -> host.node().stream())
        .anyMatch(node -> node.id().equals(id));
  }

  /// The inventory as the swarm has it now, with a note for each difference.
  ///
  /// @return empty if no swarm can be asked
  Optional<Inventory> merged(Inventory inventory, List<HostReport> sights) {
    var memberships = memberships(sights, false);
    var roster =
        source == HostSource.EXACT
            ? Optional.<HostRoster>empty()
            : fromManagers(memberships).or(() -> fromContext(inventory, sights));
    if (roster.isEmpty()) {
      return Optional.empty();
    }
    hasSwarm = true;
    var listed = listed(inventory, sights, memberships);
    var logins = new OwnLogins(probe, roster.get().list(), ownWays(inventory));
    var merged = roster.get().merged(listed, source, named, logins::entry);
    var result = inventory.withHosts(merged.entries());
    if (result.managers().isEmpty() && !inventory.hosts().isEmpty()) {
      context.warn("note: none of the swarm's managers is in the inventory");
      return Optional.empty();
    }
    merged.notes().forEach(note -> context.warn("note: " + note));
    for (var host : merged.hosts()) {
      var name = host.listed().entry().name();
      known.put(name, host);
      host.stored()
          .filter(_ -> host.node().isPresent() && !host.isPending())
          .map(StoredHost::hostKey)
          .ifPresent(key -> probe.expectKey(name, key));
    }
    return Optional.of(result);
  }

  /// The logins that this operator uses already: those of the inventory, else of the context.
  private List<HostEntry> ownWays(Inventory inventory) {
    return inventory.hosts().isEmpty()
        ? OwnLogins.of(HostStore.ways(context, inventory.cluster())).stream()
            .map(host -> host.withKey(inventory.login().identity()))
            .toList()
        : inventory.hosts().stream().map(host -> host.withLogin(inventory.login(host))).toList();
  }

  /// A manager without a quorum may be one that was removed long ago, so the newest list counts.
  private Optional<HostRoster> fromManagers(Map<String, SwarmMembership> memberships) {
    var newest = Optional.<HostRoster>empty();
    for (var store : managers(memberships)) {
      try {
        boolean hasQuorum = store.hasQuorum();
        var roster = store.read();
        if (hasQuorum) {
          return Optional.of(roster);
        }
        long version = roster.list().version().index();
        newest =
            Optional.of(
                newest.filter(one -> one.list().version().index() >= version).orElse(roster));
      } catch (ApiException | UnreachableException _) {
        // the next one may respond
      }
    }
    return newest;
  }

  /// Only where the context can reach more than the inventory did: by other hosts, or pinned keys.
  private Optional<HostRoster> fromContext(Inventory inventory, List<HostReport> sights) {
    var addresses = inventory.hosts().stream().map(HostEntry::address).toList();
    boolean isPromising =
        HostStore.ways(context, inventory.cluster()).stream()
            .anyMatch(
                way -> !addresses.contains(way.host()) || !HostProbe.newKeys(sights).isEmpty());
    if (!isPromising && !addresses.isEmpty()) {
      return Optional.empty();
    }
    try {
      var store = HostStore.ofContext(context, inventory.cluster());
      var roster = store.read();
      contextStore = Optional.of(store);
      return Optional.of(roster);
    } catch (ApiException | UnreachableException e) {
      if (addresses.isEmpty()) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /// By host name. A host whose key is not confirmed is not believed.
  ///
  /// @param isAfterRun whether hosts may have joined since they were inspected
  private Map<String, SwarmMembership> memberships(List<HostReport> sights, boolean isAfterRun) {
    var all = new LinkedHashMap<String, SwarmMembership>();
    for (var sight : sights) {
      if (sight.facts().isPresent() && probe.isTrusted(sight.name())) {
        try {
          var membership =
              isAfterRun && sight.member().isEmpty()
                  ? Optional.of(new SwarmOverSsh().membership(probe.host(sight.name())))
                  : sight.member();
          membership.filter(SwarmMembership::isMember).ifPresent(one -> all.put(sight.name(), one));
        } catch (HostException _) {
          // it has no daemon yet
        }
      }
    }
    return all;
  }

  /// The managers of the swarm that most of them are in: a removed host may manage another by now.
  private List<HostStore> managers(Map<String, SwarmMembership> memberships) {
    var managers = new LinkedHashMap<>(memberships);
    managers.values().removeIf(membership -> !membership.isManager());
    var counts =
        managers.values().stream()
            .filter(membership -> !membership.swarm().isEmpty())
            .collect(groupingBy(SwarmMembership::swarm, counting()));
    return managers.entrySet().stream()
        .filter(one ->
            counts.size() <= 1
                || 2 * counts.getOrDefault(one.getValue().swarm(), 0L) > managers.size())
        .map(one -> HostStore.on(probe.host(one.getKey())))
        .toList();
  }

  private List<ListedHost> listed(
      Inventory inventory, List<HostReport> sights, Map<String, SwarmMembership> memberships) {
    var listed = new ArrayList<ListedHost>();
    for (var sight : sights) {
      var entry = inventory.find(sight.entry()).orElseThrow();
      var node = Optional.ofNullable(memberships.get(entry.name())).map(SwarmMembership::node);
      var login = inventory.login(entry);
      listed.add(
          new ListedHost(
              entry,
              storable(probe.resolve(entry.address(), login)),
              node.orElse(""),
              probe.isTrusted(entry.name()) ? probe.host(entry.name()).fingerprint() : ""));
    }
    return listed;
  }

  /// With an unusual login or alias, at least the address is stored.
  private static SshAddress storable(SshAddress ssh) {
    return ssh.isValid() ? ssh : new SshAddress("", ssh.address(), ssh.port(), "", "");
  }

  /// Stores the hosts of the inventory.
  ///
  /// @param begun names of the hosts that a run is about to set up
  /// @param finished names of those that it has set up
  /// @return why they were not stored; empty if they were, or if there is no swarm
  Optional<RuntimeException> record(
      Inventory inventory, List<HostReport> sights, Set<String> begun, Set<String> finished) {
    if (source == HostSource.EXACT) {
      return Optional.empty();
    }
    var memberships = memberships(sights, !finished.isEmpty());
    var listed = listed(inventory, sights, memberships);
    return update(
        memberships,
        roster -> roster.recorded(listed, inventory.network(), source, begun, finished));
  }

  /// Deletes a host from the list. This is the last step of a removal.
  ///
  /// @throws UserError if the swarm still lists it
  void forget(Inventory inventory, List<HostReport> sights, String name) {
    var memberships = memberships(sights, true);
    var gone = sights.stream().filter(sight -> sight.name().equals(name)).toList();
    var listed = listed(inventory, gone, memberships).getFirst();
    var host = of(name);
    var stored =
        new ListedHost(
            listed.entry(),
            host.flatMap(MatchedHost::stored).map(StoredHost::ssh).orElse(listed.ssh()),
            host.map(MatchedHost::nodeId).orElse(listed.nodeId()),
            "");
    memberships.remove(name);
    var failure = update(memberships, roster -> roster.without(stored));
    if (failure.isPresent()) {
      throw new UserError(
          Exit.PARTLY_FAILED,
          "the swarm still lists the host %s: %s"
              .formatted(gone.getFirst().shownName(), ApiException.reason(failure.get())),
          "run the same command again");
    }
  }

  private Optional<RuntimeException> update(
      Map<String, SwarmMembership> memberships, Function<HostRoster, HostList> change) {
    var failure = Optional.<RuntimeException>empty();
    var stores = new ArrayList<>(managers(memberships));
    contextStore.ifPresent(stores::add);
    for (var store : stores) {
      try {
        store.update(change);
        return Optional.empty();
      } catch (ApiException | UnreachableException e) {
        failure = failure.or(() -> Optional.of(e));
      }
    }
    return failure;
  }

  /// Says why [#record] failed.
  void warn(RuntimeException failure) {
    context.warn(
        failure instanceof ApiException e && HostStore.isTooOld(e)
            ? "note: only this machine knows the hosts until skep is upgraded there: skep bootstrap apply"
            : "warning: the hosts were not stored in the swarm: " + ApiException.reason(failure));
  }
}
