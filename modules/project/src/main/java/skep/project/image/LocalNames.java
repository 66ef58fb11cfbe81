package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.text.ImageName;
import skep.text.Sha256;

/// The names that a run of builds uses in the local Engine. A build's name is also Docker
/// Compose's, so afterwards it does not mean an image that this machine cannot run.
final class LocalNames implements BuildEngine, AutoCloseable {
  /// No registry can have this host name.
  private static final String REPOSITORY = "skep.invalid/build:";

  private final DockerCli docker;
  private final String ownPlatform;
  private final List<String> aliases = new ArrayList<>();

  /// For each name that means a foreign image now: an alias of the image that it meant before.
  private final Map<String, Optional<String>> borrowed = new TreeMap<>();

  LocalNames(DockerCli docker) throws IOException {
    this.docker = docker;
    var version = docker.run("version", "--format", "{{.Server.Os}}/{{.Server.Arch}}");
    this.ownPlatform =
        version.isOk() && version.output().matches("\\w+/\\w+") ? version.output() : "";
  }

  @Override
  public String ownPlatform() {
    return ownPlatform;
  }

  @Override
  public String alias(String image) throws IOException {
    var alias = REPOSITORY + ProcessHandle.current().pid() + "-" + aliases.size();
    var result = docker.run("tag", image, alias);
    if (!result.isOk()) {
      throw new IOException("docker tag: " + result.output());
    }
    aliases.add(alias);
    return alias;
  }

  @Override
  public List<String> tags(SharedBuild build, String platform) throws IOException {
    for (var member : build.members()) {
      building(member.image(), platform);
    }
    return build.tags();
  }

  private void building(String image, String platform) throws IOException {
    if (isOwn(platform)) {
      borrowed.remove(image);
    } else if (!borrowed.containsKey(image)) {
      var before = docker.run("image", "inspect", "--format", "{{.Os}}/{{.Architecture}}", image);
      borrowed.put(
          image,
          before.isOk() && isOwn(before.output()) ? Optional.of(alias(image)) : Optional.empty());
    }
  }

  @Override
  public void close() throws IOException {
    for (var name : borrowed.entrySet()) {
      var image = name.getKey();
      // The legacy builder's cache is its images, so the latest build keeps a name.
      var repository = ImageName.repository(ImageName.complete(image));
      var _ =
          docker.run(
              "tag", image, REPOSITORY + Sha256.hex(repository.getBytes(UTF_8)).substring(0, 12));
      var _ =
          name.getValue().isPresent()
              ? docker.run("tag", name.getValue().get(), image)
              : docker.run("rmi", image);
    }
    for (var alias : aliases) {
      var _ = docker.run("rmi", alias);
    }
  }
}
