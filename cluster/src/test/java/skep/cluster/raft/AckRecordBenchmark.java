package skep.cluster.raft;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.seal.DataKeys;
import skep.protocol.model.Epoch;

/// Prints how long a write takes in a group of three managers that keep an {@link AckRecord}, and
/// in one that keeps none, in turns.
@Tag("slow")
@Tag("long")
final class AckRecordBenchmark {
  private static final List<String> IDS = List.of("n1", "n2", "n3");
  private static final int WARM_UP = 300;
  private static final int WRITES = 2_000;
  private static final String COMMAND = "service=" + "x".repeat(500);

  @TempDir private Path directory;

  @Test
  void a_write_costs_little_more_with_the_record() throws Exception {
    var without = group("without", false);
    var with = group("with", true);
    var nanos = new long[2][WRITES];
    for (int i = -WARM_UP; i < WRITES; i++) {
      for (int turn = 0; turn < 2; turn++) {
        int which = (i + turn) & 1;
        long begun = System.nanoTime();
        leader(which == 0 ? without : with).write(COMMAND);
        if (i >= 0) {
          nanos[which][i] = System.nanoTime() - begun;
        }
      }
    }
    for (var times : nanos) {
      Arrays.sort(times);
    }
    for (int percent : List.of(25, 50, 75, 90)) {
      long before = nanos[0][WRITES * percent / 100];
      long after = nanos[1][WRITES * percent / 100];
      System.out.printf(
          "%d %% of writes within %d us without the record, %d us with it: x %.2f%n",
          percent, before / 1000, after / 1000, (double) after / before);
    }
    without.forEach(TestManager::close);
    with.forEach(TestManager::close);
  }

  private List<TestManager> group(String name, boolean isRecorded) throws Exception {
    var peers = new TreeMap<String, InetSocketAddress>();
    var managers = new ArrayList<TestManager>();
    for (var id : IDS) {
      var disk = new DirectoryStorage(directory.resolve(name).resolve(id), SimDisk.KEY);
      var manager =
          new TestManager(
              id,
              IDS,
              Epoch.FIRST,
              isRecorded ? disk : new Unrecorded(disk),
              peers,
              Optional.empty());
      peers.put(id, manager.transport.address());
      managers.add(manager);
    }
    while (managers.stream().noneMatch(manager -> manager.group.status().isLeader())) {
      Thread.sleep(20);
    }
    return managers;
  }

  private static TestManager leader(List<TestManager> managers) {
    return managers.stream()
        .filter(manager -> manager.group.status().isLeader())
        .findFirst()
        .orElseThrow();
  }

  /// A disk as it was before there was a record.
  private record Unrecorded(LogStorage disk) implements LogStorage {
    @Override
    public LogFile open() throws IOException {
      return disk.open();
    }

    @Override
    public LogFile create() throws IOException {
      return disk.create();
    }

    @Override
    public void replace(LogFile created) throws IOException {
      disk.replace(created);
    }

    @Override
    public byte[] readAcks() {
      return new byte[0];
    }

    @Override
    public void writeAcks(long position, ByteBuffer page) {}

    @Override
    public void forceAcks() {}

    @Override
    public void forceAcksSoon() {}

    @Override
    public void close() throws IOException {
      disk.close();
    }

    @Override
    public String name() {
      return disk.name();
    }

    @Override
    public DataKeys keys() {
      return disk.keys();
    }
  }
}
