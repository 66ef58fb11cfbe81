package skep.cluster.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import skep.core.images.HostPins;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.text.Sha256;

/// The images of a node's engine. Unlike {@link Engine}, all methods block.
public interface EngineImages {
  /// Whether the engine hangs or is very slow now, so that calls may block for long.
  default boolean isSilent() {
    return false;
  }

  /// @param id differs between the image stores
  /// @param digests `name@sha256:...`
  record EngineImage(String id, List<String> tags, List<String> digests) {}

  /// @param bytes with the layers that it shares
  /// @param containerIds of all containers that were created from it, whoever owns them
  record ImageUsage(long bytes, List<String> containerIds) {}

  /// The node's part in {@link Engine#pull}.
  interface ImageSupply {
    /// Gets a pushed image into the engine; does not block.
    CompletableFuture<Void> provide(String reference, Consumer<String> progress);

    /// The engine is about to pull an image for a task.
    void pulling(String reference);

    /// The engine has pulled an image for a task. Returns when it is on disk.
    ///
    /// @param before the id that the name had; empty if the engine had no such image
    void pulled(String reference, Optional<String> before);

    /// Removes an image that an interrupted pull has left damaged.
    ///
    /// @return whether it must be pulled again
    /// @throws Engine.EngineException if it is damaged and cannot be removed
    boolean discardIfDamaged(String reference);
  }

  /// Writes an archive.
  @FunctionalInterface
  interface ArchiveSource {
    void writeTo(OutputStream out) throws IOException;
  }

  /// Names of pushed images in an engine: `skep.local/app:ID-SWARM`. A reference with a digest
  /// would need a pull. Swarms that share an engine never touch each other's images.
  ///
  /// @param swarm any text that identifies the swarm
  record LocalTags(String swarm) {
    private static final Pattern TAG =
        Pattern.compile("skep\\.local/[^:]+:(?<id>[0-9a-f]{12})-(?<swarm>[0-9a-f]{6})");

    private String suffix() {
      return Sha256.hex(swarm.getBytes(UTF_8)).substring(0, 6);
    }

    /// The engine's name for any image of a spec.
    public String of(String reference) {
      return PushedImage.idIn(reference)
          .map(id -> of("skep.local/" + lastPart(reference), id))
          .or(() -> HostPins.idIn(reference))
          .orElse(reference);
    }

    /// A name for the pushed image with this id, in a repository below `skep.local`.
    public String of(String repository, String id) {
      return "%s:%s-%s".formatted(repository, id, suffix());
    }

    private static String lastPart(String reference) {
      var name = reference.substring(reference.lastIndexOf('/') + 1);
      return name.replaceFirst("[:@].*", "").toLowerCase(Locale.ROOT);
    }

    /// The id of the pushed image that has this tag; empty for any other tag.
    public Optional<String> idIn(String tag) {
      var match = TAG.matcher(tag);
      return match.matches() && match.group("swarm").equals(suffix())
          ? Optional.of(match.group("id"))
          : Optional.empty();
    }
  }

  LocalTags localTags();

  void supplyWith(ImageSupply supply);

  /// Whether the engine has the containerd image store, which finds layers by their stored blobs.
  /// The classic store finds a layer by the diff ids of it and all layers below it.
  boolean isContainerdStore() throws IOException;

  List<EngineImage> list() throws IOException;

  /// By image id.
  Map<String, ImageUsage> usage() throws IOException;

  /// Where the engine keeps its images; none if it runs on another host.
  List<Path> directories() throws IOException;

  /// By id, tag or digest reference.
  Optional<EngineImage> find(String name) throws IOException;

  /// Diff ids, base first; none if the image is gone.
  List<String> layers(String id) throws IOException;

  /// Describes an image without reading its layers. Returns empty if the engine does not report the
  /// digest of the image's config.
  default Optional<ImageVariant> variant(String name) throws IOException {
    return Optional.empty();
  }

  /// `docker load`. On return the image is on disk, unless the engine runs on another host.
  void load(ArchiveSource archive) throws IOException;

  /// Writes all images to disk, unless the engine runs on another host.
  void sync() throws IOException;

  /// Reads a whole image, and tells what is wrong with its files; empty if nothing is.
  ///
  /// @throws IOException if that cannot be told, as on a full disk
  Optional<String> damage(String name) throws IOException;

  /// Removes this swarm's containers of an image that do not run. Their volumes stay.
  void removeStoppedContainers(String imageId) throws IOException;

  /// `docker save`
  void save(String name, OutputStream to) throws IOException;

  void tag(String name, String newTag) throws IOException;

  /// Removes a name, and the image if that was its last. Never forced.
  ///
  /// @return false if a container uses the image
  boolean remove(String name) throws IOException;
}
