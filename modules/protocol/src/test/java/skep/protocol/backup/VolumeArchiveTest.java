package skep.protocol.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import skep.protocol.VolumeBackups.BackupManifest;
import skep.protocol.backup.VolumeArchive.CheckedArchive;

class VolumeArchiveTest {
  private static final BackupManifest MANIFEST =
      new BackupManifest(List.of("data", "wal"), Instant.parse("2026-01-02T03:04:05Z"));

  private final Random random = new Random(1);

  private byte[] archive() throws IOException {
    var body = new byte[4096];
    random.nextBytes(body);
    var out = new ByteArrayOutputStream();
    VolumeArchive.write(MANIFEST, to -> to.write(body), out);
    return out.toByteArray();
  }

  /// Reads a part in pieces of any size, as tar would.
  private void check(byte[] archive, boolean hasChecksum) throws IOException {
    var checked = new CheckedArchive(new ByteArrayInputStream(archive), hasChecksum);
    for (int reads = random.nextInt(12); reads > 0; reads--) {
      var _ = checked.readNBytes(1 + random.nextInt(1200));
    }
    checked.verify();
  }

  @Test
  void the_manifest_is_read_without_consuming_it() throws IOException {
    var archive = archive();
    var in = new BufferedInputStream(new ByteArrayInputStream(archive));

    assertThat(VolumeArchive.peek(in)).contains(MANIFEST);
    assertThat(in.readAllBytes()).isEqualTo(archive);
  }

  @Test
  void any_changed_or_missing_byte_is_noticed() throws IOException {
    var archive = archive();
    for (int at = 0; at < archive.length; at += 16) {
      check(archive, true);
      var changed = archive.clone();
      changed[at] ^= 1;
      var cut = Arrays.copyOf(archive, at);
      assertThatIOException().isThrownBy(() -> check(changed, true));
      assertThatIOException().isThrownBy(() -> check(cut, true));
    }
  }

  @Test
  void another_archive_needs_its_end_marker() throws IOException {
    var archive = archive();
    check(Arrays.copyOf(archive, archive.length + 1024), false);
    assertThatIOException().isThrownBy(() -> check(archive, false)).withMessageContaining("end");
  }

  @Test
  void other_files_are_refused() {
    for (var bytes :
        List.of(new byte[0], new byte[2048], "select 1;\n".repeat(99).getBytes(UTF_8))) {
      assertThatIOException()
          .isThrownBy(
              () -> VolumeArchive.peek(new BufferedInputStream(new ByteArrayInputStream(bytes))))
          .withMessageContaining("not a tar archive");
    }
  }
}
