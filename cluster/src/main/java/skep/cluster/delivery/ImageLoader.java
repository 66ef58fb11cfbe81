package skep.cluster.delivery;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import skep.base.AtomicFile;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineImages.ArchiveSource;
import skep.protocol.oci.ArchiveWriter;
import skep.protocol.oci.ImageConfig;

/// Loads images into the engine. The engine lists an image before its files are on disk, so a file
/// names the image until they are. After a crash or a power cut, that image is removed.
///
/// @param pending has the tag that is being loaded, or is empty
/// @param lock held during a load
record ImageLoader(EngineImages engine, Path pending, Lock lock) {

  void load(String tag, ImageConfig config, ArchiveSource archive) throws IOException {
    ImageStore.lock(lock);
    try {
      removeInterrupted();
      AtomicFile.at(configFile()).write(config.bytes());
      AtomicFile.at(pending).write(tag);
      try {
        engine.load(archive);
        if (!engine.layers(tag).equals(config.layers())) {
          throw new IOException("the Docker Engine did not load all layers of " + tag);
        }
      } catch (IOException e) {
        // The containerd store tags an image before it unpacks it.
        removePending();
        throw e;
      }
      AtomicFile.at(pending).write("");
      Files.delete(configFile());
    } finally {
      lock.unlock();
    }
  }

  /// The tag of an image that may not be on disk; empty if there is none. Ask after listing images.
  String pendingTag() throws IOException {
    return Files.exists(pending) ? Files.readString(pending) : "";
  }

  /// Waits for a running load, or removes what an interrupted one has left.
  void settle() throws IOException {
    ImageStore.lock(lock);
    try {
      removeInterrupted();
    } finally {
      lock.unlock();
    }
  }

  /// Whether the last load has not succeeded, so that the next one may reuse damaged layers.
  boolean isUnfinished() {
    return Files.exists(configFile());
  }

  private Path configFile() {
    return pending.resolveSibling(pending.getFileName() + ".json");
  }

  /// The classic store may have kept layers without their image or tag, and no request names those.
  /// A load of only the config tags them if all are there, and deletes them if it fails.
  private void removeInterrupted() throws IOException {
    var tag = pendingTag();
    if (!tag.isEmpty() && isUnfinished() && !engine.isContainerdStore()) {
      var config = ImageConfig.parse(Files.readAllBytes(configFile()));
      try {
        engine.load(out -> ArchiveWriter.write(out, tag, config, Map.of(), Map.of()));
      } catch (IOException _) {
        // A layer is missing.
      }
    }
    removePending();
  }

  private void removePending() throws IOException {
    var tag = pendingTag();
    if (!tag.isEmpty()) {
      engine.remove(tag);
      AtomicFile.at(pending).write("");
    }
  }
}
