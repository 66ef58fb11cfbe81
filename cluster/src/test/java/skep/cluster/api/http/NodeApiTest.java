package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.cluster.api.SampleSwarm;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.ServiceSpec;

/// One socket for the swarm and for the node's Docker Engine.
@Timeout(Await.LIMIT_SECONDS)
class NodeApiTest {
  private static final String BRIDGES =
      """
      [{"Name":"bridge","Id":"b1","Driver":"bridge","Scope":"local","Labels":{}},\
      {"Name":"app","Id":"b2","Driver":"bridge","Scope":"local",\
      "Labels":{"skep.network.id":"net1","skep.swarm.id":"c1"}}]\
      """;

  private @TempDir Path directory;
  private FakeDockerEngine engine;
  private ApiOnSocket api;
  private Path socket;

  @BeforeEach
  void serve() throws IOException {
    engine = new FakeDockerEngine(directory);
    api = new ApiOnSocket(directory, engine.dialer());
    socket = api.socket;
  }

  @AfterEach
  void stop() throws IOException {
    api.close();
    engine.close();
  }

  private SocketChannel dial() throws IOException {
    return SocketChannel.open(UnixDomainSocketAddress.of(socket));
  }

  private static void send(SocketChannel to, String text) throws IOException {
    var bytes = ByteBuffer.wrap(text.getBytes(ISO_8859_1));
    while (bytes.hasRemaining()) {
      to.write(bytes);
    }
  }

  /// The whole response to a request without a body.
  private String ask(String call) throws IOException {
    return ask(call, "");
  }

  private String ask(String call, String body) throws IOException {
    try (var connection = dial()) {
      send(
          connection,
          "%s HTTP/1.1\r\nHost: docker\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
              .formatted(call, body.length(), body));
      return rest(connection);
    }
  }

  private static String rest(SocketChannel connection) throws IOException {
    return new String(Channels.newInputStream(connection).readAllBytes(), ISO_8859_1);
  }

  @Test
  void what_skep_does_not_know_is_the_engines() throws IOException {
    engine.on("GET /v1.41/containers/json", 200, "[\"of the engine\"]");

    assertThat(ask("GET /v1.41/containers/json?all=1&filters=%7B%22a%2Fb%22%3A%5B%5D%7D"))
        .startsWith("HTTP/1.1 200 X\r\n")
        .endsWith("[\"of the engine\"]");
    assertThat(engine.heads.getFirst())
        .startsWith("GET /v1.41/containers/json?all=1&filters=%7B%22a%2Fb%22%3A%5B%5D%7D HTTP/1.1")
        .contains("Host: docker", "Connection: close");
    assertThat(ask("GET /services")).contains("\"Name\":\"web\"");
    assertThat(ask("GET /services/web/nothing")).contains("404", "page not found");
    assertThat(engine.heads).hasSize(1);
  }

  @Test
  void a_long_body_passes() throws IOException {
    long sent = 3L * Limits.BODY_BYTES_MAX;
    var received = new AtomicLong();
    engine.on(
        "POST /images/load",
        (in, out) -> {
          received.set(in.readNBytes((int) sent).length);
          out.write("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nloaded".getBytes(ISO_8859_1));
        });

    assertThat(ask("POST /images/load", "x".repeat((int) sent))).endsWith("loaded");
    assertThat(received).hasValue(sent);
  }

  @Test
  void a_connection_that_becomes_a_stream_goes_both_ways_until_both_have_ended()
      throws IOException {
    engine.on(
        "POST /exec/e1/start",
        (in, out) -> {
          out.write("HTTP/1.1 101 UPGRADED\r\nUpgrade: tcp\r\n\r\n".getBytes(ISO_8859_1));
          var input = new ByteArrayOutputStream();
          for (int c = in.read(); c >= 0; c = in.read()) {
            input.write(c);
            out.write(c);
          }
          out.write((" " + input.size()).getBytes(ISO_8859_1));
        });

    try (var connection = dial()) {
      // The first input comes with the head.
      send(
          connection,
          "POST /exec/e1/start HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\nab");
      assertThat(until(Channels.newInputStream(connection), "\r\n\r\nab")).contains(" 101 ");
      send(connection, "cd");
      connection.shutdownOutput();
      assertThat(rest(connection)).isEqualTo("cd 4");
    }
    assertThat(engine.heads.getFirst()).contains("Connection: Upgrade, close", "Upgrade: tcp");
  }

  @Test
  void an_engine_that_is_away_is_named_and_the_swarm_still_answers() throws IOException {
    engine.close();

    assertThat(ask("GET /containers/json"))
        .contains("503", "the Docker Engine of this node does not answer");
    assertThat(ask("GET /networks")).contains("200 OK", "\"Name\":\"ingress\"");
    assertThat(ask("GET /info")).contains("200 OK", "\"LocalNodeState\":\"active\"");
    assertThat(ask("GET /_ping")).contains("200 OK", "Api-Version: 1.51");
  }

  @Test
  void ping_version_and_info_are_of_both() throws IOException {
    engine
        .on("GET /_ping", 200, "OK")
        .on("GET /version", 200, "{\"Version\":\"20.10\",\"ApiVersion\":\"1.41\"}")
        .on(
            "GET /info",
            200,
            "{\"Containers\":7,\"Swarm\":{\"LocalNodeState\":\"inactive\"},\"Warnings\":[\"no limits\"]}");

    assertThat(ask("GET /_ping")).contains("Api-Version: 1.41", "Swarm: active/manager");
    assertThat(ask("GET /version"))
        .contains("\"Version\":\"20.10\"", "{\"Name\":\"skep\",\"Version\":\"0.1\"}");
    assertThat(ask("GET /info"))
        .contains("\"Containers\":7", "\"LocalNodeState\":\"active\"")
        .contains("\"Warnings\":[\"no limits\",\"WARNING: Running Swarm in a two-manager");
    assertThat(ApiClient.unix(api.socket).withTimeout(Await.LIMIT).get("/version").body())
        .as("skep's own commands ask skep")
        .contains("\"Version\":\"0.1\"");
  }

  @Test
  void a_client_that_is_too_old_for_the_engine_learns_the_engines_minimum() throws IOException {
    engine
        .on("GET /v1.24/version", 400, "{\"message\":\"client version 1.24 is too old\"}")
        .on("GET /version", 200, "{\"ApiVersion\":\"1.52\",\"MinAPIVersion\":\"1.44\"}");

    assertThat(ask("GET /v1.24/version")).contains("200 OK", "\"MinAPIVersion\":\"1.44\"");
  }

  @Test
  void the_bridges_of_the_swarms_networks_are_not_shown_and_not_pruned() throws IOException {
    api.manager.write(d -> d.put(SampleSwarm.network("net1", "app")));
    engine
        .on("GET /networks", 200, BRIDGES)
        .on("POST /networks/prune", 200, "{\"NetworksDeleted\":[\"old\"]}");

    assertThat(ask("GET /networks"))
        .contains("\"Id\":\"b1\"", "\"Id\":\"net1\"", "\"Name\":\"ingress\"")
        .doesNotContain("\"Id\":\"b2\"");
    assertThat(ask("POST /networks/prune")).contains("\"NetworksDeleted\":[\"old\"");
    assertThat(engine.heads.getLast())
        .contains("filters=%7B%22label%21%22%3A%7B%22skep.network.id%22%3Atrue%7D%7D");
  }

  @Test
  void containers_see_listed_fields_only() throws IOException {
    engine
        .on(
            "GET /containers/c1/json",
            200,
            """
            {"Id":"c1","Path":"hush","Args":["hush"],"Future":"hush",
             "State":{"Running":true,"Health":{"Status":"healthy","Log":[{"Output":"hush"}]}},
             "Config":{"Cmd":["hush"],"Entrypoint":["hush"],"Healthcheck":{"Test":["hush"]},
               "Labels":{"traefik.enable":"true","skep.backup.repo":"hush"}},
             "HostConfig":{"NetworkMode":"bridge","LogConfig":{"Config":{"token":"hush"}}},
             "NetworkSettings":{"Ports":{"80/tcp":[{"HostPort":"8080"}]},
               "Networks":{"a.b":{"IPAddress":"10.0.0.5","DriverOpts":{"key":"hush"}}}}}\
            """)
        .on("GET /containers/json", 200, "[{\"Id\":\"c1\",\"Command\":\"hush\"}]")
        .on("GET /containers/c2/json", 404, "{\"message\":\"No such container: c2\"}")
        .on("GET /info", 200, "{\"Name\":\"h1\",\"HttpProxy\":\"http://u:hush@proxy\"}");
    var spec =
        ModelJson.read(
            ServiceSpec.class,
            """
            {"Name":"db","Labels":{"traefik.http.routers.db.rule":"Host(`db`)","skep.route.a":"hush"},
             "Mode":{"Replicated":{"Replicas":1}},
             "TaskTemplate":{"LogDriver":{"Name":"splunk","Options":{"splunk-token":"hush"}},
               "ContainerSpec":{"Image":"db:1","Command":["hush"],"Args":["hush"],
                 "Healthcheck":{"Test":["CMD","hush"]},
                 "Mounts":[{"Type":"volume","Source":"share","Target":"/share","VolumeOptions":
                   {"DriverConfig":{"Name":"local","Options":{"o":"password=hush"}}}}]}}}\
            """);
    api.manager.write(d -> d.put(SampleSwarm.service("s3", "db", 1).withSpec(spec)));
    socket = UnixApiServer.forReading(api.socket);

    for (var path : List.of("services", "services/db")) {
      assertThat(ask("GET /" + path))
          .contains("Host(`db`)", "\"Image\":\"db:1\"", "\"Target\":\"/share\"", "\"Replicas\":1")
          .doesNotContain("hush");
    }
    assertThat(ask("GET /containers/c1/json"))
        .contains("\"Running\":true", "healthy", "traefik.enable", "bridge", "8080", "10.0.0.5")
        .doesNotContain("hush");
    assertThat(ask("GET /containers/json")).contains("[{\"Id\":\"c1\"}]");
    assertThat(ask("GET /info")).contains("\"LocalNodeState\"").doesNotContain("hush");
    assertThat(ask("GET /containers/c2/json")).contains("No such container: c2");
    assertThat(ask("GET /services/none")).startsWith("HTTP/1.1 404 ").contains("not found");
    engine.on(
        "GET /events",
        (_, out) ->
            out.write(
                """
                HTTP/1.0 200 OK\r
                \r
                {"Action":"start","Actor":{"ID":"c1","Attributes":{"name":"db","skep.a":"hush"}}}
                """
                    .getBytes(ISO_8859_1)));
    assertThat(ask("GET /events")).contains("\"Attributes\":{\"name\":\"db\"}");
  }

  @Test
  void containers_may_read_and_nothing_else() throws IOException {
    engine
        .on("GET /containers/c1/json", 200, "{\"Config\":{\"Env\":[\"PASSWORD=x=y\",\"A\"]}}")
        .on("GET /containers/json", 200, "[{\"Id\":\"c1\"}]");
    var plain = SampleSwarm.service("s3", "db", 1);
    var template = plain.spec().taskTemplate();
    var container = template.containerSpec().withEnv(List.of("PASSWORD=secret"));
    var service =
        plain.withSpec(plain.spec().withTaskTemplate(template.withContainerSpec(container)));
    api.manager.write(d -> d.put(service));
    socket = UnixApiServer.forReading(api.socket);

    for (var path :
        List.of("_ping", "version", "info", "tasks", "nodes/n1", "networks", "containers/json")) {
      assertThat(ask("GET /" + path)).as(path).startsWith("HTTP/1.1 200 ");
    }
    assertThat(ask("GET /services/db")).contains("\"PASSWORD=\"").doesNotContain("secret");
    assertThat(ask("GET /containers/c1/json")).contains("[\"PASSWORD=\",\"A\"]");
    engine.on(
        "GET /events",
        (_, out) ->
            out.write(
                "HTTP/1.0 200 OK\r\n\r\n{\"Action\":\"exec_create: dump -psecret\"}\n"
                    .getBytes(ISO_8859_1)));
    assertThat(ask("GET /events")).contains("{\"Action\":\"exec_create\"}");
    int asked = engine.heads.size();
    for (var call :
        List.of(
            "GET /swarm",
            "GET /swarm/unlockkey",
            "GET /skep/backup",
            "GET /configs",
            "GET /secrets",
            "GET /containers/c1/logs",
            "GET /containers/c1/archive?path=/",
            "GET /containers/c1/export",
            "GET /containers/%2e%2e/json",
            "GET /containers/c1%2Farchive/json",
            "GET /images/json",
            "POST /containers/c1/attach",
            "POST /containers/create",
            "POST /services/create",
            "DELETE /services/db")) {
      assertThat(ask(call))
          .as(call)
          .startsWith("HTTP/1.1 403 ")
          .contains("label skep.socket-access=full", "skep swarm update --socket-access full");
    }
    assertThat(engine.heads).hasSize(asked);
  }

  /// Portainer names an old version when it updates a service.
  @Test
  void clients_of_old_versions_leave_it_to_the_daemon_to_find_the_digest() throws IOException {
    engine.on(
        "GET /distribution/nginx%3A2/json", 200, "{\"Descriptor\":{\"digest\":\"sha256:ab\"}}");
    engine.on("GET /distribution/own%3A1/json", 401, "{\"message\":\"login first\"}");
    var spec =
        "{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"%s\"}},\"Mode\":{\"Global\":{}}}";
    var create = "POST /services/create HTTP/1.1\r\nversion: %s\r\nX: ";

    assertThat(ask(create.formatted("1.29"), spec.formatted("a", "nginx:2"))).contains("201");
    assertThat(ask(create.formatted("1.29"), spec.formatted("b", "own:1")))
        .contains("201", "no digest for own:1", "login first");
    assertThat(ask(create.formatted("1.41"), spec.formatted("c", "nginx:2"))).contains("201");

    assertThat(api.manager.submitted.toString())
        .contains("nginx:2@sha256:ab", "image=own:1,", "image=nginx:2,");
  }

  @Test
  void events_of_both_come_in_one_stream() throws Exception {
    engine.on(
        "GET /events",
        (in, out) -> {
          out.write("HTTP/1.0 200 OK\r\n\r\n{\"Type\":\"container\"}\n".getBytes(ISO_8859_1));
          in.read();
        });

    try (var connection = dial()) {
      send(connection, "GET /events HTTP/1.1\r\nHost: d\r\n\r\n");
      var in = Channels.newInputStream(connection);
      assertThat(until(in, "container\"}")).startsWith("HTTP/1.1 200 OK");
      api.manager.write(d -> d.put(SampleSwarm.service("s2", "two", 1)));
      api.manager.write(d -> d.put(SampleSwarm.service("s2", "two", 4)));
      assertThat(until(in, "\"replicas.new\":\"4\",\"replicas.old\":\"1\""))
          .contains("{\"Type\":\"service\",\"Action\":\"create\",\"Actor\":{\"ID\":\"s2\"")
          .contains("\"Attributes\":{\"name\":\"two\"}},\"scope\":\"swarm\"");
    }
  }

  private static String until(InputStream in, String end) throws IOException {
    var read = new StringBuilder();
    for (int c = in.read(); c >= 0; c = in.read()) {
      read.append((char) c);
      if (read.length() >= end.length() && read.indexOf(end, read.length() - end.length()) >= 0) {
        return read.toString();
      }
    }
    throw new IOException("ended after " + read);
  }
}
