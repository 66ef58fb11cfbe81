package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.Test;
import skep.text.Sha256;

class ImageCheckTest {
  private static final Map<String, byte[]> FILES =
      Map.of("bin/app", new byte[200_001], "lib/__init__.py", new byte[0]);

  private final ImageCheck check = new ImageCheck();

  private static byte[] tar(Map<String, byte[]> files) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var tar = new TarArchiveOutputStream(bytes)) {
      for (var file : files.entrySet()) {
        var entry = new TarArchiveEntry(file.getKey());
        entry.setSize(file.getValue().length);
        // An entry takes the present time by default, which would change the digest.
        entry.setModTime(0);
        tar.putArchiveEntry(entry);
        tar.write(file.getValue());
        tar.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  private Optional<String> saved(byte[] named, byte[] content) throws IOException {
    return check.readArchive(
        new ByteArrayInputStream(tar(Map.of("blobs/sha256/" + Sha256.hex(named), content))));
  }

  private Optional<String> exported(Map<String, byte[]> files) throws IOException {
    return check.readContainer(new ByteArrayInputStream(tar(files)));
  }

  @Test
  void a_blob_must_have_its_digest() throws IOException {
    assertThat(saved(tar(FILES), tar(FILES))).isEmpty();
    assertThat(saved(tar(FILES), new byte[0])).isPresent();
  }

  @Test
  void only_a_file_that_is_empty_in_no_layer_is_damage() throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(packed)) {
      gzip.write(tar(FILES));
    }
    assertThat(saved(packed.toByteArray(), packed.toByteArray())).isEmpty();

    assertThat(exported(FILES)).isEmpty();
    assertThat(exported(Map.of("usr/lib/__init__.py", new byte[0], "etc/hosts", new byte[0])))
        .isEmpty();
    assertThat(exported(Map.of("bin/app", new byte[0]))).contains("/bin/app is empty");
  }

  @Test
  void a_layer_that_cannot_be_listed_proves_nothing() throws IOException {
    var zstd = new byte[] {0x28, (byte) 0xb5, 0x2f, (byte) 0xfd};
    assertThat(saved(zstd, zstd)).isEmpty();

    assertThat(exported(FILES)).isEmpty();
  }

  @Test
  void a_full_disk_is_no_damage() {
    assertThat(ImageCheck.isDamage("file integrity checksum failed for \"bin/app\"")).isTrue();
    assertThat(ImageCheck.isDamage("write /var/lib/docker/tmp/x: no space left on device"))
        .isFalse();
    assertThat(ImageCheck.isDamage("stat /var/lib/docker/tmp: no such file or directory"))
        .isFalse();
  }
}
