package skep.project.image;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.GZIPInputStream;
import skep.project.image.LocalLayers.LayerFile;
import skep.protocol.oci.ImageConfig;
import skep.text.Sha256;

/// The config and the layers of one image, as a [LoopbackRegistry] receives them. Every user of the
/// machine can upload, so content counts only by its digest, and its size is bounded. Thread-safe.
final class UploadedBlobs {
  private static final int BUFFER_BYTES = 64 << 10;

  /// An image's size leaves out the headers and the padding of its files, which compress well.
  private static final int COMPRESSED_FACTOR = 2;

  private static final int PLAIN_FACTOR = 16;

  private final InspectedImage image;
  private final FileSupply files;
  private final AtomicLong compressedLeft;
  private final AtomicLong plainLeft;
  private final Map<String, LayerFile> layers = new ConcurrentHashMap<>();
  private volatile Optional<ImageConfig> config = Optional.empty();

  interface FileSupply {
    Path newFile() throws IOException;
  }

  UploadedBlobs(InspectedImage image, FileSupply files) {
    this.image = image;
    this.files = files;
    this.compressedLeft = new AtomicLong(COMPRESSED_FACTOR * image.bytes());
    this.plainLeft = new AtomicLong(PLAIN_FACTOR * image.bytes());
  }

  /// Returns the size of the upload.
  ///
  /// @throws IOException if it is neither the image's config nor one of its layers in gzip
  long add(InputStream upload) throws IOException {
    var file = files.newFile();
    try (var out = Files.newOutputStream(file)) {
      if (copy(upload, out, compressedLeft).equals(image.id())) {
        config = Optional.of(ImageConfig.parse(Files.readAllBytes(file)));
      } else {
        layers.putIfAbsent(diffId(file), new LayerFile(file, Optional.empty()));
      }
      return Files.size(file);
    } catch (IOException e) {
      Files.deleteIfExists(file);
      throw e;
    }
  }

  private String diffId(Path file) throws IOException {
    try (var in = Files.newInputStream(file);
        var plain = new GZIPInputStream(in, BUFFER_BYTES)) {
      var diffId = copy(plain, OutputStream.nullOutputStream(), plainLeft);
      if (!image.layers().contains(diffId)) {
        throw new IOException("the upload is not a layer of the image");
      }
      return diffId;
    }
  }

  /// Returns the digest of what was copied.
  private static String copy(InputStream in, OutputStream out, AtomicLong left) throws IOException {
    var hasher = Sha256.hasher();
    var buffer = new byte[BUFFER_BYTES];
    for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
      if (left.addAndGet(-n) < 0) {
        throw new IOException("the uploads are larger than the image");
      }
      hasher.update(buffer, 0, n);
      out.write(buffer, 0, n);
    }
    return Sha256.digest(hasher);
  }

  ImageConfig config() throws IOException {
    return config.orElseThrow(() -> new IOException("the Engine did not push the image's config"));
  }

  /// By diff id.
  Map<String, LayerFile> layers() {
    return Map.copyOf(layers);
  }
}
