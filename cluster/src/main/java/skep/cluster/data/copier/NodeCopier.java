package skep.cluster.data.copier;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.client.DaemonDialer;
import skep.cluster.data.copier.CopierCalls.CommitCall;
import skep.cluster.data.copier.CopierCalls.CopierOperation;
import skep.cluster.data.copier.CopierCalls.CreateCall;
import skep.cluster.data.copier.CopierCalls.FileCall;
import skep.cluster.data.copier.CopierCalls.InstallCall;
import skep.cluster.data.copier.CopierCalls.LocalVolume;
import skep.cluster.data.copier.CopierCalls.ReceiveCall;
import skep.cluster.data.copier.CopierCalls.RunCall;
import skep.cluster.data.copier.CopierCalls.SendCall;
import skep.cluster.data.copier.CopierCalls.SendEvent;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineData;
import skep.cluster.engine.EngineData.DataRoot;
import skep.cluster.engine.EngineData.RunningUser;
import skep.cluster.engine.EngineData.VolumePlace;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.transfer.Transfers;
import skep.core.volumes.RoundRules;
import skep.model.ModelJson;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume.Marker;
import skep.model.VolumeRound;
import skep.protocol.TransferGrant;
import skep.protocol.TransferStream;
import skep.text.Failures;

/// The daemon's half of the copier. It asks the Engine and connects to other nodes; the copier
/// process touches the files.
public final class NodeCopier implements VolumeCopier {
  private static final System.Logger LOG = System.getLogger(NodeCopier.class.getName());

  private final String nodeId;
  private final EngineVolumes volumes;
  private final EngineData data;
  private final DaemonDialer process;
  private final Transfers transfers;
  private final Runnable report;

  /// @param process connects to a {@link CopierServer}, and starts one if needed
  /// @param report sends the node's volumes to the leader
  public NodeCopier(
      String nodeId,
      EngineVolumes volumes,
      EngineData data,
      DaemonDialer process,
      Transfers transfers,
      Runnable report) {
    this.nodeId = nodeId;
    this.volumes = volumes;
    this.data = data;
    this.process = process;
    this.transfers = transfers;
    this.report = report;
    transfers.register(TRANSFER, this::receive);
  }

  /// The programs for copies and backups that this host lacks.
  public static List<String> missingPrograms() {
    return Stream.of("rsync", "restic")
        .filter(name -> ChildProcess.lookUp(name).isEmpty())
        .toList();
  }

  private static <T> T engine(Supplier<T> call) throws IOException {
    try {
      return call.get();
    } catch (EngineException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static void tellEngine(Runnable call) throws IOException {
    var _ =
        engine(() -> {
          call.run();
          return call;
        });
  }

  private TransferStream call(CopierOperation operation, Object argument) throws IOException {
    return call(engine(data::root), operation, argument);
  }

  private TransferStream call(DataRoot root, CopierOperation operation, Object argument)
      throws IOException {
    var stream = TransferStream.over(process.dial(), "the copier process");
    try {
      stream.writeText(operation.name());
      stream.writeText(root.path().toString());
      stream.writeText(argument instanceof String text ? text : ModelJson.write(argument));
      return stream;
    } catch (IOException e) {
      stream.close();
      throw e;
    }
  }

  @Override
  public CopyRound.Result round(CopyRound round, LongConsumer progress) throws IOException {
    var sources = CopyChecks.sources(round, volumes);
    var places = places(round.volumes());
    boolean isRemote = round.target().filter(target -> !target.equals(nodeId)).isPresent();
    for (var place : places) {
      if (isRemote && place.isBound()) {
        throw new IOException(
            "volume %s is the host directory %s, which skep does not copy to other nodes; copy it"
                    .formatted(place.name(), place.data())
                + " yourself, then use `skep volume home`");
      }
    }
    var writers = writers(places);
    if (round.mode() == CopyRound.Mode.STOPPED && !writers.isEmpty()) {
      throw inUse(writers.getFirst(), round.volumes());
    }
    var root = engine(data::root);
    var streams = new ArrayList<TransferStream>();
    try {
      var connection = "";
      if (isRemote) {
        streams.add(call(root, CopierOperation.ATTACH, ""));
        connection = streams.getFirst().readText();
        streams.add(transfers.open(CopyChecks.transfer(round)));
        relay(streams.getFirst(), streams.getLast());
      }
      var send =
          new SendCall(
              round.name(),
              nodeId,
              described(places, sources, isRemote && round.mode() == CopyRound.Mode.STOPPED),
              round.mode(),
              round.maxPause(),
              !writers.isEmpty(),
              root.firstUserId(),
              connection,
              round.known());
      streams.add(call(root, CopierOperation.SEND, send));
      return follow(streams.getLast(), round, places, progress);
    } finally {
      streams.forEach(TransferStream::close);
    }
  }

  private CopyRound.Result follow(
      TransferStream copier, CopyRound round, List<VolumePlace> places, LongConsumer progress)
      throws IOException {
    var frozen = List.<RunningUser>of();
    var start = Instant.now();
    while (true) {
      var event = RoundMessages.read(copier, SendEvent.class);
      switch (event.kind()) {
        case PROGRESS -> progress.accept(event.number());
        case FREEZING -> {
          frozen = writers(places);
          var cgroups = cgroups(frozen);
          start = Instant.now();
          noteFreeze(frozen, start, round.maxPause());
          RoundMessages.write(copier, cgroups);
        }
        case PASSED -> {
          endFreeze(frozen, start, places);
          var _ = CopyChecks.sources(round, volumes);
          copier.writeText("");
        }
        case COMMITTING ->
            RoundMessages.write(copier, record(round, Instant.ofEpochMilli(event.number())));
        case GIVEN_UP ->
            throw new PauseExceededException(event.text(), Duration.ofMillis(event.number()));
        case DONE -> {
          return ModelJson.read(CopyRound.Result.class, event.text());
        }
      }
    }
  }

  /// Records a round beside the markers, and returns the records of all its volumes. A volume on a
  /// full disk must still be copied and moved, so its copy then keeps the previous number.
  private synchronized List<VolumeRound> record(CopyRound round, Instant at) throws IOException {
    var records = new ArrayList<VolumeRound>();
    for (var source : CopyChecks.sources(round, volumes).entrySet()) {
      var home = source.getValue();
      if (round.volumes().contains(source.getKey()) && home.marker().isPresent()) {
        var next = RoundRules.counted(source.getKey(), home, round.name(), at);
        var written = volumes.mark(source.getKey(), home.marker().get(), next);
        // A cancelled round waits too, or its write could undo that of the next round.
        try {
          written.join();
          records.addAll(next);
        } catch (CompletionException e) {
          LOG.log(
              Level.WARNING,
              "cannot record a round of " + source.getKey() + ": " + Failures.message(e));
          // The previous number is safe even if the write has happened after all.
          records.addAll(home.rounds());
        }
      }
    }
    return records;
  }

  private List<String> cgroups(List<RunningUser> containers) throws IOException {
    return engine(() -> containers.stream().map(each -> data.freezer(each).toString()).toList());
  }

  private void endFreeze(List<RunningUser> frozen, Instant start, List<VolumePlace> places)
      throws IOException {
    noteFreeze(frozen, start, Duration.between(start, Instant.now()));
    if (!frozen.containsAll(writers(places))) {
      throw new IOException("the copy was given up: a container started during it");
    }
  }

  private void noteFreeze(List<RunningUser> containers, Instant start, Duration length)
      throws IOException {
    tellEngine(() -> containers.forEach(each -> data.noteFreeze(each, start, length)));
  }

  private List<VolumePlace> places(List<String> names) throws IOException {
    var places = new ArrayList<VolumePlace>();
    for (var name : names) {
      places.add(
          engine(() -> data.locate(name))
              .orElseThrow(() -> new IOException("volume " + name + " is missing on its node")));
    }
    return places;
  }

  private static List<LocalVolume> described(
      List<VolumePlace> places, Map<String, VolumeCopy> sources, boolean isFinal) {
    return places.stream()
        .map(place -> {
          var source = Optional.ofNullable(sources.get(place.name()));
          var marker = source.flatMap(VolumeCopy::marker);
          var rounds = source.map(VolumeCopy::rounds).orElse(List.of());
          return new LocalVolume(
              new CopiedVolume(place.name(), marker, place.labels(), 0, rounds, isFinal),
              place.data().toString(),
              place.own().toString(),
              place.isBound());
        })
        .toList();
  }

  private List<RunningUser> writers(List<VolumePlace> places) throws IOException {
    return engine(() -> data.users(places)).stream().filter(RunningUser::isWriter).toList();
  }

  private static IOException inUse(RunningUser user, List<String> names) {
    return new IOException(
        "container %s is running with volume %s; stop it first"
            .formatted(user.name(), String.join(" or ", names)));
  }

  private void receive(TransferGrant grant, TransferStream sender) throws IOException {
    var root = engine(data::root);
    var names = List.of(grant.param(VOLUMES_PARAM).split(",", -1));
    for (var name : names) {
      WholeCopy.requireName(name);
    }
    var name = WholeCopy.requireWritableName(grant.param(COPY_PARAM));
    var call = new ReceiveCall(name, names, grant.source(), root.firstUserId(), false);
    try (var copier = call(root, CopierOperation.RECEIVE, call)) {
      var _ = ChildProcess.thread(() -> forward(sender, copier));
      copier.in().transferTo(sender.out());
    } catch (IOException e) {
      throw new IOException("node %s: %s".formatted(grant.targetName(), Failures.message(e)), e);
    } finally {
      report.run();
    }
  }

  private static void relay(TransferStream a, TransferStream b) {
    var _ = ChildProcess.thread(() -> forward(a, b));
    var _ = ChildProcess.thread(() -> forward(b, a));
  }

  /// Passes on the data, and then the end or the error. If `to` fails, its reader reports why.
  private static void forward(TransferStream from, TransferStream to) {
    try {
      pump(from.in(), to);
    } catch (IOException e) {
      to.fail(Failures.message(e));
    }
  }

  @Override
  public List<WholeCopy> copies() throws IOException {
    var root = engine(data::root);
    // The daemon's unit hides a data root below /home.
    if (Files.isDirectory(root.path())) {
      return CopyStore.list(CopyStore.rootIn(root.path()));
    }
    try (var copier = call(root, CopierOperation.LIST, "")) {
      return ModelJson.readList(WholeCopy.class, copier.readText());
    }
  }

  /// A copier does that when it opens the store, so this only has to start one.
  @Override
  public void removeLeftovers() throws IOException {
    var root = engine(data::root);
    if (CopyStore.hasTemporaries(CopyStore.rootIn(root.path()))) {
      try (var copier = call(root, CopierOperation.LIST, "")) {
        copier.readText();
      }
    }
  }

  @Override
  public void delete(String name) throws IOException {
    try (var copier = call(CopierOperation.DELETE, name)) {
      copier.readText();
    }
  }

  @Override
  public Optional<WholeCopy> install(String name, String id, SortedMap<String, Marker> markers)
      throws IOException {
    var before = CopyChecks.markers(volumes);
    var copy = CopyChecks.toInstall(copies(), name, id, markers, before);
    if (copy.isPresent()) {
      try (var copier = call(CopierOperation.INSTALL, new InstallCall(name, id, nodeId))) {
        if (!Boolean.parseBoolean(copier.readText())) {
          replaceFiles(copier, copy.get(), before);
        }
        for (var volume : copy.get().volumes()) {
          var marker = Objects.requireNonNull(markers.get(volume.name()));
          var rounds =
              RoundRules.begun(
                  volume.name(), marker, volume.isFinal() ? volume.rounds() : List.of());
          CopyChecks.await(volumes.mark(volume.name(), marker, rounds));
        }
        copier.writeText("");
        copier.readText();
      } finally {
        report.run();
      }
    }
    var aside = WholeCopy.SET_ASIDE_PREFIX + id;
    return copies().stream().filter(each -> each.name().equals(aside)).findAny();
  }

  private void replaceFiles(
      TransferStream copier, WholeCopy copy, Map<String, Optional<Marker>> before)
      throws IOException {
    requireUnused(places(copy.volumeNames().stream().filter(before::containsKey).toList()));
    for (var volume : copy.volumes()) {
      CopyChecks.await(volumes.create(volume.name(), volume.labels()));
    }
    var places = places(copy.volumeNames());
    RoundMessages.write(copier, described(places, CopyChecks.await(volumes.list()), false));
    copier.readText();
    tellEngine(() -> copy.volumeNames().forEach(data::unmark));
    // A task may have started just before its marker went.
    requireUnused(places);
    copier.writeText("");
    copier.readText();
  }

  private void requireUnused(List<VolumePlace> places) throws IOException {
    var users = engine(() -> data.users(places));
    if (!users.isEmpty()) {
      throw inUse(users.getFirst(), places.stream().map(VolumePlace::name).toList());
    }
  }

  @Override
  public void bind(String volume, SortedMap<String, String> options) throws IOException {
    tellEngine(() -> data.create(volume, options));
  }

  @Override
  public LiveFiles files(String volume, SortedMap<String, Marker> expected) throws IOException {
    var sources = CopyChecks.sources(List.of(volume), expected, volumes);
    var found = described(places(List.of(volume)), sources, false).getFirst();
    return new LiveFiles(found.directory(), found.record());
  }

  @Override
  public void requireUnmounted(String path) throws IOException {
    var users = engine(() -> data.users(placeOfFile(path)));
    if (!users.isEmpty()) {
      throw new IOException(
          "container %s is running with %s; stop it first"
              .formatted(users.getFirst().name(), path));
    }
  }

  /// An Engine finds the users of a bound place by its path.
  private static List<VolumePlace> placeOfFile(String path) {
    return List.of(new VolumePlace(path, Path.of(path), Path.of(path), true, new TreeMap<>()));
  }

  @Override
  public HeldCopy hold(String name) throws IOException {
    var stream = call(CopierOperation.HOLD, name);
    try {
      return new Held(stream, stream.readText(), RoundMessages.read(stream, WholeCopy.class));
    } catch (IOException e) {
      stream.close();
      throw e;
    }
  }

  @Override
  public IncomingCopy create(String name, long expectedBytes) throws IOException {
    var stream = call(CopierOperation.CREATE, new CreateCall(name, nodeId, expectedBytes));
    try {
      return new Incoming(stream, stream.readText());
    } catch (IOException e) {
      stream.close();
      throw e;
    }
  }

  @Override
  public CopierProgram.ProgramExit run(
      CopierProgram program, InputStream stdin, OutputStream stdout) throws IOException {
    return run(new RunCall(program, Optional.empty()), stdin, stdout);
  }

  private CopierProgram.ProgramExit run(RunCall call, InputStream stdin, OutputStream stdout)
      throws IOException {
    var inputError = new AtomicReference<Optional<IOException>>(Optional.empty());
    try (var copier = call(CopierOperation.RUN, call)) {
      var _ =
          ChildProcess.thread(() -> {
            try {
              pump(stdin, copier);
            } catch (IOException e) {
              inputError.set(Optional.of(e));
              copier.fail("");
            }
          });
      Chunks.receive(copier, stdout);
      return RoundMessages.read(copier, CopierProgram.ProgramExit.class);
    } catch (IOException e) {
      throw inputError.get().orElse(e);
    }
  }

  /// Stops silently if `to` fails: a program may end before it has read everything.
  ///
  /// @throws IOException of `from`
  private static void pump(InputStream from, TransferStream to) throws IOException {
    var buffer = new byte[64 << 10];
    for (int n = from.read(buffer); n >= 0; n = from.read(buffer)) {
      try {
        to.out().write(buffer, 0, n);
      } catch (IOException ended) {
        return;
      }
    }
    to.out().close();
  }

  /// Running calls end with the copier process, which its owner closes.
  @Override
  public void close() {}

  private class LeasedDirectory implements CopyDirectory {
    final TransferStream stream;
    final String lease;

    LeasedDirectory(TransferStream stream, String lease) {
      this.stream = stream;
      this.lease = lease;
    }

    @Override
    public CopierProgram.ProgramExit run(
        CopierProgram program, InputStream stdin, OutputStream stdout) throws IOException {
      var exit = NodeCopier.this.run(new RunCall(program, Optional.of(lease)), stdin, stdout);
      stream.requireConnected();
      return exit;
    }

    @Override
    public void close() {
      stream.close();
    }
  }

  private final class Held extends LeasedDirectory implements HeldCopy {
    private final WholeCopy copy;

    Held(TransferStream stream, String lease, WholeCopy copy) {
      super(stream, lease);
      this.copy = copy;
    }

    @Override
    public WholeCopy copy() {
      return copy;
    }
  }

  private final class Incoming extends LeasedDirectory implements IncomingCopy {
    Incoming(TransferStream stream, String lease) {
      super(stream, lease);
    }

    @Override
    public CopiedFile addHostFile(String path, String name, Duration maxPause) throws IOException {
      var places = placeOfFile(path);
      try (var copier =
          call(CopierOperation.COPY_FILE, new FileCall(path, lease, name, maxPause))) {
        copier.readText();
        var frozen = writers(places);
        var cgroups = cgroups(frozen);
        var start = Instant.now();
        noteFreeze(frozen, start, maxPause.plus(FileCopy.LOCK_WAIT));
        RoundMessages.write(copier, cgroups);
        long bytes = Long.parseLong(copier.readText());
        endFreeze(frozen, start, places);
        return new CopiedFile(start, bytes);
      }
    }

    @Override
    public WholeCopy commit(SortedMap<String, String> directories, Instant instant)
        throws IOException {
      RoundMessages.write(stream, new CommitCall(directories, instant));
      return RoundMessages.read(stream, WholeCopy.class);
    }
  }
}
