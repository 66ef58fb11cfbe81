package skep.tui.resources;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.health.NaturalOrder;
import skep.health.ServiceHealth;
import skep.model.Node.NodeState;
import skep.model.PushedImage;
import skep.protocol.PushedImages.ImageUse;
import skep.text.ImageName;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.Amounts;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The images that services run, and those that were pushed to the swarm.
public final class ImageResource implements Resource {
  /// @param reference as in a service's spec
  /// @param nodes that run it or, of a pushed image, the Ready ones that have it
  record SwarmImage(
      String name,
      String reference,
      Optional<ImageUse> pushed,
      SortedSet<String> services,
      SortedSet<String> nodes) {}

  @Override
  public Optional<String> title(DashRows dashRows, Ref ref) {
    return Optional.of(ServiceHealth.image(ref.id()));
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE);
  }

  public static Table<SwarmImage> of(DashRows rows) {
    List<Column<SwarmImage>> columns =
        List.of(
            Column.text("IMAGE", 10, 0, image -> Cell.of(image.name())),
            Column.text("FROM", 8, 1, image -> Cell.dim(source(image))),
            Column.number(
                "SIZE",
                5,
                2,
                image -> size(image) == 0 ? Cell.dim("-") : Cell.of(Amounts.bytes(size(image))),
                image -> (double) size(image)),
            Column.number("NODES", 5, 0, ImageResource::nodes, image -> image.nodes().size()),
            Column.text("DIGEST", 12, 3, image -> Cell.dim(shortDigest(image.reference()))),
            Column.wide("USED BY", 12, 0, ImageResource::usedBy));
    var gap = fetched(rows).gap();
    return Table.of(columns, images(rows), image -> new Ref(Ref.Kind.IMAGE, image.reference()))
        .whenEmpty(gap.isEmpty() ? "no images; `skep image push IMAGE` sends one to the nodes" : "")
        .withFootnote(gap.isEmpty() ? "" : "pushed images: " + gap);
  }

  static Optional<SwarmImage> find(DashRows rows, String reference) {
    return images(rows).stream().filter(image -> image.reference().equals(reference)).findFirst();
  }

  /// Returns the projects that have built the image, or else "pushed" or "registry".
  static String source(SwarmImage image) {
    var builds = image.pushed().stream().flatMap(use -> use.image().builds().stream());
    var stacks = builds.map(PushedImage.StackBuild::stack).distinct().toList();
    boolean isPushed =
        image.pushed().isPresent() || PushedImage.idIn(image.reference()).isPresent();
    return !stacks.isEmpty() ? String.join(", ", stacks) : isPushed ? "pushed" : "registry";
  }

  private static Fetched fetched(DashRows rows) {
    return rows.fetched().to(new Fetched.Request.Images());
  }

  private static List<SwarmImage> images(DashRows rows) {
    // A pushed image is one row, under whichever names the services know it.
    var images = new TreeMap<String, SwarmImage>();
    for (var use : fetched(rows).images()) {
      var image = use.image();
      var nodes = new TreeSet<String>();
      image.variants().stream()
          .flatMap(variant -> variant.nodes().stream())
          .flatMap(id -> rows.swarm().objects().node(id).stream())
          .filter(node -> node.status().state() == NodeState.READY)
          .forEach(node -> nodes.add(node.name()));
      var name =
          image.allTags().isEmpty()
              ? ImageName.repository(image.name()) + ":<none>"
              : String.join(" ", image.allTags());
      images.put(
          image.id(),
          new SwarmImage(name, reference(image), Optional.of(use), new TreeSet<>(), nodes));
    }
    for (var service : rows.services()) {
      used(images, service.service().spec().taskTemplate().containerSpec().image(), service.name());
      for (var task : service.tasks()) {
        if (task.hasRunningContainer()) {
          used(images, task.task().spec().containerSpec().image(), service.name())
              .nodes()
              .add(task.node());
        }
      }
    }
    return images.values().stream()
        .sorted(Comparator.comparing(SwarmImage::name, NaturalOrder.ORDER))
        .toList();
  }

  /// A user is not shown the configs of others' images, so only the id is known of their digests.
  private static String reference(PushedImage image) {
    return PushedImage.idIn(image.reference()).equals(Optional.of(image.id()))
        ? image.reference()
        : image.name() + "@sha256:" + image.id();
  }

  private static SwarmImage used(Map<String, SwarmImage> images, String reference, String service) {
    var image =
        images.computeIfAbsent(
            PushedImage.idIn(reference).orElse(reference),
            _ ->
                new SwarmImage(
                    ServiceHealth.image(reference),
                    reference,
                    Optional.empty(),
                    new TreeSet<>(),
                    new TreeSet<>()));
    image.services().add(service);
    return image;
  }

  /// 0 if it is not known.
  static long size(SwarmImage image) {
    return image.pushed().stream()
        .flatMap(use -> use.image().variants().stream())
        .mapToLong(PushedImage.ImageVariant::size)
        .max()
        .orElse(0);
  }

  /// No registry has a pushed image, so it is lost with its last copy.
  private static Cell nodes(SwarmImage image) {
    boolean isLost = image.pushed().isPresent() && image.nodes().isEmpty();
    return new Cell(String.valueOf(image.nodes().size()), isLost ? Style.BAD : Style.PLAIN);
  }

  private static String shortDigest(String reference) {
    var digits = reference.replaceFirst("^.*@sha256:(\\w{12}).*", "$1");
    return digits.equals(reference) ? "-" : digits;
  }

  private static Cell usedBy(SwarmImage image) {
    if (image.services().isEmpty()) {
      return Cell.dim(
          image.pushed().filter(ImageUse::isNamed).isPresent() ? "an earlier revision" : "unused");
    }
    return Cell.of(String.join(", ", image.services()));
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    find(dashRows, ref.id()).ifPresent(it -> describe(it, text));
  }

  private static void describe(SwarmImage image, Describe text) {
    text.add("Name", image.name());
    text.add("Digest", image.reference().replaceFirst("^[^@]*@?", "").replace("sha256:", ""));
    text.add("From", source(image));
    image.pushed().stream()
        .flatMap(use -> use.image().variants().stream())
        .forEach(variant ->
            text.add("Platform", variant.platformName() + ", " + Amounts.bytes(variant.size())));
    text.add("Used by", String.join(", ", image.services()));
    text.add("On nodes", String.join(", ", image.nodes()));
  }
}
