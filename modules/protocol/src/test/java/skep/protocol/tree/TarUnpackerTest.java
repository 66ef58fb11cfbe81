package skep.protocol.tree;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TarUnpackerTest {
  @TempDir Path directory;

  /// Entries are `dir/`, `file`, `symlink>target` and `hardlink=target`.
  private byte[] tar(String entries) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var tar = new TarArchiveOutputStream(bytes)) {
      tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
      for (var text : entries.replace("HERE", directory.toString()).split(" ", -1)) {
        var parts = text.split("[>=]", -1);
        var entry = new TarArchiveEntry(parts[0], true);
        if (parts.length > 1) {
          var type = text.contains(">") ? TarConstants.LF_SYMLINK : TarConstants.LF_LINK;
          entry = new TarArchiveEntry(parts[0], type);
          entry.setLinkName(parts[1]);
        }
        var data = (parts.length > 1 || entry.isDirectory() ? "" : "new").getBytes(UTF_8);
        entry.setSize(data.length);
        tar.putArchiveEntry(entry);
        tar.write(data);
        tar.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  private void unpack(InputStream in) throws IOException {
    try (var unpacker = new TarUnpacker(directory.resolve("target"))) {
      unpacker.unpack(in, "top", _ -> {});
    }
  }

  private void unpack(String entries) throws IOException {
    unpack(new ByteArrayInputStream(tar(entries)));
  }

  private List<String> names() throws IOException {
    try (var all = Files.walk(directory)) {
      return all.skip(1).map(path -> Utf8Paths.text(directory.relativize(path))).sorted().toList();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "../kept",
        "HERE/kept",
        "top/ top/../../kept",
        "top/ kept",
        "top>HERE top/kept",
        "top/ top/link>HERE top/link/kept",
        "top/ top/link>../.. top/link/ top/link/kept",
        "top/ top/link>HERE/kept top/link",
        "top/ top/hard=HERE/kept",
        "top/ top/link>HERE top/hard=top/link/kept"
      })
  void an_archive_cannot_write_outside_the_target(String entries) throws IOException {
    var kept = Files.writeString(directory.resolve("kept"), "old");

    assertThatThrownBy(() -> unpack(entries)).isInstanceOf(IOException.class);

    assertThat(kept).hasContent("old");
    assertThat(names()).containsExactly("kept");
  }

  @Test
  void links_of_an_earlier_copy_are_not_followed() throws IOException {
    var kept = Files.writeString(directory.resolve("kept"), "old");
    unpack("top/ top/dir>HERE top/file>HERE/kept");

    assertThatThrownBy(() -> unpack("top/ top/a top/dir/ top/dir/kept"))
        .hasMessageContaining("is not a directory");
    unpack("top/ top/file top/hard=top/file");

    assertThat(kept).hasContent("old");
    assertThat(directory.resolve("target/hard")).hasContent("new");
    assertThat(names())
        .containsExactly("kept", "target", "target/dir", "target/file", "target/hard");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 512, 1025, 1536, 2560, 3584})
  void a_broken_transfer_leaves_the_target_as_it_was(int length) throws IOException {
    Files.writeString(Files.createDirectory(directory.resolve("target")).resolve("a"), "old");
    var broken = InputStream.nullInputStream();
    broken.close();
    var start = new ByteArrayInputStream(tar("top/ top/a top/b"), 0, length);

    assertThatThrownBy(() -> unpack(new SequenceInputStream(start, broken)))
        .isInstanceOf(IOException.class);

    assertThat(directory.resolve("target/a")).hasContent("old");
    assertThat(names()).containsExactly("target", "target/a");
  }

  @Test
  void what_is_packed_comes_back_with_names_modes_and_links() throws IOException {
    var source = Files.createDirectory(directory.resolve("source"));
    var name = Utf8Paths.of("grüße " + "x".repeat(120));
    var mode = PosixFilePermissions.fromString("rwxr-x--x");
    Files.setPosixFilePermissions(Files.write(source.resolve(name), new byte[] {-1, 0}), mode);
    Files.createSymbolicLink(source.resolve("link"), Path.of("../absent"));
    var bytes = new ByteArrayOutputStream();

    TarPacker.pack(source, "top", bytes, _ -> {}, false);
    unpack(new ByteArrayInputStream(bytes.toByteArray()));

    var target = directory.resolve("target");
    assertThat(Files.readAllBytes(target.resolve(name))).containsExactly(-1, 0);
    assertThat(Files.getPosixFilePermissions(target.resolve(name))).isEqualTo(mode);
    assertThat(Files.readSymbolicLink(target.resolve("link"))).hasToString("../absent");
  }
}
