package skep.cluster.data.copier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import skep.base.AtomicFile;
import skep.cluster.data.copier.ChildProcess.Guard;
import skep.cluster.data.copier.CopierCalls.LocalVolume;
import skep.cluster.data.copier.CopierCalls.SendCall;
import skep.cluster.data.copier.CopierCalls.SendEvent;
import skep.cluster.data.copier.CopierProgram.ProgramExit;
import skep.cluster.data.copier.FileStamps.WritableMaps;
import skep.cluster.data.copier.RoundMessages.RoundOffer;
import skep.cluster.data.copier.RoundMessages.RoundStep;
import skep.cluster.data.copier.RoundMessages.VolumePass;
import skep.cluster.data.copier.VolumeCopier.PauseExceededException;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.model.ModelJson;
import skep.model.VolumeRound;
import skep.protocol.TransferStream;
import skep.text.GoDuration;

/// The source's end of one round.
final class RoundSender {
  private static final int LIVE_PASSES_MAX = 4;

  /// For a clean pass over a large volume, and for a freeze whose list has missed nothing.
  private static final int ATTEMPTS_MAX = 3;

  /// Another live pass would not shorten the last one noticeably.
  private static final Duration SHORT_PASS = Duration.ofMillis(500);

  private static final Duration PROGRESS_PERIOD = Duration.ofSeconds(1);

  private final SendCall call;
  private final TransferStream daemon;
  private final TransferStream receiver;
  private final Freezer freezer;
  private final InstantSource clock;
  private final WatchedVolumes watched;
  private final VolumeClones clones;
  private final Guard connected;
  private final Set<String> sparse = new HashSet<>();
  private long sentBytes;

  /// By the clock of the files.
  private Instant frozenAt = Instant.EPOCH;

  private long reportedNanos = System.nanoTime();

  /// @param directory of the record of a freeze
  /// @param lock held during a freeze, so that one round does not thaw the containers of another
  record Freezer(Path directory, Lock lock) {}

  RoundSender(
      SendCall call,
      TransferStream daemon,
      TransferStream receiver,
      Freezer freezer,
      InstantSource clock,
      WatchedVolumes watched,
      VolumeClones clones) {
    this.call = call;
    this.daemon = daemon;
    this.receiver = receiver;
    this.freezer = freezer;
    this.clock = clock;
    this.watched = watched;
    this.clones = clones;
    this.connected = ((Guard) daemon::requireConnected).and(receiver::requireConnected);
  }

  CopyRound.Result run() throws IOException {
    offer();
    if (call.mode() == CopyRound.Mode.LIVE) {
      var _ = livePass();
      RoundMessages.write(receiver, new RoundStep(Optional.empty(), Optional.empty(), List.of()));
      receiver.readText();
      return new CopyRound.Result(Optional.empty(), sentBytes, 0);
    }
    var last = call.hasWriters() ? consistentPass() : lastPass();
    var rounds = call.connection().isEmpty() ? List.<VolumeRound>of() : recorded(last.instant());
    RoundMessages.write(
        receiver, new RoundStep(Optional.empty(), Optional.of(last.instant()), rounds));
    for (var volume : call.volumes()) {
      sendRecord(volume.record());
    }
    var copy = RoundMessages.read(receiver, WholeCopy.class);
    return new CopyRound.Result(Optional.of(copy), sentBytes, last.pause().toMillis());
  }

  /// The home records a round durably before the copy commits it, so that no power cut leaves the
  /// copy ahead. The sync is for markers in companion volumes, which the Engine does not sync.
  private List<VolumeRound> recorded(Instant instant) throws IOException {
    var rounds = ask(SendEvent.Kind.COMMITTING, instant.toEpochMilli());
    AtomicFile.sync(Path.of(call.volumes().getFirst().own(), ".."));
    return ModelJson.readList(VolumeRound.class, rounds);
  }

  /// A freeze that has copied only listed changes counts once the whole tree confirms the list.
  private LastPass consistentPass() throws IOException {
    for (int i = 0; i < ATTEMPTS_MAX && watched.needsWholePass(); i++) {
      var _ = livePass();
    }
    for (int attempt = 1; ; attempt++) {
      var needed = livePasses();
      var limit = needed.compareTo(call.maxPause()) < 0 ? needed : call.maxPause();
      if (!watched.hasLargeVolume() && clones.trial(limit, connected)) {
        var cloned = clonedPass();
        if (cloned.isPresent()) {
          return cloned.get();
        }
      }
      if (needed.compareTo(call.maxPause()) > 0) {
        throw new PauseExceededException(
            "the copy was given up: it needs a freeze of about %s%s, and the limit is %s"
                .formatted(
                    rounded(needed), watched.explanation(), GoDuration.format(call.maxPause())),
            needed);
      }
      var last = lastPass();
      if (watched.hadAllUntil(frozenAt, connected)) {
        return last;
      }
      if (attempt == ATTEMPTS_MAX) {
        watched.giveUp("files change without an inotify event");
      }
    }
  }

  private static String rounded(Duration time) {
    return GoDuration.format(Duration.ofMillis(Math.ceilDiv(time.toMillis(), 100) * 100));
  }

  private void offer() throws IOException {
    var _ = Rsync.program();
    var volumes = new ArrayList<CopiedVolume>();
    var sizes = new HashMap<LocalVolume, TreeSize>();
    for (var volume : call.volumes()) {
      volume.requireDirectory();
      var size = TreeSize.of(volume.directory(), connected);
      sizes.put(volume, size);
      volumes.add(volume.described().withBytes(size.bytes()));
      if (size.hasHoles()) {
        sparse.add(volume.name());
      }
    }
    long entries = sizes.values().stream().mapToLong(TreeSize::entries).sum();
    RoundMessages.write(
        receiver, new RoundOffer(volumes, call.firstUserId(), entries, call.known()));
    var _ = receiver.readText();
    if (call.mode() == CopyRound.Mode.FROZEN && call.hasWriters()) {
      sizes.forEach(watched::consider);
    }
  }

  /// Repeats passes while they get shorter. Returns the time of the shortest, which predicts the
  /// next.
  private Duration livePasses() throws IOException {
    var shortest = livePass();
    for (int i = 1; i < LIVE_PASSES_MAX && shortest.compareTo(SHORT_PASS) > 0; i++) {
      var time = livePass();
      boolean isConverging = time.multipliedBy(3).compareTo(shortest.multipliedBy(2)) < 0;
      shortest = time.compareTo(shortest) < 0 ? time : shortest;
      if (!isConverging) {
        break;
      }
    }
    return shortest;
  }

  private Duration livePass() throws IOException {
    var maps = WritableMaps.scan(clock.instant());
    long start = System.nanoTime();
    pass(maps, true, connected);
    return Duration.ofNanos(System.nanoTime() - start);
  }

  private record LastPass(Instant instant, Duration pause) {}

  /// The daemon names the writers before the pass, and checks afterwards that no other has started.
  private LastPass lastPass() throws IOException {
    var maps = WritableMaps.scan(clock.instant());
    if (!call.hasWriters()) {
      var instant = clock.instant();
      pass(maps, false, connected);
      var _ = ask(SendEvent.Kind.PASSED, 0);
      return new LastPass(instant, Duration.ZERO);
    }
    return frozen(guard -> pass(maps, false, guard));
  }

  /// Sends clones after the thaw; empty if they could not be made. The stamps are the originals'.
  private Optional<LastPass> clonedPass() throws IOException {
    var maps = WritableMaps.scan(clock.instant());
    var stamps = new HashMap<LocalVolume, FileStamps>();
    try (clones) {
      var last =
          frozen(guard -> {
            if (clones.take(guard)) {
              for (var volume : call.volumes()) {
                stamps.put(
                    volume, FileStamps.of(volume.directory(), Optional.empty(), maps, guard));
              }
            }
          });
      if (stamps.isEmpty()) {
        return Optional.empty();
      }
      for (var volume : call.volumes()) {
        send(
            volume,
            clones.of(volume),
            Optional.empty(),
            stamps.getOrDefault(volume, FileStamps.NONE),
            false,
            connected.and(clones.roomGuard()));
      }
      return Optional.of(last);
    }
  }

  @FunctionalInterface
  private interface FrozenWork {
    void run(Guard guard) throws IOException;
  }

  private LastPass frozen(FrozenWork work) throws IOException {
    freezer.lock().lock();
    try {
      var cgroups = ModelJson.readList(String.class, ask(SendEvent.Kind.FREEZING, 0));
      var last = frozenPass(work, cgroups.stream().map(Path::of).toList());
      var _ = ask(SendEvent.Kind.PASSED, last.pause().toMillis());
      return last;
    } finally {
      freezer.lock().unlock();
    }
  }

  private LastPass frozenPass(FrozenWork work, List<Path> cgroups) throws IOException {
    var instant = clock.instant();
    var freeze = new Freeze(freezer.directory(), cgroups, call.maxPause());
    // A receiver that stalls must not delay the report, or the freezes of other rounds.
    var timeout = ChildProcess.thread(() -> closeReceiverAfter(call.maxPause()));
    try (freeze) {
      freeze.await();
      frozenAt = Instant.now();
      work.run(connected.and(freeze::requireTime));
      freeze.requireUnbroken();
    } catch (IOException e) {
      freeze.requireTime();
      throw e;
    } finally {
      timeout.interrupt();
    }
    return new LastPass(instant, freeze.elapsed());
  }

  private void closeReceiverAfter(Duration delay) {
    try {
      Thread.sleep(delay);
      receiver.close();
    } catch (InterruptedException inTime) {
      // The pass has ended.
    }
  }

  private String ask(SendEvent.Kind kind, long number) throws IOException {
    RoundMessages.write(daemon, new SendEvent(kind, number, ""));
    return daemon.readText();
  }

  /// @param isLive whether files may change under rsync, which it reports as errors
  private void pass(WritableMaps maps, boolean isLive, Guard guard) throws IOException {
    for (var volume : call.volumes()) {
      var list = watched.next(volume, isLive, guard);
      var stamps = FileStamps.of(volume.directory(), list, maps, guard);
      send(volume, volume.directory(), list, stamps, isLive, guard);
    }
  }

  private void send(
      LocalVolume volume,
      Path tree,
      Optional<ChangeList> list,
      FileStamps stamps,
      boolean isLive,
      Guard guard)
      throws IOException {
    boolean isSparse = sparse.contains(volume.name());
    var names = freezer.directory().resolve("names-" + UUID.randomUUID());
    if (list.isPresent()) {
      list.get().writeNames(names);
    }
    try (var rsync = Rsync.client(tree, list.map(_ -> names), isSparse, guard)) {
      var pass =
          new VolumePass(volume.name(), Rsync.capabilities(rsync), isSparse, list.isPresent());
      RoundMessages.write(receiver, new RoundStep(Optional.of(pass), Optional.empty(), List.of()));
      stamps.write(receiver.out());
      if (list.isPresent()) {
        list.get().write(receiver.out());
      }
      var here = Chunks.exchange(rsync, receiver, this::sent);
      var there = RoundMessages.read(receiver, ProgramExit.class);
      check(volume, here, there, isLive);
      if (here.code() == Rsync.PARTIAL || there.code() == Rsync.PARTIAL) {
        watched.hadErrors(volume, list);
      }
    } finally {
      Files.deleteIfExists(names);
    }
  }

  private static void check(LocalVolume volume, ProgramExit here, ProgramExit there, boolean isLive)
      throws IOException {
    var tolerated = isLive ? List.of(0, Rsync.PARTIAL, Rsync.VANISHED) : List.of(0);
    if (!tolerated.contains(here.code()) || !tolerated.contains(there.code())) {
      throw new IOException(
          "cannot copy volume %s: %s"
              .formatted(
                  volume.name(), ChildProcess.firstLine(here.stderr().isBlank() ? there : here)));
    }
  }

  private void sent(long bytes) {
    sentBytes += bytes;
    if (System.nanoTime() - reportedNanos >= PROGRESS_PERIOD.toNanos()) {
      reportedNanos = System.nanoTime();
      try {
        RoundMessages.write(daemon, new SendEvent(SendEvent.Kind.PROGRESS, sentBytes, ""));
      } catch (IOException lost) {
        // The guard ends the pass.
      }
    }
  }

  private void sendRecord(Path record) throws IOException {
    boolean exists = Files.exists(record);
    receiver.writeText(String.valueOf(exists));
    if (exists) {
      try (var in = Files.newInputStream(record)) {
        Chunks.send(in, receiver, this::sent);
      }
    }
  }
}
