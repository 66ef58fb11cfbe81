package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.cluster.sim.VirtualSwarm;
import skep.core.deployments.Deployments;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.ModelJson;
import skep.shell.Run;

/// Every way to change a service of `skep up` gets the verdict and the take-back of `up`.
final class WaysToChangeTest {

  private static final String OLD = "http 80 200 old";

  private static final String SHOP =
      """
      services:
        web:
          image: registry.test/app
          command: %s
          environment: {RUN: "${RUN:-%s}"}
          secrets: [run]
          configs: [run]
          labels: {skep.route.shop.test: 80/http}
          %s
      secrets: {run: {file: ./secret}}
      configs: {run: {file: ./config}}
      volumes: {data: {}}
      """;

  enum Way {
    UP,
    ENV_SET,
    SERVICE_UPDATE,
    DETACHED,
    SERVICE_EDIT,
    DOCKER_CLIENT,
    SECRET,
    CONFIG
  }

  enum Version {
    GOOD("http 80 200 new"),
    CRASHING("exit 3"),
    FAILING("http 80 500 new");

    final String command;

    Version(String command) {
      this.command = command;
    }
  }

  enum Shape {
    START_FIRST("", DeploymentVerdict.ROLLED_BACK),
    STOP_FIRST("deploy: {update_config: {order: stop-first}}", DeploymentVerdict.ROLLED_BACK),
    PAUSING(
        "deploy: {update_config: {order: stop-first, failure_action: pause}}",
        DeploymentVerdict.FAILED),
    WITH_DATA("volumes: ['data:/data']", DeploymentVerdict.FAILED);

    final String keys;
    final DeploymentVerdict afterFailure;

    Shape(String keys, DeploymentVerdict afterFailure) {
      this.keys = keys;
      this.afterFailure = afterFailure;
    }
  }

  @AutoClose private final VirtualSwarm swarm = new VirtualSwarm();
  @TempDir private Path directory;
  private ComposeDirectory project;

  WaysToChangeTest() throws IOException {}

  static Stream<Arguments> cells() {
    return Stream.of(Way.values())
        .flatMap(way -> Stream.of(Shape.values()).map(shape -> Arguments.of(way, shape)));
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("cells")
  void every_cell(Way way, Shape shape) throws IOException {
    each_version_gets_the_verdict_of_up(way, shape);
  }

  @ParameterizedTest
  @CsvSource({
    "UP, START_FIRST",
    "UP, STOP_FIRST",
    "UP, PAUSING",
    "UP, WITH_DATA",
    "ENV_SET, STOP_FIRST",
    "SERVICE_UPDATE, START_FIRST",
    "DETACHED, PAUSING",
    "SERVICE_EDIT, WITH_DATA",
    "DOCKER_CLIENT, STOP_FIRST",
    "SECRET, STOP_FIRST",
    "CONFIG, START_FIRST"
  })
  void each_version_gets_the_verdict_of_up(Way way, Shape shape) throws IOException {
    for (var version : Version.values()) {
      var stack = version.name().toLowerCase(Locale.ROOT);
      deploy(stack, way, shape);
      var expected = version == Version.GOOD ? DeploymentVerdict.SUCCEEDED : shape.afterFailure;

      change(way, shape, stack, version.command).exits(version == Version.GOOD ? 0 : 1);

      var deployments = Deployments.of(swarm.state(), stack);
      assertThat(deployments).as("%s", version).hasSize(2);
      assertThat(deployments.getLast().verdict()).as("%s", version).isEqualTo(expected);
      assertThat(deployments.getLast().author()).isPresent();
      swarm.pass(Duration.ofSeconds(10));
      var service = swarm.state().service(swarm.state().serviceIds().get(stack + "_web"));
      assertThat(service.orElseThrow().rollout().isRollback())
          .isEqualTo(expected == DeploymentVerdict.ROLLED_BACK);
      assertThat(skep("status").out())
          .containsPattern(version == Version.GOOD ? "release +ok" : "release +FAILING");
      assertThat(skep("releases").out().lines().toList().getLast())
          .startsWith("2 ")
          .contains(expected.wire().replace('-', ' '), "web: ");
      skep("down").exits(0);
    }
  }

  private void deploy(String stack, Way way, Shape shape) throws IOException {
    project = ComposeDirectory.create(directory, stack);
    var command = way == Way.SECRET ? "secret run" : way == Way.CONFIG ? "config" : "variable RUN";
    project.write("secret", OLD).write("config", OLD);
    project.write("compose.yaml", SHOP.formatted(command, OLD, shape.keys));
    skep("up --start-empty").exits(0);
  }

  private Run skep(String line, String... typed) {
    var environment =
        Map.of(
            "HOME",
            "/nowhere",
            "PWD",
            project.path().toString(),
            "EDITOR",
            "sh " + project.path().resolve("editor"));
    return swarm.skep(environment, line, typed);
  }

  private Run change(Way way, Shape shape, String stack, String command) throws IOException {
    var web = stack + "_web";
    var file = project.write("next", command).path().resolve("next");
    return switch (way) {
      case UP -> {
        project.write("compose.yaml", SHOP.formatted("variable RUN", command, shape.keys));
        yield skep("up");
      }
      case ENV_SET -> skep("env set 'RUN=%s'".formatted(command));
      case SERVICE_UPDATE -> skep("service update --env-add 'RUN=%s' %s".formatted(command, web));
      case DETACHED -> {
        skep("service update --detach --env-add 'RUN=%s' %s".formatted(command, web)).exits(0);
        yield skep("stack wait " + stack);
      }
      case SERVICE_EDIT -> {
        project.write("editor", "sed -i 's/%s/%s/' \"$1\"".formatted(OLD, command));
        yield skep("service edit " + web, "y");
      }
      case DOCKER_CLIENT -> {
        var service = swarm.state().service(swarm.state().serviceIds().get(web)).orElseThrow();
        var _ =
            swarm
                .client()
                .post(
                    "/v1.47/services/%s/update?version=%d"
                        .formatted(web, service.version().index()),
                    ModelJson.write(service.spec()).replace(OLD, command),
                    stack);
        yield skep("stack wait " + stack);
      }
      case SECRET -> skep("secret update --roll %s_run %s".formatted(stack, file));
      case CONFIG -> skep("config update --roll %s_run %s".formatted(stack, file));
    };
  }
}
