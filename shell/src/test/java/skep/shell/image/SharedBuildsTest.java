package skep.shell.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.model.PushedImage;
import skep.shell.Run;

/// Services with the same `build:` get one build, one delivery and one line of output. A script
/// stands in for `docker`.
final class SharedBuildsTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      here=${0%/*}
      case "$1 $2" in
        "build --help") ;;
        "build "*) echo "$*" | sed 's/ --platform=[^ ]*//; s/ --label=.*//' >>"$here/log" ;;
        "image inspect") [ -e "$here/is-local" ] || [ -s "$here/log" ] && echo '[{"Id": "one"}]' ;;
        save*) echo save >>"$here/log"; cat "$here/built.tar" ;;
      esac
      """;

  private static final String COMPOSE =
      """
      name: shop
      services:
        web: {build: .}
        worker: {build: {context: ./, tags: [extra]}}
        beat: {build: ., image: scheduler}
      """;

  private static final String NAMES = "scheduler:latest, shop-web:latest, shop-worker:latest";

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    Files.writeString(directory.resolve("compose.yaml"), COMPOSE);
    SampleImages.write(directory.resolve("built.tar"), "first");
  }

  private Run skep(String line) {
    var path = directory + ":/usr/bin:/bin";
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", directory.toString(), "PATH", path), line);
  }

  /// Returns the calls of `docker build` and `docker save` since this method last ran.
  private List<String> calls() throws IOException {
    var calls = Files.readAllLines(directory.resolve("log"));
    Files.delete(directory.resolve("log"));
    return calls;
  }

  /// The id of the pushed image of each service: beat, web and worker.
  private List<String> images() {
    return swarm.state().services().values().stream()
        .sorted((a, b) -> a.name().compareTo(b.name()))
        .map(it -> PushedImage.idIn(it.taskSpec().containerSpec().image()).orElseThrow())
        .toList();
  }

  @Test
  void up_builds_and_sends_once_and_every_name_means_the_image() throws IOException {
    assertThat(skep("up --dry-run").exits(0).out()).containsOnlyOnce("would build " + NAMES);

    var out = skep("up").exits(0).out();

    assertThat(calls())
        .containsExactly(
            "build --tag=scheduler --tag=shop-web --tag=shop-worker --tag=extra", "save");
    assertThat(out)
        .containsOnlyOnce("building ")
        .containsOnlyOnce("pushed ")
        .contains("building scheduler, shop-web, shop-worker for", "pushed " + NAMES);
    assertThat(images()).hasSize(3).containsOnly(images().getFirst());
    assertThat(skep("image ls -q").out().lines()).containsExactly(NAMES.split(", ", -1));
    assertThat(skep("up --no-build").exits(0).out()).contains("shop is up to date");
  }

  @Test
  void compose_build_moves_every_name() throws IOException {
    skep("up").exits(0);
    var first = images().getFirst();
    SampleImages.write(directory.resolve("built.tar"), "second");

    assertThat(skep("compose build").exits(0).err()).containsOnlyOnce("pushed ");
    skep("up --no-build").exits(0);

    assertThat(images()).hasSize(3).doesNotContain(first);
  }

  @Test
  void a_one_off_command_leaves_the_build_to_its_deployment() throws IOException {
    skep("up").exits(0);
    var first = images().getFirst();
    SampleImages.write(directory.resolve("built.tar"), "second");
    skep("compose build").exits(0);

    skep("compose run --rm worker exit 0").exits(0);
    swarm.pass(Duration.ofMinutes(1));
    skep("image prune").exits(0);
    skep("up --no-build").exits(0);

    assertThat(images()).hasSize(3).doesNotContain(first);
  }

  @Test
  void a_service_that_the_command_leaves_out_keeps_its_image() throws IOException {
    skep("up").exits(0);
    var first = images().getFirst();
    var _ = calls();
    SampleImages.write(directory.resolve("built.tar"), "second");

    skep("up web").exits(0);
    skep("up --no-build").exits(0);

    assertThat(calls()).containsExactly("build --tag=shop-web", "save");
    assertThat(images().stream().map(first::equals)).containsExactly(true, false, true);
  }

  @Test
  void other_arguments_make_another_build() throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"), COMPOSE.replace("tags: [extra]", "args: [A=1]"));

    skep("up").exits(0);

    assertThat(calls())
        .filteredOn(call -> call.startsWith("build"))
        .containsExactly(
            "build --tag=scheduler --tag=shop-web", "build --tag=shop-worker --build-arg=A");
  }

  @Test
  void an_earlier_build_of_this_machine_is_sent_once() throws IOException {
    Files.createFile(directory.resolve("is-local"));

    assertThat(skep("compose up -d web worker").exits(0).err())
        .containsOnlyOnce("pushed ")
        .contains("shop-web:latest, shop-worker:latest");
    assertThat(calls()).containsExactly("save");

    assertThat(skep("up --no-build -p copy web worker").exits(0).out())
        .containsOnlyOnce("pushed ")
        .contains("copy-web:latest, copy-worker:latest");
  }
}
