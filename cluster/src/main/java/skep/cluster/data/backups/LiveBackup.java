package skep.cluster.data.backups;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import skep.cluster.data.backups.Programs.ProgramSite;
import skep.cluster.data.copier.CopierProgram;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.cluster.data.copier.VolumeCopier.LiveFiles;
import skep.cluster.data.copier.WholeCopy;
import skep.protocol.VolumeBackups.BackupSnapshot;

/// Lets restic read a volume in place. The copier may not mount anything, and restic follows a
/// symbolic link only if the link is a parent of its argument. `.live` therefore links to the
/// volume's parent directory, and a live snapshot has the volume's directory inside `.live`.
final class LiveBackup {
  /// The script's arguments are the two paths of [LiveFiles], the volume's name, and restic's
  /// arguments. restic exits with 3 if it could not read some files. The script treats that as
  /// success if all of those files were deleted during the backup.
  private static final String BACK_UP =
      """
      data=$(realpath -e -- "$1") && ln -s "$(dirname "$data")" .live && mkdir .skep-files || exit 1
      test ! -f "$2" || cp "$2" ".skep-files/$3" || exit 1
      shift 3
      restic "$@" .skep-files ".live/$(basename "$data")" 2>errors
      code=$?
      grep '"during":"archival"' errors >unread
      gone='"Err":2[,}]|no such file or directory'
      test $code = 3 && test -s unread && ! grep -qEv "$gone" unread && exit 0
      grep -Ev "\\"during\\".*($gone)|($gone).*\\"during\\"" errors >&2
      exit $code
      """;

  private static final String ARRANGE =
      "test ! -d .live || find .live -mindepth 1 -maxdepth 1 -exec mv -T {} \"./$1\" \\;";

  private LiveBackup() {}

  /// Returns a site that runs a restic backup command on the live files of a volume.
  static ProgramSite site(VolumeCopier copier, String volume, LiveFiles files) {
    return (restic, in, out) -> {
      var arguments = new ArrayList<>(List.of("-c", BACK_UP, "sh"));
      arguments.addAll(List.of(files.data().toString(), files.record().toString(), volume));
      arguments.addAll(restic.arguments());
      return copier.run(
          new CopierProgram(
              Tool.SH, arguments, restic.environment(), restic.files(), restic.limit()),
          in,
          out);
    };
  }

  /// Moves the data of a restored live snapshot out of `.live`, so that it has the same layout as
  /// any other restored snapshot.
  static void arrange(CopyDirectory restored, BackupSnapshot snapshot) throws IOException {
    if (snapshot.volumes().size() == 1) {
      Programs.shell(
          restored::run,
          ARRANGE,
          InputStream.nullInputStream(),
          WholeCopy.requireName(snapshot.volumes().getFirst()));
    }
  }
}
