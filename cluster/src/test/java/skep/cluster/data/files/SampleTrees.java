package skep.cluster.data.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.TreeExchange.BlobSource;

/// Trees from text: `a=1 dir/b=2 link=@target data=~untracked kept=?`.
final class SampleTrees implements BlobSource {
  private final Map<String, byte[]> blobs = new HashMap<>();

  static Map<String, String> parse(String text) {
    var files = new TreeMap<String, String>();
    for (var word : text.split(" ", -1)) {
      if (!word.isEmpty()) {
        files.put(word.split("=", 2)[0], word.split("=", 2)[1]);
      }
    }
    return files;
  }

  FileTree of(String text) {
    return of(parse(text));
  }

  FileTree of(Map<String, String> files) {
    var entries = new TreeMap<>(Map.of("", TreeEntry.NEW_DIRECTORY));
    files.forEach((path, content) -> {
      entries.put(path, entry(content));
      for (var up = FileTree.parent(path); !up.isEmpty(); up = FileTree.parent(up)) {
        entries.put(up, TreeEntry.NEW_DIRECTORY);
      }
    });
    return new FileTree(entries);
  }

  private TreeEntry entry(String content) {
    if (content.equals("?")) {
      return TreeEntry.UNTRACKED;
    }
    if (content.startsWith("@")) {
      return new TreeEntry(EntryKind.LINK, 0, 0, 0, 0, content.substring(1), 0, true);
    }
    var bytes = content.replace("~", "").getBytes(UTF_8);
    var digest = HexFormat.of().formatHex(FileTree.sha256().digest(bytes));
    blobs.put(digest, bytes);
    return new TreeEntry(
        EntryKind.FILE, 0644, 0, 0, bytes.length, digest, 0, !content.startsWith("~"));
  }

  @Override
  public void copy(String digest, long size, OutputStream out) throws IOException {
    out.write(Objects.requireNonNull(blobs.get(digest)));
  }
}
