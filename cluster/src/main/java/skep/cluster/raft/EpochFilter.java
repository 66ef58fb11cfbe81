package skep.cluster.raft;

import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.protocol.model.Epoch;

/// Filter that separates managers of different epochs: only messages of this manager's epoch pass.
/// A sender of an earlier epoch is notified; a manager that is notified itself tells its listener.
/// Thread-safe.
final class EpochFilter {
  private static final System.Logger LOG = System.getLogger(EpochFilter.class.getName());

  private final Epoch own;
  private final RaftPorts ports;
  private final AtomicReference<Epoch> newest;

  EpochFilter(Epoch own, RaftPorts ports) {
    this.own = own;
    this.ports = ports;
    this.newest = new AtomicReference<>(own);
  }

  byte[] outgoing(byte[] message) {
    return EpochFrame.of(own, message);
  }

  /// The message in `bytes` if it has this epoch and is not just a notice.
  Optional<byte[]> admitted(byte[] bytes) {
    var frame = EpochFrame.read(bytes);
    if (frame.epoch().equals(own)) {
      return frame.isNotice() ? Optional.empty() : Optional.of(frame.message());
    }
    if (frame.epoch().isNewerThan(own)) {
      outdated(frame.epoch());
    } else if (own.isNewerThan(frame.epoch()) && !frame.isNotice()) {
      var sender = ModelCodec.idOf(MessageCodec.decode(frame.message()).getSender());
      ports.transport().send(sender, EpochFrame.notice(own));
    }
    return Optional.empty();
  }

  /// Called once for each newer epoch.
  private void outdated(Epoch newer) {
    var before = newest.getAndAccumulate(newer, (old, seen) -> seen.isNewerThan(old) ? seen : old);
    if (newer.isNewerThan(before)) {
      LOG.log(Level.WARNING, "this manager is of epoch {0}, the swarm is in {1}", own, newer);
      ports.loop().execute(() -> ports.listener().outdated(newer));
    }
  }
}
