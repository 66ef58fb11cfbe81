package skep.cluster.data.backups;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import skep.client.VolumeBackups.BackupSnapshot;
import skep.cluster.data.backups.Programs.ProgramSite;
import skep.cluster.data.copier.CopierProgram;
import skep.cluster.data.copier.CopierProgram.Tool;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.cluster.data.copier.VolumeCopier.LiveFiles;
import skep.cluster.data.copier.WholeCopy;

/// Lets restic read a volume in place. The copier may not mount, and restic follows a link only on
/// the way to its argument, so a live snapshot has the volume's directory inside `.live`.
final class LiveBackup {
  /// Takes the data, its record, the volume's name, and restic's arguments. restic exits with 3 if
  /// it could not read a file, which is no fault if all those were deleted meanwhile.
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

  /// Runs a restic backup on the files of a volume.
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

  /// Gives a restored live snapshot the layout of all others.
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
