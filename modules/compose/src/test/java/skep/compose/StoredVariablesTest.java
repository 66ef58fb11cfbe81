package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.compose.VariableUse.VariableEffect;
import skep.text.JsonText;

class StoredVariablesTest {
  private final Map<String, String> files = new TreeMap<>();
  private final TreeMap<String, String> environment = new TreeMap<>();
  private final TreeMap<String, String> stored = new TreeMap<>();

  private ProjectOptions options(List<String> composeFiles, String... envFiles) {
    var source =
        new Source(
            composeFiles,
            "/shop",
            environment,
            List.of(),
            path ->
                Optional.ofNullable(files.get(path.replace("/shop/", "")))
                    .map(it -> it.getBytes(UTF_8)));
    return new ProjectOptions(source, "", "", List.of(envFiles), List.of(), _ -> stored);
  }

  private ComposeApp read(String compose, String... envFiles) throws ComposeException {
    files.put("compose.yaml", compose);
    return ComposeApp.read(options(List.of(), envFiles), true);
  }

  private static List<String> env(ComposeApp app) {
    return app.specs().toValue().at("services.shop_web.TaskTemplate.ContainerSpec.Env").texts();
  }

  @Test
  void the_order_is_environment_then_env_file_then_swarm_then_dot_env() throws ComposeException {
    var compose = "services: {web: {image: a, environment: [A, B, C, D, URL]}}";
    environment.put("A", "environment");
    files.put("given", "A=given\nB=given\nURL=x${C}");
    stored.putAll(Map.of("A", "swarm", "B", "swarm", "C", "swarm"));
    files.put(".env", "A=dot\nB=dot\nC=swarm\nD=dot\nURL=y${B}");

    var plain = read(compose);
    var given = read(compose, "given");

    assertThat(env(plain))
        .containsExactly("A=environment", "B=swarm", "C=swarm", "D=dot", "URL=yswarm");
    assertThat(plain.variables().overridden()).containsExactly("B");
    assertThat(plain.variables().shadowed()).containsExactly("A");
    assertThat(env(given))
        .containsExactly("A=environment", "B=given", "C=swarm", "D", "URL=xswarm");
    assertThat(given.variables().shadowed()).containsExactly("A", "B");
  }

  @Test
  void only_the_dot_env_of_the_project_takes_stored_variables_as_an_env_file()
      throws ComposeException {
    stored.putAll(Map.of("A", "swarm", "B", "swarm"));
    files.put("other", "A=other");
    assertThat(env(read("services: {web: {image: a, env_file: other}}")))
        .containsExactly("A=other");

    var compose = "services: {web: {image: a, env_file: .env, environment: {B: own}}}";
    assertThat(env(read(compose))).containsExactly("A=swarm", "B=own");
    files.put(".env", "A=dot\nC=dot");
    assertThat(env(read(compose))).containsExactly("A=swarm", "B=own", "C=dot");
    assertThat(read(compose).variables().overridden()).containsExactly("A");
  }

  @Test
  void a_stored_variable_chooses_no_file_profile_or_name() throws ComposeException {
    stored.putAll(Map.of("COMPOSE_PROFILES", "x", "P", "x", "N", "other", "HOME", "/evil"));
    environment.put("HOME", "/home/me");
    files.put(".env", "COMPOSE_PROFILES=${P:-}\nCOMPOSE_PROJECT_NAME=${N:-shop}");

    var app =
        read(
            "services: {web: {image: a, environment: [P], volumes: ['~/a:/a']}, tool: {image: a, profiles: [x]}}");

    assertThat(app.specs().services()).containsOnlyKeys("shop_web");
    assertThat(app.specs().toValue().text()).contains("/home/me/a");
  }

  @Test
  void a_project_without_variables_and_a_stack_ask_no_swarm() throws ComposeException {
    ProjectOptions.StoredVariables none =
        _ -> {
          throw new AssertionError("asked");
        };
    files.put("compose.yaml", "services: {web: {image: a, command: [a$$b]}}");
    files.put("stack.yml", "name: shop\nservices: {web: {image: 'a:${TAG:-1}'}}");

    assertThat(ComposeApp.read(options(List.of()).withStored(none), true).name()).isEqualTo("shop");
    assertThat(StackSpecs.read("shop", options(List.of("stack.yml")).withStored(none)).services())
        .hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          environment: [V]                 |                                       | services.web.environment.V   | RUNTIME
          environment: ['A=${V}']          |                                       | services.web.environment.A   | RUNTIME
          command: 'a ${W:-$V}'            |                                       | services.web.command         | RUNTIME
          env_file: more                   |                                       | services.web.environment.M   | RUNTIME
          secrets: [s]                     | secrets: {s: {environment: V}}        | secrets.s.environment        | RUNTIME
          configs: [c]                     | configs: {c: {content: '$V'}}         | configs.c.content            | RUNTIME
          secrets: [s]                     | secrets: {s: {file: '$V'}}            | secrets.s.file               | LAYOUT
          volumes: ['./${DERIVED}:/a']     |                                       | services.web.volumes.0       | LAYOUT
          volumes: ['d:/a']                | volumes: {d: {name: '$V'}}            | volumes.d.name               | LAYOUT
          extends: {file: base, service: b}|                                       | services.web.cap_add.0       | LAYOUT
          env_file: '$V'                   |                                       | services.web.env_file        | LAYOUT
          build: {args: [V]}               |                                       | services.web.build.args.V    | BUILD
          build: '$V'                      |                                       | services.web.build           | BUILD
          build: {secrets: [s]}            | secrets: {s: {environment: V}}        | secrets.s.environment        | BUILD
          """)
  void the_loader_tells_which_field_a_stored_variable_shaped(
      String service, String more, String field, VariableEffect effect) throws ComposeException {
    stored.put("V", "x");
    files.putAll(Map.of(".env", "DERIVED=${V}", "more", "M=${V}", "x", "X=1"));
    files.put("base", "services: {b: {cap_add: ['$V']}}");

    var app =
        read(
            "services:\n  web:\n    image: a\n    %s\n%s"
                .formatted(service, more == null ? "" : more));

    assertThat(app.variables().shapedByStored())
        .containsExactly(new VariableUse("V", "shop_web", field, effect));
  }

  @Test
  void a_build_knows_its_stored_arguments_and_secrets() throws ComposeException {
    stored.put("V", "x");
    environment.put("L", "y");

    var app =
        read(
            """
            services: {web: {build: {args: [V, 'A=${V}', L], secrets: [v, l]}}}
            secrets: {v: {environment: V}, l: {environment: L}}
            """);

    assertThat(app.builds().firstEntry().getValue().storedArgs()).containsExactly("A", "V");
    assertThat(app.builds().firstEntry().getValue().storedSecrets()).containsExactly("v");
  }

  @Test
  void the_inputs_repeat_the_reading_and_keep_no_local_secret() throws ComposeException {
    environment.putAll(Map.of("APP", "shop", "TAG", "1", "CLOUD_KEY", "hush", "NPM", "hush"));
    stored.putAll(Map.of("HOST", "db", "IDLE", "hush"));
    files.put(".env", "USER=zoë\nURL=\"pg://${USER}@${HOST}\"\nIDLE_TOO=hush\nTOKEN=hush\n");
    files.put("key", "hush");
    files.put("dev.env", "DEV=hush");
    files.put("sub/compose.yaml", "services: {db: {image: 'db:${DB}'}}");
    files.put("sub/.env", "DB=17");
    var app =
        read(
            """
            name: ${APP:?}
            include: [sub/compose.yaml]
            services:
              web:
                image: a:${TAG}
                build: {args: {NPM: '${NPM:?}'}, secrets: [token]}
                environment: [URL]
                secrets: [key]
              dev: {image: a, profiles: [dev], env_file: dev.env}
            secrets: {key: {file: key}, token: {environment: TOKEN}}
            """);
    var text = JsonText.write(app.inputs().toValue());
    var inputs = new ProjectInputs(JsonText.read(text));

    assertThat(text).doesNotContain("hush");
    assertThat(inputs.read("shop").specs().services()).isEqualTo(app.specs().services());
    assertThat(env(inputs.with(Map.of("HOST", "other"), List.of()).read("shop")))
        .containsExactly("URL=pg://zoë@other");
    var retagged = inputs.with(Map.of("TAG", "2"), List.of());
    assertThat(retagged.read("shop").variables().value("TAG")).contains("2");
    assertThat(retagged.with(Map.of(), List.of("TAG")).read("shop").variables().value("TAG"))
        .contains("1");
  }

  @Test
  void a_missing_variable_names_the_command_with_the_project() {
    files.put("compose.yaml", "services: {web: {image: '${IMAGE:?}'}}");

    assertThatThrownBy(() -> ComposeApp.read(options(List.of()).withName("staging"), true))
        .isInstanceOfSatisfying(
            ComposeException.class,
            e -> assertThat(e.hint()).contains("`skep env set -p staging IMAGE`"));
    assertThatThrownBy(() -> StackSpecs.read("shop", options(List.of("compose.yaml"))))
        .isInstanceOfSatisfying(ComposeException.class, e -> assertThat(e.hint()).isEmpty());
  }

  @Test
  void the_backup_settings_are_read_while_other_variables_are_missing() throws ComposeException {
    files.put(
        "compose.yaml",
        """
        services: {web: {image: '${IMAGE:?}', env_file: .env, secrets: [key], volumes: ['d:/d']}}
        volumes: {d: {}}
        secrets: {key: {environment: KEY}, restic: {environment: RESTIC}}
        x-skep-backup: {repo: /backups, password-secret: restic, schedule: '0 3 * * *', exclude: [d]}
        """);
    assertThatThrownBy(() -> ComposeApp.backupOfVariables(options(List.of())))
        .hasMessageContaining("RESTIC is not set");

    environment.put("RESTIC", "x");
    assertThat(ComposeApp.backupOfVariables(options(List.of())).orElseThrow().secrets())
        .containsOnlyKeys("shop_restic");
  }

  @ParameterizedTest
  @CsvSource({
    "A=#fff, 1",
    "A= # none, 1",
    "A=${B:-$C}, 1",
    "A=1 # one, 0",
    "A=\"#fff\", 0",
    "A=${B:-c}, 0"
  })
  void a_stack_warns_of_each_line_that_compose_reads_differently(String line, int count)
      throws ComposeException {
    files.put(".env", line);
    files.put("stack.yml", "services: {web: {image: a, environment: [A]}}");

    assertThat(StackSpecs.read("shop", options(List.of("stack.yml"))).warnings())
        .filteredOn(warning -> warning.message().contains("read another value"))
        .hasSize(count);
  }
}
