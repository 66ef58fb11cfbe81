package skep.shell.bootstrap;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.inventory.Inventory.Role;
import skep.bootstrap.inventory.PoolSettings;
import skep.bootstrap.plan.BootstrapPlan;
import skep.bootstrap.plan.Work;
import skep.bootstrap.run.SwarmAdmin;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.UnreachableException;
import skep.common.VersionConflicts;
import skep.shell.context.RemoteDaemon.ApiOverSsh;
import skep.text.JsonText;
import skep.text.Value;

/// The swarm of hosts that are reached over SSH, through their daemons' API. Tokens go from one
/// daemon to the other through it and are seen nowhere else.
final class SwarmOverSsh implements SwarmAdmin {
  /// A join has several steps of up to 20 s each, and a slow host needs that long.
  private static final Duration MEMBERSHIP_TIMEOUT = Duration.ofMinutes(2);

  /// On a slow host, a daemon that has just started needs long for its first responses.
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(45);

  /// For tasks to move and roles to change.
  private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(2);

  private static final Duration POLL = Duration.ofMillis(250);

  private static ApiClient api(RemoteHost host) {
    return ApiOverSsh.client("its socket", host);
  }

  @Override
  public SwarmMembership membership(RemoteHost host) throws HostException {
    var info = get(host, ApiPath.of("info"));
    var version = get(host, ApiPath.of("version"));
    var node = info.at("Swarm.NodeID").text();
    var labels = new TreeMap<String, String>();
    if (!node.isEmpty() && info.at("Swarm.LocalNodeState").text().equals("active")) {
      try {
        labels.putAll(texts(get(host, ApiPath.of("nodes", node)).at("Spec.Labels")));
      } catch (HostException _) {
        // without a quorum they are not known; then nothing is done either
      }
    }
    var state = info.at("Swarm.LocalNodeState").text();
    return new SwarmMembership(
        state.isEmpty() ? "inactive" : state,
        node,
        info.at("Swarm.Cluster.ID").text(),
        info.at("Swarm.ControlAvailable").isTrue(),
        version.at("Version").text(),
        info.at("Swarm.Error").text(),
        labels,
        info.at("Swarm.NodeAddr").text(),
        new PoolSettings(
            info.at("Swarm.Cluster.DefaultAddrPool").items().stream().map(Value::text).toList(),
            number(info, "Swarm.Cluster.SubnetSize")));
  }

  private static SortedMap<String, String> texts(Value value) {
    var texts = new TreeMap<String, String>();
    value.fields().forEach((name, each) -> texts.put(name, each.text()));
    return texts;
  }

  @Override
  public void found(RemoteHost host, Work.Found work) throws HostException {
    var request =
        Value.noFields()
            .with("ListenAddr", work.listen() + ":" + work.port())
            .with("AdvertiseAddr", work.advertise() + ":" + work.port())
            .withFilled("DefaultAddrPool", Value.ofTexts(work.pool().ranges()))
            .withFilled("SubnetSize", Value.of(work.pool().maskLength()))
            .with("Spec", Value.noFields().with("Name", "default"));
    post(host, ApiPath.of("swarm", "init"), JsonText.write(request));
  }

  @Override
  public void join(RemoteHost host, Work.Join work, RemoteHost manager, String address)
      throws HostException {
    var role = work.role() == Role.MANAGER ? "Manager" : "Worker";
    var token = get(manager, ApiPath.of("swarm")).at("JoinTokens." + role).text();
    var request =
        Value.noFields()
            .with("ListenAddr", "0.0.0.0:" + work.port())
            .with("AdvertiseAddr", work.advertise() + ":" + work.port())
            .with("RemoteAddrs", Value.ofTexts(List.of(address)))
            .with("JoinToken", token);
    post(host, ApiPath.of("swarm", "join"), JsonText.write(request));
  }

  @Override
  public void promote(RemoteHost manager, String node) throws HostException {
    update(manager, node, spec -> spec.with("Role", "manager"));
  }

  @Override
  public void label(RemoteHost manager, String node, Work.Label work) throws HostException {
    update(
        manager,
        node,
        spec -> {
          var labels = new TreeMap<>(spec.get("Labels").fields());
          work.labels().forEach((name, text) -> labels.put(name, Value.of(text)));
          return spec.with("Labels", new Value.Fields(labels));
        });
  }

  /// A node changes by itself, most of all just after it has joined: then the edit is made again.
  private static void update(RemoteHost manager, String node, UnaryOperator<Value> edit)
      throws HostException {
    answer(
        () ->
            VersionConflicts.retried(
                () -> {
                  var now = JsonText.read(read(manager, ApiPath.of("nodes", node)));
                  var path =
                      ApiPath.of("nodes", node, "update")
                          .with("version", now.at("Version.Index").text());
                  return write(manager, path, JsonText.write(edit.apply(now.get("Spec"))));
                }));
  }

  @Override
  public Health health(RemoteHost host) throws HostException {
    var status = get(host, ApiPath.of("skep", "status"));
    var unready = new ArrayList<String>();
    int count = 0;
    for (var node : visibleNodes(host)) {
      count++;
      if (!node.at("Status.State").text().equals("ready")) {
        unready.add(node.at("Description.Hostname").text());
      }
    }
    return new Health(
        number(status, "Voters"),
        number(status, "Reachable"),
        status.at("Managers").items().size(),
        number(status, "Tolerance"),
        status.at("Writable").isTrue(),
        count,
        count - unready.size(),
        !status.at("Self").text().isEmpty()
            && status.at("Self").text().equals(status.at("Leader").text()),
        unready);
  }

  /// All nodes; on a worker that may not see them, its own.
  private static List<Value> visibleNodes(RemoteHost host) throws HostException {
    try {
      return get(host, ApiPath.of("nodes")).items();
    } catch (HostException e) {
      var info = get(host, ApiPath.of("info"));
      if (info.at("Swarm.ControlAvailable").isTrue()) {
        throw e;
      }
      return List.of(get(host, ApiPath.of("nodes", info.at("Swarm.NodeID").text())));
    }
  }

  private static int number(Value status, String field) {
    var text = status.at(field).text();
    return text.matches("\\d{1,6}") ? Integer.parseInt(text) : 0;
  }

  @Override
  public void handOver(RemoteHost manager) throws HostException {
    post(manager, ApiPath.of("skep", "transfer-leader"), "");
  }

  @Override
  public void announceRestart(RemoteHost host, Duration gracePeriod) throws HostException {
    var node = get(host, ApiPath.of("info")).at("Swarm.NodeID").text();
    post(
        host,
        ApiPath.of("skep", "nodes", node, "await")
            .with("seconds", Long.toString(gracePeriod.toSeconds())),
        "");
  }

  @Override
  public void leave(RemoteHost host, List<RemoteHost> others) throws HostException {
    var membership = membership(host);
    if (!membership.isMember()) {
      return;
    }
    // a manager gives up its part before it leaves, so that the others do not miss it
    if (membership.isManager() && !others.isEmpty()) {
      update(others.getFirst(), membership.node(), spec -> spec.with("Role", "worker"));
      await(() -> !membership(host).isManager(), "it is still a manager");
    }
    post(host, ApiPath.of("swarm", "leave").with("force", "true"), "");
    if (!others.isEmpty()) {
      delete(others.getFirst(), membership.node());
    }
  }

  /// A node as the managers list it.
  ///
  /// @param address that other nodes dial
  /// @param inventoryName from its label; bootstrap sets none where that is the host name
  record NodeRow(
      String id,
      String inventoryName,
      String hostname,
      String address,
      boolean isManager,
      boolean isReady) {}

  List<NodeRow> nodes(RemoteHost manager) throws HostException {
    return get(manager, ApiPath.of("nodes")).items().stream()
        .map(
            node ->
                new NodeRow(
                    node.at("ID").text(),
                    texts(node.at("Spec.Labels"))
                        .getOrDefault(
                            BootstrapPlan.INVENTORY_NAME, node.at("Description.Hostname").text()),
                    node.at("Description.Hostname").text(),
                    node.at("Status.Addr").text(),
                    node.at("Spec.Role").text().equals("manager")
                        || !node.at("ManagerStatus.Addr").text().isEmpty(),
                    node.at("Status.State").text().equals("ready")))
        .toList();
  }

  /// Removes a node that is down. A manager gives up its vote first, which the leader refuses when
  /// the others could not continue.
  void remove(RemoteHost manager, NodeRow node) throws HostException {
    if (node.isManager()) {
      update(manager, node.id(), spec -> spec.with("Role", "worker"));
      await(
          () ->
              get(manager, ApiPath.of("nodes", node.id()))
                  .at("ManagerStatus.Addr")
                  .text()
                  .isEmpty(),
          node.hostname() + " is still a manager");
    }
    delete(manager, node.id());
  }

  /// Moves the tasks of a node to others; returns when none runs there, or when the node is down
  /// and so cannot report that.
  void drain(RemoteHost manager, String node) throws HostException {
    update(manager, node, spec -> spec.with("Availability", "drain"));
    await(
        () ->
            nodes(manager).stream().noneMatch(row -> row.id().equals(node) && row.isReady())
                || get(manager, ApiPath.of("tasks")).items().stream()
                    .noneMatch(
                        task ->
                            task.at("NodeID").text().equals(node)
                                && task.at("Status.State").text().equals("running")),
        "tasks still run there");
  }

  private void delete(RemoteHost manager, String node) throws HostException {
    var row = ApiPath.of("nodes", node).with("force", "true");
    answer(() -> api(manager).delete(row.toString(), UUID.randomUUID().toString()).body());
  }

  /// Something that comes true by itself.
  private interface Condition {
    boolean isMet() throws HostException;
  }

  private static void await(Condition condition, String complaint) throws HostException {
    long end = System.nanoTime() + CHANGE_TIMEOUT.toNanos();
    while (!condition.isMet()) {
      if (System.nanoTime() > end) {
        throw new HostException(
            Reason.TIMED_OUT, complaint, "see skep node ls, then type the same line again");
      }
      try {
        Thread.sleep(POLL);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new HostException(Reason.FAILED, "interrupted", "");
      }
    }
  }

  private static Value get(RemoteHost host, ApiPath path) throws HostException {
    return JsonText.read(answer(() -> read(host, path)));
  }

  private static void post(RemoteHost host, ApiPath path, String json) throws HostException {
    answer(() -> write(host, path, json));
  }

  private static String read(RemoteHost host, ApiPath path) {
    return api(host).withTimeout(READ_TIMEOUT).get(path.toString()).body();
  }

  private static String write(RemoteHost host, ApiPath path, String json) {
    return api(host)
        .withTimeout(MEMBERSHIP_TIMEOUT)
        .post(path.toString(), json, UUID.randomUUID().toString())
        .body();
  }

  private static String answer(Supplier<String> call) throws HostException {
    try {
      return call.get();
    } catch (UnreachableException e) {
      throw new HostException(Reason.UNREACHABLE, String.valueOf(e.getMessage()), e.hint());
    } catch (ApiException e) {
      throw new HostException(Reason.FAILED, ApiException.reason(e), e.hint().orElse(""));
    }
  }
}
