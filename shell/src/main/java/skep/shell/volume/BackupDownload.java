package skep.shell.volume;

import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.io.IOUtils;
import skep.base.AtomicFile;
import skep.base.ProcessDirectory;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.shell.command.CommandContext;

/// Writes a backup to stdout, or to a file that gets its name only when it is complete.
///
/// @param target a file's name, or `-`
record BackupDownload(CommandContext context, String target) {
  private static final int BUFFER_BYTES = 256 << 10;

  @FunctionalInterface
  interface BackupBytes {
    /// Starts the backup.
    InputStream open() throws IOException;
  }

  BackupDownload {
    if (target.equals("-") && context.console().isTerminal()) {
      throw UserError.usage(
          "a backup cannot be written to a terminal", "name a file, or send it to a pipe");
    }
    if (!target.equals("-") && Files.exists(Path.of(target), LinkOption.NOFOLLOW_LINKS)) {
      throw new UserError(
          Exit.CONFLICT,
          target + " exists already, and a backup never replaces a file",
          "choose another name, or - for stdout");
    }
  }

  boolean isPipe() {
    return target.equals("-");
  }

  /// @param isArchive whether a name that ends with `.gz` or `.tgz` asks for compression
  /// @return the bytes written
  long write(BackupBytes source, boolean isArchive) throws IOException {
    if (isPipe()) {
      return toPipe(source.open());
    }
    var file = ProcessDirectory.absolute(Path.of(target));
    var partial = partial(file);
    try (var _ = context.pacer().onExit(() -> delete(partial));
        var channel = FileChannel.open(partial, WRITE)) {
      var out = Channels.newOutputStream(channel);
      if (isArchive && (target.endsWith(".gz") || target.endsWith(".tgz"))) {
        var compressed = new GZIPOutputStream(out, BUFFER_BYTES);
        IOUtils.copy(source.open(), compressed, BUFFER_BYTES);
        compressed.finish();
      } else {
        IOUtils.copy(source.open(), out, BUFFER_BYTES);
      }
      channel.force(true);
      Files.move(partial, file);
      var directory = file.resolveSibling(".");
      // A directory that can only be written cannot be opened for a sync.
      if (Files.isReadable(directory)) {
        AtomicFile.sync(directory);
      }
      return channel.size();
    } finally {
      delete(partial);
    }
  }

  /// Only its owner can read it.
  private Path partial(Path file) {
    try {
      return Files.createTempFile(file.resolveSibling("."), ".skep-backup-", ".partial");
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED, "cannot write %s: %s".formatted(target, FileTrouble.reason(e)), "");
    }
  }

  private long toPipe(InputStream in) throws IOException {
    var out = context.console().out();
    var buffer = new byte[BUFFER_BYTES];
    long total = 0;
    for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
      out.write(buffer, 0, count);
      total += count;
      if (out.checkError()) {
        throw new IOException("cannot write to stdout");
      }
    }
    return total;
  }

  private static void delete(Path partial) {
    try {
      Files.deleteIfExists(partial);
    } catch (IOException _) {
      // Its name says that it is not a backup.
    }
  }
}
