package skep.shell.rules;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.common.watch.SwarmWatch;
import skep.protocol.StackRead;
import skep.shell.context.DaemonApi;
import skep.shell.user.SampleKeys;

/// Over SSH each request costs a round trip, so their number must not follow the project's size.
final class UpRequestsTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  private static List<String> requests(String line) {
    var spy = new RequestSpy(swarm, 1);
    var requests = spy.requests();
    spy.run(Map.of("HOME", "/nowhere"), line).exits(0);
    return requests;
  }

  private ComposeDirectory project(String name, int services, String version) throws IOException {
    var file = new StringBuilder("services:\n");
    for (int i = 0; i < services; i++) {
      file.append(
          "  web%d: {<<: *base, environment: {VERSION: %s, MODE: '${MODE:-}'}}\n"
              .formatted(i, version));
    }
    return ComposeDirectory.create(directory, name).compose(file.toString());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  void up_makes_few_requests_for_any_number_of_services(int services) throws IOException {
    var name = "size" + services;
    var project = project(name, services, "v1");

    // A new image takes one more request, for its digest.
    assertThat(requests(project.line("up"))).hasSizeLessThanOrEqualTo(9);
    assertThat(requests(project.line("up"))).hasSizeLessThanOrEqualTo(4);
    assertThat(requests(project.line("compose up -d"))).hasSizeLessThanOrEqualTo(4);
    assertThat(requests(project(name, services, "v2").line("up"))).hasSizeLessThanOrEqualTo(8);
    assertThat(requests(project.line("up --force-recreate"))).hasSizeLessThanOrEqualTo(8);
  }

  @Test
  void ps_and_status_make_a_fixed_number_of_requests() throws IOException {
    project("fixed", 5, "v1");
    var environment = Map.of("HOME", "/nowhere", "PWD", directory.resolve("fixed").toString());
    swarm.skep(environment, "up").exits(0);

    for (var command : Map.of("ps", 3, "status", 19).entrySet()) {
      var spy = new RequestSpy(swarm, 1);
      var requests = spy.requests();
      spy.run(environment, command.getKey());
      assertThat(requests).as(command.getKey()).hasSize(command.getValue());
    }
  }

  /// `exec` needs one more for its command, which goes over the connection that the last one opens.
  @Test
  void daily_commands_wait_for_few_round_trips() throws IOException {
    project("daily", 5, "v1");
    var environment = Map.of("HOME", "/nowhere", "PWD", directory.resolve("daily").toString());
    swarm.skep(environment, "up").exits(0);
    var limits =
        """
        1 ps
        1 service ls
        2 logs -n 5 web0
        2 exec web0 hostname
        5 restart web0
        5 scale web0=2
        7 why web0
        1 changes
        3 env ls
        4 up
        4 compose up -d
        2 compose ps
        3 compose logs -n 5
        3 compose exec -T web0 hostname
        7 compose restart web1
        """;

    assertSoftly(softly -> {
      for (var row : limits.lines().map(line -> line.split(" ", 2)).toList()) {
        var trips = new RoundTrips(swarm.socket(1));
        var client = ApiClient.over("", "", trips).withTimeout(ScriptedSwarm.REQUEST_TIMEOUT);
        swarm.skep(environment, new DaemonApi(client, _ -> {}), row[1]).exits(0);
        softly
            .assertThat(trips.count())
            .as("%s%n%s%n", row[1], trips)
            .isBetween(1, Integer.parseInt(row[0]));
      }
    });
  }

  /// The events are followed from the second round on, when the first picture is complete.
  @Test
  void the_dashboard_has_its_objects_and_status_after_one_round_trip() throws Exception {
    var trips = new RoundTrips(swarm.socket(1));
    var shown = new CompletableFuture<Void>();
    try (var watch =
        SwarmWatch.of(
            ApiClient.over("", "", trips).withTimeout(Await.LIMIT),
            true,
            view -> {
              if (!view.objects().isEmpty()) {
                shown.complete(null);
              }
            })) {
      watch.start();
      shown.get(Await.LIMIT_SECONDS, TimeUnit.SECONDS);
    }

    var rounds = trips.toString().lines().toList();
    assertThat(rounds).contains("1 GET /swarm", "1 GET /tasks", "1 GET /skep/status");
    assertThat(rounds).contains("1 GET /skep/routes", "1 GET /skep/networks/problems");
  }

  @Test
  void the_reads_that_come_with_the_state_show_a_user_no_more_than_their_routes()
      throws IOException {
    swarm.skep("env set -p theirs MODE=their-password").exits(0);
    swarm.skep(project("theirs", 1, "v1").line("up --no-wait")).exits(0);
    var key = Files.writeString(directory.resolve("key.pub"), SampleKeys.line(1));
    var all = Stream.of(StackRead.values()).map(StackRead::name).collect(joining(","));
    var user = swarm.userClient(1, 1);

    swarm.skep("user add ci --role deploy --stack ours --key " + key).exits(0);
    assertThat(user.get("/skep/stacks/ours?with=" + all).body())
        .contains("theirs_web0")
        .doesNotContain("their-password");
    assertThatThrownBy(() -> user.get("/skep/stacks/theirs?with=" + all))
        .isInstanceOfSatisfying(ApiException.class, e -> assertThat(e.status()).isEqualTo(403));

    swarm.skep("user rm ci").exits(0);
    swarm.skep("user add viewer --role view --stack theirs --key " + key).exits(0);
    assertThat(user.get("/skep/stacks/theirs?with=" + all).body())
        .contains("theirs_web0")
        .doesNotContain("their-password");
    assertThat(swarm.client(1).get("/skep/stacks/theirs?with=" + all).body())
        .contains("their-password");
  }
}
