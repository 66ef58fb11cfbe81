package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// In place, services run the images of their host. Host 1 has the containerd store and BuildKit,
/// and host 2 the classic store and builder. Each is a swarm of its own.
@Tag("lab")
@Tag("slow")
final class HostImagesTest {
  @Test
  void in_place_a_service_runs_what_its_tag_names_on_the_host() throws IOException {
    var script = Files.readString(Path.of("src/test/resources/host-images.sh"));
    var skep = Skep.onNewHosts(2, "--containerd-store", "h1");
    try {
      skep.host(1).install(BuildKit.plugin(), "/usr/local/lib/docker/cli-plugins/docker-buildx");
      var outputs =
          IntStream.of(1, 2)
              .parallel()
              .mapToObj(number -> {
                var host = skep.host(number);
                skep.ok(number, "swarm", "init", "--advertise-addr", host.address());
                var names =
                    "base=%s registry=%s:5001; export DOCKER_BUILDKIT=%d\n"
                        .formatted(skep.image("nginx:1"), host.address(), 2 - number);
                var result = host.exec(Duration.ofMinutes(10), "bash", "-c", names + script);
                return result.stdout() + result.stderr();
              })
              .toList();

      assertThat(outputs).containsOnly("done\n");
    } finally {
      Skep.scrap(skep.lab());
    }
  }
}
