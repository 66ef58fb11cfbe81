package skep.cluster.data.copier;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.cluster.data.copier.CopyRound.Mode;
import skep.cluster.data.copier.RoundMessages.RoundOffer;
import skep.cluster.data.copier.RoundMessages.RoundStep;
import skep.cluster.data.copier.RoundMessages.VolumePass;
import skep.cluster.data.copier.VolumeCopier.PauseExceededException;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.cluster.engine.EngineData.RunningUser;
import skep.model.Volume.Marker;
import skep.protocol.TransferRequest;

/// Rounds with the real rsync.
class CopyRoundTest extends CopierFixture {

  @Test
  void a_copy_keeps_names_modes_times_links_and_holes() throws IOException {
    var data = source.volume("db");
    sh(
        data,
        """
        mkdir -p a/empty; echo one >a/one; ln a/one hard; ln -s /no/such/file absolute; mkfifo pipe
        echo x >"$(printf 'odd\\377\\nname')"; echo y >-rf; chmod 4751 a/one; chmod 750 .
        truncate -s 64M sparse; echo end >>sparse; touch -d '2001-02-03 04:05:06.789' a/one
        echo record >../skep-files
        """);
    source.mark("db", new Marker("id", 3));

    var copy = copy("db");

    assertThat(describe(stored("c", "db"))).isEqualTo(describe(data));
    assertThat(TreeSize.of(stored("c", "db"), ChildProcess.Guard.NONE).bytes()).isLessThan(1 << 20);
    assertThat(stored("c", ".skep-files/db")).hasContent("record");
    assertThat(copy.source()).isEqualTo("n1");
    assertThat(copy.volumes().getFirst().marker()).contains(new Marker("id", 3));
    assertThat(target.copier().copies()).containsExactly(copy);
  }

  /// Each change keeps the size and the modification time, so rsync alone would miss it.
  @Test
  void the_frozen_pass_catches_what_size_and_time_do_not_show() throws IOException {
    source.clockAhead = Duration.ofMinutes(1);
    var data = source.volume("db");
    var state = source.startWriter("app");
    sh(
        data,
        """
        mkdir blue green; echo 1 >blue/v; echo 2 >green/v; echo old >kept; echo old >linked
        ln linked split; touch -d 2001-01-01 blue/v green/v kept linked
        """);
    source.beforeFreeze =
        () ->
            unchecked(
                data,
                """
                mv blue x; mv green blue; mv x green; echo new >kept; rm split; echo new >split
                touch -d 2001-01-01 kept split
                """);

    copy("db");

    assertThat(describe(stored("c", "db"))).isEqualTo(describe(data));
    assertThat(state).hasContent("THAWED");
  }

  /// Few names, equal sizes and one time, so that changes collide. A step that cannot apply fails.
  static String randomChanges(Random random) {
    var steps =
        List.of(
            "echo %3$d >%1$s; touch -d 2001-01-01 %1$s",
            "echo %3$d >new; touch -d 2001-01-01 new; mv -T new %1$s",
            "rm -rf %1$s; mkdir %1$s",
            "mkdir -p $(dirname %1$s); ln -fT %2$s %1$s",
            "rm -rf %1$s; ln -s missing %1$s",
            "mv -T %1$s x; mv -T %2$s %1$s; mv -T x %2$s",
            "chmod 7%3$d0 %1$s",
            "truncate -s %3$d00K %1$s",
            "yes | dd of=%1$s bs=4K count=3 seek=%3$d conv=notrunc",
            "dd if=/dev/zero of=%1$s bs=4K count=3 seek=%3$d conv=notrunc");
    var names = List.of("a", "b", "c", "a/a", "a/b", "b/a", "b/b");
    var script = new StringBuilder();
    for (int i = 0; i < 8; i++) {
      var step =
          steps
              .get(random.nextInt(steps.size()))
              .formatted(
                  names.get(random.nextInt(names.size())),
                  names.get(random.nextInt(names.size())),
                  random.nextInt(8));
      script.append("(").append(step).append(") || true\n");
    }
    return script.toString();
  }

  @Test
  @Tag("slow")
  void random_changes_between_and_in_rounds_are_all_copied() throws IOException {
    source.clockAhead = Duration.ofMinutes(1);
    var random = new Random(Long.getLong("skep.seed", 1));
    var data = source.volume("db");
    source.startWriter("app");
    source.beforeFreeze = () -> unchecked(data, randomChanges(random));
    for (int i = 0; i < Integer.getInteger("skep.rounds", 20); i++) {
      sh(data, randomChanges(random));

      copy("db");

      assertThat(describe(stored("c", "db"))).as("round %d", i).isEqualTo(describe(data));
    }
  }

  static void unchecked(Path in, String script) {
    try {
      sh(in, script);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void writes_through_a_memory_map_are_copied_also_after_it_has_ended() throws IOException {
    source.clockAhead = Duration.ofMinutes(1);
    var file = source.volume("db").resolve("lmdb");
    source.startWriter("app");
    try (var channel = FileChannel.open(file, CREATE, READ, WRITE);
        var arena = Arena.ofShared()) {
      var page = channel.map(FileChannel.MapMode.READ_WRITE, 0, 1, arena);
      page.set(ValueLayout.JAVA_BYTE, 0, (byte) '1');
      source.beforeFreeze = () -> page.set(ValueLayout.JAVA_BYTE, 0, (byte) '2');
      copy("db");
      assertThat(stored("c", "db/lmdb")).hasContent("2");
      page.set(ValueLayout.JAVA_BYTE, 0, (byte) '3');
    }
    source.running.clear();

    copy("db");

    assertThat(stored("c", "db/lmdb")).hasContent("3");
  }

  @Test
  void later_rounds_send_only_changes_and_leave_a_held_copy_alone() throws IOException {
    var data = source.volume("db");
    var bytes = new byte[2 << 20];
    new Random(1).nextBytes(bytes);
    Files.write(data.resolve("table"), bytes);
    assertThat(round(Mode.LIVE, "db").sentBytes()).isGreaterThan(bytes.length);
    assertThat(target.copier().copies()).isEmpty();
    assertThat(round(Mode.STOPPED, "db").sentBytes()).isLessThan(bytes.length / 10);
    var first = stored("c", "db");
    var described = describe(first);

    try (var _ = target.copier().hold("c")) {
      for (int i = 0; i < 2; i++) {
        sh(data, "echo %d | dd of=table bs=1 seek=70000 conv=notrunc".formatted(i));
        assertThat(round(Mode.STOPPED, "db").sentBytes()).isLessThan(bytes.length / 10);
        assertThat(describe(stored("c", "db"))).isEqualTo(describe(data));
      }
      assertThat(describe(first)).isEqualTo(described);
    }
    target.copier().delete("c");

    assertThat(target.store().resolve("copies")).isEmptyDirectory();
  }

  @Test
  void a_round_that_needs_a_longer_pause_is_given_up_without_a_freeze() throws IOException {
    source.volume("db");
    source.startWriter("app");
    source.beforeFreeze = () -> source.running.clear();

    assertThatThrownBy(
            () -> source.copier().round(request(Mode.FROZEN, Duration.ofMillis(1), "db"), _ -> {}))
        .isInstanceOf(PauseExceededException.class)
        .hasMessageContaining("the limit is 1ms; raise --max-pause");
    assertThat(source.running).hasSize(1);
    assertThat(target.copier().copies()).isEmpty();
  }

  @Test
  void a_container_that_starts_during_the_last_pass_voids_it() throws IOException {
    source.volume("db");
    source.startWriter("app");
    source.beforeFreeze = () -> source.running.add(new RunningUser("late", "late", 2, true));

    assertThatThrownBy(() -> copy("db")).hasMessageContaining("a container started during it");
    assertThat(target.copier().copies()).isEmpty();
  }

  @Test
  void what_cannot_be_copied_is_refused_in_one_line() throws IOException {
    source.volume("db");
    source.volume("host--srv", directory.resolve("srv"), new TreeMap<>());
    var expecting =
        new CopyRound(
            "c", List.of("db"), markers(1, "db"), Optional.of("n2"), Mode.FROZEN, LONG_PAUSE);

    assertThatThrownBy(() -> copy("other")).hasMessage("volume other is missing on its node");
    assertThatThrownBy(() -> copy("host--srv")).hasMessageContaining("is the host directory");
    assertThatThrownBy(() -> source.copier().round(expecting, _ -> {}))
        .hasMessageContaining("is not the current data");
    target.firstUserId = 100_000;
    assertThatThrownBy(() -> copy("db"))
        .hasMessageStartingWith("node n2: the nodes have different userns-remap settings");
    source.startWriter("app");
    assertThatThrownBy(() -> round(Mode.STOPPED, "db"))
        .hasMessage("container app is running with volume db; stop it first");
  }

  @Test
  void a_receiver_takes_no_path_and_no_option_from_its_peer() {
    record Case(String copy, String volumes, String passed, String capabilities, String error) {}
    var cases =
        List.of(
            new Case("../x", "db", "db", "", "invalid name"),
            new Case("aside-1", "db", "db", "", "reserved"),
            new Case("c", "..", "db", "", "invalid name"),
            new Case("c", "other", "db", "", "other volumes"),
            new Case("c", "db", "../..", "", "another volume"),
            new Case("c", "db", "db", "L --sender", "invalid capabilities"),
            new Case("c", "db", "db", "iL", "invalid capabilities"));
    for (var each : cases) {
      var params =
          Map.of(VolumeCopier.COPY_PARAM, each.copy(), VolumeCopier.VOLUMES_PARAM, each.volumes());
      var volume = new CopiedVolume("db", Optional.empty(), new TreeMap<>(), 0);
      var pass = new VolumePass(each.passed(), each.capabilities(), false, false);
      assertThatThrownBy(
              () -> {
                try (var stream =
                    source
                        .transfers()
                        .open(new TransferRequest("n2", VolumeCopier.TRANSFER, params))) {
                  RoundMessages.write(
                      stream, new RoundOffer(List.of(volume), 0, 0, new TreeMap<>()));
                  stream.readText();
                  RoundMessages.write(
                      stream, new RoundStep(Optional.of(pass), Optional.empty(), List.of()));
                  FileStamps.NONE.write(stream.out());
                  stream.readText();
                }
              })
          .as(each.toString())
          .hasMessageContaining(each.error());
    }
  }
}
