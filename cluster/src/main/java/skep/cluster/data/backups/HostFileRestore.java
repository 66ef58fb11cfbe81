package skep.cluster.data.backups;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.UUID;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.protocol.VolumeBackups.BackupSnapshot;

/// Writes a single file of the host from its snapshot. No hold stops its tasks, so this replaces
/// only what has no data, and only while no container mounts it.
///
/// @param name of the file in the snapshot
record HostFileRestore(VolumeCopier copier, String name, String path) {
  /// The file gets its name only when it is complete. `ln` fails if another has appeared meanwhile.
  /// An empty directory is what Docker makes of a missing source.
  private static final String INSTALL =
      """
      set -e
      fail() { echo "$1" >&2; exit 1; }
      test -f "$1" && test ! -L "$1" || fail "the snapshot has no file"
      umask 022
      mkdir -p -- "$(dirname -- "$2")"
      path=$(realpath -q -- "$2") || fail "$2 is a link into a missing directory; mount or create that first"
      directory=$(dirname -- "$path")
      partial=$(mktemp -- "$directory/.skep-restore-XXXXXX")
      trap 'rm -f -- "$partial"' EXIT
      cp -pT -- "$1" "$partial"
      sync -- "$partial"
      if test -d "$path"; then rmdir -- "$path"; fi
      if test ! -e "$path"; then ln -T -- "$partial" "$path"
      elif test -f "$path" && test ! -s "$path"; then mv -fT -- "$partial" "$path"
      else fail "the file $2 has data; move it away first"
      fi
      sync -- "$directory"
      """;

  void run(Restic restic, BackupSnapshot snapshot) throws IOException {
    try (var scratch = copier.create("file-" + UUID.randomUUID(), 0)) {
      restic.restore(snapshot, scratch);
      copier.requireUnmounted(path);
      install(scratch);
    }
  }

  private void install(CopyDirectory scratch) throws IOException {
    var program = Programs.program(Tool.SH, List.of("-c", INSTALL, "sh", name, path));
    var exit = scratch.run(program, InputStream.nullInputStream(), OutputStream.nullOutputStream());
    if (exit.code() != 0) {
      throw new IOException(Programs.reason(exit));
    }
  }
}
