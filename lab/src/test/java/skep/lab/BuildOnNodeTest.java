package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `up --build-on` from a laptop that has Docker's client and no Engine, 100 ms away from hosts
/// with a sudo login and ufw. Host 1 is the manager. The worker on host 2 has the containerd image
/// store, and the one on host 3 the classic store.
@Tag("slow")
@OrderedSteps
@SuppressWarnings("NullAway.Init") // set before the first step
final class BuildOnNodeTest {
  private static final Duration LIMIT = Duration.ofMinutes(8);
  private static final String CONTAINERD = "docker-node02";
  private static final String CLASSIC = "docker-node03";
  private static final List<String> WORKERS = List.of(CONTAINERD, CLASSIC);

  /// The Engine and the builder that the laptop's settings choose do not exist.
  private static final String LAPTOP =
      """
      exec 2>&1
      export DOCKER_CONTEXT=desktop BUILDX_BUILDER=cloud DOCKER_TLS_VERIFY=1 PATH=~/bin:$PATH
      """;

  /// The project `parts`. The image of `base` has zstd layers, and `app` is built on that image.
  private static final String PARTS =
      """
      services:
        base:
          image: parts-base
          build: {dockerfile_inline: "FROM REGISTRY/test/zstd\\nRUN echo base >/base"}
          deploy: {replicas: 0}
        app:
          build: {context: ., secrets: [token], pull: true}
          stop_grace_period: 1s
          deploy: {mode: global, update_config: {parallelism: 0}}
      secrets: {token: {environment: TOKEN}}
      """;

  private static final String PARTS_DOCKERFILE =
      """
      FROM parts-base
      COPY . /src
      RUN --mount=type=secret,id=token wc -c </run/secrets/token >/length && sh /src/step
      """;

  @AutoClose
  private final BareHosts hosts = BareHosts.many(3, "--rough", "--containerd-store", "h1,h2");

  @AutoClose("disconnect")
  private Operator operator;

  private Browser browser;

  @BeforeAll
  void prepare(@TempDir Path home) throws IOException {
    operator = Operator.at(home);
    BuildKit.installFor(home);
    browser = Browser.of(hosts.lab(), hosts.lab().hosts());
    Files.createSymbolicLink(
        Files.createDirectory(home.resolve("bin")).resolve("skep"), Skep.program());
    run("cp", "-r", "../examples/django", home.toString());
    var parts = Files.createDirectory(home.resolve("parts"));
    Files.writeString(
        parts.resolve("compose.yaml"), PARTS.replace("REGISTRY", hosts.lab().registry()));
    Files.writeString(parts.resolve("Dockerfile"), PARTS_DOCKERFILE);
    Files.writeString(parts.resolve(".env"), "TOKEN=12345\n");
    Files.writeString(parts.resolve(".dockerignore"), ".env\n");

    var images = CompletableFuture.runAsync(this::provideStandIns);
    var inventory =
        """
        cluster: lab
        ssh: {user: ubuntu}
        hosts: [{address: %s, role: manager}, {address: %s, role: worker}, {address: %s, role: worker}]
        """
            .formatted(browser.addresses().toArray());
    var file = operator.write("hosts.yaml", inventory);
    operator.type("bootstrap apply --yes --open-firewall -f " + file).ok();
    operator.type("swarm update --acme-url https://acme.test:14000/dir").ok();
    images.join();
    operator.disconnect();
    hosts.lab().distance(Duration.ofMillis(100));
    sh("DOCKER_CONTEXT= DOCKER_TLS_VERIFY= docker context create desktop --docker host=unix:///none")
        .ok();
  }

  /// Pushes stand-in images to the lab's mirror of Docker Hub, from which the workers pull them.
  private void provideStandIns() {
    var registry = hosts.lab().registry();
    var engine = "unix://" + hosts.host(1).root().resolve("run/docker.sock");
    run("./example-images", engine, registry);
    run("./application-images", "fetch", "django");
    run("./application-images", "push", registry, "django");
    var script =
        """
        export HOME=$1 DOCKER_HOST=$2; registry=$3
        python=$registry/library/$(sed -n 's/^FROM //p' ~/django/Dockerfile)
        docker pull -q $registry/apps/django; docker tag $registry/apps/django $python
        docker push -q $python; docker rmi $registry/apps/django $python
        echo FROM $registry/test/nginx | docker build - -o \\
          type=registry,name=$registry/test/zstd,oci-mediatypes=true,compression=zstd,force-compression=true
        """;
    run("sh", "-ec", script, "sh", operator.home().toString(), engine, registry);
  }

  @Test
  @Order(1)
  void the_hint_leads_to_one_build_of_django_on_a_worker() throws IOException {
    sh("cd django; skep env set SITE=%s SECRET_KEY=key DB_PASSWORD=word".formatted(Browser.SITE))
        .ok();
    var refused = sh("cd django; DOCKER_TLS_VERIFY= skep up");
    assertThat(refused.exit()).isOne();
    assertThat(refused.stdout()).contains("no Engine", "`--build-on " + CONTAINERD + "`");
    long before = receivedBytes();

    var up = sh("cd django; skep up --build-on " + CONTAINERD).ok();

    assertThat(up)
        .containsOnlyOnce("building ")
        .contains("building notes-beat, notes-migrate, notes-web, notes-worker on " + CONTAINERD)
        .doesNotContain("pushed", "warning:", "Reading the volumes of notes-");
    assertThat(receivedBytes() - before).as("the base is far larger").isLessThan(10 << 20);
    Project.eventually(() -> assertThat(browser.open("/").body()).contains("<h1>Notes</h1>"));
    BuildKit.assertHasBuiltOn(hosts.host(2));
    assertThat(sh("cd django; skep up --build-on " + CONTAINERD).ok())
        .contains("notes is up to date");
  }

  /// Returns how many bytes this machine has received from the lab's network.
  private long receivedBytes() throws IOException {
    var name = NetworkInterface.getByInetAddress(InetAddress.ofLiteral(hosts.lab().address()));
    var counter = Path.of("/sys/class/net", name.getName(), "statistics/rx_bytes");
    return Long.parseLong(Files.readString(counter).strip());
  }

  @Test
  @Order(2)
  void the_variable_builds_an_edit_with_the_classic_store_and_a_rollback_undoes_it() {
    sh("cd django; echo EDITED >>notes/templates/index.html").ok();

    assertThat(sh("cd django; SKEP_BUILD_ON=%s skep up".formatted(CLASSIC)).ok())
        .contains("notes-worker on " + CLASSIC);

    BuildKit.assertHasBuiltOn(hosts.host(3));
    Project.eventually(() -> assertThat(browser.open("/").body()).contains("EDITED"));
    sh("cd django; skep rollback").ok();
    Project.eventually(
        () -> assertThat(browser.open("/").body()).contains("Notes").doesNotContain("EDITED"));
    sh("cd django; skep down -t 1").ok();
  }

  @Test
  @Order(3)
  void secrets_ignored_files_and_built_bases_work_and_all_nodes_get_the_image() {
    for (var node : WORKERS) {
      step("echo %s >/builder".formatted(node));

      sh("cd parts; skep up --build-on " + node).ok();

      assertAllRun(node);
      assertThat(inApp(1, "cat /base /length; ls -A /src").lines())
          .contains("base", "5", "step")
          .doesNotContain(".env");
    }
    assertNodesHaveOnlyNamesOfSkep();
  }

  @Test
  @Order(4)
  void a_build_that_fails_or_is_cancelled_changes_nothing() {
    var before = namesAndServices();

    step("echo broken step; exit 1");
    var failed = sh("cd parts; skep up --build-on " + CLASSIC);
    assertThat(failed.exit()).isOne();
    assertThat(failed.stdout()).contains("broken step", "nothing was changed");

    step("exec sleep 777");
    for (var signal : List.of("TERM", "KILL")) {
      var up = startSlowBuild(2);
      sh("kill -%s $(cat pid)".formatted(signal)).ok();
      assertThat(up.join().exit()).isNotZero();
      hosts.await(2, "! pgrep -f '^sleep 777'");
    }

    assertThat(namesAndServices()).isEqualTo(before);
    assertNodesHaveOnlyNamesOfSkep();
  }

  private CompletableFuture<Result> startSlowBuild(int host) {
    var line = "cd parts; echo $$ >../pid; exec skep up --build-on " + WORKERS.get(host - 2);
    var up = CompletableFuture.supplyAsync(() -> sh(line));
    hosts.await(host, "pgrep -f '^sleep 777'");
    return up;
  }

  @Test
  @Order(5)
  void a_deployer_is_refused() {
    var manager = hosts.host(1).publicAddress();
    sh("""
    ssh-keygen -q -t ed25519 -N '' -f ci.key
    skep user add ci --key ci.key.pub --role deploy --stack parts
    ssh-keyscan -t ed25519 %s >ci.hosts
    { echo IdentityFile ~/ci.key; echo UserKnownHostsFile ~/ci.hosts; } >ci.config
    skep context create ci --ssh-config ~/ci.config --host ssh://skep-access@%1$s
    """
            .formatted(manager))
        .ok();

    var refused = sh("cd parts; skep --context ci up --build-on " + CLASSIC);

    assertThat(refused.exit()).isOne();
    assertThat(refused.stdout()).contains("only administrators may build on a node");
    assertThat(sh("cd parts; DOCKER_TLS_VERIFY= skep --context ci up").stdout())
        .contains("no Engine")
        .doesNotContain("--build-on");
  }

  @Test
  @Order(6)
  void after_a_power_cut_a_damaged_cache_is_refused_and_the_advice_repairs_it() {
    var cutOff = startSlowBuild(3);
    hosts.host(3).kill();
    assertThat(cutOff.join().stdout()).contains("cannot build on " + CLASSIC, "no service was");
    restart(3);
    // The power cut cannot damage an image that is built after it, so the test empties a file of
    // that image in the build cache.
    sh("mkdir lone; cd lone; echo 'services: {app: {build: .}}' >compose.yaml").ok();
    sh("cd lone; printf 'FROM scratch\\nCOPY marked /\\n' >Dockerfile; date >marked").ok();
    sh("cd lone; unset DOCKER_CONTEXT BUILDX_BUILDER DOCKER_TLS_VERIFY; docker -H unix://%s build ."
            .formatted(hosts.host(3).root().resolve("run/docker.sock")))
        .ok();
    ImageDamage.emptyFiles(hosts.host(3), "marked");
    var build = "cd lone; skep compose build --build-on " + CLASSIC;

    var refused = sh(build);

    assertThat(refused.exit()).isOne();
    assertThat(refused.stdout()).contains("damaged", "`sudo docker builder prune -af`");
    hosts.host(3).ssh("sudo docker builder prune -af").ok();
    sh(build).ok();
  }

  @Test
  @Order(7)
  void a_finished_build_is_on_disk() {
    step("echo durable >/builder");
    sh("cd parts; skep compose build --build-on " + CONTAINERD).ok();
    hosts.host(2).kill();
    restart(2);

    var newest =
        "$(docker images --format {{.Repository}}:{{.Tag}} skep.local/built/here | head -1)";
    assertThat(hosts.sh(2, "docker run --rm %s cat /builder".formatted(newest)))
        .isEqualTo("durable");
    sh("cd parts; skep up --no-build").ok();
    assertAllRun("durable");
  }

  private void restart(int host) {
    var ready = "skep node ls | grep '%s.*Ready'".formatted(WORKERS.get(host - 2));
    Await.within(LIMIT, "the node is down", () -> sh(ready).exit() != 0);
    hosts.host(host).start();
    Await.within(LIMIT, "the node is ready", () -> sh(ready).exit() == 0);
  }

  @Test
  @Order(8)
  void the_legacy_builder_builds_on_a_drained_node_but_not_on_another_services_image() {
    var legacy = "DOCKER_BUILDKIT=0 skep up --build-on ";
    assertThat(sh("cd parts; " + legacy + CLASSIC).stdout()).contains("without buildx");
    sh("cd lone; printf 'FROM %s\\nCOPY marked /\\n' >Dockerfile"
            .formatted(hosts.lab().image("nginx")))
        .ok();

    for (var node : WORKERS) {
      sh("skep node update --availability drain " + node).ok();
      sh("cd lone; echo %s >marked; %s%1$s".formatted(node, legacy)).ok();

      assertThat(sh("cd lone; skep exec app cat /marked").ok()).isEqualTo(node);
    }
  }

  @Test
  @Order(9)
  void a_build_that_fills_the_disk_says_so_and_the_advice_frees_the_build_cache() {
    step("exec sleep 777");
    var filling = startSlowBuild(2);
    hosts.sh(
        2,
        "fallocate -l $(($(df -B1 --output=avail /var/lib/docker | tail -1) - 1500000000)) /var/lib/docker/filler");
    hosts.sh(2, "kill -KILL $(pgrep -f '^sleep 777')");
    assertThat(filling.join().stdout())
        .contains("disk is nearly full", "`sudo docker builder prune -af`");
    hosts.sh(2, "rm /var/lib/docker/filler");
    var cache = "skep node df --format {{.BuildCacheBytes}} " + CONTAINERD;
    assertThat(sh(cache).ok()).isNotEqualTo("0");

    hosts.host(2).ssh("sudo docker builder prune -af").ok();

    Project.eventually(() -> assertThat(sh(cache).ok()).isEqualTo("0"));
    sh("skep node update --availability active " + CONTAINERD).ok();
    Project.eventually(() -> assertThat(inApp(2, "cat /builder")).isEqualTo("durable"));
  }

  @Test
  @Order(10)
  void a_project_in_place_builds_on_no_other_node() {
    var refused =
        hosts
            .host(1)
            .ssh(
                "mkdir own; cd own; echo 'services: {app: {build: .}}' >compose.yaml; sudo skep up --in-place --build-on "
                    + CLASSIC);

    assertThat(refused.exit()).isEqualTo(2);
    assertThat(refused.stdout() + refused.stderr()).contains("own runs in place");
  }

  /// Sets the script that the last step of the project `parts` runs.
  private void step(String script) {
    operator.write("parts/step", script);
  }

  private String inApp(int host, String script) {
    return hosts.sh(
        host,
        "docker exec $(docker ps -lq -f name=parts_app -f status=running) sh -c '%s'"
            .formatted(script));
  }

  private void assertAllRun(String builder) {
    for (int host = 1; host <= 3; host++) {
      assertThat(inApp(host, "cat /builder")).isEqualTo(builder);
    }
  }

  private String namesAndServices() {
    return sh("""
    skep image ls --format '{{.Name}} {{.ID}}' | grep '^parts.*:latest'
    skep service inspect -f {{.Spec.TaskTemplate.ContainerSpec.Image}} parts_app parts_base
    """)
        .ok();
  }

  private void assertNodesHaveOnlyNamesOfSkep() {
    for (int host : List.of(2, 3)) {
      hosts.await(host, "! docker images | grep -E '^(skep.invalid|parts-|notes-)'");
    }
  }

  private static void run(String... command) {
    Result.of(LIMIT, List.of(command)).ok();
  }

  /// Runs lines in the laptop's home, and prints them. The result has both streams as its output.
  private Result sh(String lines) {
    var began = Instant.now();
    var result =
        Result.of(
            LIMIT,
            List.of(
                "env",
                "--chdir=" + operator.home(),
                "HOME=" + operator.home(),
                "JAVA_HOME=" + System.getProperty("java.home"),
                "SKEP_CACHE=" + Path.of("target/aot").toAbsolutePath(),
                "SKEP_SSH_CONFIG=" + operator.sshConfig(),
                "sh",
                "-ec",
                LAPTOP + lines));
    System.out.printf(
        "%s $ %s%n%s[exit %d after %d s]%n",
        began,
        lines,
        result.stdout(),
        result.exit(),
        Duration.between(began, Instant.now()).toSeconds());
    return result;
  }
}
