package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.cluster.data.copier.CopyRound.Mode;

/// Copies that become the data, and programs that read and fill copies.
class CopyInstallTest extends CopierFixture {

  @Test
  void a_group_is_installed_and_what_it_replaced_can_come_back() throws IOException {
    var labels = new TreeMap<>(Map.of("team", "shop"));
    write(source.volume("db"), "row", "new");
    write(source.volume("wal", directory.resolve("n1/volumes/wal/_data"), labels), "log", "new");
    write(target.volume("db"), "row", "old");
    var copy = copy("db", "wal");
    var markers = markers(2, "db", "wal");
    var copier = target.copier();

    assertThatThrownBy(() -> copier.install("c", "earlier", markers))
        .hasMessageContaining("was replaced or deleted");
    assertThatThrownBy(() -> copier.install("c", copy.id(), markers(2, "db")))
        .hasMessageContaining("db, wal, which are installed together");
    target.startWriter("app");
    assertThatThrownBy(() -> copier.install("c", copy.id(), markers))
        .hasMessageContaining("container app is running");
    target.running.clear();
    var aside = copier.install("c", copy.id(), markers).orElseThrow();

    assertThat(target.volume("db").resolve("row")).hasContent("new");
    assertThat(target.volume("wal").resolve("log")).hasContent("new");
    assertThat(target.place("wal").labels()).isEqualTo(labels);
    assertThat(copier.copies()).containsExactly(aside);

    var again = copier.install(aside.name(), aside.id(), markers(3, "db")).orElseThrow();

    assertThat(target.volume("db").resolve("row")).hasContent("old");
    assertThat(stored(again.name(), "db/row")).hasContent("new");
  }

  @Test
  void a_tar_of_a_local_copy_is_restored_under_another_name() throws IOException {
    write(source.volume("host--srv", directory.resolve("srv"), new TreeMap<>()), "row", "1");
    source.startWriter("app");
    var local =
        new CopyRound(
            "b", List.of("host--srv"), new TreeMap<>(), Optional.empty(), Mode.FROZEN, LONG_PAUSE);
    source.copier().round(local, _ -> {});
    byte[] archive;
    try (var held = source.copier().hold("b")) {
      archive = output(held, tar("-c", "host--srv"));
    }

    try (var incoming = target.copier().create("r", archive.length)) {
      var exit =
          incoming.run(
              tar("-x"), new ByteArrayInputStream(archive), OutputStream.nullOutputStream());
      assertThat(exit.code()).isZero();
      var copy = incoming.commit(new TreeMap<>(Map.of("db", "host--srv")), Instant.EPOCH);
      assertThat(target.copier().install("r", copy.id(), markers(1, "db"))).isEmpty();
    }

    assertThat(target.volume("db").resolve("row")).hasContent("1");
  }

  @Test
  void a_commit_takes_nothing_from_outside_its_directory() throws IOException {
    var outside = Files.createDirectories(directory.resolve("outside/data"));
    sh(directory, "ln -s \"$PWD/outside\" link; tar -cf link.tar link");
    for (var path : List.of("..", outside.toString(), "link", "link/data", "missing")) {
      try (var incoming = target.copier().create("r", 0)) {
        output(incoming, tar("-xf", directory.resolve("link.tar").toString()));

        assertThatThrownBy(() -> incoming.commit(new TreeMap<>(Map.of("db", path)), Instant.EPOCH))
            .hasMessage("the copy has no directory for volume db");
      }
    }
    target.awaitIdle();
    assertThat(outside).isDirectory();
    assertThat(target.store().resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void a_program_gets_its_secrets_for_as_long_as_it_runs() throws IOException {
    var program =
        new CopierProgram(
            CopierProgram.Tool.TAR,
            List.of("-c", "key", "missing"),
            new TreeMap<>(Map.of("TAR_OPTIONS", "-C " + CopierProgram.FILES)),
            new TreeMap<>(Map.of("key", "hunter2")),
            Optional.empty());
    var out = new ByteArrayOutputStream();

    var exit = target.copier().run(program, InputStream.nullInputStream(), out);

    assertThat(out.toString(UTF_8)).contains("hunter2");
    assertThat(exit.code()).isNotZero();
    assertThat(exit.stderr()).contains("missing");
    assertThat(program.toString()).doesNotContain("hunter2");
    assertThat(directory.resolve("n2/run/secrets")).isEmptyDirectory();
  }

  @Test
  void input_that_fails_ends_the_program_with_that_error() {
    var broken =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new IOException("the upload broke off");
          }

          @Override
          public int read(byte[] buffer, int offset, int length) throws IOException {
            return read();
          }
        };

    assertThatThrownBy(
            () -> target.copier().run(tar("-t"), broken, OutputStream.nullOutputStream()))
        .hasMessage("the upload broke off");
  }
}
