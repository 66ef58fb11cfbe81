package skep.project.image;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.oci.ImageArchive;
import skep.protocol.oci.ImageConfig;

/// An image's config, and those of its layers that are in files on this machine.
///
/// @param sizes of all layers, in the config's order
/// @param files by diff id
record LocalLayers(ImageConfig config, List<Long> sizes, Map<String, LayerFile> files) {

  /// @param entry the layer's name in the archive; empty if the file is the layer
  record LayerFile(Path path, Optional<String> entry) {}

  static LocalLayers ofArchive(Path file, ImageArchive archive, ImageConfig config)
      throws IOException {
    var sizes = new ArrayList<Long>();
    var files = new HashMap<String, LayerFile>();
    for (var layer : config.layers()) {
      sizes.add(archive.size(layer));
      files.put(layer, new LayerFile(file, Optional.of(layer)));
    }
    return new LocalLayers(config, sizes, files);
  }

  ImageVariant variant() {
    long size = sizes.stream().mapToLong(Long::longValue).sum();
    return new ImageVariant(config.platform(), config.digest(), config.layers(), size, List.of());
  }

  long bytes(List<String> layers) {
    return layers.stream().mapToLong(layer -> sizes.get(config.layers().indexOf(layer))).sum();
  }

  boolean has(String layer) {
    var file = files.get(layer);
    return file != null && Files.exists(file.path());
  }

  /// A layer as it is stored, compressed or not.
  InputStream open(String layer) throws IOException {
    var file = Objects.requireNonNull(files.get(layer));
    if (file.entry().isEmpty()) {
      return Files.newInputStream(file.path());
    }
    var archive = ImageArchive.open(file.path());
    return new FilterInputStream(archive.layer(file.entry().get())) {
      @Override
      public void close() throws IOException {
        archive.close();
      }
    };
  }
}
