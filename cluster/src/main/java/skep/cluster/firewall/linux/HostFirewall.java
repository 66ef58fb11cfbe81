package skep.cluster.firewall.linux;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import skep.core.firewall.FirewallState;
import skep.core.firewall.Needs;
import skep.core.firewall.PortRange;
import skep.core.firewall.Ruleset;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Node;
import skep.text.Failures;

/// Reads the host's firewall every few seconds and, with the operator's consent, makes skep's rules
/// in it match what the node needs. It has a thread of its own, since a change takes seconds. The
/// rules stay when the daemon ends. Thread-safe; only {@link #close} blocks.
public final class HostFirewall implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(HostFirewall.class.getName());
  private static final Duration PERIOD = Duration.ofSeconds(4);
  private static final Duration PERIOD_AFTER_ERROR = Duration.ofSeconds(15);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(15);

  private final FirewallHost host;
  private final Semaphore wakeUps = new Semaphore(0);
  private final Thread thread = Thread.ofVirtual().name("skep-firewall").unstarted(this::watch);

  private volatile FirewallState state;
  private volatile Optional<Member> member = Optional.empty();
  private volatile Optional<Published> published = Optional.empty();
  private volatile List<String> nodes = List.of();
  private volatile Runnable onChange = () -> {};
  private volatile boolean hasLeft;
  private volatile boolean isClosed;

  /// The private ports for which skep has had a rule. They are remembered, so that the rule returns
  /// after a fault of the port. Only the firewall's thread uses this set.
  private final Set<PublishedPort> keptOpen = new TreeSet<>();

  private record Published(List<PublishedPort> ports, List<PublishedPort> privatePorts) {}

  private record Member(int swarmPort, int raftPort, BooleanSupplier isManager) {}

  HostFirewall(FirewallHost host) {
    this.host = host;
    this.state = host.mayFilter() ? FirewallState.UNREAD : FirewallState.NONE;
  }

  /// @param onFailure called when a bug has ended the thread
  public static HostFirewall start(Consumer<Throwable> onFailure) {
    var firewall = new HostFirewall(new LinuxFirewallHost());
    firewall.thread.setUncaughtExceptionHandler((_, bug) -> onFailure.accept(bug));
    firewall.thread.start();
    return firewall;
  }

  public FirewallState state() {
    return state;
  }

  /// Sets what runs, on the firewall's thread, after the [#state] has changed.
  public void onChange(Runnable listener) {
    onChange = listener;
  }

  /// Sets the ports on which this node listens whenever it is a manager.
  public void managerPorts(int swarmPort, int raftPort, BooleanSupplier isManager) {
    member = Optional.of(new Member(swarmPort, raftPort, isManager));
    wakeUps.release();
  }

  /// Sets the ports of the ingress that are to be open.
  ///
  /// @param privatePorts the ports that are open only if skep has opened them before
  public void publish(List<PublishedPort> ports, List<PublishedPort> privatePorts) {
    var next = Optional.of(new Published(List.copyOf(ports), List.copyOf(privatePorts)));
    if (!published.equals(next)) {
      published = next;
      wakeUps.release();
    }
  }

  /// @param addresses of all nodes; empty while they are not known, which changes nothing
  public void nodes(Collection<String> addresses) {
    var outsideTunnels = addresses.stream().filter(each -> !Node.isTunnelAddress(each)).toList();
    if (!outsideTunnels.isEmpty() && !outsideTunnels.equals(nodes)) {
      nodes = outsideTunnels;
      wakeUps.release();
    }
  }

  /// Deletes all of skep's rules: the node has left its swarm.
  public void leave() {
    hasLeft = true;
    wakeUps.release();
  }

  private void watch() {
    try {
      while (!isClosed) {
        reconcile();
        var period = state.error().isEmpty() ? PERIOD : PERIOD_AFTER_ERROR;
        if (wakeUps.tryAcquire(period.toMillis(), TimeUnit.MILLISECONDS)) {
          wakeUps.drainPermits();
        }
      }
      if (hasLeft) {
        reconcile();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  void reconcile() {
    // A daemon that has just started must not delete rules before it has its tables.
    boolean isInformed =
        hasLeft || (member.isPresent() && published.isPresent() && !nodes.isEmpty());
    boolean isManaged = host.isManaged();
    var wanted = published.orElse(new Published(List.of(), List.of()));
    var ports = wanted.ports();
    var rules = state.rules();
    var error = "";
    try {
      rules = host.read();
      ports = rules.map(active -> toOpen(wanted, active)).orElse(ports);
      if (isManaged && rules.isPresent() && change(rules.get(), needs(ports), isInformed)) {
        rules = host.read();
      }
    } catch (IOException e) {
      error = Failures.message(e);
      if (!error.equals(state.error())) {
        LOG.log(Level.WARNING, "firewall: " + error);
      }
    }
    var before = state;
    boolean isFiltering = rules.isPresent() || !error.isEmpty();
    state =
        isFiltering ? new FirewallState(true, rules, isManaged, ports, error) : FirewallState.NONE;
    if (!state.equals(before)) {
      onChange.run();
    }
    if (isManaged && (isInformed || !error.isEmpty())) {
      host.report(error.isEmpty() ? "ok" : error);
    }
  }

  /// Returns the wanted ports, without the private ones that skep has not opened before.
  private List<PublishedPort> toOpen(Published wanted, Ruleset rules) {
    keptOpen.retainAll(wanted.privatePorts());
    wanted.privatePorts().stream().filter(rules::isOpenedBySkep).forEach(keptOpen::add);
    return wanted.ports().stream()
        .filter(port -> keptOpen.contains(port) || !wanted.privatePorts().contains(port))
        .toList();
  }

  /// Returns whether any command was run.
  private boolean change(Ruleset rules, Needs needs, boolean mayRemove) throws IOException {
    var wanted = needs.openings(rules);
    var commands = new ArrayList<>(rules.additions(wanted));
    if (mayRemove) {
      commands.addAll(rules.removals(wanted));
    }
    for (var command : commands) {
      if (isClosed && !hasLeft) {
        return false;
      }
      host.run(command);
    }
    return !commands.isEmpty();
  }

  private Needs needs(List<PublishedPort> ports) throws IOException {
    if (hasLeft) {
      return new Needs(List.of(), List.of(), List.of());
    }
    var forAnyone = new ArrayList<>(ports);
    var forNodes = new ArrayList<PortRange>();
    member.ifPresent(self -> {
      if (self.isManager().getAsBoolean()) {
        forAnyone.addFirst(PublishedPort.tcp(self.swarmPort()));
      }
      // On workers too, so that a promotion does not wait for the firewall.
      forNodes.add(new PortRange("tcp", self.swarmPort(), self.swarmPort()));
      forNodes.add(new PortRange("tcp", self.raftPort(), self.raftPort()));
      forNodes.addAll(host.dataPorts());
    });
    return new Needs(forAnyone, forNodes, host.others(nodes));
  }

  /// Waits for a change that is under way: systemd would kill it with the daemon.
  @Override
  public void close() {
    isClosed = true;
    wakeUps.release();
    try {
      if (host.isManaged() && thread.isAlive() && !thread.join(CLOSE_TIMEOUT)) {
        LOG.log(Level.WARNING, "firewall: the last change has not finished");
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
