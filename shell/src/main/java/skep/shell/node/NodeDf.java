package skep.shell.node;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.NodesApi;
import skep.health.NaturalOrder;
import skep.protocol.NodeDisks;
import skep.protocol.NodeDisks.DiskSpace;
import skep.protocol.NodeDisks.EngineUsage;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.text.ByteSize;

/// `skep node df`.
final class NodeDf {
  /// Each request waits two seconds for the nodes.
  private static final int REQUESTS_MAX = 30;

  private NodeDf() {}

  static Command command() {
    return Command.of("node df", "Show the nodes' disk space and what Docker uses of it")
        .takes(Positionals.optional("[NODE]"))
        .flags(OutputFlags.FORMAT)
        .examples("skep node df", "skep node df n1 --format wide")
        .reads()
        .runs(NodeDf::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var nodes = measured(context, arguments.positionals().stream().findFirst());
    OutputFlags.list(
        context,
        arguments,
        Listing.of(nodes)
            .column("Node", NodeDisks::node)
            .column("Size", node -> size(node.docker().map(DiskSpace::size)))
            .column("Free", node -> size(node.docker().map(DiskSpace::free)))
            .column("Images", node -> size(node.usage().map(EngineUsage::images)))
            .column("Volumes", node -> size(node.usage().map(EngineUsage::volumes)))
            .column("Containers", node -> size(node.usage().map(EngineUsage::containers)))
            .column("Logs", node -> size(node.usage().flatMap(EngineUsage::logs)))
            .column("StateFree", "STATE FREE", node -> size(node.state().map(DiskSpace::free)))
            .column("InodesUsed", "INODES USED", NodeDf::inodesUsed)
            .column(
                "BuildCache",
                "BUILD CACHE",
                node -> size(node.usage().map(EngineUsage::buildCache)))
            .wide("StateSize", node -> size(node.state().map(DiskSpace::size)))
            .wide("DockerDirectory", node -> node.docker().map(DiskSpace::directory).orElse("-"))
            .wide("StateDirectory", node -> node.state().map(DiskSpace::directory).orElse("-"))
            .bytes("SizeBytes", node -> node.docker().map(DiskSpace::size))
            .bytes("FreeBytes", node -> node.docker().map(DiskSpace::free))
            .bytes("ImagesBytes", node -> node.usage().map(EngineUsage::images))
            .bytes("VolumesBytes", node -> node.usage().map(EngineUsage::volumes))
            .bytes("ContainersBytes", node -> node.usage().map(EngineUsage::containers))
            .bytes("LogsBytes", node -> node.usage().flatMap(EngineUsage::logs))
            .bytes("StateFreeBytes", node -> node.state().map(DiskSpace::free))
            .bytes("StateSizeBytes", node -> node.state().map(DiskSpace::size))
            .bytes("BuildCacheBytes", node -> node.usage().map(EngineUsage::buildCache)));
    var incomplete =
        nodes.stream().filter(node -> node.isMeasuring() || !node.error().isEmpty()).toList();
    for (var node : incomplete) {
      context.warn(
          "%s: %s"
              .formatted(
                  node.node(),
                  node.isMeasuring()
                      ? "its files are still being counted; try again later"
                      : node.error()));
    }
    return incomplete.isEmpty() ? Exit.OK : Exit.PARTLY_FAILED;
  }

  private static List<NodeDisks> measured(CommandContext context, Optional<String> name) {
    List<NodeDisks> nodes;
    int requests = 0;
    do {
      nodes = context.get(NodesApi.disks(name));
    } while (++requests < REQUESTS_MAX && nodes.stream().anyMatch(NodeDisks::isMeasuring));
    return nodes.stream()
        .sorted(Comparator.comparing(NodeDisks::node, NaturalOrder.ORDER))
        .toList();
  }

  private static String size(Optional<Long> bytes) {
    return bytes.map(ByteSize::format).orElse("-");
  }

  /// Of the disk that has used the larger share.
  private static String inodesUsed(NodeDisks node) {
    return Stream.of(node.docker(), node.state())
        .flatMap(Optional::stream)
        .filter(disk -> disk.inodes() > 0)
        .map(disk -> Math.round(100.0 * (disk.inodes() - disk.freeInodes()) / disk.inodes()))
        .max(Comparator.naturalOrder())
        .map(percent -> percent + "%")
        .orElse("-");
  }
}
