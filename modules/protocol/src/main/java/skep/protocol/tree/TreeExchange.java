package skep.protocol.tree;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// One end of a connection that carries trees. A tree takes these steps, and only content that the
/// receiver lacks is sent:
///
/// 1. the sender names the id, and the receiver says whether it has the whole tree
/// 2. the sender writes the manifest, and the receiver says for each blob whether it is missing
/// 3. the sender writes the missing blobs, and the receiver confirms that all is on its disk
public final class TreeExchange {
  /// Transfer kind: the node receives trees.
  public static final String PUT = "files.put";

  /// Transfer kind: the node says what it lacks of trees, and stores nothing.
  public static final String MISSING = "files.missing";

  /// Transfer kind: the node sends the tree with the parameter {@link #TREE}.
  public static final String GET = "files.get";

  /// Transfer kind: a manager reads ids, one a line, and gets these trees from the others.
  public static final String REPLICATE = "files.replicate";

  /// Transfer kind: the node compares a tree with the volume in the parameter {@link #VOLUME}.
  public static final String COMPARE = "files.compare";

  public static final String TREE = "tree";
  public static final String VOLUME = "volume";

  private static final int BUFFER_BYTES = 64 << 10;

  private final DataInputStream in;
  private final DataOutputStream out;

  /// Content of files, by hash.
  @FunctionalInterface
  public interface BlobSource {
    /// Writes exactly `size` bytes, or fails.
    void copy(String digest, long size, OutputStream out) throws IOException;
  }

  /// Where trees are received.
  public interface TreeSink {
    /// Whether the tree and all of its blobs are stored.
    boolean has(String id) throws IOException;

    /// The sizes of the blobs that are not stored, by hash.
    SortedMap<String, Long> missing(FileTree tree) throws IOException;

    /// Reads the missing blobs in their order, checks their hashes, and stores the tree durably.
    void store(FileTree tree, SortedMap<String, Long> missing, InputStream blobs)
        throws IOException;
  }

  public TreeExchange(InputStream in, OutputStream out) {
    this.in = new DataInputStream(new BufferedInputStream(in, BUFFER_BYTES));
    this.out = new DataOutputStream(new BufferedOutputStream(out, BUFFER_BYTES));
  }

  /// The first two steps, for a receiver of kind {@link #MISSING}.
  public SortedMap<String, Long> askMissing(FileTree tree) throws IOException {
    return isStored(tree) ? new TreeMap<>() : offer(tree);
  }

  public void send(FileTree tree, BlobSource blobs) throws IOException {
    if (!isStored(tree)) {
      for (var blob : offer(tree).entrySet()) {
        blobs.copy(blob.getKey(), blob.getValue(), out);
      }
      out.flush();
      in.readBoolean();
    }
  }

  /// Tells the receiver that no tree follows.
  public void end() throws IOException {
    out.writeUTF("");
    out.flush();
  }

  private boolean isStored(FileTree tree) throws IOException {
    out.writeUTF(tree.id());
    out.flush();
    return in.readBoolean();
  }

  private SortedMap<String, Long> offer(FileTree tree) throws IOException {
    FileTree.write(tree.entries(), out);
    out.flush();
    var missing = tree.blobs();
    for (var digest : List.copyOf(missing.keySet())) {
      if (!in.readBoolean()) {
        missing.remove(digest);
      }
    }
    return missing;
  }

  /// Receives trees until the sender ends.
  ///
  /// @param stores false: the third step is left out
  public void receive(TreeSink sink, boolean stores) throws IOException {
    for (var id = in.readUTF(); !id.isEmpty(); id = in.readUTF()) {
      boolean isStored = sink.has(id);
      out.writeBoolean(isStored);
      out.flush();
      if (isStored) {
        continue;
      }
      var tree = FileTree.read(in);
      var missing = sink.missing(tree);
      for (var digest : tree.blobs().keySet()) {
        out.writeBoolean(missing.containsKey(digest));
      }
      out.flush();
      if (stores) {
        sink.store(tree, missing, in);
        out.writeBoolean(true);
        out.flush();
      }
    }
  }

  /// The client's side of {@link #COMPARE}.
  public SyncReport compare(FileTree tree) throws IOException {
    FileTree.write(tree.entries(), out);
    out.flush();
    return SyncReport.read(in);
  }

  public FileTree readTree() throws IOException {
    return FileTree.read(in);
  }

  public void report(SyncReport report) throws IOException {
    report.write(out);
    out.flush();
  }
}
