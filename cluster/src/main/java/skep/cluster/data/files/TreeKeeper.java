package skep.cluster.data.files;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import skep.cluster.transfer.Transfers;
import skep.core.store.ClusterState;
import skep.core.volumes.UsedTrees;
import skep.core.volumes.VolumeFacts;
import skep.model.Node;
import skep.protocol.TransferGrant;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.TreeExchange;

/// Moves trees between nodes. Every manager holds all trees in use and gets missing ones from the
/// other managers; a worker gets those of its tasks from the leader. Methods block.
final class TreeKeeper {
  /// Parameter of a manager's request: the receiver must not ask other managers.
  private static final String OWN_ONLY = "own";

  private final TreeStore store;
  private final Transfers transfers;
  private final String nodeId;
  private final Supplier<Optional<ClusterState>> state;
  private final NamedLocks fetches = new NamedLocks();

  /// @param state empty on a worker
  TreeKeeper(
      TreeStore store, Transfers transfers, String nodeId, Supplier<Optional<ClusterState>> state) {
    this.store = store;
    this.transfers = transfers;
    this.nodeId = nodeId;
    this.state = state;
    transfers.registerUpload(TreeExchange.PUT, this::receive);
    transfers.registerUpload(
        TreeExchange.MISSING, (_, stream) -> exchange(stream).receive(store, false));
    transfers.register(TreeExchange.GET, this::send);
    transfers.register(TreeExchange.REPLICATE, this::replicate);
  }

  static TreeExchange exchange(TransferStream stream) {
    return new TreeExchange(stream.in(), stream.out());
  }

  /// The tree, with all of its blobs in the store.
  FileTree obtain(String id) throws IOException {
    return obtain(id, store);
  }

  FileTree obtain(String id, TreeStore into) throws IOException {
    return fetches.holding(
        id,
        () -> {
          var tree = into.find(id);
          return tree.isPresent() ? tree.get() : fetch(id, into);
        });
  }

  private FileTree fetch(String id, TreeStore into) throws IOException {
    var managers = state.get().map(this::otherManagers);
    var failure = missing();
    for (var source : managers.orElse(List.of(TransferRequest.LEADER))) {
      var params = Map.of(TreeExchange.TREE, id, OWN_ONLY, String.valueOf(managers.isPresent()));
      try (var stream = transfers.open(new TransferRequest(source, TreeExchange.GET, params))) {
        exchange(stream).receive(into, true);
        return into.find(id).orElseThrow(TreeKeeper::missing);
      } catch (IOException e) {
        failure = e;
      }
    }
    throw failure;
  }

  private static IOException missing() {
    return new IOException("no reachable manager has these files; `skep up` sends them again");
  }

  private List<String> otherManagers(ClusterState known) {
    var ids =
        new ArrayList<>(
            known.nodes().values().stream()
                .filter(node -> node.managerStatus().isPresent() && VolumeFacts.isReady(node))
                .map(Node::id)
                .filter(id -> !id.equals(nodeId))
                .toList());
    Collections.shuffle(ids);
    return ids;
  }

  private void receive(TransferGrant unused, TransferStream stream) throws IOException {
    try (var received = store.pin(Set.of())) {
      exchange(stream).receive(received, true);
    }
  }

  private void send(TransferGrant grant, TransferStream stream) throws IOException {
    var id = grant.param(TreeExchange.TREE);
    boolean asksOthers = state.get().isPresent() && !grant.param(OWN_ONLY).equals("true");
    var exchange = exchange(stream);
    exchange.send(asksOthers ? obtain(id) : store.find(id).orElseThrow(TreeKeeper::missing), store);
    exchange.end();
  }

  private void replicate(TransferGrant unused, TransferStream stream) throws IOException {
    var ids = stream.readText().lines().toList();
    try (var _ = store.pin(ids)) {
      for (var id : ids) {
        obtain(id);
      }
    }
    stream.writeText("");
  }

  /// On a manager, fetches the trees in use that it lacks.
  ///
  /// @throws IOException after all trees were tried, if a required tree is still missing
  void catchUp() throws IOException {
    var failures = new ArrayList<IOException>();
    for (var id : state.get().<Set<String>>map(UsedTrees::of).orElse(Set.of())) {
      try {
        if (!store.hasManifest(id)) {
          obtain(id);
        }
      } catch (IOException e) {
        if (state.get().filter(known -> UsedTrees.required(known).contains(id)).isPresent()) {
          failures.add(e);
        }
      }
    }
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
  }
}
