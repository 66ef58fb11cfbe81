package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.image.SampleImages;

/// No later command finds a rejected build by its name. A script stands in for `docker`.
final class RejectedBuildsTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      case "$1 $2" in
        "build --help") echo --load ;;
        "image inspect") echo sha256:unknown ;;
        save*) cat "${0%/*}/build.tar" ;;
      esac
      """;

  enum Rejection {
    TAKEN_BACK,
    PAUSED,
    HELD,
    ROLLBACK
  }

  @AutoClose private VirtualSwarm swarm;
  @TempDir Path directory;
  private String good;

  @BeforeEach
  void deploy() throws IOException {
    swarm = new VirtualSwarm();
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    source("good");
    project(0, "idle", "rollback");
    skep("up").exits(0);
    good = images("shop_web").getFirst();
  }

  private void source(String content) throws IOException {
    SampleImages.write(directory.resolve("build.tar"), "base", content);
  }

  private void project(int gateExit, String command, String failureAction) throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        name: shop
        services:
          gate: {image: registry.test/app, command: exit %d, deploy: {restart_policy: {condition: none}}}
          web:
            build: .
            command: %s
            environment: {LEVEL: "${LEVEL:-info}"}
            depends_on: {gate: {condition: service_completed_successfully}}
            deploy: {update_config: {order: start-first, failure_action: %s}}
        """
            .formatted(gateExit, command, failureAction));
  }

  private Map<String, String> environment() {
    var path = directory + ":/usr/bin:/bin";
    return Map.of("HOME", "/nowhere", "PWD", directory.toString(), "PATH", path);
  }

  private Run skep(String line) {
    return swarm.skep(environment(), line);
  }

  /// The digests of the service's running containers.
  private List<String> images(String service) {
    return swarm.running(service).stream()
        .map(container -> container.task().spec().containerSpec().image().split("@", -1)[1])
        .toList();
  }

  private void reject(Rejection how) throws IOException {
    source("bad");
    switch (how) {
      case TAKEN_BACK -> project(0, "exit 1", "rollback");
      case PAUSED -> project(0, "exit 1", "pause");
      case HELD -> project(1, "idle", "rollback");
      case ROLLBACK -> {}
    }
    skep("up").exits(how == Rejection.ROLLBACK ? 0 : 1);
    if (how == Rejection.ROLLBACK) {
      skep("rollback").exits(0);
    }
    project(0, "idle", "rollback");
  }

  @ParameterizedTest
  @EnumSource
  void commands_that_do_not_build_get_the_image_that_serves(Rejection how) throws IOException {
    reject(how);

    skep("service create -q --name other shop-web idle").exits(0);
    assertThat(images("other")).containsExactly(good);
    for (var line : List.of("run web exit 0", "compose run --rm --no-deps web exit 0")) {
      assertThat(imageOfJob(line)).as(line).endsWith(good);
    }
    // After a failure that leaves the new release deployed, `env set` tries that release again.
    if (how == Rejection.TAKEN_BACK || how == Rejection.ROLLBACK) {
      skep("env set LEVEL=debug").exits(0);
      assertThat(images("shop_web")).containsOnly(good);
    }
    for (var line : List.of("compose up -d", "up --no-build")) {
      skep(line).exits(0);
      assertThat(images("shop_web")).as(line).containsOnly(good);
    }
  }

  private String imageOfJob(String line) {
    var images = new ArrayList<String>();
    var spy = new RequestSpy(swarm, 1);
    spy.before(
        "DELETE /services/",
        () ->
            swarm.client().services().stream()
                .filter(service -> service.spec().mode().isJob() && service.stack().isEmpty())
                .forEach(job -> images.add(job.taskSpec().containerSpec().image())));
    spy.run(environment(), line).exits(0);
    assertThat(images).hasSize(1);
    return images.getFirst();
  }

  @Test
  void a_later_build_keeps_its_name_through_a_rollback() throws IOException {
    source("second");
    skep("up").exits(0);
    var second = images("shop_web").getFirst();
    source("third");
    skep("compose build").exits(0);

    skep("rollback").exits(0);
    skep("compose up -d").exits(0);

    assertThat(images("shop_web")).anyMatch(image -> !List.of(good, second).contains(image));
  }
}
