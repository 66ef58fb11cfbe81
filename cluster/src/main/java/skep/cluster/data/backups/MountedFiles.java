package skep.cluster.data.backups;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.SqliteLog;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.model.MountedPart;
import skep.spec.ProjectVolume;

/// Decides whether a backup has the data of the files that are mounted by themselves. It reads the
/// backup's content, so it judges a new copy and a restored snapshot of any age alike.
///
/// Locks would not tell, because a killed program leaves a WAL and no lock.
final class MountedFiles {
  private static final int LEAVES_VOLUME = 3;

  /// Prints the header of a regular file, and follows no link out of the volume.
  private static final String HEADER =
      """
      volume=$(pwd -P)/$1
      path=$(realpath -m -- "$volume/$2") || exit 1
      case $path in "$volume" | "$volume"/*) ;; *) exit %d ;; esac
      test ! -f "$path" || head -c %d -- "$path"
      """
          .formatted(LEAVES_VOLUME, SqliteLog.HEADER_BYTES);

  private MountedFiles() {}

  /// @throws IOException with the first file whose data the backup lacks, and the fix
  static void requireWhole(CopyDirectory content, BackupOrder order) throws IOException {
    var parts = new ArrayList<>(order.parts());
    ProjectVolume.hostFile(order.volume())
        .ifPresent(path -> parts.add(new MountedPart(order.volume(), "", path, true)));
    for (var part : parts) {
      var header = new ByteArrayOutputStream();
      var arguments = List.of("-c", HEADER, "sh", part.volume(), part.subpath());
      var exit =
          content.run(Programs.program(Tool.SH, arguments), InputStream.nullInputStream(), header);
      if (exit.code() == LEAVES_VOLUME) {
        throw new IOException(
            ("%s leads out of its directory through a link, and the backup has only the link;"
                    + " `skep up` gives the link's target backups of its own")
                .formatted(part.shown()));
      }
      if (exit.code() != 0) {
        throw new IOException(Programs.reason(exit));
      }
      if (part.isAlone() && SqliteLog.of(header.toByteArray()).equals(Optional.of(SqliteLog.WAL))) {
        throw SqliteLog.WAL.missing(part.shown());
      }
    }
  }
}
