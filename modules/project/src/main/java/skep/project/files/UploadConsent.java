package skep.project.files;

/// How much the user lets one run send, so that a new plan does not ask again.
public final class UploadConsent {
  static final long LIMIT_BYTES = 100L << 20;

  private long bytes = LIMIT_BYTES;

  boolean covers(long total) {
    return total <= bytes;
  }

  void give(long total) {
    bytes = total + LIMIT_BYTES;
  }
}
