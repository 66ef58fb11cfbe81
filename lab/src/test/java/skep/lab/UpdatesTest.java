package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What runs on two real hosts after an update or a restart of the Engine, and when the registry
/// moves a tag, is slow, limits its rate or is gone.
@Tag("lab")
@SharedSwarm("worker")
final class UpdatesTest {
  private static final String DOCKER = "docker -H unix:///run/skep/skep.sock ";

  /// Pushes an image with three layers of 4 MB and one with a small layer, and removes both here.
  private static final String PUSH_LAYERS =
      """
      set -e
      add() {
        docker run --name layer --network none "$1" sh -c "head -c $3 /dev/urandom >/$4"
        docker commit -c 'CMD ["/bin/serve"]' layer "$2"
        docker rm layer
      }
      add $base $large 4000000 a; add $large $large 4000000 b; add $large $large 4000000 c
      add $base $small 1000 d
      docker push -q $large; docker push -q $small
      docker rmi $large $small
      """;

  private static Skep skep;

  @BeforeAll
  static void use(Skep shared) {
    skep = shared;
  }

  @AfterEach
  void removed() {
    skep.shell(1, DOCKER + "service ls -q | xargs -r " + DOCKER + "service rm");
    Await.within(Skep.SOON, "it is gone", () -> skep.running("web", 1, 2) == 0);
  }

  private static Result service(String line) {
    var result = skep.typed(1, "service " + line);
    var _ = result.ok();
    return result;
  }

  private static List<String> containers() {
    return Stream.of(1, 2).flatMap(host -> skep.containers(host, "web").stream()).toList();
  }

  /// The image ids of the containers of `web`, as the Engines have them.
  private static List<String> images() {
    var script = "docker ps -q -f name=web | xargs -r docker inspect -f '{{.Image}}'";
    return Stream.of(1, 2).flatMap(host -> skep.shell(host, script).ok().lines()).toList();
  }

  private static String imageId(String version) {
    var image = skep.image("nginx:" + version);
    return skep.shell(
            1, "docker pull -q %s >/dev/null && docker inspect -f '{{.Id}}' %1$s".formatted(image))
        .ok();
  }

  @Test
  void a_moved_tag_runs_on_every_node_and_the_cached_image_without_a_registry() throws IOException {
    var first = imageId("1");
    var second = imageId("2");
    String image;
    try (var registry = new RegistryProxy(skep.lab())) {
      image = registry.image();
      skep.shell(2, "docker pull " + image).ok();
      registry.moveTo("2");
      service("create --name web --mode global --update-monitor 1ms --no-resolve-image " + image);
      assertThat(images()).containsExactly(second, second).doesNotContain(first);
    }

    var offline = service("update --force --update-parallelism 0 --update-monitor 1ms web");
    assertThat(images()).containsExactly(second, second);
    assertThat(offline.stderr())
        .contains(image + " is the cached image sha256:", "the pull failed");
  }

  @Test
  @Tag("slow")
  void an_update_gets_the_digest_of_a_slow_or_rate_limiting_registry() throws IOException {
    var first = imageId("1");
    var second = imageId("2");
    try (var registry = new RegistryProxy(skep.lab())) {
      var update = "update --image " + registry.image() + " web";
      service("create --name web --update-monitor 1ms --no-resolve-image " + registry.image());
      var kept = containers();
      service(update);
      assertThat(containers()).as("it runs that digest").isEqualTo(kept);

      registry.moveTo("2");
      registry.delayEachRequest(Duration.ofMillis(1100));
      service(update);
      assertThat(images()).containsExactly(second);

      registry.moveTo("1");
      registry.delayEachRequest(Duration.ZERO);
      registry.rateLimitFor(Duration.ofSeconds(4));
      service(update);
      assertThat(images()).containsExactly(first);

      registry.moveTo("2");
      skep.shell(
              1, DOCKER + "service update --no-resolve-image --image " + registry.image() + " web")
          .ok();
      Await.within(Skep.SOON, "it runs the new image", () -> images().equals(List.of(second)));

      registry.rateLimitFor(Duration.ofMinutes(5));
      assertThat(service(update).stderr())
          .contains("tasks keep running " + registry.image() + "@sha256:", "toomanyrequests");
      assertThat(images()).containsExactly(second);
    }
  }

  /// `DockerImagesTest` shows that such a pull may wait for longer than one that has stalled.
  @Test
  @Tag("slow")
  void a_pull_waits_in_the_engines_download_queue() throws IOException {
    var names =
        "base=%s large=%s small=%s\n"
            .formatted(skep.image("nginx"), skep.image("layers"), skep.image("layer"));
    skep.shell(1, names + PUSH_LAYERS).ok();
    try (var registry = new RegistryProxy(skep.lab())) {
      // The three layers could take all of the Engine's download slots for 80 s.
      registry.throttleEachResponse(50_000);
      service("create -d --name web --constraint node.role==manager " + registry.image("layers"));
      var tasks = "curl -s --unix-socket /run/skep/skep.sock http://skep/tasks";
      Project.eventually(() ->
          assertThat(skep.shell(1, tasks).ok())
              .containsPattern("preparing: downloading \\S+ .B of \\S+ MB, \\d+ kB/s"));

      var file =
          "{name: queued, services: {web: {image: '%s', deploy: {placement: {constraints: [node.role==manager]}}}}}"
              .formatted(registry.image("layer"));
      skep.shell(
              1,
              """
              cd /tmp; echo "%s" >queued.yaml; : >queued.log
              setsid sh -c 'skep up -f queued.yaml; echo exit $?' >queued.log 2>&1 </dev/null &
              """
                  .formatted(file))
          .ok();
      awaitInQueuedLog("downloading: queued behind other images");
      registry.throttleEachResponse(Long.MAX_VALUE);
      awaitInQueuedLog("exit 0");
      assertThat(service("ps -q queued_web").ok()).hasLineCount(1);
    }
  }

  private static void awaitInQueuedLog(String text) {
    Project.eventually(() -> assertThat(skep.shell(1, "cat /tmp/queued.log").ok()).contains(text));
  }

  @Test
  void a_loopback_port_stays_there_and_other_clients_replace_no_task() {
    service(
        "create --name web --update-monitor 1ms -p 127.0.0.1:5432:80 -p [::1]:5432:80 "
            + skep.image("nginx"));
    var kept = containers();
    assertOnLoopback(5432);

    skep.shell(1, DOCKER + "service update -d --publish-rm 80 --publish-add 5433:80 web").ok();
    var scale =
        "import docker; docker.DockerClient('unix:///run/skep/skep.sock').services.get('web').scale(2)";
    skep.host(1).exec("/usr/bin/python3", "-c", scale).ok();
    service("wait web");

    assertOnLoopback(5433);
    assertThat(containers()).hasSize(2).containsAll(kept);
  }

  private static void assertOnLoopback(int port) {
    for (int host : List.of(1, 2)) {
      var fetch =
          "curl -sf -m 2 http://127.0.0.1:%d/ && curl -sfg -m 2 http://[::1]:%1$d/".formatted(port);
      Await.within(Skep.SOON, "the port answers", () -> skep.shell(host, fetch).exit() == 0);
      assertThat(skep.shell(host, "ss -Hltn sport = :" + port + " | awk '{print $4}'").ok().lines())
          .containsExactlyInAnyOrder("127.0.0.1:" + port, "[::1]:" + port);
    }
  }

  @Test
  @Tag("slow")
  void a_start_first_update_takes_over_a_host_port() {
    service(
        "create --name web --mode global --update-order start-first --update-monitor 1ms -p mode=host,host-ip=127.0.0.1,published=81,target=80 "
            + skep.image("nginx:1"));

    service("update --image " + skep.image("nginx:2") + " web");

    assertThat(images()).containsExactly(imageId("2"), imageId("2"));
    assertThat(service("ps web").stdout()).contains("127.0.0.1:81->80").doesNotContain("Failed");
    assertThat(skep.shell(2, "ss -Hltn sport = :81 | awk '{print $4}'").ok())
        .isEqualTo("127.0.0.1:81");
  }

  @Test
  @Tag("slow")
  void a_restart_of_the_engine_completes_no_task() {
    var on = " --constraint node.role==worker --restart-delay 1s " + skep.image("nginx");
    service("create --name web --update-monitor 1ms --restart-condition on-failure" + on);
    service("create -d --name job --mode replicated-job" + on);
    service("create --name done --mode replicated-job --entrypoint /bin/true" + on);

    // The second time as in a reboot: the daemon does not see it happen.
    for (boolean isWatched : List.of(true, false)) {
      Await.within(
          Skep.SOON, "both run", () -> skep.running("web", 2) + skep.running("job", 2) == 2);
      if (!isWatched) {
        skep.stopDaemon(2);
      }
      skep.host(2).stopEngine();
      skep.host(2).startEngine();
      if (!isWatched) {
        skep.startDaemon(2);
      }
    }

    Await.within(Skep.SOON, "both run", () -> skep.running("web", 2) + skep.running("job", 2) == 2);
    assertThat(service("ps --no-trunc web job").stdout())
        .contains("stopped from outside")
        .doesNotContain("Complete");
    assertThat(service("ps --format {{.CurrentState}} done").stdout().lines())
        .singleElement()
        .asString()
        .startsWith("Complete");
  }

  /// The setting that docs/network/ports.md recommends.
  @Test
  @Tag("slow")
  void a_range_of_ports_needs_no_process_without_the_userland_proxy() {
    var config = "/etc/docker/daemon.json";
    skep.shell(
            2,
            "cp %s /tmp/daemon.json && sed -i 's/^{/{\"userland-proxy\": false, /' %1$s"
                .formatted(config))
        .ok();
    try {
      skep.host(2).stopEngine();
      skep.host(2).startEngine();
      service(
          "create --name web --update-monitor 1ms --constraint node.role==worker -p 8000-8099:80-179 "
              + skep.image("nginx"));

      assertThat(skep.shell(2, "pgrep -c docker-proxy").stdout().strip()).isEqualTo("0");
      for (int host : List.of(1, 2)) {
        var fetch = "curl -sf -m 2 http://%s:8000/".formatted(skep.host(host).address());
        Await.within(Skep.SOON, "the port answers", () -> skep.shell(1, fetch).exit() == 0);
      }
    } finally {
      skep.shell(2, "cp /tmp/daemon.json " + config).ok();
      skep.host(2).stopEngine();
      skep.host(2).startEngine();
    }
  }
}
