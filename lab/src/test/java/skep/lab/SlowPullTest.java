package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Pulls over a slow line, with a real Engine's download queue.
@Tag("slow")
final class SlowPullTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /// Pushes an image with three layers of 4 MB and one with a small layer, and removes both here.
  private static final String PUSH =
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

  @Test
  void a_pull_waits_in_the_queue_for_more_than_a_minute() throws IOException {
    var skep = Skep.onFreshHosts(1);
    skep.form();
    var names =
        "base=%s large=%s small=%s\n"
            .formatted(skep.image("nginx"), skep.image("layers"), skep.image("layer"));
    skep.shell(1, names + PUSH).ok();
    try (var registry = new RegistryProxy(skep.lab())) {
      // The three layers take all of the Engine's download slots for 80 s.
      registry.throttleEachResponse(50_000);
      skep.typed(1, "service create -d --name large " + registry.image("layers")).ok();
      var status =
          "skep service ps -q large | xargs docker -H unix:///run/skep/skep.sock inspect -f '{{.Status.Message}}'";
      Await.within(LIMIT, "it downloads", () -> skep.shell(1, status).stdout().contains("B/s"));
      var message = skep.shell(1, status).ok().strip();
      skep.shell(
              1,
              "echo \"{name: queued, services: {web: {image: '%s'}}}\" >/tmp/queued.yaml"
                  .formatted(registry.image("layer")))
          .ok();

      var up = skep.host(1).exec(LIMIT, "skep", "up", "-f", "/tmp/queued.yaml");

      assertThat(up.ok() + up.stderr())
          .doesNotContain("nothing arrived")
          .contains("downloading: queued behind other images");
      assertThat(skep.ok(1, "service", "ps", "-q", "queued_web")).hasLineCount(1);
      assertThat(message).matches("preparing: downloading \\S+ .B of \\S+ MB, \\d+ kB/s");
    }
  }
}
