package skep.model;

/// Limits for data from the network, checked before any work on the data. A refusal is one line
/// that names the limit.
public final class Limits {
  /// Docker's objects have ten levels at most.
  public static final int JSON_DEPTH_MAX = 50;

  /// Limit of one request: a config of 1,000 kB, Docker's largest object, is 1,334 kB in base64.
  public static final int BODY_BYTES_MAX = 2 << 20;

  /// Limit of all requests that members and operators have open at a time. The smallest heap has
  /// 256 MB, and a request needs several times its length while it is handled.
  public static final int BODIES_BYTES_MAX = 24 << 20;

  /// Limit of a stack that is sent as one document, with its secrets and configs in base64.
  public static final int STACK_BYTES_MAX = 8 << 20;

  /// Limit of the services that one deployment changes. They share an entry of the log, which has 4
  /// MiB. The rest is for the addresses and ports that the leader gives them.
  public static final int STACK_SERVICES_BYTES_MAX = 3 << 20;

  /// Limit of a backup that a daemon with the smallest heap restores.
  public static final int BACKUP_BYTES_MAX = 64 << 20;

  /// Limit of one request without a client certificate: a join token has 86 characters, a
  /// certificate request about 500.
  public static final int STRANGER_BODY_BYTES_MAX = 8 << 10;

  /// Limit of all requests without a client certificate that are open at a time.
  public static final int STRANGERS_BODIES_BYTES_MAX = 512 << 10;

  /// Limit of connections without a client certificate; each needs up to 100 kB for TLS.
  /// Connections of members do not count after the handshake.
  public static final int STRANGERS_MAX = 64;

  /// The same limit for one address. A container shares the address of its host, whose agent must
  /// still be able to connect.
  public static final int STRANGERS_PER_ADDRESS_MAX = 32;

  /// Limit of one text in a spec.
  public static final int TEXT_BYTES_MAX = 32_000;

  /// Limit of one environment variable, which is Linux's own.
  public static final int ENV_BYTES_MAX = (128 << 10) - 1;

  /// Limit of a service's spec. Its nodes get a copy with each task.
  public static final int SERVICE_SPEC_BYTES_MAX = 512 << 10;

  /// The data of all secrets and configs in base64, which every manager has in its heap.
  public static final int FILES_BYTES_MAX = 20 << 20;

  /// Limit of the spec of a node or of the swarm, and of a node's description.
  public static final int SPEC_BYTES_MAX = 64 << 10;

  /// Limit of the entries of any list in a spec: as many as a service may have ingress ports.
  public static final int ENTRIES_MAX = 2_000;

  /// Limit of a task's message. An engine's error may contain the output of a command.
  public static final int TASK_TEXT_MAX = 4_000;

  /// Every manager keeps the last thousand ids in memory.
  public static final int REQUEST_ID_MAX = 128;

  /// Limit of a quoted value in a refusal.
  private static final int QUOTED_MAX = 100;

  private Limits() {}

  /// The beginning of `text`, for quoting in a refusal.
  public static String shortened(String text) {
    return shortened(text, QUOTED_MAX);
  }

  public static String shortened(String text, int max) {
    return text.length() <= max ? text : text.substring(0, max) + "...";
  }

  /// The longest request of a restore that a daemon with this heap limit accepts.
  public static int restoreBytesMax(long heapBytes) {
    return Math.clamp(heapBytes / 4, BACKUP_BYTES_MAX, 1 << 30);
  }
}
