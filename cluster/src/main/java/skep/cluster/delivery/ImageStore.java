package skep.cluster.delivery;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import skep.cluster.delivery.ImageRepair.StillDamaged;
import skep.cluster.delivery.ReceiveListener.ReceiveStep;
import skep.cluster.engine.EngineImages;
import skep.cluster.engine.EngineImages.EngineImage;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.protocol.PushedImages.CopyState;
import skep.protocol.oci.ArchiveWriter;
import skep.protocol.oci.ImageArchive;
import skep.protocol.oci.ImageConfig;
import skep.protocol.oci.LayerExchange;
import skep.text.Failures;
import skep.text.Sha256;

/// Moves pushed images between this node's engine and a {@link LayerExchange}. Thread-safe; the
/// caller keeps images and cached files from being removed meanwhile.
final class ImageStore {
  /// Below this size, uploading a layer again is faster than exporting an image that has it.
  private static final long EXPORT_BYTES_MIN = 4 << 20;

  /// An export reads a whole image, so it pays only if it spares the upload of this share of it.
  private static final double EXPORT_SHARE_MIN = 0.05;

  /// The repository in which the engine keeps images that were built on this node. It cannot clash
  /// with the local name of a user's image, which has only one slash.
  private static final String BUILT_HERE = "skep.local/built/here";

  private final EngineImages engine;
  private final LayerCache cache;
  private final LayerSizes sizes;
  private final Map<String, List<String>> layersById = new ConcurrentHashMap<>();

  /// Loads and exports take disk time from running tasks, so one runs at a time.
  private final Lock copying = new ReentrantLock();

  private final ImageLoader loader;
  private final ImageRepair repair;

  /// @param pending see {@link ImageLoader}
  ImageStore(
      EngineImages engine, LayerCache cache, LayerSizes sizes, Path pending, ImageRepair repair) {
    this.repair = repair;
    this.loader = new ImageLoader(engine, pending, copying);
    this.engine = engine;
    this.cache = cache;
    this.sizes = sizes;
  }

  /// The engine's tags of each pushed image that is on disk, by id.
  SortedMap<String, List<String>> held() throws IOException {
    var held = new TreeMap<String, List<String>>();
    var images = engine.list();
    var pending = loader.pendingTag();
    for (var image : images) {
      for (var tag : image.tags()) {
        engine
            .localTags()
            .idIn(tag)
            .filter(_ -> !tag.equals(pending))
            .ifPresent(id -> held.computeIfAbsent(id, _ -> new ArrayList<>()).add(tag));
      }
    }
    return held;
  }

  /// Whether the engine has an image; if so, containers can be created from it under this name.
  boolean has(String reference) throws IOException {
    var tag = engine.localTags().of(reference);
    if (loader.pendingTag().equals(tag)) {
      loader.settle(); // first, because the engine may fail to inspect a damaged image
    }
    if (engine.find(tag).isPresent()) {
      if (!loader.pendingTag().equals(tag)) {
        return true;
      }
      loader.settle();
      return has(reference);
    }
    var others = held().get(id(reference));
    if (others != null) {
      engine.tag(others.getFirst(), tag);
    }
    return others != null;
  }

  static String id(String reference) throws IOException {
    return PushedImage.idIn(reference)
        .orElseThrow(() -> new IOException("not a pushed image: " + reference));
  }

  /// @param expectedConfig digest; empty: any
  void receive(
      String reference,
      Optional<String> expectedConfig,
      LayerExchange exchange,
      ReceiveListener listener)
      throws IOException {
    var offer = exchange.readOffer();
    var config = offer.parsed();
    if (expectedConfig.filter(digest -> !digest.equals(config.digest())).isPresent()) {
      throw new IOException("the node sent another image");
    }
    boolean isContainerd = engine.isContainerdStore();
    if (!loader.pendingTag().isEmpty()) {
      loader.settle(); // or the layers of an interrupted load would count as present
    }
    boolean isBaseSound = discardDamagedBase(config.layers()) && !loader.isUnfinished();
    var local = localImages();
    var present = isContainerd ? storedBlobs(local) : sharedBase(local, config.layers());
    var files = new LinkedHashMap<String, Path>();
    var wanted = new ArrayList<String>();
    var elsewhere = new HashSet<String>();
    local.values().forEach(elsewhere::addAll);
    elsewhere.removeAll(present);
    var exportable = worthExporting(config.layers(), offer.sizes(), elsewhere);
    for (var layer : config.layers()) {
      if (!present.contains(layer) && !files.containsKey(layer) && !wanted.contains(layer)) {
        var file = cache.findLayer(layer);
        (file.isEmpty() && exportable.contains(layer) ? exportLayer(local, layer) : file)
            .ifPresentOrElse(found -> files.put(layer, found), () -> wanted.add(layer));
      }
    }
    exchange.want(wanted);
    for (var layer : wanted) {
      files.put(layer, cache.putLayer(layer, exchange.nextLayer(), listener));
    }
    load(reference, config, files, isContainerd, listener);
    if (isBaseSound) {
      repair.trust(files.keySet());
    } else if (repair.discardIfDamaged(engine.localTags().of(reference))) {
      throw new IOException("the image was loaded onto damaged layers; try again");
    }
  }

  /// Describes an image that the engine has built. The image is exported if the engine does not
  /// report the digest of its config.
  ImageVariant describe(String name) throws IOException {
    var told = engine.variant(name);
    if (told.isPresent()) {
      return told.get();
    }
    try (var archive = exported(name)) {
      var config = archive.images().getFirst().config();
      long size = 0;
      for (var layer : config.layers()) {
        size += archive.size(layer);
      }
      return new ImageVariant(config.platform(), config.digest(), config.layers(), size, List.of());
    } finally {
      cache.remove(exportName(name));
    }
  }

  /// Turns an image that the engine has built into a pushed image. The image is tagged as pushed
  /// only after it is synced to disk, so a crash leaves nothing to undo.
  ///
  /// @param isSuspect whether a power cut may have damaged the build cache
  void adopt(String name, ImageVariant variant, boolean isSuspect) throws IOException {
    var image = PushedImage.of(name, List.of(variant));
    var layers = variant.layers();
    boolean isSound =
        discardDamagedBase(layers)
            && !isSuspect
            && !loader.isUnfinished()
            && !repair.wasAnyDamaged(layers);
    if (isSound) {
      repair.trust(layers);
    } else if (repair.discardIfDamaged(name)) {
      throw new IOException(
          "the image was built on damaged layers; run `sudo docker builder prune -af` on that node, and try again");
    }
    if (!held().containsKey(image.id())) {
      engine.sync();
      engine.tag(name, engine.localTags().of(BUILT_HERE, image.id()));
    }
  }

  /// The layers to take from the engine's other images, and not from the sender.
  ///
  /// @param elsewhere the layers that other images have, but that the load needs a file for
  static Set<String> worthExporting(List<String> layers, List<Long> sizes, Set<String> elsewhere) {
    var large = new HashSet<String>();
    long spared = 0;
    long total = 0;
    for (int i = 0; i < Math.min(layers.size(), sizes.size()); i++) {
      long size = sizes.get(i);
      total += size;
      if (size >= EXPORT_BYTES_MIN && elsewhere.contains(layers.get(i))) {
        large.add(layers.get(i));
        spared += size;
      }
    }
    return spared >= total * EXPORT_SHARE_MIN ? large : Set.of();
  }

  /// The names that the configs and layers of these pushed images have in the cache.
  Set<String> filesOf(Set<String> ids) {
    var names = new HashSet<String>();
    for (var id : ids) {
      try {
        var config = cache.read(id + ".json");
        if (config.isPresent()) {
          ImageConfig.parse(config.get()).layers().forEach(it -> names.add(Sha256.digits(it)));
          names.add(id + ".json");
        }
      } catch (IOException _) {
        // A damaged config expires with its layers.
      }
    }
    return names;
  }

  /// Checks the pushed images whose layers a load would reuse.
  ///
  /// @return false if damaged layers stay in the engine
  private boolean discardDamagedBase(List<String> layers) throws IOException {
    for (var image : localImages().entrySet()) {
      var shared = sharedBase(Map.of(image.getKey(), image.getValue()), layers);
      if (isPushed(image.getKey()) && !repair.isTrusted(shared)) {
        try {
          var _ = repair.discardIfDamaged(image.getKey().id());
        } catch (StillDamaged e) {
          return false;
        } catch (IOException unknown) {
          // A check that cannot be made must not stop a deploy; the layers stay untrusted.
          break;
        }
      }
    }
    return true;
  }

  private boolean isPushed(EngineImage image) {
    return image.tags().stream().anyMatch(tag -> engine.localTags().idIn(tag).isPresent());
  }

  /// Checks the node's copy of an image, and removes a damaged one.
  ///
  /// @param isForced whether to read it even if it was read or written since the daemon started
  CopyState check(String reference, boolean isForced) throws IOException {
    if (!has(reference)) {
      return CopyState.MISSING;
    }
    var tag = engine.localTags().of(reference);
    if (!isForced && repair.isTrusted(engine.layers(tag))) {
      return CopyState.INTACT;
    }
    // They are made again from the engine when they are needed.
    cache.remove(id(reference) + ".json");
    for (var name : held().getOrDefault(id(reference), List.of())) {
      cache.remove(exportName(name));
    }
    return repair.discardIfDamaged(tag) ? CopyState.DISCARDED : CopyState.INTACT;
  }

  private void load(
      String reference,
      ImageConfig config,
      Map<String, Path> files,
      boolean isContainerd,
      ReceiveListener listener)
      throws IOException {
    var tag = engine.localTags().of(reference);
    var known = new HashMap<String, Long>();
    if (isContainerd) {
      for (var file : files.entrySet()) {
        sizes.put(file.getKey(), Files.size(file.getValue()));
      }
      for (var layer : config.layers()) {
        sizes.of(layer).ifPresent(size -> known.put(layer, size));
      }
    }
    loader.load(
        tag,
        config,
        out -> {
          ArchiveWriter.write(listener.counting(ReceiveStep.LOAD, out), tag, config, files, known);
          listener.advanced(ReceiveStep.UNPACK, 0);
        });
    cache.put(id(reference) + ".json", out -> out.write(config.bytes()));
  }

  /// The diff ids of each image of the engine.
  private Map<EngineImage, List<String>> localImages() throws IOException {
    var images = new LinkedHashMap<EngineImage, List<String>>();
    for (var image : engine.list()) {
      var known = layersById.get(image.id());
      images.put(image, known == null ? engine.layers(image.id()) : known);
    }
    layersById.clear();
    images.forEach((image, layers) -> layersById.put(image.id(), layers));
    return images;
  }

  /// The layers that the classic store needs no file for: those at the start of `layers` that some
  /// image starts with too, unless they occur again above.
  static Set<String> sharedBase(Map<EngineImage, List<String>> local, List<String> layers) {
    int longest = 0;
    for (var other : local.values()) {
      int same = 0;
      while (same < Math.min(other.size(), layers.size())
          && other.get(same).equals(layers.get(same))) {
        same++;
      }
      longest = Math.max(longest, same);
    }
    var shared = new HashSet<>(layers.subList(0, longest));
    layers.subList(longest, layers.size()).forEach(shared::remove);
    return shared;
  }

  /// The layers that the containerd store has uncompressed, as an archive names them: those of
  /// loaded images. It keeps pulled and built layers under the digests of their compressed form.
  private Set<String> storedBlobs(Map<EngineImage, List<String>> local) throws IOException {
    var stored = new HashSet<String>();
    local.forEach((image, layers) -> {
      if (isPushed(image) && image.tags().stream().noneMatch(it -> it.startsWith(BUILT_HERE))) {
        stored.addAll(layers);
      }
    });
    return sizes.knownOf(stored);
  }

  /// Empty if no image has the layer or the export fails: the sender has it too.
  private Optional<Path> exportLayer(Map<EngineImage, List<String>> local, String layer) {
    var owner = local.entrySet().stream().filter(e -> e.getValue().contains(layer)).findFirst();
    if (owner.isEmpty()) {
      return Optional.empty();
    }
    try (var archive = exported(owner.get().getKey().id())) {
      return Optional.of(cache.putLayer(layer, archive.layer(layer), (_, _) -> {}));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  void send(String reference, LayerExchange exchange) throws IOException {
    var id = id(reference);
    var tags = held().get(id);
    if (tags == null) {
      throw new IOException("the node no longer has the image");
    }
    var tag = tags.getFirst();
    for (var layer : exchange.offer(config(id, tag), List.of())) {
      var file = cache.findLayer(layer);
      if (file.isPresent()) {
        try (var in = Files.newInputStream(file.get())) {
          exchange.sendLayer(in, false, _ -> {});
        }
      } else {
        try (var archive = exported(tag)) {
          exchange.sendLayer(archive.layer(layer), false, _ -> {});
        }
      }
    }
  }

  private ImageConfig config(String id, String tag) throws IOException {
    var file = cache.find(id + ".json");
    if (file.isPresent()) {
      return ImageConfig.parse(Files.readAllBytes(file.get()));
    }
    try (var archive = exported(tag)) {
      return archive.images().getFirst().config();
    }
  }

  private static String exportName(String image) {
    return Sha256.digits(image) + ".tar";
  }

  private ImageArchive exported(String image) throws IOException {
    var name = exportName(image);
    var file = cache.find(name);
    if (file.isEmpty()) {
      lock(copying);
      try {
        file = cache.find(name);
        if (file.isEmpty()) {
          file = Optional.of(cache.put(name, out -> engine.save(image, out)));
        }
      } finally {
        copying.unlock();
      }
    }
    return ImageArchive.open(file.get());
  }

  static void lock(Lock lock) throws InterruptedIOException {
    try {
      lock.lockInterruptibly();
    } catch (InterruptedException e) {
      throw Failures.interrupted("the node's daemon is stopping");
    }
  }
}
