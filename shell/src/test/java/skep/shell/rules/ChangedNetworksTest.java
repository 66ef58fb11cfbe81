package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.model.Network;
import skep.shell.Run;

/// What a deployment does when its files change the settings of a deployed network.
final class ChangedNetworksTest {
  private static final String FILE =
      """
      services:
        db: {<<: *base, volumes: ["data:/data"], environment: {VERSION: "%s"}}
      volumes: {data: {}}
      networks: {default: {%s}}
      """;
  private static final String INTERNAL = "internal: true";
  private static final String ENCRYPTED = "driver_opts: {encrypted: ''}";

  @AutoClose private static VirtualSwarm swarm;

  private static int projects;

  private final String name = "nets" + ++projects;

  @TempDir Path directory;
  private ComposeDirectory project;

  @BeforeAll
  static void start() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm();
    swarm.shareFiles(1);
  }

  private void write(String text) throws IOException {
    project = ComposeDirectory.create(directory.toRealPath(), name).compose(text);
  }

  private void write(int version, String settings) throws IOException {
    write(FILE.formatted(version, settings));
  }

  private Run skep(String line) {
    var path = project.path().toString();
    return swarm.skep(Map.of("HOME", "/nowhere", "PWD", path, "RESTIC", "pw"), line);
  }

  /// `skep compose` has Docker Compose's exit code.
  private String refusal(String line) {
    return skep(line).exits(line.startsWith("compose") ? 1 : 4).err();
  }

  private static Network network(String name) {
    return swarm.state().all(Network.KIND).get(swarm.state().ids(Network.KIND).get(name));
  }

  private Network network() {
    return network(name + "_default");
  }

  /// Runs the `skep down` that a message names.
  private void obeyDown(String message) {
    var down = Pattern.compile("`skep (down[^`]*)`").matcher(message);
    assertThat(down.find()).as(message).isTrue();
    skep(down.group(1)).exits(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {INTERNAL, INTERNAL + ", " + ENCRYPTED})
  void a_missing_protection_is_refused_before_any_change(String settings) throws IOException {
    write(1, "");
    skep("up --in-place").exits(0);
    write(
        FILE.formatted(2, settings).replace("volumes: [", "secrets: [key], volumes: [")
            + "secrets: {key: {environment: RESTIC}}\n");
    long revision = swarm.state().revision();

    for (var line :
        List.of(
            "up",
            "up db",
            "up --dry-run",
            "compose up -d",
            "compose --dry-run up -d",
            "compose create",
            "compose run -d db idle")) {
      assertThat(refusal(line))
          .as(line)
          .contains(
              "the files make network %s_default internal, but".formatted(name),
              "`skep down -p %s`".formatted(name));
    }
    assertThat(swarm.state().revision()).isEqualTo(revision);
  }

  @ParameterizedTest
  @CsvSource({"up", "up -p staging", "compose up -d --wait"})
  void the_advice_applies_the_setting_and_keeps_the_data(String up) throws IOException {
    var stack = up.contains("-p") ? "staging" : name;
    write(1, "");
    skep(up).exits(0);
    Files.writeString(swarm.container(stack + "_db").file("/data/rows"), "5000");
    write(1, INTERNAL);

    obeyDown(refusal(up));

    assertThat(skep(up).exits(0).err()).doesNotContain("keeps its settings");
    assertThat(network(stack + "_default").spec().isInternal()).isTrue();
    assertThat(swarm.container(stack + "_db").file("/data/rows")).hasContent("5000");
    skep(up).exits(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"''", "null", "'false'"})
  void a_network_that_asks_for_encryption_later_keeps_it_whatever_the_setting(String value)
      throws IOException {
    write(1, "");
    skep("up").exits(0);
    var container = swarm.container(name + "_db");
    write(1, "driver_opts: {encrypted: %s}".formatted(value));

    assertThat(skep("up").exits(0).err()).doesNotContain("keeps its settings");

    assertThat(network().isEncrypted()).isTrue();
    assertThat(swarm.container(name + "_db")).isEqualTo(container);
  }

  @Test
  void the_advice_names_other_services_that_would_keep_the_network() throws IOException {
    write(1, "name: shared");
    skep("up").exits(0);
    skep("compose run -d db idle").exits(0);
    skep("service create --name guest --network shared registry.test/app").exits(0);
    write(1, "name: shared, " + INTERNAL);

    var refusal = skep("up").exits(4).err();

    assertThat(refusal).contains("take guest out of the network");
    skep("service update --network-rm shared guest").exits(0);
    obeyDown(refusal);
    skep("up").exits(0);
    assertThat(network("shared").spec().isInternal()).isTrue();
  }

  @Test
  void a_dropped_setting_stays_until_the_warning_is_obeyed() throws IOException {
    write(1, INTERNAL);
    skep("up").exits(0);
    write(1, "");

    var warning = skep("up").exits(0).err();

    assertThat(warning).contains("keeps its settings").doesNotContain("stack rm");
    assertThat(network().spec().isInternal()).isTrue();
    obeyDown(warning);
    skep("up").exits(0);
    assertThat(network().spec().isInternal()).isFalse();
  }

  @Test
  void stack_deploy_is_refused_until_its_advice_is_obeyed() throws IOException {
    write(1, "");
    var deploy = "stack deploy -c %s %s".formatted(project.path().resolve("compose.yaml"), name);
    skep(deploy).exits(0);
    write(1, INTERNAL);

    assertThat(skep(deploy).exits(4).err()).contains("`skep stack rm %s`".formatted(name));

    skep("stack rm " + name).exits(0);
    skep(deploy).exits(0);
    assertThat(network().spec().isInternal()).isTrue();
  }

  @Test
  void an_external_network_is_taken_as_it_is() throws IOException {
    swarm.skep("network create outer").exits(0);
    write(1, "name: outer, external: true");

    assertThat(skep("up").exits(0).err()).doesNotContain("outer");
  }

  @Test
  void a_rollback_and_a_restore_are_not_refused() throws IOException {
    var backup =
        """
        secrets: {restic: {environment: RESTIC}}
        x-skep-backup: {repo: %s, password-secret: restic, schedule: '0 0 29 2 *'}
        """
            .formatted(directory.resolve("repository"));
    for (int version = 1; version <= 2; version++) {
      write(FILE.formatted(version, "") + backup);
      skep("up").exits(0);
    }
    skep("backup").exits(0);
    write(FILE.formatted(3, INTERNAL) + backup);

    skep("rollback").exits(0);
    assertThat(swarm.container(name + "_db").variable("VERSION")).contains("1");
    assertThat(skep("up --restore").exits(4).err()).contains("cannot change");
    skep("up").exits(4);
  }
}
