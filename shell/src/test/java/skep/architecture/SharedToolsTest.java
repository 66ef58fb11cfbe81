package skep.architecture;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.architecture.MainClass.load;
import static skep.architecture.MainClass.membersUsed;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.architecture.MainClass.MemberUse;

/// Keeps one copy of each tool of `skep.base` in all modules. Each exception has its reason.
final class SharedToolsTest {
  private static final Set<MemberUse> FOREIGN_MEMBERS =
      MainClass.ALL.stream()
          .flatMap(each -> each.members().stream())
          .filter(use -> !use.owner().startsWith("skep."))
          .collect(toSet());

  /// Finds the name of an exception: a typed variable, a cause, or a future's failure.
  private static final Pattern THROWABLE =
      Pattern.compile(
          "(?:(?:Throwable|Exception|Error) |var (?=\\w+ =[^;\"]*(?:getCause|unwrap)\\([^;\"]*;)"
              + "|\\.(?:whenComplete|handle)\\(\\s*\\(\\w+, |\\.exceptionally\\(\\s*)(?!bug\\b)([a-z]\\w*)");

  private static final String AS_TEXT =
      "\\+ NAME(?![\\w.(])|(?<![\\w.])NAME( \\+|\\.toString\\(|\\.getClass\\(\\)\\.get)"
          + "|(valueOf|formatted|append)\\(([^;()]*,)?\\s*NAME[,)]|\\? NAME : Failures";

  @Test
  void programs_are_started_by_subprocess() {
    onlyIn("ProcessBuilder\\..*|Runtime\\.exec", "Subprocess");
  }

  @Test
  void files_are_replaced_and_synced_by_atomic_file() {
    // Raft's log keeps its channel open across the rename.
    onlyIn("StandardCopyOption\\.ATOMIC_MOVE|File\\.renameTo", "AtomicFile|DirectoryStorage");
    // VolumeDirectory works by descriptor. BackupDownload must not replace an existing file.
    onlyIn(
        "FileChannel\\.force|FileDescriptor\\.sync",
        "AtomicFile|DirectoryStorage|VolumeDirectory|BackupDownload");
  }

  /// After `cd`, the JVM's own absolute paths are wrong.
  @Test
  void commands_make_paths_absolute_by_process_directory() {
    assertThat(MainSource.containing(".toAbsolutePath("))
        .filteredOn(
            source -> source.packageName().matches("skep.(shell|common|project|tui|bootstrap).*"))
        .extracting(MainSource::name)
        .containsExactly("UninstallCommand"); // The class path is relative to the start.
  }

  /// An exception of the JDK or a library may have no message, which would be printed as "null".
  /// skep's own have one, as does what parsers throw. The listed classes check for null themselves.
  @Test
  void messages_of_foreign_exceptions_are_read_by_failures() {
    var others =
        except(
            "Failures|ForwardClient|HostCommands|Joining|LeaderLoop|ManagerReports|OutgoingHttp"
                + "|TransferStream");

    assertThat(
            membersUsed(
                others,
                use ->
                    (use.name().equals("getMessage") || use.name().equals("getLocalizedMessage"))
                        && !use.owner().startsWith("skep.")
                        && Throwable.class.isAssignableFrom(load(use.owner()))
                        && !IllegalArgumentException.class.isAssignableFrom(load(use.owner()))))
        .isEmpty();
  }

  /// An exception's `toString` begins with its class. Only logs and reports of a bug may show that;
  /// the exception in such a report is named `bug`, or the text says "internal error".
  @Test
  void exceptions_become_text_by_failures() {
    var found = new TreeSet<String>();
    for (var source :
        MainSource.containing(
                "Throwable ",
                "Exception ",
                "Error ",
                "getCause(",
                "unwrap(",
                ".whenComplete(",
                ".handle(",
                ".exceptionally(")
            .toList()) {
      var code =
          source
              .text()
              .replaceAll("\"[^\"\n]*(internal error|a bug in skep)[^\"\n]*\"", "LOG.log(")
              .replaceAll("\"([^\"\\\\\n]++|\\\\.)*+\"|//.*", "\"\"")
              .replaceAll("LOG\\s*\\.log\\([^;]*", "");
      for (var declared : THROWABLE.matcher(code).results().toList()) {
        var name = declared.group(1);
        int end = code.indexOf("\n  }\n", declared.end());
        var rest = code.substring(declared.end(), end < 0 ? code.length() : end);
        var method = rest.split("String " + name + "\\b", 2)[0];
        Pattern.compile(AS_TEXT.replace("NAME", name + "(\\.getCause\\(\\))?"))
            .matcher(method)
            .results()
            .forEach(use -> found.add(source.name() + ": " + use.group()));
      }
    }
    // AuthClient prepares the text for its log.
    assertThat(found).containsExactly("AuthClient: failure.getClass().get");
  }

  /// With a file but without `-d` or `-f`, uutils' `sync` flushes every file system.
  @Test
  void scripts_sync_only_what_they_name() throws IOException {
    var plain = "(?m)(^ *|&& |; |\\|\\| )sync [\"%$/]";
    assertThat(sourcesWith(plain, "sync ")).isEmpty();
    try (var scripts = Files.list(Path.of("../ssh-bootstrap/src/main/resources/skep/bootstrap"))) {
      assertThat(scripts.filter(Files::isRegularFile))
          .allSatisfy(script -> assertThat(script).content().doesNotContainPattern(plain));
    }
  }

  @Test
  void sha256_comes_from_hashes() {
    onlyIn("MessageDigest\\.getInstance|DigestUtils\\.(sha256.*|get.*)|Hashing\\..*", "Hashes");
  }

  /// Not seen here: VolumeDirectory deletes by descriptor, because containers change its trees, and
  /// CopyStore runs `rm`, because a volume's paths may be too long for Java.
  @Test
  void trees_are_deleted_by_directories() {
    onlyIn("(File|Path)Utils\\.(delete|clean|forceDelete).*", "Directories");
    assertThat(
            sourcesWith("(?s)Files\\.walk(FileTree)?\\(.{0,900}(Files\\.|::)delete", "Files.walk"))
        .isEmpty();
  }

  /// Finds the usual formulas: a shift or power by a count of failures, or a delay that doubles
  /// itself. AdaptiveTimeouts computes a factor for MicroRaft, not a delay.
  @Test
  void delays_grow_by_backoff() {
    assertThat(
            sourcesWith(
                "(<<|Math\\.pow)[^;]*(failures|tries|attempts|rounds|doublings)"
                    + "|\\b(\\w+) = [^;]*\\b\\3\\.multipliedBy\\(2\\)",
                "<<",
                "Math.pow",
                ".multipliedBy(2)"))
        .containsExactlyInAnyOrder("Backoff", "AdaptiveTimeouts");
  }

  /// @param members a regular expression for the simple name of the owner, a dot and the name
  private static void onlyIn(String members, String classes) {
    var pattern = Pattern.compile(members);
    var matching =
        FOREIGN_MEMBERS.stream()
            .filter(use ->
                pattern
                    .matcher(use.toString().substring(use.owner().lastIndexOf('.') + 1))
                    .matches())
            .collect(toSet());
    assertThat(membersUsed(except(classes), matching::contains))
        .as("skep.base has a tool for this")
        .isEmpty();
  }

  private static List<MainClass> except(String classes) {
    var names = List.of(classes.split("\\|"));
    return MainClass.ALL.stream().filter(each -> !names.contains(each.topLevelName())).toList();
  }

  /// @param hints each match of `regex` has one of these texts in it
  private static Stream<String> sourcesWith(String regex, String... hints) {
    var pattern = Pattern.compile(regex);
    return MainSource.containing(hints)
        .filter(source -> pattern.matcher(source.text()).find())
        .map(MainSource::name);
  }
}
