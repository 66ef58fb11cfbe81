package skep.cluster.data.copier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.data.copier.CopyRound.Mode;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;

/// The record of rounds beside a marker, and the copy's refusal of a home that went back.
class OlderHomeTest extends CopierFixture {
  @BeforeEach
  void mark() throws IOException {
    write(source.volume("db"), "row", "first");
    source.mark("db", new Marker("id-db", 2));
  }

  private List<VolumeRound> record() {
    return source.rounds.getOrDefault("db", List.of());
  }

  private void assertRefused() throws IOException {
    var before = describe(target.store().resolve("copies/c"));
    var record = record();
    for (var mode : Mode.values()) {
      assertThatThrownBy(() -> round(mode, "db")).hasMessageContaining("is newer than its home");
    }
    assertThat(describe(target.store().resolve("copies/c"))).isEqualTo(before);
    assertThat(record()).isEqualTo(record);
  }

  @Test
  void an_older_home_is_refused_however_often_it_is_copied_elsewhere() throws IOException {
    copy("db");
    var snapshot = record();
    copy("db");
    source.rounds.put("db", snapshot);
    assertRefused();

    var other =
        new CopyRound(
            "d", List.of("db"), new TreeMap<>(), Optional.of("n2"), Mode.FROZEN, LONG_PAUSE);
    source.copier().round(other, _ -> {});
    source.copier().round(other, _ -> {});
    assertRefused();
  }

  @Test
  void a_lower_generation_and_a_marker_without_a_record_are_refused() throws IOException {
    copy("db");
    source.mark("db", new Marker("id-db", 1));
    assertRefused();
    source.mark("db", new Marker("id-db", 2));
    source.rounds.clear();
    assertRefused();

    source.mark("db", new Marker("id-db", 3));
    assertThat(copy("db").rounds().getFirst().marker().generation()).isEqualTo(3);
  }

  @Test
  void a_move_takes_the_record_along_and_a_promotion_begins_a_new_one() throws IOException {
    var moved = round(Mode.STOPPED, "db").copy().orElseThrow();
    target.copier().install("c", moved.id(), markers(3, "db"));
    assertThat(target.rounds.get("db")).isEqualTo(record());

    target.copier().install("c", copy("db").id(), markers(4, "db"));
    assertThat(target.rounds.get("db")).extracting(VolumeRound::number).containsExactly(0L);
  }

  /// The home's only durable steps are the markers. [CopyCrashTest] has those of the target.
  @Test
  void a_power_cut_around_each_marker_of_a_group_causes_no_refusal() throws IOException {
    source.volume("wal");
    source.mark("wal", new Marker("id-wal", 1));
    for (int steps = 0; steps < 4; steps++) {
      var whole = copy("db", "wal");
      int[] left = {steps};
      Runnable step =
          () -> {
            if (left[0]-- == 0) {
              throw new IllegalStateException("the power is cut");
            }
          };
      source.marking =
          write -> {
            step.run();
            write.run();
            step.run();
          };
      assertThatThrownBy(() -> copy("db", "wal")).hasMessage("the power is cut");
      source.marking = Runnable::run;
      target.awaitIdle();
      assertThat(target.copier().copies()).containsExactly(whole);
    }
    copy("db", "wal");
  }

  @Test
  void a_home_with_a_full_disk_is_still_copied() throws IOException {
    var before = copy("db").rounds();
    write(source.volume("db"), "row", "second");
    source.marking =
        _ -> {
          throw new UncheckedIOException(new IOException("no space left"));
        };

    assertThat(copy("db").rounds()).isEqualTo(before);
    assertThat(stored("c", "db/row")).hasContent("second");
  }

  @Test
  void a_new_generation_replaces_only_a_round_that_the_leader_knows() throws IOException {
    copy("db");
    source.mark("db", new Marker("id-db", 3));
    source.rounds.clear();

    assertThatThrownBy(() -> copyKnowing(0)).hasMessageContaining("until the leader knows");
    copyKnowing(1);
  }

  private void copyKnowing(long number) throws IOException {
    var known = new TreeMap<>(Map.of("db", number));
    source
        .copier()
        .round(
            new CopyRound(
                "c",
                List.of("db"),
                new TreeMap<>(),
                Optional.of("n2"),
                Mode.FROZEN,
                LONG_PAUSE,
                known),
            _ -> {});
  }
}
