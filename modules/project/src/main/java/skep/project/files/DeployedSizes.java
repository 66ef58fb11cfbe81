package skep.project.files;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.Map;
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

/// Fetches the manifests of a stack's trees, without their blobs, for the sizes of their files.
final class DeployedSizes implements TreeExchange.TreeSink {
  private final Set<Long> sizes = new HashSet<>();

  private DeployedSizes() {}

  static Set<Long> of(PlanContext context, SwarmFacts facts) {
    var ids = new TreeSet<String>();
    for (var mount : facts.allMounts()) {
      ProjectMount.shippedTree(mount).ifPresent(ids::add);
      ProjectMount.of(mount).flatMap(ProjectMount::content).ifPresent(each -> ids.add(each.tree()));
    }
    var sink = new DeployedSizes();
    for (var id : ids) {
      var request =
          new TransferRequest(
              TransferRequest.LEADER, TreeExchange.GET, Map.of(TreeExchange.TREE, id));
      try (var stream = context.query(request)) {
        new TreeExchange(stream.in(), stream.out()).receive(sink, true);
      } catch (IOException | ApiException _) {
        // The swarm has lost the tree, so its files have to be sent again.
      }
    }
    return sink.sizes;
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
    sizes.addAll(tree.blobs().values());
  }
}
