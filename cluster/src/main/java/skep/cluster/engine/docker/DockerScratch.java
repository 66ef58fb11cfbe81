package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.AccessMode;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.Driver;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.HealthCheck;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.LogConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.SELContext;
import com.github.dockerjava.api.model.Volume;
import com.github.dockerjava.api.model.VolumeOptions;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.ScratchContainers;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.model.Fields;
import skep.model.Task;
import skep.spec.template.TaskTemplate;

/// Scratch containers on a Docker Engine. A scratch container gets only the settings of its task
/// that this class explicitly copies.
///
/// @param prepare writes the task's secrets and configs, and then calls the starter
record DockerScratch(DockerStreams streams, BiConsumer<ScratchSpec, Starter> prepare)
    implements ScratchContainers {
  private static final System.Logger LOG = System.getLogger(DockerScratch.class.getName());
  private static final int OUTPUT_LINES = 5;

  /// Names of the containers that are in use; several nodes in one process may share an Engine.
  private static final Set<String> OPEN = ConcurrentHashMap.newKeySet();

  @FunctionalInterface
  interface Starter {
    /// @param task the task, with its secrets and configs added to its mounts
    /// @param image the name of the task's image on this Engine
    /// @return the container's id
    String start(Task task, String image, TaskTemplate templates);
  }

  private DockerClient client() {
    return streams.client();
  }

  private <T> T typed(Supplier<T> call) {
    return DockerErrors.typed(client(), call).get();
  }

  @Override
  public ScratchContainer start(ScratchSpec spec) {
    var container = new Started(this, "skep-scratch-" + UUID.randomUUID());
    OPEN.add(container.name());
    try {
      return typed(() -> {
        prepare.accept(
            spec,
            (task, image, templates) -> {
              var command = client().createContainerCmd(image).withName(container.name());
              var id = filled(command, spec, task, templates).exec().getId();
              client().startContainerCmd(id).exec();
              return id;
            });
        return container;
      });
    } catch (RuntimeException e) {
      container.close();
      throw e;
    }
  }

  private CreateContainerCmd filled(
      CreateContainerCmd command, ScratchSpec spec, Task task, TaskTemplate templates) {
    var model = task.spec().containerSpec();
    var entrypoint = spec.command().isEmpty() ? model.command() : spec.command();
    if (!entrypoint.isEmpty()) {
      command.withEntrypoint(entrypoint);
    }
    if (spec.command().isEmpty() && !model.args().isEmpty()) {
      command.withCmd(model.args());
    }
    if (!model.stopSignal().isEmpty()) {
      command.withStopSignal(model.stopSignal());
    }
    // nginx-proxy would route by this variable.
    var environment = model.env().stream().filter(each -> !each.startsWith("VIRTUAL_HOST"));
    return command
        .withLabels(Map.of(Labels.SCRATCH_OF, streams.clusterId()))
        .withEnv(environment.map(templates).toList())
        .withUser(model.user())
        .withWorkingDir(model.dir())
        .withHealthcheck(new HealthCheck().withTest(List.of("NONE")))
        .withHostConfig(hostConfig(spec, task));
  }

  private static HostConfig hostConfig(ScratchSpec spec, Task task) {
    var model = task.spec().containerSpec();
    var binds = new ArrayList<Bind>();
    var volumes = new ArrayList<Mount>();
    for (var mount : spec.mounts()) {
      var source = mount.source();
      if (source.isPresent() && !mount.isNew()) {
        var target = new Volume(mount.target());
        binds.add(new Bind(source.get(), target, AccessMode.rw, SELContext.shared));
      } else {
        // Use a volume, because the Engine copies the image's files and their owner only into a
        // volume, and not into a bind mount.
        var options = source.map(path -> Map.of("type", "none", "o", "bind", "device", path));
        var driver = new Driver().withName("local").withOptions(options.orElse(Map.of()));
        volumes.add(
            new Mount()
                .withType(MountType.VOLUME)
                .withTarget(mount.target())
                .withVolumeOptions(new VolumeOptions().withDriverConfig(driver)));
      }
    }
    for (var file : model.mounts()) {
      binds.add(
          new Bind(file.source(), new Volume(file.target()), AccessMode.ro, SELContext.shared));
    }
    var limits = task.spec().resources().limits();
    var shm = model.options().get("ShmSize");
    return new HostConfig()
        .withNetworkMode("none")
        .withBinds(binds)
        .withMounts(volumes)
        .withLogConfig(
            new LogConfig(
                LogConfig.LoggingType.JSON_FILE, Map.of("max-size", "1m", "max-file", "2")))
        .withGroupAdd(model.groups())
        .withInit(spec.command().isEmpty() && model.init().orElse(false))
        .withMemory(limits.memoryBytes())
        .withNanoCPUs(limits.nanoCpus())
        .withShmSize(shm.isPresent() ? shm.number() : 0);
  }

  private List<Container> list() {
    var labels = Map.of(Labels.SCRATCH_OF, streams.clusterId());
    return client().listContainersCmd().withShowAll(true).withLabelFilter(labels).exec();
  }

  /// Stops the container in the background. The Engine responds only after the container has
  /// exited, and continues the stop if the request times out.
  private void stop(String name) {
    int seconds = Math.toIntExact(Duration.ofDays(1).toSeconds());
    var _ =
        streams.threads().submit(() -> client().stopContainerCmd(name).withTimeout(seconds).exec());
  }

  private Optional<ScratchExit> exit(String name) {
    var state = client().inspectContainerCmd(name).exec().getState();
    if (Fields.or(state.getRunning(), false)) {
      return Optional.empty();
    }
    @SuppressWarnings("JdkObsolete") // frames arrive on another thread
    var output = new StringBuffer();
    try (var frames =
        new ResponseStream<Frame>(frame -> output.append(new String(frame.getPayload(), UTF_8)))) {
      client()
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
        typed(() ->
            DockerErrors.ifFound(() -> {
              client().removeContainerCmd(name).withForce(true).withRemoveVolumes(true).exec();
              return name;
            }));
  }

  @Override
  public void removeLeftovers() {
    for (var container : typed(this::list)) {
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
    public ExecProcess exec(ExecRequest request) {
      return engine.typed(() -> engine.streams().made(name, request));
    }

    @Override
    public void stop() {
      engine.stop(name);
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
