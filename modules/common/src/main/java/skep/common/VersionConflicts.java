package skep.common;

import java.util.function.Supplier;
import skep.client.ApiException;

/// The leader refuses a write that names an outdated version of its object. The swarm itself
/// changes objects, such as a node that has just joined or a service in a rollout, so a command
/// must expect this even if nobody else is at work.
public final class VersionConflicts {
  /// A rollout changes the versions of its services several times.
  private static final int ATTEMPTS = 8;

  private VersionConflicts() {}

  public static boolean isConflict(ApiException e) {
    return e.kind().filter("OUT_OF_SEQUENCE"::equalsIgnoreCase).isPresent();
  }

  /// Repeats a read and the write that is made from it, until the write is not outdated.
  public static void retry(Runnable readAndWrite) {
    var _ =
        retried(() -> {
          readAndWrite.run();
          return true;
        });
  }

  /// The same with a result.
  public static <T> T retried(Supplier<T> readAndWrite) {
    for (int attempt = 1; ; attempt++) {
      try {
        return readAndWrite.get();
      } catch (ApiException e) {
        if (isFinal(e, attempt)) {
          throw e;
        }
      }
    }
  }

  static boolean isFinal(ApiException e, int attempt) {
    return attempt == ATTEMPTS || !isConflict(e);
  }
}
