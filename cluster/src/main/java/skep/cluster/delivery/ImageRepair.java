package skep.cluster.delivery;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineImages.EngineImage;
import skep.text.Failures;

/// Finds damaged images, and removes them so that the next load or pull writes their layers again.
/// An engine keeps a layer while any image or container has it, so all of skep's that share the
/// damage go. Thread-safe.
final class ImageRepair {
  private static final System.Logger LOG = System.getLogger(ImageRepair.class.getName());
  private static final int REMOVE_ATTEMPTS = 3;

  private final EngineImages engine;
  private final PulledImages pulled;
  private final Lock checking = new ReentrantLock();

  /// Diff ids that were read or written since the daemon started, so since the last power cut.
  private final Set<String> trusted = ConcurrentHashMap.newKeySet();

  /// The diff ids of all layers of the images that were found damaged. The build cache may still
  /// hold such a layer.
  private final Set<String> damaged = ConcurrentHashMap.newKeySet();

  /// A damaged image that cannot be removed.
  static final class StillDamaged extends IOException {
    private static final long serialVersionUID = 1;

    StillDamaged(String name, String damage) {
      super(
          "the image %s is damaged (%s), and is still in use; stop the containers and remove the images that share its layers, then try again"
              .formatted(name, damage));
    }
  }

  ImageRepair(EngineImages engine, PulledImages pulled) {
    this.engine = engine;
    this.pulled = pulled;
  }

  void trust(Collection<String> layers) {
    trusted.addAll(layers);
    layers.forEach(damaged::remove);
  }

  boolean wasAnyDamaged(Collection<String> layers) {
    return layers.stream().anyMatch(damaged::contains);
  }

  boolean isTrusted(Collection<String> layers) {
    return trusted.containsAll(layers);
  }

  /// Reads the whole image.
  ///
  /// @return whether it was damaged, and is gone now
  /// @throws StillDamaged if its layers stay in the engine
  boolean discardIfDamaged(String name) throws IOException {
    ImageStore.lock(checking);
    try {
      var image = engine.find(name);
      if (image.isEmpty()) {
        return false;
      }
      var layers = engine.layers(image.get().id());
      var damage = engine.damage(name);
      if (damage.isEmpty()) {
        trust(layers);
        return false;
      }
      LOG.log(Level.WARNING, () -> "the image %s is damaged: %s".formatted(name, damage.get()));
      layers.forEach(trusted::remove);
      damaged.addAll(layers);
      try {
        if (remove(image.get()) && discardRelatives(layers)) {
          return true;
        }
      } catch (IOException e) {
        LOG.log(Level.WARNING, () -> "cannot remove %s: %s".formatted(name, Failures.message(e)));
      }
      throw new StillDamaged(name, damage.get());
    } finally {
      checking.unlock();
    }
  }

  /// False if a damaged image with the same base stays.
  private boolean discardRelatives(List<String> layers) throws IOException {
    var pulledIds = pulled.current().stream().map(image -> image.pull().id()).toList();
    boolean isClean = true;
    for (var other : engine.list()) {
      if (base(engine.layers(other.id())).equals(base(layers))
          && engine.damage(other.id()).isPresent()) {
        boolean isOwn =
            pulledIds.contains(other.id())
                || other.tags().stream().anyMatch(tag -> engine.localTags().idIn(tag).isPresent());
        isClean &= isOwn && remove(other);
      }
    }
    return isClean;
  }

  private static Optional<String> base(List<String> layers) {
    return layers.stream().findFirst();
  }

  /// A task that keeps failing may create another container at any time.
  private boolean remove(EngineImage image) throws IOException {
    var names = new ArrayList<>(image.tags());
    names.add(image.id());
    for (int attempt = 0; attempt < REMOVE_ATTEMPTS; attempt++) {
      engine.removeStoppedContainers(image.id());
      for (var name : names) {
        var _ = engine.remove(name);
      }
      if (engine.find(image.id()).isEmpty()) {
        return true;
      }
    }
    return false;
  }
}
