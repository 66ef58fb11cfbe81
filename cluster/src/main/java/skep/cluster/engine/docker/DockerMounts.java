package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Volume;
import io.avaje.jsonb.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import skep.client.ApiPath;
import skep.cluster.engine.EngineMounts;
import skep.core.volumes.InPlaceVolumes;
import skep.core.volumes.SubpathBinds;
import skep.core.volumes.TypedMount;
import skep.core.volumes.TypedMount.ProjectVolumeMount;
import skep.model.ContainerSpec.Mount;
import skep.model.Fields;
import skep.model.NodeDescription;
import skep.model.Task;
import skep.protocol.MountSources.HostPath;
import skep.spec.DataMounts;
import skep.spec.ProjectMount;
import skep.spec.ProjectVolume;
import skep.spec.SelinuxRelabel;
import skep.text.Value;

/// The mounts of project files on a Docker Engine.
///
/// @param node as last seen
/// @param localName the Engine's name for the image of a spec
record DockerMounts(
    DockerClient client,
    EngineHttp http,
    String clusterId,
    Path memoryDirectory,
    IntSupplier userIdOffset,
    Supplier<NodeDescription> node,
    UnaryOperator<String> localName)
    implements EngineMounts {
  /// Where a container holds a volume of which it mounts the only file.
  private static final String HELD = "/dev/.skep/";

  private static final int ACCOUNTS_BYTES_MAX = 1 << 20;

  private <T> T typed(Supplier<T> call) {
    return DockerErrors.typed(client, call).get();
  }

  @Override
  public Optional<Path> directory(String volume) {
    return typed(() ->
        http.get("/volumes", DockerVolume.Listing.class).volumes().stream()
            .filter(each -> each.name().equals(volume))
            .findAny()
            .map(each -> Path.of(each.mountpoint())));
  }

  @Override
  public Path createVolume(Task task, Mount mount) {
    return directory(mount.source()).orElseGet(() -> typed(() -> create(task, mount)));
  }

  private Path create(Task task, Mount mount) {
    ProjectMount.of(mount)
        .filter(ProjectMount::isHostDirectory)
        .filter(host -> mayCreate(mount, host.path()))
        .ifPresent(host -> createHostDirectory(task, host.path()));
    var spec = DataMounts.spec(mount);
    var labels = new TreeMap<>(spec.labels());
    labels.keySet().removeIf(ProjectMount::isOfMountOnly);
    labels.put(Labels.CREATED_BY, task.id());
    return Path.of(
        client
            .createVolumeCmd()
            .withName(mount.source())
            .withLabels(labels)
            .withDriverOpts(spec.options())
            .exec()
            .getMountpoint());
  }

  private static boolean mayCreate(Mount mount, String path) {
    return !ProjectMount.requiredPath(mount).equals(Optional.of(path));
  }

  /// The daemon's unit cannot write in `/home` or `/etc`. The Engine creates the source of a bind
  /// mount when it sets up a container's files, which it does for a copy too.
  private void createHostDirectory(Task task, String path) {
    var target = "/skep-directory";
    var id =
        client
            .createContainerCmd(localName.apply(task.spec().containerSpec().image()))
            .withEntrypoint("never-started")
            .withNetworkDisabled(true)
            .withHostConfig(new HostConfig().withBinds(new Bind(path, new Volume(target))))
            .exec()
            .getId();
    try {
      client.copyArchiveFromContainerCmd(id, target + "/.skep-absent").exec().close();
    } catch (NotFoundException expected) {
      // The mounts were set up before the file was looked for.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      client.removeContainerCmd(id).withForce(true).withRemoveVolumes(true).exec();
    }
  }

  @Override
  public boolean bindsSubpaths() {
    return SubpathBinds.areUsedBy(node.get().engine().engineVersion());
  }

  @Override
  public int firstUserId() {
    return userIdOffset.getAsInt();
  }

  @Override
  public Set<String> bindSources() {
    return typed(() ->
        client
            .listContainersCmd()
            .withShowAll(true)
            .withLabelFilter(Map.of(Labels.SWARM_ID, clusterId))
            .exec()
            .stream()
            .flatMap(container -> Fields.list(container.getMounts()).stream())
            .map(mount -> Fields.text(mount.getSource()))
            .collect(Collectors.toUnmodifiableSet()));
  }

  @Override
  public HostPath inspect(String hostPath) {
    return typed(() -> new HostPaths(client).inspect(hostPath));
  }

  @Override
  public void requirePath(String hostPath) {
    if (typed(() -> new HostPaths(client).isMissing(hostPath))) {
      throw EngineMounts.missing(hostPath, node.get().hostname());
    }
  }

  @Override
  public Optional<List<String>> declaredVolumes(String image) {
    return config(image).map(config -> config.volumes().keySet().stream().sorted().toList());
  }

  @Override
  public List<Integer> exposedPorts(String image) {
    return config(image).stream()
        .flatMap(config -> config.ports().keySet().stream())
        .filter(port -> port.matches("\\d{1,5}(?:/tcp)?"))
        .map(port -> Integer.valueOf(port.replace("/tcp", "")))
        .sorted()
        .toList();
  }

  @Override
  public Optional<String> imageUser(String image) {
    return config(image).map(ImageConfig::user);
  }

  @Override
  public String accounts(String image) {
    return typed(() -> {
      var id =
          client
              .createContainerCmd(localName.apply(image))
              .withEntrypoint("never-started")
              .withNetworkDisabled(true)
              .exec()
              .getId();
      try (var tar =
          new TarArchiveInputStream(client.copyArchiveFromContainerCmd(id, "/etc/passwd").exec())) {
        return tar.getNextEntry() == null
            ? ""
            : new String(tar.readNBytes(ACCOUNTS_BYTES_MAX), StandardCharsets.UTF_8);
      } catch (NotFoundException absent) {
        return "";
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } finally {
        client.removeContainerCmd(id).withForce(true).withRemoveVolumes(true).exec();
      }
    });
  }

  private Optional<ImageConfig> config(String image) {
    return typed(() -> {
      try {
        var path =
            ApiPath.of(("images/" + localName.apply(image) + "/json").split("/", -1)).toString();
        return Optional.of(http.get(path, InspectedImage.class).config());
      } catch (NotFoundException absent) {
        return Optional.empty();
      }
    });
  }

  /// {@link EngineConfig} has docker-java skip an image's configuration.
  @Json
  record InspectedImage(@Json.Property("Config") ImageConfig config) {
    InspectedImage {
      config = Fields.or(config, new ImageConfig(Map.of(), "", Map.of()));
    }
  }

  @Json
  record ImageConfig(
      @Json.Property("Volumes") Map<String, Object> volumes,
      @Json.Property("User") String user,
      @Json.Property("ExposedPorts") Map<String, Object> ports) {
    ImageConfig {
      ports = Fields.or(ports, Map.of());
      volumes = Fields.or(volumes, Map.of());
      user = Fields.text(user);
    }
  }

  /// The task with its project mounts in a form that this Engine understands.
  Task translated(Task task) {
    var container = task.spec().containerSpec();
    if (container.mounts().stream().noneMatch(ProjectMount::isOne)) {
      return task;
    }
    var mounts = new ArrayList<Mount>();
    var labels = new TreeMap<>(container.labels());
    for (var typed : TypedMount.of(container)) {
      if (!(typed instanceof ProjectVolumeMount(var mount, var project))) {
        mounts.add(typed.mount());
        continue;
      }
      var subpath = project.subpath();
      if (project.isHostDirectory()
          && (!subpath.isEmpty() || InPlaceVolumes.isOne(mount.source()))) {
        var path = subpath.isEmpty() ? project.path() : project.path() + "/" + subpath;
        var creates = Value.noFields().with("CreateMountpoint", mayCreate(mount, path));
        mounts.add(bind(mount, path, creates));
      } else if (subpath.isEmpty() || !bindsSubpaths()) {
        mounts.add(volume(mount, mount.target(), mount.readOnly(), subpath));
      } else {
        mounts.add(bind(mount, createVolume(task, mount) + "/" + subpath, Value.nothing()));
        labels.putIfAbsent(SelinuxRelabel.label(mount.target()), "z");
        // Otherwise `docker volume prune` takes the volume for unused.
        var held = volume(mount, HELD + mount.source(), true, "");
        if (ProjectVolume.isOfFile(mount.source()) && !mounts.contains(held)) {
          mounts.add(held);
        }
      }
    }
    return task.withSpec(
        task.spec().withContainerSpec(container.withMounts(mounts).withLabels(labels)));
  }

  /// Like a bind mount, it hides the image's files instead of copying them.
  private static Mount volume(Mount mount, String target, boolean isReadOnly, String subpath) {
    var labels = new TreeMap<>(mount.volumeOptions().get("Labels").fields());
    labels.keySet().removeIf(ProjectMount::isOfMountOnly);
    var options =
        mount
            .volumeOptions()
            .with("Labels", new Value.Fields(labels))
            .with("NoCopy", true)
            .withFilled("Subpath", Value.of(subpath));
    var none = Value.nothing();
    return new Mount("volume", mount.source(), target, isReadOnly, options, none, none, none);
  }

  private static Mount bind(Mount mount, String source, Value options) {
    var none = Value.nothing();
    return new Mount("bind", source, mount.target(), mount.readOnly(), none, options, none, none);
  }
}
