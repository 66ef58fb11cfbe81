package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import skep.client.PushedImages.ImageUse;
import skep.cluster.sim.VirtualSwarm;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.shell.ClientApi;
import skep.shell.Run;
import skep.shell.image.SampleImages;
import skep.text.JsonText;

/// A swarm and a directory for tests of what `up` plans. A script stands in for `docker`, and
/// builds the image that [#image] has described last.
final class PlanBench implements AutoCloseable {
  private static final String DOCKER =
      """
      #!/bin/sh
      case "$1 $2" in
        "image inspect") echo sha256:unknown ;;
        save*) cat "${0%/*}/built.tar" ;;
      esac
      """;

  final VirtualSwarm swarm;
  final Path root;
  final Map<String, String> environment = new TreeMap<>();

  /// The feature level that all nodes seem to have.
  int level = Feature.LEVEL;

  /// @param roles of the nodes after the first; commands run on the last one
  PlanBench(Path root, String... roles) throws IOException {
    this.root = root.toRealPath();
    this.swarm = new VirtualSwarm(roles);
    swarm.shareFiles(roles.length + 1);
    var tools = Files.createDirectories(this.root.resolve("tools"));
    assertThat(Files.writeString(tools.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    environment.putAll(Map.of("HOME", "/nowhere", "PATH", tools + ":/usr/bin:/bin"));
    image("first");
    enter("shop");
  }

  void image(String content) throws IOException {
    SampleImages.write(root.resolve("tools/built.tar"), content);
  }

  /// Makes this the working directory.
  void enter(String directory) throws IOException {
    environment.put("PWD", Files.createDirectories(root.resolve(directory)).toString());
  }

  ComposeDirectory here() {
    return new ComposeDirectory(Path.of(environment.getOrDefault("PWD", "")));
  }

  Run skep(String line, String... typed) {
    int seen = level;
    var api =
        new ClientApi(
            swarm.client(),
            _ -> {},
            read -> read.replaceAll("(?<=\"SkepLevel)(\\W+)" + Feature.LEVEL, "$1" + seen));
    return swarm.skep(environment, api, line, typed);
  }

  /// What commands and services can tell of the swarm, apart from images without a name.
  String visibleState() {
    var state = new StringBuilder();
    for (var kind : List.of("services", "networks", "secrets", "configs")) {
      for (var object : JsonText.read(swarm.client().get("/" + kind).body()).items()) {
        state.append(object.get("ID").text()).append(object.get("Name").text());
        state
            .append(JsonText.write(object.get("Spec").isPresent() ? object.get("Spec") : object))
            .append('\n');
      }
    }
    for (var volume : JsonText.read(swarm.client().get("/skep/volumes").body()).items()) {
      state
          .append(volume.get("Name").text())
          .append(JsonText.write(volume.get("Labels")))
          .append('\n');
    }
    for (var use : ModelJson.readList(ImageUse.class, swarm.client().get("/skep/images").body())) {
      use.image().tags().forEach(tag -> state.append(tag).append(use.image().id()).append('\n'));
    }
    return state
        + swarm.client().get("/skep/stack-origins").body()
        + swarm.client().get("/skep/stacks/shop/variables").body();
  }

  @Override
  public void close() throws IOException {
    swarm.close();
  }
}
