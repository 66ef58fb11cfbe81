package skep.project.image;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import skep.common.Exit;
import skep.common.ImagesApi;
import skep.common.ProjectContext;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.model.Node;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.PushedImage.StackBuild;
import skep.protocol.PushedImages;
import skep.protocol.TransferRequest;
import skep.protocol.oci.ImageArchive;
import skep.protocol.oci.ImageArchive.ArchivedImage;
import skep.protocol.oci.LayerExchange;
import skep.text.ByteSize;
import skep.text.Failures;
import skep.text.ImageName;

/// Sends images to the swarm: each platform to one node, without the layers that it has.
public final class ImagePusher {
  private final ProjectContext context;
  private final DockerCli docker;
  private final HeldLines lines = new HeldLines();

  /// The hashes of the build arguments, by the image's name.
  private final Map<String, SortedMap<String, String>> arguments = new ConcurrentHashMap<>();

  /// An export reads it while a push renews it.
  private volatile SwarmImages swarm;

  private Optional<String> entrance = Optional.empty();
  private PushDisplay display;
  private Optional<ComposeApp> project = Optional.empty();
  private int sentLayers;
  private long sentBytes;

  /// An image for one platform on this machine.
  ///
  /// @param content empty if the swarm has it already
  /// @param source a temporary name that keeps the image in the Engine, if `content` is partial
  public record LocalVariant(
      ImageVariant variant, Optional<LocalLayers> content, Optional<String> source) {}

  /// What a push does with the image's name.
  public enum Naming {
    /// The name stays until somebody removes it.
    LASTING,
    /// The name belongs to the project, and is removed when nothing uses the image any more.
    BUILT,
    /// The name stays where it is, until a deployment moves it.
    LATER
  }

  public ImagePusher(ProjectContext context, DockerCli docker) {
    this.context = context;
    this.docker = docker;
    this.display = new PushDisplay(context, lines, Optional.empty());
    this.swarm = SwarmImages.read(context);
  }

  /// Treats all later pushes as builds of this project, and shows them in the rows of its services.
  void showIn(BuildGraph graph) {
    project = Optional.of(graph.app());
    display = new PushDisplay(context, lines, Optional.of(new ImageSteps(context.ui(), graph)));
  }

  /// Records the build's arguments, which are stored with the next image pushed under its names.
  void built(SharedBuild build) {
    build.names().forEach(name -> arguments.put(name, BuildArguments.hashes(build.first())));
  }

  SwarmImages swarm() {
    return swarm;
  }

  HeldLines lines() {
    return lines;
  }

  /// Reads an image of the local Engine.
  public List<LocalVariant> fromEngine(String name) throws IOException {
    return fromEngine(name, InspectedImage.read(docker, name), true);
  }

  /// @param isWhole whether no other platform is added to it. Then an image that the swarm has is
  ///   recognized without an export, if the Engine's id is the config's digest
  List<LocalVariant> fromEngine(String name, InspectedImage image, boolean isWhole)
      throws IOException {
    var known = isWhole ? known(image.id()) : Optional.<LocalVariant>empty();
    return known.isPresent()
        ? List.of(known.get())
        : new ImageExporter(docker, display).export(name, name, image, swarm::aboveSharedBase);
  }

  /// The image of the swarm that consists of this config, if a node has it.
  Optional<LocalVariant> known(String config) {
    return swarm
        .withConfig(config)
        .filter(found -> !swarm.holders(found).isEmpty())
        .map(found -> new LocalVariant(found, Optional.empty(), Optional.empty()));
  }

  /// Reads the image of an archive; of several, the one with this name.
  public static List<LocalVariant> fromArchive(Path file, String name) throws IOException {
    try (var archive = ImageArchive.open(file)) {
      var named = archive.images().stream().filter(image -> isNamed(image, name)).toList();
      var variants = new LinkedHashMap<String, LocalVariant>();
      for (var image : named.isEmpty() ? archive.images() : named) {
        var layers = LocalLayers.ofArchive(file, archive, image.config());
        var variant = layers.variant();
        var local = new LocalVariant(variant, Optional.of(layers), Optional.empty());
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
  ///
  /// @param names the names that the image gets
  public PushedImage push(List<String> names, List<LocalVariant> variants, Naming naming)
      throws IOException {
    var name = names.getFirst();
    boolean isBuilt = naming != Naming.LASTING;
    swarm = SwarmImages.read(context);
    display.show(name, "sending", "");
    sentLayers = 0;
    sentBytes = 0;
    var complete = ImageName.complete(name);
    var image = PushedImage.of(complete, variants.stream().map(LocalVariant::variant).toList());
    var intact = new HolderChecks(context, swarm, lines).intactHolders(image, isBuilt);
    var stored = new ArrayList<ImageVariant>();
    for (var local : variants) {
      boolean isHeld = intact.stream().anyMatch(local.variant()::runsOn);
      stored.add(isHeld ? local.variant().withNodes(List.of()) : delivered(image, local));
    }
    var pushed = PushedImage.of(complete, stored);
    store(names, stored, naming);
    long layers = stored.stream().flatMap(each -> each.layers().stream()).distinct().count();
    var summary =
        "pushed %s: %d of %d layers new, %s sent"
            .formatted(shown(names, pushed), sentLayers, layers, ByteSize.format(sentBytes));
    display.show(name, "sent", "");
    lines.print(() -> context.line(summary));
    return pushed;
  }

  /// Stores an image that `node` has built and adopted.
  PushedImage adopted(List<String> names, ImageVariant variant, Node node, Naming naming)
      throws IOException {
    var image = PushedImage.of(names.getFirst(), List.of(variant));
    // If the image is unchanged, the node has kept its earlier copy. This check discards that copy
    // if it is damaged.
    var intact = new HolderChecks(context, swarm, lines).intactHolders(image, true);
    if (known(variant.config()).filter(it -> it.variant().nodes().contains(node.id())).isPresent()
        && intact.stream().noneMatch(it -> it.id().equals(node.id()))) {
      throw new IOException(
          "its copy of %s was damaged; run `sudo docker builder prune -af` there, and try again"
              .formatted(image.name()));
    }
    store(names, image.variants(), naming);
    context.line("built %s on %s".formatted(shown(names, image), node.name()));
    return image;
  }

  private String shown(List<String> names, PushedImage image) {
    var all = String.join(", ", names.stream().map(ImageName::complete).toList());
    return context.ui().hasTable() ? all : "%s (%s)".formatted(all, image.id());
  }

  /// Stores an image in the swarm, with one request for each name. If a deployment assigns the
  /// names later, one request is enough.
  private void store(List<String> names, List<ImageVariant> variants, Naming naming) {
    boolean isUnnamed = naming == Naming.LATER;
    for (var name : isUnnamed ? names.subList(0, 1) : names) {
      var complete = ImageName.complete(name);
      var image = PushedImage.of(complete, variants);
      if (naming != Naming.LASTING) {
        var build = new StackBuild(project.orElseThrow().name(), complete);
        image = image.withBuiltTags(List.of(complete)).withBuilds(List.of(build));
        image = image.withArguments(arguments.getOrDefault(complete, new TreeMap<>()));
      }
      context.send(ImagesApi.store(image, isUnnamed));
    }
  }

  /// The pinned references of an image, by each of its complete names.
  static Map<String, String> references(List<String> names, PushedImage image) {
    var references = new TreeMap<String, String>();
    names.forEach(name -> references.put(name, image.withName(name).reference()));
    return references;
  }

  private ImageVariant delivered(PushedImage image, LocalVariant local) throws IOException {
    var variant = local.variant();
    var choice =
        new ReceiverChoice(context.pacer(), isFresh -> receivers(variant, isFresh), display::warn);
    return variant.withNodes(List.of(choice.deliver(node -> sendTo(node, image, local)).id()));
  }

  private List<Node> receivers(ImageVariant variant, boolean isFresh) {
    if (isFresh) {
      swarm = SwarmImages.read(context);
    }
    return swarm.receivers(variant, this::entrance);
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
                PushedImages.PROGRESS,
                "1",
                PushedImages.CONFIGS,
                String.join(",", image.variants().stream().map(ImageVariant::config).toList())));
    var content =
        local.content().isPresent()
            ? local.content().get()
            : export(image, local, variant.layers());
    var needed = new LinkedHashSet<String>();
    while (true) {
      try (var stream = context.api().transfer(request)) {
        var exchange = new LayerExchange(stream);
        var wanted = exchange.offer(content.config(), content.sizes());
        if (wanted.stream().allMatch(content::has)) {
          send(exchange, node, image, content, wanted);
          return;
        } else if (!needed.addAll(wanted)) {
          throw new IOException("a layer that it needs is no longer on this machine; try again");
        }
      } catch (IOException e) {
        var reason = Failures.message(e).replace(node.id(), node.name());
        throw new IOException("node %s: %s".formatted(node.name(), reason), e);
      }
      // The transfer starts again after the export, for which the node would not wait.
      boolean isMost = content.bytes(List.copyOf(needed)) > variant.size() / 2;
      content = export(image, local, isMost ? variant.layers() : List.copyOf(needed));
    }
  }

  /// Exports layers that the swarm seemed to have, or whose export an earlier attempt has deleted.
  private LocalLayers export(PushedImage image, LocalVariant local, List<String> layers)
      throws IOException {
    var source = local.source().orElse(image.name());
    var inspected = InspectedImage.read(docker, source);
    return new ImageExporter(docker, display)
            .export(
                image.name(),
                source,
                inspected,
                all -> all.stream().filter(layers::contains).toList())
            .stream()
            .filter(each -> each.variant().config().equals(local.variant().config()))
            .findFirst()
            .flatMap(LocalVariant::content)
            .orElseThrow(
                () -> new IOException("it has changed on this machine meanwhile; try again"));
  }

  private String entrance() {
    if (entrance.isEmpty()) {
      entrance = Optional.of(context.get(SystemApi.info().json()).at("Swarm.NodeID").text());
    }
    return entrance.get();
  }

  private void send(
      LayerExchange exchange,
      Node node,
      PushedImage image,
      LocalLayers content,
      List<String> wanted)
      throws IOException {
    try (var progress = display.begin(image.name(), "sending", "to " + node.name())) {
      for (var layer : wanted) {
        try (var stored = content.open(layer);
            var in = ZstdLayers.decompressed(stored)) {
          exchange.sendLayer(in, !context.api().isLocal(), progress::add);
        }
        sentLayers++;
      }
      sentBytes += progress.bytes();
    }
    // On the node's own host, the sync after the load would write the export to disk. The variants
    // of an image may share an archive, though.
    if (image.variants().size() == 1) {
      for (var file : content.files().values()) {
        docker.discard(file.path());
      }
    }
    try (var progress = display.begin(image.name(), "loading", "on " + node.name())) {
      exchange.awaitRead(progress::add);
    }
    try (var _ = display.begin(image.name(), "unpacking", "on " + node.name())) {
      exchange.awaitLoaded();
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
