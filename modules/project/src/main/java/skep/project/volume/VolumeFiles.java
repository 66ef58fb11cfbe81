package skep.project.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import skep.base.Directories;
import skep.base.Subprocess;
import skep.common.BackupsApi;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.model.VolumeBackup.BackupSource;
import skep.protocol.TransferRequest;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.ExportSpec;
import skep.protocol.VolumeBackups.RestoreSpec;
import skep.protocol.backup.VolumeArchive.CheckedArchive;
import skep.spec.BackupOptions;

/// Exchanges the files of one volume with a directory of this machine, by the transfers of backups.
/// The machine's `tar` keeps owners, modes and links.
public record VolumeFiles(ProjectContext context, String volume) {
  /// Makes `target` what the volume has. That happens only after the whole copy has arrived.
  ///
  /// @param isFile whether the volume holds one file
  /// @return where the earlier content of `target` is now
  public Optional<Path> fetch(Path target, boolean isFile) {
    try {
      var parent = Files.createDirectories(target.resolveSibling("."));
      var staging = Files.createTempDirectory(parent, ".skep-fetch-");
      try (var _ = context.pacer().onExit(() -> Directories.deleteTreeQuietly(staging))) {
        download(staging);
        var root = staging.resolve(volume);
        var fetched = isFile ? onlyFile(root) : root;
        var aside = setAside(target);
        Files.move(fetched, target);
        return aside;
      } finally {
        Directories.deleteTreeQuietly(staging);
      }
    } catch (IOException e) {
      throw BackupClient.failed("cannot fetch " + target, e, "the volume is unchanged");
    }
  }

  private static Path onlyFile(Path directory) throws IOException {
    var files = Directories.list(directory);
    if (files.size() != 1) {
      throw new IOException("its volume does not hold exactly one file");
    }
    return files.getFirst();
  }

  private static Optional<Path> setAside(Path target) throws IOException {
    if (Files.notExists(target, LinkOption.NOFOLLOW_LINKS)) {
      return Optional.empty();
    }
    if (Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)
        && Files.isReadable(target)
        && Directories.list(target).isEmpty()) {
      Files.delete(target);
      return Optional.empty();
    }
    for (int number = 1; ; number++) {
      var aside = target.resolveSibling(target.getFileName() + ".old-" + number);
      if (Files.notExists(aside, LinkOption.NOFOLLOW_LINKS)) {
        return Optional.of(Files.move(target, aside));
      }
    }
  }

  /// The node and the marker of the volume's current data, without the volumes beside it.
  private BackupSource source() {
    var all = context.get(BackupsApi.source(volume, Optional.empty(), Optional.of(false)));
    var markers = new TreeMap<>(all.markers());
    markers.keySet().retainAll(Set.of(volume));
    return new BackupSource(all.nodeId(), all.node(), List.of(volume), markers, "");
  }

  private void download(Path directory) throws IOException {
    var source = source();
    var request = new TransferRequest(source.nodeId(), VolumeBackups.EXPORT, Map.of());
    try (var stream = context.api().transfer(request)) {
      stream.writeText(
          ModelJson.write(
              new ExportSpec(source, BackupOptions.DEFAULT_MAX_PAUSE.toMillis(), "", "")));
      var _ = stream.readText();
      var archive = new CheckedArchive(stream.in(), true);
      var tar = tar(directory, "-xpf", "-", volume);
      try {
        feed(archive, tar);
        archive.verify();
        await(tar);
      } finally {
        tar.process().destroy();
      }
    }
  }

  /// tar may end at the archive's end marker, before the checksum, or with an error of its own.
  private static void feed(InputStream archive, RunningTar tar) throws IOException {
    var buffer = new byte[64 << 10];
    for (int count = archive.read(buffer); count >= 0; count = archive.read(buffer)) {
      try {
        tar.process().getOutputStream().write(buffer, 0, count);
        tar.process().getOutputStream().flush();
      } catch (IOException _) {
        await(tar);
        return;
      }
    }
    tar.process().getOutputStream().close();
  }

  /// Makes the directory the volume's data. Its services restart, and their data is set aside.
  public void replace(Path directory) {
    var node = new VolumeClient(context).node(source().nodeId());
    var sources = new TreeMap<>(Map.of(volume, ""));
    String copy;
    var request = new TransferRequest(node.id(), VolumeBackups.IMPORT, Map.of());
    try (var stream = context.api().transfer(request)) {
      stream.writeText(ModelJson.write(RestoreSpec.of("", sources)));
      var tar = tar(directory, "-cf", "-", ".");
      try {
        tar.process().getInputStream().transferTo(stream.out());
        // tar completes the archive also without a file that it cannot read.
        await(tar);
      } finally {
        tar.process().destroy();
      }
      stream.out().close();
      copy = stream.readText();
    } catch (IOException e) {
      throw BackupClient.failed("cannot send " + directory, e, "its volume is unchanged");
    }
    var fence = HomeFence.ofInstall(context, sources.keySet());
    RepositoryClient.install(context, node, sources, copy, Optional.empty(), fence);
  }

  /// Without the variable, macOS adds a file with the attributes of each file.
  private RunningTar tar(Path directory, String... arguments) throws IOException {
    var words = new ArrayList<>(List.of("tar", "--numeric-owner"));
    words.addAll(List.of(arguments));
    var process =
        Subprocess.of(words).in(directory).environment(Map.of("COPYFILE_DISABLE", "1")).start();
    Runnable warn =
        () -> {
          try (var errors = process.errorReader(UTF_8)) {
            errors.lines().forEach(context::warn);
          } catch (IOException | UncheckedIOException _) {
            // The pipe is closed when tar is ended early.
          }
        };
    return new RunningTar(process, Thread.ofPlatform().daemon().name("skep-tar").start(warn));
  }

  /// @param errors passes the messages of the process on to the command's console
  private record RunningTar(Process process, Thread errors) {}

  private static void await(RunningTar tar) throws IOException {
    try {
      tar.errors().join();
      if (tar.process().waitFor() != 0) {
        throw new IOException("tar has failed with exit code " + tar.process().exitValue());
      }
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "the volume is unchanged");
    }
  }
}
