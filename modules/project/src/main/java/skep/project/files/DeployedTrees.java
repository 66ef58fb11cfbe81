package skep.project.files;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.client.ApiException;
import skep.common.PlanContext;
import skep.protocol.TransferRequest;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.TreeExchange;
import skep.spec.ProjectMount;

/// Fetches the manifests of a stack's trees, without their blobs.
final class DeployedTrees implements TreeExchange.TreeSink {
  private Optional<FileTree> received = Optional.empty();

  private DeployedTrees() {}

  /// The sizes of the files that the stack has. The files of a lost tree have to be sent again.
  static Set<Long> sizes(PlanContext context, SwarmFacts facts) {
    var ids = new TreeSet<String>();
    for (var mount : facts.allMounts()) {
      ProjectMount.shippedTree(mount).ifPresent(ids::add);
      ProjectMount.of(mount).flatMap(ProjectMount::content).ifPresent(each -> ids.add(each.tree()));
    }
    var sizes = new HashSet<Long>();
    ids.forEach(id -> read(context, id).ifPresent(tree -> sizes.addAll(tree.blobs().values())));
    return sizes;
  }

  /// Empty if the swarm has lost the tree, or cannot send it now.
  static Optional<FileTree> read(PlanContext context, String id) {
    var sink = new DeployedTrees();
    var request =
        new TransferRequest(
            TransferRequest.LEADER, TreeExchange.GET, Map.of(TreeExchange.TREE, id));
    try (var stream = context.query(request)) {
      new TreeExchange(stream.in(), stream.out()).receive(sink, true);
      return sink.received;
    } catch (IOException | ApiException _) {
      return Optional.empty();
    }
  }

  @Override
  public boolean has(String id) {
    return false;
  }

  @Override
  public SortedMap<String, Long> missing(FileTree tree) {
    return new TreeMap<>();
  }

  @Override
  public void store(FileTree tree, SortedMap<String, Long> missing, InputStream blobs) {
    received = Optional.of(tree);
  }
}
