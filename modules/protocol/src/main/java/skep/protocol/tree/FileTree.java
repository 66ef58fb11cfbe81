package skep.protocol.tree;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.text.Hashes;

/// The manifest of a directory: names, modes, owners and content hashes.
///
/// It has all metadata, so the files follow it as plain bytes. Unlike in a tar archive, no entry of
/// that stream can name a path.
///
/// @param entries by path below the root, with `/` between names; the root itself has the empty
///   path. Each entry's parent is a directory of the tree, so no path leads through a link.
public record FileTree(SortedMap<String, TreeEntry> entries) {
  /// A node holds two manifests in memory when it compares them.
  public static final int ENTRIES_MAX = 100_000;

  /// Limits a manifest's memory: the characters of paths and contents, for each permitted entry.
  private static final long CHARS_PER_ENTRY = 256;

  private static final int FORMAT = 1;
  private static final int ID_DIGITS = 40;
  private static final Pattern DIGEST = Pattern.compile("[0-9a-f]{64}");

  /// What is at a path. The order of the constants is part of the format.
  public enum EntryKind {
    DIRECTORY,
    FILE,
    LINK,
    /// A path that used to be tracked and now is data: a volume keeps what it has there.
    UNTRACKED
  }

  /// A file, directory or symbolic link.
  ///
  /// @param mode permissions and the sticky bit
  /// @param content SHA-256 of a file, or the target of a link
  /// @param modifiedMillis of an untracked file; 0 otherwise, so that a checkout changes no id
  /// @param isTracked whether later versions of the tree may replace or delete it
  public record TreeEntry(
      EntryKind kind,
      int mode,
      int uid,
      int gid,
      long size,
      String content,
      long modifiedMillis,
      boolean isTracked) {
    public static final int MODE_BITS = 01777;

    /// A directory as Docker creates it for a bind mount.
    public static final TreeEntry NEW_DIRECTORY =
        new TreeEntry(EntryKind.DIRECTORY, 0755, 0, 0, 0, "", 0, true);

    public static final TreeEntry UNTRACKED =
        new TreeEntry(EntryKind.UNTRACKED, 0, 0, 0, 0, "", 0, false);

    public TreeEntry {
      if ((mode & ~MODE_BITS) != 0
          || size < 0
          || (kind == EntryKind.FILE && !DIGEST.matcher(content).matches())) {
        throw new IllegalArgumentException("invalid entry in a file tree");
      }
    }

    public boolean hasContentOf(TreeEntry other) {
      return kind == other.kind && content.equals(other.content);
    }

    public TreeEntry withTracked(boolean tracked) {
      return new TreeEntry(kind, mode, uid, gid, size, content, modifiedMillis, tracked);
    }
  }

  /// @throws IllegalArgumentException for a path that could lead out of the root
  public FileTree {
    entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    if (!isDirectory(entries, "")) {
      throw new IllegalArgumentException("a file tree needs a directory as its root");
    }
    for (var each : entries.tailMap("\0").entrySet()) {
      var path = each.getKey();
      if (!isPath(path)
          || (each.getValue().kind() != EntryKind.UNTRACKED
              && !isDirectory(entries, parent(path)))) {
        throw new IllegalArgumentException("invalid path in a file tree: " + path);
      }
    }
  }

  private static boolean isDirectory(SortedMap<String, TreeEntry> entries, String path) {
    var entry = entries.get(path);
    return entry != null && entry.kind() == EntryKind.DIRECTORY;
  }

  /// Whether `path` is relative, normalized and not empty.
  public static boolean isPath(String path) {
    return path.indexOf('\0') < 0
        && Collections.disjoint(List.of(path.split("/", -1)), List.of("", ".", ".."));
  }

  public static String parent(String path) {
    return path.substring(0, Math.max(0, path.lastIndexOf('/')));
  }

  public static String child(String directory, String name) {
    return directory.isEmpty() ? name : directory + "/" + name;
  }

  /// Whether `path` is `directory` or lies below it.
  public static boolean isWithin(String path, String directory) {
    return directory.isEmpty() || path.equals(directory) || path.startsWith(directory + "/");
  }

  /// The entry at a path of this tree.
  public TreeEntry at(String path) {
    return Objects.requireNonNull(entries.get(path), path);
  }

  public String id() {
    var digest = sha256();
    try (var out =
        new DataOutputStream(new DigestOutputStream(OutputStream.nullOutputStream(), digest))) {
      write(entries, out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return "tree-" + HexFormat.of().formatHex(digest.digest()).substring(0, ID_DIGITS);
  }

  /// The sizes of the distinct file contents, by hash.
  public SortedMap<String, Long> blobs() {
    var blobs = new TreeMap<String, Long>();
    entries.values().stream()
        .filter(entry -> entry.kind() == EntryKind.FILE)
        .forEach(entry -> blobs.put(entry.content(), entry.size()));
    return blobs;
  }

  public static MessageDigest sha256() {
    return Hashes.newSha256();
  }

  @SuppressWarnings("EnumOrdinal") // the order is part of the format
  public static void write(SortedMap<String, TreeEntry> entries, DataOutputStream out)
      throws IOException {
    out.writeByte(FORMAT);
    out.writeInt(entries.size());
    for (var each : entries.entrySet()) {
      var entry = each.getValue();
      out.writeUTF(each.getKey());
      out.writeByte(entry.kind().ordinal());
      out.writeShort(entry.mode());
      out.writeInt(entry.uid());
      out.writeInt(entry.gid());
      out.writeLong(entry.size());
      out.writeUTF(entry.content());
      out.writeLong(entry.modifiedMillis());
      out.writeBoolean(entry.isTracked());
    }
  }

  public static FileTree read(DataInputStream in) throws IOException {
    try {
      return new FileTree(readEntries(in, ENTRIES_MAX));
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// Entries that need not form a tree.
  public static SortedMap<String, TreeEntry> readEntries(DataInputStream in, int limit)
      throws IOException {
    if (in.readByte() != FORMAT) {
      throw new IOException("a file tree of a newer version of skep");
    }
    int count = in.readInt();
    if (count > limit) {
      throw new IOException("a file tree has %d entries; the limit is %d".formatted(count, limit));
    }
    var kinds = EntryKind.values();
    var entries = new TreeMap<String, TreeEntry>();
    long chars = 0;
    try {
      for (int i = 0; i < count; i++) {
        var path = in.readUTF();
        var entry =
            new TreeEntry(
                kinds[in.readUnsignedByte()],
                in.readUnsignedShort(),
                in.readInt(),
                in.readInt(),
                in.readLong(),
                in.readUTF(),
                in.readLong(),
                in.readBoolean());
        chars += path.length() + entry.content().length();
        if (chars > CHARS_PER_ENTRY * Math.max(limit, ENTRIES_MAX)) {
          throw new IOException("the paths of a file tree are too long in total; send fewer files");
        }
        entries.put(path, entry);
      }
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new IOException("invalid entry in a file tree", e);
    }
    return entries;
  }
}
