package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.project.image.InspectedImage.StoredBlob;
import skep.project.image.LocalLayers.LayerFile;
import skep.protocol.oci.ArchiveWriter;
import skep.protocol.oci.ImageArchive;
import skep.protocol.oci.ImageConfig;
import skep.text.JsonText;
import skep.text.Sha256;
import skep.text.Value;

/// Reads single layers from the containerd store, wherever its Engine runs. `docker load` accepts a
/// manifest without the blobs that the store has. So a temporary image can list any blobs as its
/// layers, and `docker save` of that image returns only them.
record ContainerdExport(DockerCli docker, InspectedImage image, ImageProgress progress) {
  private static final int DOCUMENT_BYTES_MAX = 4 << 20;

  LocalLayers read(StoredBlob root, List<String> wanted) throws IOException {
    var manifest = manifest(root);
    var blobs = manifest.get("layers").items().stream().map(StoredBlob::of).toList();
    if (blobs.size() != image.layers().size()) {
      throw new IOException("its manifest does not list its layers");
    }
    var chosen = new LinkedHashMap<String, StoredBlob>();
    wanted.forEach(layer -> chosen.put(layer, blobs.get(image.layers().indexOf(layer))));
    var config = StoredBlob.of(manifest.get("config"));
    var all = new ArrayList<>(chosen.values());
    all.add(config);
    var archive = save(all);
    var files = new HashMap<String, LayerFile>();
    chosen.forEach(
        (layer, blob) -> files.put(layer, new LayerFile(archive, Optional.of(blob.digest()))));
    var sizes = blobs.stream().map(StoredBlob::size).toList();
    return new LocalLayers(ImageConfig.parse(document(archive, config)), sizes, files);
  }

  /// BuildKit puts the manifest into an index, beside attestations for the platform `unknown`.
  private Value manifest(StoredBlob blob) throws IOException {
    var document = JsonText.read(new String(document(save(List.of(blob)), blob), UTF_8));
    if (document.get("config").isPresent()) {
      return document;
    }
    var manifests =
        document.get("manifests").items().stream()
            .filter(child -> !child.at("platform.os").text().equals("unknown"))
            .toList();
    if (manifests.size() != 1) {
      throw new IOException("it has several platforms");
    }
    return manifest(StoredBlob.of(manifests.getFirst()));
  }

  /// Returns an archive whose layers are these blobs.
  private Path save(List<StoredBlob> blobs) throws IOException {
    var sizes = new LinkedHashMap<String, Long>();
    blobs.forEach(blob -> sizes.put(blob.digest(), blob.size()));
    // An Engine unpacks only images of its own architecture.
    var json =
        Value.noFields()
            .with("os", "linux")
            .with("architecture", "none")
            .with("rootfs.type", "layers")
            .with("rootfs.diff_ids", Value.ofTexts(sizes.keySet()));
    var config = ImageConfig.parse(JsonText.write(json).getBytes(UTF_8));
    var name = docker.temporaryName(ImageExporter.REPOSITORY);
    var request = docker.newFile();
    try (var out = Files.newOutputStream(request)) {
      ArchiveWriter.write(out, name, config, Map.of(), sizes);
    }
    docker.load(request);
    return docker.save(name, progress.watch(docker.newFile()));
  }

  private static byte[] document(Path file, StoredBlob blob) throws IOException {
    try (var archive = ImageArchive.open(file)) {
      var bytes = archive.layer(blob.digest()).readNBytes(DOCUMENT_BYTES_MAX);
      if (!Sha256.digest(bytes).equals(blob.digest())) {
        throw new IOException("the Engine returned other content for " + blob.digest());
      }
      return bytes;
    }
  }
}
