package skep.protocol.oci;

import java.io.IOException;
import java.util.List;
import skep.model.ModelJson;
import skep.model.NodeDescription.Platform;
import skep.protocol.oci.OciJson.OciConfig;
import skep.text.Sha256;

/// The config of an image for one platform. It is the same in both of Docker's image stores.
///
/// @param bytes exactly as built, since their digest identifies the image
/// @param layers diff ids: digests of the uncompressed layers, base first
@SuppressWarnings("ArrayRecordComponent") // compared by digest
public record ImageConfig(byte[] bytes, String digest, Platform platform, List<String> layers) {

  public static ImageConfig parse(byte[] bytes) throws IOException {
    try {
      var config = ModelJson.read(OciConfig.class, bytes);
      var layers = config.rootfs().diffIds();
      if (!layers.stream().allMatch(Sha256::isDigest)) {
        throw new IOException("invalid image config: a layer's digest is not SHA-256");
      }
      var given = new Platform(config.architecture(), config.os());
      return new ImageConfig(
          bytes, Sha256.digest(bytes), new Platform(given.goArchitecture(), given.os()), layers);
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid image config: " + e.getMessage(), e);
    }
  }
}
