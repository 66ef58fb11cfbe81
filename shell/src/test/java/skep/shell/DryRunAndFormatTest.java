package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.client.ApiClient;
import skep.cluster.api.CommandHandler;
import skep.cluster.node.Demo;
import skep.shell.image.SampleImages;
import skep.shell.user.SampleKeys;
import skep.text.JsonText;

/// Runs every command that has `--dry-run` or `--format` against a swarm in this process, whose
/// simulated Engines contact no registry. `bootstrap` needs hosts with SSH and is left to the lab;
/// `compose` has tests of its own.
@Tag("lab")
final class DryRunAndFormatTest {
  /// Commands, their arguments and, where this swarm must refuse, the exit code and the error. A
  /// command without a row runs without arguments.
  private static final String TABLE =
      """
      backup | -p shop | 4 | writes no volume that skep can back up
      certificate inspect, route inspect | web.test
      config inspect, secret inspect | settings
      config update, secret update | settings DIR/stack.yml
      env import | -p blog DIR/variables
      env ls | -p blog
      service purge-logs | --all
      env rm | -p blog A
      env set | -p blog A=2
      image push | --input DIR/image.tar app:2
      image rm | app:1
      ingress inspect, ingress test | 18471
      job run | nightly
      maintenance off | web.test | 3 | no maintenance is on
      maintenance on | web.test
      middleware inspect | gzip
      down | -p shop
      up | -f DIR/stack.yml -p other
      install, uninstall | --prefix DIR/prefix
      logs, restart, stop, service inspect, service logs, service ps | web
      service restart, service rm, service rollback, service stop | web
      start, service start | idle
      why, service why | web
      network create, volume create | new
      network inspect, network rm | spare
      node activate | node2
      node drain, node inspect, node pause, node promote | node4
      node demote | node3
      node forget | node4 | 3 | no writes are known
      node label | node4 zone=a
      node rm | --force node5
      node update | --availability drain node4
      registry login | other.test | 2 | no terminal to ask for the password
      registry logout | registry.test
      service revisions | web
      stack revisions, stack rollback | shop
      releases, rollback | -p shop
      scale, service scale | web=3
      service create | --name new registry.test/web:1
      service update | --image registry.test/web:2 web
      stack deploy | -c DIR/stack.yml other
      stack ps, stack services | shop
      swarm ca | --rotate
      swarm init | --advertise-addr 127.0.0.1 | 1 | already part of a swarm
      swarm join | --token T 127.0.0.1:1 | 1 | already part of a swarm
      swarm join-token | --rotate worker
      swarm leave | --force
      swarm recover | | 4 | nothing to recover
      swarm unlock | | 1 | not locked
      swarm restore | --key-file DIR/key DIR/backup
      swarm transfer-leader | node2
      swarm unlock-key | --rotate
      swarm update | --task-history-limit 3
      user add | --role admin ann
      user rm | ann
      volume home | --empty data node5
      volume inspect, volume rm | data
      volume mv | data node5 | 4 | has no data yet
      volume promote | data | 4 | has no standby copy
      volume snapshots | data | 1 | volume data has no backup plan
      volume update | --label-add a=b data
      """;

  private static final Pattern FORMATS =
      Pattern.compile("\\b(table TEMPLATE|TEMPLATE|table|wide|json|yaml|name)\\b");

  @TempDir static Path directory;
  @AutoClose private static Demo demo;

  @BeforeAll
  static void start() throws IOException {
    demo = Demo.start(false, "test", CommandHandler.NONE);
    Files.writeString(directory.resolve("stack.yml"), "services: {db: {image: registry.test/db}}");
    Files.writeString(directory.resolve("traefik.toml"), "[http.middlewares.gzip.compress]");
    Files.writeString(directory.resolve("variables"), "B=1");
    Files.writeString(directory.resolve("ann.pub"), SampleKeys.line(1));
    SampleImages.write(directory.resolve("image.tar"), "layer");
    Files.writeString(directory.resolve("key"), "0123456789abcdef".repeat(4));
    """
    node wait node1 node2 node3 node4 node5
    node pause node2
    swarm update --autolock
    service create -d --name site -p web.test:80/https registry.test/web:1
    service create -d --name idle --replicas 0 registry.test/web:1
    service create -d --name nightly --schedule @yearly registry.test/web:1
    middleware import DIR/traefik.toml
    image push --input DIR/image.tar app:1
    env set -p blog A=1
    user add --role view --key DIR/ann.pub ann
    network create spare
    config create settings DIR/key
    secret create settings DIR/key
    volume create --node node4 data
    service create -d --name web -p 18471:80 --mount type=tmpfs,dst=/t registry.test/web:1
    service scale web=2
    stack deploy -c DIR/stack.yml shop
    service update -d --label-add a=b shop_db
    stack deploy -c DIR/stack.yml wiki
    service update -d --label-add a=b wiki_db
    swarm backup --key-file DIR/key DIR/backup
    """
        .lines()
        .forEach(line -> skep(line).exits(0));
    Run.live(ApiClient.unix(demo.socket()), "registry login registry.test", "me", "hush").exits(0);
  }

  private static Run skep(String line) {
    var client = ApiClient.unix(demo.socket());
    return Run.live(client, line.replace("DIR", directory.toString()));
  }

  /// Runs a command as its row says, and checks the exit code.
  private static Run run(String command, String flags) {
    var row =
        TABLE
            .lines()
            .map(line -> List.of(line.split(" *\\| *")))
            .filter(cells -> List.of(cells.getFirst().split(", ")).contains(command))
            .findFirst()
            .orElse(List.of(command, ""));
    var run = skep(command + " " + flags + " " + row.get(1));
    if (command.equals("doctor")) {
      // Its exit code is a verdict on the machine that runs this test.
      assertThat(run.out()).contains("daemon");
      return run.complains("");
    }
    if (command.equals("status")) {
      // The swarm has no webhook, which is a gap.
      return run.exits(10).complains("");
    }
    if (row.size() == 2) {
      return run.exits(0);
    }
    assertThat(run.err()).contains(row.get(3));
    return run.exits(Integer.parseInt(row.get(2)));
  }

  private static Stream<String> commandsWith(String flag) {
    return Commands.table().commands().stream()
        .filter(command -> command.option(flag).isPresent())
        .map(command -> String.join(" ", command.path()))
        .filter(command -> !command.matches("(bootstrap|compose) .*"));
  }

  static Stream<String> withDryRun() {
    return commandsWith("--dry-run");
  }

  static Stream<String> withFormat() {
    return commandsWith("--format");
  }

  private static List<String> state() {
    return """
    service ls -q
    network ls -q
    image ls -q
    env ls -p blog --show-values
    registry ls --format {{.Registry}}
    stack revisions --format {{.Revision}} shop
    service inspect -f {{.Spec}} web
    node inspect -f {{.Spec}} node1 node2 node3 node4 node5
    config inspect settings
    secret inspect settings
    volume ls --format {{.Name}}{{.Home}}
    volume inspect -f {{.Labels}} data
    info -f {{.Swarm.Cluster.Spec}}
    swarm unlock-key -q
    swarm join-token -q worker
    """
        .lines()
        .map(line -> skep(line).exits(0).out())
        .toList();
  }

  @ParameterizedTest
  @MethodSource("withDryRun")
  void a_dry_run_reports_and_changes_nothing(String command) {
    var before = state();

    var run = run(command, "--dry-run");

    assertThat(run.out() + run.err())
        .containsPattern("(?i)would|error|nothing to delete|no unused|prefix/bin/skep");
    assertThat(state()).isEqualTo(before);
    assertThat(directory.resolve("prefix")).doesNotExist();
  }

  @Test
  void the_history_has_the_changes_with_their_author() {
    var user = System.getProperty("user.name");

    skep("changes web --format '{{.Action}} {{.User}}@{{.Via}} {{.Details}}'")
        .exits(0)
        .prints(
            "create %1$s@node1 Image: registry.test/web:1\nscale %1$s@node1 Replicas: 1 -> 2\n"
                .formatted(user));
    // `rollback --format` really rolls `shop` back, so another project is asked.
    skep("changes wiki -n 1 --format {{.Details}}").prints("Labels.a added\n");
    assertThat(skep("changes shpo").exits(3).err()).contains("did you mean shop?");
  }

  @ParameterizedTest
  @MethodSource("withFormat")
  void each_format_in_the_help_works(String command) {
    var option =
        Commands.table().find(List.of(command.split(" "))).orElseThrow().option("--format");
    var formats = FORMATS.matcher(option.orElseThrow().help()).results().toList();
    assertThat(formats).isNotEmpty();

    for (var match : formats) {
      var format = match.group().replace("TEMPLATE", "{{json .}}");
      var lines = run(command, "--format '" + format + "'").out().lines().toList();

      // An unknown format would be printed as a template without actions.
      assertThat(lines).as(format).doesNotContain(format).noneMatch(l -> l.contains("<no value>"));
      if (format.equals("json") || format.equals("{{json .}}")) {
        assertThat(lines).as(format).allMatch(line -> JsonText.read(line).isTrue());
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          service inspect | <{{.Spec.TaskTemplate.ContainerSpec.User}}> | <>
          service inspect | {{with .Spec.TaskTemplate.ContainerSpec}}{{.TTY}} {{.Env}} {{len .Env}} {{.Sysctls}}{{end}} | false [] 0 map[]
          service inspect | {{range .Spec.TaskTemplate.ContainerSpec.Mounts}}{{.ReadOnly}}{{end}} | false
          service inspect | {{(index .Spec.TaskTemplate.ContainerSpec.Mounts 0).ReadOnly}} | false
          service inspect | {{eq .Spec.TaskTemplate.ContainerSpec.User ""}} | true
          service inspect | {{json .Spec.TaskTemplate.ContainerSpec.Env}} {{json .JobStatus}} | null null
          service inspect | {{.JobStatus}} {{.JobStatus.JobIteration.Index}} {{not .JobStatus}} | <nil> 0 true
          service inspect | <{{index .Spec.Labels "none"}}> | <>
          service inspect | {{.Spec.Typo}} | <no value>
          node inspect | {{.ManagerStatus.Leader}} | false
          secret inspect | <{{.Spec.Templating.Name}}> | <>
          config inspect | <{{.Spec.Templating.Name}}> | <>
          network inspect | {{len .Services}} | 0
          volume inspect | <{{.Problem}}> {{.Typo}} | <> <no value>
          ingress inspect | {{.Typo}} | <no value>
          route inspect | {{.Typo}} | <no value>
          swarm status | {{.Typo}} | <no value>
          info | {{.Typo}} | <no value>
          """)
  void only_known_fields_have_zero_values(String command, String template, String expected) {
    run(command, "--format '" + template + "'").prints(expected + "\n");
  }
}
