package skep.cluster.raft;

import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;
import io.microraft.model.message.RaftMessage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;

/// Keeps a slow disk from causing an election. A snapshot, or a sync while containers write, blocks
/// the group's loop for longer than the heartbeat timeout. Meanwhile this manager's clock stands
/// still, so it does not take the others for silent, and the transport repeats its last heartbeats
/// and acknowledgements. Raft allows duplicates of any message. A dead host repeats nothing.
///
/// Loop thread only, except for {@link #isActive}.
///
/// MicroRaft writes a snapshot on the group's loop, on all managers at the same index, so writes
/// wait for it. Another thread would need changes in MicroRaft and in the log's crash recovery.
final class DiskPause {
  /// After these the others take over: the disk may hang.
  static final Duration SNAPSHOT_MAX = Duration.ofSeconds(10);

  /// Leaves time for an election before a client gives up.
  static final Duration WRITE_MAX = Duration.ofSeconds(5);

  private final RaftPorts ports;
  private final TickClock clock;
  private final Duration tick;

  /// By target.
  private final TreeMap<String, Sent> lastSent = new TreeMap<>();

  private volatile Optional<Runnable> stopRepeating = Optional.empty();

  private record Sent(int term, boolean isHeartbeat, ByteBuffer bytes) {}

  DiskPause(RaftPorts ports, TickClock clock, Duration tick) {
    this.ports = ports;
    this.clock = clock;
    this.tick = tick;
  }

  void sent(String target, RaftMessage message, byte[] bytes) {
    boolean isHeartbeat =
        message instanceof AppendEntriesRequest request && request.getLogEntries().isEmpty();
    if (isHeartbeat || message instanceof AppendEntriesSuccessResponse) {
      lastSent.put(target, new Sent(message.getTerm(), isHeartbeat, ByteBuffer.wrap(bytes)));
    }
  }

  /// Call before long work; the pause ends when the loop has caught up with what arrived before.
  void begin(int term, boolean isLeader, Duration limit) {
    if (isActive()) {
      stopRepeating.ifPresent(Runnable::run);
    } else {
      clock.pause();
      ports.loop().execute(this::end);
    }
    lastSent.values().removeIf(sent -> sent.term() != term || sent.isHeartbeat() != isLeader);
    var messages = new TreeMap<String, byte[]>();
    lastSent.forEach((target, sent) -> messages.put(target, sent.bytes().array()));
    stopRepeating = Optional.of(ports.transport().repeat(messages, tick, limit));
  }

  boolean isActive() {
    return stopRepeating.isPresent();
  }

  private void end() {
    stopRepeating.ifPresent(Runnable::run);
    stopRepeating = Optional.empty();
    clock.resume();
  }
}
