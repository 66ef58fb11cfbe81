package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Old pulled images leave the disks, and the others need no registry. Host 1 has the containerd
/// store and host 2 the classic one.
@Tag("slow")
@SuppressWarnings("NullAway.Init") // set before the test needs it
@DeletesHosts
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

  /// Pushes five versions, and removes them here.
  private static final String PUSH =
      """
      set -e
      for round in 1 2 3 4 5; do
        docker run --name layer --network none --entrypoint sh $base -c "echo round$round >/round"
        docker commit layer $repository:$round; docker rm layer
        docker push -q $repository:$round; docker rmi $repository:$round
      done
      """;

  private Skep skep;

  @Test
  void old_images_go_and_a_crash_or_a_rollback_needs_no_registry() throws IOException {
    skep = Skep.onNewHosts(2, "--containerd-store", "h1");
    try {
      skep.form("worker");
      var names = "base=%s repository=%s\n".formatted(skep.image("nginx"), skep.image("rounds"));
      skep.shell(2, names + PUSH).ok();
      try (var registry = new RegistryProxy(skep.lab())) {
        deployAndPrune(registry);
      }
      withoutRegistry();
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  private void deployAndPrune(RegistryProxy registry) {
    var image = registry.image("rounds:moving");
    skep.shell(1, "cat >/tmp/shop.yaml <<'END'\n" + FILE.replace("IMAGE", image) + "END").ok();
    var digests = new ArrayList<String>();
    for (int round = 1; round <= 5; round++) {
      registry.moveTo(Integer.toString(round));
      skep.ok(1, "up", "-f", "/tmp/shop.yaml");
      var format = "{{.Spec.TaskTemplate.ContainerSpec.Image}}";
      digests.add(skep.ok(1, "service", "inspect", "-f", format, "shop_web").strip());
    }
    skep.shell(2, "docker tag %s mine".formatted(digests.get(1))).ok();

    // A file takes all but 2 GiB of the disk, which is below the reserve. It writes no data.
    var fill = "fallocate -l $(($(df --output=avail -k /var/lib/docker | tail -1) - 2097152))K ";
    skep.shell(2, fill + "/var/lib/docker/filler").ok();

    assertThat(skep.ok(1, "image", "prune", "--dry-run"))
        .contains("would remove " + digests.get(1));
    Await.within(
        Skep.SOON,
        "the full host has removed its old images",
        () -> present(2, digests).equals(List.of(false, true, false, true, true)));
    skep.shell(2, "rm /var/lib/docker/filler").ok();
    assertThat(skep.ok(1, "image", "prune").lines())
        .containsExactlyElementsOf(
            digests.subList(0, 3).stream().map(it -> "docker-node01: removed " + it).toList());
    assertThat(present(1, digests)).containsExactly(false, false, false, true, true);
    assertThat(skep.ok(1, "logs", "shop_web").lines())
        .as("the logs of the removed containers")
        .filteredOn(line -> line.contains("started round3"))
        .hasSize(2);

    skep.ok(1, "rollback", "-p", "shop", "--to", "3");
    awaitRound(3);
  }

  private void withoutRegistry() {
    assertThat(skep.run(1, "up", "-f", "/tmp/shop.yaml").stderr()).contains("cannot pull");
    skep.ok(1, "image", "prune");
    for (int host : HOSTS) {
      skep.shell(host, "docker kill " + skep.containers(host, "shop_web").getFirst()).ok();
    }
    awaitRound(3);

    skep.ok(1, "rollback", "-p", "shop");
    awaitRound(5);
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
}
