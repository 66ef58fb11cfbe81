package skep.shell.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import skep.base.AtomicFile;
import skep.base.text.TextFile;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.compose.ComposeApp;
import skep.compose.ComposeConfig;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.compose.ComposeProject;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;
import skep.spec.ProjectBackup;

/// The Compose file that gets the lines of `skep backup --setup`: the first one that `up` reads.
/// Each method reads it again, because the user may edit it during the first backup.
record SetupFile(ProjectOptions options) {
  /// Stands for the real lines, which are known only after the secrets are stored.
  private static final String SAMPLE =
      ProjectBackup.KEY + ":\n  repo: /backups\n  password-secret: password\n";

  private static final String BY_HAND =
      "run the command without --write, and add the printed lines yourself";

  /// The path as the user would write it.
  String name() {
    var here = Path.of(options.source().directory());
    return (path().startsWith(here) ? here.relativize(path()) : path()).toString();
  }

  /// Changes nothing.
  ///
  /// @throws UserError if [#add] would fail
  void check() {
    try {
      var _ = edited(SAMPLE);
      var real = path().toRealPath();
      if (!Files.isWritable(real)) {
        throw refused("it is read-only");
      }
      var trial = Files.createTempFile(real.resolveSibling("."), ".", ".tmp");
      try {
        copyOwnerAndMode(real, trial);
      } finally {
        Files.delete(trial);
      }
    } catch (IOException e) {
      throw refused(FileTrouble.reason(e));
    }
  }

  /// @throws UserError if the file stays as it was
  void add(String lines) {
    try {
      var bytes = edited(lines);
      AtomicFile.atTargetOf(path())
          .fill(temporary -> copyOwnerAndMode(path(), Files.write(temporary, bytes)));
    } catch (IOException e) {
      throw refused(FileTrouble.reason(e));
    }
  }

  /// Whether the shell's `>>` would spoil the file. False if there is no file to read.
  boolean wouldBreakWith(String lines) {
    if (regularFile().isEmpty()) {
      return false;
    }
    try {
      var before = Files.readAllBytes(path());
      return !addsOnlyTheKey(before, (new String(before, UTF_8) + lines).getBytes(UTF_8));
    } catch (IOException _) {
      return false; // `up` reports it.
    }
  }

  private Optional<Path> regularFile() {
    return ComposeApp.firstFile(options)
        .map(Path::of)
        .filter(file -> file.isAbsolute() && Files.isRegularFile(file));
  }

  private Path path() {
    return regularFile()
        .orElseThrow(() ->
            new UserError(
                Exit.FAILED,
                "--write found no Compose file to add the lines to",
                "run it in the project's directory, or name a regular file with -f"));
  }

  private byte[] edited(String lines) throws IOException {
    if (TextFile.isUtf16(Files.readAllBytes(path()))) {
      throw refused(TextFile.NOT_UTF_8);
    }
    var layout = YamlLayout.of(Files.readString(path()));
    if (layout.isFlow()) {
      throw refused("it is JSON, or YAML in flow style");
    }
    var before = layout.text().getBytes(UTF_8);
    // A repeated setup replaces the file's `max-pause`, which was too short for the backup.
    var kept =
        lines.contains("max-pause:")
            ? layout.text().replaceFirst("(?m)^ +max-pause:.*\\R?", "")
            : layout.text();
    for (var text : YamlLayout.of(kept).with(lines)) {
      if (addsOnlyTheKey(before, text.getBytes(UTF_8))) {
        return text.getBytes(UTF_8);
      }
    }
    var faults = faults(reading(before));
    if (!faults.isEmpty()) {
      throw new UserError(Exit.FAILED, faults.getFirst().toString(), "correct it first");
    }
    throw refused(
        layout.text().contains(ProjectBackup.KEY + ": {")
            ? "it has that key in flow style"
            : "the project would not read back with just that key added");
  }

  /// Faults that the project has already do not count: `up` may get variables that setup lacks.
  private boolean addsOnlyTheKey(byte[] before, byte[] after) {
    var old = ComposeConfig.readLeniently(reading(before)).complete();
    var next = ComposeConfig.readLeniently(reading(after)).complete();
    var settings = next.get(ProjectBackup.KEY);
    return settings.get("repo").isPresent()
        && settings
            .get(ProjectBackup.EXCLUDE)
            .equals(old.get(ProjectBackup.KEY).get(ProjectBackup.EXCLUDE))
        && next.with(ProjectBackup.KEY, old.get(ProjectBackup.KEY)).equals(old)
        && faults(reading(after)).size() == faults(reading(before)).size();
  }

  private static List<Fault> faults(ProjectOptions project) {
    try {
      var _ = ComposeConfig.read(project);
      return List.of();
    } catch (ComposeException e) {
      return e.faults();
    }
  }

  /// The project as it would be with this content in the file.
  private ProjectOptions reading(byte[] content) {
    var source = options.source();
    var files = new ReplacedFile(source.files(), path().toString(), content);
    return options.withSource(
        new Source(
            source.composeFiles(),
            source.directory(),
            source.environment(),
            source.profiles(),
            files));
  }

  /// The mode comes last, because a change of owner clears some of its bits.
  private static void copyOwnerAndMode(Path from, Path to) throws IOException {
    for (var attribute : List.of("unix:uid", "unix:gid", "unix:mode")) {
      var value = Files.getAttribute(from, attribute);
      if (!value.equals(Files.getAttribute(to, attribute))) {
        try {
          Files.setAttribute(to, attribute, value);
        } catch (IOException e) {
          throw new IOException("its owner and mode cannot be kept", e);
        }
      }
    }
  }

  private UserError refused(String reason) {
    return new UserError(
        Exit.FAILED,
        "cannot add %s to %s: %s".formatted(ProjectBackup.KEY, name(), reason),
        BY_HAND);
  }

  private static final class ReplacedFile implements ComposeProject.Files {
    private final ComposeProject.Files others;
    private final String replaced;
    private final byte[] content;

    ReplacedFile(ComposeProject.Files others, String replaced, byte[] content) {
      this.others = others;
      this.replaced = replaced;
      this.content = content;
    }

    @Override
    public Optional<byte[]> read(String path) {
      return Path.of(path).equals(Path.of(replaced)) ? Optional.of(content) : others.read(path);
    }

    @Override
    public boolean isDirectory(String path) {
      return others.isDirectory(path);
    }

    @Override
    public OptionalLong size(String path) {
      return others.size(path);
    }
  }
}
