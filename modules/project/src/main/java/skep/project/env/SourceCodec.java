package skep.project.env;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import skep.compose.ProjectInputs;
import skep.model.ProjectSource;
import skep.text.JsonText;

/// The form of [ProjectInputs] in a [ProjectSource].
public final class SourceCodec {
  private static final int INFLATED_MAX = 16 << 20;

  private SourceCodec() {}

  /// @return empty if the swarm would not keep that much
  static String encode(ProjectInputs inputs) {
    var json = JsonText.write(inputs.toValue()).getBytes(UTF_8);
    var bytes = new ByteArrayOutputStream();
    try (var out = new GZIPOutputStream(bytes)) {
      out.write(json);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var data = Base64.getEncoder().encodeToString(bytes.toByteArray());
    return json.length > INFLATED_MAX || data.length() > ProjectSource.DATA_MAX ? "" : data;
  }

  /// @return empty if no client of skep wrote the data
  public static Optional<ProjectInputs> decode(String data) {
    try (var in = new GZIPInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(data)))) {
      return Optional.of(
          new ProjectInputs(JsonText.read(new String(in.readNBytes(INFLATED_MAX), UTF_8))));
    } catch (IOException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
