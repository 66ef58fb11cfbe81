package skep.shell.compose;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.text.ShellWords;
import skep.shell.Commands;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.command.CommandContext;
import skep.text.JsonText;

/// What `skep compose` does without a swarm: its words, and `config`.
final class ComposeGrammarTest {
  /// From the help of Docker Compose 5.5.1, and its hidden switches in the last lines.
  private static final String FLAGS =
      """
      up --abort-on-container-exit --abort-on-container-failure --always-recreate-deps --attach --attach-dependencies --attach-dependencies --build -d --detach --exit-code-from --abort-on-container-exit --force-recreate --menu --detach --no-attach --no-build --no-color --no-deps --no-log-prefix --no-recreate --force-recreate --no-start --pull --quiet-build --quiet-pull --remove-orphans -V --renew-anon-volumes --scale -t --timeout --timestamps --wait --wait-timeout -w --watch -y --yes
      down --remove-orphans --rmi -t --timeout -v --volumes
      ps -a --all --filter --format --no-trunc --orphans -q --quiet --services --status
      logs -f --follow --index --no-color --no-log-prefix --since -n --tail -t --timestamps --until
      exec -d --detach -e --env --index -T --no-tty --privileged -u --user -w --workdir
      run --build --cap-add --cap-drop -d --detach --entrypoint -e --env --env-from-file -i --interactive -l --label --name --no-deps -T --no-tty -p --publish --pull -q --quiet --quiet-build --quiet-pull --remove-orphans --rm -P --service-ports --use-aliases -u --user -v --volume -w --workdir
      restart --no-deps -t --timeout
      create --build --force-recreate --no-build --no-recreate --pull --quiet-pull --remove-orphans --scale -y --yes
      rm -f --force -s --stop -v --volumes
      stop -t --timeout
      start --wait --wait-timeout
      pull --ignore-buildable --ignore-pull-failures --include-deps --policy -q --quiet
      build --build-arg --builder --check -m --memory --no-cache --print --provenance --pull --push -q --quiet --sbom --ssh --with-dependencies
      config --environment --format --hash --images --lock-image-digests --models --networks --no-consistency --no-env-resolution --no-interpolate --no-normalize --no-path-resolution -o --output --profiles -q --quiet --resolve-image-digests --services --variables --volumes
      cp --all -a --archive -L --follow-link --index
      ls -a --all --filter --format -q --quiet
      images --format -q --quiet
      port --index --protocol
      stats -a --all --format --no-stream --no-trunc
      volumes --format -q --quiet
      wait --down-project
      scale --no-deps
      events --json --since --until
      attach --detach-keys --index --no-stdin --sig-proxy
      export --index -o --output
      commit -a --author -c --change --index -m --message -p --pause
      push --ignore-push-failures --include-deps -q --quiet
      version -f --format --short
      build --compress --force-rm --no-rm --parallel --no-ansi --verbose
      pull --parallel --no-parallel
      """;

  private static final String VERBS =
      "bridge attach build commit config cp create down events exec export images kill logs ls pause port ps publish pull push restart rm run scale start stats stop top unpause up version volumes wait watch";

  @Test
  void each_flag_of_compose_is_there_or_refused_with_a_reason() {
    var table = Commands.table();
    for (var line : FLAGS.lines().map(ShellWords::split).toList()) {
      var command = table.find(List.of("compose", line.getFirst())).orElseThrow();
      assertThat(line.subList(1, line.size()))
          .as(command.fullName())
          .allMatch(flag ->
              command.lacking().reasons().containsKey(flag)
                  != command.options().stream()
                      .anyMatch(own -> own.name().equals(flag) || own.letter().equals(flag)));
    }
  }

  @Test
  void each_command_of_compose_is_there_or_names_another_way() {
    var table = Commands.table();
    var absent = table.grammar("compose").absent();

    assertThat(VERBS.split(" ", -1))
        .allMatch(
            verb -> absent.containsKey(verb) != table.find(List.of("compose", verb)).isPresent());
    assertThat(Run.of(new FakeApi(), "compose -f a.yaml watch").exits(2).err())
        .hasLineCount(1)
        .contains("skep compose up -d --build");
  }

  /// Rows with words outside code are for refusals that depend on more than the line.
  @Test
  void the_manual_has_one_table_of_what_is_refused() throws IOException {
    var table = Commands.table();
    var refused = new TreeSet<>(table.grammar("compose").absent().keySet());
    for (var command : table.commands()) {
      command.lacking().reasons().keySet().stream()
          .filter(flag -> command.path().getFirst().equals("compose") && flag.startsWith("--"))
          .forEach(flag -> refused.add(command.path().getLast() + " " + flag));
    }
    var manual = Files.readString(Path.of("../docs/reference/compose.md"));

    assertThat(
            manual
                .substring(manual.indexOf("### What is refused"))
                .lines()
                .filter(row -> row.matches("\\| `[^`]+`(, `[^`]+`)* \\|.*"))
                .flatMap(row -> Stream.of(row.split("\\|", -1)[1].split(",", -1)))
                .map(cell -> cell.replace("`", "").strip()))
        .containsExactlyInAnyOrderElementsOf(refused);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -f a -fb -f=c logs -f web | logs --file a --file=b --file=c -f web
          -p shop --dry-run run -p 80 web -p | run --project-name shop --dry-run=true -p 80 web -p
          --profile up --profile=b up | up --profile up --profile=b
          --env-file a --help | --help --env-file a
          up -f a | up -f a
          --no-ansi --verbose up | up --no-ansi=true --verbose=true
          build --parallel web | build --parallel=-1 web
          --parallel 2 pull --parallel | pull --parallel 2 --parallel=-1
          build --parallel 2 web | build --parallel 2 web
          up --parallel web | up --parallel web
          """)
  void global_flags_move_behind_the_verb(String typed, String meant) {
    assertThat(Commands.table().verbFirst(ShellWords.split("compose " + typed)))
        .isEqualTo(ShellWords.split("compose " + meant));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          up -V --no-recreate | exclude each other
          --all-resources up | works only for config
          up -d --exit-code-from a | exclude each other
          --progress xml up | valid: auto, tty, plain, quiet, json
          --nosuch up | unknown flag: --nosuch
          -f | flag needs an argument: --file
          stop -t soon | invalid argument "soon"
          ps --status up | valid: created
          ps --filter name=a | write status=VALUE
          logs --index 2 | needs one service
          """)
  void a_wrong_line_is_refused_before_the_swarm_is_asked(String line, String message) {
    assertThat(Run.of(new FakeApi(), "compose " + line).exits(2).err()).contains(message);
  }

  @Test
  void a_remote_file_is_refused_with_the_reason(@TempDir Path directory) {
    var environment = Map.of("PWD", directory.toString());
    assertThat(Run.in(environment, new FakeApi(), "compose -f oci://r.test/app:1 config").err())
        .contains("oci://r.test/app:1: remote Compose files are not supported");
  }

  @Test
  void config_reads_named_files_by_the_rules_of_compose(@TempDir Path directory)
      throws IOException {
    Files.writeString(directory.resolve(".env"), "TAG=7\n");
    Files.writeString(
        directory.resolve("a.yaml"),
        """
        name: shop
        services:
          web: {build: ., volumes: ["data:/data"]}
          db: {image: "postgres:${TAG}", profiles: [full], networks: [back]}
        volumes: {data: {}, unused: {}}
        networks: {back: {}}
        """);
    var environment = Map.of("PWD", directory.toString());

    Map.of(
            "config --services", "web\n",
            "config --profiles", "full\n",
            "config --volumes", "data\n",
            "--all-resources config --volumes", "data\nunused\n",
            "config --networks db", "back\n",
            "--profile full config --images", "postgres:7\nshop-web\n",
            "--progress json --no-ansi --verbose config -q", "",
            "config -q", "")
        .forEach((line, out) ->
            Run.in(environment, new FakeApi(), "compose -f a.yaml " + line).exits(0).prints(out));
    var json =
        Run.in(environment, new FakeApi(), "compose -f a.yaml -p other config --format json");
    assertThat(JsonText.read(json.out()).at("volumes.data.name").text()).isEqualTo("other_data");
    assertThat(Run.in(environment, new FakeApi(), "compose -f a.yaml config nosuch").exits(1).err())
        .contains("web, db");
  }

  @Test
  void config_serves_programs(@TempDir Path directory) throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        services:
          web:
            build: {context: ., args: [UNSET, P]}
            ports: ["80:80", "${P:?}:81", "${P}2:82"]
            volumes: ["./conf:/conf", "${D:-./d}:/d"]
            environment: ["A=${P}", P, "B=$$x"]
            mem_limit: ${M:-1g}
            depends_on: [db]
          db: {image: pg, deploy: {restart_policy: {condition: unless-stopped}}}
        """);
    BiFunction<String, String, String> config =
        (port, flags) ->
            Run.in(
                    Map.of(
                        "PWD", directory.toString(), CommandContext.PLUGIN_VARIABLE, "", "P", port),
                    new FakeApi(),
                    "compose config " + flags)
                .exits(0)
                .out();

    var web = JsonText.read(config.apply("81", "--format json")).at("services.web");
    assertThat(JsonText.write(web))
        .contains("\"published\":\"80\"", "\"args\":{\"P\":\"81\"}", directory + "/conf")
        .contains("{\"db\":{\"condition\":\"service_started\",\"required\":true}}");
    assertThat(config.apply("", "--no-interpolate --format json"))
        .contains("\"${P:?}:81\"", "\"${P}2:82\"", "\"${D:-./d}:/d\"", "\"${M:-1g}\"")
        .contains("\"A\": \"${P}\"", "\"P\": null", "\"$$x\"");
    assertThat(config.apply("81", "--hash '*'"))
        .matches("db \\w{64}\nweb \\w{64}\n")
        .contains(config.apply("83", "--hash db"))
        .doesNotContain(config.apply("83", "--hash web"));
  }
}
