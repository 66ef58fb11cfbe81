package skep.project.files;

import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import skep.base.ProcessDirectory;
import skep.common.Exit;
import skep.common.UserError;
import skep.project.files.LocalFiles.LocalFile;
import skep.protocol.tree.SyncReport;
import skep.protocol.tree.Utf8Paths;

/// Files that git does not track. In writable directories they are data, and are sent again only on
/// request. In read-only mounts, a request removes those that [OmittedFiles] would keep.
///
/// @param requested the paths of `--send`, absolute
record UntrackedFiles(LocalFiles local, List<Path> requested) {
  /// Larger files are compared by size and time only.
  private static final long HASHED_BYTES_MAX = 16 << 20;

  /// @param paths relative to the project, as `up` names them, or else to the working directory
  /// @param readOnly sources of the read-only mounts, in which a path may be missing
  static UntrackedFiles of(LocalFiles local, List<String> paths, List<Path> readOnly) {
    Predicate<Path> isValid =
        it -> local.exists(it) || readOnly.stream().anyMatch(LocalFiles.real(it)::startsWith);
    return new UntrackedFiles(
        local, paths.stream().map(it -> resolve(local, it, isValid)).toList());
  }

  private static Path resolve(LocalFiles local, String text, Predicate<Path> isValid) {
    var inProject = local.project().resolve(Utf8Paths.of(text));
    var here = ProcessDirectory.absolute(Utf8Paths.of(text));
    var path = local.exists(inProject) || !local.exists(here) ? inProject : here;
    if (text.isEmpty() || !isValid.test(path.normalize())) {
      throw new UserError(
          Exit.USAGE,
          "--send %s: there is no such file or directory".formatted(text),
          "nothing was changed");
    }
    return local.resolve(path);
  }

  /// @param sources of the mounts of project files
  void requireWithin(Collection<Path> sources) {
    for (var path : requested) {
      if (sources.stream().noneMatch(source -> overlap(path, source))) {
        throw UserError.usage(
            "--send %s: no service of this run mounts it".formatted(local.display(path)),
            "nothing was changed");
      }
    }
  }

  /// Whether the request names this path, or a directory above it.
  boolean covers(Path path) {
    return requested.stream().anyMatch(path::startsWith);
  }

  private static boolean overlap(Path one, Path other) {
    return one.startsWith(other) || other.startsWith(one);
  }

  /// Whether the file, or anything in the directory, is to be sent.
  boolean isRequested(Path path) {
    return requested.stream().anyMatch(each -> overlap(each, path));
  }

  /// @param path of the file in its volume
  /// @param seeded see {@link SyncReport#seeded}
  boolean wasSent(String path, LocalFile file, Set<Long> seeded) {
    return seeded.contains(SyncReport.fingerprint(path, file.size() + " " + file.modified()))
        || (seeded.contains(SyncReport.fingerprint(path, String.valueOf(file.size())))
            && file.size() <= HASHED_BYTES_MAX
            && local.isReadable(file.path())
            && seeded.contains(SyncReport.fingerprint(path, local.entry(file, false).content())));
  }
}
