package skep.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;
import skep.model.NodeDescription.Platform;
import skep.text.ImageName;
import skep.text.Sha256;

/// An image that was pushed to the swarm. Its layers are in the nodes' Engines, never in the log.
///
/// @param id the first 12 digits of its digest
/// @param name under which it was last pushed
/// @param tags the names that refer to this image in the whole swarm, such as `app:1`
/// @param variants one for each platform
/// @param builtTags those of `tags` that `skep up` has set before 0.10.0; they are removed when the
///   image's last use ends
/// @param heldUntil the image, its built tags and its builds are kept until this time even if
///   nothing uses them, because a deployment is under way
/// @param owners the deployers who have pushed it, and [#ADMINISTRATORS] if one of these has too;
///   empty: only administrators have
/// @param builds the names that refer to this image in one stack each; they are removed when the
///   image's last use ends
/// @param arguments a short hash of each build argument and of the build target; empty if they are
///   unknown
@Json
@RecordBuilder
public record PushedImage(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Name") String name,
    @Json.Property("Tags") List<String> tags,
    @Json.Property("Variants") List<ImageVariant> variants,
    @Json.Property("BuiltTags") List<String> builtTags,
    @Json.Property("HeldUntil") Optional<Instant> heldUntil,
    @Json.Property("Owners") List<String> owners,
    @Json.Property("Builds") List<StackBuild> builds,
    @Json.Property("Arguments") SortedMap<String, String> arguments)
    implements ClusterObject, PushedImageBuilder.With {
  public static final ObjectKind<PushedImage> KIND =
      new ObjectKind<>("PushedImage", "PUSHED_IMAGE", PushedImage.class, Access.NONE);

  /// "skep-img" in ASCII. It replaces the end of the digest, so that a reference alone shows that
  /// no registry has the image.
  private static final String DIGEST_SUFFIX = "736b65702d696d67";

  private static final int ID_DIGITS = 12;

  /// Among [#owners]. No user can have this name.
  public static final String ADMINISTRATORS = "@admin";

  public PushedImage {
    owners = Fields.list(owners).stream().distinct().sorted().toList();
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    name = Fields.text(name);
    tags = Fields.list(tags);
    variants = Fields.list(variants);
    builtTags = Fields.list(builtTags).stream().filter(tags::contains).toList();
    heldUntil = Fields.option(heldUntil);
    builds = Fields.list(builds);
    arguments = Fields.map(arguments);
  }

  /// Whether an administrator has pushed it.
  public boolean isTrusted() {
    return owners.isEmpty() || owners.contains(ADMINISTRATORS);
  }

  /// An image that is not stored yet.
  public static PushedImage of(String name, List<ImageVariant> variants) {
    var sorted =
        variants.stream().sorted(Comparator.comparing(ImageVariant::platformName)).toList();
    return PushedImageBuilder.builder()
        .id(hash(sorted).substring(0, ID_DIGITS))
        .name(name)
        .tags(List.of(name))
        .variants(sorted)
        .build();
  }

  private static String hash(List<ImageVariant> variants) {
    return hashOf(variants.stream().map(ImageVariant::config).toList());
  }

  private static String hashOf(List<String> configs) {
    return Sha256.hex(String.join("\n", configs).getBytes(UTF_8));
  }

  /// Whether a reference pins the image whose variants have these configs, in this order.
  public static boolean consistsOf(String reference, List<String> configs) {
    return idIn(reference).filter(hashOf(configs)::startsWith).isPresent();
  }

  /// Depends only on the variants' configs, which include the digests of their layers.
  public String digest() {
    var hash = hash(variants);
    return "sha256:" + hash.substring(0, hash.length() - DIGEST_SUFFIX.length()) + DIGEST_SUFFIX;
  }

  /// `app:1@sha256:...`, for a service's spec.
  public String reference() {
    return name + "@" + digest();
  }

  /// The id of the pushed image that a reference pins; empty for any other reference.
  public static Optional<String> idIn(String reference) {
    int digest = reference.length() - 64;
    return reference.endsWith(DIGEST_SUFFIX) && reference.startsWith("@sha256:", digest - 8)
        ? Optional.of(reference.substring(digest, digest + ID_DIGITS))
        : Optional.empty();
  }

  /// Whether a name without a digest refers to this image in the whole swarm.
  public boolean hasTag(String image) {
    return tags.contains(ImageName.complete(image));
  }

  /// Whether this image is the stack's latest build under the name `image`, which has no digest.
  public boolean isBuildOf(String stack, String image) {
    return builds.contains(new StackBuild(stack, ImageName.complete(image)));
  }

  /// Returns the names that refer to this image, in the whole swarm or in one stack.
  public List<String> allTags() {
    return Stream.concat(tags.stream(), builds.stream().map(StackBuild::name)).distinct().toList();
  }

  public List<Platform> platforms() {
    return variants.stream().map(ImageVariant::platform).toList();
  }

  /// The variant that runs on a node.
  public Optional<ImageVariant> variantFor(Node node) {
    return variants.stream().filter(variant -> variant.runsOn(node)).findFirst();
  }

  @Override
  public ObjectKind<PushedImage> kind() {
    return KIND;
  }

  @Override
  public PushedImage withVersion(Version version) {
    return PushedImageBuilder.With.super.withVersion(version);
  }

  /// A name that refers to an image only within the stack that has built the image.
  @Json
  public record StackBuild(
      @Json.Property("Stack") String stack, @Json.Property("Name") String name) {
    public StackBuild {
      stack = Fields.need(stack, "Stack");
      name = Fields.need(name, "Name");
    }

    /// Whether the name begins with the stack's name, as it does for a build without `image:`.
    public boolean isNamedAfterStack() {
      return name.startsWith(stack + "-") || name.startsWith(stack + "_");
    }
  }

  /// The image for one platform.
  ///
  /// @param platform with Go's name of the architecture
  /// @param config digest of the image's config
  /// @param layers diff ids: digests of the uncompressed layers, base first
  /// @param size of the layers in the archive that was pushed, in bytes
  /// @param nodes ids of the nodes that have it, sorted
  @Json
  public record ImageVariant(
      @Json.Property("Platform") Platform platform,
      @Json.Property("Config") String config,
      @Json.Property("Layers") List<String> layers,
      @Json.Property("Size") long size,
      @Json.Property("Nodes") List<String> nodes) {

    public ImageVariant {
      platform = Fields.need(platform, "Platform");
      config = Fields.need(config, "Config");
      layers = Fields.list(layers);
      nodes = Fields.list(nodes).stream().distinct().sorted().toList();
    }

    /// `linux/amd64`
    public String platformName() {
      return platform.os() + "/" + platform.architecture();
    }

    public boolean runsOn(Node node) {
      var actual = node.description().platform();
      return platform.os().equals(actual.os())
          && platform.architecture().equals(actual.goArchitecture());
    }

    public ImageVariant withNodes(List<String> others) {
      return new ImageVariant(platform, config, layers, size, others);
    }
  }
}
