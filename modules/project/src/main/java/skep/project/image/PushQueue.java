package skep.project.image;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import skep.model.PushedImage;
import skep.project.image.ImagePusher.LocalVariant;
import skep.project.image.ImagePusher.Naming;

/// Exports and pushes images while the caller builds the next. One export and one push run at a
/// time, in order, so a layer that two images share is sent once.
final class PushQueue implements AutoCloseable {
  private final ImagePusher pusher;
  private final Naming naming;
  private final ExecutorService exports = newThread("skep-export");
  private final ExecutorService uploads = newThread("skep-push");
  private final Map<List<String>, Future<PushedImage>> pushes = new LinkedHashMap<>();

  PushQueue(ImagePusher pusher, Naming naming) {
    this.pusher = pusher;
    this.naming = naming;
    pusher.lines().hold();
  }

  private static ExecutorService newThread(String name) {
    return Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name(name).factory());
  }

  /// @param names all names of the image
  void push(List<String> names, Callable<List<LocalVariant>> export) {
    var exported = exports.submit(export);
    pushes.put(names, uploads.submit(() -> pusher.push(names, DockerCli.await(exported), naming)));
  }

  /// Waits for all pushes, and returns the pinned references by name.
  Map<String, String> references() {
    pusher.lines().release();
    var references = new TreeMap<String, String>();
    for (var push : pushes.entrySet()) {
      try {
        references.putAll(ImagePusher.references(push.getKey(), DockerCli.await(push.getValue())));
      } catch (IOException e) {
        throw ImagePusher.failed(String.join(", ", push.getKey()), e);
      }
    }
    return references;
  }

  /// Ends the work that is left after a failure.
  @Override
  public void close() {
    try (exports;
        uploads) {
      uploads.shutdownNow();
      exports.shutdownNow();
    }
  }
}
