package skep.shell.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.client.ApiPath;
import skep.cluster.sim.VirtualSwarm;
import skep.model.ModelJson;
import skep.model.ProjectSource;
import skep.project.env.SourceCodec;
import skep.protocol.ProjectChange;
import skep.protocol.ProjectChange.ServicesSource;
import skep.shell.ClientApi;
import skep.shell.Run;
import skep.shell.user.SampleKeys;
import skep.text.JsonText;
import skep.text.Value;

/// No omission and no other checkout changes a value of the running release.
final class KeptValuesTest {
  private static final String COMPOSE =
      """
      services:
        web:
          <<: *base
          environment: {KEY: "${KEY:-example}", DEBUG: "${DEBUG:-0}", URL: "${URL:-none}"}
      """;

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;
  private Checkouts checkouts;
  private ComposeDirectory ann;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm();
    checkouts = Checkouts.create(directory, COMPOSE);
    ann = checkouts.of("ann").write(".env", "KEY=s3cr3t\n");
  }

  private Run in(String person, String line, String... typed) {
    var run = checkouts.skep(swarm, swarm.client(), person, line, typed);
    assertThat(run.out() + run.err()).doesNotContain("s3cr3t");
    return run;
  }

  private String value(String name) {
    return swarm.container("shop_web").variable(name).orElse("unset");
  }

  private void useCompose(String text) throws IOException {
    ann.compose(text);
    checkouts.commit("ann");
  }

  private ApiClient deployer() throws IOException {
    var key = Files.writeString(directory.resolve("ci.pub"), SampleKeys.line(1));
    swarm
        .skep("user add ci --role deploy --image registry.test/ --stack shop --key " + key)
        .exits(0);
    return swarm.userClient(1, 1);
  }

  @Test
  void a_fresh_clone_keeps_the_values_and_their_owner_still_edits_them() throws IOException {
    in("ann", "up").exits(0).complains("");
    var container = swarm.container("shop_web");
    checkouts.cloneTo("bob");
    checkouts.cloneTo("eve");

    assertThat(in("bob", "up").exits(0).err()).contains("keeps the swarm's value of KEY");
    in("eve", "up --reset").exits(0);
    in("eve", "compose up -d").exits(0);
    in("eve", "up --dry-run --exit-code").exits(0);
    assertThat(swarm.container("shop_web")).isSameAs(container);
    in("eve", "env ls --format '{{.Name}} {{.UsedBy}} {{.KeptFrom}}'").prints("KEY web .env\n");

    ann.write(".env", "KEY=second\nDEBUG=2\n");
    in("ann", "up").exits(0).complains("");
    assertThat(value("KEY") + value("DEBUG")).isEqualTo("second2");
    in("ann", "env ls -q").prints("");
    in("bob", "up").exits(0);
    ann.write(".env", "DEBUG=2\n");
    in("ann", "up").exits(0).complains("");
    assertThat(value("KEY")).isEqualTo("example");
  }

  @Test
  void env_rm_drops_a_kept_value_and_env_set_replaces_it() throws IOException {
    ann.write(".env", "KEY=s3cr3t\nDEBUG=1\nURL=db://${KEY}@db\n");
    in("ann", "up").exits(0);
    checkouts.cloneTo("bob");
    in("bob", "up").exits(0);

    in("bob", "env rm DEBUG").exits(0);
    in("bob", "env set KEY=new").exits(0);
    assertThat(value("DEBUG") + " " + value("URL")).isEqualTo("0 db://new@db");
    in("bob", "up --dry-run --exit-code").exits(0);
    in("bob", "env ls --format '{{.Name}} {{.KeptFrom}}'").prints("KEY \nURL .env\n");
  }

  @Test
  void a_forgotten_env_file_wins_over_dot_env_and_over_an_older_stored_value() throws IOException {
    ann.write(".env", "KEY=development\n").write("defaults.env", "KEY=s3cr3t\nDEBUG=off\n");
    checkouts.commit("ann");
    in("ann", "env set DEBUG=stored").exits(0);
    in("ann", "up --env-file defaults.env").exits(0);

    in("ann", "up").exits(0);
    assertThat(value("KEY") + value("DEBUG")).isEqualTo("s3cr3toff");

    checkouts.cloneTo("bob").write("defaults.env", "KEY=committed\n");
    in("bob", "up --env-file defaults.env").exits(0);
    assertThat(value("KEY") + value("DEBUG")).isEqualTo("committedstored");
  }

  @Test
  void the_lines_of_missing_env_files_are_kept_and_reach_no_other_service() throws IOException {
    useCompose(
        """
        services:
          web: {<<: *base, env_file: [.env]}
          db: {<<: *base, env_file: [config/db.env], environment: {A: "${KEY:?}", B: "${TOKEN}"}}
        """);
    ann.write("config/db.env", "PASSWORD='s3cr3t $db'\n");
    in("ann", "TOKEN=s3cr3t KEY=other up").exits(0);
    checkouts.cloneTo("bob");

    in("bob", "KEY=other up --keep-value TOKEN").exits(0);

    assertThat(value("KEY") + " " + value("TOKEN") + " " + value("PASSWORD"))
        .isEqualTo("s3cr3t unset unset");
    assertThat(swarm.container("shop_db").variable("PASSWORD")).contains("s3cr3t $db");
    in("bob", "KEY=other up --dry-run --exit-code").exits(0);
    in("bob", "env ls -q").prints("KEY\nTOKEN\nconfig/db.env:PASSWORD\n");
    in("bob", "env rm config/db.env:PASSWORD").exits(0);
    assertThat(swarm.container("shop_db").variable("PASSWORD")).isEmpty();
  }

  @Test
  void a_value_from_the_environment_needs_a_choice_when_it_is_missing() {
    in("ann", "DEBUG=1 URL=s3cr3t up").exits(0);
    in("ann", "DEBUG=2 URL=s3cr3t up").exits(0).complains("");

    assertThat(in("ann", "up --yes").exits(9).err())
        .contains(
            "--keep-value DEBUG --keep-value URL",
            "--change-value DEBUG --change-value URL",
            "nothing was changed");
    in("ann", "up", "").exits(9);
    in("ann", "compose scale web=1").exits(9);
    in("ann", "up --keep-value URL --change-value URL").exits(2);
    assertThat(in("ann", "up --dry-run").exits(0).err()).contains("would ask");
    assertThat(value("DEBUG")).isEqualTo("2");

    in("ann", "up", "drop", "keep").exits(0);
    assertThat(value("DEBUG") + value("URL")).isEqualTo("0s3cr3t");
    in("ann", "up").exits(0);
    in("ann", "compose scale web=1 --change-value URL").exits(0);
    assertThat(value("URL")).isEqualTo("none");
  }

  @Test
  void the_environment_overrides_a_stored_variable_only_with_consent() {
    in("ann", "env set KEY=production").exits(0);
    in("ann", "KEY=development up --yes").exits(9);
    in("ann", "up").exits(0);

    assertThat(in("ann", "KEY=development up").exits(9).err()).contains("--change-value KEY");
    in("ann", "KEY=development up --keep-value KEY").exits(0);
    assertThat(value("KEY")).isEqualTo("production");
    in("ann", "KEY=development up").exits(9);

    in("ann", "KEY=one up --change-value KEY").exits(0);
    in("ann", "KEY=two up").exits(0);
    assertThat(value("KEY")).isEqualTo("two");
    in("ann", "env set KEY=production").exits(0);
    in("ann", "KEY=two up").exits(9);
  }

  @Test
  void the_untracked_file_of_another_checkout_needs_consent() throws IOException {
    in("ann", "up").exits(0);
    var bob = checkouts.cloneTo("bob").write(".env", "KEY=example\nDEBUG=1\nUNUSED=1\n");

    assertThat(in("bob", "up --yes").exits(9).err())
        .contains("--change-value DEBUG --change-value KEY`");
    in("bob", "up", "keep", "keep").exits(0);
    in("bob", "up --keep-value KEY").exits(9);
    bob.write(".env", "");
    in("bob", "up").exits(0);
    assertThat(value("KEY") + value("DEBUG")).isEqualTo("s3cr3t0");

    bob.write(".env", "KEY=s3cr3t\n");
    in("bob", "up").exits(0).complains("");
    ann.write(".env", "KEY=second\n");
    in("ann", "up").exits(0).complains("");
    in("bob", "up").exits(9);
    in("bob", "up --change-value KEY").exits(0);
    assertThat(value("KEY")).isEqualTo("s3cr3t");
  }

  @Test
  void the_plugin_follows_compose_but_protects_stored_variables() {
    var plugin = "SKEP_PLUGIN_ENGINE=unix:///run/docker.sock ";
    swarm.shareFiles(1);
    in("ann", plugin + "DEBUG=1 compose up -d").exits(0);
    in("ann", plugin + "compose up -d").exits(0);
    swarm.await("the default", () -> value("DEBUG").equals("0"));

    in("ann", "env set DEBUG=stored").exits(0);
    in("ann", plugin + "DEBUG=1 compose up -d").exits(9);
  }

  @Test
  void a_pipeline_writes_its_file_in_a_fresh_clone_each_time() throws IOException {
    var ci = deployer();
    for (var run : List.of("one", "two", "three")) {
      checkouts.cloneTo(run).write(".env", "KEY=" + run + "\n");
      checkouts.skep(swarm, ci, run, "URL=%s up".formatted(run)).exits(0).complains("");
      assertThat(value("KEY") + value("URL")).isEqualTo(run + run);
    }
    assertThat(in("ann", "URL=three up").exits(9).err()).contains("--change-value KEY");
  }

  @Test
  void a_secret_that_the_pipeline_lacks_is_no_empty_value() throws IOException {
    var ci = deployer();
    ann.write(".env", "KEY=s3cr3t\nURL=kept\n");
    in("ann", "up --env-file .env").exits(0);
    in("ann", "KEY= up").exits(9);
    checkouts.cloneTo("one").write(".env", "KEY=s3cr3t\nURL=kept\n");
    checkouts.skep(swarm, ci, "one", "up").exits(0);

    checkouts.cloneTo("two").write(".env", "KEY=\nURL=kept\n");
    assertThat(checkouts.skep(swarm, ci, "two", "up").exits(9).err())
        .contains("empty value for KEY");
    checkouts.cloneTo("three").write(".env", "\n");
    checkouts.skep(swarm, ci, "three", "up").exits(0);
    assertThat(value("KEY")).isEqualTo("s3cr3t");

    checkouts.cloneTo("four").write(".env", "KEY=s3cr3t\nDEBUG=1\n");
    checkouts.skep(swarm, ci, "four", "up").exits(0);
    assertThat(value("DEBUG") + value("URL")).isEqualTo("1none");
  }

  @Test
  void a_mounted_file_is_not_lost_to_another_checkout() throws IOException {
    ann.write("conf/site", "public");
    useCompose(
        "services: {web: {<<: *base, volumes: ['./conf:/conf:ro', './app.key:/app.key:ro']}}");
    ann.write("conf/own.key", "s3cr3t").write("app.key", "s3cr3t");
    in("ann", "up").exits(0);
    var bob = checkouts.cloneTo("bob").write("conf/swap.key", "junk").write("app.key", "example");

    assertThat(in("bob", "up --yes").exits(9).err()).contains("`skep up --send ./app.key`");
    in("bob", "compose restart web").exits(9);
    Files.delete(bob.path().resolve("app.key"));
    in("bob", "up").exits(0);
    assertThat(swarm.container("shop_web").file("/conf/own.key")).hasContent("s3cr3t");

    ann.write("app.key", "second").write("conf/own.key", "second");
    in("ann", "up").exits(0);
    bob.write("conf/own.key", "example");
    in("bob", "up").exits(9);
    in("bob", "up --send ./conf/own.key").exits(0);
    assertThat(swarm.container("shop_web").file("/conf/own.key")).hasContent("example");
    assertThat(swarm.container("shop_web").file("/app.key")).hasContent("second");
  }

  @Test
  void a_kept_value_has_only_the_rights_of_its_deployer() throws IOException {
    useCompose("services: {web: {<<: *base, environment: {P: '${P:-false}'}}}");
    checkouts.cloneTo("ci").write(".env", "P=true\n");
    checkouts.skep(swarm, deployer(), "ci", "up").exits(0);
    in("ann", "up").exits(0);
    assertThat(value("P")).isEqualTo("true");

    useCompose("services: {web: {<<: *base, privileged: '${P:-false}'}}");
    assertThat(in("ann", "up").exits(1).err()).contains("ci has set P");
  }

  @Test
  void the_secret_file_of_another_checkout_needs_consent() throws IOException {
    useCompose(
        "services: {web: {<<: *base, secrets: [master]}}\nsecrets: {master: {file: ./master.key}}");
    ann.write("master.key", "s3cr3t");
    in("ann", "up").exits(0);
    checkouts.cloneTo("bob").write("master.key", "development");

    assertThat(in("bob", "up --yes").exits(9).err()).contains("--use-file shop_master");
    in("bob", "up --use-stored master").exits(0);
    in("bob", "up", "n").exits(0);
    assertThat(in("bob", "compose restart web").exits(0).err()).contains("another checkout");
    assertThat(swarm.container("shop_web").secret("master")).isEqualTo("s3cr3t");

    ann.write("master.key", "second");
    in("ann", "up").exits(0).complains("");
    in("bob", "up --use-file master").exits(0);
    assertThat(swarm.container("shop_web").secret("master")).isEqualTo("development");
    in("ann", "up").exits(9);
  }

  @Test
  void one_service_keeps_its_values_while_another_is_deployed() throws IOException {
    useCompose(COMPOSE + "  db: {<<: *base, environment: {A: '${A:-}'}}\n");
    in("ann", "A=1 up").exits(0);
    checkouts.cloneTo("bob");

    in("bob", "up web").exits(0);
    in("bob", "up").exits(9);
    in("bob", "A=1 up db").exits(0).complains("");
    in("bob", "A=1 up").exits(0);
    assertThat(value("KEY")).isEqualTo("s3cr3t");
  }

  @Test
  void a_source_without_notes_belongs_to_its_directory() throws IOException {
    in("ann", "up").exits(0);
    var inputs =
        SourceCodec.decode(swarm.state().all(ProjectSource.KIND).values().iterator().next().data())
            .orElseThrow();
    var fields = new TreeMap<>(inputs.toValue().fields());
    fields.keySet().removeAll(List.of("Notes", "Kept"));
    var packed = new ByteArrayOutputStream();
    try (var out = new GZIPOutputStream(packed)) {
      out.write(JsonText.write(new Value.Fields(fields)).getBytes(UTF_8));
    }
    var source =
        new ServicesSource(
            List.of("shop_web"), Base64.getEncoder().encodeToString(packed.toByteArray()));
    var change =
        new ProjectChange(
            Optional.empty(),
            new TreeMap<>(),
            new TreeMap<>(),
            List.of(),
            List.of(source),
            new TreeMap<>());
    new ClientApi(swarm.client())
        .post(
            ApiPath.of("skep", "stacks", "shop"),
            "{\"project\": %s}".formatted(ModelJson.write(change)));
    assertThat(swarm.state().all(ProjectSource.KIND).values())
        .anyMatch(it -> it.data().equals(source.data()));
    checkouts.cloneTo("bob").write(".env", "KEY=example\n");
    checkouts.cloneTo("eve");

    in("bob", "up").exits(9);
    in("eve", "up").exits(0);
    assertThat(value("KEY")).isEqualTo("s3cr3t");
    ann.write(".env", "KEY=second\n");
    in("ann", "up").exits(0).complains("");
  }
}
