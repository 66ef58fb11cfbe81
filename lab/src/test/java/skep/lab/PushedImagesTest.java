package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// Images go from an operator's Docker over SSH to the nodes, without a registry, and no stale or
/// damaged one runs. Host 1 has the containerd store and host 2 the classic one. The operator
/// builds with the legacy builder of host 4, an old Engine that joins later, and with BuildKit and
/// the containerd store of host 3.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init") // set before the first test
final class PushedImagesTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String DOCKER = "docker -H unix:///run/skep/skep.sock ";
  private static final List<Integer> NODES = List.of(1, 2);

  private static final int BASE_BYTES = 48 << 20;

  /// Logs its calls. With a variable it reports a builder outside the Engine, which the lab lacks.
  private static final String SPY =
      """
      #!/bin/sh
      echo "$*" >>"${0%/*}/calls"
      [ "$* $BUILDX_BUILDER" != "buildx inspect default" ] || exec printf 'Name: default\\nDriver: remote\\n'
      PATH=${PATH#*:} exec docker "$@"
      """;

  private final Skep skep = Skep.onNewHosts(4, "--containerd-store", "h1,h3", "--old-engine", "h4");
  private Path home;
  private Operator operator;

  @BeforeAll
  void form(@TempDir Path directory) throws IOException {
    home = directory;
    operator = Operator.at(home);
    skep.form("worker");
    var spy = Files.createDirectories(home.resolve("spy")).resolve("docker");
    assertThat(Files.writeString(spy, SPY).toFile().setExecutable(true)).isTrue();
    var base = new byte[1 << 20];
    new Random(1).nextBytes(base);
    Files.write(Files.createDirectory(home.resolve("web")).resolve("base"), base);
    operator.write(
        "web/Dockerfile",
        "FROM %s\nCOPY base /base\nARG RELEASE\nRUN echo $RELEASE >/version\n"
            .formatted(skep.image("nginx")));
  }

  @AfterAll
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  @Order(1)
  void only_new_layers_of_the_legacy_builder_are_sent() {
    assertThat(release(4, "one")).containsPattern("[23] of 3 layers new");
    skep.shell(1, DOCKER + "service update -d --env-add EXTRA=kept shop_web").ok();
    assertThat(release(4, "two")).containsPattern("1 of 3 layers new, \\d+B sent");

    assertThat(in(2, "shop_web", "echo $EXTRA")).as("set by Docker's client").isEqualTo("kept");
    assertThat(skep.ok(1, "changes", "shop_web"))
        .containsPattern("bob (as|via) \\S+@docker-node01");
  }

  @Test
  @Order(2)
  void only_new_layers_of_buildkit_are_sent() throws IOException {
    assertThat(skep.lab().hosts())
        .extracting(host -> host.engine().usesContainerdStore())
        .containsExactly(true, false, true, false);
    BuildKit.installFor(home);

    release(3, "three");
    BuildKit.keepImage(skep.host(3), "shop-web");
    assertThat(release(3, "four")).containsPattern("1 of 3 layers new, \\d+B sent");

    BuildKit.assertHasBuiltOn(skep.host(3));
  }

  @Test
  @Order(3)
  void a_later_node_a_rollback_and_dockers_client_get_the_image() {
    // Without cached layers, the node that joins makes a holder export the image.
    skep.ok(1, "image", "prune");
    skep.shell(4, "docker rmi -f $(docker images -qa)");
    skep.join(4, "worker");
    awaitVersion(4, "shop_web", "four");

    skep.ok(1, "service", "rollback", "-d", "shop_web");
    List.of(1, 2, 4).forEach(host -> awaitVersion(host, "shop_web", "three"));

    skep.shell(
            1, DOCKER + "service create -d --name theirs --constraint node.role==manager shop-web")
        .ok();
    // The name of a build has followed its service through the rollback.
    awaitVersion(1, "theirs", "three");
  }

  @Test
  @Order(4)
  void a_prune_removes_only_what_skep_has_brought() {
    var foreign = skep.image("nginx:1");
    var pulled = skep.image("crash");
    skep.shell(2, "docker rmi -f %s; docker pull -q %s".formatted(pulled, foreign)).ok();
    var create = "service create -d --mode global --no-resolve-image --name ";
    skep.typed(1, create + "foreign " + foreign).ok();
    skep.typed(1, create + "pulled --entrypoint /bin/serve " + pulled).ok();
    Await.within(
        LIMIT, "both run", () -> skep.running("foreign", 2) + skep.running("pulled", 2) == 2);
    assertThat(skep.ok(1, "image", "prune")).contains("no unused images");

    skep.ok(1, "service", "rm", "foreign", "pulled", "theirs", "shop_web");
    pruneUntil(() -> {
      assertThat(images(2)).doesNotContain(pulled);
      assertThat(images(1) + images(2) + images(4)).doesNotContain("skep.local/shop-web:");
    });
    assertThat(images(2)).contains(foreign);

    // The later tests count copies.
    skep.ok(4, "swarm", "leave");
    skep.ok(1, "node", "rm", "--force", "docker-node04");
  }

  /// The registry has an older image under the base's name.
  @Test
  @Order(5)
  void a_built_base_is_never_replaced_by_a_stale_one() throws IOException {
    var base = skep.image("nginx:1");
    var file =
        operator
            .write(
                "compose.yaml",
                """
                name: bases
                services:
                  a: {build: {dockerfile_inline: "FROM %1$s\\nRUN ls /NEW", pull: true}}
                  b:
                    build: {dockerfile_inline: "FROM x\\nRUN ls /NEW", additional_contexts: {x: "service:z"}, pull: true}
                  z: {build: {dockerfile_inline: "FROM %2$s\\nRUN touch /NEW"}, image: "%1$s"}
                """
                    .formatted(base, skep.image("nginx")))
            .toString();
    remote("up", "--no-wait", "-f", file);
    var calls = Files.writeString(home.resolve("spy/calls"), "");
    assertThat(remote("up", "--no-wait", "-f", file)).contains("bases is up to date");
    assertThat(Files.readAllLines(calls)).isNotEmpty().noneMatch(call -> call.startsWith("save"));
    remote(List.of("BUILDX_BUILDER=default"), "up", "--no-wait", "-f", file);
    assertThat(Files.readString(calls)).contains(base + "=oci-layout://", "x=oci-layout://");
    assertThat(skep.shell(3, "docker images").ok()).doesNotContain("skep.invalid");
    var built = imageOf("bases_z");

    operator.write("compose.yaml", "{name: bases, services: {z: {image: '%s'}}}".formatted(base));
    remote("up", "--no-wait", "--remove-orphans", "-f", file);
    assertThat(imageOf("bases_z")).isEqualTo(built);
    remote("up", "--no-wait", "--pull", "always", "-f", file);
    assertThat(imageOf("bases_z")).startsWith(base + "@").isNotEqualTo(built);
    assertThat(remote("up", "--no-wait", "-f", file)).contains("bases is up to date");

    skep.ok(1, "stack", "rm", "bases");
    pruneUntil(() -> assertThat(images(1) + images(2)).doesNotContain("skep.local/bases"));
  }

  @Test
  @Order(6)
  void a_second_push_replaces_damaged_copies_of_a_zstd_archive() {
    var context =
        operator
            .write(
                "Dockerfile", "FROM %s\nRUN echo whole >/canary\n".formatted(skep.image("nginx")))
            .resolveSibling(".");
    var archive = home.resolve("zstd.tar").toString();
    var output = "type=oci,compression=zstd,force-compression=true,dest=" + archive;
    Result.of(
            Operator.LIMIT,
            List.of(
                "env",
                "HOME=" + home,
                engine(3),
                "docker",
                "build",
                "--output",
                output,
                context.toString()))
        .ok();
    remote("image", "push", "--input", archive, "app:1");
    Await.within(
        LIMIT,
        "two copies",
        () ->
            skep.ok(1, "image", "ls", "--format", "{{.Name}} {{.Nodes}}")
                .matches("(?s).*app:1 \\S+, .*"));
    assertThat(remote("image", "push", "--input", archive, "app:1"))
        .doesNotContain("damaged", "warning");

    NODES.forEach(host -> ImageDamage.emptyFiles(skep.host(host), "canary"));
    var create =
        "service create -d --name app --mode global --restart-delay 1s --entrypoint sh app:1 -c";
    var words = new ArrayList<>(List.of(create.split(" ")));
    words.add("grep whole /canary && exec sleep 1000");
    skep.ok(1, words.toArray(String[]::new));
    Await.within(
        LIMIT,
        "both tasks fail",
        () ->
            skep.ok(1, "service", "ps", "app")
                    .lines()
                    .filter(line -> line.contains("non-zero exit"))
                    .count()
                >= 2);
    assertThat(remote("image", "push", "--input", archive, "app:1").lines())
        .filteredOn(line -> line.startsWith("replacing the damaged copy of app:1"))
        .hasSize(2);

    for (int host : NODES) {
      eventually(() -> assertThat(in(host, "app", "cat /canary")).isEqualTo("whole"));
    }
  }

  @Test
  @Order(7)
  void the_cost_of_an_edit_does_not_grow_with_the_base() throws IOException {
    BuildKit.installFor(home);
    var base = new byte[BASE_BYTES];
    new Random(2).nextBytes(base);
    Files.write(Files.createDirectory(home.resolve("large")).resolve("base"), base);
    operator.write("large/Dockerfile", "FROM scratch\nCOPY base /\nENV A=1\nCOPY version /\n");
    var apart = List.<String>of();
    var beside = List.of("nsenter", "--net=" + skep.host(4).root().resolveSibling("ns/net"));

    assertThat(costOfEdit(3, apart, "first")).allMatch(bytes -> bytes > BASE_BYTES);
    assertThat(costOfEdit(3, apart, "containerd")).allMatch(bytes -> bytes < BASE_BYTES / 4);

    var _ = costOfEdit(4, apart, "other-builder");
    assertThat(costOfEdit(4, apart, "saved").getFirst()).isGreaterThan(BASE_BYTES);
    // The classic store sends a layer that it has neither pulled nor pushed, but only once.
    var _ = costOfEdit(4, beside, "once");
    assertThat(costOfEdit(4, beside, "classic")).allMatch(bytes -> bytes < BASE_BYTES / 4);
    // About a layer that it has pushed elsewhere, the Engine asks first.
    var elsewhere = skep.image("edited");
    buildLarge(4, "asked");
    skep.shell(4, "docker tag large:asked %1$s && docker push -q %1$s".formatted(elsewhere)).ok();
    assertThat(costOfEdit(4, beside, "asked")).allMatch(bytes -> bytes < BASE_BYTES / 4);

    // Until their next reports, the leader believes that the nodes have the base.
    var removal =
        "docker rmi -f $(docker images -q skep.local/large); find /var/lib/skep -path '*/cache/*' -type f -delete";
    NODES.forEach(host -> skep.shell(host, removal).ok());
    assertThat(costOfEdit(3, apart, "lost")).allMatch(bytes -> bytes > BASE_BYTES);

    for (int builder : List.of(3, 4)) {
      assertThat(skep.shell(builder, "docker images -a --digests").ok()).doesNotContain("export");
    }
  }

  private void buildLarge(int builder, String version) {
    var context = operator.write("large/version", version).resolveSibling(".").toString();
    var kind = "DOCKER_BUILDKIT=" + (builder == 3 ? 1 : 0);
    var tag = "--tag=large:" + version;
    Result.of(
            Operator.LIMIT,
            List.of("env", "HOME=" + home, engine(builder), kind, "docker", "build", tag, context))
        .ok();
  }

  /// Builds and pushes a version. Returns the bytes that the push and the copy between the nodes
  /// have moved on the builder, and on each node.
  ///
  /// @param prefix of the client's command line
  private List<Long> costOfEdit(int builder, List<String> prefix, String version) {
    buildLarge(builder, version);
    var hosts = List.of(builder, 1, 2);
    var before = hosts.stream().map(this::movedBytes).toList();
    var command = new ArrayList<>(prefix);
    var variables = List.of("SKEP_HOST=ssh://root@" + skep.host(1).address(), engine(builder));
    command.addAll(operator.command(variables, "image", "push", "large:" + version));
    Result.of(Operator.LIMIT, command).ok();
    eventually(() ->
        assertThat(skep.ok(1, "image", "ls", "--format", "{{.Name}} {{.Nodes}}"))
            .containsPattern("large:" + version + " \\S+, "));
    var cost =
        hosts.stream().map(host -> movedBytes(host) - before.get(hosts.indexOf(host))).toList();
    System.out.printf("bytes of the edit %s on the hosts %s: %s%n", version, hosts, cost);
    return cost;
  }

  /// What a host's Engine has read and written, and what skep has written there.
  private long movedBytes(int host) {
    var script =
        """
        for pid in $(pgrep -x 'dockerd|containerd'); do grep char /proc/$pid/io; done
        for pid in $(pgrep -x java); do grep wchar /proc/$pid/io || true; done
        """;
    return skep.shell(host, script)
        .ok()
        .lines()
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .sum();
  }

  /// Builds on a host and deploys, and returns what `up` has printed.
  private String release(int builder, String version) {
    var file =
        operator.write(
            "web/compose.yaml",
            """
            name: shop
            services:
              web:
                build: {context: ., args: {RELEASE: %s}}
                deploy:
                  mode: global
                  update_config: {parallelism: 0, monitor: 1ms}
                  rollback_config: {parallelism: 0, monitor: 1ms}
            """
                .formatted(version));
    var output = remote(List.of(engine(builder), "SKEP_AUTHOR=bob"), "up", "-f", file.toString());
    NODES.forEach(host -> awaitVersion(host, "shop_web", version));
    return output;
  }

  private void awaitVersion(int host, String service, String version) {
    eventually(() -> assertThat(in(host, service, "cat /version")).isEqualTo(version));
  }

  private String in(int host, String service, String script) {
    var container = "$(docker ps -q -f label=com.docker.swarm.service.name=%s)".formatted(service);
    return skep.shell(host, "docker exec %s sh -c '%s'".formatted(container, script)).ok();
  }

  private void pruneUntil(Runnable assertions) {
    eventually(() -> {
      skep.ok(1, "image", "prune");
      assertions.run();
    });
  }

  private String images(int host) {
    return skep.shell(host, "docker images --format '{{.Repository}}:{{.Tag}}'").ok();
  }

  private String imageOf(String service) {
    return skep.ok(
            1, "service", "inspect", "-f", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", service)
        .strip();
  }

  private String engine(int host) {
    return "DOCKER_HOST=unix://" + skep.host(host).root().resolve("run/docker.sock");
  }

  private String remote(String... arguments) {
    return remote(List.of(), arguments);
  }

  /// @param variables beyond those for the swarm and for the Engine of host 3, which they override
  private String remote(List<String> variables, String... arguments) {
    var environment = new ArrayList<String>();
    environment.add("SKEP_HOST=ssh://root@" + skep.host(1).address());
    environment.add("PATH=" + home.resolve("spy") + ":" + System.getenv("PATH"));
    environment.add(engine(3));
    environment.addAll(variables);
    var result = Result.of(Operator.LIMIT, operator.command(environment, arguments));
    return result.ok() + result.stderr();
  }
}
