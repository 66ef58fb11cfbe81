package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.base.Subprocess;
import skep.text.JsonText;
import skep.text.Value;

/// Docker's own program, which deploys a stack to a server that records what it is asked for and
/// has nothing yet. What was asked for is one document, with the objects by name.
final class DockerStackClient {
  /// From this major version on, the client reads files as the newest one does.
  private static final int OLDEST = 27;

  private static final Pattern VERSION =
      Pattern.compile("Docker version (\\d+)\\..*", Pattern.DOTALL);

  /// What came of one file.
  ///
  /// @param document what was asked for, also when the client gave up at some point
  /// @param output what the client printed
  record Deployed(Value document, int exitCode, String output) {}

  private final Path directory;
  private final Map<String, Map<String, Value>> created = new TreeMap<>();

  private DockerStackClient(Path directory) {
    this.directory = directory;
  }

  /// Whether a program is installed that is new enough to be compared with.
  static boolean isInstalled() {
    var version = VERSION.matcher(Subprocess.of("docker", "--version").noTimeout().run().stdout());
    return version.matches() && Integer.parseInt(version.group(1)) >= OLDEST;
  }

  /// Deploys `files`, which are relative to `directory`, as the stack `demo`.
  static Deployed deploy(Path directory, List<String> files, Map<String, String> environment)
      throws IOException, InterruptedException {
    return new DockerStackClient(directory).run(files, environment);
  }

  private Deployed run(List<String> files, Map<String, String> environment)
      throws IOException, InterruptedException {
    for (var kind : List.of("configs", "networks", "secrets", "services")) {
      created.put(kind, new TreeMap<>());
    }
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::answer);
    server.start();
    try {
      var command =
          new ArrayList<>(
              List.of("docker", "-H", "tcp://127.0.0.1:" + server.getAddress().getPort()));
      command.addAll(List.of("stack", "deploy", "--resolve-image", "never"));
      for (var file : files) {
        command.addAll(List.of("-c", file));
      }
      command.add("demo");
      var result =
          Subprocess.of(command)
              .in(directory)
              .mergeStderr()
              .onlyEnvironment(environment)
              .environment(
                  Map.of("PATH", System.getenv("PATH"), "DOCKER_CONFIG", directory + "/.docker"))
              .noTimeout()
              .run()
              .requireExit();
      return new Deployed(document(), result.code(), result.stdout());
    } finally {
      server.stop(0);
    }
  }

  private synchronized Value document() {
    var document = new LinkedHashMap<String, Value>();
    created.forEach((kind, objects) -> document.put(kind, new Value.Fields(objects)));
    return new Value.Fields(document);
  }

  private synchronized void answer(HttpExchange exchange) throws IOException {
    var path = exchange.getRequestURI().getPath().replaceFirst("^/v[\\d.]+", "");
    var parts = path.substring(1).split("/", 2);
    var kind = parts[0];
    var name = parts.length > 1 ? parts[1] : "";
    var body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
    exchange.getResponseHeaders().add("Api-Version", "1.50");
    exchange.getResponseHeaders().add("Ostype", "linux");
    if (name.equals("create")) {
      var spec = JsonText.read(body);
      record(kind, spec);
      reply(exchange, 201, "{\"ID\":\"1\",\"Id\":\"1\"}");
    } else if (kind.equals("info")) {
      reply(exchange, 200, "{\"Swarm\":{\"ControlAvailable\":true,\"LocalNodeState\":\"active\"}}");
    } else if (kind.equals("networks") && !name.isEmpty()) {
      reply(exchange, 200, "{\"Name\":\"%s\",\"Scope\":\"swarm\"}".formatted(name));
    } else if (!name.isEmpty()) {
      reply(exchange, 404, "{\"message\":\"not found\"}");
    } else if (kind.equals("secrets") || kind.equals("configs")) {
      reply(exchange, 200, JsonText.write(new Value.Items(named(exchange))));
    } else {
      reply(exchange, 200, kind.equals("_ping") ? "OK" : "[]");
    }
  }

  private synchronized void record(String kind, Value spec) {
    created.computeIfAbsent(kind, _ -> new TreeMap<>()).put(spec.get("Name").text(), spec);
  }

  /// An object for each name that the request asks for.
  private static List<Value> named(HttpExchange exchange) {
    var query = Optional.ofNullable(exchange.getRequestURI().getRawQuery()).orElse("");
    var filters = URLDecoder.decode(query.replaceFirst("^filters=", ""), UTF_8);
    var names = filters.isEmpty() ? Value.noFields() : JsonText.read(filters).get("name");
    return new TreeSet<>(names.fields().keySet())
        .stream()
            .map(name ->
                Value.noFields()
                    .with("ID", Value.of("id of " + name))
                    .with("Spec.Name", Value.of(name)))
            .toList();
  }

  private static void reply(HttpExchange exchange, int status, String json) throws IOException {
    var bytes = json.getBytes(UTF_8);
    exchange.getResponseHeaders().add("Content-Type", "application/json");
    boolean isHead = exchange.getRequestMethod().equals("HEAD");
    exchange.sendResponseHeaders(status, isHead ? -1 : bytes.length);
    if (!isHead) {
      exchange.getResponseBody().write(bytes);
    }
    exchange.close();
  }
}
