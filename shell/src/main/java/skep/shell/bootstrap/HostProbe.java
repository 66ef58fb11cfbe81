package skep.shell.bootstrap;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.HostFacts;
import skep.bootstrap.host.HostFacts.Sudo;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.HostEntry;
import skep.bootstrap.inventory.HostEntry.Login;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.inventory.Inventory.SudoMode;
import skep.bootstrap.plan.Deletions;
import skep.bootstrap.plan.HostReport;
import skep.bootstrap.plan.Preflight.PortTry;
import skep.bootstrap.run.AddressProber;
import skep.bootstrap.run.HostProber;
import skep.bootstrap.ssh.SshConnector;
import skep.bootstrap.ssh.SshHost;
import skep.bootstrap.ssh.SshTarget;
import skep.model.HostList.SshAddress;
import skep.shell.context.AskedSecrets;
import skep.text.Failures;

/// Logs in to the hosts of an inventory and inspects them. A host whose key is new is inspected as
/// the login user, without any secret, until {@link #trustNew}.
final class HostProbe implements AutoCloseable, OwnLogins.SshResolver {
  private Inventory inventory;
  private final SshConnector connector;
  private final AskedSecrets secrets;
  private final SwarmOverSsh door;
  private final HostProber probing = new HostProber(InstantSource.system());
  private final Map<String, SshHost> hosts = new ConcurrentHashMap<>();

  /// Fingerprints that the swarm has stored, by host name.
  private final Map<String, String> expectedKeys = new ConcurrentHashMap<>();

  private final Map<List<Object>, SshAddress> resolved = new HashMap<>();
  private boolean isNewTrusted;

  HostProbe(Inventory inventory, SshConnector connector, AskedSecrets secrets, SwarmOverSsh door) {
    this.inventory = inventory;
    this.connector = connector;
    this.secrets = secrets;
    this.door = door;
  }

  /// The hosts that are logged in to.
  Map<String, RemoteHost> hosts() {
    return Map.copyOf(hosts);
  }

  SshHost host(String name) {
    return Optional.ofNullable(hosts.get(name)).orElseThrow();
  }

  /// Closes the connection to a host, which may be dead without a sign.
  void disconnect(String name) {
    Optional.ofNullable(hosts.remove(name)).ifPresent(SshHost::close);
  }

  /// Logs in again if the connection has ended.
  SshHost connected(String name) throws HostException {
    if (hosts.containsKey(name) && !host(name).isConnected()) {
      disconnect(name);
    }
    return connected(
        inventory.hosts().stream()
            .filter(host -> host.name().equals(name))
            .findAny()
            .orElseThrow());
  }

  /// All hosts, in the inventory's order.
  List<HostReport> inspect() throws HostException {
    return HostProber.each(
        inventory.hosts().stream()
            .<Callable<HostReport>>map(entry -> () -> inspect(entry))
            .toList());
  }

  /// Continues with another inventory, and inspects the hosts that are new in it or have another
  /// login.
  List<HostReport> use(Inventory other, List<HostReport> sights) throws HostException {
    var before = new HashMap<>(hosts);
    var reports = new ArrayList<Callable<HostReport>>();
    hosts.clear();
    for (var entry : other.hosts()) {
      var sight =
          inventory
              .find(entry)
              .filter(old -> isSameAccount(inventory.login(old), other.login(entry)))
              .flatMap(
                  old -> sights.stream().filter(one -> one.name().equals(old.name())).findAny())
              .filter(one -> !one.key().equals("NEW") || !expectedKeys.containsKey(entry.name()));
      sight.map(one -> before.remove(one.name())).ifPresent(host -> hosts.put(entry.name(), host));
      reports.add(() -> sight.map(one -> one.withEntry(entry)).orElseGet(() -> inspect(entry)));
    }
    before.values().forEach(SshHost::close);
    inventory = other;
    return HostProber.each(reports);
  }

  private static boolean isSameAccount(Login one, Login other) {
    return one.user().equals(other.user()) && one.identity().equals(other.identity());
  }

  /// @param fingerprint required of the host unless `known_hosts` has a key of it; empty: none
  void expectKey(String name, String fingerprint) {
    expectedKeys.compute(name, (_, _) -> fingerprint.isEmpty() ? null : fingerprint);
  }

  /// Whether the host is logged in to, and its keys are known or confirmed.
  boolean isTrusted(String name) {
    return hosts.containsKey(name) && (isNewTrusted || host(name).newKeys().isEmpty());
  }

  @Override
  public SshAddress resolve(String word, Login login) {
    return resolved.computeIfAbsent(List.of(word, login), _ -> configured(connector, word, login));
  }

  static SshAddress configured(SshConnector connector, String word, Login login) {
    try {
      var route = connector.route(word, login);
      var host = route.getLast();
      var jumps = route.subList(0, route.size() - 1).stream().map(HostProbe::jump).toList();
      var alias = word.equals(host.address()) ? "" : word;
      return new SshAddress(
          alias, host.address(), host.port(), host.user(), String.join(",", jumps));
    } catch (IOException _) {
      // Logging in reports it.
      return new SshAddress("", word, login.port(), login.user(), login.jump());
    }
  }

  private static String jump(SshTarget hop) {
    var address = hop.address().contains(":") ? "[" + hop.address() + "]" : hop.address();
    return hop.user() + "@" + address + ":" + hop.port();
  }

  private HostReport inspect(HostEntry entry) {
    try {
      var host = connected(entry);
      var sight =
          new HostReport(
              entry,
              host.connectMillis(),
              host.keyStanding(),
              host.newKeys(),
              Optional.empty(),
              Optional.empty());
      return inspect(sight, host);
    } catch (HostException e) {
      return HostReport.unseen(entry, e);
    }
  }

  private SshHost connected(HostEntry entry) throws HostException {
    var known = Optional.ofNullable(hosts.get(entry.name()));
    if (known.isPresent()) {
      return known.get();
    }
    var expected = expectedKey(entry);
    var host =
        expected.isPresent()
            ? connectExpecting(entry, expected.get())
            : connect(entry, entry.hostKey());
    hosts.put(entry.name(), host);
    return host;
  }

  private SshHost connect(HostEntry entry, String pin) throws HostException {
    return connector.connect(
        entry.address(), inventory.login(entry), new SshTarget.Trust(inventory.hostKeys(), pin));
  }

  /// The operator's own pins, known keys and stricter policies come first.
  private Optional<String> expectedKey(HostEntry entry) {
    var key = Optional.ofNullable(expectedKeys.get(entry.name()));
    try {
      return key.isEmpty()
              || !entry.hostKey().isEmpty()
              || !connector.acceptsNewKey(
                  entry.address(), inventory.login(entry), inventory.hostKeys())
          ? Optional.empty()
          : key;
    } catch (IOException _) {
      return key;
    }
  }

  private SshHost connectExpecting(HostEntry entry, String fingerprint) throws HostException {
    SshHost host;
    try {
      host = connect(entry, fingerprint);
    } catch (HostException e) {
      if (e.reason() != Reason.KEY_CHANGED) {
        throw e;
      }
      throw new HostException(
          e.reason(),
          e.text(),
          "the swarm has stored another key, so someone may be intercepting the connection. If the"
              + " host was reinstalled: skep bootstrap replace %s USER@HOST%s. If only its key changed:"
                  .formatted(entry.address(), Deletions.NODE)
              + " confirm it with ssh");
    }
    try {
      if (host.newKeys().isEmpty()) {
        host.storeKeys(); // a context refuses hosts that known_hosts lacks
      }
    } catch (IOException _) {
      // The swarm has it for the next run.
    }
    return host;
  }

  private HostReport inspect(HostReport sight, SshHost host) {
    try {
      var facts = probing.facts(host, false);
      boolean isTrusted = host.newKeys().isEmpty() || isNewTrusted;
      if (!facts.isComplete() && isTrusted && mayBecomeRoot(facts)) {
        var login = facts.login();
        facts = withLogin(probing.facts(host, true), login);
      }
      boolean isAsked = facts.skep().file("socket").equals("yes");
      if (isAsked && (isTrusted || facts.isComplete())) {
        facts = withMembership(facts, host);
      }
      boolean isManager = facts.skep().membership().filter(SwarmMembership::isManager).isPresent();
      return sight
          .withFacts(Optional.of(facts))
          .withNodes(isManager ? nodes(host) : List.of())
          .withEncryption(isManager ? door.encryption(host) : Optional.empty());
    } catch (HostException e) {
      return sight.withTrouble(Optional.of(HostReport.Trouble.of(e)));
    }
  }

  private List<HostReport.ListedNode> nodes(SshHost manager) {
    try {
      return door.versions(manager);
    } catch (HostException _) {
      return List.of(); // Another manager may list them, and each host tells its own version.
    }
  }

  private HostFacts withMembership(HostFacts facts, SshHost host) throws HostException {
    try {
      return facts.withMembership(door.membership(host));
    } catch (HostException e) {
      if (e.reason() == Reason.UNREACHABLE && !facts.skep().isRunning()) {
        return facts; // a socket that a killed daemon has left
      }
      throw e;
    }
  }

  private boolean mayBecomeRoot(HostFacts facts) {
    return switch (facts.login().sudo()) {
      case PASSWORDLESS -> inventory.sudo() != SudoMode.NONE;
      case PASSWORD -> inventory.sudo() == SudoMode.ASK && secrets.canAnswer();
      case IS_ROOT, NONE -> false;
    };
  }

  /// Root's own login would hide how root was become.
  private static HostFacts withLogin(HostFacts facts, HostFacts.Login login) {
    return facts.withIsComplete(true).withLogin(login);
  }

  /// The reports, with an address chosen for each new host.
  List<HostReport> addressed(List<HostReport> reports) throws HostException {
    var asListed =
        reports.stream()
            .map(report -> report.withEntry(inventory.find(report.entry()).orElseThrow()))
            .toList();
    return AddressProber.addressed(inventory.network(), asListed, hosts(), sshNames());
  }

  List<PortTry> ports(List<HostReport> sights) throws HostException {
    return probing.ports(inventory, sights, hosts(), sshNames());
  }

  private Map<String, String> sshNames() {
    var names = new LinkedHashMap<String, String>();
    hosts.forEach((name, host) -> names.put(name, host.target().address()));
    return names;
  }

  /// The operator has accepted the new keys: they are stored, and secrets may be sent.
  void trustNew() throws HostException {
    isNewTrusted = true;
    connector.trustNew();
    storeKeys();
  }

  /// Only after {@link #trustNew}: from then on, every connected host has a confirmed key.
  void storeKeys() throws HostException {
    for (var host : hosts.values()) {
      try {
        host.storeKeys();
      } catch (IOException e) {
        throw new HostException(
            Reason.FAILED,
            "cannot store a host's key: " + Failures.message(e),
            "see ~/.ssh/known_hosts");
      }
    }
  }

  boolean isNewTrusted() {
    return isNewTrusted;
  }

  /// Inspects again the hosts whose reports are incomplete.
  List<HostReport> completed(List<HostReport> sights) throws HostException {
    return again(sights, sight -> !isComplete(sight));
  }

  /// Inspects some of the hosts again.
  List<HostReport> again(List<HostReport> sights, Predicate<HostReport> isStale)
      throws HostException {
    return HostProber.each(
        sights.stream()
            .<Callable<HostReport>>map(it -> () -> isStale.test(it) ? inspect(it.entry()) : it)
            .toList());
  }

  private static boolean isComplete(HostReport sight) {
    return sight.trouble().isEmpty()
        && sight
            .facts()
            .filter(facts -> facts.isComplete() || facts.login().sudo() == Sudo.NONE)
            .isPresent();
  }

  /// `host fingerprint` of all new keys, each once.
  static List<String> newKeys(List<HostReport> sights) {
    var keys = new LinkedHashMap<String, String>();
    sights.forEach(sight -> sight.newKeys().forEach(key -> keys.put(key, key)));
    return new ArrayList<>(keys.values());
  }

  @Override
  public void close() {
    hosts.values().forEach(SshHost::close);
    connector.close();
  }
}
