package skep.cluster.seal;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import skep.cluster.seal.SealKey.SealException;

/// A node's data key and, while its files are sealed again, the keys before it. Thread-safe.
public interface DataKeys {
  /// Newest first; never empty. Does not block.
  List<SealKey> all();

  /// The key that seals from now on.
  default SealKey current() {
    return all().getFirst();
  }

  /// Writes small files.
  @FunctionalInterface
  interface Writer {
    void write(SealKey current) throws IOException;
  }

  /// Runs one writer at a time, and keeps its key current until it returns.
  default void write(Writer writer) throws IOException {
    writer.write(current());
  }

  /// @throws SealException when none of the keys sealed it for this context
  default byte[] openWithAny(byte[] sealed, byte[] context) throws SealException {
    var keys = all();
    for (var key : keys.subList(0, keys.size() - 1)) {
      try {
        return key.open(sealed, context);
      } catch (SealException _) {
        // An earlier key may open it.
      }
    }
    return keys.getLast().open(sealed, context);
  }

  /// The same data under the current key; empty unless an earlier key sealed it.
  default Optional<byte[]> resealed(byte[] sealed, byte[] context) {
    var keys = all();
    for (var key : keys.subList(1, keys.size())) {
      try {
        return Optional.of(keys.getFirst().seal(key.open(sealed, context), context));
      } catch (SealException _) {
        // Another key sealed it.
      }
    }
    return Optional.empty();
  }
}
