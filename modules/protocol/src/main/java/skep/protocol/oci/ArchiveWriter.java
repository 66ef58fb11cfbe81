package skep.protocol.oci;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.io.IOUtils;
import skep.model.ModelJson;
import skep.protocol.oci.OciJson.DockerManifest;
import skep.protocol.oci.OciJson.OciDescriptor;
import skep.protocol.oci.OciJson.OciIndex;
import skep.protocol.oci.OciJson.OciManifest;
import skep.text.Sha256;

/// Writes an archive for `docker load` that leaves out the layers which the Engine has.
public final class ArchiveWriter {
  static final String NAME_ANNOTATION = "io.containerd.image.name";
  private static final String OCI = "application/vnd.oci.image.";

  private ArchiveWriter() {}

  /// @param included uncompressed layers, by diff id
  /// @param sizes of uncompressed layers, by diff id. With all of them the archive is also an OCI
  ///   layout, the only form in which the containerd store accepts missing layers
  public static void write(
      OutputStream out,
      String tag,
      ImageConfig config,
      Map<String, Path> included,
      Map<String, Long> sizes)
      throws IOException {
    var tar = new TarArchiveOutputStream(out);
    tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
    var paths = config.layers().stream().map(ImageArchive::blob).toList();
    var manifest = new DockerManifest(ImageArchive.blob(config.digest()), List.of(tag), paths);
    add(tar, "manifest.json", ("[" + ModelJson.write(manifest) + "]").getBytes(UTF_8));
    add(tar, manifest.config(), config.bytes());
    if (sizes.keySet().containsAll(config.layers())) {
      addLayout(tar, tag, config, sizes);
    }
    for (var layer : included.entrySet()) {
      begin(tar, ImageArchive.blob(layer.getKey()), Files.size(layer.getValue()));
      try (var in = Files.newInputStream(layer.getValue())) {
        IOUtils.copy(in, tar, 64 << 10);
      }
      tar.closeArchiveEntry();
    }
    tar.finish();
    tar.flush();
  }

  private static void addLayout(
      TarArchiveOutputStream tar, String tag, ImageConfig config, Map<String, Long> sizes)
      throws IOException {
    var layers =
        config.layers().stream()
            .map(layer -> descriptor("layer.v1.tar", layer, sizes.getOrDefault(layer, 0L)))
            .toList();
    var type = OCI + "manifest.v1+json";
    var own = descriptor("config.v1+json", config.digest(), config.bytes().length);
    var manifest = ModelJson.bytes(new OciManifest(2, type, own, layers));
    var named =
        new OciDescriptor(
            type,
            Sha256.digest(manifest),
            manifest.length,
            new TreeMap<>(Map.of(NAME_ANNOTATION, tag)));
    add(tar, ImageArchive.blob(named.digest()), manifest);
    add(tar, "index.json", ModelJson.bytes(new OciIndex(2, OCI + "index.v1+json", List.of(named))));
    add(tar, "oci-layout", "{\"imageLayoutVersion\":\"1.0.0\"}".getBytes(UTF_8));
  }

  private static OciDescriptor descriptor(String type, String digest, long size) {
    return new OciDescriptor(OCI + type, digest, size, new TreeMap<>());
  }

  private static void add(TarArchiveOutputStream tar, String name, byte[] bytes)
      throws IOException {
    begin(tar, name, bytes.length);
    tar.write(bytes);
    tar.closeArchiveEntry();
  }

  private static void begin(TarArchiveOutputStream tar, String name, long size) throws IOException {
    var entry = new TarArchiveEntry(name);
    entry.setSize(size);
    entry.setModTime(0);
    tar.putArchiveEntry(entry);
  }
}
