package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import skep.base.Directories;
import skep.client.ApiClient;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Api;
import skep.model.ModelJson;
import skep.protocol.PushedImages.ImageUse;
import skep.shell.ClientApi;
import skep.shell.Run;
import skep.shell.image.SampleImages;
import skep.shell.user.SampleKeys;
import skep.text.JsonText;

/// A swarm and a directory for tests of what `up` plans. A script stands in for `docker`, and
/// builds the image that [#image] has described last. Meanwhile it runs `tools/while-building`.
final class PlanBench implements AutoCloseable {
  private static final String DOCKER =
      """
      #!/bin/sh
      case "$1 $2" in
        "image inspect") cat "${0%/*}/inspected" 2>/dev/null || echo sha256:unknown ;;
        save*)
          if [ -f "${0%/*}/while-building" ]; then . "${0%/*}/while-building"; fi
          cat "${0%/*}/built.tar" ;;
      esac
      """;

  final VirtualSwarm swarm;
  final Path root;
  final Map<String, String> environment = new TreeMap<>();

  /// What the node's Engine seems to have: a response for each beginning of a path. In a response,
  /// `$NODE` is the ID of the node.
  final Map<String, String> engine = new TreeMap<>();

  /// Whether commands seem to reach their node over SSH.
  boolean isRemote;

  private ApiClient client;

  /// @param roles of the nodes after the first; commands run on the last one
  PlanBench(Path root, String... roles) throws IOException {
    this.root = root.toRealPath();
    this.swarm = new VirtualSwarm(roles);
    this.client = swarm.client();
    swarm.shareFiles(roles.length + 1);
    var tools = Files.createDirectories(this.root.resolve("tools"));
    assertThat(Files.writeString(tools.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    environment.putAll(Map.of("HOME", "/nowhere", "PATH", tools + ":/usr/bin:/bin"));
    Files.writeString(tools.resolve("key.pub"), SampleKeys.line(1));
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

  /// Commands run on this node from now on, as its administrator.
  void useNode(int node) {
    client = swarm.client(node);
  }

  /// Commands come from the user who has `tools/key.pub` from now on.
  void useKey() {
    client = swarm.userClient(1, 1);
  }

  /// A file of zeros that takes no space.
  void sparseFile(String name, long bytes) throws IOException {
    try (var file =
        new RandomAccessFile(here().write(name, "").path().resolve(name).toFile(), "rw")) {
      file.setLength(bytes);
    }
  }

  /// Empty files, as links to a few, which is the quickest way to make them.
  void manyFiles(String name, int count) throws IOException {
    var directory = Files.createDirectories(here().path().resolve(name));
    for (int i = 0; i < count; i++) {
      var file = directory.resolve("f" + i);
      var _ =
          i % 1000 == 0
              ? Files.createFile(file)
              : Files.createLink(file, directory.resolve("f" + (i - i % 1000)));
    }
  }

  /// Changes a file as the service's container would.
  void writeAs(String service, Path file) throws IOException {
    var path = swarm.container(service).file(file.toString());
    // The volume of a single file has it under its name.
    Files.writeString(
        Files.isDirectory(path) ? path.resolve(file.getFileName()) : path, "by the service\n");
  }

  /// Deletes the manager's copy of a read-only directory. The running container keeps its files.
  void loseTree(String service, String target) throws IOException {
    var unpacked = swarm.container(service).file(target);
    for (var directory : Directories.list(unpacked.resolve("../..").normalize())) {
      var manifest = directory.resolve(unpacked.getFileName());
      if (Files.isRegularFile(manifest)) {
        Files.delete(manifest);
      }
    }
  }

  ComposeDirectory here() {
    return new ComposeDirectory(Path.of(environment.getOrDefault("PWD", "")));
  }

  Run skep(String line, String... typed) {
    var api = new ClientApi(client);
    return swarm.skep(environment, asSeen(api), line, typed);
  }

  private Api asSeen(Api api) {
    return (Api)
        Proxy.newProxyInstance(
            Api.class.getClassLoader(),
            new Class<?>[] {Api.class},
            (_, method, arguments) -> {
              if (isRemote && method.getName().equals("isLocal")) {
                return false;
              }
              for (var known : engine.entrySet()) {
                if (arguments != null && String.valueOf(arguments[0]).startsWith(known.getKey())) {
                  return known.getValue().replace("$NODE", nodeId());
                }
              }
              try {
                return method.invoke(api, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private String nodeId() {
    return JsonText.read(client.get("/info").body()).get("ID").text();
  }

  /// The text with the directory that `$ROOT` stands for, also in the names of volumes.
  String expanded(String text) {
    return text.replace("--$ROOT", rootInNames()).replace("$ROOT", root.toString());
  }

  /// A line of output without what differs between runs and machines.
  String normalized(String line) {
    return line.replace(root.toString(), "$ROOT")
        .replace(rootInNames(), "--$ROOT")
        .replaceAll("(?<=\\S) {2,}", "  ")
        .replaceAll("^ {12,}", "  ")
        .replaceAll(", by \\S+@node1", ", by USER")
        .replaceAll("-run-\\p{XDigit}{4}", "-run-ID")
        .replaceAll("listens on port \\d+", "listens on port PORT")
        .replaceAll("(snapshot|of swarm) \\w{8}\\b", "$1 ID")
        .replaceAll("\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d \\(.*? ago\\)", "TIME")
        // A plan shortens long values, and the length of the root differs.
        .replaceAll("(volume /\\S+: .*?source|runs in place from) .*", "$1 …")
        .replaceAll("\\S+(?=:\\$ROOT\\S* \\(outside git)", "MACHINE")
        .stripTrailing();
  }

  private String rootInNames() {
    return root.toString().replace("/", "--");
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
    // Nodes take and release addresses in networks while tasks start and end.
    return state.toString().replaceAll(",\"AuxiliaryAddresses\":\\{.*?}", "")
        + swarm.client().get("/skep/stack-origins").body()
        + swarm.client().get("/skep/stacks/shop/variables").body();
  }

  @Override
  public void close() throws IOException {
    swarm.close();
  }
}
