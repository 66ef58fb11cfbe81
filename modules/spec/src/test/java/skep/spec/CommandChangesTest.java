package skep.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ServiceSpec;
import skep.spec.CommandChanges.Overruled;
import skep.text.JsonText;
import skep.text.Value;

final class CommandChangesTest {
  private static final String CONTAINER = "TaskTemplate.ContainerSpec.";

  /// @param settings `KEY=VALUE` words, see the cases
  private static Value document(String settings) {
    var spec = Value.noFields().with("Name", "shop_web").with(CONTAINER + "Image", "web:1");
    var labels = new TreeMap<>(Map.of("skep.compose", Value.of("true")));
    var variables = new ArrayList<String>();
    var ports = new ArrayList<Value>();
    for (var word : settings.split(" ", -1)) {
      var parts = word.split("=", 2);
      switch (parts[0]) {
        case "" -> {}
        case "scale" -> spec = spec.with("Mode.Replicated.Replicas", Long.parseLong(parts[1]));
        case "stopped" -> labels.put("skep.stopped.replicas", Value.of(parts[1]));
        case "unmarked" -> labels.remove("skep.compose");
        case "memory" ->
            spec = spec.with("TaskTemplate.Resources.Limits.MemoryBytes", Long.parseLong(parts[1]));
        case "image" -> spec = spec.with(CONTAINER + "Image", parts[1]);
        case "user" -> spec = spec.with(CONTAINER + "User", parts[1]);
        case "grace" -> spec = spec.with(CONTAINER + "StopGracePeriod", 10_000_000_000L);
        case "a.test", "A.test/" -> labels.put("skep.route." + parts[0], Value.of(parts[1]));
        case "8080", "9090" ->
            ports.add(
                JsonText.read(
                    "{\"PublishedPort\":%s,\"TargetPort\":%s}"
                        .formatted(
                            parts[0],
                            parts[1].replace(
                                "+v2", ",\"SkepIngress\":{\"ProxyProtocol\":\"v2\"}"))));
        default -> variables.add(word);
      }
    }
    return spec.with("Labels", new Value.Fields(labels))
        .with(CONTAINER + "Env", Value.ofTexts(variables))
        .with("EndpointSpec.Ports", new Value.Items(ports));
  }

  private static ServiceSpec spec(String settings) {
    return CommandChanges.read(document(settings));
  }

  private static ServiceSpec command(ServiceSpec before, String after) {
    return CommandChanges.recorded(before, spec(after), id -> id);
  }

  private static CommandChanges up(String file, ServiceSpec deployed) {
    return CommandChanges.merge(document(file), deployed, Set.of(), id -> id);
  }

  private static Map<String, ServiceSetting> settings(ServiceSpec spec) {
    return ServiceSetting.of(spec, id -> id);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      nullValues = {},
      textBlock =
          """
          # deployed    | after commands, by ;         | file now     | result              | overruled
          ''            | a.test=80                    | ''           | a.test=80           | ''
          unmarked      | unmarked a.test=80           | ''           | a.test=80           | ''
          ''            | a.test=80                    | A.test/=81   | a.test=81           | route a.test
          a.test=80     | a.test=80 X=1                | ''           | X=1                 | ''
          X=1           | X=2                          | X=1          | X=1                 | variable X
          X=1           | X=2                          | X=2          | X=2                 | ''
          X=1           | X=2                          | ''           | X=2                 | ''
          X=1           | ''                           | X=1          | X=1                 | variable X
          X=1           | X=2; X=1                     | X=1          | X=1                 | ''
          ''            | X=1; Y=1                     | ''           | Y=1                 | ''
          X             | X=1                          | X            | X=1                 | ''
          ''            | X=                           | ''           | X=                  | ''
          ''            | scale=3                      | ''           | scale=3             | ''
          ''            | scale=3                      | scale=1      | scale=1             | replicas
          scale=3       | scale=3 memory=9             | ''           | memory=9            | ''
          ''            | scale=0                      | ''           | scale=1             | replicas
          scale=2       | scale=0 stopped=2            | ''           | scale=1             | ''
          ''            | scale=3; scale=0 stopped=3   | ''           | scale=3             | ''
          memory=5      | memory=9                     | memory=5     | memory=5            | memory limit
          8080=80       | 9090=80                      | 8080=80      | 8080=80 9090=80     | port 8080/tcp
          ''            | 8080=80                      | 8080=81      | 8080=81             | port 8080/tcp
          8080=80       | 8080=80+v2                   | 8080=80      | 8080=80+v2          | ''
          ''            | image=web:2                  | ''           | ''                  | image
          ''            | image=web:1@sha256:1         | ''           | ''                  | ''
          ''            | user=0                       | ''           | ''                  | field User
          ''            | grace                        | ''           | ''                  | ''
          ''            | X=1; unmarked X=1            | ''           | ''                  | ''
          """)
  void merges(String deployed, String commands, String file, String result, String overruled) {
    var spec = spec(deployed);
    for (var after : commands.split("; ", -1)) {
      spec = command(spec, after);
    }

    var merged = up(file, spec);

    var next = CommandChanges.read(merged.spec());
    assertThat(settings(next)).isEqualTo(settings(spec(result)));
    assertThat(next.mode()).isEqualTo(spec(result).mode());
    assertThat(String.join(",", merged.overruled().stream().map(Overruled::name).toList()))
        .isEqualTo(overruled);
  }

  @Test
  void a_stored_variable_that_replaces_a_commands_value_is_the_files() {
    var live = command(spec("X=1"), "X=2 Y=2");
    var applied = spec("X=3 Y=2").withSetByCommand(live.setByCommand());

    assertThat(CommandChanges.deployed(live, applied, id -> id).setByCommand())
        .containsExactly("variable Y");
  }

  @Test
  void an_address_that_the_files_give_to_another_service_is_not_kept() {
    var deployed = command(spec(""), "a.test=80 8080=80 9090=90");
    var taken = CommandChanges.addresses(document("a.test=1 8080=1"));

    var merged = CommandChanges.merge(document(""), deployed, taken, id -> id);

    assertThat(merged.kept()).map(ServiceSetting::name).containsExactly("port 9090/tcp");
  }

  @Test
  void a_secret_and_a_network_are_kept_by_name() {
    var after =
        document("")
            .with(
                CONTAINER + "Secrets",
                JsonText.read(
                    "[{\"File\":{\"Name\":\"k\"},\"SecretID\":\"s1\",\"SecretName\":\"key\"}]"))
            .with("TaskTemplate.Networks", JsonText.read("[{\"Target\":\"n1\"}]"));
    var deployed = CommandChanges.recorded(spec(""), CommandChanges.read(after), _ -> "proxy");

    var merged = CommandChanges.merge(document(""), deployed, Set.of(), _ -> "proxy");

    assertThat(merged.kept())
        .map(ServiceSetting::name)
        .containsExactly("network proxy", "secret k");
    assertThat(merged.spec().text()).contains("proxy", "key").doesNotContain("n1", "s1");
  }

  /// The model keeps what commands have set apart from the file, which the product never has.
  @Test
  void any_history_gives_the_file_and_what_commands_added_to_it() {
    var keys = List.of("X", "Y", "a.test", "8080", "9090", "memory", "scale");
    for (int seed = 0; seed < 40; seed++) {
      var random = new Random(seed);
      var file = new TreeMap<String, Integer>();
      var live = new TreeMap<String, Integer>();
      var byCommand = new TreeSet<String>();
      var deployed = spec("");
      for (int step = 0; step < 25; step++) {
        var key = keys.get(random.nextInt(keys.size()));
        int value = 7001 + random.nextInt(2);
        switch (random.nextInt(6)) {
          case 0 -> file.put(key, value);
          case 1 -> file.remove(key);
          case 2 -> {
            if (!Integer.valueOf(value).equals(live.put(key, value))) {
              byCommand.add(key);
            }
            deployed = command(deployed, words(live));
          }
          case 3 -> {
            live.remove(key);
            deployed = command(deployed, words(live));
          }
          default -> {
            byCommand.removeIf(each -> file.containsKey(each) || !live.containsKey(each));
            live.keySet().retainAll(byCommand);
            live.putAll(file);
            deployed = CommandChanges.read(up(words(file), deployed).spec());

            var again = up(words(file), deployed);
            assertThat(settings(deployed))
                .as("seed " + seed)
                .isEqualTo(settings(spec(words(live))));
            assertThat(deployed.setByCommand()).as("seed " + seed).hasSameSizeAs(byCommand);
            assertThat(CommandChanges.read(again.spec())).as("seed " + seed).isEqualTo(deployed);
            assertThat(again.overruled()).as("seed " + seed).isEmpty();
          }
        }
        assertThat(deployed.setByCommand().toString()).doesNotContain("700");
      }
    }
  }

  private static String words(Map<String, Integer> settings) {
    return String.join(" ", settings.entrySet().stream().map(Object::toString).toList());
  }
}
