package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;

/// The file that SQLite writes beside a database. If only the database is mounted, that file is in
/// the container.
public enum SqliteLog {
  JOURNAL("journal"),
  WAL("WAL");

  /// The length of a header up to its write version, which is 2 in WAL mode.
  public static final int HEADER_BYTES = 19;

  private static final byte[] MAGIC = "SQLite format 3\0".getBytes(US_ASCII);

  private final String word;

  SqliteLog(String word) {
    this.word = word;
  }

  /// Empty unless the header is that of a SQLite database.
  public static Optional<SqliteLog> of(byte[] header) {
    return header.length < HEADER_BYTES
            || !Arrays.equals(MAGIC, Arrays.copyOf(header, MAGIC.length))
        ? Optional.empty()
        : Optional.of(header[HEADER_BYTES - 1] == 2 ? WAL : JOURNAL);
  }

  /// The failure of a backup that has the database without this file.
  public IOException missing(String database) {
    return new IOException(
        ("%s is a SQLite database whose %s is in its container, so a backup of the file is"
                + " incomplete; mount its directory instead")
            .formatted(database, word));
  }
}
