package skep.cluster.node.process;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealedFile;
import skep.model.Certificate;
import skep.model.ModelJson;
import skep.text.Failures;

/// The web certificates and keys that this node serves, sealed by the node's data key. It is a copy
/// of what the managers know.
record CertificateFile(Path file, DataKeys keys) {
  /// In the state directory.
  static final String NAME = "web-certificates";

  private static final System.Logger LOG = System.getLogger(CertificateFile.class.getName());

  /// Content of the file.
  @Json
  record Kept(
      @Json.Property("SwarmID") String swarmId,
      @Json.Property("Certificates") List<Certificate> certificates) {}

  void read(BiConsumer<String, List<Certificate>> into) {
    if (!Files.exists(file)) {
      return;
    }
    try {
      var kept = ModelJson.read(Kept.class, sealed().read());
      into.accept(kept.swarmId(), kept.certificates());
    } catch (IOException | IllegalArgumentException damaged) {
      // The file is damaged, or from an earlier membership whose key is gone.
      LOG.log(
          Level.WARNING,
          () -> "HTTPS waits for a manager: " + file + ": " + Failures.message(damaged));
    }
  }

  void write(String swarmId, List<Certificate> certificates) {
    try {
      if (certificates.isEmpty()) {
        sealed().delete();
      } else {
        sealed().write(ModelJson.bytes(new Kept(swarmId, certificates)));
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, () -> "web certificates could not be saved: " + e);
    }
  }

  void reseal() throws IOException {
    sealed().reseal();
  }

  private SealedFile sealed() {
    return new SealedFile(file, keys, "skep web certificates");
  }
}
