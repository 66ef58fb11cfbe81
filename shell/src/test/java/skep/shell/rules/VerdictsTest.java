package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// A deployment has one verdict, which every command and every client gets.
final class VerdictsTest {
  @TempDir Path directory;

  /// Version 1 runs at once. Later ones wait until the test makes them healthy.
  private ComposeDirectory shop(int version) throws IOException {
    return ComposeDirectory.create(directory, "shop")
        .compose(
            """
            x-placed: &placed {<<: *deploy, placement: {constraints: [node.hostname == node3]}}
            services:
              web:
                <<: *base
                command: %s
                environment: {VERSION: "%d"}
                healthcheck: {test: [CMD, "true"]}
                deploy: *placed
            """
                .formatted(version == 1 ? "healthy" : "idle", version));
  }

  @Test
  void the_verdict_is_that_of_the_version_that_was_written_and_outlives_leader_and_client()
      throws IOException {
    try (var swarm = new VirtualSwarm("manager", "manager")) {
      swarm.skep(shop(1).line("up")).exits(0);
      assertThat(swarm.skep("stack wait shop").exits(0).out())
          .startsWith("revision 1 of shop: succeeded in ");

      var known = swarm.running("shop_web");
      var up = swarm.inBackground(shop(2).line("up"));
      swarm.awaitContainer("shop_web", known);
      swarm.skep("stack rollback shop").exits(0);
      assertThat(up.join().exits(1).err())
          .contains("error: release 2 of shop was replaced by release 3 after ");
      assertThat(swarm.skep("stack wait --revision 2 shop").exits(1).err())
          .contains("replaced by release 3", "shop_web: it was rolled back");

      known = swarm.running("shop_web");
      swarm.skep(shop(3).line("up --no-wait")).exits(0);
      var starting = swarm.awaitContainer("shop_web", known);
      var colleague = new RequestSpy(swarm, 3);
      var isFollowing = colleague.seen("/skep/progress", 1);
      var wait = colleague.inBackground("stack wait shop");
      isFollowing.join();
      swarm.killLeader();
      starting.run("healthy");
      var outcome = wait.join().exits(0).out().lines().toList().getLast().split(": ")[1];

      assertThat(outcome).startsWith("succeeded in ");
      assertThat(swarm.skep("stack revisions shop --format {{.Revision}}:{{.Verdict}}").out())
          .isEqualTo("1:succeeded\n2:replaced\n3:succeeded\n4:succeeded\n");
      assertThat(swarm.skep("stack revisions shop").out()).contains(outcome);
      assertThat(swarm.skep("changes shop").out()).containsPattern("release 4 .*" + outcome);
    }
  }

  @Test
  void a_new_leader_knows_that_the_url_of_an_unnamed_service_has_worked() throws IOException {
    var file =
        """
        services:
          proxy: {<<: *base, command: http 80 200 ok, labels: {skep.route.shop.test: 80/http}}
          web: {<<: *base, command: %s, healthcheck: {test: [CMD, "true"]}}
        """;
    try (var swarm = new VirtualSwarm("manager", "manager")) {
      var project = ComposeDirectory.create(directory, "shop");
      swarm.skep(project.compose(file.formatted("healthy")).line("up")).exits(0);
      var known = swarm.running("shop_web");
      var up = swarm.inBackground(project.compose(file.formatted("idle")).line("up web"));
      var starting = swarm.awaitContainer("shop_web", known);
      swarm.container("shop_proxy").run("http 80 502 down");

      swarm.transferLeadership(2);
      starting.run("healthy");

      assertThat(up.join().exits(1).out())
          .contains("rolled back", "http://shop.test does not work");
    }
  }

  @Test
  void the_update_of_one_service_fails_when_another_takes_its_place() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      swarm
          .skep(
              "service create -q --name web --health-cmd true --update-monitor 1ms registry.test/app healthy")
          .exits(0);
      var known = swarm.running("web");
      var update = swarm.inBackground("service update --args idle web");
      swarm.awaitContainer("web", known);

      swarm.skep("service update --args healthy --env-add A=1 web").exits(0);

      assertThat(update.join().exits(1).err())
          .contains("this change of web was replaced before it had succeeded");
    }
  }
}
