package skep.shell.prompt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.attribute.PosixFilePermissions.asFileAttribute;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import skep.base.AtomicFile;

/// The file in which the shell and the dashboard keep typed lines, and which only its owner can
/// read. Each entry is `milliseconds:line`, with backslashes and line ends escaped. Entries are
/// appended, so several processes can share the file.
public record HistoryFile(Path path) {
  static final int KEPT = 10_000;

  private static final int TRIMMED_FROM_BYTES = 1 << 20;
  private static final String OWNER_ONLY = "rw-------";

  /// Earlier dashboards escaped nothing, so any other backslash stands for itself.
  private static final Pattern STAMP_OR_ESCAPE = Pattern.compile("^\\d+:|(\\\\[\\\\nr])");

  /// Below `XDG_STATE_HOME`, else below the home directory.
  public static HistoryFile of(Map<String, String> environment) {
    var home = environment.getOrDefault("HOME", ".");
    var state = environment.getOrDefault("XDG_STATE_HOME", home + "/.local/state");
    return new HistoryFile(Path.of(state, "skep", "history"));
  }

  /// Creates the file, or drops its oldest entries if it has grown too long.
  void prepare() throws IOException {
    Files.createDirectories(path.getParent());
    var mode = PosixFilePermissions.fromString(OWNER_ONLY);
    Files.newByteChannel(path, Set.of(CREATE, APPEND), asFileAttribute(mode)).close();
    // The file may be a link to /dev/null.
    if (Files.isRegularFile(path)) {
      Files.setPosixFilePermissions(path, mode);
    }
    if (Files.size(path) > TRIMMED_FROM_BYTES && entries(2 * KEPT).size() == 2 * KEPT) {
      var newest = String.join("\n", entries(KEPT)) + "\n";
      AtomicFile.atTargetOf(path).permissions(OWNER_ONLY).concurrent().write(newest);
    }
  }

  /// The newest lines, newest last; none if the file cannot be read.
  public List<String> lines(int limit) {
    return entries(limit).stream()
        .map(entry -> STAMP_OR_ESCAPE.matcher(entry).replaceAll(HistoryFile::unescaped))
        .toList();
  }

  private static String unescaped(MatchResult found) {
    return found.group(1) == null ? "" : Matcher.quoteReplacement(found.group().translateEscapes());
  }

  private List<String> entries(int limit) {
    try {
      // Unlike `readAllLines`, this decoding survives a damaged character.
      var all = new String(Files.readAllBytes(path), UTF_8).lines().toList();
      return all.subList(Math.max(0, all.size() - limit), all.size());
    } catch (IOException _) {
      return List.of();
    }
  }

  /// Appends a line, which the caller has checked for secrets. A failure must not stop its command.
  public void add(String line) {
    var escaped = line.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r");
    try {
      prepare();
      Files.writeString(path, Instant.now().toEpochMilli() + ":" + escaped + "\n", APPEND);
    } catch (IOException e) {
      System.getLogger(HistoryFile.class.getName()).log(System.Logger.Level.DEBUG, "history", e);
    }
  }
}
