package skep.cluster.raft;

import java.time.Duration;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Consumer;

/// Sends messages between managers, at most once and in any order. A message may be lost: Raft
/// sends it again. Thread-safe.
public interface RaftTransport {

  /// Size limit of a message, which also limits the memory that a peer can use.
  int MAX_MESSAGE_BYTES = 8 << 20;

  /// Sends `message`. Never blocks, and never throws for an unknown or unreachable target.
  void send(String targetId, byte[] message);

  /// Sends `messages` (by target) after each `period`, from a thread of the transport, for at most
  /// `limit` or until the next call. A transport in simulated time needs nothing, since no work
  /// takes time there.
  ///
  /// @return stops it
  default Runnable repeat(SortedMap<String, byte[]> messages, Duration period, Duration limit) {
    return () -> {};
  }

  /// Sets the receiver of incoming messages, called on a thread of the transport. Earlier messages
  /// are dropped.
  void receive(Consumer<byte[]> receiver);

  /// Ids of the managers that are currently reachable, this one included. A hint for people and for
  /// failing early; never a vote.
  SortedSet<String> reachable();

  /// Time since the last message of each other manager, of the group or of the transport itself. A
  /// manager that has sent none since this one started is absent.
  SortedMap<String, Duration> contactAges();
}
