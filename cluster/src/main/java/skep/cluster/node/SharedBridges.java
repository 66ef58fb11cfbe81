package skep.cluster.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.engine.TaskNetworks.NetworkAddress;
import skep.cluster.engine.docker.DockerEngine;
import skep.cluster.overlay.Overlay;
import skep.core.overlay.plan.BridgeNetwork;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.model.IpRange;
import skep.model.NodeDescription;
import skep.model.Task;
import skep.text.Failures;

/// The networks of demo nodes that share one Docker Engine: each is one bridge network, so no VXLAN
/// is needed. The engine's resolver knows the containers by the names of their services. There are
/// no virtual addresses.
final class SharedBridges implements AutoCloseable {
  private static final int TABLE_SECONDS = 10;
  private static final String UNBALANCED = "the nodes of a demo share one Docker Engine";

  private final DockerEngine engine;

  /// Guarded by this, as the next two.
  private final TreeMap<String, OverlayTable> tables = new TreeMap<>();

  private final TreeMap<String, BridgeNetwork> made = new TreeMap<>();
  private final List<Waiting> waiting = new ArrayList<>();

  private record Waiting(String node, Task task, CompletableFuture<TaskNetworks> result) {}

  SharedBridges(DockerEngine engine) {
    this.engine = engine;
  }

  /// The networks of one node.
  ///
  /// @param node its id
  Overlay of(String node) {
    return new Overlay() {
      @Override
      public Optional<NodeDescription.DataPath> dataPath() {
        return SIMULATED.dataPath();
      }

      @Override
      public CompletableFuture<SortedMap<String, String>> serve(OverlayTable table) {
        return SharedBridges.this.serve(node, table);
      }

      @Override
      public CompletableFuture<TaskNetworks> join(Task task) {
        return SharedBridges.this.join(node, task);
      }
    };
  }

  private synchronized CompletableFuture<SortedMap<String, String>> serve(
      String node, OverlayTable table) {
    tables.put(node, table);
    var problems = new TreeMap<String, String>();
    if (!table.networks().isEmpty()) {
      problems.put("", UNBALANCED);
    }
    var steps = new ArrayList<CompletableFuture<Void>>();
    for (var network : table.networks()) {
      if (!made.containsKey(network.id())) {
        var bridge = BridgeNetwork.of(network, network.member(node).orElseThrow());
        steps.add(
            noted(
                engine.createNetwork(bridge).thenRun(() -> made(bridge)), network.id(), problems));
      }
    }
    for (var bridge : List.copyOf(made.values())) {
      if (tables.values().stream().allMatch(one -> one.network(bridge.networkId()).isEmpty())) {
        made.remove(bridge.networkId());
        steps.add(noted(engine.removeNetwork(bridge), bridge.networkId(), problems));
      }
    }
    return CompletableFuture.allOf(steps.toArray(CompletableFuture[]::new))
        .thenApply(_ -> {
          answerWaiting();
          return problems;
        });
  }

  private synchronized void made(BridgeNetwork bridge) {
    made.put(bridge.networkId(), bridge);
  }

  private CompletableFuture<Void> noted(
      CompletableFuture<Void> step, String networkId, Map<String, String> problems) {
    return step.exceptionally(failure -> {
      synchronized (this) {
        problems.put(networkId, Failures.message(failure));
      }
      return null;
    });
  }

  private synchronized CompletableFuture<TaskNetworks> join(String node, Task task) {
    var late = new Waiting(node, task, new CompletableFuture<>());
    waiting.add(late);
    answerWaiting();
    return late.result()
        .completeOnTimeout(TaskNetworks.NONE, TABLE_SECONDS, TimeUnit.SECONDS)
        .thenApply(networks -> {
          if (networks.attachments().size() < task.networks().size()) {
            throw EngineException.refused("a network of the task is not there");
          }
          return networks;
        });
  }

  private synchronized void answerWaiting() {
    for (var late : List.copyOf(waiting)) {
      var table = tables.getOrDefault(late.node(), OverlayTable.EMPTY);
      var places = new ArrayList<NetworkAddress>();
      for (var attachment : late.task().networks()) {
        table
            .network(attachment.network().id())
            .filter(network -> made.containsKey(network.id()))
            .map(network -> place(network, late.task(), attachment.addresses()))
            .ifPresent(places::add);
      }
      if (places.size() == late.task().networks().size()) {
        waiting.remove(late);
        late.result().complete(new TaskNetworks(places, List.of()));
      }
    }
  }

  private static NetworkAddress place(OverlayNetwork network, Task task, List<String> addresses) {
    var names =
        network.services().stream()
            .filter(service -> service.id().equals(task.serviceId()))
            .flatMap(
                service -> Stream.concat(Stream.of(service.name()), service.aliases().stream()))
            .distinct()
            .flatMap(name -> Stream.of(name, "tasks." + name))
            .toList();
    return new NetworkAddress(
        network.name(),
        addresses.stream().map(IpRange::withoutLength).toList(),
        network.settings().isInternal(),
        names);
  }

  /// Closes the connections to the engine.
  @Override
  public void close() {
    engine.close();
  }
}
