package skep.cluster.data.backups;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static skep.cluster.data.backups.BackupNode.sh;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.cluster.data.copier.TestCopier;
import skep.model.BackupResult;
import skep.model.BackupRetention;
import skep.model.BackupRunBuilder;
import skep.model.BackupVerification.VerifyJob;
import skep.model.ModelJson;
import skep.model.StoredFile.FileSpec;
import skep.model.Volume.Marker;
import skep.model.VolumeBackup;
import skep.model.VolumeBackup.BackupSource;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.BackupCalls.BackupProgress;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.protocol.TransferStream;
import skep.protocol.VolumeBackups;
import skep.protocol.VolumeBackups.BackupManifest;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.protocol.VolumeBackups.ExportSpec;
import skep.protocol.VolumeBackups.RestoreSpec;
import skep.protocol.VolumeChanges.VolumeCreation;
import skep.protocol.backup.BackupFile;
import skep.protocol.backup.BackupSecret;
import skep.protocol.backup.VolumeArchive;
import skep.protocol.model.MountedPart;
import skep.protocol.model.ProjectSecrets;
import skep.spec.BackupOptions;

/// Backups and restores on one node, with real tar and restic.
@Timeout(600)
class NodeBackupsTest {
  private static final BackupSource SOURCE =
      new BackupSource("n1", "n1", List.of("data", "wal"), new TreeMap<>(), "task");
  private static final Map<String, String> BOTH = Map.of("data", "data", "wal", "wal");
  private static final String DESCRIBE =
      """
      find . -printf '%p %y %m %n %l\\n' | sort; stat -c '%s %Y' sparse; cksum file sparse
      test "$(stat -c %b sparse)" -lt 999; getfattr -d file
      """;

  @TempDir Path directory;
  @AutoClose private BackupNode node;
  private Path data;
  private String original;

  @BeforeEach
  void fill() throws Exception {
    TestCopier.requireProgram("setfattr");
    node = new BackupNode(directory.resolve("node"));
    WeakRepository.create(directory.resolve("repo"), "hush");
    data = node.disk.volume("data");
    Files.writeString(node.disk.volume("wal").resolve("log"), "first");
    var script =
        """
        echo content >file; ln file hard; ln -s /missing soft; mkdir empty; touch ./-x 'a b'
        truncate -s 4M sparse; echo end >>sparse; touch -d 2020-01-01 sparse; chmod 750 . file
        setfattr -n user.note -v kept file 2>/dev/null || true
        """;
    original = sh(data, script + DESCRIBE);
  }

  private byte[] export(String command) throws IOException {
    try (var stream = node.open(VolumeBackups.EXPORT, Map.of())) {
      stream.writeText(ModelJson.write(new ExportSpec(SOURCE, 600_000, command, "")));
      stream.readText();
      return stream.in().readAllBytes();
    }
  }

  private String unpack(byte[] archive, Map<String, String> sources) throws IOException {
    try (var stream = node.open(VolumeBackups.IMPORT, Map.of())) {
      stream.writeText(
          ModelJson.write(new RestoreSpec("", new TreeMap<>(sources), List.of(), List.of())));
      stream.out().write(archive);
      stream.out().close();
      return stream.readText();
    }
  }

  @Test
  void an_archive_is_read_by_plain_tar_and_restores_all_attributes() throws Exception {
    var archive = export("");
    assertThat(node.copies()).isEmpty();
    Files.write(directory.resolve("backup.tar"), archive);
    sh(directory, "mkdir plain; tar -C plain --xattrs -xpf backup.tar");
    assertThat(sh(directory.resolve("plain/data"), DESCRIBE)).isEqualTo(original);
    sh(
        directory,
        "tail -c 512 backup.tar | grep $(head -c -512 backup.tar | sha256sum | cut -c-64)");

    sh(data, "rm hard; echo later >file");
    node.install(unpack(archive, BOTH));
    node.install(unpack(archive, Map.of("trial", "wal")));

    assertThat(sh(data, DESCRIBE)).isEqualTo(original);
    assertThat(node.disk.volume("trial").resolve("log")).hasContent("first");
  }

  @Test
  void a_damaged_archive_leaves_nothing() throws IOException {
    var archive = export("");
    var changed = archive.clone();
    changed[new String(archive, ISO_8859_1).indexOf("content\n")] ^= 1;

    for (var bad :
        List.of(
            changed, Arrays.copyOf(archive, archive.length - 512), Arrays.copyOf(archive, 3000))) {
      assertThatIOException().isThrownBy(() -> unpack(bad, BOTH));
    }
    assertThatIOException()
        .isThrownBy(() -> unpack(archive, Map.of("data", "../volumes")))
        .withMessageContaining("has no volume");
    assertThat(node.copies()).isEmpty();
  }

  @Test
  void an_archive_of_another_program_is_the_content_of_one_volume() throws Exception {
    sh(data, "tar --sparse --xattrs -cf " + directory.resolve("own.tar") + " .");

    node.install(unpack(Files.readAllBytes(directory.resolve("own.tar")), Map.of("new", "")));

    assertThat(sh(node.disk.volume("new"), DESCRIBE)).isEqualTo(original);
  }

  /// @param entries `NAME`, `NAME->TARGET` or, for a hard link, `NAME=>TARGET`
  private static byte[] tar(String... entries) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var tar = new TarArchiveOutputStream(bytes)) {
      tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
      for (var text : entries) {
        var parts = text.split("[-=]>", -1);
        var link = text.contains("=>") ? TarConstants.LF_LINK : TarConstants.LF_SYMLINK;
        var entry =
            new TarArchiveEntry(parts[0], parts.length == 1 ? TarConstants.LF_NORMAL : link, true);
        if (parts.length > 1) {
          entry.setLinkName(parts[1]);
        }
        tar.putArchiveEntry(entry);
        tar.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  @Test
  void an_archive_cannot_reach_outside_its_volume() throws Exception {
    var outside = Files.createDirectory(directory.resolve("outside"));
    Files.writeString(outside.resolve("own"), "mine");
    for (var archive :
        List.of(
            tar("../".repeat(30) + outside + "/new"),
            tar("link->" + outside, "link/new"),
            tar("link->" + "../".repeat(30) + outside, "link/new"),
            tar("link=>" + outside + "/own"))) {
      assertThatIOException().isThrownBy(() -> unpack(archive, Map.of("data", "")));
    }
    var linked = new ByteArrayOutputStream();
    var manifest = new BackupManifest(List.of("data"), Instant.EPOCH);
    VolumeArchive.write(manifest, out -> out.write(tar("data->" + outside)), linked);
    assertThatIOException().isThrownBy(() -> unpack(linked.toByteArray(), Map.of("data", "data")));
    unpack(tar(outside + "/new"), Map.of("data", ""));

    assertThat(sh(outside, "stat -c '%n %h' *; cat own")).isEqualTo("own 1\nmine");
  }

  @Test
  void a_dump_ends_cleanly_only_if_its_command_does() throws IOException {
    assertThat(new String(export("echo rows; echo notice >&2"), UTF_8)).isEqualTo("rows\n");
    assertThatIOException()
        .isThrownBy(() -> export("(echo half; echo broken >&2; exit 3) | cat"))
        .withMessageContaining("exited with code 3: broken");
    assertThatIOException().isThrownBy(() -> export("true")).withMessageContaining("nothing");
  }

  private RepositoryAccess access(String password) {
    return new RepositoryAccess(
        options(Map.of()).repository(),
        new TreeMap<>(Map.of("pw", password + "\n")),
        Optional.empty());
  }

  private BackupOptions options(Map<String, String> more) {
    var values = new TreeMap<>(more);
    values.putAll(Map.of("repo", directory + "/repo", "password-secret", "pw", "max-pause", "9m"));
    return BackupOptions.ofFlags(values);
  }

  private BackupOrder order(String id, String swarm, Map<String, String> more) {
    TestCopier.requireProgram("restic");
    var run =
        BackupRunBuilder.builder()
            .id(id)
            .plan(options(more).plan())
            .isPlanned(more.containsKey("schedule"))
            .source(SOURCE)
            .build();
    return new BackupOrder(
        "data",
        run,
        access("hush"),
        swarm,
        id.equals("first"),
        Optional.empty(),
        Optional.empty(),
        List.of());
  }

  /// Asks again and again, as leaders do.
  private BackupResult run(BackupOrder order) {
    // Snapshots are ordered by their time in whole seconds.
    node.disk.advanceClock(Duration.ofSeconds(1));
    var result = node.backups.run(order).result();
    while (result.isEmpty()) {
      result = node.backups.run(order).result();
    }
    return result.get();
  }

  private TransferStream read(String kind, String password) throws IOException {
    return node.open(kind, Map.of(VolumeBackups.TICKET, node.backups.ticket(access(password))));
  }

  private List<BackupSnapshot> snapshots() throws IOException {
    try (var stream = read(VolumeBackups.LIST, "hush")) {
      return ModelJson.readList(BackupSnapshot.class, stream.readText());
    }
  }

  private String restore(BackupSnapshot snapshot) throws IOException {
    return restore(new RestoreSpec(snapshot.id(), new TreeMap<>(BOTH), List.of(), List.of()));
  }

  private String restore(RestoreSpec spec) throws IOException {
    try (var stream = read(VolumeBackups.RESTORE, "hush")) {
      stream.writeText(ModelJson.write(spec));
      return stream.readText();
    }
  }

  private String restic(String words) throws Exception {
    return sh(directory, "RESTIC_PASSWORD=hush restic -r repo --no-cache " + words);
  }

  @Test
  void a_run_makes_one_snapshot_that_restores_all_attributes() throws Exception {
    var result = run(order("first", "swarm", Map.of()));
    assertThat(result.error()).isEmpty();
    assertThat(node.copies()).isEmpty();
    sh(data, "rm hard; echo later >file");

    var snapshots = snapshots();
    assertThat(snapshots).hasSize(1);
    assertThat(snapshots.getFirst().id()).startsWith(result.snapshot());
    assertThat(snapshots.getFirst().volumes()).isEqualTo(SOURCE.volumes());
    var ticket = node.backups.ticket(access("hush"));
    var sized =
        Map.of(VolumeBackups.TICKET, ticket, VolumeBackups.SIZE_OF, snapshots.getFirst().id());
    try (var stream = node.open(VolumeBackups.LIST, sized)) {
      var listed = ModelJson.readList(BackupSnapshot.class, stream.readText()).getFirst();
      assertThat(listed.sizeBytes().orElseThrow()).isBetween(4L << 20, result.sizeBytes());
    }
    node.install(restore(snapshots.getFirst()));

    assertThat(sh(data, DESCRIBE)).isEqualTo(original);
  }

  @Test
  void a_repository_that_has_gone_is_not_created_again() throws IOException {
    Directories.deleteTree(directory.resolve("repo"));

    assertThat(run(order("later", "swarm", Map.of())).error()).contains("is its disk mounted?");
    assertThat(directory.resolve("repo")).doesNotExist();
  }

  @Test
  @Tag("slow")
  void retention_removes_only_its_own_snapshots_and_plain_restic_reads_the_rest() throws Exception {
    var plan = Map.of("schedule", "@daily", "keep", "last=1");
    var kept =
        List.of(
            run(order("first", "old-swarm", plan)).snapshot(),
            run(order("manual", "swarm", Map.of())).snapshot());
    run(order("removed", "swarm", plan));
    var last = run(order("last", "swarm", plan));

    assertThat(last.error()).isEmpty();
    assertThat(snapshots())
        .extracting(each -> BackupSnapshot.shortId(each.id()))
        .containsExactly(kept.get(0), kept.get(1), last.snapshot());
    restic("restore latest --tag volume=data --target plain");
    assertThat(directory.resolve("plain/wal/log")).hasContent("first");
    assertThatIOException()
        .isThrownBy(() -> read(VolumeBackups.LIST, "wrong").readText())
        .withMessageContaining("wrong password");
  }

  @Test
  @Tag("slow")
  void a_run_of_the_plan_on_request_displaces_no_scheduled_snapshot() throws Exception {
    var plan = Map.of("schedule", "@daily", "keep", "last=2");
    var good = run(order("first", "swarm", plan));
    var once = order("requested", "swarm", Map.of()).run().withIsPlanned(true);
    var requested =
        run(
            new BackupOrder(
                "data",
                once,
                access("hush"),
                "swarm",
                false,
                Optional.empty(),
                Optional.empty(),
                List.of()));
    var next = run(order("next", "swarm", plan));

    assertThat(snapshots())
        .extracting(each -> BackupSnapshot.shortId(each.id()))
        .containsExactlyInAnyOrder(good.snapshot(), requested.snapshot(), next.snapshot());
  }

  @Test
  @Tag("slow")
  void only_a_good_dump_becomes_a_snapshot() throws Exception {
    var failed = run(order("first", "swarm", Map.of("command", "echo half; exit 3")));
    var slow = run(order("slow", "swarm", Map.of("command", "exec sleep 600", "timeout", "2s")));
    assertThat(failed.error()).contains("exited with code 3");
    assertThat(slow.error()).startsWith("timed out after 2s");
    assertThat(snapshots()).isEmpty();

    assertThat(run(order("good", "swarm", Map.of("command", "echo rows"))).error()).isEmpty();

    assertThat(restic("dump -q latest --tag volume=data,dump /dump")).isEqualTo("rows\n");
    var id = snapshots().getFirst().id();
    try (var stream = read(VolumeBackups.DUMP, "hush")) {
      stream.writeText(ModelJson.write(new RestoreSpec(id, new TreeMap<>(), List.of(), List.of())));
      assertThat(new String(stream.in().readAllBytes(), UTF_8)).isEqualTo("rows\n");
    }
  }

  @Test
  @Tag("slow")
  void a_damaged_repository_restores_nothing() throws Exception {
    run(order("first", "swarm", Map.of()));
    var snapshot = snapshots().getFirst();
    sh(
        directory,
        "for f in repo/data/*/*; do chmod u+w $f; printf XXXX | dd of=$f bs=1 seek=20 conv=notrunc; done");

    assertThatIOException().isThrownBy(() -> restore(snapshot)).withMessageContaining("restore");
    assertThat(node.copies()).isEmpty();
  }

  @Test
  void the_first_snapshot_of_a_dump_that_has_shrunk_names_the_last_good_one() throws Exception {
    var plain =
        order(
            "night",
            "swarm",
            Map.of("schedule", "@daily", "keep", "last=1", "command", "echo rows"));
    var volumes = new TreeMap<>(Map.of("data", new BackupRetention.BackedUpVolume("", 10)));
    var previous = Optional.of(new BackupRetention("1a2b3c4d", 10, volumes, "", List.of()));

    assertThat(
            run(new BackupOrder(
                    "data",
                    plain.run(),
                    plain.access(),
                    "swarm",
                    true,
                    previous,
                    Optional.empty(),
                    List.of()))
                .error())
        .isEmpty();

    assertThat(snapshots())
        .extracting(BackupSnapshot::lastGood)
        .containsExactly(Optional.of("1a2b3c4d"));
  }

  private BackupProgress scheduled(String id, Optional<BackupRetention> previous) {
    var plain = order(id, "swarm", Map.of("schedule", "@daily", "keep", "last=1"));
    var source =
        new BackupSource(
            "n1",
            "n1",
            SOURCE.volumes(),
            new TreeMap<>(Map.of("data", node.disk.marker("data").orElseThrow())),
            "");
    var order =
        new BackupOrder(
            "data",
            plain.run().withSource(source),
            plain.access(),
            "swarm",
            true,
            previous,
            Optional.empty(),
            List.of());
    assertThat(run(order).error()).isEmpty();
    return node.backups.run(order);
  }

  @Test
  @Tag("slow")
  void retention_names_what_it_removes_and_spares_the_backups_of_lost_data() throws Exception {
    node.disk.mark("data", new Marker("old", 1));
    var first = scheduled("first", Optional.empty()).retention();
    var second = scheduled("second", first).retention();
    assertThat(second.orElseThrow().removed())
        .singleElement()
        .asString()
        .startsWith(first.orElseThrow().snapshot());

    node.disk.mark("data", new Marker("new", 1));
    assertThat(scheduled("other", second).retention().orElseThrow().hold())
        .contains("volume data has got other data");
    node.disk.mark("data", new Marker("old", 1));
    sh(data, "rm sparse");
    assertThat(scheduled("shrunk", second).retention().orElseThrow().hold()).contains("has shrunk");
    assertThat(snapshots()).hasSize(3);
  }

  @Test
  @Tag("slow")
  void a_restore_creates_a_host_directory_and_leaves_one_with_files_alone() throws Exception {
    run(order("first", "swarm", Map.of()));
    var path = directory.resolve("srv/new dir");
    var options = new TreeMap<>(Map.of("device", path.toString()));
    var spec =
        new RestoreSpec(
            snapshots().getFirst().id(),
            new TreeMap<>(Map.of("host", "wal")),
            List.of(new VolumeCreation("host", "", options, new TreeMap<>(), "")),
            List.of());

    node.install(restore(spec));
    assertThat(path.resolve("log")).hasContent("first");

    assertThatIOException()
        .isThrownBy(() -> restore(spec))
        .withMessageContaining("has files; move them away, or keep them with --restore-skip host");
  }

  @Test
  void a_verification_reads_no_directory_from_the_cache() {
    assertVerificationFailsAfter("chmod u+w $file; shred -n 0 -z -x $file");
  }

  /// restic tries for a minute and a half to read a file that is missing.
  @Test
  @Tag("slow")
  void a_verification_misses_a_directory_that_is_only_in_the_cache() {
    assertVerificationFailsAfter("rm $file");
  }

  /// @param damage a script that damages `$file`, the pack file with the snapshot's root tree
  private void assertVerificationFailsAfter(String damage) {
    run(order("first", "swarm", Map.of()));
    assertThat(verify("good", "swarm").error()).isEmpty();
    var pack =
        "tree=$(%1$s cat snapshot $(ls repo/snapshots) | grep -oP '\"tree\": \"\\K\\w+'); %1$s find --tree $tree --show-pack-id | grep -oP 'pack \\K\\w{64}' | sort -u"
            .formatted("RESTIC_PASSWORD=hush restic -q -r repo --no-cache");

    sh(directory, "file=$(echo repo/data/*/%s); %s".formatted(sh(directory, pack).strip(), damage));

    assertThat(verify("damaged", "swarm").error()).contains("cannot restore");
  }

  private BackupResult alone(String id, Map<String, String> options) {
    var order = order(id, "swarm", options);
    var source = new BackupSource("n1", "n1", List.of("data"), new TreeMap<>(), "task");
    return run(
        new BackupOrder(
            "data",
            order.run().withSource(source),
            order.access(),
            "swarm",
            false,
            Optional.empty(),
            Optional.empty(),
            List.of()));
  }

  @Test
  void a_live_backup_restores_all_attributes_and_reads_only_what_has_changed() throws Exception {
    var first = alone("one", Map.of("live", "true"));
    var second = alone("two", Map.of("live", "true"));
    sh(data, "rm hard; echo later >file");

    assertThat(snapshots()).hasSize(2);
    assertThat(restic("cat snapshot " + second.snapshot()))
        .contains("\"parent\": \"" + first.snapshot());
    node.install(
        restore(
            new RestoreSpec(
                snapshots().getLast().id(),
                new TreeMap<>(Map.of("data", "data")),
                List.of(),
                List.of())));
    assertThat(sh(data, DESCRIBE)).isEqualTo(original);
  }

  @Test
  void files_may_be_deleted_during_a_live_backup() throws Exception {
    // restic lists the directory, and reaches the small files only after the large ones.
    sh(
        data,
        "mkdir up; cd up; for n in 1 2 3 4 5 6; do head -c 20M /dev/urandom >a$n; done; seq 500 | sed s/^/z/ | xargs touch");
    var deletion =
        CompletableFuture.runAsync(() ->
            sh(
                directory,
                "until test -n \"$(find repo/data -type f)\"; do sleep 0.01; done; rm %s/up/z*"
                    .formatted(data)));

    var result = alone("one", Map.of("live", "true"));

    deletion.join();
    assertThat(result.error()).isEmpty();
    assertThat(restic("ls " + result.snapshot())).contains("/up/a6");
  }

  @Test
  void a_dump_that_a_crash_has_cut_short_is_never_listed_and_goes_with_the_next() throws Exception {
    sh(
        directory,
        "echo half | RESTIC_PASSWORD=hush restic -q -r repo --no-cache backup --stdin --host swarm --tag skep-draft");
    assertThat(alone("failing", Map.of("command", "echo half; exit 3")).error()).contains("code 3");
    assertThat(snapshots()).isEmpty();

    var result = alone("whole", Map.of("command", "echo rows"));

    assertThat(result.sizeBytes()).isEqualTo(5);
    assertThat(directory.resolve("repo/snapshots").toFile().list())
        .singleElement()
        .asString()
        .startsWith(result.snapshot());
    assertThat(restic("dump -q latest /dump")).isEqualTo("rows\n");
  }

  private BackupResult verify(String id, String swarm) {
    var job = new VerifyJob(options(Map.of()).verifyPlan(), "", "", List.of(), List.of());
    var run = order(id, swarm, Map.of()).run().withVerify(Optional.of(job));
    return run(
        new BackupOrder(
            "data",
            run,
            access("hush"),
            swarm,
            false,
            Optional.empty(),
            Optional.empty(),
            List.of()));
  }

  @Test
  @Tag("slow")
  void a_verification_finds_damage_and_keeps_no_copy() throws Exception {
    var backup = run(order("first", "swarm", Map.of()));

    var good = verify("good", "swarm");
    assertThat(good.error()).isEmpty();
    assertThat(good.snapshot()).isEqualTo(backup.snapshot());
    assertThat(verify("foreign", "staging").error()).endsWith("by this swarm");
    sh(
        directory,
        "for f in repo/data/*/*; do chmod u+w $f; printf XXXX | dd of=$f bs=1 seek=20 conv=notrunc; done");
    assertThat(verify("damaged", "swarm").error()).startsWith("snapshot " + backup.snapshot());

    node.disk.close();
    assertThat(node.copies()).isEmpty();
    assertThat(directory.resolve("node/skep-copies/tmp")).isEmptyDirectory();
  }

  @Test
  void an_earlier_snapshot_of_a_sqlite_file_without_its_wal_is_not_verified() throws Exception {
    TestCopier.requireProgram("sqlite3");
    sh(data, "sqlite3 app.db 'PRAGMA journal_mode=WAL; CREATE TABLE t(a)'");
    assertThat(run(order("first", "swarm", Map.of())).error()).isEmpty();

    var job = new VerifyJob(options(Map.of()).verifyPlan(), "", "", List.of(), List.of());
    var run = order("check", "swarm", Map.of()).run().withVerify(Optional.of(job));
    var parts = List.of(new MountedPart("data", "app.db", "./app.db", true));
    var order =
        new BackupOrder(
            "data", run, access("hush"), "swarm", false, Optional.empty(), Optional.empty(), parts);

    assertThat(run(order).error()).contains("./app.db is a SQLite database whose WAL is in");
  }

  @Test
  void a_project_s_secrets_get_a_snapshot_when_they_have_changed() throws Exception {
    var contents = List.of("b25l", "b25l", "dHdv");
    for (int i = 0; i < contents.size(); i++) {
      var file =
          new FileSpec("key", new TreeMap<>(), contents.get(i), Optional.empty(), Optional.empty());
      var secrets =
          Optional.of(
              new ProjectSecrets(
                  "shop",
                  List.of(file),
                  List.of(),
                  new TreeMap<>(Map.of("KEY", "hush")),
                  new TreeMap<>(),
                  new TreeMap<>(),
                  List.of()));
      var run = order("run" + i, "swarm", Map.of("command", "echo rows")).run();
      assertThat(
              run(new BackupOrder(
                      "data",
                      run,
                      access("hush"),
                      "swarm",
                      true,
                      Optional.empty(),
                      secrets,
                      List.of()))
                  .error())
          .isEmpty();
    }

    assertThat(snapshots()).filteredOn(it -> it.volumes().contains("secrets@shop")).hasSize(2);
    assertThat(restic("dump latest --tag volume=secrets@shop /dump")).contains("dHdv");
  }

  @Test
  void the_swarm_s_state_is_stored_in_a_new_repository_and_sealed_with_its_password()
      throws Exception {
    Directories.deleteTree(directory.resolve("repo"));
    var source = new BackupSource("n1", "n1", List.of(VolumeBackup.OF_SWARM), new TreeMap<>(), "");
    var run = order("state", "swarm", Map.of("command", "false")).run().withSource(source);

    var result =
        run(
            new BackupOrder(
                VolumeBackup.OF_SWARM,
                run,
                access("hush"),
                "swarm",
                true,
                Optional.empty(),
                Optional.empty(),
                List.of()));

    assertThat(result.error()).isEmpty();
    restic("dump latest --tag volume=_swarm /dump >state");
    var file = Files.readAllBytes(directory.resolve("state"));
    assertThat(BackupFile.open(file, BackupSecret.ofRepository("hush")))
        .isEqualTo(BackupNode.STATE);
  }
}
