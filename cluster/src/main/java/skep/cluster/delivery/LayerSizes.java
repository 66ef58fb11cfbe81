package skep.cluster.delivery;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import skep.base.AtomicFile;

/// The sizes of the latest layers that were loaded into a containerd store. An OCI manifest must
/// state the size of a layer that its archive leaves out, and the Engine does not tell it. A layer
/// whose size is forgotten is sent again. Thread-safe.
final class LayerSizes {
  private static final int LAYERS_MAX = 2_000;

  private final Path file;

  LayerSizes(Path file) {
    this.file = file;
  }

  synchronized Optional<Long> of(String diffId) throws IOException {
    return Optional.ofNullable(read().get(diffId));
  }

  synchronized Set<String> knownOf(Set<String> diffIds) throws IOException {
    return read().keySet().stream().filter(diffIds::contains).collect(Collectors.toSet());
  }

  synchronized void put(String diffId, long size) throws IOException {
    var sizes = read();
    sizes.remove(diffId);
    sizes.put(diffId, size);
    AtomicFile.at(file)
        .write(
            sizes.entrySet().stream()
                .skip(Math.max(0, sizes.size() - LAYERS_MAX))
                .map(entry -> entry.getKey() + " " + entry.getValue() + "\n")
                .collect(Collectors.joining()));
  }

  private Map<String, Long> read() throws IOException {
    var sizes = new LinkedHashMap<String, Long>();
    if (Files.exists(file)) {
      for (var line : Files.readAllLines(file)) {
        if (line.matches("\\S+ \\d{1,18}")) {
          int space = line.indexOf(' ');
          sizes.put(line.substring(0, space), Long.valueOf(line.substring(space + 1)));
        }
      }
    }
    return sizes;
  }
}
