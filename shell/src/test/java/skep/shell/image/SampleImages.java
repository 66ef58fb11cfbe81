package skep.shell.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import skep.model.NodeDescription.Platform;
import skep.protocol.oci.ArchiveWriter;
import skep.protocol.oci.ImageConfig;
import skep.text.Sha256;

/// Archives of images whose layers are short texts.
public final class SampleImages {
  static final String ARCHITECTURE =
      new Platform(System.getProperty("os.arch", ""), "linux").goArchitecture();

  private SampleImages() {}

  public static void write(Path file, String... layers) throws IOException {
    writeFor(ARCHITECTURE, file, layers);
  }

  static void writeFor(String architecture, Path file, String... layers) throws IOException {
    write("sample:1", architecture, file, List.of(layers));
  }

  static void write(String tag, String architecture, Path file, List<String> layers)
      throws IOException {
    var files = new LinkedHashMap<String, Path>();
    for (var layer : layers) {
      files.put(
          Sha256.digest(layer.getBytes(UTF_8)),
          Files.writeString(file.resolveSibling("layer-" + files.size()), layer));
    }
    var config =
        "{\"architecture\":\"%s\",\"os\":\"linux\",\"rootfs\":{\"diff_ids\":[%s]}}"
            .formatted(
                architecture,
                files.keySet().stream().map("\"%s\""::formatted).collect(Collectors.joining(",")));
    try (var out = Files.newOutputStream(file)) {
      ArchiveWriter.write(out, tag, ImageConfig.parse(config.getBytes(UTF_8)), files, Map.of());
    }
  }
}
