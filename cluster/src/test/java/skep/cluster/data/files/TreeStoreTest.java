package skep.cluster.data.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.base.Inodes;
import skep.cluster.seal.SealKey;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;

final class TreeStoreTest {
  @TempDir Path directory;

  private final SampleTrees trees = new SampleTrees();
  private Instant now = Instant.EPOCH;
  private TreeStore store;

  @BeforeEach
  void open() {
    store = new TreeStore(directory.resolve("files"), SealKey.random(), () -> now);
  }

  private FileTree put(FileTree tree) throws IOException {
    var missing = store.missing(tree);
    var bytes = new ByteArrayOutputStream();
    for (var blob : missing.entrySet()) {
      trees.copy(blob.getKey(), blob.getValue(), bytes);
    }
    store.store(tree, missing, new ByteArrayInputStream(bytes.toByteArray()));
    return tree;
  }

  private List<Path> files() throws IOException {
    try (var paths = Files.walk(directory)) {
      return paths.filter(Files::isRegularFile).toList();
    }
  }

  private void sweepLater(Set<String> kept, Set<String> mounted) throws IOException {
    now = now.plus(TreeStore.GRACE).plusSeconds(1);
    store.sweep(kept, mounted);
  }

  @Test
  void names_and_content_are_encrypted_and_come_back_at_every_chunk_boundary() throws IOException {
    for (int size : new int[] {0, 65_535, 65_536, 65_537, 131_072}) {
      var tree = put(trees.of(Map.of("hunter2", "hunter2", "b", "x".repeat(size))));
      assertThat(store.find(tree.id())).contains(tree);
      store.unpack(tree, store, 0);
      assertThat(store.unpacked().resolve(tree.id() + "/b")).hasContent("x".repeat(size));
    }
    assertThat(files())
        .filteredOn(file -> !file.startsWith(store.unpacked()))
        .allSatisfy(file -> assertThat(file).content(ISO_8859_1).doesNotContain("hunter2"));
  }

  @Test
  void a_new_version_needs_only_its_changed_files() throws IOException {
    put(trees.of("a=one b=two"));

    assertThat(store.missing(trees.of("a=one moved=two c=three")).values()).containsExactly(5L);
  }

  @Test
  void a_broken_or_wrong_transfer_stores_no_tree() {
    var tree = trees.of("a=one");
    for (var sent : List.of("on", "two")) {
      var bytes = new ByteArrayInputStream(sent.getBytes(ISO_8859_1));
      assertThatThrownBy(() -> store.store(tree, store.missing(tree), bytes))
          .isInstanceOf(IOException.class);
      assertThat(store.hasManifest(tree.id())).isFalse();
      assertThat(store.missing(tree)).hasSize(1);
    }
  }

  @Test
  void a_damaged_blob_is_never_unpacked_and_counts_as_missing() throws IOException {
    var tree = put(trees.of("a=one"));
    var blob = files().stream().filter(f -> f.endsWith(tree.at("a").content())).findAny();
    Files.write(blob.orElseThrow(), new byte[(int) Files.size(blob.get())]);

    assertThatThrownBy(() -> store.unpack(tree, store, 0)).hasMessageContaining("damaged");
    assertThat(store.isUnpacked(tree.id())).isFalse();
    assertThat(store.has(tree.id())).isFalse();
  }

  @Test
  void unused_trees_are_removed_after_the_grace_period() throws IOException {
    var kept = put(trees.of("a=shared b=kept"));
    var mounted = put(trees.of("a=shared b=mounted"));
    var unused = put(trees.of("a=shared b=unused"));
    for (var tree : List.of(kept, mounted, unused)) {
      store.unpack(tree, store, 0);
    }
    store.sweep(Set.of(), Set.of());
    assertThat(store.hasManifest(unused.id())).isTrue();

    sweepLater(Set.of(kept.id()), Set.of(mounted.id()));

    assertThat(store.unpacked().toFile().list()).containsExactly(mounted.id());
    assertThat(store.has(kept.id()) && store.has(mounted.id())).isTrue();
    assertThat(store.missing(unused)).hasSize(1);

    sweepLater(Set.of(), Set.of());
    assertThat(files()).isEmpty();
  }

  @Test
  void a_store_of_secrets_refuses_a_disk() throws IOException {
    // The temporary directory may be a tmpfs; the build's is not.
    var disk = Files.createTempDirectory(Path.of("target"), "secrets");
    var secrets = new TreeStore(disk, SealKey.random(), () -> now);

    assertThatThrownBy(secrets::requireMemory).hasMessageContaining("in memory only");
    Files.delete(disk);
  }

  @ParameterizedTest
  @ValueSource(strings = {"no crash", "in the draft", "before the old files are deleted"})
  void trees_move_under_a_new_key(String crash) throws IOException {
    var root = directory.resolve("files");
    var keys = new ArrayList<>(List.of(SealKey.random()));
    store = new TreeStore(root, () -> keys, () -> now);
    var tree = put(trees.of(Map.of("a", "", "b", "x".repeat(131_072))));
    var old = Directories.list(root).getFirst();
    keys.addFirst(SealKey.random());
    var during = put(trees.of("c=three"));
    if (crash.equals("in the draft")) {
      Files.writeString(
          Files.createDirectory(root.resolve("resealing")).resolve(tree.id()), "torn");
    } else if (!crash.equals("no crash")) {
      store.reseal();
      Files.writeString(Files.createDirectory(old).resolve(tree.id()), "left");
    }
    store = new TreeStore(root, () -> keys, () -> now);
    assertThat(store.find(tree.id())).contains(tree);

    store.reseal();

    assertThat(Directories.list(root)).hasSize(1).doesNotContain(old);
    var after = new TreeStore(root, keys.getFirst(), () -> now);
    assertThat(after.find(during.id())).contains(during);
    after.unpack(after.find(tree.id()).orElseThrow(), after, 0);
    assertThat(after.unpacked().resolve(tree.id() + "/b")).hasContent("x".repeat(131_072));
  }

  /// Uploads a tree, and runs `meanwhile` while the store waits for the last blob.
  private void putStalling(FileTree tree, ThrowingCallable meanwhile) throws IOException {
    var missing = store.missing(tree);
    var bytes = new ByteArrayOutputStream();
    for (var blob : missing.entrySet()) {
      trees.copy(blob.getKey(), blob.getValue(), bytes);
    }
    long stall = bytes.size() - missing.lastEntry().getValue();
    var content =
        new ByteArrayInputStream(bytes.toByteArray()) {
          @Override
          public synchronized int read(byte[] buffer, int offset, int length) {
            if (pos == stall && length > 0) {
              assertThatCode(meanwhile).doesNotThrowAnyException();
            }
            return super.read(buffer, offset, length);
          }
        };
    store.store(tree, missing, content);
  }

  @Test
  void a_sweep_during_a_stalled_upload_removes_all_but_what_the_upload_needs() throws IOException {
    var unused = put(trees.of("a=shared b=unused"));
    var tree = trees.of("a=shared b=first c=second");

    putStalling(tree, () -> sweepLater(Set.of(), Set.of()));

    assertThat(store.hasManifest(unused.id())).isFalse();
    assertThat(store.missing(unused)).hasSize(1);
    assertThat(store.find(tree.id())).contains(tree);
  }

  @Test
  void the_trees_of_one_transfer_expire_only_after_its_end() throws IOException {
    var known = put(trees.of("a=known"));
    var sent = trees.of("a=sent");
    try (var transfer = store.pin(Set.of())) {
      assertThat(transfer.has(known.id())).isTrue();
      transfer.store(
          sent, transfer.missing(sent), new ByteArrayInputStream("sent".getBytes(ISO_8859_1)));
      sweepLater(Set.of(), Set.of());
    }
    store.sweep(Set.of(), Set.of());
    assertThat(store.hasManifest(known.id()) && store.hasManifest(sent.id())).isTrue();

    sweepLater(Set.of(), Set.of());
    assertThat(files()).isEmpty();
  }

  @Test
  void a_stalled_upload_continues_under_a_new_key() throws IOException {
    var root = directory.resolve("files");
    var keys = new ArrayList<>(List.of(SealKey.random()));
    store = new TreeStore(root, () -> keys, () -> now);
    var tree = trees.of("a=first b=second");

    putStalling(
        tree,
        () -> {
          keys.addFirst(SealKey.random());
          store.reseal();
        });

    assertThat(Directories.list(root)).hasSize(1);
    var after = new TreeStore(root, keys.getFirst(), () -> now);
    after.unpack(after.find(tree.id()).orElseThrow(), after, 0);
    assertThat(after.unpacked().resolve(tree.id() + "/a")).hasContent("first");
    assertThat(after.unpacked().resolve(tree.id() + "/b")).hasContent("second");
  }

  @Test
  void a_stalled_upload_keeps_its_claim_through_a_sweep() throws IOException {
    openOnSmallDisk(0);

    putStalling(
        numbered(1, 1_500_000),
        () -> {
          sweepLater(Set.of(), Set.of());
          assertThatThrownBy(() -> put(numbered(2, 1_000_000)))
              .hasMessageContaining("more than half of its disk");
        });
  }

  @Test
  void a_sweep_removes_the_upload_that_a_crash_has_left() throws IOException {
    Files.writeString(
        Files.createDirectories(directory.resolve("files/incoming-1")).resolve("a"), "torn");

    store.sweep(Set.of(), Set.of());

    assertThat(files()).isEmpty();
  }

  /// A disk of 4 MiB, on which other programs have `foreign` bytes.
  private DiskBudget smallDisk(long foreign) {
    try {
      long used = files().stream().mapToLong(file -> file.toFile().length()).sum();
      return new DiskBudget(4 << 20, (4 << 20) - foreign - used, 0, Inodes.UNLIMITED);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void openOnSmallDisk(long foreign) {
    store =
        new TreeStore(
            directory.resolve("files"), SealKey.random(), () -> now, () -> smallDisk(foreign));
  }

  private FileTree numbered(int number, int bytes) {
    return trees.of(Map.of("a", number + "x".repeat(bytes)));
  }

  @ParameterizedTest
  @CsvSource({
    "0, 100000, more than half of its disk",
    "0, 1, more than half of its disk",
    "3500000, 20000, a reserve of"
  })
  void repeated_uploads_are_refused_until_unused_ones_are_removed(
      long foreign, int bytes, String refusal) throws IOException {
    openOnSmallDisk(foreign);

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 70; i++) {
                put(numbered(i, bytes));
              }
            })
        .hasMessageContaining(refusal);
    assertThat(smallDisk(foreign).spareBytes(DiskUse.UPLOAD)).isPositive();

    sweepLater(Set.of(), Set.of());
    assertThat(store.has(put(numbered(99, bytes)).id())).isTrue();
  }

  /// Each upload fits when it begins, and the next one begins before it has written anything.
  @Test
  void concurrent_uploads_leave_the_reserve() {
    openOnSmallDisk(3_000_000);
    var failures = new ArrayList<IOException>();

    uploadDuringOthers(4, failures);

    assertThat(failures).hasSize(2).allMatch(e -> e.toString().contains("except for its reserve"));
    assertThat(smallDisk(3_000_000).spareBytes(DiskUse.UPLOAD)).isPositive();
  }

  private void uploadDuringOthers(int number, List<IOException> failures) {
    var tree = numbered(number, 400_000);
    var content =
        new ByteArrayInputStream((number + "x".repeat(400_000)).getBytes(ISO_8859_1)) {
          @Override
          public synchronized int read(byte[] bytes, int offset, int length) {
            if (pos == 0 && number > 1) {
              uploadDuringOthers(number - 1, failures);
            }
            return super.read(bytes, offset, length);
          }
        };
    try {
      store.store(tree, store.missing(tree), content);
    } catch (IOException e) {
      failures.add(e);
    }
  }

  @Test
  void declared_sizes_neither_overflow_nor_keep_their_claim() throws IOException {
    openOnSmallDisk(0);
    var entries = new TreeMap<>(trees.of("a=1 b=2").entries());
    entries.replaceAll((_, entry) ->
        entry.kind() == EntryKind.FILE
            ? new TreeEntry(entry.kind(), 0, 0, 0, Long.MAX_VALUE, entry.content(), 0, true)
            : entry);
    var huge = new FileTree(entries);
    var large = numbered(1, 1_500_000);

    assertThatThrownBy(() -> store.store(huge, store.missing(huge), InputStream.nullInputStream()))
        .hasMessageContaining("need twice that much");
    assertThatThrownBy(
            () -> store.store(large, store.missing(large), InputStream.nullInputStream()))
        .hasMessageContaining("ended early");
    assertThat(store.has(put(large).id())).isTrue();
  }

  @Test
  void a_tree_that_repeats_one_blob_is_not_unpacked_into_the_reserve() throws IOException {
    openOnSmallDisk(0);
    var files = new TreeMap<String, String>();
    List.of("a", "b", "c", "d").forEach(name -> files.put(name, "x".repeat(1 << 20)));
    var tree = put(trees.of(files));

    assertThatThrownBy(() -> store.unpack(tree, store, 0))
        .hasMessageContaining("except for its reserve");
    assertThat(store.unpacked()).isEmptyDirectory();
  }

  @Test
  void later_uploads_do_not_keep_the_blobs_of_a_failed_one() throws IOException {
    var failed = trees.of("a=same b=other");
    var first = failed.blobs().firstEntry();
    var sent = new ByteArrayOutputStream();
    trees.copy(first.getKey(), first.getValue(), sent);
    assertThatThrownBy(() ->
            store.store(
                failed, store.missing(failed), new ByteArrayInputStream(sent.toByteArray())))
        .hasMessageContaining("ended early");
    assertThat(store.missing(failed)).hasSize(1);

    now = now.plus(TreeStore.GRACE).plusSeconds(1);
    put(trees.of("c=new"));
    store.sweep(Set.of(), Set.of());

    assertThat(store.missing(failed)).hasSize(2);
  }

  @Test
  void a_manifest_that_would_fill_the_heap_is_not_read() throws IOException {
    var entries = new TreeMap<String, TreeEntry>();
    var link = new TreeEntry(EntryKind.LINK, 0, 0, 0, 0, "x".repeat(60_000), 0, true);
    IntStream.range(0, 430).forEach(i -> entries.put("link" + i, link));
    var bytes = new ByteArrayOutputStream();
    FileTree.write(entries, new DataOutputStream(bytes));

    assertThatThrownBy(
            () -> FileTree.read(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()))))
        .hasMessageContaining("too long in total");
  }
}
