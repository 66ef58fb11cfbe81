package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.exception.ConflictException;
import com.github.dockerjava.api.exception.NotFoundException;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.Info;
import com.github.dockerjava.core.DockerClientConfig;
import com.github.dockerjava.transport.DockerHttpClient.Request;
import com.github.dockerjava.transport.DockerHttpClient.Response;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.EngineImages;
import skep.model.Fields;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.text.ImageName;
import skep.text.JsonText;

/// The images of a Docker Engine.
final class DockerImageStore implements EngineImages {
  /// An Engine is silent while it copies an image, which may have many gigabytes.
  private static final Duration COPY_TIMEOUT = Duration.ofMinutes(30);

  private final DockerClient client;
  private final EngineHttp http;
  private final LocalTags tags;
  private final ImageDisks disks;
  private final String clusterId;
  private volatile Optional<ImageSupply> supply = Optional.empty();
  private volatile List<Path> directories = List.of();
  private volatile boolean isSilent;

  DockerImageStore(DockerClient client, DockerClientConfig config, String clusterId) {
    this.client = client;
    this.http = new EngineHttp(config, Optional.of(COPY_TIMEOUT));
    this.clusterId = clusterId;
    this.tags = new LocalTags(clusterId);
    this.disks = new ImageDisks(Path.of("/"), "unix".equals(config.getDockerHost().getScheme()));
  }

  @Override
  public LocalTags localTags() {
    return tags;
  }

  @Override
  public void supplyWith(ImageSupply given) {
    supply = Optional.of(given);
  }

  /// Returns a name under which the Engine knows the image of a spec. For a pushed image this is
  /// any of its local tags, because the image gets a service's tag only when the service's first
  /// task runs on this node.
  String anyName(String reference) {
    return PushedImage.idIn(reference).stream()
        .flatMap(id -> {
          var patterns = List.of(tags.of("skep.local/*", id), tags.of("skep.local/*/*", id));
          return client.listImagesCmd().withFilter("reference", patterns).exec().stream()
              .flatMap(image -> names(image.getRepoTags()).stream())
              .filter(tag -> tags.idIn(tag).equals(Optional.of(id)));
        })
        .findFirst()
        .orElseGet(() -> tags.of(reference));
  }

  void setSilent(boolean silent) {
    isSilent = silent;
  }

  @Override
  public boolean isSilent() {
    return isSilent;
  }

  Optional<ImageSupply> supply() {
    return supply;
  }

  private <T> T call(Supplier<T> call) throws IOException {
    try {
      return DockerErrors.typed(client, call).get();
    } catch (EngineException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public boolean isContainerdStore() throws IOException {
    return isContainerdStore(call(() -> client.infoCmd().exec()));
  }

  private static boolean isContainerdStore(Info info) {
    return Fields.list(info.getDriverStatuses()).stream()
        .anyMatch(status -> status.contains("io.containerd.snapshotter.v1"));
  }

  @Override
  public List<EngineImage> list() throws IOException {
    return call(() -> client.listImagesCmd().exec()).stream()
        .map(image ->
            new EngineImage(
                image.getId(), names(image.getRepoTags()), names(image.getRepoDigests())))
        .toList();
  }

  @Override
  public Map<String, ImageUsage> usage() throws IOException {
    var containers = call(() -> client.listContainersCmd().withShowAll(true).exec());
    var usage = new TreeMap<String, ImageUsage>();
    for (var image : call(() -> client.listImagesCmd().exec())) {
      var users =
          containers.stream().filter(container -> image.getId().equals(container.getImageId()));
      usage.put(
          image.getId(),
          new ImageUsage(Fields.or(image.getSize(), 0L), users.map(Container::getId).toList()));
    }
    return usage;
  }

  @Override
  public List<Path> directories() throws IOException {
    if (directories.isEmpty() && disks.isLocal()) {
      var info = call(() -> client.infoCmd().exec());
      directories =
          disks.directories(Fields.text(info.getDockerRootDir()), isContainerdStore(info));
    }
    return directories;
  }

  private static List<String> names(String @Nullable [] given) {
    return given == null
        ? List.of()
        : List.of(given).stream().filter(name -> !name.startsWith("<none>")).toList();
  }

  private Optional<InspectImageResponse> inspect(String name) throws IOException {
    return call(() -> DockerErrors.ifFound(() -> client.inspectImageCmd(name).exec()));
  }

  @Override
  public Optional<EngineImage> find(String name) throws IOException {
    return inspect(name)
        .map(image ->
            new EngineImage(
                Fields.text(image.getId()),
                Fields.list(image.getRepoTags()),
                Fields.list(image.getRepoDigests())));
  }

  @Override
  public List<String> layers(String id) throws IOException {
    return inspect(id)
        .map(InspectImageResponse::getRootFS)
        .map(rootfs -> Fields.list(rootfs.getLayers()))
        .orElse(List.of());
  }

  @Override
  public Optional<ImageVariant> variant(String name) throws IOException {
    return call(() -> http.get("/images/" + name + "/json", ImageDetails.class))
        .variant(isContainerdStore());
  }

  @Override
  public void load(ArchiveSource archive) throws IOException {
    var response = http.upload("/images/load?quiet=1", archive, COPY_TIMEOUT);
    // The status is sent before the work begins, so failures are lines of the body.
    for (var line : response.lines().filter(text -> text.startsWith("{")).toList()) {
      var message = JsonText.read(line);
      var error = message.at("errorDetail.message").text();
      var text = message.get("stream").text();
      if (!error.isEmpty() || text.startsWith("Error unpacking")) {
        throw new IOException("docker load: " + (error + text).strip());
      }
    }
    sync();
  }

  @Override
  public void sync() throws IOException {
    var info = call(() -> client.infoCmd().exec());
    disks.sync(Fields.text(info.getDockerRootDir()), isContainerdStore(info));
  }

  /// The classic store builds `docker save` from the files that containers see, and checks them.
  /// The containerd store keeps these files apart from the layers, so a container is compared too.
  @Override
  public Optional<String> damage(String name) throws IOException {
    boolean isContainerd = isContainerdStore();
    var check = new ImageCheck();
    try (var response = get("/images/" + name + "/get")) {
      if (response.getStatusCode() != 200) {
        var message = EngineHttp.message(response.getBody());
        if (ImageCheck.isDamage(message)) {
          return Optional.of(message);
        }
        throw new IOException("docker save: " + message);
      }
      var damage = check.readArchive(response.getBody());
      if (damage.isPresent() || !isContainerd) {
        return damage;
      }
    }
    // It never starts. One name, so that a crash leaves at most one behind.
    var container = "skep-image-check-" + clusterId;
    removeContainer(container, true);
    var create =
        client
            .createContainerCmd(name)
            .withName(container)
            .withEntrypoint("/none")
            .withNetworkDisabled(true);
    var _ = call(create::exec);
    try (var response = get("/containers/" + container + "/export")) {
      if (response.getStatusCode() != 200) {
        throw new IOException("docker export: " + EngineHttp.message(response.getBody()));
      }
      return check.readContainer(response.getBody());
    } finally {
      removeContainer(container, true);
    }
  }

  @Override
  public void removeStoppedContainers(String imageId) throws IOException {
    var list =
        client
            .listContainersCmd()
            .withShowAll(true)
            .withLabelFilter(Map.of(Labels.SWARM_ID, clusterId));
    for (var container : call(list::exec)) {
      if (imageId.equals(container.getImageId())) {
        removeContainer(container.getId(), false);
      }
    }
  }

  /// Leaves one that runs.
  private void removeContainer(String id, boolean withVolumes) throws IOException {
    var _ = removed(() -> client.removeContainerCmd(id).withRemoveVolumes(withVolumes).exec());
  }

  private Response get(String path) throws IOException {
    return call(
        () -> http.execute(Request.builder().method(Request.Method.GET).path(path).build()));
  }

  @Override
  public void save(String name, OutputStream to) throws IOException {
    try (var response = get("/images/" + name + "/get")) {
      if (response.getStatusCode() != 200) {
        throw new IOException("docker save: " + EngineHttp.message(response.getBody()));
      }
      response.getBody().transferTo(to);
    }
  }

  @Override
  public void tag(String name, String newTag) throws IOException {
    var command =
        client.tagImageCmd(name, ImageName.repository(newTag), ImageName.tag(newTag).orElseThrow());
    var _ = call(() -> Optional.ofNullable(command.exec()));
  }

  @Override
  public boolean remove(String name) throws IOException {
    return removed(() -> client.removeImageCmd(name).exec());
  }

  /// False if the object is in use.
  private boolean removed(Runnable removal) throws IOException {
    return call(() -> {
      try {
        removal.run();
        return true;
      } catch (NotFoundException gone) {
        return true;
      } catch (ConflictException inUse) {
        return false;
      }
    });
  }
}
