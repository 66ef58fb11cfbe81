package skep.shell.ingress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.FakeApi;
import skep.shell.Run;

class MiddlewareCommandsTest {
  private static final String YAML =
      """
      # {{ range }} in a comment
      http:
        routers:
          nas:
            rule: "Host(`nas.{{env "UNSET"}}`)"
        middlewares:
          LAN:
            ipAllowList:
              sourceRange: [10.0.0.0/8, {{ env "OFFICE" }}]
              ipStrategy: {depth: 1}
          gzip:
            compress: {}
          csp:
            headers:
              customResponseHeaders: {Server: ""}
              contentSecurityPolicy: |
                a;
                b;
          bouncer:
            plugin:
              crowdsec: {key: secret}
      """;
  private static final String TOML =
      """
      [http.routers.nas]
        rule = "Host(`nas.{{env "UNSET"}}`)"
      [http.middlewares]
        [http.middlewares.LAN.ipAllowList]
          sourceRange = ["10.0.0.0/8", "{{ env "OFFICE" }}"]
          [http.middlewares.LAN.ipAllowList.ipStrategy]
            depth = 1
        [http.middlewares.gzip.compress]
        [http.middlewares.csp.headers]
          contentSecurityPolicy = "a;\\nb;\\n"
          customResponseHeaders = { Server = "" }
        [http.middlewares.bouncer.plugin.crowdsec]
          key = "secret"
      """;

  private @TempDir Path directory;
  private final FakeApi api = new FakeApi();

  private static TraefikFile read(String name, String text) {
    return TraefikFile.read(name, text, Map.of("OFFICE", "192.0.2.7"), _ -> Optional.empty());
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(directory.resolve(name), text);
  }

  @Test
  void yaml_and_toml_give_the_options_of_labels() {
    for (var file :
        new TraefikFile[] {
          read("d.yml", YAML),
          read("d.toml", TOML),
          read("d.yml", "\uFEFF" + YAML.replace("\n", "\r\n"))
        }) {
      assertThat(file.middlewares())
          .isEqualTo(
              Map.of(
                  "lan",
                      Map.of(
                          "ipallowlist.sourcerange",
                          "10.0.0.0/8,192.0.2.7",
                          "ipallowlist.ipstrategy.depth",
                          "1"),
                  "gzip", Map.of("compress", "true"),
                  "csp",
                      Map.of(
                          "headers.contentsecuritypolicy",
                          "a; b;",
                          "headers.customresponseheaders.server",
                          ""),
                  "bouncer", Map.of("plugin.crowdsec", "true")));
      assertThat(file.warnings())
          .singleElement()
          .asString()
          .contains("routers are not imported (nas)");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          d.yml | http: [ | not YAML
          d.toml | [http | d.toml:1: not TOML
          d.toml | a =\u00a01 | the line has a no-break space
          d.yml | a: {{ range $i }} | d.yml:1: of Go's templates only
          d.yml | http: {middlewares: {a: {basicAuth: {users: [{{env "U"}}]}} } } | middleware a needs the environment variable U
          d.yml | http: {middlewares: {a: null} } | middleware a has no type
          """)
  void a_file_that_cannot_be_read_says_why(String name, String text, String reason) {
    assertThatThrownBy(() -> read(name, text)).hasMessageContaining(reason);
  }

  @Test
  void protections_of_entry_points_and_of_tls_are_named() {
    var file =
        read(
            "t.yml",
            """
            entryPoints:
              web:
                http: {middlewares: [sso@file]}
                forwardedHeaders: {trustedIPs: [10.0.0.0/8, 192.0.2.1]}
            tls: {options: {default: {clientAuth: {caFiles: [ca.pem]} } } }
            """);

    assertThat(String.join("\n", file.warnings()))
        .contains(
            "add sso@file to each router",
            "--trusted-proxies 10.0.0.0/8,192.0.2.1",
            "asks every client for a certificate");
  }

  @Test
  void a_directory_is_imported_at_once_with_its_users() throws IOException {
    write(
        "auth.yml",
        "http:\n  middlewares:\n    auth:\n      basicAuth:\n        usersFile: /run/secrets/users\n");
    write("users", "# staff\nann:$2y$x\n");
    write("empty.yaml", "# nothing yet\n");
    write("gzip.toml", "[http.middlewares.gzip.compress]\n");
    api.on("POST /skep/middlewares", "{}");
    api.on(
        "GET /skep/middlewares",
        "[{\"Name\":\"auth\"},{\"Name\":\"gzip\",\"Notes\":[\"left out\"]},{\"Name\":\"old\"}]");

    var run = Run.of(api, "middleware import " + directory).exits(0).prints("auth\ngzip\n");

    assertThat(run.err()).contains("left out");
    assertThat(api.body("POST /skep/middlewares"))
        .contains("{\"basicauth.users\":\"ann:$2y$x\"}", "{\"compress\":\"true\"}");
  }

  @Test
  void two_definitions_of_one_name_import_nothing() throws IOException {
    write("a.toml", "[http.middlewares.x.compress]\n");
    write("b.toml", "[http.middlewares.x.retry]\n");

    assertThat(Run.of(api, "middleware import " + directory).exits(1).err())
        .contains("middleware x differs in", "nothing was imported");
  }

  @Test
  void the_list_says_which_middlewares_close_routes() {
    api.on(
        "GET /skep/middlewares",
        "[{\"Name\":\"a\",\"Type\":\"plugin\",\"Closed\":\"why\"},{\"Name\":\"b\",\"Type\":\"chain\"}]");

    Run.of(api, "middleware ls --format {{.Name}}|{{.Type}}|{{.State}}")
        .exits(0)
        .prints("a|plugin|closes routes\nb|chain|usable\n");
  }
}
