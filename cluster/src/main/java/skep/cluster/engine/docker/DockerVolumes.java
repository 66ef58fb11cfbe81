package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.ConflictException;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import io.avaje.jsonb.Json;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineVolumes;
import skep.cluster.engine.docker.MarkerFiles.StoredMarker;
import skep.model.ContainerSpec;
import skep.model.Fields;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Volume;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.protocol.ImageVolumes;
import skep.protocol.VolumeUsage;
import skep.text.Hashes;

/// The volumes of a Docker Engine.
final class DockerVolumes implements EngineVolumes, AutoCloseable {
  private static final Set<String> STOPPED = Set.of("created", "exited", "dead");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// For requests that visit every file of a volume.
  private static final Duration FILES_TIMEOUT = Duration.ofHours(1);

  private final String clusterId;
  private final boolean isShared;
  private final EngineHttp http;
  private final DockerClient client;
  private final DockerClient untimed;
  private final Executor threads;
  private final MarkerFiles files;
  private final MarkerVolumes companions;
  private final VolumeSizes sizes;

  /// @param root where this process sees the Engine's host
  /// @param isShared whether other nodes use the same Engine
  DockerVolumes(
      DockerClientConfig config, String clusterId, Executor threads, Path root, boolean isShared) {
    this.isShared = isShared;
    this.clusterId = clusterId;
    this.http = new EngineHttp(config, Optional.of(TIMEOUT));
    this.client = DockerClientImpl.getInstance(config, http);
    this.untimed = DockerClientImpl.getInstance(config, new EngineHttp(config, Optional.empty()));
    this.threads = threads;
    this.files = new MarkerFiles(root);
    this.companions = new MarkerVolumes(client);
    var slow = new EngineHttp(config, Optional.of(FILES_TIMEOUT));
    this.sizes = new VolumeSizes(root, () -> DockerDisks.volumes(slow));
  }

  private <T> CompletableFuture<T> async(Supplier<T> call) {
    return CompletableFuture.supplyAsync(DockerErrors.typed(client, call), threads);
  }

  List<DockerVolume> all() {
    return http.get("/volumes", DockerVolume.Listing.class).volumes();
  }

  private static List<DockerVolume> named(List<DockerVolume> all) {
    return all.stream()
        .filter(volume ->
            !DockerVolume.isAnonymous(volume.name())
                || volume.labels().containsKey(Labels.CREATED_BY))
        .filter(volume -> !MarkerVolumes.isCompanion(volume))
        .sorted(Comparator.comparing(DockerVolume::name))
        .toList();
  }

  private DockerVolume existing(String name) {
    return named(all()).stream()
        .filter(volume -> volume.name().equals(name))
        .findAny()
        .orElseThrow(() -> EngineException.notFound("no such volume: " + name));
  }

  @Override
  public CompletableFuture<SortedMap<String, VolumeCopy>> list() {
    return async(() -> {
      var all = all();
      var markers = all.stream().filter(MarkerVolumes::isCompanion).toList();
      var copies = new TreeMap<String, VolumeCopy>();
      for (var volume : named(all)) {
        var found = marker(volume, markers);
        copies.put(
            volume.name(),
            new VolumeCopy(
                isShared ? Storage.SHARED : volume.storage(),
                found.map(StoredMarker::marker),
                volume.reachesHost(),
                found.map(StoredMarker::rounds).orElse(List.of()),
                false));
      }
      return copies;
    });
  }

  @Override
  public CompletableFuture<Optional<String>> engineId() {
    return async(() -> {
      if (isShared || MarkerVolumes.lacksMarked(all())) {
        return Optional.empty();
      }
      var info = client.infoCmd().exec();
      var dataRoot = Fields.text(info.getDockerRootDir());
      return files
          .idOfDataRoot(dataRoot)
          .map(id -> Hashes.sha256Hex(Fields.text(info.getId()) + " " + dataRoot + " " + id));
    });
  }

  @Override
  public CompletableFuture<List<String>> unclaimed(SortedMap<String, String> claimants) {
    return async(() ->
        all().stream()
            .filter(volume -> claimants.containsKey(volume.name()))
            .filter(volume ->
                !volume
                    .labels()
                    .getOrDefault(Volume.CLAIM_LABEL, "")
                    .equals(claimants.get(volume.name())))
            .map(DockerVolume::name)
            .toList());
  }

  @Override
  public CompletableFuture<Void> create(String name, SortedMap<String, String> labels) {
    return async(() -> {
      if (all().stream().noneMatch(volume -> volume.name().equals(name))) {
        var own = new TreeMap<>(labels);
        // The labels come from another node, which must not mark this node's volumes.
        own.keySet().removeIf(key -> key.startsWith(MarkerVolumes.MARKER));
        own.put(Labels.CREATED_BY, UUID.randomUUID().toString());
        client.createVolumeCmd().withName(name).withLabels(own).exec();
      }
      return null;
    });
  }

  @Override
  public CompletableFuture<Void> mark(String name, Marker marker, List<VolumeRound> rounds) {
    return async(() -> {
      write(existing(name), marker, rounds);
      return null;
    });
  }

  /// A round that ends while the volume gets a higher generation must not write the old one back.
  private synchronized void write(DockerVolume volume, Marker marker, List<VolumeRound> rounds) {
    var previous = marker(volume, all());
    var old = previous.map(StoredMarker::marker).orElse(marker);
    if (old.id().equals(marker.id()) && old.generation() > marker.generation()) {
      throw EngineException.refused("volume " + volume.name() + " has a newer marker");
    }
    if (files.canWrite(volume)) {
      files.write(volume, marker, rounds);
    } else {
      companions.write(volume, marker, rounds, previous);
    }
  }

  private Optional<StoredMarker> marker(DockerVolume volume, List<DockerVolume> others) {
    return Stream.concat(files.read(volume).stream(), MarkerVolumes.read(volume, others))
        .max(
            Comparator.comparingLong((StoredMarker it) -> it.marker().generation())
                .thenComparingLong(StoredMarker::lastRound));
  }

  /// Blocks.
  void unmark(String name) {
    files.delete(existing(name));
    companions.forget(name);
  }

  @Override
  public CompletableFuture<Void> remove(String name) {
    return this.<Void>async(
            () -> {
              removeStoppedContainers(existing(name));
              untimed.removeVolumeCmd(name).exec();
              companions.forget(name);
              return null;
            })
        .orTimeout(FILES_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /// Containers of ended tasks are kept for their logs, and Docker counts them as users.
  private void removeStoppedContainers(DockerVolume volume) {
    var users =
        client
            .listContainersCmd()
            .withShowAll(true)
            .withVolumeFilter(List.of(volume.name()))
            .exec();
    for (var user : users) {
      if (!STOPPED.contains(user.getState())
          || !clusterId.equals(user.getLabels().get(Labels.SWARM_ID))) {
        var container =
            Stream.of(user.getNames())
                .findFirst()
                .map(path -> path.substring(1))
                .orElse(user.getId());
        throw EngineException.refused(
            "volume %s is in use by container %s (%s)"
                .formatted(volume.name(), container, user.getState()));
      }
    }
    for (var user : users) {
      try {
        client.removeContainerCmd(user.getId()).withRemoveVolumes(true).exec();
      } catch (NotFoundException | ConflictException removedOrStarted) {
        // Docker refuses to delete the volume if the container is still there.
      }
    }
  }

  @Override
  public CompletableFuture<List<VolumeUsage>> usage(Predicate<String> names) {
    return async(() -> sizes.of(named(all()), names));
  }

  @Override
  public CompletableFuture<List<ImageVolumes>> imageVolumes() {
    return async(() ->
        client
            .listContainersCmd()
            .withLabelFilter(Map.of(Labels.SWARM_ID, clusterId))
            .exec()
            .stream()
            .map(container ->
                new ImageVolumes(
                    container.getLabels().getOrDefault(Labels.TASK_ID, ""), unmounted(container)))
            .filter(found -> !found.paths().isEmpty())
            .toList());
  }

  /// Paths of the anonymous volumes that the task did not ask for.
  private List<String> unmounted(Container container) {
    var paths = new TreeSet<String>();
    for (var mount : Fields.list(container.getMounts())) {
      if (DockerVolume.isAnonymous(Fields.text(mount.getName()))) {
        paths.add(Fields.text(mount.getDestination()));
      }
    }
    if (!paths.isEmpty()) {
      try {
        http.get("/containers/" + container.getId() + "/json", Inspected.class)
            .requested()
            .mounts()
            .forEach(mount -> paths.remove(mount.target().replaceFirst("/+$", "")));
      } catch (NotFoundException removedMeanwhile) {
        return List.of();
      }
    }
    return List.copyOf(paths);
  }

  @Override
  public AutoCloseable watch(Runnable changed) {
    return DockerWatch.ofVolumes(
        untimed,
        new EnginePing(http.config()),
        name -> {
          if (!DockerVolume.isAnonymous(name)) {
            companions.forget(name);
          }
        },
        changed);
  }

  @Override
  public void close() {
    sizes.close();
  }

  @Json
  record Inspected(@Json.Property("HostConfig") Requested requested) {}

  @Json
  record Requested(@Json.Property("Mounts") List<ContainerSpec.Mount> mounts) {
    Requested {
      mounts = Fields.list(mounts);
    }
  }
}
