package skep.cluster.delivery;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import skep.cluster.delivery.PulledImages.Pull;
import skep.cluster.delivery.PulledImages.PulledImage;
import skep.cluster.delivery.SpareImages.SpareImage;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineImages.EngineImage;
import skep.cluster.engine.EngineImages.ImageUsage;
import skep.protocol.PushedImages.PrunedImages;
import skep.protocol.model.ImageSync.ImageOrders;
import skep.protocol.model.ImageSync.ImageReport;
import skep.text.Failures;

/// Removes the images that the leader says this node need not keep. One sweep runs at a time.
final class ImageSweeper {
  /// A push stores its image in the swarm only when all platforms are uploaded.
  private static final Duration PUSH_GRACE = Duration.ofHours(1);

  /// A stack that is removed and deployed again should not pull again.
  private static final Duration PULL_GRACE = Duration.ofHours(1);

  /// `skep up` pulls before it deploys, so not even a full disk costs an image that is this new.
  private static final Duration DEPLOY_GRACE = Duration.ofMinutes(10);

  private static final ImageUsage UNUSED = new ImageUsage(0, List.of());

  private final EngineImages engine;
  private final EndedContainers ended;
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

  ImageSweeper(EngineImages engine, EndedContainers ended, InstantSource clock) {
    this.ended = ended;
    this.engine = engine;
    this.clock = clock;
  }

  /// A client has sent this image. Any thread may call it.
  void received(String id) {
    receivedAt.put(id, clock.instant());
  }

  /// The engine's names to remove.
  ///
  /// @param isImmediate whether all pulled images go that are not required
  /// @param missingBytes that the disk of the images lacks for its reserve
  List<String> unneeded(
      NodeImageList images, ImageOrders orders, boolean isImmediate, long missingBytes)
      throws IOException {
    var now = clock.instant();
    receivedAt.values().removeIf(at -> at.plus(PUSH_GRACE).isBefore(now));
    var names = new ArrayList<String>();
    images
        .pushed()
        .forEach((id, tags) -> {
          if (!orders.unknown().contains(id)) {
            receivedAt.remove(id);
          }
          if (orders.remove().contains(id) && !receivedAt.containsKey(id)) {
            names.addAll(tags);
          }
        });
    SpareImages.excess(spare(images.pulled(), orders, isImmediate), missingBytes)
        .forEach(image -> names.add(image.name()));
    return names;
  }

  /// The pulled images that nothing requires, and that only containers of ended tasks use.
  private List<SpareImage> spare(List<PulledImage> pulled, ImageOrders orders, boolean isImmediate)
      throws IOException {
    var now = clock.instant();
    var optional = new HashSet<>(orders.unnamed());
    optional.addAll(orders.retained());
    var candidates = pulled.stream().filter(image -> optional.containsAll(image.names())).toList();
    var unnamed = new HashMap<Pull, Instant>();
    candidates.stream()
        .filter(image -> orders.unnamed().containsAll(image.names()))
        .forEach(image -> unnamed.put(image.pull(), unnamedSince.getOrDefault(image.pull(), now)));
    unnamedSince = unnamed;
    if (candidates.isEmpty()) {
      return List.of();
    }
    var usages = engine.usage();
    var endedIds = ended.ids();
    var spare = new ArrayList<SpareImage>();
    for (var image : candidates) {
      var usage = usages.getOrDefault(image.pull().id(), UNUSED);
      var since = Optional.ofNullable(unnamed.get(image.pull()));
      boolean isFresh = since.filter(at -> at.plus(DEPLOY_GRACE).isAfter(now)).isPresent();
      boolean isExpired = since.filter(at -> !at.plus(PULL_GRACE).isAfter(now)).isPresent();
      if (endedIds.containsAll(usage.containerIds()) && (isImmediate || !isFresh)) {
        spare.add(new SpareImage(image.removable(), usage.bytes(), isImmediate || isExpired));
      }
    }
    return List.copyOf(spare);
  }

  PrunedImages remove(List<String> names) {
    var removed = new ArrayList<String>();
    var failures = new ArrayList<String>();
    for (var name : names) {
      try {
        if (engine.remove(name) || removeWithContainers(name)) {
          removed.add(name);
        }
      } catch (IOException e) {
        failures.add(name + ": " + Failures.message(e));
      }
    }
    return new PrunedImages(removed, failures);
  }

  /// For an image that containers hold. False if one of them is not an ended task's.
  private boolean removeWithContainers(String name) throws IOException {
    var id = engine.find(name).map(EngineImage::id).orElse("");
    var containerIds = engine.usage().getOrDefault(id, UNUSED).containerIds();
    if (!ended.ids().containsAll(containerIds)) {
      return false;
    }
    ended.remove(containerIds);
    return engine.remove(name);
  }
}
