package skep.cluster.raft;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import skep.cluster.seal.DataKeys;
import skep.model.Feature;

/// Access to the log file and to the record of what was acknowledged ({@link AckRecord}). A port,
/// so that a simulation can lose data that was not forced.
public interface LogStorage extends Closeable {

  /// Opens the existing file, or a new empty one.
  LogFile open() throws IOException;

  /// Creates an empty file beside the live one, replacing the rest of an earlier attempt.
  LogFile create() throws IOException;

  /// Forces `created` and makes it the live file. After a crash, one of the two files exists,
  /// complete.
  void replace(LogFile created) throws IOException;

  /// Reads the record of what was acknowledged; empty if there is none.
  byte[] readAcks();

  /// Writes `page` into that record, bypassing the operating system's cache: the next force of the
  /// log makes the page durable too. Position and length are multiples of {@link
  /// AckRecord#BLOCK_BYTES}.
  void writeAcks(long position, ByteBuffer page) throws IOException;

  /// Returns when the pages of that record are durable.
  void forceAcks() throws IOException;

  /// Starts the same without waiting, because a busy disk may take longer than the other managers
  /// wait for a heartbeat.
  void forceAcksSoon();

  /// Closes the files of that record; another write reopens them.
  @Override
  void close() throws IOException;

  /// Name for messages.
  String name();

  /// Keys that seal the records.
  DataKeys keys();

  /// An open file. Not thread-safe.
  interface LogFile extends Closeable {
    long size() throws IOException;

    /// Fills `target` from `position` on, or up to the end of the file.
    ///
    /// @throws CorruptLogException when the disk cannot read the data
    void read(ByteBuffer target, long position) throws IOException;

    /// Writes all of `source` at the end.
    void append(ByteBuffer source) throws IOException;

    /// Returns when everything appended so far is durable.
    void force() throws IOException;

    void truncate(long size) throws IOException;
  }

  /// The log on disk lacks something that this manager acknowledged. The manager must not vote with
  /// it: it could undo acknowledged writes or vote twice. The message tells the operator the file,
  /// the position and the problem.
  final class CorruptLogException extends IOException {
    private static final long serialVersionUID = 1L;

    CorruptLogException(String file, long offset, String what) {
      super("the manager's log is damaged: %s at byte %d: %s".formatted(file, offset, what));
    }
  }

  /// A newer version of skep wrote this log. It is intact, but this version must not use it,
  /// because it would ignore what it cannot read. The message is for the operator.
  final class NewerLogException extends IOException {
    private static final long serialVersionUID = 1L;

    /// @param what this version cannot read
    NewerLogException(String file, String what) {
      super(
          "the manager's log %s was written by a newer version of skep (%s, this version has level %d): upgrade skep on this host"
              .formatted(file, what, Feature.LEVEL));
    }
  }

  /// The newest entry of a manager's log. Of two managers in one group, the one with the later end
  /// has every acknowledged entry that the other has.
  ///
  /// @param term of the entry
  /// @param index 0 for an empty log
  record LogEnd(int term, long index) implements Comparable<LogEnd> {
    @Override
    public int compareTo(LogEnd other) {
      return Comparator.comparingInt(LogEnd::term)
          .thenComparingLong(LogEnd::index)
          .compare(this, other);
    }
  }
}
