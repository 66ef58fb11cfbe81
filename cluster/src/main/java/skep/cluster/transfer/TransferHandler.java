package skep.cluster.transfer;

import java.io.IOException;
import skep.protocol.TransferGrant;
import skep.protocol.TransferStream;

/// Serves one kind of transfer on its target node.
@FunctionalInterface
public interface TransferHandler {

  /// Runs on a thread of its own, which is interrupted when the node stops. Returning ends the
  /// output and closes the stream.
  ///
  /// @param grant the leader checked who may ask, but not the parameters: validate them
  /// @throws IOException its message is sent to the peer
  void serve(TransferGrant grant, TransferStream stream) throws IOException;
}
