package skep.cluster.data.copier;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongConsumer;
import skep.cluster.data.copier.WholeCopy.CopiedVolume;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.transfer.Transfers;
import skep.model.ModelJson;
import skep.model.Volume.Marker;
import skep.protocol.TransferGrant;
import skep.protocol.TransferStream;

/// The copier of an engine whose volumes have no files. Only manifests travel, and they are lost
/// when the node stops.
public final class MemoryCopier implements VolumeCopier {
  private final String nodeId;
  private final EngineVolumes volumes;
  private final Transfers transfers;
  private final InstantSource clock;
  private final Runnable report;
  private final Map<String, WholeCopy> copies = new ConcurrentSkipListMap<>();

  /// @param report sends the node's volumes to the leader
  public MemoryCopier(
      String nodeId,
      EngineVolumes volumes,
      Transfers transfers,
      InstantSource clock,
      Runnable report) {
    this.nodeId = nodeId;
    this.volumes = volumes;
    this.transfers = transfers;
    this.clock = clock;
    this.report = report;
    transfers.register(TRANSFER, this::receive);
  }

  @Override
  public CopyRound.Result round(CopyRound round, LongConsumer progress) throws IOException {
    var _ = CopyChecks.sources(round, volumes);
    var markers = CopyChecks.markers(volumes);
    if (round.mode() == CopyRound.Mode.LIVE) {
      return new CopyRound.Result(Optional.empty(), 0, 0);
    }
    var copy = manifest(round.name(), UUID.randomUUID().toString(), round.volumes(), markers);
    if (round.target().isEmpty()) {
      copies.put(copy.name(), copy);
    } else {
      try (var stream = transfers.open(CopyChecks.transfer(round))) {
        stream.writeText(ModelJson.write(copy));
        stream.readText();
      }
    }
    return new CopyRound.Result(Optional.of(copy), 0, 0);
  }

  private WholeCopy manifest(
      String name, String id, List<String> names, Map<String, Optional<Marker>> markers) {
    return new WholeCopy(
        name,
        id,
        clock.instant(),
        nodeId,
        name.startsWith(WholeCopy.SET_ASIDE_PREFIX),
        names.stream()
            .map(each ->
                new CopiedVolume(
                    each, markers.getOrDefault(each, Optional.empty()), new TreeMap<>(), 0))
            .toList());
  }

  private void receive(TransferGrant grant, TransferStream stream) throws IOException {
    var name = WholeCopy.requireWritableName(grant.param(COPY_PARAM));
    try {
      copies.put(name, ModelJson.read(WholeCopy.class, stream.readText()));
    } catch (IllegalArgumentException ofRealEngine) {
      throw noFiles();
    }
    stream.writeText("");
  }

  @Override
  public List<WholeCopy> copies() {
    return List.copyOf(copies.values());
  }

  @Override
  public void delete(String name) {
    copies.remove(name);
  }

  @Override
  public synchronized Optional<WholeCopy> install(
      String name, String id, SortedMap<String, Marker> markers) throws IOException {
    var before = CopyChecks.markers(volumes);
    var aside = WholeCopy.SET_ASIDE_PREFIX + id;
    if (CopyChecks.toInstall(copies(), name, id, markers, before).isPresent()) {
      var replaced = markers.keySet().stream().filter(before::containsKey).toList();
      for (var volume : replaced) {
        CopyChecks.await(volumes.remove(volume));
      }
      if (!replaced.isEmpty()) {
        copies.put(aside, manifest(aside, UUID.randomUUID().toString(), replaced, before));
      }
      for (var volume : markers.entrySet()) {
        CopyChecks.await(volumes.create(volume.getKey(), new TreeMap<>()));
        CopyChecks.await(volumes.mark(volume.getKey(), volume.getValue()));
      }
      copies.remove(name);
      report.run();
    }
    return Optional.ofNullable(copies.get(aside));
  }

  @Override
  public HeldCopy hold(String name) throws IOException {
    throw noFiles();
  }

  @Override
  public IncomingCopy create(String name, long expectedBytes) throws IOException {
    throw noFiles();
  }

  @Override
  public CopierProgram.ProgramExit run(
      CopierProgram program, InputStream stdin, OutputStream stdout) throws IOException {
    throw noFiles();
  }

  @Override
  public boolean isSimulated() {
    return true;
  }

  private static IOException noFiles() {
    return new IOException("this node only simulates containers, so its volumes have no files");
  }

  @Override
  public void close() {}
}
