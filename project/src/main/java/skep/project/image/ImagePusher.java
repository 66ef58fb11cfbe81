package skep.project.image;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.base.Failures;
import skep.client.PushedImages;
import skep.client.TransferRequest;
import skep.client.TransferStream;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.oci.ImageArchive;
import skep.oci.ImageArchive.ArchivedImage;
import skep.oci.ImageConfig;
import skep.oci.LayerExchange;
import skep.text.ByteSize;
import skep.text.ImageName;

/// Sends images to the swarm: each platform to one node, without the layers that it has.
public final class ImagePusher {
  private static final long PROGRESS_PERIOD_NANOS = 2_000_000_000L;

  private final ProjectContext context;
  private final DockerCli docker;
  private final HeldLines lines = new HeldLines();

  /// An export reads it while a push renews it.
  private volatile SwarmImages swarm;

  private Optional<String> entrance = Optional.empty();
  private Optional<ImageSteps> steps = Optional.empty();
  private String sending = "";
  private int sentLayers;
  private long sentBytes;
  private long progressNanos;

  /// An image for one platform on this machine.
  ///
  /// @param content empty if the swarm has it already
  public record LocalVariant(ImageVariant variant, Optional<Content> content) {}

  /// What a push does with the image's name.
  public enum Naming {
    /// The name stays until somebody removes it.
    LASTING,
    /// The name goes with the last use of the image.
    BUILT,
    /// The name stays where it is, until a deployment moves it. With older managers, it is `BUILT`.
    LATER
  }

  record Content(Path archive, ImageConfig config) {}

  public ImagePusher(ProjectContext context, DockerCli docker) {
    this.context = context;
    this.docker = docker;
    this.swarm = SwarmImages.read(context);
    swarm.requireManagersUpgraded();
  }

  /// Pushes are shown in the table rows of this project's services from now on.
  ImagePusher reportingFor(ComposeApp app) {
    steps = Optional.of(new ImageSteps(context.ui(), app));
    return this;
  }

  private void show(String step, String detail) {
    steps.ifPresent(table -> table.show(sending, step, detail));
  }

  SwarmImages swarm() {
    return swarm;
  }

  HeldLines lines() {
    return lines;
  }

  /// Reads an image of the local Engine.
  ///
  /// @param isWhole whether no other platform is added to it. Then an image that the swarm has is
  ///   recognized without an export, if the Engine's id is the config's digest
  public List<LocalVariant> fromEngine(String name, boolean isWhole) throws IOException {
    var id = docker.run("image", "inspect", "--format", "{{.Id}}", name);
    if (!id.isOk()) {
      throw new UserError(
          Exit.FAILED,
          "docker cannot read %s on this machine: %s".formatted(name, id.output()),
          "build or pull it first");
    }
    var known = isWhole ? known(id.output()) : Optional.<LocalVariant>empty();
    return known.isPresent() ? List.of(known.get()) : fromArchive(docker.save(name), name);
  }

  /// The image of the swarm that consists of this config, if a node has it.
  Optional<LocalVariant> known(String config) {
    return swarm
        .withConfig(config)
        .filter(found -> !swarm.holders(found).isEmpty())
        .map(found -> new LocalVariant(found, Optional.empty()));
  }

  /// Reads the image of an archive; of several, the one with this name.
  public static List<LocalVariant> fromArchive(Path file, String name) throws IOException {
    try (var archive = ImageArchive.open(file)) {
      var named = archive.images().stream().filter(image -> isNamed(image, name)).toList();
      var variants = new LinkedHashMap<String, LocalVariant>();
      for (var image : named.isEmpty() ? archive.images() : named) {
        var config = image.config();
        long size = sizes(archive, config).stream().mapToLong(Long::longValue).sum();
        var variant =
            new ImageVariant(config.platform(), config.digest(), config.layers(), size, List.of());
        var local = new LocalVariant(variant, Optional.of(new Content(file, config)));
        // Under one name these are versions of ARM, and the Engine's own choice comes first.
        if (variants.putIfAbsent(variant.platformName(), local) != null && named.isEmpty()) {
          throw new IOException("the archive has several images, and none is named " + name);
        }
      }
      return List.copyOf(variants.values());
    }
  }

  private static boolean isNamed(ArchivedImage image, String name) {
    return image.tags().stream()
        .map(ImageName::complete)
        .anyMatch(ImageName.complete(name)::equals);
  }

  private static List<Long> sizes(ImageArchive archive, ImageConfig config) throws IOException {
    var sizes = new ArrayList<Long>();
    for (var layer : config.layers()) {
      sizes.add(archive.size(layer));
    }
    return sizes;
  }

  /// The variants that some node can take.
  public List<LocalVariant> usable(String name, List<LocalVariant> variants) {
    var usable =
        variants.stream()
            .filter(local -> swarm.usable().stream().anyMatch(local.variant()::runsOn))
            .toList();
    if (usable.isEmpty()) {
      var wanted = String.join(", ", BuildPlatforms.ofNodes(swarm.usable()));
      throw new UserError(
          Exit.FAILED,
          "%s is for %s, but the nodes that are Ready run %s"
              .formatted(name, variants.getFirst().variant().platformName(), wanted),
          "build it with `docker build --platform`");
    }
    return usable;
  }

  /// Returns once a node of each platform has loaded the image and the swarm has stored it.
  public PushedImage push(String name, List<LocalVariant> variants, Naming naming)
      throws IOException {
    boolean isBuilt = naming != Naming.LASTING;
    swarm = SwarmImages.read(context);
    sending = name;
    show("sending", "");
    sentLayers = 0;
    sentBytes = 0;
    progressNanos = System.nanoTime();
    var complete = ImageName.complete(name);
    var image = PushedImage.of(complete, variants.stream().map(LocalVariant::variant).toList());
    var intact = new HolderChecks(context, swarm, lines).intactHolders(image, isBuilt);
    var stored = new ArrayList<ImageVariant>();
    for (var local : variants) {
      boolean isHeld = intact.stream().anyMatch(local.variant()::runsOn);
      stored.add(isHeld ? local.variant().withNodes(List.of()) : delivered(image, local));
    }
    var pushed =
        PushedImage.of(complete, stored).withBuiltTags(isBuilt ? List.of(complete) : List.of());
    var path = SwarmImages.path().with("content", "1");
    if (naming == Naming.LATER && SwarmImages.holdsImages(swarm.nodes())) {
      path.with("unnamed", "1");
    }
    context.api().post(path, ModelJson.write(pushed));
    long layers = stored.stream().flatMap(each -> each.layers().stream()).distinct().count();
    var shown = context.ui().hasTable() ? complete : "%s (%s)".formatted(complete, pushed.id());
    var summary =
        "pushed %s: %d of %d layers new, %s sent"
            .formatted(shown, sentLayers, layers, ByteSize.format(sentBytes));
    show("sent", "");
    lines.print(() -> context.line(summary));
    return pushed;
  }

  private ImageVariant delivered(PushedImage image, LocalVariant local) throws IOException {
    var variant = local.variant();
    var choice =
        new ReceiverChoice(context.pacer(), isFresh -> receivers(variant, isFresh), this::warn);
    return variant.withNodes(List.of(choice.deliver(node -> sendTo(node, image, local)).id()));
  }

  private List<Node> receivers(ImageVariant variant, boolean isFresh) {
    if (isFresh) {
      swarm = SwarmImages.read(context);
    }
    return swarm.receivers(variant, this::entrance);
  }

  private void warn(String text) {
    lines.print(() -> context.warn(text));
  }

  private void sendTo(Node node, PushedImage image, LocalVariant local) throws IOException {
    var variant = local.variant();
    var request =
        new TransferRequest(
            node.id(),
            PushedImages.RECEIVE,
            Map.of(
                PushedImages.IMAGE,
                image.reference(),
                PushedImages.CONFIG,
                variant.config(),
                PushedImages.CONFIGS,
                String.join(",", image.variants().stream().map(ImageVariant::config).toList())));
    var content = content(image, local);
    try (var stream = context.api().transfer(request)) {
      send(stream, node, content, image.variants().size() == 1);
    }
  }

  /// Exports the image if that has not been necessary so far, or an earlier attempt has deleted the
  /// export.
  private Content content(PushedImage image, LocalVariant local) throws IOException {
    var content = local.content().filter(known -> Files.exists(known.archive()));
    if (content.isPresent()) {
      return content.get();
    }
    return fromEngine(image.name(), false).stream()
        .filter(each -> each.variant().config().equals(local.variant().config()))
        .findFirst()
        .flatMap(LocalVariant::content)
        .orElseThrow(() -> new IOException("it has changed on this machine meanwhile; try again"));
  }

  private String entrance() {
    if (entrance.isEmpty()) {
      entrance = Optional.of(context.get("info").at("Swarm.NodeID").text());
    }
    return entrance.get();
  }

  /// @param isOnlyVariant whether no other variant needs the archive
  private void send(TransferStream stream, Node node, Content content, boolean isOnlyVariant)
      throws IOException {
    try {
      var exchange = new LayerExchange(stream);
      sendLayers(exchange, content);
      if (isOnlyVariant) {
        // On the node's own host, the sync after the load would write the whole export to disk.
        docker.discard(content.archive());
      }
      exchange.awaitLoaded();
    } catch (IOException e) {
      var reason = Failures.message(e).replace(node.id(), node.name());
      throw new IOException("node %s: %s".formatted(node.name(), reason), e);
    }
  }

  private void sendLayers(LayerExchange exchange, Content content) throws IOException {
    try (var archive = ImageArchive.open(content.archive())) {
      for (var layer : exchange.offer(content.config(), sizes(archive, content.config()))) {
        try (var in = ZstdLayers.decompressed(archive.layer(layer))) {
          exchange.sendLayer(in, !context.api().isLocal(), this::sent);
        }
        sentLayers++;
      }
    }
  }

  private void sent(long bytes) {
    sentBytes += bytes;
    if (context.ui().hasTable()) {
      show("sending", ByteSize.format(sentBytes));
    } else if (!lines.isHeld()
        && context.ui().isTerminal()
        && System.nanoTime() - progressNanos > PROGRESS_PERIOD_NANOS) {
      progressNanos = System.nanoTime();
      context.line("  %s sent".formatted(ByteSize.format(sentBytes)));
    }
  }

  public static UserError failed(String name, IOException cause) {
    if (Thread.interrupted()) {
      return UserError.interrupted("interrupted", "no service was changed");
    }
    return new UserError(
        Exit.FAILED,
        "cannot push %s: %s".formatted(name, Failures.message(cause)),
        "no service was changed");
  }

  public static void requireName(String name) {
    if (!ImageName.isValid(name) || name.contains("@")) {
      throw UserError.usage(
          "invalid image name \"%s\"".formatted(name),
          "use NAME or NAME:TAG, with a lowercase name and no digest");
    }
  }
}
