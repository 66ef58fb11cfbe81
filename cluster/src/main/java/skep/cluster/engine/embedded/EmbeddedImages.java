package skep.cluster.engine.embedded;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.io.FileUtils;
import skep.base.Directories;
import skep.cluster.engine.EngineImages;
import skep.protocol.oci.ArchiveWriter;
import skep.protocol.oci.ImageConfig;
import skep.protocol.oci.LayerExchange;
import skep.text.Failures;
import skep.text.JsonText;
import skep.text.Sha256;

/// Keeps pushed images in a temporary directory, like a classic image store. Nothing runs them.
final class EmbeddedImages implements EngineImages {
  private final LocalTags localTags;
  private final Map<String, ImageConfig> byTag = new TreeMap<>();
  private Optional<Path> directory = Optional.empty();
  private volatile Optional<ImageSupply> supply = Optional.empty();

  EmbeddedImages(String node) {
    localTags = new LocalTags(node);
  }

  @Override
  public LocalTags localTags() {
    return localTags;
  }

  @Override
  public void supplyWith(ImageSupply given) {
    supply = Optional.of(given);
  }

  Optional<ImageSupply> supply() {
    return supply;
  }

  @Override
  public boolean isContainerdStore() {
    return false;
  }

  @Override
  public synchronized List<EngineImage> list() {
    return byTag.keySet().stream()
        .map(tag -> new EngineImage(tag, List.of(tag), List.of()))
        .toList();
  }

  @Override
  public Map<String, ImageUsage> usage() {
    return Map.of();
  }

  @Override
  public List<Path> directories() {
    return List.of();
  }

  @Override
  public Optional<EngineImage> find(String name) {
    return list().stream().filter(image -> image.id().equals(name)).findFirst();
  }

  @Override
  public synchronized List<String> layers(String id) {
    return Optional.ofNullable(byTag.get(id)).map(ImageConfig::layers).orElse(List.of());
  }

  /// The file of a digest, or of a path in an archive.
  private Path file(String name) throws IOException {
    if (directory.isEmpty()) {
      directory = Optional.of(Files.createTempDirectory("skep-images-"));
    }
    return directory.get().resolve(Sha256.digits(name.substring(name.lastIndexOf('/') + 1)));
  }

  @Override
  public synchronized void load(ArchiveSource archive) throws IOException {
    var loaded = file("load.tar");
    try (var out = Files.newOutputStream(loaded)) {
      archive.writeTo(out);
    }
    try (var tar = new TarArchiveInputStream(Files.newInputStream(loaded))) {
      for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        FileUtils.copyToFile(tar, file(entry.getName()).toFile());
      }
    }
    Files.delete(loaded);
    var manifest = JsonText.read(Files.readString(file("manifest.json"))).items().getFirst();
    var config = ImageConfig.parse(Files.readAllBytes(file(manifest.get("Config").text())));
    for (var layer : config.layers()) {
      if (!Files.exists(file(layer))) {
        throw new IOException("docker load: no layer " + layer);
      }
    }
    manifest.get("RepoTags").texts().forEach(tag -> byTag.put(tag, config));
  }

  @Override
  public void sync() {}

  @Override
  public synchronized Optional<String> damage(String name) throws IOException {
    for (var layer : config(name).layers()) {
      try (var in = Files.newInputStream(file(layer))) {
        LayerExchange.unpack(in, layer, OutputStream.nullOutputStream());
      } catch (IOException e) {
        return Optional.of(Failures.message(e));
      }
    }
    return Optional.empty();
  }

  @Override
  public void removeStoppedContainers(String imageId) {}

  private ImageConfig config(String name) throws IOException {
    return Optional.ofNullable(byTag.get(name))
        .orElseThrow(() -> new IOException("No such image: " + name));
  }

  @Override
  public synchronized void save(String name, OutputStream to) throws IOException {
    var config = config(name);
    var layers = new TreeMap<String, Path>();
    for (var layer : config.layers()) {
      layers.put(layer, file(layer));
    }
    ArchiveWriter.write(to, name, config, layers, Map.of());
  }

  @Override
  public synchronized void tag(String name, String newTag) throws IOException {
    byTag.put(newTag, config(name));
  }

  @Override
  public synchronized boolean remove(String name) {
    byTag.remove(name);
    return true;
  }

  synchronized void close() {
    byTag.clear();
    directory.ifPresent(Directories::deleteTreeQuietly);
    directory = Optional.empty();
  }
}
