package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.AccessMode;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.LogConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.SELContext;
import com.github.dockerjava.api.model.Volume;
import io.avaje.jsonb.Json;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.ScratchContainers;
import skep.model.Fields;

/// Scratch containers on a Docker Engine. Their settings are an allow-list of the model's.
record DockerScratch(DockerClient client, EngineHttp http, String clusterId)
    implements ScratchContainers {
  private static final System.Logger LOG = System.getLogger(DockerScratch.class.getName());
  private static final int OUTPUT_LINES = 5;

  /// Names of the containers that are in use; several nodes in one process may share an Engine.
  private static final Set<String> OPEN = ConcurrentHashMap.newKeySet();

  private <T> T typed(Supplier<T> call) {
    return DockerErrors.typed(client, call).get();
  }

  @Override
  public ScratchContainer start(ScratchSpec spec) {
    var container = new Started(this, "skep-scratch-" + UUID.randomUUID());
    OPEN.add(container.name());
    try {
      return typed(
          () -> {
            create(container.name(), spec, model(spec));
            client.startContainerCmd(container.name()).exec();
            return container;
          });
    } catch (RuntimeException e) {
      container.close();
      throw e;
    }
  }

  private InspectContainerResponse model(ScratchSpec spec) {
    var found =
        list(Map.of(Labels.SWARM_ID, clusterId, Labels.SERVICE_ID, spec.serviceId())).stream()
            .max(
                Comparator.comparing(
                        (Container each) ->
                            spec.taskId().equals(each.getLabels().get(Labels.TASK_ID)))
                    .thenComparing(Container::getCreated))
            .orElseThrow(
                () -> EngineException.notFound("the service has no container on this node"));
    return client.inspectContainerCmd(found.getId()).exec();
  }

  private List<Container> list(Map<String, String> labels) {
    return client.listContainersCmd().withShowAll(true).withLabelFilter(labels).exec();
  }

  private void create(String name, ScratchSpec spec, InspectContainerResponse model) {
    var config = model.getConfig();
    // nginx-proxy would route by this variable.
    var environment =
        Stream.of(Fields.or(config.getEnv(), new String[0]))
            .filter(each -> !each.startsWith("VIRTUAL_HOST"))
            .toList();
    client
        .createContainerCmd(model.getImageId())
        .withName(name)
        .withLabels(Map.of(Labels.SCRATCH_OF, clusterId))
        .withEntrypoint(spec.command())
        .withEnv(environment)
        .withUser(Fields.text(config.getUser()))
        .withWorkingDir(Fields.text(config.getWorkingDir()))
        .withHealthcheck(new HealthCheck().withTest(List.of("NONE")))
        .withHostConfig(hostConfig(spec, model))
        .exec();
  }

  private HostConfig hostConfig(ScratchSpec spec, InspectContainerResponse model) {
    var binds = new ArrayList<Bind>();
    var empty = new ArrayList<Mount>();
    for (var mount : spec.mounts()) {
      mount
          .source()
          .ifPresentOrElse(
              source ->
                  binds.add(
                      new Bind(
                          source, new Volume(mount.target()), AccessMode.rw, SELContext.shared)),
              () -> empty.add(new Mount().withType(MountType.VOLUME).withTarget(mount.target())));
    }
    for (var mount : Fields.list(model.getMounts())) {
      var target = Objects.requireNonNull(mount.getDestination());
      if (spec.keptTargets().contains(target.getPath())
          && Fields.text(mount.getName()).isEmpty()
          && !Fields.or(mount.getRW(), true)) {
        binds.add(new Bind(Fields.text(mount.getSource()), target, AccessMode.ro));
      }
    }
    var limits = http.get("/containers/" + model.getId() + "/json", InspectedLimits.class).limits();
    return new HostConfig()
        .withNetworkMode("none")
        .withBinds(binds)
        .withMounts(empty)
        .withLogConfig(
            new LogConfig(
                LogConfig.LoggingType.JSON_FILE, Map.of("max-size", "1m", "max-file", "2")))
        .withGroupAdd(limits.groups())
        .withMemory(limits.memoryBytes())
        .withNanoCPUs(limits.nanoCpus())
        .withShmSize(limits.shmBytes());
  }

  /// {@link EngineConfig} has docker-java skip a container's `HostConfig`.
  @Json
  record InspectedLimits(@Json.Property("HostConfig") ContainerLimits limits) {}

  @Json
  record ContainerLimits(
      @Json.Property("GroupAdd") List<String> groups,
      @Json.Property("Memory") long memoryBytes,
      @Json.Property("NanoCpus") long nanoCpus,
      @Json.Property("ShmSize") long shmBytes) {
    ContainerLimits {
      groups = Fields.list(groups);
    }
  }

  private Optional<ScratchExit> exit(String name) {
    var state = client.inspectContainerCmd(name).exec().getState();
    if (Fields.or(state.getRunning(), false)) {
      return Optional.empty();
    }
    @SuppressWarnings("JdkObsolete") // frames arrive on another thread
    var output = new StringBuffer();
    try (var frames =
        new ResponseStream<Frame>(frame -> output.append(new String(frame.getPayload(), UTF_8)))) {
      client
          .logContainerCmd(name)
          .withStdOut(true)
          .withStdErr(true)
          .withTail(OUTPUT_LINES)
          .exec(frames)
          .awaitEnd();
    } catch (IOException e) {
      output.append("(its output cannot be read)");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return Optional.of(
        new ScratchExit(
            Math.toIntExact(Fields.or(state.getExitCodeLong(), -1L)), output.toString()));
  }

  private void remove(String name) {
    var _ =
        typed(
            () ->
                DockerErrors.ifFound(
                    () -> {
                      client
                          .removeContainerCmd(name)
                          .withForce(true)
                          .withRemoveVolumes(true)
                          .exec();
                      return name;
                    }));
  }

  @Override
  public void removeLeftovers() {
    for (var container : typed(() -> list(Map.of(Labels.SCRATCH_OF, clusterId)))) {
      if (Stream.of(container.getNames()).noneMatch(name -> OPEN.contains(name.substring(1)))) {
        remove(container.getId());
      }
    }
  }

  private record Started(DockerScratch engine, String name) implements ScratchContainer {
    @Override
    public Optional<ScratchExit> exit() {
      return engine.typed(() -> engine.exit(name));
    }

    @Override
    public void close() {
      boolean isInterrupted = Thread.interrupted();
      try {
        engine.remove(name);
      } catch (EngineException e) {
        LOG.log(
            Level.WARNING,
            () -> "cannot remove container %s yet: %s".formatted(name, e.getMessage()));
      } finally {
        OPEN.remove(name);
        if (isInterrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }
}
