package skep.protocol.oci;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.text.Sha256;

class ImageArchiveTest {
  private static final byte[] LAYER = "the layer".getBytes(UTF_8);
  private static final String DIFF_ID = Sha256.digest(LAYER);

  @TempDir private Path directory;
  private final Map<String, byte[]> files = new LinkedHashMap<>();
  private final Map<String, String> links = new LinkedHashMap<>();

  private static byte[] config(String os, String architecture, String... diffIds) {
    return "{\"os\":\"%s\",\"architecture\":\"%s\",\"rootfs\":{\"diff_ids\":[\"%s\"]}}"
        .formatted(os, architecture, String.join("\",\"", diffIds))
        .getBytes(UTF_8);
  }

  /// Adds a blob, and returns its descriptor.
  private String blob(String type, byte[] content) {
    files.put(ImageArchive.blob(Sha256.digest(content)), content);
    return "{\"mediaType\":\"%s\",\"digest\":\"%s\"}".formatted(type, Sha256.digest(content));
  }

  private String manifest(byte[] config, String layer) {
    var text = "{\"config\":%s,\"layers\":[%s]}".formatted(blob("config", config), layer);
    return blob("manifest", text.getBytes(UTF_8));
  }

  private ImageArchive archive() throws IOException {
    var file = directory.resolve("image.tar");
    try (var tar = new TarArchiveOutputStream(Files.newOutputStream(file))) {
      for (var each : files.entrySet()) {
        var entry = new TarArchiveEntry(each.getKey());
        entry.setSize(each.getValue().length);
        tar.putArchiveEntry(entry);
        tar.write(each.getValue());
        tar.closeArchiveEntry();
      }
      for (var each : links.entrySet()) {
        var entry = new TarArchiveEntry(each.getKey(), TarArchiveEntry.LF_SYMLINK);
        entry.setLinkName(each.getValue());
        tar.putArchiveEntry(entry);
        tar.closeArchiveEntry();
      }
    }
    return ImageArchive.open(file);
  }

  /// The architectures of the images; each layer must have its diff id.
  private List<String> read() throws IOException {
    var architectures = new ArrayList<String>();
    try (var archive = archive()) {
      for (var image : archive.images()) {
        architectures.add(image.config().platform().architecture());
        var plain = new ByteArrayOutputStream();
        LayerExchange.unpack(archive.layer(DIFF_ID), DIFF_ID, plain);
        assertThat(plain.toByteArray()).isEqualTo(LAYER);
      }
    }
    return architectures;
  }

  @Test
  void an_older_engine_links_equal_layers() throws IOException {
    files.put("./a/layer.tar", LAYER);
    links.put("b/layer.tar", "../a/layer.tar");
    files.put("config.json", config("linux", "amd64", DIFF_ID, DIFF_ID));
    files.put(
        "manifest.json",
        "[{\"Config\":\"config.json\",\"RepoTags\":null,\"Layers\":[\"a/layer.tar\",\"b/layer.tar\"]}]"
            .getBytes(UTF_8));

    assertThat(read()).containsExactly("amd64");
  }

  @Test
  void an_index_gives_its_complete_platforms_without_attestations() throws IOException {
    var compressed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(compressed)) {
      gzip.write(LAYER);
    }
    var layer = blob("layer", compressed.toByteArray());
    var absent = "{\"digest\":\"sha256:%s\"}".formatted("0".repeat(64));
    var manifests =
        List.of(
            manifest(config("linux", "amd64", DIFF_ID), layer),
            manifest(config("linux", "arm64", DIFF_ID), layer),
            manifest(config("linux", "s390x", DIFF_ID), absent),
            manifest(config("unknown", "unknown", DIFF_ID), layer),
            absent);
    var index = "{\"manifests\":[%s]}".formatted(String.join(",", manifests)).getBytes(UTF_8);
    files.put("index.json", "{\"manifests\":[%s]}".formatted(blob("index", index)).getBytes(UTF_8));

    assertThat(read()).containsExactly("amd64", "arm64");
  }

  @Test
  void a_diff_id_cannot_name_a_file() {
    assertThatThrownBy(() -> ImageConfig.parse(config("linux", "amd64", "sha256:../../x")))
        .hasMessageContaining("not SHA-256");
  }

  @Test
  void an_archive_without_an_image_is_refused() {
    files.put("etc/passwd", LAYER);

    assertThatThrownBy(this::archive).hasMessage("no complete image in the archive");
  }
}
