package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// A script stops where a terminal would ask, and an ordinary pipeline gets no question.
final class ScriptQuestionsTest {
  private static final String COMPOSE = "services: {web: {<<: *base, environment: {V: '%s'}}}";

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;
  private Checkouts checkouts;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
    checkouts = Checkouts.create(directory, COMPOSE.formatted("1"));
  }

  private Run in(String person, String line, String... typed) {
    return checkouts.skep(swarm, swarm.client(), person, line, typed);
  }

  private void commit(String person, String version) throws IOException {
    checkouts.of(person).compose(COMPOSE.formatted(version));
    checkouts.commit(person);
  }

  private String version() {
    return swarm.container("shop_web").variable("V").orElseThrow();
  }

  @Test
  void an_older_checkout_stops_and_a_rebased_branch_does_not() throws IOException {
    checkouts.cloneTo("bob");
    commit("ann", "2");
    in("ann", "up").exits(0);
    checkouts.sh("bob", "git fetch -q");

    assertThat(in("bob", "up").exits(9).err())
        .contains("has commits that this checkout lacks", "add --yes");
    assertThat(version()).isEqualTo("2");

    commit("bob", "3");
    in("bob", "up", "n").exits(9);
    assertThat(in("bob", "up").exits(0).err()).startsWith("note: ");
    checkouts.sh("bob", "git reset -q --hard HEAD~");
    in("bob", "up --yes").exits(0);
    assertThat(version()).isEqualTo("1");
  }

  @Test
  void a_script_that_names_its_target_deploys_two_swarms_from_one_directory() throws IOException {
    in("ann", "up").exits(0);
    try (var second = new VirtualSwarm()) {
      var memory = Directories.list(directory.resolve(".local/state/skep/projects")).getFirst();
      // Virtual swarms have the same id.
      Files.writeString(memory, "other\nswarm prod\n");
      for (var line : List.of("up", "up -p shop", "SKEP_CONTEXT=b up")) {
        assertThat(checkouts.skep(second, second.client(), "ann", line).exits(9).err())
            .contains("last went to swarm prod", "--confirm shop");
      }
      assertThat(second.state().services()).isEmpty();
      checkouts.skep(second, second.client(), "ann", "SKEP_CONTEXT=b up -p shop").exits(0);
    }
  }

  @Test
  void a_script_that_names_its_target_deploys_archives() throws IOException {
    checkouts.of("ann").compose(COMPOSE.formatted("${V}")).write(".env", "V=1\n");
    checkouts.sh("ann", "git add -f .env");
    checkouts.commit("ann");
    in("ann", "up").exits(0);
    checkouts.sh("first", "git -C ../../ann/shop archive HEAD | tar x; echo V=2 >.env");

    in("first", "up").exits(9);
    var key = Files.writeString(directory.resolve("ci.pub"), SampleKeys.line(1));
    swarm
        .skep("user add ci --role deploy --image registry.test/ --stack shop --key " + key)
        .exits(0);
    checkouts.skep(swarm, swarm.userClient(1, 1), "first", "SKEP_CONTEXT=a up -p shop").exits(0);
    assertThat(version()).isEqualTo("2");

    checkouts.sh("second", "git -C ../../ann/shop archive HEAD | tar x; echo V=3 >.env");
    checkouts.skep(swarm, swarm.userClient(1, 1), "second", "SKEP_CONTEXT=a up -p shop").exits(0);
    assertThat(version()).isEqualTo("3");
  }

  @Test
  void a_rollback_to_a_failed_release_stops() throws IOException {
    in("ann", "up").exits(0);
    checkouts.of("ann").compose("services: {web: {<<: *base, deploy: *pausing, command: exit 1}}");
    in("ann", "up").exits(1);
    commit("ann", "3");
    in("ann", "up").exits(0);

    assertThat(in("ann", "rollback --to 2").exits(9).err())
        .contains("has not succeeded", "add --yes");
    assertThat(version()).isEqualTo("3");
  }
}
