package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.Project.eventually;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/// Old pulled images leave the disks, and the others need no registry. Nodes pull with stored
/// logins, pull again after an interrupted pull, and report their disks. Host 1 has the containerd
/// store and host 2 the classic one.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PulledImagesTest {
  private static final List<Integer> HOSTS = List.of(1, 2);

  private static final String FILE =
      """
      name: shop
      services:
        web:
          image: IMAGE
          pull_policy: always
          restart: always
          init: true
          entrypoint: [sh, -c, "echo started $$(cat /round); exec /bin/serve"]
          deploy:
            mode: global
            update_config: {parallelism: 0, monitor: 1ms}
            rollback_config: {parallelism: 0, monitor: 1ms}
      """;

  /// Pushes four versions, and removes them here.
  private static final String PUSH =
      """
      set -e
      for round in 1 2 3 4; do
        docker run --name layer --network none --entrypoint sh $base -c "echo round$round >/round"
        docker commit layer $repository:$round; docker rm layer
        docker push -q $repository:$round; docker rmi $repository:$round
      done
      """;

  /// The user `me` with the password `hush`.
  private static final String HTPASSWD =
      "me:$2b$04$abcdefghijklmnopqrstuuppZFpU9n.F.R29ic//YRPBUgRHbgy9m";

  private final Skep skep = Skep.onNewHosts(2, "--containerd-store", "h1");

  @BeforeAll
  void form() {
    skep.shell(2, "mount -t tmpfs -o size=1g,mode=700 state /var/lib/skep").ok();
    skep.form("worker");
  }

  @AfterAll
  void scrap() {
    Skep.scrap(skep.lab());
  }

  @Test
  @Order(1)
  void old_images_go_and_a_crash_or_a_rollback_needs_no_registry() throws IOException {
    var names = "base=%s repository=%s\n".formatted(skep.image("nginx"), skep.image("rounds"));
    skep.shell(2, names + PUSH).ok();
    try (var registry = new RegistryProxy(skep.lab())) {
      deployAndPrune(registry);
    }
    withoutRegistry();
    skep.ok(1, "stack", "rm", "shop");
  }

  @Test
  @Order(2)
  void nodes_pull_with_the_stored_login() {
    var registry = startRegistry();
    logIn(registry);
    deployAndRollBack(registry);
    revokeLogins(registry);
  }

  @Test
  @Order(3)
  void both_stores_try_the_stored_login_when_a_token_server_refuses_the_first() throws IOException {
    var build =
        """
        set -e
        docker run --name layer --network none %s sh -c 'echo private >/pulled'
        docker commit -c 'CMD ["/bin/serve"]' layer %s; docker rm layer
        docker push -q %2$s; docker rmi %2$s
        """
            .formatted(skep.image("nginx"), skep.image("private:1"));
    skep.shell(2, build).ok();
    try (var registry = new RegistryProxy(skep.lab())) {
      registry.acceptOnly("job", "lasting");
      var script =
          """
          set -e
          echo lasting | skep registry login -u me --password-stdin %1$s
          echo job | docker login -u me --password-stdin %1$s
          skep service create -d --with-registry-auth --name job --stop-grace-period 1s \\
            --replicas 0 --replicas-max-per-node 1 %2$s
          docker logout %1$s
          """
              .formatted(registry.address(), registry.image("private:1"));
      skep.shell(1, script).ok();
      registry.acceptOnly("lasting");

      skep.ok(1, "service", "scale", "-d", "job=2");

      eventually(() -> assertThat(skep.running("job", 1) + skep.running("job", 2)).isEqualTo(2));
      assertThat(skep.ok(1, "service", "ps", "job")).doesNotContain("Rejected");
      assertThat(skep.run(1, "doctor").stdout()).contains("nodes").doesNotContain("the login");
      registry.acceptOnly("another");
      assertThat(skep.run(1, "doctor").stdout()).contains("refuses the login");
      skep.ok(1, "service", "rm", "job");
    }
  }

  /// Leaves on both nodes what a power cut during a pull would.
  @Test
  @Order(4)
  void an_interrupted_pull_is_repeated() {
    var image = skep.image("cut:1");
    skep.shell(
            2,
            """
            set -e
            docker run --name layer --network none %s sh -c 'echo whole >/pulled'
            docker commit -c 'CMD ["/bin/serve"]' layer %s; docker rm layer
            docker push -q %2$s; docker rmi %2$s
            """
                .formatted(skep.image("nginx"), image))
        .ok();
    for (int host : List.of(2, 1)) {
      skep.killDaemon(host);
      skep.shell(
              host,
              "docker pull -q %s && mkdir -p /var/lib/skep/images && echo %1$s >/var/lib/skep/images/pulling"
                  .formatted(image))
          .ok();
      ImageDamage.emptyFiles(skep.host(host), "pulled");
      skep.startDaemon(host);
    }

    var create = "service create -d --name cut --mode global --no-resolve-image " + image;
    eventually(() -> skep.typed(1, create).ok());

    for (int host : HOSTS) {
      eventually(() -> assertThat(skep.running("cut", host)).isOne());
      var container = skep.containers(host, "cut").getFirst();
      assertThat(skep.host(host).exec("docker", "exec", container, "cat", "/pulled").ok())
          .isEqualTo("whole");
    }
  }

  @Test
  @Order(5)
  void a_node_reports_the_disk_of_its_state() {
    assertThat(skep.ok(1, "node", "df", "--format", "json"))
        .doesNotContain("\"-\"")
        .hasLineCount(2);

    skep.shell(
            2,
            "cd /var/lib/skep && fallocate -l $(($(df --output=avail . | tail -1) - 50000))K ballast")
        .ok();

    eventually(() ->
        assertThat(skep.shell(1, "skep node ls 2>&1").ok())
            .contains("has a nearly full disk at /var/lib/skep"));
  }

  private void deployAndPrune(RegistryProxy registry) {
    var image = registry.image("rounds:moving");
    skep.shell(1, "cat >/tmp/shop.yaml <<'END'\n" + FILE.replace("IMAGE", image) + "END").ok();
    var digests = new ArrayList<String>();
    for (int round = 1; round <= 4; round++) {
      registry.moveTo(Integer.toString(round));
      skep.ok(1, "up", "-f", "/tmp/shop.yaml");
      var format = "{{.Spec.TaskTemplate.ContainerSpec.Image}}";
      digests.add(skep.ok(1, "service", "inspect", "-f", format, "shop_web").strip());
    }
    skep.shell(2, "docker tag %s mine".formatted(digests.getFirst())).ok();

    // A file takes all but 2 GiB of the disk, which is below the reserve. It writes no data.
    var fill = "fallocate -l $(($(df --output=avail -k /var/lib/docker | tail -1) - 2097152))K ";
    skep.shell(2, fill + "/var/lib/docker/filler").ok();

    assertThat(skep.ok(1, "image", "prune", "--dry-run"))
        .contains("would remove " + digests.getFirst());
    Await.within(
        Skep.SOON,
        "the full host has removed its old images",
        () -> present(2, digests).equals(List.of(true, false, true, true)));
    skep.shell(2, "rm /var/lib/docker/filler").ok();
    assertThat(skep.ok(1, "image", "prune").lines())
        .containsExactlyElementsOf(
            digests.subList(0, 2).stream().map(it -> "docker-node01: removed " + it).toList());
    assertThat(present(1, digests)).containsExactly(false, false, true, true);
    assertThat(skep.ok(1, "logs", "shop_web").lines())
        .as("the logs of the removed containers")
        .filteredOn(line -> line.contains("started round2"))
        .hasSize(2);

    skep.ok(1, "rollback", "-p", "shop", "--to", "2");
    awaitRound(2);
  }

  private void withoutRegistry() {
    assertThat(skep.run(1, "up", "-f", "/tmp/shop.yaml").stderr()).contains("cannot pull");
    skep.ok(1, "image", "prune");
    for (int host : HOSTS) {
      skep.shell(host, "docker kill " + skep.containers(host, "shop_web").getFirst()).ok();
    }
    awaitRound(2);

    skep.ok(1, "rollback", "-p", "shop");
    awaitRound(4);
    assertThat(skep.ok(1, "service", "ps", "shop_web")).doesNotContain("Rejected");
  }

  private List<Boolean> present(int host, List<String> images) {
    return images.stream()
        .map(image -> skep.shell(host, "docker image inspect " + image).exit() == 0)
        .toList();
  }

  private void awaitRound(int round) {
    var script = "docker exec $(docker ps -q -f name=shop) cat /round";
    Await.within(
        Skep.SOON,
        "round %d runs".formatted(round),
        () ->
            HOSTS.stream()
                .allMatch(host -> skep.shell(host, script).stdout().contains("round" + round)));
  }

  private String startRegistry() {
    var registry = skep.host(1).address() + ":5001";
    skep.shell(
            1,
            """
            set -e
            cd /tmp
            echo '%1$s' >htpasswd
            echo '{version: 0.1, storage: {filesystem: {rootdirectory: /tmp/registry}}, http: {addr: ":5001"},
              auth: {htpasswd: {realm: lab, path: /tmp/htpasswd}}}' >registry.yml
            setsid docker-registry serve registry.yml >registry.log 2>&1 </dev/null &
            docker pull -q %3$s
            curl -s --retry 10 --retry-connrefused http://%2$s/v2/
            echo hush | docker login -u me --password-stdin %2$s
            docker tag %3$s %2$s/app:1
            docker push -q %2$s/app:1
            docker logout %2$s
            docker rmi %2$s/app:1
            """
                .formatted(HTPASSWD, registry, skep.image("nginx:1")))
        .ok();
    return registry;
  }

  private void logIn(String registry) {
    var login = "skep registry login -u me --password-stdin " + registry;
    assertThat(skep.shell(1, "! echo wrong | " + login + " 2>&1").ok())
        .contains("refused the login");
    assertThat(skep.shell(1, "echo hush | " + login + " 2>&1").ok().strip())
        .isEqualTo("stored the login for " + registry);
    assertThat(
            skep.shell(1, "curl -s --unix-socket /run/skep/skep.sock http://skep/skep/registries")
                .ok())
        .contains(registry)
        .doesNotContain("hush");
  }

  private void deployAndRollBack(String registry) {
    for (var value : List.of("one", "two")) {
      skep.shell(
              1,
              """
              cd /tmp
              echo '{services: {web: {image: "%s/app:1", environment: {V: %s}, stop_grace_period: 1s,
                deploy: {placement: {constraints: [node.role==worker]}, update_config: {monitor: 1ms}}}}}' >compose.yml
              skep up -d -p private
              """
                  .formatted(registry, value))
          .ok();
    }
    assertThat(skep.ok(1, "stack", "rollback", "private"))
        .contains("revision 1", "private_web  environment V changed");
    assertThat(skep.ok(1, "service", "inspect", "private_web"))
        .contains("app:1@sha256:")
        .doesNotContain("RegistryAuth");
    assertThat(
            skep.shell(
                    2,
                    "docker inspect -f '{{.Config.Env}} {{.HostConfig.LogConfig}}' $(docker ps -q -f name=private)")
                .ok())
        .contains("V=one", "max-file:5 max-size:10m");

    // Docker's client, on the node that has not run the image.
    skep.shell(
            1,
            "docker -H unix:///run/skep/skep.sock service create -d --name theirs --constraint node.role==manager %s/app:1"
                .formatted(registry))
        .ok();
    assertThat(skep.ok(1, "service", "inspect", "theirs")).contains("app:1@sha256:");
    Await.within(Skep.SOON, "Docker's service runs", () -> skep.running("theirs", 1) == 1);
  }

  /// The registry reads its file of passwords again when that has changed.
  private void revokeLogins(String registry) {
    var script =
        """
        set -e
        echo hush | docker login -u me --password-stdin %1$s
        skep service create -d --with-registry-auth --name own --stop-grace-period 1s \\
          --replicas 2 --replicas-max-per-node 1 %1$s/app:1
        docker logout %1$s
        """
            .formatted(registry);
    skep.shell(1, script).ok();
    eventually(() -> assertThat(skep.running("own", 1) + skep.running("own", 2)).isEqualTo(2));
    assertThat(skep.run(1, "doctor").stdout()).doesNotContain("the login");

    skep.shell(1, "sed -i s/^me:/new:/ /tmp/htpasswd").ok();
    assertThat(skep.run(1, "doctor").stdout().replaceAll("\\s+", " "))
        .contains(registry + " refuses the login for the images of own, private_web, theirs");
    skep.shell(1, "echo hush | skep registry login -u new --password-stdin " + registry).ok();
    assertThat(skep.run(1, "doctor").stdout()).doesNotContain("the login");

    // Each Engine has to pull again, and the service's own login is still refused.
    var format = "{{.Spec.TaskTemplate.ContainerSpec.Image}}";
    var image = skep.ok(1, "service", "inspect", "-f", format, "own").strip();
    skep.ok(1, "service", "rm", "theirs", "private_web");
    skep.ok(1, "service", "scale", "own=0");
    for (int host : HOSTS) {
      skep.shell(
              host,
              "docker rm -f $(docker ps -aq --filter ancestor=%1$s); docker rmi -f %1$s"
                  .formatted(image))
          .ok();
      assertThat(present(host, List.of(image))).containsExactly(false);
    }
    skep.ok(1, "service", "scale", "-d", "own=2");
    eventually(() -> assertThat(skep.running("own", 1) + skep.running("own", 2)).isEqualTo(2));
    assertThat(skep.ok(1, "service", "ps", "own")).doesNotContain("Rejected");
    skep.ok(1, "service", "rm", "own");
  }
}
