package skep.shell.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.protocol.MiddlewareInfo;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.text.JsonText;
import skep.text.Value;

/// `skep middleware ...`: the middlewares of Traefik's files, which routers name as `NAME@file`.
public final class MiddlewareCommands {
  private static final int FILE_BYTES_MAX = 1 << 20;

  private MiddlewareCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of(
                "middleware import",
                "Add or replace the middlewares of Traefik's YAML or TOML files")
            .takes(Positionals.some("PATH [PATH...]"))
            .examples("skep middleware import dynamic.yml", "skep middleware import rules/")
            .runs(MiddlewareCommands::runImport),
        Command.of("middleware inspect", "Display the options of imported middlewares")
            .takes(Positionals.some("NAME [NAME...]"))
            .flags(OutputFlags.INSPECT_FORMAT)
            .examples("skep middleware inspect lan-only")
            .reads()
            .runs(
                OutputFlags.inspecting(
                    MiddlewareInfo.class, MiddlewareCommands::document, Value::text)),
        Command.of("middleware ls", "List imported middlewares")
            .flags(OutputFlags.FORMAT, OutputFlags.QUIET)
            .examples("skep middleware ls")
            .reads()
            .runs(MiddlewareCommands::runLs),
        Command.of("middleware rm", "Remove imported middlewares; routes that use them close")
            .takes(Positionals.some("NAME [NAME...]"))
            .examples("skep middleware rm lan-only")
            .runs(MiddlewareCommands::runRm));
  }

  private static Exit runImport(CommandContext context, Arguments arguments) {
    var found = new TreeMap<String, SortedMap<String, String>>();
    var origins = new TreeMap<String, Path>();
    for (var path :
        arguments.positionals().stream().flatMap(name -> files(Path.of(name))).toList()) {
      var file = read(context, path);
      file.warnings().forEach(context::warn);
      file.middlewares()
          .forEach((name, options) -> {
            if (!found.computeIfAbsent(name, _ -> options).equals(options)) {
              throw new UserError(
                  Exit.FAILED,
                  "middleware %s differs in %s and %s".formatted(name, origins.get(name), path),
                  "remove one of them; nothing was imported");
            }
            origins.put(name, path);
          });
    }
    if (found.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "no middleware in " + String.join(", ", arguments.positionals()),
          "name the dynamic configuration of Traefik 2 or 3, which has http.middlewares");
    }
    var all = new ArrayList<MiddlewareInfo>();
    found.forEach((name, options) -> all.add(new MiddlewareInfo(name, "", options, "", List.of())));
    context.send(IngressApi.importMiddlewares(all));
    var stored =
        context.get(IngressApi.middlewares()).stream()
            .filter(each -> found.containsKey(each.name()))
            .toList();
    stored.forEach(each -> context.line(each.name()));
    stored.stream().flatMap(each -> each.notes().stream()).distinct().forEach(context::warn);
    return Exit.OK;
  }

  /// A directory stands for the files below it, as in Traefik.
  private static Stream<Path> files(Path path) {
    if (!Files.isDirectory(path)) {
      return Stream.of(path);
    }
    try (var below = Files.walk(path, FileVisitOption.FOLLOW_LINKS)) {
      return below
          .filter(file ->
              file.toString().matches("(?is).*\\.(ya?ml|toml)") && Files.isRegularFile(file))
          .sorted()
          .toList()
          .stream();
    } catch (IOException e) {
      throw UserError.unreadable(path, e, "");
    } catch (UncheckedIOException e) {
      throw UserError.unreadable(
          path, Optional.ofNullable(e.getCause()).orElseGet(() -> new IOException(e)), "");
    }
  }

  private static TraefikFile read(CommandContext context, Path path) {
    try {
      return TraefikFile.read(
          path.toString(),
          text(path),
          context.console().environment(),
          users -> usersFile(path, users));
    } catch (IllegalArgumentException e) {
      throw new UserError(Exit.FAILED, String.valueOf(e.getMessage()), "nothing was imported");
    }
  }

  /// The path is one in Traefik's container. Only a file of that name beside the configuration is
  /// taken, so that a configuration cannot have any file of this machine uploaded.
  private static Optional<String> usersFile(Path configuration, String path) {
    var copy = configuration.resolveSibling(path.substring(path.lastIndexOf('/') + 1));
    return Files.isRegularFile(copy) ? Optional.of(text(copy)) : Optional.empty();
  }

  private static String text(Path path) {
    try (var in = Files.newInputStream(path)) {
      var bytes = in.readNBytes(FILE_BYTES_MAX + 1);
      if (bytes.length > FILE_BYTES_MAX) {
        throw new UserError(
            Exit.FAILED, path + " is larger than 1 MiB", "split it into several files");
      }
      return new String(bytes, UTF_8);
    } catch (IOException e) {
      throw UserError.unreadable(path, e, "");
    }
  }

  private static Value document(CommandContext context, String name) {
    return context.get(IngressApi.middlewares()).stream()
        .filter(each -> each.name().equalsIgnoreCase(name.replaceFirst("@file$", "")))
        .findFirst()
        .map(each -> JsonText.read(ModelJson.write(each)))
        .orElseThrow(() ->
            new UserError(
                Exit.NOT_FOUND, "no such middleware: " + name, "see `skep middleware ls`"));
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var listing =
        Listing.of(context.get(IngressApi.middlewares()))
            .column("Name", each -> each.name())
            .column("Type", each -> each.type())
            .column("State", each -> each.closed().isEmpty() ? "usable" : "closes routes")
            .column("Note", each -> String.join("; ", each.notes()));
    OutputFlags.list(context, arguments, listing);
    return Exit.OK;
  }

  private static Exit runRm(CommandContext context, Arguments arguments) {
    return ForEachName.delete(context, arguments, IngressApi::removeMiddleware);
  }
}
