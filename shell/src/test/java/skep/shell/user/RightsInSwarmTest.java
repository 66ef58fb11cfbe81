package skep.shell.user;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.sim.VirtualSwarm;
import skep.protocol.MountSources;
import skep.protocol.PushedImages;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.shell.Run;
import skep.shell.image.SampleImages;

/// What deployers and viewers get from a virtual swarm, with skep's client and Docker's.
@Tag("slow")
final class RightsInSwarmTest {
  private static final String BUILDER =
      """
      #!/bin/sh
      here=${0%/*}
      echo "$*" >>"$here/calls"
      case "$1 $2" in
        "image inspect") echo sha256:unknown ;;
        save*) cat "$here/built.tar" ;;
      esac
      """;

  /// Flags of `service create` in both clients, and a part of the refusal.
  private static final Map<String, String> FORBIDDEN =
      Map.of(
          "--cap-add SYS_ADMIN", "CapabilityAdd",
          "--mount type=bind,src=/,dst=/host", "bind mount of /",
          "--mount dst=/host,volume-driver=local,volume-opt=o=bind,volume-opt=device=/",
              "DriverConfig",
          "--mount src=bank_data,dst=/data", "volume bank_data",
          "--secret bank_key", "secret bank_key",
          "--network host", "network host",
          "--network bank_default", "--network bank_default",
          "--publish 2222:22", "--port 2222",
          "--label skep.socket-access=full", "skep.socket-access",
          "--label skep.route.bank.test/login=80", "bank.test/login");

  @TempDir static Path tools;
  @AutoClose private static VirtualSwarm swarm;

  @SuppressWarnings("UnusedVariable") // JUnit closes it
  @AutoClose
  private static ServerSocketChannel ci;

  @SuppressWarnings("UnusedVariable") // JUnit closes it
  @AutoClose
  private static ServerSocketChannel viewer;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    assertThat(Files.writeString(tools.resolve("docker"), BUILDER).toFile().setExecutable(true))
        .isTrue();
    ci = login("ci", 1, "--role deploy --stack shop,tool,vars,shop-pr-* --image registry.test/web");
    viewer = login("ann", 2, "--role view --stack bank");
    var bank = Files.createDirectory(tools.resolve("bank"));
    Files.writeString(bank.resolve("site.conf"), "hush-file");
    Files.writeString(
        bank.resolve("compose.yaml"),
        """
        name: bank
        services:
          web:
            image: registry.test/bank
            command: [serve, --password, hush-command]
            environment: {PASSWORD: "${PASSWORD}"}
            healthcheck: {test: [CMD, check, hush-check], interval: 1s}
            labels:
              token: hush-label
              skep.route.bank.test: 80/http,auth=ann:hush-hash
              traefik.http.middlewares.a.basicauth.users: ann:hush-hash
            secrets: [key]
            configs: [conf]
            volumes: ["data:/data", "./site.conf:/site.conf:ro"]
        secrets: {key: {environment: PASSWORD}}
        configs: {conf: {content: hush-config}}
        volumes:
          data:
            labels:
              skep.backup.repo: /mnt/backups
              skep.backup.password-secret: bank_key
              skep.backup.schedule: 0 3 * * *
              skep.backup.command: dump -p hush-dump
        """);
    root("env set -p bank PASSWORD=hush-variable").exits(0);
    root("up --no-wait --project-directory " + bank).exits(0);
    root("service update -d --args hush-later bank_web").exits(0);
  }

  private static ServerSocketChannel login(String name, int key, String rights) throws IOException {
    var file = Files.writeString(tools.resolve(name + ".pub"), SampleKeys.line(key));
    root("user add %s --key %s %s".formatted(name, file, rights)).exits(0);
    return UserSockets.open(swarm.socket(1), key, tools.resolve(name));
  }

  private static Run run(Path socket, String line) {
    return swarm.skep(
        Map.of("HOME", "/nowhere", "PATH", tools + ":/usr/bin:/bin"), ApiClient.unix(socket), line);
  }

  private static Run root(String line) {
    return run(swarm.socket(1), line);
  }

  private static Run ci(String line) {
    return run(tools.resolve("ci"), line);
  }

  /// Output and errors of Docker's client, with the deployer's key.
  private String docker(String line) throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of("docker", "-H", "unix://" + tools.resolve("ci")));
    command.addAll(List.of(line.split(" ")));
    return Subprocess.of(command)
        .environment(Map.of("DOCKER_CONFIG", directory.toString()))
        .mergeStderr()
        .noTimeout()
        .run()
        .stdout();
  }

  private String up(String text) throws IOException {
    Files.writeString(directory.resolve("compose.yaml"), text);
    return "up --no-wait --project-directory " + directory;
  }

  private static String spec(String service) {
    return root("service inspect -f '{{json .Spec}}' " + service).exits(0).out();
  }

  @Test
  void ci_deploys_what_an_administrator_has_and_a_preview_that_it_removes() throws IOException {
    Files.writeString(directory.resolve("a.conf"), "one");
    Files.createDirectory(directory.resolve("uploads"));
    var file =
        """
        name: shop
        x-skep-backup: {repo: /mnt/backups, password-secret: key, schedule: "0 3 * * *"}
        services:
          web:
            build: {dockerfile_inline: FROM scratch}
            ports: ["8080:80"]
            labels: [skep.route.shop.test=80/http]
            volumes: ["./a.conf:/a.conf:ro", "./uploads:/uploads", "data:/data", /cache]
          db: {image: registry.test/db, volumes: ["db:/db"]}
          task: {image: hello-world, scale: 0, volumes: ["data:/data"]}
          agent: {image: registry.test/agent, privileged: true, volumes: ["/proc:/host:ro"]}
        secrets: {key: {file: a.conf}}
        volumes: {data: {}, db: {}}
        """;
    SampleImages.write(tools.resolve("built.tar"), "first");
    root(up(file)).exits(0);
    var agent = root("service inspect -f '{{json .Spec.TaskTemplate}}' shop_agent").out();

    SampleImages.write(tools.resolve("built.tar"), "second");
    var second = ci(up(file + "# edited")).exits(0);
    assertThat(second.out()).contains("pushed shop-web", "shop_web").doesNotContain("shop_agent");
    assertThat(second.err()).doesNotContain("cannot record");
    root("service inspect -f '{{json .Spec.TaskTemplate}}' shop_agent").prints(agent);
    assertThat(ci("stack revisions --format {{.Author}} shop").out()).endsWith("\nci\n");
    ci("stack rollback -d --yes --to 1 shop").exits(0);
    root("service wait shop_agent shop_db").exits(0);
    ci("exec shop_db echo").exits(0);
    assertThat(ci("backup --setup -p shop").exits(1).err()).contains("for administrators");
    ci("run shop_task echo").exits(0);
    ci("compose --project-directory %s run -d --no-deps db".formatted(directory)).exits(0);
    assertThat(ci("exec shop_agent echo").exits(1).err())
        .contains("only an administrator may enter");
    assertThat(ci("run shop_agent echo").exits(1).err()).contains("SkepOptions.Privileged");
    assertThat(
            ci("compose --project-directory %s run --no-deps --cap-add SYS_ADMIN -T db echo"
                    .formatted(directory))
                .exits(1)
                .err())
        .contains("CapabilityAdd");

    Files.delete(tools.resolve("calls"));
    assertThat(ci(up(file.replace("8080", "8081"))).exits(1).err())
        .contains("port 8081/tcp", "`skep user add ci --port 8081`");
    assertThat(tools.resolve("calls")).as("nothing was built").doesNotExist();

    var image =
        root("service inspect -f {{.Spec.TaskTemplate.ContainerSpec.Image}} shop_web").out();
    var forged =
        Map.of(
            PushedImages.IMAGE, image.strip(), PushedImages.CONFIG, "x", PushedImages.CONFIGS, "x");
    assertThatThrownBy(() ->
            TransferStream.open(
                ApiClient.unix(tools.resolve("ci")),
                new TransferRequest("node2", PushedImages.RECEIVE, forged)))
        .hasMessageContaining("not that of its content");

    var node = root("node inspect -f {{.ID}} node2").exits(0).out().strip();
    try (var pull =
        TransferStream.open(
            ApiClient.unix(tools.resolve("ci")),
            new TransferRequest(node, MountSources.PULL, Map.of()))) {
      pull.writeText("{\"ContainerSpec\":{\"Image\":\"registry.test/bank\"}}");
      assertThatThrownBy(pull::readText).hasMessageContaining("ci has no grant for the image");
    }

    var preview =
        "services: {web: {build: {dockerfile_inline: FROM scratch}, volumes: ['d:/d']}}\nvolumes: {d: {}}";
    ci(up(preview).replace("--no-wait", "-p shop-pr-7")).exits(0);
    ci("volume create shop_spare").exits(0);
    assertThat(ci("volume rm -f shop_spare").exits(1).err()).contains("only an administrator");
    ci("compose -p shop-pr-7 --project-directory %s down -v --confirm shop-pr-7"
            .formatted(directory))
        .exits(0);
    assertThat(root("volume ls -q").out()).contains("shop_db").doesNotContain("shop-pr-7");
  }

  @Test
  void both_clients_are_refused_each_field_and_erase_nothing() throws Exception {
    assumeTrue(
        Stream.of(System.getenv().getOrDefault("PATH", "").split(":"))
            .anyMatch(it -> Files.isExecutable(Path.of(it, "docker"))),
        "no docker program on the PATH");
    var create =
        "service create -d --no-resolve-image --name tool_%s --label com.docker.stack.namespace=tool %s registry.test/web";
    ci(create.formatted("web", "-e PASSWORD=kept --label note=kept --health-cmd kept") + " kept")
        .exits(0);

    for (var row : FORBIDDEN.entrySet()) {
      var update =
          "service update -d --no-resolve-image %s tool_web"
              .formatted(row.getKey().replaceFirst("^(--(?!cap)\\w+)", "$1-add"));
      for (var line : List.of(create.formatted("bad", row.getKey()), update)) {
        assertThat(ci(line).exits(1).err()).contains(row.getValue());
        assertThat(docker(line)).as(line).contains("Error response", row.getValue());
      }
    }
    var stack =
        Files.writeString(
            directory.resolve("s.yml"),
            "version: '3.8'\nservices: {b: {image: registry.test/web, volumes: ['/:/host']}}");
    assertThat(docker("stack deploy --resolve-image never -c %s tool".formatted(stack)))
        .contains("bind mount of /");
    assertThat(ci("stack deploy -c %s tool".formatted(stack)).exits(1).err())
        .contains("bind mount of /");
    Files.writeString(
        stack, Files.readString(stack).replace("/:", "data:") + "\nvolumes: {data: {}}");
    assertThat(docker("stack deploy --resolve-image never -c %s tool".formatted(stack)))
        .doesNotContain("failed");
    assertThat(spec("tool_b")).contains("tool_data");

    root("service update -d --publish-add 2222:22 tool_web").exits(0);
    root("service update -d --publish-rm 22 tool_web").exits(0);
    assertThat(docker("service rollback -d tool_web")).contains("--port 2222");
    assertThat(ci("service rollback -d tool_web").exits(1).err()).contains("--port 2222");

    assertThat(docker("service scale -d tool_web=2")).contains("scaled to 2");
    assertThat(spec("tool_web").split("kept", -1)).hasSize(5);
    assertThat(docker("service inspect bank_web"))
        .contains("registry.test/bank")
        .doesNotContain("hush");
  }

  @Test
  void a_viewer_and_another_stacks_deployer_read_no_secret_on_any_route() {
    var paths =
        """
        /services /services/bank_web /services?status=true /tasks /configs /configs/bank_conf /secrets
        /networks /skep/networks /nodes /swarm /info /metrics /skep/status /skep/changes /skep/routes
        /skep/ingress /skep/images /skep/volumes /skep/volumes/bank_data /skep/volume-homes
        /skep/data-warnings /skep/file-users /skep/stack-origins /skep/events?from=0 /skep/services/bank_web/revisions
        /skep/stacks/bank/revisions /skep/stacks/bank/variables /skep/stacks/bank/sources
        /skep/volume-backups/bank_data /skep/middlewares /skep/rehearsal-state /skep/registries
        """;
    var config = Base64.getEncoder().encodeToString("hush-config".getBytes(UTF_8));
    for (var user : List.of("ann", "ci")) {
      var shown = new StringBuilder();
      for (var path : paths.strip().split("\\s+", -1)) {
        try {
          var body = ApiClient.unix(tools.resolve(user)).get(path).body();
          assertThat(body).as(user + " " + path).doesNotContain("hush", config, "SWMTKN");
          shown.append(body);
        } catch (ApiException e) {
          assertThat(e.status()).as(path).isEqualTo(403);
        }
      }
      assertThat(shown).contains("\"PASSWORD=\"", "bank.test", "/trees/tree/");
      for (var line :
          List.of(
              "service ls",
              "why bank_web",
              "service inspect --pretty bank_web",
              "volume inspect --pretty bank_data",
              "image ls",
              "swarm status")) {
        assertThat(run(tools.resolve(user), line).exits(0).out()).doesNotContain("hush");
      }
    }
    assertThat(ApiClient.unix(tools.resolve("ann")).get("/services").body())
        .doesNotContainPattern("tree-\\p{XDigit}{40}");
    assertThat(run(tools.resolve("ann"), "stack revisions bank").exits(0).out())
        .contains("command changed");
  }

  @Test
  void a_deployers_variable_gets_no_rights_of_an_administrator() throws IOException {
    var plain =
        "name: vars\nservices: {web: {image: registry.test/web, environment: {A: '${V:-1}'}%s}%s}";
    root(up(plain.formatted("", ""))).exits(0);
    ci("env set -p vars --no-wait V=22").exits(0);
    root(up(plain.formatted(", ports: ['99:80']", ""))).exits(0);

    for (var use :
        List.of(
            ", ports: ['${V}:80']",
            ", privileged: true",
            ", volumes: ['/srv/${V}:/data']",
            ", build: {context: ., dockerfile_inline: FROM scratch, args: [V]}",
            ", labels: ['skep.route.${V}.test=80']")) {
      assertThat(root(up(plain.formatted(use, ""))).exits(1).err())
          .as(use)
          .contains("ci has set V", "skep env set -p vars V=VALUE");
    }
    root("env set -p vars --no-wait V=22").exits(0);
    root(up(plain.formatted(", ports: ['${V}:80']", ""))).exits(0);
  }
}
