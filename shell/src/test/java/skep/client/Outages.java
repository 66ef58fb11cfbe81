package skep.client;

import java.io.IOException;

/// The failures of a connection, for tests that have none.
public final class Outages {
  private Outages() {}

  public static UnreachableException cannotConnect() {
    return failure("cannot connect to the skep daemon", false);
  }

  /// @param isChange whether the request may have changed something
  public static UnreachableException responseLost(boolean isChange) {
    return failure("lost the skep daemon", isChange);
  }

  private static UnreachableException failure(String message, boolean isOutcomeUnknown) {
    return new UnreachableException(
        message, "check the network", isOutcomeUnknown, false, new IOException(message));
  }
}
