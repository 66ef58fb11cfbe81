package skep.cluster.data.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.Inodes;
import skep.base.Subprocess;
import skep.base.testing.Seeds;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.SyncReport;
import skep.protocol.tree.Utf8Paths;

@EnabledOnOs(OS.LINUX)
final class VolumeSyncTest {
  private static final List<String> PATHS = List.of("a", "b", "d", "d/a", "d/e", "d/e/a", "f/a");

  @TempDir Path directory;

  private final SampleTrees trees = new SampleTrees();

  /// Of a disk of 100 MB, whose reserve is 5 MB.
  private long freeBytes = 50_000_000;

  private Inodes inodes = Inodes.UNLIMITED;
  private final TreeSpace space =
      new TreeSpace(Path.of("/volume"), () -> new DiskBudget(100_000_000, freeBytes, 0, inodes));
  private final TreeWriter writer = new TreeWriter(trees, 0, space);
  private Path data;
  private VolumeSync volume;

  @BeforeEach
  void createVolume() throws IOException {
    data = Files.createDirectory(Files.createTempDirectory(directory, "v").resolve("_data"));
    volume = new VolumeSync(data);
  }

  /// `-` deletes.
  private void serviceWrites(Map<String, String> files) throws IOException {
    for (var file : files.entrySet()) {
      var path = data.resolve(Utf8Paths.of(file.getKey()));
      for (var up = FileTree.parent(file.getKey()); !up.isEmpty(); up = FileTree.parent(up)) {
        if (Files.isRegularFile(data.resolve(up), NOFOLLOW_LINKS)) {
          Files.delete(data.resolve(up));
        }
      }
      Directories.deleteTree(path);
      Files.createDirectories(path.getParent());
      if (file.getValue().startsWith("@")) {
        Files.createSymbolicLink(path, Path.of(file.getValue().substring(1)));
      } else if (!file.getValue().equals("-")) {
        Files.writeString(path, file.getValue());
      }
    }
  }

  private Map<String, String> content() throws IOException {
    var files = new TreeMap<String, String>();
    try (var paths = Files.walk(data)) {
      for (var path : paths.filter(each -> !Files.isDirectory(each, NOFOLLOW_LINKS)).toList()) {
        files.put(
            Utf8Paths.text(data.relativize(path)),
            Files.isSymbolicLink(path)
                ? "@" + Files.readSymbolicLink(path)
                : Files.readString(path));
      }
    }
    return files;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # filled with | service writes | next tree     | result        | conflicts
          a=1 b=1       | ''             | a=2 c/d=1     | a=2 c/d=1     | ''
          a=1           | a=x db=x       | a=1           | a=x db=x      | ''
          a=1           | a=x            | a=2           | a=x           | a
          a=1           | a=2            | a=2           | a=2           | ''
          a=1           | a=x            | ''            | a=x           | a
          a=1           | a=-            | a=1           | ''            | ''
          a=1           | a=-            | a=2           | a=2           | ''
          ''            | a=x            | a=1           | a=x           | a
          a=1           | ''             | a=?           | a=1           | ''
          a=~1          | ''             | ''            | a=1           | ''
          a=~1          | ''             | a=2           | a=2           | ''
          a=~1          | a=x            | a=1           | a=x           | ''
          d/a=1         | d/b=x          | ''            | d/b=x         | ''
          d/a=1         | ''             | d=1           | d=1           | ''
          d/a=1         | d/b=x          | d=1           | d/b=x         | d
          d=1           | ''             | d/a=1         | d/a=1         | ''
          d=1           | d=x            | d/a=1         | d=x           | d/a
          a=@b          | ''             | a=@c          | a=@c          | ''
          a=@b          | ''             | a/b=1         | a/b=1         | ''
          d/a=1 e/z=1   | d=@e           | d/a=2 e/z=1   | d=@e e/z=1    | d/a
          ä/ö=1         | ''             | ä/ö=2 ü=1     | ä/ö=2 ü=1     | ''
          """)
  void only_what_no_service_wrote_is_replaced(
      String first, String written, String next, String result, String conflicts)
      throws IOException {
    volume.fill(1, trees.of(first), writer);
    serviceWrites(SampleTrees.parse(written));

    var report = volume.compare(trees.of(next));
    var left = volume.update(2, trees.of(next), "", writer);

    assertThat(String.join(" ", report.conflicts())).isEqualTo(conflicts);
    assertThat(left).isEqualTo(report.conflicts());
    assertThat(content()).isEqualTo(SampleTrees.parse(result));
    assertThat(volume.compare(trees.of(next)).changed()).isEqualTo(left);
  }

  @Test
  void a_fill_that_would_enter_the_reserve_writes_nothing() throws IOException {
    var tree = trees.of(Map.of("a", "x".repeat(600_000), "b", "x".repeat(600_000)));
    freeBytes = 6_000_000;

    assertThatThrownBy(() -> volume.fill(1, tree, failingAfter(0)))
        .hasMessage(
            "not enough disk space: the files need 1.144MiB and a reserve of 4.768MiB in /volume; free disk space on that node");
    assertThat(volume.isFilled()).isFalse();

    freeBytes = 7_000_000;
    volume.fill(1, tree, writer);
    assertThat(volume.isFilled()).isTrue();
  }

  @Test
  void a_fill_leaves_the_reserve_of_inodes() {
    inodes = new Inodes(51, 1000);

    assertThatThrownBy(() -> volume.fill(1, trees.of("a=1 b=2"), failingAfter(0)))
        .hasMessageStartingWith("not enough inodes");
  }

  @Test
  void an_update_that_would_enter_the_reserve_changes_nothing() throws IOException {
    volume.fill(1, trees.of("a=1 b=1"), writer);
    freeBytes = 5_000_000;

    volume.requireSpace(trees.of("a=1"), space);
    assertThatThrownBy(() -> volume.requireSpace(trees.of("a=2"), space))
        .hasMessageStartingWith("not enough disk space");
    assertThatThrownBy(() -> volume.update(2, trees.of("a=2"), "", failingAfter(0)))
        .hasMessageStartingWith("not enough disk space");
    assertThat(volume.version()).isEqualTo(1);
    assertThat(content()).isEqualTo(SampleTrees.parse("a=1 b=1"));
  }

  @Test
  void what_writes_no_file_works_on_a_full_disk() throws IOException {
    freeBytes = 0;

    volume.fill(1, trees.of(""), writer);
    volume.update(2, trees.of(""), "", writer);
    volume.provide("logs", writer);

    assertThat(data.resolve("logs")).isDirectory();
  }

  @Test
  void a_disk_that_fills_meanwhile_gets_its_space_back() throws IOException {
    var crowded =
        new TreeWriter(
            (digest, size, out) -> {
              trees.copy(digest, size, out);
              freeBytes = 5_000_000;
            },
            0,
            space);

    assertThatThrownBy(() -> volume.fill(1, trees.of("a=1 b=2"), crowded))
        .hasMessageContaining("except for its reserve");
    assertThat(volume.isFilled()).isFalse();
    assertThat(Directories.list(data.resolve("..").normalize())).containsExactly(data);

    freeBytes = 50_000_000;
    volume.fill(1, trees.of("a=1 b=2"), writer);
    assertThatThrownBy(() -> volume.update(2, trees.of("a=3 b=4"), "", crowded))
        .hasMessageContaining("except for its reserve");
    assertThat(content()).isEqualTo(SampleTrees.parse("a=1 b=2"));
    assertThat(data.resolveSibling("skep-staging")).doesNotExist();
  }

  @Test
  void a_closed_volume_confirms_only_all_of_its_tracked_files_at_once() throws IOException {
    assertThat(volume.confirm(trees.of("a=1"))).contains(SyncReport.UNFILLED);
    volume.fill(3, trees.of("a=1 d/b=2 seeded=~3"), writer);
    serviceWrites(Map.of("a", "x", "written", "4"));
    var otherOwner = new TreeMap<>(trees.of("a=1 d/b=2").entries());
    otherOwner.replaceAll(
        (_, it) -> new TreeEntry(it.kind(), it.mode(), 7, 7, it.size(), it.content(), 0, true));

    assertThat(volume.confirm(new FileTree(otherOwner)))
        .contains(new SyncReport(true, 3, List.of(), List.of(), List.of(), Set.of()));
    for (var guess :
        List.of("", "a=1", "a=1 d/b=?", "a=x d/b=2", "a=1 d/b=2 seeded=3", "a=1 d/b=2 written=4")) {
      assertThat(volume.confirm(trees.of(guess))).as(guess).isEmpty();
    }
  }

  @Test
  void long_runs_of_zeros_become_holes() throws Exception {
    var zeros = "\0".repeat(2 << 20);
    var files =
        Map.of("all", zeros, "inner", "a" + zeros + "b", "last", "a" + zeros, "short", "\0");

    volume.fill(1, trees.of(files), writer);

    for (var file : files.entrySet()) {
      assertThat(data.resolve(file.getKey())).hasBinaryContent(file.getValue().getBytes(UTF_8));
    }
    var usage = Subprocess.of(List.of("du", "-sk", data.toString())).run().stdout();
    assertThat(Integer.parseInt(usage.split("\\s", 2)[0])).as("KiB on disk").isLessThan(1024);
  }

  @Test
  void a_directory_keeps_its_sticky_bit() throws IOException {
    var sticky = new TreeEntry(EntryKind.DIRECTORY, 01777, 0, 0, 0, "", 0, false);

    volume.fill(1, new FileTree(new TreeMap<>(Map.of("", sticky))), writer);

    assertThat(Files.getAttribute(data, "unix:mode")).isEqualTo(041777);
  }

  @Test
  void a_write_during_the_update_is_kept() throws IOException {
    volume.fill(1, trees.of("a=1"), writer);
    var racing =
        new TreeWriter(
            (digest, size, out) -> {
              serviceWrites(Map.of("a", "x"));
              trees.copy(digest, size, out);
            },
            0,
            space);

    assertThat(volume.update(2, trees.of("a=2"), "", racing)).containsExactly("a");
    assertThat(data.resolve("a")).hasContent("x");
  }

  @Test
  void a_mounted_file_keeps_its_inode_and_the_mode_that_the_service_gave_it() throws IOException {
    volume.fill(1, trees.of("a=long"), writer);
    var file = Files.setAttribute(data.resolve("a"), "unix:mode", 0600);
    var before = Files.readAttributes(file, "unix:ino,mode");

    volume.update(2, trees.of("a=2"), "a", writer);

    assertThat(file).hasContent("2");
    assertThat(Files.readAttributes(file, "unix:ino,mode")).isEqualTo(before);
  }

  @Test
  void a_volume_that_was_copied_without_its_record_loses_nothing() throws IOException {
    serviceWrites(SampleTrees.parse("a=1 b=x"));

    assertThat(volume.isFilled()).isTrue();
    assertThat(volume.update(1, trees.of("a=1 b=1 c=1"), "", writer)).containsExactly("b");
    assertThat(content()).isEqualTo(SampleTrees.parse("a=1 b=x c=1"));
  }

  @Test
  void a_missing_mount_source_is_created_and_a_link_is_refused() throws IOException {
    volume.fill(1, trees.of("link=@elsewhere"), writer);

    volume.provide("var/data", writer);

    assertThat(data.resolve("var/data")).isEmptyDirectory();
    assertThatThrownBy(() -> volume.provide("link/data", writer)).hasMessageContaining("link is a");
  }

  @Test
  void random_edits_and_interruptions_never_lose_a_services_write() throws IOException {
    runSeeds(8);
  }

  @Test
  @Tag("slow")
  @Tag("long")
  void the_same_with_many_seeds() throws IOException {
    runSeeds(1_000);
  }

  private void runSeeds(int count) throws IOException {
    for (long seed : Seeds.from(0, count).toArray()) {
      createVolume();
      var random = new Random(seed);
      var local = randomFiles(random, "0");
      assertInterruptedFillLeavesNothing(trees.of(local), random);
      volume.fill(1, trees.of(local), writer);
      boolean isPristine = true;
      for (int version = 2; version < 7; version++) {
        if (random.nextInt(3) == 0) {
          serviceWrites(Map.of(PATHS.get(random.nextInt(PATHS.size())), "service" + version));
          isPristine = false;
        }
        var written = content();
        written.values().removeIf(text -> !text.startsWith("service"));
        local = randomFiles(random, String.valueOf(version));
        var tree = trees.of(local);
        try {
          volume.update(version, tree, "", failingAfter(random.nextInt(4)));
        } catch (IOException interrupted) {
          assertThat(volume.version()).isEqualTo(version - 1);
        }
        var conflicts = volume.update(version, tree, "", writer);

        assertThat(content()).as("seed %d", seed).containsAllEntriesOf(written);
        assertThat(volume.compare(tree).changed()).as("seed %d", seed).isEqualTo(conflicts);
        if (isPristine) {
          assertThat(content()).as("seed %d", seed).isEqualTo(local);
        }
      }
    }
  }

  private void assertInterruptedFillLeavesNothing(FileTree tree, Random random) throws IOException {
    int files = (int) tree.entries().values().stream().filter(entry -> entry.size() > 0).count();
    if (files > 0) {
      var failing = failingAfter(random.nextInt(files));
      assertThatThrownBy(() -> volume.fill(1, tree, failing)).hasMessage("interrupted");
      assertThat(volume.isFilled()).isFalse();
      assertThat(data).isEmptyDirectory();
    }
  }

  private TreeWriter failingAfter(int files) {
    var left = new AtomicInteger(files);
    return new TreeWriter(
        (digest, size, out) -> {
          if (left.getAndDecrement() == 0) {
            throw new IOException("interrupted");
          }
          trees.copy(digest, size, out);
        },
        0,
        space);
  }

  private static Map<String, String> randomFiles(Random random, String version) {
    var files = new TreeMap<String, String>();
    for (var path : PATHS) {
      if (random.nextBoolean()
          && files.keySet().stream().noneMatch(p -> path.startsWith(p + "/"))) {
        files.put(path, random.nextBoolean() ? "same" : version);
      }
    }
    return files;
  }
}
