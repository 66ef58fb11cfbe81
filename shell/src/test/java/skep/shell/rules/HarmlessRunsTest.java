package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A dry or refused `up` leaves the swarm as it was, whatever else the project has changed.
final class HarmlessRunsTest {
  private static final List<String> REFUSALS =
      List.of(
          "up --canary 1m",
          "up --send missing",
          "compose up -d --scale absent=2",
          "up --confirm other",
          "up -p copy");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void whatever_has_changed(long seed) throws IOException {
    var random = new Random(seed);
    try (var bench = new PlanBench(directory)) {
      change(bench, random, 0);
      bench.skep("up").exits(0);
      for (int round = 1; round <= 4; round++) {
        bench.swarm.pass(Duration.ofSeconds(10));
        var before = bench.visibleState();
        change(bench, random, round);
        var flags =
            List.of("", " --in-place", " --keep-data --remove-orphans", " --force-recreate")
                .get(random.nextInt(4));

        bench.skep("up --dry-run" + flags);
        var refused = bench.skep(REFUSALS.get(random.nextInt(REFUSALS.size())) + flags);

        assertThat(refused.exit()).as(refused.out()).isNotZero();
        assertThat(bench.visibleState()).as(refused.err()).isEqualTo(before);
        if (random.nextBoolean()) {
          bench.skep("up --keep-data --remove-orphans").exits(0);
        }
      }
    }
  }

  /// Each call builds another image, and may change files, names and secrets.
  private static void change(PlanBench bench, Random random, int round) throws IOException {
    bench.image("build " + round);
    bench
        .here()
        .write("site.conf", "conf " + random.nextInt(2))
        .write("key", "key " + random.nextInt(2))
        .compose(
            """
            services:
              web: {<<: *base, image: shop/web, build: {dockerfile_inline: FROM scratch}, secrets: [key], ports: ['18080:5432'], volumes: ['./site.conf:/site.conf:ro']}
              db%d: {<<: *base, volumes: ['data%d:/data']}
            volumes: {data0: {}, data1: {}}
            secrets: {key: {file: key}}
            """
                .formatted(random.nextInt(2), random.nextInt(2)));
  }

  @Test
  void the_next_command_does_not_deploy_a_refused_build() throws IOException {
    try (var bench = new PlanBench(directory)) {
      bench
          .here()
          .compose(
              "services: {web: {<<: *base, image: shop/web, build: {dockerfile_inline: FROM scratch}}}");
      bench.skep("up").exits(0);
      var first = bench.swarm.container("shop_web");
      bench.image("refused");

      assertThat(bench.skep("up --canary 1m").exits(4).out()).contains("pushed shop/web");
      bench.swarm.pass(Duration.ofMinutes(30));

      assertThat(bench.skep("image ls").out()).as("it is held").contains("<none>");
      bench.skep("compose up -d --wait").exits(0);
      assertThat(bench.swarm.running("shop_web")).containsExactly(first);

      bench.skep("compose build").exits(0);
      bench.skep("compose up -d --wait").exits(0);
      assertThat(bench.swarm.container("shop_web")).isNotEqualTo(first);
    }
  }
}
