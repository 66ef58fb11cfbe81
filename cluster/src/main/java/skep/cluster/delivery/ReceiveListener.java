package skep.cluster.delivery;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/// Follows a node's work on an image that it receives.
@FunctionalInterface
interface ReceiveListener {
  int REPORT_BYTES = 1 << 20;

  /// The steps, in their order.
  enum ReceiveStep {
    /// The layers arrive from the sender.
    COPY,
    /// The Engine reads the layers.
    LOAD,
    /// The Engine unpacks the layers, and the node syncs them. Neither reports any bytes.
    UNPACK
  }

  /// @param bytes since the last call
  void advanced(ReceiveStep step, int bytes);

  /// Returns a stream that writes to `target`, and reports about once for each MiB.
  default OutputStream counting(ReceiveStep step, OutputStream target) {
    return new FilterOutputStream(target) {
      private int unreported;

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(bytes, offset, length);
        unreported += length;
        if (unreported >= REPORT_BYTES) {
          advanced(step, unreported);
          unreported = 0;
        }
      }
    };
  }
}
