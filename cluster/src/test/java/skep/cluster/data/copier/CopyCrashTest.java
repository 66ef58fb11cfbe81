package skep.cluster.data.copier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.DiskBudget;
import skep.base.Inodes;
import skep.cluster.data.copier.CopyRound.Mode;
import skep.cluster.data.copier.TestCopier.UnsyncedDisk;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.model.Volume.Marker;

/// The target stops at each of its durable steps in turn, or its disk fills.
class CopyCrashTest extends CopierFixture {

  /// Performs so many steps, and then no more.
  private static final class DyingDisk extends UnsyncedDisk {
    private final AtomicInteger left;

    DyingDisk(int steps) {
      left = new AtomicInteger(steps);
    }

    boolean hasDied() {
      return left.get() < 0;
    }

    @Override
    void rename(Path from, Path to) throws IOException {
      sync(to);
      super.rename(from, to);
    }

    @Override
    void sync(Path path) throws IOException {
      if (left.decrementAndGet() < 0) {
        throw new IOException("the power is cut");
      }
    }
  }

  @FunctionalInterface
  private interface Work {
    void run() throws IOException;
  }

  /// Returns whether the work was interrupted.
  private boolean crashAfter(int steps, Work work) throws IOException {
    var disk = new DyingDisk(steps);
    target.restart(disk);
    try {
      work.run();
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("the power is cut");
    }
    target.restart(new UnsyncedDisk());
    return disk.hasDied();
  }

  @Test
  void a_round_leaves_the_old_or_the_new_copy_and_can_be_repeated() throws IOException {
    var data = source.volume("db");
    write(data, "row", "first");
    source.mark("db", new Marker("id", 1));
    copy("db");
    int steps = 0;
    for (boolean hasCrashed = true; hasCrashed; steps++) {
      var before = describe(stored("c", "db"));
      write(data, "row", "row " + steps);

      hasCrashed = crashAfter(steps, () -> copy("db"));

      assertThat(describe(stored("c", "db"))).isEqualTo(hasCrashed ? before : describe(data));
      assertThat(target.copier().copies().getFirst().rounds().getFirst().number())
          .isBetween(1L, source.rounds.getOrDefault("db", List.of()).getLast().number());
    }
    assertThat(steps).isGreaterThan(4);
  }

  @Test
  void an_installation_loses_nothing_and_can_be_repeated() throws IOException {
    interruptEachStepOfInstalling(false);
  }

  @Test
  @Tag("slow")
  void so_does_one_into_a_host_directory() throws IOException {
    interruptEachStepOfInstalling(true);
  }

  /// `db` is replaced by renames, or by copying if it binds a host directory. `wal` is new.
  private void interruptEachStepOfInstalling(boolean isBound) throws IOException {
    int steps = 0;
    for (boolean hasCrashed = true; hasCrashed; steps++) {
      var db = "db" + steps;
      var wal = "wal" + steps;
      var data =
          isBound ? target.volume(db, directory.resolve(db), new TreeMap<>()) : target.volume(db);
      write(data, "old", "old");
      write(target.place(db).own(), "skep-files", "old record");
      target.mark(db, markers(1, db).firstEntry().getValue());
      var copy = incoming(db, wal);
      var markers = markers(2, db, wal);

      hasCrashed = crashAfter(steps, () -> target.copier().install("c", copy.id(), markers));

      target
          .marker(db)
          .ifPresent(marker ->
              assertThat(names(data)).containsExactly(marker.generation() == 1 ? "old" : "new"));
      var aside = target.copier().install("c", copy.id(), markers).orElseThrow();
      for (var volume : List.of(db, wal)) {
        assertThat(names(target.volume(volume))).containsExactly("new");
        assertThat(target.marker(volume)).contains(markers.get(volume));
      }
      assertThat(target.place(db).own().resolve("skep-files")).hasContent("new record");
      assertThat(aside.volumeNames()).containsExactly(db);
      assertThat(aside.volumes().getFirst().marker()).contains(markers(1, db).get(db));
      assertThat(names(stored(aside.name(), db))).containsExactly("old");
      assertThat(stored(aside.name(), ".skep-files/" + db)).hasContent("old record");
      assertThat(target.copier().copies()).allMatch(WholeCopy::isSetAside);
    }
    assertThat(steps).isGreaterThan(8);
  }

  /// A whole copy, written without a round, which takes longer.
  private WholeCopy incoming(String db, String wal) throws IOException {
    target.awaitIdle();
    var store = new CopyStore(target.store(), new UnsyncedDisk());
    var draft = store.temporary();
    var tree = CopyStore.tree(draft);
    var volumes = new ArrayList<CopiedVolume>();
    for (var volume : List.of(db, wal)) {
      write(Files.createDirectories(tree.resolve(volume)), "new", "new");
      volumes.add(new CopiedVolume(volume, Optional.empty(), new TreeMap<>(), 3));
    }
    write(Files.createDirectories(tree.resolve(CopyStore.RECORDS)), db, "new record");
    var copy = new WholeCopy("c", "id-" + db, Instant.EPOCH, "n1", false, volumes);
    store.commit(draft, copy);
    return copy;
  }

  private static List<String> names(Path directory) {
    return List.of(Objects.requireNonNull(directory.toFile().list()));
  }

  @Test
  void old_drafts_without_a_whole_copy_are_deleted() throws IOException {
    var copies = Files.createDirectories(target.store().resolve("copies"));
    sh(copies, "mkdir -p old/1 used/1 whole/1; : >whole/whole.json; touch -d 2001-01-01 * */*");
    sh(copies, "touch used/1");

    var _ = new CopyStore(target.store(), new UnsyncedDisk());

    assertThat(names(copies)).containsExactlyInAnyOrder("used", "whole");
  }

  @Test
  void a_full_disk_ends_the_round_and_keeps_the_whole_copy() throws IOException {
    var data = source.volume("db");
    write(data, "row", "old");
    var whole = copy("db");
    write(data, "more", "new");
    var drafts = target.store().resolve("copies/c");

    // Full from the start, and from the moment that the round has a draft.
    for (int entries : List.of(0, 3)) {
      target.restart(
          new UnsyncedDisk() {
            @Override
            DiskBudget budget(Path path) {
              return new DiskBudget(
                  1L << 40, names(drafts).size() >= entries ? 1024 : 1L << 40, 0, Inodes.UNLIMITED);
            }
          });

      assertThatThrownBy(() -> round(Mode.STOPPED, "db"))
          .hasMessageStartingWith("node n2: not enough disk space for the copy");
      assertThat(target.copier().copies()).containsExactly(whole);
      assertThat(names(drafts)).containsExactlyInAnyOrder(whole.id(), "whole.json");
      assertThat(names(stored("c", "db"))).containsExactly("row");
    }
  }
}
