package skep.cluster.node.process;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.avaje.jsonb.Json;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.function.BiConsumer;
import skep.base.AtomicFile;
import skep.cluster.seal.DataKeys;
import skep.model.Certificate;
import skep.model.ModelJson;
import skep.text.Failures;

/// The web certificates and keys that this node serves, sealed by the node's data key. It is a copy
/// of what the managers know.
record CertificateFile(Path file, DataKeys keys) {
  /// In the state directory.
  static final String NAME = "web-certificates";

  private static final System.Logger LOG = System.getLogger(CertificateFile.class.getName());
  private static final byte[] CONTEXT = "skep web certificates".getBytes(US_ASCII);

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
      var kept = ModelJson.read(Kept.class, keys.openWithAny(sealed(), CONTEXT));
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
      keys.write(key -> {
        if (certificates.isEmpty()) {
          Files.deleteIfExists(file);
        } else {
          store(key.seal(ModelJson.bytes(new Kept(swarmId, certificates)), CONTEXT));
        }
      });
    } catch (IOException e) {
      LOG.log(Level.WARNING, () -> "web certificates could not be saved: " + e);
    }
  }

  void reseal() throws IOException {
    keys.write(_ -> {
      try {
        var next = keys.resealed(sealed(), CONTEXT);
        if (next.isPresent()) {
          store(next.get());
        }
      } catch (NoSuchFileException | CharacterCodingException | IllegalArgumentException _) {
        // There is nothing that any key opens.
      }
    });
  }

  private byte[] sealed() throws IOException {
    return Base64.getDecoder().decode(Files.readString(file, US_ASCII).strip());
  }

  private void store(byte[] sealed) throws IOException {
    AtomicFile.at(file).write(Base64.getEncoder().encodeToString(sealed) + "\n");
  }
}
