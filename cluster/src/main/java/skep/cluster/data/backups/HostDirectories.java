package skep.cluster.data.backups;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import skep.client.VolumeChanges.VolumeCreation;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.VolumeCopier;

/// The host directories that a restore on a new swarm fills. One that has files may have outlived
/// the swarm with newer data than the backup's, and is refused.
record HostDirectories(VolumeCopier copier, List<VolumeCreation> volumes) {
  /// Prints an entry, if there is one.
  private static final String CREATE =
      "umask 022 && mkdir -p -- \"$1\" && cd -- \"$1\""
          + " && find . -mindepth 1 -maxdepth 1 ! -name lost+found | head -n 1";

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
