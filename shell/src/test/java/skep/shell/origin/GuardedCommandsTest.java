package skep.shell.origin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Subprocess;
import skep.client.ApiClient;
import skep.cluster.sim.VirtualSwarm;
import skep.common.Exit;
import skep.shell.ClientApi;
import skep.shell.Commands;
import skep.shell.Run;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandTable;
import skep.shell.command.ProjectUse;
import skep.shell.context.DaemonApi;
import skep.shell.dispatch.Shell;
import skep.shell.image.SampleImages;
import skep.shell.names.ProjectFinder;
import skep.shell.names.ShortNames;
import skep.shell.project.CommandProject;

/// Walks the command table in the directory `app` of one repository, while the stack `app` runs
/// from another.
final class GuardedCommandsTest {
  /// They reach the project and do not declare [Command#isReading], so a person has judged each.
  private static final List<String> ONLY_READ =
      List.of(
          "compose config",
          "compose events",
          "compose images",
          "compose logs",
          "compose port",
          "compose ps",
          "compose push",
          "compose stats",
          "compose top",
          "compose volumes",
          "env ls",
          "forward",
          "releases",
          "service wait",
          "volume snapshots");

  /// The arguments of each command that changes the project, by short names.
  private static final String CALLS =
      """
      backup data
      compose attach web
      compose build
      compose commit web
      compose cp web:/a b
      compose create
      compose down
      compose exec web true
      compose export web
      compose fetch
      compose kill
      compose pause
      compose pull
      compose replace data
      compose restart
      compose rm -f
      compose run web true
      compose scale web=2
      compose start
      compose stop
      compose unpause
      compose up -d --no-recreate
      compose wait web
      config update conf compose.yaml
      cp compose.yaml web:/a
      down
      env import compose.yaml
      env rm A
      env set A=2
      exec web true
      job run web
      maintenance off
      maintenance on
      network connect default box
      network disconnect default box
      restart web
      rollback
      run web true
      scale web=0
      secret update key compose.yaml
      service create --network default registry.test/web
      service edit web
      service exec web true
      service restart web.1
      service rollback web
      service scale web=0
      service start web
      service stop web
      service update --force web
      start web
      stop web
      up --restore
      volume backup --schedule off data
      volume home data node2
      volume mv data node2
      volume promote --confirm data data
      volume restore --confirm app_data data compose.yaml
      volume update --scratch data
      volume restic data snapshots
      volume verify data
      """;

  @TempDir static Path root;
  @AutoClose private static VirtualSwarm swarm;
  private final List<String> writes = new ArrayList<>();

  @BeforeAll
  static void deploy() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    var script =
        """
        for repository in ours theirs; do
          mkdir -p $repository/app; git init -q $repository
          cat >$repository/app/compose.yaml <<END
        services: {web: {image: registry.test/web, volumes: ["data:/data"], secrets: [key], configs: [conf]}}
        volumes: {data: {}}
        secrets: {key: {environment: HOME}}
        configs: {conf: {content: text}}
        END
          git -C $repository -c user.name=Ann -c user.email=a@b commit -qm $repository --allow-empty
        done
        """;
    var result = Subprocess.of("sh", "-ec", script).in(root).run();
    assertThat(result.isOk()).as(result.stderr()).isTrue();
    swarm.skep(in("ours"), client(), "up").exits(0);
  }

  private static ApiClient client() {
    return swarm.client();
  }

  private static Map<String, String> in(String repository) {
    return Map.of("HOME", root.toString(), "PWD", root.resolve(repository + "/app").toString());
  }

  private Run theirs(String line) {
    return swarm.skep(in("theirs"), new ClientApi(client(), writes::add), line);
  }

  private static Stream<Command> commands() {
    return Commands.table().commands().stream();
  }

  private static String name(Command command) {
    return String.join(" ", command.path());
  }

  @Test
  void every_command_that_can_reach_the_project_declares_what_it_does_there() {
    var undeclared =
        commands()
            .filter(command -> command.projectUse() == ProjectUse.NONE)
            .filter(command ->
                command.option("--project-name").isPresent()
                    || command
                        .positionals()
                        .usage()
                        .matches(".*(SERVICE|TASK|JOB|VOLUME|NETWORK|SECRET|CONFIG).*"))
            .map(GuardedCommandsTest::name);
    // These create or delete, and take only full names, or have no use for the flag.
    assertThat(undeclared)
        .allMatch(name -> name.matches(".* (create|rm|prune|purge-logs)|compose (ls|version)"));
    assertThat(
            commands()
                .filter(command -> command.projectUse() == ProjectUse.READS && !command.isReading())
                .map(GuardedCommandsTest::name))
        .containsExactlyInAnyOrderElementsOf(ONLY_READ);
    assertThat(commands().filter(command -> command.projectUse().writes()))
        .allMatch(command -> !command.isReading() && command.option("--confirm").isPresent());
  }

  @Test
  void every_command_that_changes_the_project_refuses_another_repository() {
    var calls = new ArrayList<>(CALLS.lines().toList());
    for (var command : commands().filter(each -> each.projectUse().writes()).toList()) {
      var line =
          calls.stream().filter(call -> (call + " ").startsWith(name(command) + " ")).findFirst();
      assertThat(line).as("a call of " + name(command)).isPresent();
      calls.remove(line.orElseThrow());
      assertThat(theirs(line.orElseThrow()).exits(9).err())
          .as(line.orElseThrow())
          .contains("stack app was deployed from", "add --confirm app");
      assertThat(writes).as(line.orElseThrow()).isEmpty();
    }
    assertThat(calls).isEmpty();
  }

  @Test
  void a_full_name_the_flag_or_an_answer_goes_on() {
    for (var line :
        List.of(
            "scale -d app_web=1",
            "scale -d --confirm app web=1",
            "compose -p app start",
            "compose start --confirm app",
            "env set --confirm app B=1",
            "env rm -p app B",
            "compose ps",
            "service inspect web")) {
      assertThat(theirs(line).exits(0).err()).as(line).doesNotContain("deployed from");
    }
    assertThat(theirs("scale --dry-run web=0").exits(0).err()).startsWith("warning: stack app");
    swarm.skep(in("theirs"), client(), "scale -d web=1", "y").exits(0);
    swarm.skep(in("theirs"), client(), "compose stop", "n").exits(9);
    swarm.skep(in("ours"), client(), "compose start", "n").exits(0);
    theirs("scale --confirm other web=0").exits(9);
    theirs("compose stop --confirm other").exits(9);
    theirs("compose -p '' stop").exits(9);
    theirs("compose -p app down").exits(9);
    theirs("compose down -v --confirm app").exits(9);
  }

  @Test
  void rollback_and_releases_are_for_the_project_here_or_the_named_one() {
    Function<String, Run> ours = line -> swarm.skep(in("ours"), client(), line);
    var user = "service inspect web -f {{.Spec.TaskTemplate.ContainerSpec.User}}";
    ours.apply("service update -q --user two web").exits(0);
    ours.apply("service update -q --user three web").exits(0);

    assertThat(ours.apply("rollback 1").exits(2).err()).contains("--to N");
    assertThat(swarm.skep(client(), "rollback").exits(1).err())
        .contains("name the project with -p");
    assertThat(ours.apply("rollback --dry-run").exits(0).out()).contains("Returning app to");
    ours.apply(user).prints("three\n");

    ours.apply("rollback -d").exits(0);
    ours.apply(user).prints("two\n");
    theirs("rollback -d -p app --to 1").exits(0);
    ours.apply(user).prints("\n");

    var format = " --format '{{.Revision}} {{.Rollback}}'";
    var revisions = ours.apply("stack revisions app" + format).exits(0).out();
    ours.apply("releases" + format).prints(revisions);
    swarm.skep(client(), "releases -p app" + format).prints(revisions);
  }

  @Test
  void the_name_of_the_stack_does_not_confirm_a_volume() throws IOException {
    var archive = root.resolve("files.tar");
    SampleImages.write(archive, "any");
    assertThat(theirs("volume restore --confirm app data " + archive).exits(9).err())
        .contains("use --confirm app_data");
    assertThat(writes).isEmpty();
  }

  @Test
  void a_command_that_declares_nothing_cannot_reach_the_project() {
    var forgetful =
        Command.of("wipe", "").takes(Command.Positionals.one("SERVICE")).runs((_, _) -> Exit.OK);
    var context = Run.context(in("theirs"));
    assertThatThrownBy(() ->
            CommandProject.open(
                context, new Arguments(forgetful, new TreeMap<>(), List.of()), List.of()))
        .hasMessage("skep wipe does not declare what it does to the project");
    var live =
        new CommandContext(
            context.console(),
            new DaemonApi(client(), _ -> {}),
            context.pacer(),
            () -> {},
            context.nodeEntry(),
            () -> "test");
    var shell =
        new Shell(
            new CommandTable(Map.of(), List.of(forgetful)),
            live,
            ShortNames.resolver(ProjectFinder.LOCAL));
    assertThat(shell.run(List.of("wipe", "web"))).isEqualTo(3);
    assertThat(shell.run(List.of("wipe", "app_web"))).isZero();
  }
}
