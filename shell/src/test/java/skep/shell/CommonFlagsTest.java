package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.ProjectUse;

/// The commands of the first help page take the same flags for the same purposes.
final class CommonFlagsTest {
  private static final List<Command> FIRST_PAGE =
      Commands.table().commands().stream()
          .filter(it -> it.path().size() == 1 || name(it).matches("env .*|job run|bootstrap apply"))
          .toList();

  @TempDir Path home;

  private static String name(Command command) {
    return String.join(" ", command.path());
  }

  private static boolean has(Command command, String flag, String letter) {
    return command.option(flag).filter(it -> it.letter().equals(letter)).isPresent();
  }

  @Test
  void all_that_act_on_a_project_take_p() {
    assertThat(FIRST_PAGE)
        .filteredOn(it -> it.projectUse() != ProjectUse.NONE && !has(it, "--project-name", "-p"))
        .map(CommonFlagsTest::name)
        .as("the commands for the whole swarm, or for this program")
        .isSubsetOf("completion", "events", "help", "info", "rehearse", "version");
  }

  @Test
  void an_empty_name_is_refused_before_any_request() {
    assertThat(FIRST_PAGE)
        .filteredOn(it -> has(it, "--project-name", "-p"))
        .hasSizeGreaterThan(15)
        .allSatisfy(command -> {
          var api = new FakeApi();
          var line =
              name(command) + " --project-name=" + " web".repeat(command.positionals().min());
          assertThat(Run.of(api, line).exits(2).err()).contains("name after -p is empty");
          assertThat(api.calls).isEmpty();
        });
  }

  @Test
  void all_that_ask_take_y() {
    assertThat(FIRST_PAGE)
        .filteredOn(it -> it.option("--confirm").isPresent() || it.option("--yes").isPresent())
        .filteredOn(it -> !has(it, "--yes", "-y"))
        .map(CommonFlagsTest::name)
        .isEmpty();
  }

  @Test
  void all_that_wait_take_no_wait() {
    assertThat(FIRST_PAGE)
        .filteredOn(it -> it.option("--timeout").isPresent() || name(it).equals("backup"))
        .filteredOn(it -> !has(it, "--no-wait", ""))
        .map(CommonFlagsTest::name)
        .as("the result of run is that of its command")
        .containsExactly("run");
  }

  @Test
  void no_letter_has_two_meanings() {
    for (var command : Commands.table().commands()) {
      assertThat(command.options().stream().map(Option::letter).filter(it -> !it.isEmpty()))
          .as(name(command))
          .doesNotHaveDuplicates()
          .noneMatch(it ->
              command.lacking().values().contains(it) || command.lacking().switches().contains(it));
    }
  }

  @Test
  void only_an_identical_context_can_be_created_again() {
    var line = "context create ci --ssh-config /ci-config --host ssh://ci@m1 --host ssh://ci@m2";
    Run.at(home, line).exits(0);
    Run.at(home, line).exits(0).prints("ci\n");
    for (var more :
        List.of("--host ssh://ci@m3", "-i /key", "--jump gate", "--keep-connection=false")) {
      Run.at(home, line + " " + more).exits(4);
    }
    Run.at(home, "context use ci").exits(0);
    Run.at(home, "context ls --format {{.Current}}").prints("false\ntrue\n");
  }

  @Test
  void p_wins_over_the_directory_and_over_a_service_of_the_short_name() throws IOException {
    Files.writeString(
        home.resolve("compose.yaml"), "name: shop\nservices: {web: {image: registry.test/web}}");
    var here = Map.of("HOME", home.toString(), "PWD", home.toString());
    try (var swarm = new VirtualSwarm()) {
      for (var line :
          List.of("up", "up -p staging", "service create --name web registry.test/web")) {
        swarm.skep(here, line).exits(0);
      }

      assertThat(swarm.skep(here, "scale -p staging -y --no-wait web=2").exits(0).out())
          .doesNotContain("converged");
      swarm.skep(here, "restart -p staging web.1").exits(0);
      swarm.skep(here, "why -p staging staging_web").exits(0);
      swarm
          .skep(here, "ps -p staging --format name")
          .prints("staging_web.1\nstaging_web.2\n")
          .complains("");
      assertThat(swarm.skep(here, "changes -p staging").exits(0).out())
          .contains("staging")
          .doesNotContain("shop");
      swarm.skep(here, "scale -p staging shop_web=0").exits(3);
      swarm.skep(here, "ps -p absent").exits(3);
      swarm.skep(here, "ps -p staging -a").exits(2);

      swarm.skep(here, "down -p staging --no-wait").exits(0);
      swarm.skep("service ls --format {{.Name}},{{.DesiredTasks}}").prints("shop_web,1\nweb,1\n");
    }
  }

  @Test
  void p_reaches_nothing_outside_its_project() throws IOException {
    Files.writeString(
        home.resolve("compose.yaml"), "name: shop\nservices: {web: {image: registry.test/web}}");
    var here = Map.of("HOME", home.toString(), "PWD", home.toString());
    try (var swarm = new VirtualSwarm()) {
      swarm.skep(here, "up").exits(0);
      swarm.skep(here, "up -p shop_old").exits(0);
      for (var name : List.of("shop", "shop_lone", "lone")) {
        swarm.skep("service create --name " + name + " registry.test/web").exits(0);
      }

      assertThat(
              List.of(
                  "scale -p shop old_web=0",
                  "scale -p shop lone=0",
                  "restart -p shop old_web.1",
                  "logs -p shop old_web",
                  "logs -p shop old",
                  "changes -p shop old",
                  "changes -p lone",
                  "changes -p node1",
                  "stats -p lone",
                  "stats -p node1"))
          .allSatisfy(line -> swarm.skep(line).exits(3));
      assertThat(swarm.skep("changes -p shop --format {{.Stack}}").exits(0).out().lines())
          .containsOnly("shop");
      swarm.skep("stats -p shop").exits(0);

      swarm.skep(here, "down -p shop_old").exits(0);
      swarm
          .skep("changes -p shop_old --format wide")
          .prints(swarm.skep("changes shop_old --format wide").out());
      swarm.skep("changes -p shop_old web").exits(0);
      assertThat(swarm.skep("logs -p shop_old web").err())
          .as("the command looks for saved logs, of which this swarm has none")
          .contains("no such task or service: shop_old_web");
    }
  }

  @Test
  void p_shows_the_numbers_of_a_removed_project_and_not_of_its_namesakes() {
    var history =
        """
        {"Since":"%1$s","Until":"%1$s","Step":60000000000,"RecordedSince":"%1$s","Series":[
          {"Kind":"node","Name":"shop","Total":{"Time":"%1$s"}},
          {"Kind":"service","Name":"shop_web","Stack":"shop","Total":{"Time":"%1$s"}}]}
        """
            .formatted("2026-01-01T00:00:00Z");
    var api = new FakeApi().on("GET /skep/stats/history", history);

    Run.of(api, "stats -p shop --format name").exits(0).prints("shop_web\n");
  }
}
