package skep.shell.service;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static skep.shell.command.Command.Option.flag;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import skep.base.ProcessDirectory;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.model.ModelJson;
import skep.protocol.TaskTransfers;
import skep.protocol.TaskTransfers.PathStat;
import skep.protocol.TransferStream;
import skep.protocol.tree.TarPacker;
import skep.protocol.tree.TarUnpacker;
import skep.protocol.tree.Utf8Paths;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.service.CopyPath.Found;
import skep.text.Failures;

/// `skep cp`: copies a file or directory between this machine and a task.
public final class TaskCopy {
  private final CommandContext context;
  private final TaskTarget task;
  private final CopyPath from;
  private final CopyPath to;
  private final boolean followsLink;
  private final boolean keepsOwners;

  /// A path in the container, and what is there.
  private record Remote(String path, Found found) {
    String name() {
      return path.substring(path.lastIndexOf('/') + 1);
    }

    String parent() {
      return path.substring(0, Math.max(1, path.lastIndexOf('/')));
    }
  }

  private TaskCopy(
      CommandContext context,
      CopyPath from,
      CopyPath to,
      boolean followsLink,
      boolean keepsOwners) {
    this.context = context;
    this.keepsOwners = keepsOwners;
    this.task = TaskTarget.find(context, from.isLocal() ? to.task() : from.task());
    this.from = from;
    this.to = to;
    this.followsLink = followsLink || from.mustBeDirectory();
  }

  public static Command command() {
    return Command.of("cp", "Copy files or directories between this machine and a task")
        .takes(new Positionals("[SERVICE:]SOURCE [SERVICE:]DESTINATION", 2, 2, false))
        .flags(flag("--follow-link", "-L", "Copy what SOURCE points to if it is a symbolic link"))
        .lacks("--archive!")
        .examples("skep cp db:/tmp/shop.dump .", "skep cp site/. web.2:/usr/share/nginx/html")
        .changesProject()
        .runs(TaskCopy::run);
  }

  private static Exit run(CommandContext context, Arguments arguments) {
    var from = CopyPath.parse(arguments.positional(0));
    var to = CopyPath.parse(arguments.positional(1));
    requireOneRemote(from, to);
    return copy(context, from, to, arguments.isOn("--follow-link"), false);
  }

  public static void requireOneRemote(CopyPath from, CopyPath to) {
    if (from.isLocal() == to.isLocal()) {
      throw UserError.usage(
          "exactly one of the two paths must be in a task",
          "write it as SERVICE:/path, and a local name with a colon as ./a:b");
    }
  }

  /// Exactly one of the paths is in a task.
  ///
  /// @param keepsOwners of files that go into the task. As with Docker, a download is the caller's
  public static Exit copy(
      CommandContext context,
      CopyPath from,
      CopyPath to,
      boolean followsLink,
      boolean keepsOwners) {
    var copy = new TaskCopy(context, from, to, followsLink, keepsOwners);
    try {
      if (from.isLocal()) {
        copy.upload();
      } else {
        copy.download();
      }
      return Exit.OK;
    } catch (InterruptedIOException _) {
      return Exit.INTERRUPTED;
    } catch (IOException e) {
      var file = e instanceof FileSystemException at ? at.getFile() + ": " : "";
      throw new UserError(
          Exit.FAILED,
          "cannot copy %s to %s: %s%s".formatted(from, to, file, FileTrouble.reason(e)),
          "");
    }
  }

  private void download() throws IOException {
    var source = remote(from.inContainer(), followsLink);
    if (source.name().isEmpty()) {
      throw UserError.usage("cannot copy a container's whole file system", "name a path below /");
    }
    var target = ProcessDirectory.absolute(Utf8Paths.of(to.path()));
    if (Files.exists(target)) {
      if (!Files.isDirectory(target) && !Files.isRegularFile(target)) {
        throw new IOException("the destination is neither a file nor a directory");
      }
      target = target.toRealPath();
    }
    if (from.goesInside(source.found(), to, local(target))) {
      target = target.resolve(Utf8Paths.of(new Remote(from.inContainer(), source.found()).name()));
    } else if (!Files.exists(target)) {
      target = target.normalize();
      if (!Files.isDirectory(target.resolveSibling(""))) {
        throw noParent();
      }
    }
    try (var unpacker = new TarUnpacker(target);
        var stream = open(TaskTransfers.READ, source.path());
        var _ = context.pacer().onExit(() -> discard(stream, unpacker))) {
      unpacker.unpack(stream.in(), source.name(), this::skipped);
    }
  }

  private void discard(TransferStream stream, TarUnpacker unpacker) {
    stream.close();
    try {
      unpacker.close();
    } catch (IOException e) {
      context.warn("cannot delete the temporary files: " + Failures.message(e));
    }
  }

  private void upload() throws IOException {
    var typed = ProcessDirectory.absolute(Utf8Paths.of(from.path()));
    var source = followsLink && Files.exists(typed) ? typed.toRealPath() : typed;
    var target = remote(to.inContainer(), true);
    var directory = target.path();
    var name = "";
    if (from.goesInside(local(source), to, target.found())) {
      name = new Remote(Utf8Paths.text(typed), Found.FILE).name();
    } else if (target.found() != Found.DIRECTORY) {
      directory = target.parent();
      name = target.name();
      if (remote(directory, true).found() != Found.DIRECTORY) {
        throw noParent();
      }
    }
    if (Files.readAttributes(source, BasicFileAttributes.class, NOFOLLOW_LINKS).isOther()) {
      throw new IOException("the source is neither a file nor a directory");
    }
    try (var stream = open(TaskTransfers.WRITE, directory)) {
      TarPacker.pack(source, name, stream.out(), this::skipped, keepsOwners);
      stream.out().close();
      var _ = stream.readText();
    }
  }

  private UserError noParent() {
    return new UserError(
        Exit.NOT_FOUND,
        "the parent directory of %s does not exist".formatted(to),
        "create it first");
  }

  private void skipped(String name) {
    context.warn("skipped %s: it is a socket, pipe or device".formatted(name));
  }

  private static Found local(Path path) {
    if (Files.isDirectory(path, NOFOLLOW_LINKS)) {
      return Found.DIRECTORY;
    }
    return Files.notExists(path, NOFOLLOW_LINKS) ? Found.NOTHING : Found.FILE;
  }

  private Remote remote(String path, boolean isFollowing) throws IOException {
    PathStat stat;
    try (var stream = open(TaskTransfers.STAT, path)) {
      stat = ModelJson.read(PathStat.class, stream.readText());
    }
    if (isFollowing && !stat.linkTarget().isEmpty()) {
      return remote(new CopyPath("", stat.linkTarget()).inContainer(), false);
    }
    if (!stat.exists()) {
      return new Remote(path, Found.NOTHING);
    }
    return new Remote(path, stat.isDirectory() ? Found.DIRECTORY : Found.FILE);
  }

  private TransferStream open(String kind, String path) {
    return task.open(context, kind, Map.of(TaskTransfers.PATH, path));
  }
}
