package skep.bootstrap.run;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.PortScripts;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.bootstrap.inventory.Inventory;
import skep.bootstrap.plan.AddressChoice;
import skep.bootstrap.plan.HostReport;

/// Tests under which addresses the hosts reach each other, for an {@link AddressChoice}.
public final class AddressProber {
  /// By default sshd starts to drop connections when ten are unauthenticated.
  private static final int MAX_SOURCES = 8;

  /// Prints the port of this SSH connection, then type and value of one host key.
  private static final String SSH_IDENTITY =
      """
      for type in ed25519 ecdsa rsa; do
        key=$(cut -d' ' -f2 /etc/ssh/ssh_host_${type}_key.pub) && break
      done
      echo "${SSH_CONNECTION##* } $type $key"
      """;

  private record SshServer(String port, String keyType, String key) {}

  private final Map<String, ? extends RemoteHost> hosts;
  private final List<String> sources;

  private AddressProber(Map<String, ? extends RemoteHost> hosts, List<String> sources) {
    this.hosts = hosts;
    this.sources = sources;
  }

  /// The reports, with the chosen address in the entry of each host that has none yet.
  ///
  /// @param sshNames by host, the name or address that SSH connected to
  public static List<HostReport> addressed(
      Inventory.Network network,
      List<HostReport> reports,
      Map<String, ? extends RemoteHost> hosts,
      Map<String, String> sshNames)
      throws HostException {
    var seen =
        reports.stream()
            .filter(report -> report.facts().isPresent())
            .map(HostReport::name)
            .toList();
    var resolved = new ConcurrentHashMap<String, String>();
    inParallel(
        List.copyOf(sshNames.keySet()),
        name -> resolve(sshNames.getOrDefault(name, "")).ifPresent(ip -> resolved.put(name, ip)));
    var choice = new AddressChoice(network, reports, resolved);
    var chosen = new AddressProber(hosts, seen.stream().limit(MAX_SOURCES).toList()).choose(choice);
    return reports.stream()
        .map(report ->
            report.withEntry(
                report
                    .entry()
                    .withAdvertise(chosen.getOrDefault(report.name(), report.entry().advertise()))))
        .toList();
  }

  /// The IPv4 address of a name or address that SSH connected to.
  static Optional<String> resolve(String name) {
    try {
      return Stream.of(InetAddress.getAllByName(name))
          .filter(Inet4Address.class::isInstance)
          .map(InetAddress::getHostAddress)
          .findFirst();
    } catch (UnknownHostException _) {
      return Optional.empty(); // Perhaps only a jump host knows the name.
    }
  }

  private Map<String, String> choose(AddressChoice choice) throws HostException {
    var candidates = choice.candidates();
    if (candidates.isEmpty()) {
      return choice.fallbacks();
    }
    var reached = new HashSet<>(byRandomPort(candidates));
    if (choice.among(reached).isEmpty()) {
      // Each scan counts against a limit on SSH connections, so none is made without need.
      reached.addAll(byHostKey(choice.privateCandidates()));
    }
    return choice.among(reached).orElseGet(choice::fallbacks);
  }

  /// Candidates at which a temporary listener is reached: these work without any firewall change.
  private Set<AddressChoice.Candidate> byRandomPort(List<AddressChoice.Candidate> candidates)
      throws HostException {
    var listeners = new ConcurrentHashMap<String, HostProber.Listening>();
    try {
      inParallel(
          owners(candidates),
          name ->
              listeners.put(
                  name, HostProber.listen(name, host(name), List.of(0), new TreeMap<>())));
      Function<AddressChoice.Candidate, Integer> port =
          one -> Objects.requireNonNull(listeners.get(one.host())).ports().getOrDefault(0, 0);
      Function<AddressChoice.Candidate, String> target =
          one -> one.address() + ":" + port.apply(one);
      return confirmed(
          candidates.stream().filter(one -> port.apply(one) != 0).toList(),
          some -> PortScripts.connect(some.stream().map(target).toList()),
          (one, line) -> line.equals(target.apply(one) + " ok"));
    } finally {
      listeners.values().forEach(HostProber.Listening::close);
    }
  }

  /// Candidates at which the host's own sshd responds, which a closed firewall still allows. An
  /// open port alone proves nothing: another machine may have the same private address.
  private Set<AddressChoice.Candidate> byHostKey(List<AddressChoice.Candidate> candidates)
      throws HostException {
    var servers = new ConcurrentHashMap<String, SshServer>();
    inParallel(
        owners(candidates),
        name ->
            output(name, Script.asUser(SSH_IDENTITY)).stream()
                .filter(line -> line.matches("\\d{1,5} \\w+ \\S+"))
                .map(line -> line.split(" "))
                .forEach(words -> servers.put(name, new SshServer(words[0], words[1], words[2]))));
    Function<AddressChoice.Candidate, SshServer> server =
        one -> Objects.requireNonNull(servers.get(one.host()));
    return confirmed(
        candidates.stream().filter(one -> servers.containsKey(one.host())).toList(),
        some ->
            Script.asUser(
                some.stream()
                    .map(one -> keyScan(one.address(), server.apply(one)))
                    .collect(Collectors.joining("", "", "wait"))),
        (one, line) -> line.equals(one.address() + " " + server.apply(one).key()));
  }

  private static String keyScan(String address, SshServer server) {
    return "ssh-keyscan -T 3 -p %s -t %s %s | awk '{ print \"%s\", $3 }' &\n"
        .formatted(server.port(), server.keyType(), address, address);
  }

  /// The candidates for which the probe prints a proof on every source but their own host.
  private Set<AddressChoice.Candidate> confirmed(
      List<AddressChoice.Candidate> candidates,
      Function<List<AddressChoice.Candidate>, Script> probe,
      BiPredicate<AddressChoice.Candidate, String> isProof)
      throws HostException {
    Set<AddressChoice.Candidate> confirmed = ConcurrentHashMap.newKeySet();
    confirmed.addAll(candidates);
    inParallel(
        sources,
        source -> {
          var others = candidates.stream().filter(one -> !one.host().equals(source)).toList();
          var lines = output(source, probe.apply(others));
          others.stream()
              .filter(one -> lines.stream().noneMatch(line -> isProof.test(one, line)))
              .forEach(confirmed::remove);
        });
    return confirmed;
  }

  private List<String> output(String name, Script script) {
    try {
      return host(name).run(script).out().lines().toList();
    } catch (HostException _) {
      return List.of(); // The next operation on the host reports the failure.
    }
  }

  private RemoteHost host(String name) {
    return Objects.requireNonNull(hosts.get(name));
  }

  private static List<String> owners(List<AddressChoice.Candidate> candidates) {
    return candidates.stream().map(AddressChoice.Candidate::host).distinct().toList();
  }

  private static void inParallel(List<String> names, Consumer<String> action) throws HostException {
    HostProber.each(
        names.stream()
            .<Callable<Object>>map(name -> Executors.callable(() -> action.accept(name)))
            .toList());
  }
}
