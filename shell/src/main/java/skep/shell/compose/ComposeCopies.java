package skep.shell.compose;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.WorkingDirectory;
import skep.project.data.CopiedPath;
import skep.project.origin.OriginList;
import skep.project.volume.VolumeClient;
import skep.project.volume.VolumeFiles;
import skep.protocol.tree.Utf8Paths;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.command.Confirmation;

/// `skep compose fetch` and `replace`, which bring the data of a project's writable directories
/// from their volumes and back. They need no running container.
record ComposeCopies(ComposeStack stack) {
  private static final Option TO =
      Option.value("--to", "DIRECTORY", "Write below this directory, and not into the project");

  static Command fetchCommand() {
    return Command.of("compose fetch", "Copy the data of writable paths from the nodes to here")
        .takes(Positionals.any("[PATH...]"))
        .flags(TO)
        .examples("skep compose fetch", "skep compose fetch --to /var/tmp/shop ./db")
        .changesProject()
        .runs((context, arguments) -> open(context, arguments).fetch());
  }

  static Command replaceCommand() {
    return Command.of("compose replace", "Replace the data of writable directories with those here")
        .takes(Positionals.some("PATH [PATH...]"))
        .flags(Confirmation.confirm("project"), Confirmation.YES_EXCEPT_DATA)
        .examples("skep compose replace ./db")
        .deploysProject()
        .runs((context, arguments) -> open(context, arguments).replace());
  }

  private static ComposeCopies open(CommandContext context, Arguments arguments) {
    var stack = ComposeStack.open(context, arguments, List.of());
    var site = OriginList.site(context, stack.name());
    if (site.isPresent() && !arguments.has(TO.name())) {
      throw new UserError(
          Exit.FAILED,
          "%s runs in place, so its data is in %s".formatted(stack.name(), site.get().text()),
          "work with the files there; nothing was changed");
    }
    return new ComposeCopies(stack);
  }

  private Path project() {
    try {
      return Path.of(stack.files().directory()).toRealPath();
    } catch (IOException e) {
      throw UserError.unreadable(stack.files().directory(), e, "");
    }
  }

  private static Path below(Path directory, CopiedPath copy) {
    return directory.resolve(Utf8Paths.of(copy.path().path())).normalize();
  }

  /// Paths start at the project's directory, as they do in the Compose file.
  private List<CopiedPath> chosen() {
    var all = CopiedPath.of(stack.name(), new VolumeClient(stack.context()).all());
    if (all.isEmpty()) {
      throw new UserError(
          Exit.FAILED,
          "no volume has the data of a path of " + stack.name(),
          "`skep up` copies writable directories at first; `skep volume backup` saves named volumes");
    }
    var words = stack.arguments().positionals();
    return words.isEmpty() ? all : words.stream().map(word -> find(all, word)).distinct().toList();
  }

  private CopiedPath find(List<CopiedPath> all, String word) {
    var environment = stack.context().environment();
    var path =
        WorkingDirectory.withoutLink(
            project().resolve(Utf8Paths.of(word)).normalize(), environment);
    return all.stream()
        .filter(copy -> below(project(), copy).equals(path))
        .findFirst()
        .orElseThrow(() ->
            new UserError(
                Exit.FAILED,
                "no volume has the data of " + word,
                "%s has: %s".formatted(stack.name(), CopiedPath.shown(all))));
  }

  private Exit fetch() {
    var context = stack.context();
    var base =
        stack
            .arguments()
            .parsed(
                TO.name(),
                text -> WorkingDirectory.of(context.environment()).resolve(text).normalize())
            .orElse(project());
    var copies = chosen();
    for (var copy : copies) {
      if (project().startsWith(below(base, copy))) {
        throw new UserError(
            Exit.FAILED,
            "%s contains the project itself, which is not replaced"
                .formatted(copy.path().display()),
            "name other paths, or another directory with --to; nothing was changed");
      }
    }
    for (var copy : copies) {
      var target = below(base, copy);
      if (ComposeArguments.isDry(stack.arguments())) {
        context.line("would fetch %s from volume %s".formatted(target, copy.volume().name()));
        continue;
      }
      var aside =
          new VolumeFiles(context, copy.volume().name()).fetch(target, copy.path().isFile());
      context.line(
          "fetched %s%s"
              .formatted(target, aside.map(path -> "; what was there is now " + path).orElse("")));
    }
    if (!System.getProperty("user.name", "").equals("root")) {
      context.warn("note: fetched files belong to you, because only root can keep their owners");
    }
    return Exit.OK;
  }

  private Exit replace() {
    var context = stack.context();
    var copies = chosen();
    for (var copy : copies) {
      if (copy.path().isFile() || !Files.isDirectory(below(project(), copy))) {
        throw new UserError(
            Exit.FAILED,
            copy.path().display() + " is not a directory",
            "`skep up` sends single files; nothing was changed");
      }
    }
    boolean isDry = ComposeArguments.isDry(stack.arguments());
    context.warn(
        "%s the data of %s with the files here. The present data is set aside until `skep volume prune`."
            .formatted(isDry ? "It would replace" : "This replaces", CopiedPath.shown(copies)));
    Confirmation.byName(context, stack.arguments(), "project", stack.name());
    for (var copy : isDry ? List.<CopiedPath>of() : copies) {
      new VolumeFiles(context, copy.volume().name()).replace(below(project(), copy));
    }
    return Exit.OK;
  }
}
