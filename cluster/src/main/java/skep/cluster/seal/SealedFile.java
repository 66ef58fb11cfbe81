package skep.cluster.seal;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import skep.base.AtomicFile;

/// A small file that is sealed by the node's data key.
///
/// @param context names the content, so that no other sealed data can take its place
public record SealedFile(Path file, DataKeys keys, String context) {

  /// @throws IOException or [IllegalArgumentException] if the file is missing, damaged, or from an
  ///   earlier membership whose key is gone
  public byte[] read() throws IOException {
    return keys.openWithAny(sealed(), context.getBytes(US_ASCII));
  }

  public void write(byte[] content) throws IOException {
    keys.write(key -> store(key.seal(content, context.getBytes(US_ASCII))));
  }

  public void delete() throws IOException {
    keys.write(_ -> Files.deleteIfExists(file));
  }

  /// Seals the file with the current key.
  public void reseal() throws IOException {
    keys.write(_ -> {
      try {
        var next = keys.resealed(sealed(), context.getBytes(US_ASCII));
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
