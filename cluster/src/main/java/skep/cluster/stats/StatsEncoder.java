package skep.cluster.stats;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.cluster.stats.Quantity.ERRORS;
import static skep.cluster.stats.Quantity.EXPECTED;
import static skep.cluster.stats.Quantity.MEMORY_KILLS;
import static skep.cluster.stats.Quantity.REQUESTS;
import static skep.cluster.stats.Quantity.RESTARTS;
import static skep.cluster.stats.Quantity.RUNNING;
import static skep.cluster.stats.Quantity.WANTED;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.zip.Deflater;
import skep.cluster.stats.StatsFrame.FrameSource;
import skep.health.problems.PastMinute.PastNode;
import skep.model.ModelJson;
import skep.model.Node.NodeState;

/// Makes frames; [StatsDecoder] reads them. Minutes count from 1970, see [StatsFrame#minuteOf].
@SuppressWarnings("EnumOrdinal") // the order is part of the format
public final class StatsEncoder {
  private StatsEncoder() {}

  /// A node's frame. Its own row also gets the counts of the other rows.
  ///
  /// @param host CPU, memory and disk
  /// @param rows of services and routes
  public static StatsFrame ofNode(
      long minute, String nodeId, String name, Measures host, List<StatsRow> rows) {
    var own = new Measures().addPart(host).count(RESTARTS, 0).count(MEMORY_KILLS, 0);
    for (var row : rows) {
      own.addPart(row.measures().only(RESTARTS, MEMORY_KILLS, REQUESTS, ERRORS))
          .countLatencies(row.measures());
    }
    var all = new ArrayList<>(rows);
    all.addFirst(StatsRow.ofNode(name, nodeId, own));
    return StatsFrame.of(minute, FrameSource.NODE, nodeId, List.of(deflated(encoded(all))));
  }

  /// A manager's frame about the swarm.
  ///
  /// @param owesFrame whether the minute is incomplete without this node's frame
  public static StatsFrame ofSwarm(
      long minute, String managerId, SwarmRecord swarm, Predicate<PastNode> owesFrame) {
    var rows = new ArrayList<StatsRow>();
    for (var node : swarm.objects().nodes()) {
      boolean isReady = node.state().equals(NodeState.READY.wire());
      var measures = new Measures().set(RUNNING, isReady ? 1 : 0).set(WANTED, 1);
      rows.add(
          StatsRow.ofNode(
              node.name(), node.id(), owesFrame.test(node) ? measures.set(EXPECTED, 1) : measures));
    }
    for (var service : swarm.objects().services()) {
      var measures = new Measures().set(RUNNING, service.running()).set(WANTED, service.wanted());
      rows.add(StatsRow.ofService(service.name(), service.stack(), measures));
    }
    return StatsFrame.of(
        minute,
        swarm.health().leader().isEmpty() ? FrameSource.LEADERLESS : FrameSource.LEADER,
        managerId,
        List.of(
            deflated(encoded(rows)),
            deflated(ModelJson.bytes(swarm.health())),
            deflated(ModelJson.bytes(swarm.objects()))));
  }

  private static byte[] encoded(List<StatsRow> rows) {
    var out = new ByteArrayOutputStream();
    for (var row : rows) {
      out.write(row.kind().ordinal());
      for (var text : List.of(row.name(), row.stack(), row.owner())) {
        var bytes = text.getBytes(UTF_8);
        write(out, bytes.length);
        out.writeBytes(bytes);
      }
      write(out, row.measures().values);
      write(out, row.measures().latencies);
    }
    return out.toByteArray();
  }

  private static void write(ByteArrayOutputStream out, long[] values) {
    int count = values.length;
    while (count > 0 && values[count - 1] == Measures.ABSENT) {
      count--;
    }
    write(out, count);
    for (int i = 0; i < count; i++) {
      write(out, values[i] + 1);
    }
  }

  /// Unsigned LEB128.
  private static void write(ByteArrayOutputStream out, long number) {
    long rest = number;
    for (; rest >>> 7 != 0; rest >>>= 7) {
      out.write((int) (rest & 0x7f) | 0x80);
    }
    out.write((int) rest);
  }

  static byte[] deflated(byte[] bytes) {
    try (var deflater = new Deflater()) {
      deflater.setInput(bytes);
      deflater.finish();
      var out = new ByteArrayOutputStream();
      var buffer = new byte[4096];
      while (!deflater.finished()) {
        out.write(buffer, 0, deflater.deflate(buffer));
      }
      return out.toByteArray();
    }
  }
}
