package skep.project.files;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.TreeExchange;
import skep.text.ByteSize;
import skep.text.Failures;

/// Sends trees to the leader, once, and has the other managers copy them from there.
public final class TreeUpload {
  private final LocalFiles local;
  private final List<Node> nodes;
  private final SortedMap<String, FileTree> trees;
  private final long bytes;

  /// @param trees by id
  /// @param bytes what the leader lacks
  TreeUpload(LocalFiles local, List<Node> nodes, SortedMap<String, FileTree> trees, long bytes) {
    this.local = local;
    this.nodes = nodes;
    this.trees = trees;
    this.bytes = bytes;
  }

  public void send(ProjectContext context) {
    if (bytes > 0) {
      context.warn("Sending %s of project files".formatted(ByteSize.format(bytes)));
    }
    put(context);
    var ids = String.join("\n", trees.keySet());
    var managers =
        nodes.stream()
            .filter(node -> node.managerStatus().isPresent())
            .filter(node -> node.status().state() == NodeState.READY)
            .sorted(Comparator.comparing(Node::name))
            .toList();
    for (var manager : managers.size() > 1 ? managers : List.<Node>of()) {
      try (var stream = open(context, manager.id(), TreeExchange.REPLICATE)) {
        stream.writeText(ids);
        stream.readText();
      } catch (IOException | ApiException e) {
        context.warn(
            "warning: manager %s has no copy of the project files yet, and keeps trying: %s"
                .formatted(manager.name(), ApiException.reason(e)));
      }
    }
    if (bytes > 0) {
      put(context); // A long transfer may outlast the time for which the first tree is kept unused.
    }
  }

  private void put(ProjectContext context) {
    try (var stream = open(context, TransferRequest.LEADER, TreeExchange.PUT)) {
      var exchange = new TreeExchange(stream.in(), stream.out());
      for (var tree : trees.values()) {
        exchange.send(tree, local);
      }
      exchange.end();
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private static TransferStream open(ProjectContext context, String node, String kind) {
    return context.api().transfer(new TransferRequest(node, kind, Map.of()));
  }

  static UserError failed(IOException e) {
    return new UserError(
        Exit.FAILED,
        "cannot send the project files: " + Failures.message(e),
        "no service was changed; `skep up` continues with what is still missing");
  }
}
