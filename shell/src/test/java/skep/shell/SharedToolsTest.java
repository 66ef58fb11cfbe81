package skep.shell;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Keeps one copy of each tool of `skep.base` in all modules. Each exception has its reason.
final class SharedToolsTest {
  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar"))
          .importPackages("skep");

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
  void commands_make_paths_absolute_by_process_directory() throws IOException {
    assertThat(
            sourcesWith(
                "(?s)package skep\\.(shell|common|project|tui|bootstrap).*\\.toAbsolutePath\\("))
        .containsExactly("UninstallCommand.java"); // The class path is relative to the start.
  }

  /// An exception of the JDK or a library may have no message, which would be printed as "null".
  /// skep's own have one, as does what parsers throw. The listed classes check for null themselves.
  @Test
  void messages_of_foreign_exceptions_are_read_by_failures() {
    noClasses()
        .that()
        .haveNameNotMatching(
            ".*\\.(Failures|ForwardClient|Joining|LeaderLoop|LinuxOverlay|ManagerReports|OutgoingHttp"
                + "|TransferStream)(\\$.*)?")
        .should()
        .accessTargetWhere(
            describe(
                "getMessage of a foreign exception",
                (JavaAccess<?> access) ->
                    access.getName().matches("get(Localized)?Message")
                        && access.getTargetOwner().isAssignableTo(Throwable.class)
                        && !access.getTargetOwner().isAssignableTo(IllegalArgumentException.class)
                        && !access.getTargetOwner().getName().startsWith("skep.")))
        .because("Failures.message never gives null")
        .check(CLASSES);
  }

  /// An exception's `toString` begins with its class. Only logs and reports of a bug may show that;
  /// the exception in such a report is named `bug`, or the text says "internal error".
  @Test
  void exceptions_become_text_by_failures() throws IOException {
    var found = new TreeSet<String>();
    for (var file : ShellLayersTest.sources()) {
      var code =
          Files.readString(file)
              .replaceAll("\"[^\"\n]*(internal error|a bug in skep)[^\"\n]*\"", "LOG.log(")
              .replaceAll("\"([^\"\\\\\n]++|\\\\.)*+\"|//.*", "\"\"")
              .replaceAll("LOG\\s*\\.log\\([^;]*", "");
      for (var declared : THROWABLE.matcher(code).results().toList()) {
        var name = declared.group(1);
        var method = code.substring(declared.end()).split("\n  }\n|String " + name + "\\b", 2)[0];
        Pattern.compile(AS_TEXT.replace("NAME", name + "(\\.getCause\\(\\))?"))
            .matcher(method)
            .results()
            .forEach(use -> found.add(file.getFileName() + ": " + use.group()));
      }
    }
    // AuthClient prepares the text for its log.
    assertThat(found).containsExactly("AuthClient.java: failure.getClass().get");
  }

  /// With a file but without `-d` or `-f`, uutils' `sync` flushes every file system.
  @Test
  void scripts_sync_only_what_they_name() throws IOException {
    var plain = "(?m)(^ *|&& |; |\\|\\| )sync [\"%$/]";
    assertThat(sourcesWith(plain)).isEmpty();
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
  void trees_are_deleted_by_directories() throws IOException {
    onlyIn("(File|Path)Utils\\.(delete|clean|forceDelete).*", "Directories");
    assertThat(sourcesWith("(?s)Files\\.walk(FileTree)?\\(.{0,900}(Files\\.|::)delete")).isEmpty();
  }

  /// Finds the usual formulas: a shift or power by a count of failures, or a delay that doubles
  /// itself. AdaptiveTimeouts computes a factor for MicroRaft, not a delay.
  @Test
  void delays_grow_by_backoff() throws IOException {
    assertThat(
            sourcesWith(
                "(<<|Math\\.pow)[^;]*(failures|tries|attempts|rounds|doublings)"
                    + "|\\b(\\w+) = [^;]*\\b\\3\\.multipliedBy\\(2\\)"))
        .containsExactlyInAnyOrder("Backoff.java", "AdaptiveTimeouts.java");
  }

  private static void onlyIn(String members, String classes) {
    var pattern = Pattern.compile(members);
    noClasses()
        .that()
        .haveNameNotMatching(".*\\.(" + classes + ")(\\$.*)?")
        .should()
        .accessTargetWhere(
            describe(
                members,
                (JavaAccess<?> access) ->
                    pattern
                        .matcher(access.getTargetOwner().getSimpleName() + "." + access.getName())
                        .matches()))
        .because("skep.base has a tool for this")
        .check(CLASSES);
  }

  private static List<String> sourcesWith(String regex) throws IOException {
    var pattern = Pattern.compile(regex);
    var names = new ArrayList<String>();
    for (var file : ShellLayersTest.sources()) {
      if (pattern.matcher(Files.readString(file)).find()) {
        names.add(file.getFileName().toString());
      }
    }
    return names;
  }
}
