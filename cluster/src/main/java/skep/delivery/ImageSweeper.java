package skep.delivery;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import skep.base.Failures;
import skep.client.PushedImages.PrunedImages;
import skep.delivery.PulledImages.Pull;
import skep.delivery.PulledImages.PulledImage;
import skep.engine.EngineImages;
import skep.model.ImageSync.ImageOrders;
import skep.model.ImageSync.ImageReport;

/// Removes the images that the leader says this node need not keep. One sweep runs at a time.
final class ImageSweeper {
  /// A push stores its image in the swarm only when all platforms are uploaded.
  private static final Duration PUSH_GRACE = Duration.ofHours(1);

  /// A stack that is removed and deployed again should not pull again.
  private static final Duration PULL_GRACE = Duration.ofHours(1);

  private final EngineImages engine;
  private final InstantSource clock;
  private final Map<String, Instant> receivedAt = new ConcurrentHashMap<>();
  private Map<Pull, Instant> unnamedSince = new HashMap<>();

  /// What the node has.
  ///
  /// @param pushed the engine's tags, by id of the pushed image
  record NodeImageList(SortedMap<String, List<String>> pushed, List<PulledImage> pulled) {
    ImageReport report() {
      return new ImageReport(
          List.copyOf(pushed.keySet()),
          pulled.stream().flatMap(image -> image.names().stream()).distinct().toList());
    }
  }

  ImageSweeper(EngineImages engine, InstantSource clock) {
    this.engine = engine;
    this.clock = clock;
  }

  /// A client has sent this image. Any thread may call it.
  void received(String id) {
    receivedAt.put(id, clock.instant());
  }

  /// The engine's names to remove.
  ///
  /// @param isImmediate whether pulled images get no grace period
  List<String> unneeded(NodeImageList images, ImageOrders orders, boolean isImmediate) {
    var now = clock.instant();
    receivedAt.values().removeIf(at -> at.plus(PUSH_GRACE).isBefore(now));
    var names = new ArrayList<String>();
    images
        .pushed()
        .forEach(
            (id, tags) -> {
              if (!orders.unknown().contains(id)) {
                receivedAt.remove(id);
              }
              if (orders.remove().contains(id) && !receivedAt.containsKey(id)) {
                names.addAll(tags);
              }
            });
    var unnamed = new HashMap<Pull, Instant>();
    for (var image : images.pulled()) {
      if (orders.unnamed().containsAll(image.names())) {
        var since = unnamedSince.getOrDefault(image.pull(), now);
        unnamed.put(image.pull(), since);
        if (isImmediate || !since.plus(PULL_GRACE).isAfter(now)) {
          names.add(image.removable());
        }
      }
    }
    unnamedSince = unnamed;
    return names;
  }

  PrunedImages remove(List<String> names) {
    var removed = new ArrayList<String>();
    var failures = new ArrayList<String>();
    for (var name : names) {
      try {
        if (engine.remove(name)) {
          removed.add(name);
        }
      } catch (IOException e) {
        failures.add(name + ": " + Failures.message(e));
      }
    }
    return new PrunedImages(removed, failures);
  }
}
