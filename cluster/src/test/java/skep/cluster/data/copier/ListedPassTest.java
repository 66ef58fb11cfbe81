package skep.cluster.data.copier;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.data.copier.CopyRoundTest.unchecked;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.DiskBudget;
import skep.base.Inodes;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.CopierCalls.LocalVolume;
import skep.cluster.data.copier.WatchedVolumes.WatchSettings;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;

/// Rounds whose later passes copy only listed changes, with the real inotify and rsync.
class ListedPassTest extends CopierFixture {
  private final AtomicInteger freezes = new AtomicInteger();

  /// A volume with a writer, which counts as large.
  private Path watched(String script) throws IOException {
    source.clockAhead = Duration.ofMinutes(1);
    source.watchSettings = new WatchSettings(0, directory.resolve("limit"));
    source.restart(new TestCopier.UnsyncedDisk());
    source.startWriter("app");
    var data = source.volume("db");
    sh(data, script);
    return data;
  }

  private void beforeFirstFreeze(Runnable change) {
    freezes.set(0);
    source.beforeFreeze =
        () -> {
          if (freezes.incrementAndGet() == 1) {
            change.run();
          }
        };
  }

  private void assertCopied(Path data) throws IOException {
    copy("db");
    assertThat(describe(stored("c", "db"))).isEqualTo(describe(data));
  }

  @Test
  void one_freeze_copies_every_kind_of_change() throws IOException {
    var data =
        watched(
            """
            mkdir -p blue green gone/deep far quiet emptied; echo 1 >blue/v; echo 2 >green/v
            echo old >kept; echo old >linked; ln linked far/link; ln linked split; echo x >emptied/x
            echo old >first; ln first far/second; echo q >quiet/q; echo x >gone/deep/x
            touch -d 2001-01-01 blue/v green/v kept linked emptied
            """);
    beforeFirstFreeze(() ->
        unchecked(
            data,
            """
            mv blue x; mv green blue; mv x green; echo new >kept; rm split; echo two >split
            echo new >linked; touch -d 2001-01-01 kept split linked; echo new >first; rm first
            rm -r gone emptied/x; ln -s quiet gone; chmod 750 . quiet; mkdir -p new/deep
            odd=$(printf 'odd+\\377\\nname'); mkdir "$odd"; echo x >"$odd/$odd"; echo y >'#a *'
            """));

    assertCopied(data);

    assertThat(freezes).hasValue(1);
  }

  @Test
  void a_list_has_only_what_has_changed_or_is_open_for_writing() throws IOException {
    var data = source.volume("db");
    sh(data, "mkdir a; cd a; touch quiet written mapped open read");
    try (var changes = new ChangeLister(data, Guard.NONE);
        var arena = Arena.ofConfined();
        var _ = FileChannel.open(data.resolve("a/open"), WRITE);
        var _ = FileChannel.open(data.resolve("a/read"), READ)) {
      try (var channel = FileChannel.open(data.resolve("a/mapped"), READ, WRITE)) {
        var _ = channel.map(FileChannel.MapMode.READ_WRITE, 0, 1, arena);
      }
      var _ = changes.next(Guard.NONE);
      write(data, "a/written", "x");

      assertThat(changes.next(Guard.NONE).orElseThrow().paths())
          .containsOnlyKeys("/a", "/a/written", "/a/mapped", "/a/open");
    }
  }

  @Test
  @Tag("slow")
  void a_file_that_is_mapped_just_before_the_freeze_is_copied() throws IOException {
    var data = watched("mkdir a; printf 1 >a/lmdb");
    try (var arena = Arena.ofShared()) {
      beforeFirstFreeze(() -> {
        try (var channel = FileChannel.open(data.resolve("a/lmdb"), READ, WRITE)) {
          channel
              .map(FileChannel.MapMode.READ_WRITE, 0, 1, arena)
              .set(ValueLayout.JAVA_BYTE, 0, (byte) '2');
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      });
      copy("db");
    }

    assertThat(stored("c", "db/a/lmdb")).hasContent("2");
    assertThat(freezes).hasValue(1);
  }

  @Test
  @Tag("slow")
  void a_change_without_an_event_costs_another_freeze() throws IOException {
    var data = watched("mkdir a; echo old >a/file");
    beforeFirstFreeze(() -> unchecked(data, "ln a/file tmp; echo new >tmp; rm tmp"));

    assertCopied(data);

    assertThat(freezes).hasValue(2);
  }

  @Test
  @Tag("slow")
  void after_three_incomplete_lists_the_whole_tree_is_read() throws IOException {
    var data = watched("mkdir a; touch a/1 a/2 a/3 a/4");
    source.beforeFreeze =
        () -> unchecked(data, "ln a/%d ../x; echo >>../x; rm ../x".formatted(freezes.addAndGet(1)));

    assertCopied(data);

    assertThat(freezes).hasValue(4);
  }

  /// The stamps from before a listed pass must not vouch for what that pass has replaced.
  @Test
  @Tag("slow")
  void directories_that_are_swapped_back_are_compared_in_later_rounds() throws IOException {
    var data = watched("mkdir a b; echo 1 >a/v; echo 2 >b/v; touch -d 2001-01-01 a/v b/v");
    var swap = "mv a x; mv b a; mv x b";
    beforeFirstFreeze(() -> unchecked(data, swap));
    assertCopied(data);
    sh(data, swap);

    assertCopied(data);
    assertCopied(data);
  }

  @Test
  @Tag("slow")
  void random_changes_between_and_in_rounds_are_all_copied() throws IOException {
    var random = new Random(Long.getLong("skep.seed", 1));
    var data = watched("");
    for (int i = 0; i < Integer.getInteger("skep.rounds", 20); i++) {
      sh(data, CopyRoundTest.randomChanges(random));
      beforeFirstFreeze(() -> unchecked(data, CopyRoundTest.randomChanges(random)));

      assertCopied(data);
    }
  }

  /// The writer runs during the live passes, and stops where a freeze would stop it.
  @Test
  @Tag("slow")
  void random_changes_during_live_passes_are_all_copied() throws IOException {
    var random = new Random(Long.getLong("skep.seed", 1));
    var data = watched("");
    for (int i = 0; i < Integer.getInteger("skep.rounds", 8); i++) {
      var script = new StringBuilder("until [ -e ../stop ]; do\n");
      for (int step = 0; step < 5; step++) {
        script.append(CopyRoundTest.randomChanges(random));
      }
      var writer = ChildProcess.thread(() -> unchecked(data, script + "done; rm ../stop"));
      beforeFirstFreeze(() -> {
        unchecked(data, "touch ../stop");
        try {
          writer.join();
        } catch (InterruptedException e) {
          throw new AssertionError(e);
        }
      });

      assertCopied(data);
    }
  }

  @Test
  void the_limit_of_watches_is_raised_only_during_a_round() throws IOException {
    var limit = Files.writeString(directory.resolve("limit"), "8192\n");
    var volume =
        new LocalVolume(
            new CopiedVolume("db", Optional.empty(), new TreeMap<>(), 0), "", "", false);
    var size = new TreeSize(0, false, 1_000_000, 65_000);
    try (var watched = new WatchedVolumes(new WatchSettings(10_000, limit))) {
      watched.consider(volume, size);
      assertThat(limit).hasContent("73192");
    }
    assertThat(limit).hasContent("8192");
  }

  @Test
  void a_list_cannot_leave_the_copy() throws IOException {
    for (var path : List.of("", "a", "/..", "/a/../..", "/a//b", "/a/", "/.", "/a\0", "/\u012e")) {
      var bytes = new ByteArrayOutputStream();
      new ChangeList(new TreeMap<>(Map.of(path, true))).write(bytes);
      assertThatThrownBy(() -> ChangeList.read(new ByteArrayInputStream(bytes.toByteArray())))
          .as(path)
          .hasMessageContaining("invalid list");
    }
    Files.createSymbolicLink(directory.resolve("link"), directory);
    assertThat(ChangeList.isRealDirectory(directory, "/n1")).isTrue();
    assertThat(ChangeList.isRealDirectory(directory, "/link/n1")).isFalse();
  }

  @Test
  void a_copy_that_would_use_up_the_inodes_is_refused() throws IOException {
    sh(source.volume("db"), "seq 1200 | xargs touch");
    target.restart(
        new TestCopier.UnsyncedDisk() {
          @Override
          DiskBudget budget(Path path) {
            return new DiskBudget(1L << 40, 1L << 40, 0, new Inodes(2_000, 20_000));
          }
        });

    assertThatThrownBy(() -> copy("db"))
        .hasMessageContaining("has 2000 free, and needs 1201 and a reserve of 1000");
  }
}
