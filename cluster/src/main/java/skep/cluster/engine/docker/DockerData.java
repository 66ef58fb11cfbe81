package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.model.ContainerMount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineData;
import skep.model.Fields;
import skep.text.Failures;

/// The files of a Docker Engine's volumes.
record DockerData(
    DockerClient client, DockerVolumes volumes, FrozenHealth health, FreezeGate freezes)
    implements EngineData {

  private <T> T typed(Supplier<T> call) {
    return DockerErrors.typed(client, call).get();
  }

  @Override
  public DataRoot root() {
    var info = typed(() -> client.infoCmd().exec());
    return new DataRoot(
        Path.of(Fields.text(info.getDockerRootDir())), DockerResponses.firstUserId(info));
  }

  @Override
  public Optional<VolumePlace> locate(String volume) {
    return typed(volumes::all).stream()
        .filter(each -> each.name().equals(volume))
        .findAny()
        .map(DockerData::place);
  }

  @Override
  public void create(String volume, SortedMap<String, String> options) {
    var labels = Map.of(Labels.CREATED_BY, UUID.randomUUID().toString());
    var _ =
        typed(() ->
            client
                .createVolumeCmd()
                .withName(volume)
                .withLabels(labels)
                .withDriverOpts(options)
                .exec());
  }

  private static VolumePlace place(DockerVolume volume) {
    var bound = volume.boundDirectory();
    if (volume.isPlugin() || (bound.isEmpty() && !volume.options().isEmpty())) {
      throw EngineException.refused(
          "volume %s has %s, so skep cannot copy its files; use the tools of its storage"
              .formatted(
                  volume.name(),
                  volume.isPlugin() ? "the driver " + volume.driver() : "driver options"));
    }
    var mountpoint = Path.of(volume.mountpoint());
    var labels = new TreeMap<>(volume.labels());
    labels.remove(Labels.CREATED_BY);
    return new VolumePlace(
        volume.name(),
        bound.map(Path::of).orElse(mountpoint),
        mountpoint.resolveSibling(".").normalize(),
        bound.isPresent(),
        labels);
  }

  @Override
  public List<RunningUser> users(List<VolumePlace> places) {
    return typed(() -> {
      var users = new ArrayList<RunningUser>();
      for (var container : client.listContainersCmd().exec()) {
        var mounts =
            Fields.list(container.getMounts()).stream()
                .filter(mount -> places.stream().anyMatch(place -> isOf(place, mount)))
                .toList();
        if (!mounts.isEmpty()) {
          boolean isWriter = mounts.stream().anyMatch(mount -> Fields.or(mount.getRw(), true));
          user(container.getId(), isWriter).ifPresent(users::add);
        }
      }
      users.sort(Comparator.comparing(RunningUser::id));
      return users;
    });
  }

  private static boolean isOf(VolumePlace place, ContainerMount mount) {
    return place.name().equals(mount.getName())
        || (Fields.text(mount.getSource()) + "/").startsWith(place.data() + "/");
  }

  private Optional<RunningUser> user(String id, boolean isWriter) {
    try {
      var container = client.inspectContainerCmd(id).exec();
      int pid = Math.toIntExact(Fields.or(container.getState().getPidLong(), 0L));
      var name = Fields.text(container.getName()).replaceFirst("^/", "");
      return pid == 0 ? Optional.empty() : Optional.of(new RunningUser(id, name, pid, isWriter));
    } catch (NotFoundException removedMeanwhile) {
      return Optional.empty();
    }
  }

  @Override
  public Path freezer(RunningUser container) {
    var cannot = "cannot freeze container " + container.name();
    try {
      return CgroupPaths.freezer(
              container.id(),
              Files.readAllLines(Path.of("/proc/" + container.pid() + "/cgroup")),
              Files.readAllLines(Path.of("/proc/self/mountinfo")))
          .orElseThrow(() ->
              EngineException.refused(cannot + ": it has no cgroup with a freezer on this host"));
    } catch (IOException e) {
      throw EngineException.refused(cannot + ": it has ended, or its Engine runs on another host");
    }
  }

  @Override
  public void noteFreeze(RunningUser container, Instant start, Duration length) {
    try {
      health.note(container.id(), start, length);
      freezes.freezeUntil(container.id(), start.plus(length));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw EngineException.unreachable("interrupted");
    } catch (IOException e) {
      throw EngineException.refused(
          "cannot record the freeze of container " + container.name() + ": " + Failures.message(e));
    }
  }

  @Override
  public void unmark(String volume) {
    typed(() -> {
      volumes.unmark(volume);
      return volume;
    });
  }
}
