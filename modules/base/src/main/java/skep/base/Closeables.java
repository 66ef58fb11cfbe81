package skep.base;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Closes resources where the caller cannot throw an [IOException].
public final class Closeables {
  private Closeables() {}

  /// For connections and readers, where a failure loses no data.
  public static void closeQuietly(Closeable resource) {
    try {
      resource.close();
    } catch (IOException _) {
      // It is closed either way.
    }
  }

  public static void closeUnchecked(Closeable resource) {
    try {
      resource.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
