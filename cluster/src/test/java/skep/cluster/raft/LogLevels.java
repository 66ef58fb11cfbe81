package skep.cluster.raft;

/// Shows tests in other packages which version can read a log.
public final class LogLevels {
  private LogLevels() {}

  /// Highest feature level that anything in the log needs; 0 if every version can read it.
  public static int of(RaftLog log) {
    return log.records.level();
  }
}
