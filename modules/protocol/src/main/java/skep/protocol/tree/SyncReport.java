package skep.protocol.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// What a tree would change in one copy of a volume.
///
/// @param isFilled false if the copy is absent or still to be filled; the rest is empty then
/// @param version the last that the copy has received
/// @param changed paths of the files and links that differ from what it has received
/// @param dropped tracked paths that the tree no longer has
/// @param conflicts paths at which the tree would replace or delete what a service wrote
/// @param seeded {@link #fingerprints} of the untracked files that the copy has received
public record SyncReport(
    boolean isFilled,
    long version,
    List<String> changed,
    List<String> dropped,
    List<String> conflicts,
    Set<Long> seeded) {
  public static final SyncReport UNFILLED =
      new SyncReport(false, 0, List.of(), List.of(), List.of(), Set.of());

  public SyncReport {
    changed = List.copyOf(changed);
    dropped = List.copyOf(dropped);
    conflicts = List.copyOf(conflicts);
    seeded = Set.copyOf(seeded);
  }

  /// What tells whether a local file is the one that was sent: its size, its size and time, and its
  /// content.
  public static List<Long> fingerprints(String path, FileTree.TreeEntry entry) {
    return List.of(
        fingerprint(path, String.valueOf(entry.size())),
        fingerprint(path, entry.size() + " " + entry.modifiedMillis()),
        fingerprint(path, entry.content()));
  }

  public static long fingerprint(String path, String property) {
    var text = property + "\0" + path;
    return ByteBuffer.wrap(FileTree.sha256().digest(text.getBytes(UTF_8))).getLong();
  }

  void write(DataOutputStream out) throws IOException {
    out.writeBoolean(isFilled);
    out.writeLong(version);
    for (var paths : List.of(changed, dropped, conflicts)) {
      out.writeInt(paths.size());
      for (var path : paths) {
        out.writeUTF(path);
      }
    }
    out.writeInt(seeded.size());
    for (long fingerprint : seeded) {
      out.writeLong(fingerprint);
    }
  }

  static SyncReport read(DataInputStream in) throws IOException {
    return new SyncReport(
        in.readBoolean(), in.readLong(), paths(in), paths(in), paths(in), numbers(in));
  }

  private static List<String> paths(DataInputStream in) throws IOException {
    var paths = new ArrayList<String>();
    for (int left = in.readInt(); left > 0; left--) {
      paths.add(in.readUTF());
    }
    return paths;
  }

  private static Set<Long> numbers(DataInputStream in) throws IOException {
    var fingerprints = new TreeSet<Long>();
    for (int left = in.readInt(); left > 0; left--) {
      fingerprints.add(in.readLong());
    }
    return fingerprints;
  }
}
