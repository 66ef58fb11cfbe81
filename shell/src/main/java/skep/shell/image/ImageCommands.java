package skep.shell.image;

import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.ImagesApi;
import skep.common.UserError;
import skep.health.NaturalOrder;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.PushedImage.ImageVariant;
import skep.project.image.DockerCli;
import skep.project.image.ImagePusher;
import skep.project.image.ImagePusher.LocalVariant;
import skep.project.image.StackImages;
import skep.project.image.SwarmImages;
import skep.project.image.ZstdLayers;
import skep.protocol.PushedImages;
import skep.protocol.PushedImages.ImageUse;
import skep.protocol.PushedImages.PrunedImages;
import skep.protocol.TransferRequest;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.text.ByteSize;
import skep.text.ImageName;

/// `skep image ...`: images that the nodes get without a registry.
public final class ImageCommands {
  private static final String DRY_RUN = "--dry-run";

  private ImageCommands() {}

  /// A line of `image ls`.
  private record ImageRow(String name, ImageUse use) {}

  public static List<Command> all() {
    return List.of(
        Command.of("image ls", "List the images that were pushed to the swarm")
            .flags(OutputFlags.FORMAT, flag("--quiet", "-q", "Only display image names"))
            .lacks("--all! --digests! --filter --no-trunc!")
            .examples("skep image ls")
            .reads()
            .runs(ImageCommands::runLs),
        Command.of("image prune", "Remove unused images that skep pushed or pulled from all nodes")
            .flags(
                flag(DRY_RUN, "", "Show what would be removed, and remove nothing"),
                flag("--force", "-f", "Has no effect: only unused, untagged or pulled images go")
                    .withoutEffect())
            .lacks("--all! --filter")
            .examples("skep image prune --dry-run")
            .runs(ImageCommands::runPrune),
        Command.of("image push", "Send images of this machine to the swarm, without a registry")
            .takes(Positionals.some("IMAGE [IMAGE...]"))
            .flags(
                flag(DRY_RUN, "", "Read the images, and send nothing"),
                value("--input", "-i", "string", "Read a file of `docker save` instead"))
            .lacks("--all-tags! --platform")
            .examples("skep image push app:1", "skep image push --input app.tar app:1")
            .runs(ImageCommands::runPush),
        Command.of(
                "image rm", "Remove the names of pushed images; unused ones then leave the nodes")
            .takes(Positionals.some("IMAGE [IMAGE...]"))
            .flags(flag("--force", "-f", "Remove the name even if a service runs the image"))
            .examples("skep image rm app:1")
            .dryRunEach()
            .runs(ImageCommands::runRm));
  }

  private static Exit runPush(CommandContext context, Arguments arguments) {
    arguments.positionals().forEach(ImagePusher::requireName);
    return ForEachName.run(
        context.console(), arguments.positionals(), name -> push(context, arguments, name));
  }

  private static void push(CommandContext context, Arguments arguments, String name) {
    try (var docker = new DockerCli(context)) {
      var pusher = new ImagePusher(context, docker);
      var variants =
          pusher.usable(
              name,
              arguments.has("--input")
                  ? fromFile(docker, Path.of(arguments.text("--input")), name)
                  : pusher.fromEngine(ImageName.complete(name)));
      if (arguments.isOn(DRY_RUN)) {
        var all = variants.stream().map(LocalVariant::variant).toList();
        context.line(
            "would push %s for %s: at most %s"
                .formatted(ImageName.complete(name), platforms(all), size(all)));
      } else {
        pusher.push(List.of(name), variants, ImagePusher.Naming.LASTING);
      }
    } catch (IOException e) {
      throw ImagePusher.failed(name, e);
    }
  }

  /// A pipe or a compressed file is copied first, since an archive's index is at its end.
  private static List<LocalVariant> fromFile(DockerCli docker, Path given, String name) {
    try (var in = new BufferedInputStream(Files.newInputStream(given))) {
      in.mark(2);
      boolean isGzip = (in.read() | (in.read() << 8)) == GZIPInputStream.GZIP_MAGIC;
      in.reset();
      var file = given;
      if (isGzip || ZstdLayers.isZstd(in) || !Files.isRegularFile(given)) {
        file = docker.newFile();
        try (var plain = isGzip ? new GZIPInputStream(in) : ZstdLayers.decompressed(in)) {
          Files.copy(plain, file, StandardCopyOption.REPLACE_EXISTING);
        }
      }
      return ImagePusher.fromArchive(file, name);
    } catch (IOException e) {
      throw UserError.unreadable(
          given, e, "--input takes a file of `docker save`, plain or compressed with gzip or zstd");
    }
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var swarm = SwarmImages.read(context);
    var rows = new ArrayList<ImageRow>();
    for (var use : swarm.images()) {
      use.image().allTags().forEach(tag -> rows.add(new ImageRow(tag, use)));
      if (use.image().allTags().isEmpty() && !arguments.isOn("--quiet")) {
        rows.add(new ImageRow(ImageName.repository(use.image().name()) + ":<none>", use));
      }
    }
    if (arguments.isOn("--quiet")) {
      // Several projects may have built the same name. Print it once, as `image rm` expects.
      var names = new HashSet<String>();
      rows.removeIf(row -> !names.add(row.name()));
    }
    rows.sort(Comparator.comparing(ImageRow::name, NaturalOrder.ORDER));
    OutputFlags.list(
        context,
        arguments,
        Listing.of(rows)
            .column("Name", ImageRow::name)
            .column("ID", row -> row.use().image().id())
            .column("Size", row -> ByteSize.format(size(row.use().image().variants())))
            .column("Platforms", row -> platforms(row.use().image().variants()))
            .column("Nodes", row -> nodes(swarm, row.use()))
            .column("UsedBy", row -> usedBy(row.use()))
            .column("BuiltBy", row -> StackImages.builders(row.use().image(), row.name()))
            .wide("Digest", row -> StackImages.digest(row.use().image()))
            .number("SizeBytes", row -> size(row.use().image().variants())));
    if (!arguments.isOn("--quiet") && !arguments.has("--format")) {
      rows.forEach(row -> warnOfCopies(context, swarm, row));
    }
    return Exit.OK;
  }

  private static long size(List<ImageVariant> variants) {
    return variants.stream().mapToLong(ImageVariant::size).max().orElse(0);
  }

  private static String platforms(List<ImageVariant> variants) {
    return variants.stream().map(ImageVariant::platformName).collect(Collectors.joining(", "));
  }

  private static String nodes(SwarmImages swarm, ImageUse use) {
    var names =
        use.image().variants().stream()
            .flatMap(variant -> swarm.holders(variant).stream())
            .map(Node::name)
            .sorted(NaturalOrder.ORDER)
            .toList();
    return names.size() > 3
        ? String.join(", ", names.subList(0, 2)) + " +" + (names.size() - 2)
        : String.join(", ", names);
  }

  private static String usedBy(ImageUse use) {
    return use.services().isEmpty() && use.isNamed()
        ? "(earlier revision)"
        : String.join(", ", use.services());
  }

  private static void warnOfCopies(CommandContext context, SwarmImages swarm, ImageRow row) {
    for (var variant : row.use().image().variants()) {
      int copies = swarm.holders(variant).size();
      if (copies == 0) {
        context.warn(
            "warning: no node that is Ready has %s for %s; start one that does, or push it again"
                .formatted(row.name(), variant.platformName()));
      } else if (copies == 1 && swarm.usable().stream().filter(variant::runsOn).count() > 1) {
        context.warn("warning: %s has no second copy yet".formatted(row.name()));
      }
    }
  }

  private static Exit runRm(CommandContext context, Arguments arguments) {
    var _ = SwarmImages.read(context);
    return ForEachName.run(
        context.console(),
        arguments.positionals(),
        name -> {
          context.send(ImagesApi.remove(name, arguments.isOn("--force")));
          context.line(name);
        });
  }

  private static Exit runPrune(CommandContext context, Arguments arguments) {
    boolean isDry = arguments.isOn(DRY_RUN);
    var nodes = SwarmImages.read(context).nodes().stream();
    int removed = 0;
    var failures = new ArrayList<String>();
    for (var node : nodes.sorted(Comparator.comparing(Node::name, NaturalOrder.ORDER)).toList()) {
      var pruned = prune(context, node, isDry);
      var verb = isDry ? "would remove" : "removed";
      pruned
          .removed()
          .forEach(name -> context.line("%s: %s %s".formatted(node.name(), verb, name)));
      pruned.failures().forEach(why -> failures.add(node.name() + ": " + why));
      removed += pruned.removed().size();
    }
    failures.forEach(failure -> context.warn("error: " + failure));
    if (removed == 0 && failures.isEmpty()) {
      context.line("no unused images");
    }
    return failures.isEmpty() ? Exit.OK : Exit.PARTLY_FAILED;
  }

  private static PrunedImages prune(CommandContext context, Node node, boolean isDry) {
    var request =
        new TransferRequest(
            node.id(), PushedImages.PRUNE, Map.of(PushedImages.DRY_RUN, isDry ? "1" : ""));
    try (var stream = context.api().transfer(request)) {
      return ModelJson.read(PrunedImages.class, stream.readText());
    } catch (IOException | ApiException e) {
      if (e instanceof ApiException refusal && refusal.status() == 503) {
        throw refusal;
      }
      return new PrunedImages(List.of(), List.of(ApiException.reason(e)));
    }
  }
}
