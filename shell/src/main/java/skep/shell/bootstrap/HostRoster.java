package skep.shell.bootstrap;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.ShownNames;
import skep.model.HostList;
import skep.model.HostList.SshAddress;
import skep.model.HostList.StoredHost;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.spec.RebootTurn;

/// What a swarm knows of its hosts, and the rules that combine it with an inventory. Pure.
record HostRoster(HostList list, List<Node> nodes) {

  /// Where an inventory comes from. That decides how much it counts against the swarm.
  enum HostSource {
    /// The copy of an earlier run. The swarm overrides it.
    SAVED,
    /// Hosts on the command line. They may be new.
    WORDS,
    /// The operator's file. It may also rename, label and promote hosts, and change their logins.
    FILE,
    /// The command is about exactly these hosts.
    EXACT
  }

  /// A host of an inventory as this machine sees it.
  ///
  /// @param nodeId reported by its daemon; empty: none, or no response
  /// @param hostKey fingerprint of its trusted key; empty: not known
  record ListedHost(HostEntry entry, SshAddress ssh, String nodeId, String hostKey) {}

  /// A listed host with its record and its node in the swarm.
  record MatchedHost(ListedHost listed, Optional<StoredHost> stored, Optional<Node> node) {
    boolean isPending() {
      return stored.filter(StoredHost::pending).isPresent();
    }

    /// Its node's ID, also after the node was removed; empty: not known.
    String nodeId() {
      return node.map(Node::id).or(() -> stored.map(StoredHost::nodeId)).orElse("");
    }

    /// Its name in `node ls`, also after the node was removed; empty: not known.
    String nodeName() {
      return node.map(Node::name).or(() -> stored.map(StoredHost::nodeName)).orElse("");
    }

    private boolean isCalled(String word) {
      var entry = listed.entry();
      var name = stored.map(StoredHost::name).orElse(entry.name());
      return !word.isEmpty()
          && List.of(
                  name,
                  nodeName(),
                  nodeId(),
                  entry.address(),
                  entry.advertise(),
                  listed.ssh().address())
              .contains(word);
    }

    /// For people.
    private String text() {
      var entry = listed.entry();
      return ShownNames.withAddress(
          nodeName().isEmpty() ? ShownNames.given(entry) : nodeName(), entry);
    }

    /// Whether its node was a manager and is a worker.
    private boolean isDemoted() {
      return node.filter(one -> one.spec().role() == NodeRole.WORKER)
          .flatMap(one -> stored.filter(host -> host.nodeId().equals(one.id())))
          .filter(host -> host.demoted() || host.role() == NodeRole.MANAGER)
          .isPresent();
    }
  }

  /// @param notes how the hosts differ from the inventory, for people
  record MergedHosts(List<MatchedHost> hosts, List<String> notes) {
    List<HostEntry> entries() {
      return hosts.stream().map(host -> host.listed().entry()).toList();
    }
  }

  /// The hosts that a command acts on.
  ///
  /// @param named a name, address or node ID of a host that counts even if its node was removed;
  ///   empty: none
  /// @param reach how this machine reaches a host that only the swarm lists
  MergedHosts merged(
      List<ListedHost> listed,
      HostSource source,
      String named,
      Function<StoredHost, HostEntry> reach) {
    var hosts = new ArrayList<MatchedHost>();
    var notes = new ArrayList<String>();
    var names = new HashSet<String>();
    var all = matched(listed, source, reach);
    // Stored names are taken first, so that only a new host is ever renamed.
    all.stream()
        .filter(_ -> source != HostSource.FILE)
        .forEach(host -> host.stored().ifPresent(stored -> names.add(stored.name())));
    for (int i = 0; i < all.size(); i++) {
      var host = all.get(i);
      var entry = host.listed().entry();
      boolean isListed = i < listed.size();
      boolean isAskedFor = (isListed && source != HostSource.SAVED) || host.isCalled(named);
      if ((hasLostNode(host) && !isAskedFor)
          || (isListed
              ? isGone(host, source)
              : source == HostSource.FILE && host.node().isEmpty())) {
        if (isListed) {
          notes.add(
              "%s is no longer a host of the swarm and is left out; to add it again: skep bootstrap add USER@HOST"
                  .formatted(host.text()));
        }
        continue;
      }
      var name =
          host.stored()
              .filter(_ -> source != HostSource.FILE)
              .map(StoredHost::name)
              .orElseGet(() -> unique(entry.name(), names));
      var present = present(host, name, isListed && source == HostSource.FILE);
      if (!isListed && !listed.isEmpty()) {
        notes.add(
            "the swarm also has the host %s%s"
                .formatted(
                    host.text(),
                    source == HostSource.FILE
                        ? "; the inventory lacks it, so it is not changed"
                        : ""));
      } else if (isListed
          && present.role() != entry.role()
          && source != HostSource.WORDS
          && host.node().flatMap(node -> node.description().outdatedManager()).isEmpty()) {
        notes.add(
            "%s is a %s now and stays one, although the inventory says %s"
                .formatted(host.text(), word(present.role()), word(entry.role())));
      }
      var seen = host.listed();
      hosts.add(
          new MatchedHost(
              new ListedHost(present, seen.ssh(), seen.nodeId(), seen.hostKey()),
              host.stored(),
              host.node()));
    }
    return new MergedHosts(hosts, notes);
  }

  private static String word(Role role) {
    return role.name().toLowerCase(Locale.ROOT);
  }

  /// Whether somebody took a listed host out of the swarm.
  private boolean isGone(MatchedHost host, HostSource source) {
    return host.stored().isEmpty()
        && host.node().isEmpty()
        && ((source == HostSource.SAVED && !list.hosts().isEmpty())
            || list.removed().stream().anyMatch(ssh -> isAt(host.listed(), ssh)));
  }

  /// Whether `node rm` has removed the host's node, and the host has not joined again. Its record
  /// stays, so that `bootstrap rm` and `bootstrap replace` still find it.
  private boolean hasLostNode(MatchedHost host) {
    return host.node().isEmpty()
        && !host.isPending()
        && !host.nodeId().isEmpty()
        && nodes.stream()
            .noneMatch(node -> host.isCalled(node.name()) || host.isCalled(node.address()));
  }

  /// The entry with the role and labels that count now.
  private static HostEntry present(MatchedHost host, String name, boolean isWish) {
    var entry = host.listed().entry();
    var stored = host.stored().filter(_ -> !isWish);
    var role = stored.map(one -> role(one.role())).orElse(entry.role());
    var labels = new TreeMap<>(stored.map(StoredHost::labels).orElse(entry.labels()));
    if (host.node().isPresent() && !host.isPending()) {
      boolean isPromoted = isWish && role == Role.MANAGER && !host.isDemoted();
      role = isPromoted ? role : role(host.node().get().spec().role());
      if (stored.isPresent()) {
        labels.clear();
      }
      var live = labels(host.node().get());
      live.keySet().removeIf(key -> isWish && entry.labels().containsKey(key));
      labels.putAll(live);
    }
    return entry.with().name(name).role(role).labels(labels).build();
  }

  /// The labels that a successor inherits.
  private static SortedMap<String, String> labels(Node node) {
    var labels = storable(node.spec().labels());
    labels.remove(Node.INVENTORY_NAME);
    labels.remove(Node.ADDRESS_LABEL);
    labels.remove(Node.REBOOT_LABEL);
    labels.remove(Node.REMOVAL_LABEL);
    labels.remove(RebootTurn.EARLIER_LABEL);
    return labels;
  }

  private static SortedMap<String, String> storable(SortedMap<String, String> all) {
    var labels = new TreeMap<>(all);
    labels.entrySet().removeIf(label -> !HostList.isLabel(label.getKey(), label.getValue()));
    return labels;
  }

  static Role role(NodeRole role) {
    return role == NodeRole.MANAGER ? Role.MANAGER : Role.WORKER;
  }

  private static String unique(String name, Set<String> taken) {
    var free = name;
    for (int number = 2; !taken.add(free); number++) {
      free = name + "-" + number;
    }
    return free;
  }

  /// The list with the hosts of an inventory. Hosts that the inventory lacks stay, unless a file
  /// drops one whose node is gone.
  ///
  /// @param begun names of the hosts that a run is about to set up
  /// @param finished names of those that it has set up
  HostList recorded(
      List<ListedHost> listed,
      Inventory.Network network,
      HostSource source,
      Set<String> begun,
      Set<String> finished) {
    var hosts = new ArrayList<StoredHost>();
    var removed = new ArrayList<>(list.removed());
    var names = new HashSet<String>();
    var all = matched(listed, source, HostRoster::entry);
    for (int i = 0; i < all.size(); i++) {
      var host = all.get(i);
      var name = host.listed().entry().name();
      boolean isListed = i < listed.size();
      boolean isBegun = isListed && begun.contains(name);
      boolean isLeftOut =
          isListed
              ? !isBegun && isGone(host, HostSource.WORDS)
              : source == HostSource.FILE && host.node().isEmpty() && !host.isPending();
      boolean isPending = isBegun || (host.isPending() && !(isListed && finished.contains(name)));
      var stored = record(host, unique(name, names), isPending, source == HostSource.FILE);
      if (!isLeftOut && stored.isValid()) {
        hosts.add(stored);
        removed.removeIf(ssh -> isAt(host.listed(), ssh));
      }
    }
    boolean isOwn = list.hosts().isEmpty() || source == HostSource.FILE;
    // In the order of the list, so that two inventories do not keep rewriting it.
    var order = list.hosts().stream().map(StoredHost::name).toList();
    hosts.sort(
        Comparator.comparingInt(
            host -> order.contains(host.name()) ? order.indexOf(host.name()) : order.size()));
    return new HostList(
        list.version(),
        list.updatedAt(),
        isOwn ? network.cidr() : list.cidr(),
        isOwn ? network.raftPort() : list.raftPort(),
        hosts,
        removed);
  }

  private static StoredHost record(
      MatchedHost host, String name, boolean isPending, boolean isWish) {
    var listed = host.listed();
    var entry = listed.entry();
    var node = host.node().filter(_ -> !isPending);
    // One administrator's login or tunnel does not replace the one that the host was added with.
    var kept = host.stored().filter(one -> !isWish && !isPending && one.name().equals(name));
    var hostKey =
        listed.hostKey().isEmpty()
            ? host.stored().map(StoredHost::hostKey).orElse(entry.hostKey())
            : listed.hostKey();
    return new StoredHost(
        name,
        kept.map(StoredHost::ssh).orElse(listed.ssh()),
        hostKey,
        kept.map(StoredHost::advertise).orElse(entry.advertise()),
        host.nodeId(),
        host.nodeName().matches("\\w[\\w.-]{0,252}") ? host.nodeName() : "",
        node.map(one -> one.spec().role())
            .orElse(entry.role() == Role.MANAGER ? NodeRole.MANAGER : NodeRole.WORKER),
        node.map(HostRoster::labels).orElse(storable(entry.labels())),
        isPending,
        !isPending && host.isDemoted());
  }

  /// The list after a host was taken out.
  HostList without(ListedHost gone) {
    var stored = matched(List.of(gone), HostSource.SAVED, HostRoster::entry).getFirst().stored();
    if (stored.isEmpty()) {
      return list;
    }
    var removed = Stream.concat(list.removed().stream(), Stream.of(stored.get().ssh())).toList();
    return list.withHosts(
        list.hosts().stream().filter(host -> !host.equals(stored.get())).toList(),
        removed.subList(Math.max(0, removed.size() - HostList.REMOVED_MAX), removed.size()));
  }

  /// A stored host as the swarm has it, without this machine's settings.
  static HostEntry entry(StoredHost host) {
    var ssh = host.ssh();
    return new HostEntry(
        host.name(),
        ssh.address(),
        role(host.role()),
        new HostEntry.Login(ssh.user(), ssh.port(), "", ssh.jump()),
        host.advertise(),
        "",
        host.labels());
  }

  /// The listed hosts in their order, then those that only the swarm has.
  private List<MatchedHost> matched(
      List<ListedHost> listed, HostSource source, Function<StoredHost, HostEntry> reach) {
    var records =
        pairs(
            listed,
            list.hosts(),
            List.of(
                (host, stored) -> !host.nodeId().isEmpty() && host.nodeId().equals(stored.nodeId()),
                (host, stored) -> isAt(host, stored.ssh()),
                // A file may give a host another address, but not take a working host's record.
                (host, stored) ->
                    source == HostSource.FILE
                        && host.entry().name().equals(stored.name())
                        && list.removed().stream().noneMatch(ssh -> isAt(host, ssh))
                        && nodes.stream().noneMatch(node -> isReady(node, stored.nodeId()))));
    var hosts = new ArrayList<MatchedHost>();
    for (int i = 0; i < listed.size(); i++) {
      hosts.add(new MatchedHost(listed.get(i), records.get(i), Optional.empty()));
    }
    for (var stored : list.hosts()) {
      if (!records.contains(Optional.of(stored))) {
        var host = new ListedHost(reach.apply(stored), stored.ssh(), "", "");
        hosts.add(new MatchedHost(host, Optional.of(stored), Optional.empty()));
      }
    }
    var found =
        pairs(
            hosts,
            nodes,
            List.of(
                (host, node) -> node.id().equals(host.listed().nodeId()),
                (host, node) -> node.id().equals(host.nodeId()),
                (host, node) ->
                    isUnidentified(host)
                        && List.of(host.listed().ssh().address(), host.listed().entry().advertise())
                            .contains(node.address())
                        && !node.address().isEmpty(),
                (host, node) ->
                    isUnidentified(host)
                        && !host.isPending()
                        && node.names().contains(host.listed().entry().name())));
    for (int i = 0; i < hosts.size(); i++) {
      hosts.set(i, new MatchedHost(hosts.get(i).listed(), hosts.get(i).stored(), found.get(i)));
    }
    return hosts;
  }

  private static boolean isUnidentified(MatchedHost host) {
    return host.nodeId().isEmpty() && host.listed().nodeId().isEmpty();
  }

  private static boolean isReady(Node node, String id) {
    return node.id().equals(id) && node.status().state() == NodeState.READY;
  }

  private static boolean isAt(ListedHost host, SshAddress ssh) {
    return (host.ssh().address().equals(ssh.address()) && host.ssh().port() == ssh.port())
        || (host.entry().address().equals(ssh.alias()) && host.entry().login().port() == 0);
  }

  /// For each of `left`, the one of `right` that the first conclusive rule gives it. None is given
  /// twice, and a rule that fits several gives none.
  private static <L, R> List<Optional<R>> pairs(
      List<L> left, List<R> right, List<BiPredicate<L, R>> rules) {
    var free = new ArrayList<>(right);
    var found = new ArrayList<Optional<R>>();
    left.forEach(_ -> found.add(Optional.empty()));
    for (var rule : rules) {
      for (int i = 0; i < left.size(); i++) {
        var one = left.get(i);
        var fitting = free.stream().filter(other -> rule.test(one, other)).toList();
        if (found.get(i).isEmpty() && fitting.size() == 1) {
          found.set(i, Optional.of(fitting.getFirst()));
          free.removeAll(fitting);
        }
      }
    }
    return found;
  }
}
