package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import skep.cluster.data.copier.ChildProcess.Guard;

/// What the files in a directory take on disk.
///
/// @param hasHoles whether a file is sparse; rsync keeps holes only in a slower mode
/// @param entries of any type
record TreeSize(long bytes, boolean hasHoles, long entries, long directories) {
  private static final int BLOCK_BYTES = 512;
  private static final int HOLE_BYTES_MIN = 4096;

  /// Java cannot read the number of blocks. Files that vanish meanwhile are left out.
  static TreeSize of(Path directory, Guard guard) throws IOException {
    long bytes = 0;
    boolean hasHoles = false;
    long entries = 0;
    long directories = 0;
    if (Files.isDirectory(directory)) {
      var command = List.of("find", ".", "-exec", "stat", "-c", "%b %s %h %f", "{}", "+");
      try (var find = new ChildProcess(command, directory, Map.of(), guard);
          var lines = new BufferedReader(new InputStreamReader(find.stdout(), US_ASCII))) {
        find.stdin().close();
        for (var line = lines.readLine(); line != null; line = lines.readLine()) {
          var fields = line.split(" ", -1);
          if (fields.length != 4 || fields[3].isEmpty()) {
            continue;
          }
          entries++;
          int type = Integer.parseInt(fields[3], 16) & FileStat.TYPE_BITS;
          if (type == FileStat.DIRECTORY) {
            directories++;
          } else if (type == FileStat.REGULAR) {
            long allocated = Long.parseLong(fields[0]) * BLOCK_BYTES;
            bytes += allocated / Math.max(1, Long.parseLong(fields[2]));
            hasHoles |= Long.parseLong(fields[1]) - allocated >= HOLE_BYTES_MIN;
          }
        }
        var _ = find.await();
      }
    }
    return new TreeSize(bytes, hasHoles, entries, directories);
  }
}
