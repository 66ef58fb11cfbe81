package skep.core.requests;

import static skep.core.requests.ControlHandler.inSequence;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.core.history.OldSideWrites;
import skep.core.requests.ControlException.Kind;
import skep.core.store.Draft;
import skep.model.Cluster;
import skep.model.ClusterSpec;
import skep.model.KeptWrites;
import skep.model.Limits;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.TunnelUse;
import skep.model.Webhook;
import skep.model.Webhook.Notice;
import skep.spec.MetricsAddress;

/// Carries out requests about the cluster's settings and its nodes.
final class ClusterRequests {
  private final Draft draft;
  private final Instant now;
  private final Supplier<String> ids;
  private final ControlHandler handler;

  /// @param handler of the same draft
  ClusterRequests(Draft draft, Instant now, Supplier<String> ids, ControlHandler handler) {
    this.draft = draft;
    this.now = now;
    this.ids = ids;
    this.handler = handler;
  }

  String init(ControlRequest.InitCluster init) {
    if (draft.state().cluster().isPresent()) {
      throw new ControlException(Kind.EXISTS, "this swarm is initialised already");
    }
    draft.put(init.cluster());
    draft.put(init.rootKey());
    draft.put(init.firstManager());
    return init.cluster().id();
  }

  String updateCluster(ControlRequest.UpdateCluster update) {
    var cluster = update.pool().map(handler.cluster()::withPool).orElseGet(handler::cluster);
    inSequence(update.version(), cluster.version());
    ServiceSpecCheck.size("swarm", update.spec(), Limits.SPEC_BYTES_MAX);
    update.spec().metricsAddress().ifPresent(this::checkMetricsAddress);
    var updated = new ClusterTrust(draft, now).updated(cluster, update.spec(), update.secrets());
    draft.put(updated.withTunnelUse(tunnelUse(cluster.tunnelUse(), update.spec())));
    update.secrets().webhook().ifPresent(url -> setWebhook(cluster, url));
    return cluster.id();
  }

  /// The first notice shows that notices arrive.
  private void setWebhook(Cluster cluster, String url) {
    if (url.isEmpty()) {
      draft.remove(Webhook.KIND, Webhook.ID);
      return;
    }
    var first =
        new Notice(
            "this address gets the notices of a skep swarm from now on",
            ids.get(),
            now,
            cluster.id(),
            Webhook.SET_EVENT,
            "swarm",
            cluster.id(),
            cluster.name());
    draft.put(Webhook.of(url, now, draft.nextVersion().index()).withMore(List.of(first)));
  }

  /// A request only lowers the use of the tunnel, and `TunnelSwitch` raises it. The tunnel itself
  /// stays for the connections that are open.
  private TunnelUse tunnelUse(TunnelUse before, ClusterSpec spec) {
    var wanted = spec.wantedTunnelUse();
    if (wanted.includes(before)) {
      return before;
    }
    return wanted == TunnelUse.NONE && draft.state().hasSeveralHosts() ? TunnelUse.IDLE : wanted;
  }

  private void checkMetricsAddress(String text) {
    int port;
    try {
      port = MetricsAddress.parse(text).port();
    } catch (IllegalArgumentException e) {
      throw ControlException.invalid("metrics address " + e.getMessage());
    }
    for (var service : draft.state().services().values()) {
      if (service.ports().stream()
          .anyMatch(own -> own.publishedPort() == port && own.protocol().equals("tcp"))) {
        throw ControlException.invalid(
            "port %d is published by service '%s': take another one for metrics"
                .formatted(port, service.name()));
      }
    }
  }

  String addNode(Node node) {
    handler.cluster();
    if (node.isManagerOrToBe()) {
      handler.roles().mayBecomeManager(node);
    }
    draft.put(node);
    return node.id();
  }

  String updateNode(String name, long version, NodeSpec spec, boolean force) {
    var node = Lookup.node(draft.state(), name);
    inSequence(version, node.version());
    ServiceSpecCheck.size("node", spec, Limits.SPEC_BYTES_MAX);
    checkAddresses(spec);
    if (node.spec().role() == NodeRole.MANAGER && spec.role() == NodeRole.WORKER) {
      handler.roles().mayDemote(node);
    }
    if (node.spec().role() == NodeRole.WORKER && spec.role() == NodeRole.MANAGER) {
      handler.roles().mayBecomeManager(node);
    }
    VolumeGuards.checkNode(draft.state(), node.withSpec(spec));
    if (!force) {
      LastNodeGuard.check(draft.state(), node, node.withSpec(spec));
    }
    var labels = new TreeMap<>(spec.labels());
    if (spec.availability() != Availability.DRAIN) {
      labels.remove(Node.REMOVAL_LABEL);
    }
    // An activation, also of an active node, says that the operator has repaired the node.
    boolean isActivation =
        spec.availability() == Availability.ACTIVE
            && spec.equals(node.spec().withAvailability(Availability.ACTIVE));
    var updated = isActivation ? node.withFaults(Optional.empty()) : node;
    draft.put(updated.withSpec(spec.withLabels(labels)).withUpdatedAt(now));
    return node.id();
  }

  private static void checkAddresses(NodeSpec spec) {
    var label = spec.labels().getOrDefault(Node.ADDRESS_LABEL, "");
    for (var address : label.isEmpty() ? List.<String>of() : List.of(label.split(",", -1))) {
      try {
        var _ = InetAddress.ofLiteral(address.strip());
      } catch (IllegalArgumentException notAnAddress) {
        throw new ControlException(
            Kind.INVALID,
            "label %s=%s: '%s' is not an IP address (several: separated by commas)"
                .formatted(Node.ADDRESS_LABEL, label, address.strip()));
      }
    }
  }

  String awaitNode(String name, Duration timeout) {
    var node = Lookup.node(draft.state(), name);
    if (timeout.isNegative() || timeout.compareTo(NodeStatus.LONGEST_AWAITED) > 0) {
      throw new ControlException(
          Kind.INVALID,
          "a restart is waited for 0 to %d s".formatted(NodeStatus.LONGEST_AWAITED.toSeconds()));
    }
    // An upgrade allows the node more time than its daemon asks for at shutdown.
    var until = now.plus(timeout);
    var latest =
        node.status()
            .awaitedUntil()
            .filter(known -> node.status().isAwaited(now) && known.isAfter(until))
            .orElse(until);
    draft.put(
        node.withStatus(node.status().withAwaitedUntil(Optional.of(latest))).withUpdatedAt(now));
    return node.id();
  }

  String noteWrites(KeptWrites held) {
    if (draft.state().all(KeptWrites.KIND).size() < OldSideWrites.HOSTS_MAX) {
      OldSideWrites.lacked(draft.state(), held).ifPresent(draft::put);
    }
    return held.id();
  }

  String forgetWrites(String node) {
    var kept =
        draft.state().all(KeptWrites.KIND).values().stream()
            .filter(each -> each.id().equals(node) || each.name().equals(node))
            .findFirst()
            .orElseThrow(() ->
                new ControlException(Kind.NOT_FOUND, "no writes are known to be left on " + node)
                    .withHint("see `skep doctor`"));
    draft.remove(KeptWrites.KIND, kept.id());
    return kept.id();
  }

  String removeNode(String name, boolean force) {
    var node = Lookup.nodeToRemove(draft.state(), name);
    handler.roles().mayRemove(node);
    if (node.status().state() != NodeState.DOWN && !force) {
      throw ControlException.rpc(
              Kind.PRECONDITION, "node %s is not down and can't be removed".formatted(node.id()))
          .withHint(
              "run `skep swarm leave` on %1$s first, or `skep node rm --force %1$s`"
                  .formatted(node.name()));
    }
    if (!force) {
      VolumeGuards.checkRemoval(draft.state(), node);
    }
    draft.remove(Node.KIND, node.id());
    new ClusterTrust(draft, now).shutOut(node.id());
    return node.id();
  }
}
