package skep.protocol.oci;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarFile;
import org.apache.commons.io.FilenameUtils;
import skep.model.ModelJson;
import skep.protocol.oci.OciJson.DockerManifest;
import skep.protocol.oci.OciJson.OciDescriptor;
import skep.protocol.oci.OciJson.OciIndex;
import skep.protocol.oci.OciJson.OciManifest;
import skep.text.Failures;
import skep.text.Sha256;

/// Reads a file of `docker save`, from either image store and any version, or an OCI archive. Not
/// thread-safe.
public final class ImageArchive implements Closeable {
  private static final int DOCUMENT_BYTES_MAX = 4 << 20;
  private static final int DEPTH_MAX = 4;

  private final TarFile tar;
  private final Map<String, TarArchiveEntry> entries = new HashMap<>();
  private final Map<String, TarArchiveEntry> layers = new HashMap<>();
  private final Map<String, ArchivedImage> images = new LinkedHashMap<>();

  /// @param tags the names that the archive gives it
  public record ArchivedImage(ImageConfig config, List<String> tags) {}

  private ImageArchive(TarFile tar) {
    this.tar = tar;
  }

  public static ImageArchive open(Path file) throws IOException {
    var archive = new ImageArchive(new TarFile(file));
    try {
      archive.index();
      return archive;
    } catch (IOException | IllegalArgumentException e) {
      archive.close();
      throw new IOException(Failures.message(e), e);
    }
  }

  /// The complete images, one for each platform; without attestations.
  public List<ArchivedImage> images() {
    return List.copyOf(images.values());
  }

  /// A layer as it is stored, compressed or not.
  public InputStream layer(String diffId) throws IOException {
    return tar.getInputStream(layerEntry(diffId));
  }

  /// Bytes of {@link #layer}.
  public long size(String diffId) throws IOException {
    return layerEntry(diffId).getSize();
  }

  private TarArchiveEntry layerEntry(String diffId) throws IOException {
    return Optional.ofNullable(layers.get(diffId))
        .orElseThrow(() -> new IOException("the archive has no layer " + diffId));
  }

  private void index() throws IOException {
    tar.getEntries().forEach(entry -> entries.put(normalized(entry.getName()), entry));
    if (entry("manifest.json").isPresent()) {
      for (var manifest : ModelJson.readList(DockerManifest.class, document("manifest.json"))) {
        add(manifest.config(), manifest.layers(), manifest.repoTags());
      }
    }
    // Docker's manifest lists only one platform of an image.
    if (entry("index.json").isPresent()) {
      for (var top : ModelJson.read(OciIndex.class, document("index.json")).manifests()) {
        var name = top.annotations().get(ArchiveWriter.NAME_ANNOTATION);
        add(top, name == null ? List.of() : List.of(name), 0);
      }
    }
    if (images.isEmpty()) {
      throw new IOException("no complete image in the archive");
    }
  }

  private void add(OciDescriptor descriptor, List<String> tags, int depth) throws IOException {
    var path = blob(descriptor.digest());
    if (depth > DEPTH_MAX || entry(path).isEmpty()) {
      return; // a platform that was never pulled
    }
    if (descriptor.mediaType().contains("index") || descriptor.mediaType().contains("list")) {
      for (var child : ModelJson.read(OciIndex.class, document(path)).manifests()) {
        add(child, tags, depth + 1);
      }
      return;
    }
    var manifest = ModelJson.read(OciManifest.class, document(path));
    var paths = manifest.layers().stream().map(layer -> blob(layer.digest())).toList();
    add(blob(manifest.config().digest()), paths, tags);
  }

  private void add(String configPath, List<String> layerPaths, List<String> tags)
      throws IOException {
    if (entry(configPath).isEmpty() || layerPaths.stream().anyMatch(p -> entry(p).isEmpty())) {
      return;
    }
    var config = ImageConfig.parse(document(configPath));
    if (List.of("", "unknown").contains(config.platform().os())
        || config.layers().size() != layerPaths.size()) {
      return; // an attestation
    }
    for (int i = 0; i < layerPaths.size(); i++) {
      layers.put(config.layers().get(i), entry(layerPaths.get(i)).orElseThrow());
    }
    var all = new ArrayList<>(tags);
    Optional.ofNullable(images.get(config.digest())).ifPresent(known -> all.addAll(known.tags()));
    images.put(config.digest(), new ArchivedImage(config, List.copyOf(all)));
  }

  static String blob(String digest) {
    return "blobs/sha256/" + Sha256.digits(digest);
  }

  /// Older Engines store equal layers once, and link to them.
  private Optional<TarArchiveEntry> entry(String path) {
    var name = normalized(path);
    for (int depth = 0; depth < DEPTH_MAX; depth++) {
      var entry = entries.get(name);
      if (entry == null || !(entry.isSymbolicLink() || entry.isLink())) {
        return Optional.ofNullable(entry);
      }
      var directory = entry.isLink() ? "" : FilenameUtils.getPath(name);
      name = normalized(directory + entry.getLinkName());
    }
    return Optional.empty();
  }

  private static String normalized(String path) {
    return Optional.ofNullable(FilenameUtils.normalize(path, true)).orElse("");
  }

  private byte[] document(String path) throws IOException {
    var entry = entry(path).orElseThrow();
    if (entry.getSize() > DOCUMENT_BYTES_MAX) {
      throw new IOException("%s is larger than %d bytes".formatted(path, DOCUMENT_BYTES_MAX));
    }
    return tar.getInputStream(entry).readAllBytes();
  }

  @Override
  public void close() throws IOException {
    tar.close();
  }
}
