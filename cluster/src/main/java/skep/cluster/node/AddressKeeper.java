package skep.cluster.node;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import skep.cluster.api.SwarmTexts;
import skep.cluster.api.http.JoinClient;
import skep.cluster.node.Membership.Parts;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.address.TlsManagerDialer;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.state.SavedNode;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.protocol.ReaddressRequest;
import skep.text.Failures;

/// Keeps a member's addresses current: follows the host's interfaces and a manager's NAT, applies
/// what the operator sets, and has the leader record a manager's new address. A worker's address
/// needs no record, because it is that of its session.
final class AddressKeeper {
  private static final System.Logger LOG = System.getLogger(AddressKeeper.class.getName());
  private static final Duration PERIOD = Duration.ofSeconds(3);
  private static final Duration RECORD_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration RECORD_POLL = Duration.ofMillis(200);
  private static final int DIAL_SECONDS = 5;

  private final Membership member;
  private final NodeThread thread;
  private final AtomicBoolean isDialling = new AtomicBoolean();
  private volatile String problem = "";

  AddressKeeper(Membership member, NodeThread thread) {
    this.member = member;
    this.thread = thread;
  }

  /// Checks periodically until the node's thread is closed.
  void start() {
    thread.later(
        PERIOD,
        () -> {
          start();
          try {
            problem = member.parts().map(this::followInterfaces).orElse("");
            member.parts().ifPresent(this::checkRecord);
          } catch (UncheckedIOException e) {
            // Listing them fails when a container's interface is removed meanwhile.
            LOG.log(Level.DEBUG, "the host's addresses could not be read", e);
          }
        });
  }

  /// For the operator; empty if the node has the addresses that it needs.
  String problem() {
    return problem;
  }

  /// @return the new {@link #problem}
  private String followInterfaces(Parts parts) {
    var interfaces = Addresses.ofThisHost().interfaces();
    var saved = AddressChange.followed(parts.saved(), interfaces);
    member.readdress(saved);
    return AddressChange.lost(saved, interfaces).stream()
        .filter(address -> saved.isManager() || address.equals(saved.dataPath()))
        .findFirst()
        .map(
            "this host no longer has its address %s: restore it, or set another with `skep swarm readdress`"
                ::formatted)
        .orElse("");
  }

  /// Compares a manager's address with its row in the log. Dials off the node's thread.
  private void checkRecord(Parts parts) {
    var row = row(parts);
    if (row.isEmpty()
        || (isRecorded(parts) && !parts.saved().isBehindNat())
        || !isDialling.compareAndSet(false, true)) {
      return;
    }
    Thread.startVirtualThread(() -> {
      try {
        if (isRecorded(parts)) {
          followNat(parts, row.get());
        } else {
          announce(parts, row.get());
        }
      } finally {
        isDialling.set(false);
      }
    });
  }

  /// A request for a certificate carries the advertised address, and the leader records it.
  private void announce(Parts parts, Node row) {
    row.managerStatus().map(ManagerStatus::addr).ifPresent(member::wasAt);
    try {
      var _ = parts.renewal().issue();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, () -> "the new address is not recorded yet: " + Failures.message(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Moves to the public address that the leader sees, if this manager answers there and not at the
  /// advertised one. The source address alone proves nothing: it may be that of a gateway.
  private void followNat(Parts parts, Node row) {
    var advertised = parts.saved().advertiseAddress();
    var seen = new HostPort(row.status().addr(), advertised.port());
    boolean isKnown =
        seen.equals(advertised)
            || Addresses.isLoopback(seen.host())
            || row.labelledAddresses().contains(seen.host())
            || row.description().addresses().stream()
                .anyMatch(own -> own.startsWith(seen.host() + "/"));
    if (!isKnown && answersAt(parts, row, seen) && !answersAt(parts, row, advertised)) {
      thread.later(() ->
          member
              .parts()
              .map(Parts::saved)
              .filter(saved -> saved.advertiseAddress().equals(advertised))
              .ifPresent(saved -> member.readdress(saved.at(saved.listenAddress(), seen))));
    }
  }

  /// Applies the operator's addresses. On the node's thread.
  ///
  /// @throws ControlException when an address is wrong, and then nothing has changed; or when no
  ///   leader records it in time
  void readdress(ReaddressRequest request) throws InterruptedException {
    var parts =
        member
            .parts()
            .orElseThrow(() ->
                new ControlException(
                    Kind.NOT_IN_SWARM,
                    member.condition().error().isEmpty()
                        ? SwarmTexts.NOT_PART
                        : member.condition().error()));
    var host = Addresses.ofThisHost();
    var saved =
        request.advertiseAddr().isEmpty() ? parts.saved() : advertising(parts, host, request);
    if (!request.dataPathAddr().isEmpty()) {
      saved = saved.withDataPath(host.dataPath(request.dataPathAddr()));
    }
    var managers = new LinkedHashSet<String>();
    request.managers().forEach(given -> managers.add(checkedManager(parts, given)));
    managers.addAll(saved.managers());
    member.readdress(
        AddressChange.followed(saved.withManagers(List.copyOf(managers)), host.interfaces()));
    if (saved.isManager() && !request.advertiseAddr().isEmpty()) {
      awaitRecord();
    }
    problem = member.parts().map(this::followInterfaces).orElse("");
  }

  private static SavedNode advertising(Parts parts, Addresses host, ReaddressRequest request) {
    var saved = parts.saved();
    var advertise = host.advertise(request.advertiseAddr(), saved.advertiseAddress());
    var listen = saved.listenAddress();
    boolean isListening =
        advertise.port() == listen.port()
            && (host.interfaces().containsKey(advertise.host())
                || Addresses.isLoopback(advertise.host()));
    if (!isListening
        && !request.isForced()
        && row(parts).filter(row -> !answersAt(parts, row, advertise)).isPresent()) {
      throw new ControlException(
          Kind.INVALID,
          "this manager does not answer at " + advertise,
          "check the address; add --force if it belongs to a NAT that only other hosts can pass");
    }
    return saved.at(isListening && !listen.isAny() ? advertise : listen, advertise);
  }

  private static String checkedManager(Parts parts, String given) {
    try (var client = new JoinClient(parts.tls().mutual(Set.of(NodeRole.MANAGER)))) {
      var address = HostPort.parse(given, Addresses.SWARM_PORT).toString();
      if (!succeeds(client.standing(address, parts.identity().nodeId()))) {
        throw new ControlException(
            Kind.INVALID,
            "no manager of this swarm answers at " + address,
            "`skep swarm status` on a manager shows its address");
      }
      return address;
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, given + ": " + e.getMessage());
    }
  }

  private void awaitRecord() throws InterruptedException {
    long deadline = System.nanoTime() + RECORD_TIMEOUT.toNanos();
    while (member.parts().filter(AddressKeeper::isRecorded).isEmpty()) {
      if (System.nanoTime() - deadline > 0) {
        throw new ControlException(
            Kind.NOT_IN_SWARM,
            "the address is saved, but no leader has recorded it yet; this manager keeps trying",
            "it needs a majority of managers: see `skep swarm status`");
      }
      member.parts().ifPresent(this::checkRecord);
      Thread.sleep(RECORD_POLL);
    }
  }

  /// This node in its own log; empty unless it is a manager.
  private static Optional<Node> row(Parts parts) {
    return parts
        .manager()
        .filter(manager -> !manager.isReadOnly())
        .flatMap(manager -> manager.state().node(parts.identity().nodeId()))
        .filter(node -> node.managerStatus().isPresent());
  }

  private static boolean isRecorded(Parts parts) {
    return row(parts)
        .flatMap(Node::managerStatus)
        .filter(status -> status.addr().equals(parts.saved().advertise()))
        .isPresent();
  }

  private static boolean answersAt(Parts parts, Node row, HostPort address) {
    var there =
        row.withManagerStatus(Optional.of(SwarmAdmission.managerStatus(parts.raftId(), address)));
    return succeeds(new TlsManagerDialer(parts.tls()).dial(there));
  }

  private static boolean succeeds(CompletableFuture<?> call) {
    return call.orTimeout(DIAL_SECONDS, TimeUnit.SECONDS)
        .handle((_, failure) -> failure == null)
        .join();
  }
}
