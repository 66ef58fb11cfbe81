package skep.cluster.data.backups;

import io.avaje.jsonb.Json;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import skep.base.Backoff;
import skep.cluster.data.backups.Programs.ProgramSite;
import skep.cluster.data.copier.CopierProgram.ProgramExit;
import skep.cluster.data.copier.CopierProgram.ProgramLimit;
import skep.cluster.data.copier.VolumeCopier;
import skep.cluster.data.copier.VolumeCopier.CopyDirectory;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.protocol.VolumeBackups.BackupSnapshot;
import skep.text.Failures;

/// One restic repository, with restic 0.12 or later. Methods block; an interrupt cancels them.
final class Restic {
  /// The name of a command's output in its snapshot.
  static final String DUMP_FILE = "dump";

  static final List<String> FROM_STDIN = List.of("--stdin", "--stdin-filename=" + DUMP_FILE);

  private static final String OWN_TAG = "skep";
  private static final String DUMP_TAG = "dump";
  private static final String INCOMPLETE_TAG = "incomplete";
  private static final String VOLUME_TAG = "volume=";
  private static final String PLAN_TAG = "plan=";
  private static final String NODE_TAG = "node=";

  /// The only tag of a draft, which is a snapshot that may be truncated. Restores and retention
  /// ignore drafts.
  private static final String DRAFT_TAG = "skep-draft";

  private static final Pattern DAMAGE =
      Pattern.compile("ciphertext verification failed|not found in (repository|index)");
  private static final String IF_DAMAGED =
      "; it is damaged, and a new backup helps only after a repair with `skep volume restic`";
  private static final String IF_FULL =
      "; its server may be full, and `skep volume restic` can remove snapshots";

  /// restic takes a lock for stale 30 minutes after its last refresh.
  private static final Duration LOCK_WAIT = Duration.ofMinutes(35);

  private static final Duration LOCK_POLL_MAX = Duration.ofSeconds(32);

  /// How the back ends say that there is no repository. An unknown S3 key "does not exist" too.
  private static final String MISSING = "no such file|(file|bucket|specified key) does not exist";

  /// Since 0.18, restic tries for 15 minutes to open a repository, after nearly any error. Its
  /// first four attempts take less than 10 s.
  private static final String FOUR_RETRIES = "(.* retrying after .*\n){4}";

  private static final String OPEN_FAILURE =
      "(?m)^%s|retrying after .*(%s).*\n".formatted(FOUR_RETRIES, MISSING);

  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(22);

  /// Over SFTP, restic creates 256 directories one by one.
  private static final ProgramLimit CREATE_LIMIT =
      new ProgramLimit(Duration.ofMinutes(5), "(?m)^" + FOUR_RETRIES);

  private static final int EXIT_INCOMPLETE = 3;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss").withZone(ZoneOffset.UTC);

  /// For restic before 0.15, which fills holes. Executables are left out, because a write removes
  /// their capabilities.
  private static final String DIG_HOLES =
      """
      find . -type f -size +64k ! -perm /111 -exec sh -c 'for file; do
        time=$(stat -c %.9Y "$file") && fallocate --dig-holes "$file" 2>/dev/null
        touch -m -d "@$time" "$file" || exit 1
      done' sh {} +
      """;

  private final VolumeCopier copier;
  private final ResticCommands commands;
  private final String location;
  private final Consumer<String> steps;
  private final ProgramLimit openLimit;

  /// An item of `restic snapshots --json`.
  ///
  /// @param summary since restic 0.17
  /// @param original the snapshot's id before its tags were changed
  @Json
  record ResticSnapshot(
      String id,
      String time,
      String hostname,
      List<String> tags,
      Optional<ResticSummary> summary,
      String original) {
    ResticSnapshot {
      summary = Fields.option(summary);
      hostname = Fields.text(hostname);
      original = Fields.text(original);
      tags = Fields.list(tags);
    }
  }

  /// The last line of `restic backup --json`.
  @Json
  record ResticSummary(
      @Json.Property("snapshot_id") String snapshot,
      @Json.Property("total_bytes_processed") long bytes) {
    ResticSummary {
      snapshot = Fields.text(snapshot);
    }
  }

  /// An item of `restic forget --json`.
  @Json
  record ResticGroup(List<ResticSnapshot> remove) {
    ResticGroup {
      remove = Fields.list(remove);
    }
  }

  /// The output of `restic stats --json`.
  @Json
  record ResticStats(@Json.Property("total_size") long bytes) {}

  /// @param steps hears what it is waiting for
  Restic(VolumeCopier copier, RepositoryAccess access, Consumer<String> steps) {
    this(copier, access, steps, OPEN_TIMEOUT);
  }

  /// @param openTimeout how long a remote repository may stay silent when it is opened
  Restic(
      VolumeCopier copier, RepositoryAccess access, Consumer<String> steps, Duration openTimeout) {
    this.openLimit = new ProgramLimit(openTimeout, OPEN_FAILURE);
    this.copier = copier;
    this.commands = new ResticCommands(access);
    this.location = access.repository().location();
    this.steps = steps;
  }

  /// Checks that the repository opens, and removes the locks of processes that have died.
  /// `--remove-all` would let a backup run during somebody's `prune`.
  ///
  /// @param mayCreate false once a plan has used it, or backups would fill the mount point of a
  ///   missing disk and appear to succeed
  void prepare(boolean mayCreate) throws IOException {
    var exit = contact();
    if (exit.code() == 0) {
      exit = run(copier::run, OutputStream.nullOutputStream(), List.of("unlock"));
    }
    if (exit.code() == 0) {
      return;
    }
    if (!isMissing(exit)) {
      throw failure("open", exit);
    }
    if (!mayCreate) {
      throw new IOException(
          "repository %s had backups, but cannot be opened now; is its disk mounted? %s"
              .formatted(location, Programs.reason(exit)));
    }
    require("create", limited(List.of("init"), CREATE_LIMIT));
  }

  /// Whether the repository has been created.
  ///
  /// @throws IOException if it cannot be opened for another reason
  boolean exists() throws IOException {
    if (copier.isSimulated()) {
      return false;
    }
    var exit = limited(List.of("cat", "config", "--no-lock"), openLimit);
    if (exit.code() != 0 && !isMissing(exit)) {
      throw failure("open", exit);
    }
    return exit.code() == 0;
  }

  /// Finds a wrong address or key within seconds. A directory fails at once anyway.
  private ProgramExit contact() throws IOException {
    return commands.access().repository().isDirectory()
        ? new ProgramExit(0, "")
        : limited(List.of("cat", "config", "--no-lock"), openLimit);
  }

  private ProgramExit limited(List<String> words, ProgramLimit limit) throws IOException {
    return copier.run(
        commands.of(words).withLimit(limit),
        InputStream.nullInputStream(),
        OutputStream.nullOutputStream());
  }

  /// restic asks its question after any error, also a passing one.
  private static boolean isMissing(ProgramExit exit) {
    var text = exit.stderr();
    return (text.contains("Is there a repository at the following location?")
            || text.contains("Stat(<config/>)"))
        && Pattern.compile(MISSING).matcher(text).find();
  }

  /// Returns the tags for the snapshot of a run.
  ///
  /// @param lastGood present if the snapshot may lack data
  static List<String> tags(BackupOrder order, Optional<String> lastGood, boolean isIncomplete) {
    var run = order.run();
    var tags = new ArrayList<>(List.of(OWN_TAG));
    run.source().volumes().forEach(name -> tags.add(VOLUME_TAG + name));
    if (!run.plan().command().isEmpty()) {
      tags.add(DUMP_TAG);
    }
    // Retention keeps the last snapshot of a day. One on request must not take that place.
    if (run.hasSchedule()) {
      tags.add(PLAN_TAG + order.volume());
    }
    lastGood.ifPresent(id -> tags.add(BackupSnapshot.LAST_GOOD_TAG + id));
    if (isIncomplete) {
      tags.add(INCOMPLETE_TAG);
    }
    tags.add(NODE_TAG + run.source().node());
    return tags;
  }

  /// Makes a snapshot.
  ///
  /// @param source restic's arguments that name the data
  ResticSummary backUp(
      ProgramSite site, List<String> source, String swarm, Instant takenAt, List<String> tags)
      throws IOException {
    var words = new ArrayList<>(List.of("backup", "--json", "--quiet", "--host=" + swarm));
    words.add("--time=" + TIME.format(takenAt));
    tags.forEach(tag -> words.add("--tag=" + tag));
    words.addAll(source);
    var output = new Programs.BoundedOutput();
    var exit = whenUnlocked(site, output, words);
    var summary = summary(output.text());
    if (exit.code() == EXIT_INCOMPLETE && summary.isPresent()) {
      var forget = List.of("forget", summary.get().snapshot());
      require("remove an incomplete snapshot from", whenUnlocked(copier::run, output, forget));
    }
    require("back up to", exit);
    return summary.orElseThrow(() -> new IOException("restic did not report a snapshot"));
  }

  /// Makes a draft snapshot, which is ignored until [#publish] tags it. First removes the drafts
  /// that this swarm's earlier runs have left behind.
  ResticSummary draft(ProgramSite site, List<String> source, String swarm, Instant takenAt)
      throws IOException {
    var forget = new ArrayList<>(List.of("forget"));
    list(DRAFT_TAG).stream()
        .filter(it -> it.swarm().equals(swarm))
        .forEach(it -> forget.add(it.id()));
    if (forget.size() > 1) {
      require(
          "remove an unfinished snapshot from",
          whenUnlocked(copier::run, OutputStream.nullOutputStream(), forget));
    }
    return backUp(site, source, swarm, takenAt, List.of(DRAFT_TAG));
  }

  /// Replaces the tags of a draft, and returns the snapshot's new id. The result is checked in the
  /// list of snapshots, because restic exits with 0 even if tagging fails.
  String publish(ResticSummary draft, List<String> tags) throws IOException {
    var words = new ArrayList<>(List.of("tag", draft.snapshot()));
    tags.forEach(tag -> words.add("--set=" + tag));
    var exit = whenUnlocked(copier::run, OutputStream.nullOutputStream(), words);
    return found(OWN_TAG).stream()
        .filter(it -> it.original().startsWith(draft.snapshot()))
        .map(ResticSnapshot::id)
        .findFirst()
        .orElseThrow(() -> failure("tag the snapshot in", exit));
  }

  /// Makes a snapshot like that of a dump, outside any retention.
  void backUpBytes(String name, BackupOrder order, byte[] bytes) throws IOException {
    var words = new ArrayList<>(List.of("backup", "--quiet", "--host=" + order.swarm()));
    words.addAll(FROM_STDIN);
    List.of(OWN_TAG, DUMP_TAG, VOLUME_TAG + name).forEach(tag -> words.add("--tag=" + tag));
    words.add("--tag=" + NODE_TAG + order.run().source().node());
    ProgramSite fed =
        (program, _, out) -> copier.run(program, new ByteArrayInputStream(bytes), out);
    require("back up to", whenUnlocked(fed, OutputStream.nullOutputStream(), words));
  }

  private static Optional<ResticSummary> summary(String output) {
    return output
        .lines()
        .filter(line -> line.contains("\"message_type\":\"summary\""))
        .map(line -> ModelJson.read(ResticSummary.class, line))
        .filter(summary -> !summary.snapshot().isEmpty())
        .findFirst();
  }

  /// Applies the plan's retention to this swarm's snapshots of the plan.
  ///
  /// @param removed hears of the removed snapshots, also if their data cannot be deleted
  void forget(BackupOrder order, Consumer<BackupSnapshot> removed) throws IOException {
    var words =
        new ArrayList<>(List.of("forget", "--prune", "--json", "--quiet", "--group-by=host"));
    words.add("--host=" + order.swarm());
    words.add("--tag=" + PLAN_TAG + order.volume());
    order.run().plan().keep().forEach((rule, count) -> words.add("--keep-" + rule + "=" + count));
    var output = new Programs.BoundedOutput();
    var exit = whenUnlocked(copier::run, output, words);
    var json = output.text().lines().filter(line -> line.startsWith("[{")).findFirst().orElse("[]");
    for (var group : ModelJson.readList(ResticGroup.class, json)) {
      group.remove().stream().map(Restic::snapshot).forEach(removed);
    }
    require("remove old snapshots from", exit);
  }

  /// The snapshots that skep made, oldest first. Reading takes no lock, so neither a stale one nor
  /// read-only credentials prevent a restore.
  List<BackupSnapshot> snapshots() throws IOException {
    require("open", contact());
    return list(OWN_TAG);
  }

  private List<BackupSnapshot> list(String tag) throws IOException {
    try {
      return found(tag).stream()
          .map(Restic::snapshot)
          .sorted(Comparator.comparing(BackupSnapshot::takenAt))
          .toList();
    } catch (IllegalArgumentException | DateTimeParseException e) {
      throw new IOException("cannot read restic's list of snapshots: " + Failures.message(e), e);
    }
  }

  private List<ResticSnapshot> found(String tag) throws IOException {
    var output = new Programs.BoundedOutput();
    require(
        "open",
        run(copier::run, output, List.of("snapshots", "--json", "--no-lock", "--tag=" + tag)));
    var json = output.text().lines().filter(line -> line.startsWith("[")).findFirst().orElse("[]");
    return ModelJson.readList(ResticSnapshot.class, json);
  }

  private static BackupSnapshot snapshot(ResticSnapshot found) {
    return new BackupSnapshot(
        found.id(),
        OffsetDateTime.parse(found.time()).toInstant(),
        values(found, VOLUME_TAG),
        found.tags().contains(DUMP_TAG),
        found.tags().stream().anyMatch(tag -> tag.startsWith(PLAN_TAG)),
        found.hostname(),
        found.summary().map(ResticSummary::bytes),
        BackupSnapshot.lastGoodOf(found.tags()),
        found.tags().contains(INCOMPLETE_TAG),
        String.join(" ", values(found, NODE_TAG)));
  }

  private static List<String> values(ResticSnapshot found, String prefix) {
    return found.tags().stream()
        .filter(tag -> tag.startsWith(prefix))
        .map(tag -> tag.substring(prefix.length()))
        .sorted()
        .toList();
  }

  /// The snapshot with its size. For one without a summary, restic reads all its directories.
  BackupSnapshot withSize(BackupSnapshot snapshot) throws IOException {
    if (snapshot.sizeBytes().isPresent()) {
      return snapshot;
    }
    var output = new Programs.BoundedOutput();
    require(
        "read", run(copier::run, output, List.of("stats", "--json", "--no-lock", snapshot.id())));
    var json =
        output
            .text()
            .lines()
            .filter(line -> line.startsWith("{"))
            .findFirst()
            .orElseThrow(() -> new IOException("restic did not report the snapshot's size"));
    return snapshot.withSizeBytes(ModelJson.read(ResticStats.class, json).bytes());
  }

  /// Restores a snapshot, and verifies the restored files. restic's cache is bypassed, because it
  /// could hide damage that would fail a restore on any other host.
  void restore(BackupSnapshot snapshot, CopyDirectory directory) throws IOException {
    var help = new Programs.BoundedOutput();
    require("restore from", run(copier::run, help, List.of("help", "restore")));
    boolean keepsHoles = help.text().contains("--sparse");
    var words =
        new ArrayList<>(List.of("restore", snapshot.id(), "--target=.", "--no-lock", "--no-cache"));
    words.addAll(keepsHoles ? List.of("--verify", "--sparse") : List.of("--verify"));
    // Since 0.17, restic removes attributes that a snapshot lacks, and SELinux refuses that.
    if (help.text().contains("--exclude-xattr")) {
      words.add("--exclude-xattr=security.selinux");
    }
    var exit = run(directory::run, OutputStream.nullOutputStream(), words);
    // Early versions exit with 0 after they have skipped a file.
    if (exit.code() != 0 || exit.stderr().contains("ignoring error")) {
      throw failure("restore from", exit);
    }
    LiveBackup.arrange(directory, snapshot);
    if (!keepsHoles) {
      Programs.shell(directory::run, DIG_HOLES, InputStream.nullInputStream());
    }
  }

  void dump(String snapshot, OutputStream out) throws IOException {
    dump(copier::run, snapshot, DUMP_FILE, out);
  }

  void dump(ProgramSite site, String snapshot, String file, OutputStream out) throws IOException {
    var words = List.of("dump", "--no-lock", "--no-cache", "--quiet", snapshot, "/" + file);
    require("read the dump from", run(site, out, words));
  }

  private ProgramExit whenUnlocked(ProgramSite runner, OutputStream out, List<String> words)
      throws IOException {
    var waited = Duration.ZERO;
    for (int tries = 0; ; tries++) {
      var exit = run(runner, out, words);
      if (exit.code() == 0
          || !exit.stderr().contains("repository is already locked")
          || waited.compareTo(LOCK_WAIT) > 0) {
        return exit;
      }
      steps.accept("waiting for a lock of the repository; a stale one ends within 30 minutes");
      var pause = Backoff.delay(Duration.ofSeconds(1), LOCK_POLL_MAX, tries);
      try {
        Thread.sleep(pause);
      } catch (InterruptedException e) {
        throw Failures.interrupted("cancelled while the repository was locked");
      }
      waited = waited.plus(pause);
      require("unlock", run(copier::run, OutputStream.nullOutputStream(), List.of("unlock")));
    }
  }

  private ProgramExit run(ProgramSite runner, OutputStream out, List<String> words)
      throws IOException {
    return runner.run(commands.of(words), InputStream.nullInputStream(), out);
  }

  private void require(String action, ProgramExit exit) throws IOException {
    if (exit.code() != 0) {
      throw failure(action, exit);
    }
  }

  private IOException failure(String action, ProgramExit exit) {
    var advice = DAMAGE.matcher(exit.stderr()).find() ? IF_DAMAGED : "";
    // SFTP reports a full disk only with this generic error code.
    advice = exit.stderr().contains("SSH_FX_FAILURE") ? IF_FULL : advice;
    return new IOException(
        "cannot %s repository %s: %s%s".formatted(action, location, Programs.reason(exit), advice));
  }
}
