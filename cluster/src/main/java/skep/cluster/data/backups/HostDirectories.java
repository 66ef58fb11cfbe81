package skep.cluster.data.backups;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.protocol.VolumeChanges.VolumeCreation;

/// The host directories that a restore on a new swarm fills. One that has files may have outlived
/// the swarm with newer data than the backup's, and is refused.
record HostDirectories(VolumeCopier copier, List<VolumeCreation> volumes) {
  /// Prints an entry, if there is one.
  private static final String CREATE =
      "umask 022 && mkdir -p -- \"$1\" && cd -- \"$1\""
          + " && find . -mindepth 1 -maxdepth 1 ! -name lost+found | head -n 1";

  /// Empties a directory below the working directory, if it exists. A symbolic link in the path
  /// could lead to the host's files.
  private static final String EMPTY =
      "test -e \"$1\" || test -L \"$1\" || exit 0; test -d \"$1\""
          + " && test \"$(realpath -e -- \"$1\")\" = \"$(pwd -P)/$1\""
          + " && find \"./$1\" -mindepth 1 -delete";

  /// Makes room for inner directories, which are restored from snapshots of their own.
  ///
  /// @param paths relative to `unpacked`
  static void empty(CopyDirectory unpacked, List<String> paths) throws IOException {
    for (var path : paths) {
      var program = Programs.program(Tool.SH, List.of("-c", EMPTY, "sh", path));
      var exit =
          unpacked.run(program, InputStream.nullInputStream(), OutputStream.nullOutputStream());
      if (exit.code() != 0) {
        throw new IOException(
            exit.stderr().isBlank()
                ? "%s is a file or a symbolic link in the snapshot, and a directory in the project"
                    .formatted(path)
                : Programs.reason(exit));
      }
    }
  }

  void createEmpty() throws IOException {
    for (var volume : volumes) {
      var path = volume.options().getOrDefault("device", "");
      if (!path.startsWith("/")) {
        throw new IOException("volume %s names no host directory".formatted(volume.name()));
      }
      var entry = new Programs.BoundedOutput();
      var program = Programs.program(Tool.SH, List.of("-c", CREATE, "sh", path));
      var exit = copier.run(program, InputStream.nullInputStream(), entry);
      if (exit.code() != 0) {
        throw new IOException(Programs.reason(exit));
      }
      if (!entry.text().isEmpty()) {
        throw new IOException(
            "the directory %s has files; move them away, or keep them with --restore-skip %s"
                .formatted(path, volume.name()));
      }
    }
  }

  /// Checks again, because a download takes long.
  void bind() throws IOException {
    createEmpty();
    for (var volume : volumes) {
      copier.bind(volume.name(), volume.options());
    }
  }
}
