package skep.shell.line;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.common.UserDirectories;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;

/// The aliases and settings with which the interactive shell and the dashboard begin. Scripts and
/// single commands never read them, and no file of the working directory is read.
public final class StartupFile {
  private static final int MOST_BYTES = 1 << 16;

  /// What `.inputrc` says between `$if` and `$endif` is meant for other programs or terminals.
  private static final Pattern CONDITIONAL = Pattern.compile("(?ms)^\\s*\\$if\\b.*?^\\s*\\$endif");

  private static final Pattern EDITING_MODE =
      Pattern.compile("(?mi)^\\s*set\\s+editing-mode\\s+(vi|emacs)\\b");

  private StartupFile() {}

  /// Takes the editing mode from `.inputrc`, and then runs the file's lines.
  ///
  /// @return a warning for each line that was not used
  public static List<String> read(LineWords words, Map<String, String> environment) {
    var directories = UserDirectories.of(environment);
    var inputrc = Path.of(environment.getOrDefault("INPUTRC", directories.home() + "/.inputrc"));
    try {
      EDITING_MODE
          .matcher(CONDITIONAL.matcher(text(inputrc)).replaceAll(""))
          .results()
          .forEach(it -> words.set(LineWords.EDITING_MODE, it.group(1).toLowerCase(Locale.ROOT)));
    } catch (IOException _) {
      // The file belongs to other programs, which report what is wrong with it.
    }
    var file = directories.config().resolve("startup");
    var warnings = new ArrayList<String>();
    try {
      var lines = text(file).lines().toList();
      for (int i = 0; i < lines.size(); i++) {
        for (var line : InputLine.parse(lines.get(i), i + 1)) {
          run(line, words)
              .ifPresent(why -> warnings.add("%s:%d: %s".formatted(file, line.number(), why)));
        }
      }
    } catch (IOException e) {
      warnings.add("%s is not used: %s".formatted(file, FileTrouble.reason(e)));
    }
    return warnings;
  }

  /// Reads a file of the user's settings. The text is empty if there is no such file, or if its
  /// path is relative and so would lead into the working directory.
  public static String text(Path file) throws IOException {
    if (!file.isAbsolute() || !Files.isRegularFile(file)) {
      return "";
    }
    if (Files.size(file) > MOST_BYTES) {
      throw new IOException("it is larger than 64 KiB");
    }
    var bytes = Files.readAllBytes(file);
    boolean isUtf16 = bytes.length > 1 && (bytes[0] & 0xfe) == 0xfe;
    return new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
        .replace("\ufeff", "");
  }

  /// Returns why the line was not used.
  private static Optional<String> run(InputLine line, LineWords words) {
    var given = line.words().stream().map(InputLine.Word::text).toList();
    if (line.problem().isPresent()) {
      return line.problem().map(InputLine.Problem::message);
    }
    try {
      if (line.shell().isEmpty() && given.size() == 3 && given.getFirst().equals("set")) {
        words.set(given.get(1), given.get(2));
      } else if (line.shell().isEmpty() && given.size() > 1 && given.getFirst().equals("alias")) {
        given.stream().skip(1).forEach(words::alias);
      } else {
        return Optional.of("only `alias NAME='WORDS'` and `set NAME VALUE` can stand here");
      }
      return Optional.empty();
    } catch (UserError e) {
      return Optional.of(e.getMessage() + (e.hint().isEmpty() ? "" : "; " + e.hint()));
    }
  }
}
