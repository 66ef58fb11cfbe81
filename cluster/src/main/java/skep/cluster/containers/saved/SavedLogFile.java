package skep.cluster.containers.saved;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.avaje.jsonb.Json;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import skep.base.AtomicFile;
import skep.cluster.engine.LineJoiner;
import skep.cluster.engine.LogOwner;
import skep.cluster.engine.TaskStreams.LogPiece;
import skep.model.Fields;
import skep.model.ModelJson;

/// The file of a saved log: gzipped JSON lines, a header and then the log. What is known only after
/// the last line is in its name, `FIRST-LAST-LINES-whole|cut-TASK.gz`, with times in milliseconds.
/// Files are not synced, so a power cut may tear one.
final class SavedLogFile {
  private static final Pattern NAME =
      Pattern.compile("(\\d{1,15})-(\\d{1,15})-(\\d{1,9})-(whole|cut)-\\w+\\.gz");

  private SavedLogFile() {}

  @Json
  record FileHeader(LogOwner owner, boolean isFirstFailure) {
    FileHeader {
      owner = Fields.need(owner, "owner");
    }
  }

  /// Empty if the file is not a saved log, or is torn within its header.
  static Optional<SavedLog> describe(Path file) {
    var name = NAME.matcher(String.valueOf(file.getFileName()));
    if (!name.matches()) {
      return Optional.empty();
    }
    try (var reader = new LogReader(file)) {
      var header = reader.next(FileHeader.class).orElseThrow(IOException::new);
      return Optional.of(
          new SavedLog(
              file,
              header.owner(),
              Instant.ofEpochMilli(Long.parseLong(name.group(1))),
              Instant.ofEpochMilli(Long.parseLong(name.group(2))),
              Integer.parseInt(name.group(3)),
              Files.size(file),
              name.group(4).equals("cut"),
              header.isFirstFailure()));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /// Reads the lines of a file in turn.
  static final class LogReader implements Closeable {
    private final BufferedReader in;
    private final LineJoiner joiner = new LineJoiner();
    private final ArrayDeque<LogPiece> joined = new ArrayDeque<>();

    LogReader(Path file) throws IOException {
      var bytes = Files.newInputStream(file);
      try {
        in = new BufferedReader(new InputStreamReader(new GZIPInputStream(bytes), UTF_8));
      } catch (IOException e) {
        bytes.close();
        throw e;
      }
    }

    /// The next line after the header. Earlier versions saved lines in pieces of 1 KiB.
    Optional<LogPiece> nextLine() throws IOException {
      while (joined.isEmpty()) {
        var next = next(LogPiece.class);
        if (next.isEmpty()) {
          joined.addAll(joiner.end());
          break;
        }
        var piece = next.get();
        joined.addAll(joiner.add(piece.time(), piece.isError(), piece.bytes(), !piece.isPartial()));
      }
      return Optional.ofNullable(joined.poll());
    }

    /// @throws IOException if the file is damaged from here on
    <T> Optional<T> next(Class<T> type) throws IOException {
      try {
        return Optional.ofNullable(in.readLine()).map(line -> ModelJson.read(type, line));
      } catch (IllegalArgumentException e) {
        throw new IOException("unreadable line", e);
      }
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }

  /// Writes a temporary file, which is deleted on `close` unless it was finished.
  static final class LogWriter implements Closeable {
    private final Path temporary;
    private final String taskId;
    private final BufferedWriter out;
    private long firstMillis = Long.MAX_VALUE;
    private long lastMillis;
    private int lines;
    private boolean isOpen;

    LogWriter(Path directory, FileHeader header) throws IOException {
      var mode = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
      taskId = header.owner().taskId().replaceAll("\\W", "_");
      temporary = Files.createTempFile(directory, "", ".tmp", mode);
      var bytes = Files.newOutputStream(temporary);
      try {
        out = new BufferedWriter(new OutputStreamWriter(new GZIPOutputStream(bytes, 8192), UTF_8));
        out.append(ModelJson.write(header)).append('\n');
      } catch (IOException e) {
        Files.delete(temporary);
        bytes.close();
        throw e;
      }
    }

    void write(LogPiece piece) throws IOException {
      long millis = Math.max(0, piece.time().toEpochMilli());
      firstMillis = Math.min(firstMillis, millis);
      lastMillis = Math.max(lastMillis, millis + 1);
      lines += piece.isPartial() ? 0 : 1;
      isOpen = piece.isPartial();
      out.append(ModelJson.write(piece)).append('\n');
    }

    int lines() {
      return lines + (isOpen ? 1 : 0);
    }

    Path finish(boolean isCut) throws IOException {
      out.close();
      var name =
          firstMillis + "-" + lastMillis + "-" + lines() + (isCut ? "-cut-" : "-whole-") + taskId;
      return AtomicFile.renameUnsynced(temporary, temporary.resolveSibling(name + ".gz"));
    }

    @Override
    public void close() throws IOException {
      try (out) {
        Files.deleteIfExists(temporary);
      }
    }
  }
}
