package skep.cluster.data.copier;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.data.copier.CopyRoundTest.unchecked;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import skep.base.DiskBudget;

/// Rounds that freeze only while they clone. A plain copy stands in where there are no reflinks.
class ClonedPassTest extends CopierFixture {
  private final AtomicInteger freezes = new AtomicInteger();
  private final AtomicReference<String> atFreeze = new AtomicReference<>("");

  private Path volume(boolean failsWhenFrozen) throws IOException {
    source.clockAhead = Duration.ofMinutes(1);
    var state = source.startWriter("app");
    var data = source.volume("db");
    sh(
        data,
        "mkdir -p a/b; echo 1 >a/table; ln a/table a/b/link; ln -s a s; mkfifo f; chmod 750 .");
    source.restart(
        new TestCopier.UnsyncedDisk() {
          @Override
          String reflinkOption() {
            return failsWhenFrozen && freezes.get() > 0 ? "--reflink=broken" : "--reflink=auto";
          }

          // Asked before rsync starts to send a clone.
          @Override
          DiskBudget budget(Path path) {
            if (freezes.get() == 1
                && read(state).equals("THAWED")
                && read(data.resolve("a/table")).equals("2")) {
              unchecked(data, "echo 3 >a/table; touch -d 2001-01-01 a/table");
            }
            return super.budget(path);
          }
        });
    source.beforeFreeze =
        () -> {
          if (freezes.incrementAndGet() == 1) {
            unchecked(data, "echo 2 >a/table; touch -d 2001-01-01 a/table");
            try {
              atFreeze.set(describe(data));
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        };
    return data;
  }

  private static String read(Path file) {
    try {
      return Files.readString(file).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void a_write_after_the_thaw_is_in_the_next_copy_only() throws IOException {
    var data = volume(false);

    copy("db");
    assertThat(data.resolve("a/table")).as("written while the clone was sent").hasContent("3");
    assertThat(describe(stored("c", "db"))).isEqualTo(atFreeze.get());

    copy("db");
    assertThat(describe(stored("c", "db"))).isEqualTo(describe(data));
    source.awaitIdle();
    assertThat(source.store().resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void after_a_failed_clone_a_second_freeze_copies_the_volume_itself() throws IOException {
    var data = volume(true);

    copy("db");

    assertThat(freezes).hasValue(2);
    assertThat(describe(stored("c", "db"))).isEqualTo(describe(data));
  }
}
