package skep.delivery;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.Lock;
import skep.base.AtomicFile;
import skep.engine.EngineImages;
import skep.engine.EngineImages.ArchiveSource;

/// Loads images into the engine. The engine lists an image before its files are on disk, so a file
/// names the image until they are. After a crash or a power cut, that image is removed.
///
/// @param pending has the tag that is being loaded, or is empty
/// @param lock held during a load
record ImageLoader(EngineImages engine, Path pending, Lock lock) {

  /// @param layers the diff ids that the image must have
  void load(String tag, List<String> layers, ArchiveSource archive) throws IOException {
    ImageStore.lock(lock);
    try {
      removePending();
      AtomicFile.at(pending).write(tag);
      try {
        engine.load(archive);
        if (!engine.layers(tag).equals(layers)) {
          throw new IOException("the Docker Engine did not load all layers of " + tag);
        }
      } catch (IOException e) {
        // The containerd store tags an image before it unpacks it.
        removePending();
        throw e;
      }
      AtomicFile.at(pending).write("");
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
      removePending();
    } finally {
      lock.unlock();
    }
  }

  private void removePending() throws IOException {
    var tag = pendingTag();
    if (!tag.isEmpty()) {
      engine.remove(tag);
      AtomicFile.at(pending).write("");
    }
  }
}
