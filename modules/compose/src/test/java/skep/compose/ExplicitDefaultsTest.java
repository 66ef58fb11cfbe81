package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.model.Fields;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.text.JsonText;

/// An option counts by its value, and not by its presence.
final class ExplicitDefaultsTest {
  /// Each row has the path of a boolean key, its default, and the keys of a service around it,
  /// followed by top-level keys after a `;`. The key itself takes the place of `@`.
  private static final String FLAGS =
      """
      services.tty | false | @
      services.stdin_open | false | @
      services.read_only | false | @
      services.init | false | @
      services.privileged | false | @
      services.post_start.privileged | false | post_start: [{command: id, @}]
      services.pre_stop.privileged | false | pre_stop: [{command: id, @}]
      services.oom_kill_disable | false | @
      services.use_api_socket | false | @
      services.healthcheck.disable | false | healthcheck: {@}
      services.build.no_cache | false | build: {@}
      services.build.pull | false | build: {@}
      services.build.privileged | false | build: {@}
      services.depends_on.restart | false | depends_on: {db: {@}}
      services.depends_on.required | true | depends_on: {db: {@}}
      services.env_file.required | true | env_file: [{path: missing, @}]
      services.volumes.read_only | false | volumes: [{type: bind, source: /a, target: /a, @}]
      services.volumes.bind.create_host_path | true | volumes: [{type: bind, source: /a, target: /a, bind: {@}}]
      services.volumes.volume.nocopy | false | volumes: [{source: v, target: /a, volume: {@}}]; volumes: {v: }
      services.volumes.volume.nocopy | false | volumes: [{type: bind, source: /a, target: /a, volume: {@}}]
      volumes.external | false | volumes: ['v:/a']; volumes: {v: {@}}
      secrets.external | false | secrets: [s]; secrets: {s: {environment: SET, @}}
      configs.external | false | configs: [c]; configs: {c: {content: x, @}}
      networks.external | false | ; networks: {default: {@}}
      networks.internal | false | ; networks: {default: {@}}
      networks.enable_ipv4 | true | ; networks: {default: {@}}
      networks.enable_ipv6 | false | ; networks: {default: {@}}
      networks.attachable | false | ; networks: {default: {ipam: {config: [{subnet: 10.9.0.0/24}]}, @}}
      """;

  static Stream<String> flags() {
    return FLAGS.lines();
  }

  /// All that `up` learns from the file, in the form in which the leader compares it.
  private static String outcome(String keys) {
    var parts = (keys + ";").split(";", -1);
    var file =
        "services: {db: {image: d}, app: {image: a, %s}}\n%s".formatted(parts[0], parts[1].strip());
    var environment = new TreeMap<String, String>();
    environment.put("SET", "x");
    var source =
        new Source(
            List.of(),
            "/p",
            environment,
            List.of(),
            path -> Optional.of(file.getBytes(UTF_8)).filter(_ -> path.equals("/p/compose.yaml")));
    ComposeApp app;
    try {
      app = ComposeApp.read(ProjectOptions.of(source), true);
    } catch (ComposeException e) {
      return "fault: " + e.getMessage();
    }
    var specs = app.specs();
    var json = Objects.requireNonNull(specs.services().get("p_app"));
    var spec = ModelJson.read(ServiceSpec.class, JsonText.write(json));
    // Only `up` knows whether a missing source is created, from `app.mounts()`.
    var task = ModelJson.write(spec.taskTemplate().canonical());
    var all = new ArrayList<Object>(List.of(app.mounts(), specs.warnings(), app.addresses()));
    app.builds().values().forEach(build -> all.add(List.of(build.noCache(), build.pull())));
    all.add(task.replace(",\"BindOptions\":{\"CreateMountpoint\":true}", ""));
    all.addAll(List.of(spec.labels(), spec.mode(), specs.secrets(), specs.configs()));
    for (var network : specs.networks().values()) {
      all.add(network.get("EnableIPv4").text().equals("false"));
      all.add(Fields.part(network.with("EnableIPv4", false)));
    }
    return all.toString();
  }

  @ParameterizedTest
  @MethodSource("flags")
  void an_explicit_default_changes_nothing_and_the_other_value_does(String row) {
    var cells = row.split(" \\| ", -1);
    var key = cells[0].substring(cells[0].lastIndexOf('.') + 1) + ": ";
    boolean isOn = Boolean.parseBoolean(cells[1]);
    var absent = outcome(cells[2].replace("@", ""));

    for (var same :
        List.of(cells[1], "\"${UNSET:-%s}\"".formatted(isOn), isOn ? "Yes" : "Off", "null")) {
      assertThat(outcome(cells[2].replace("@", key + same))).as(same).isEqualTo(absent);
    }
    assertThat(outcome(cells[2].replace("@", key + !isOn))).isNotEqualTo(absent);
  }

  @Test
  void the_table_has_every_boolean_key() {
    var listed = new ArrayList<>(flags().map(row -> row.split(" ", 2)[0]).toList());
    // It changes only what `compose up` prints.
    listed.add("services.attach");

    assertThat(flagsOf(ComposeKeys.file(Dialect.COMPOSE), "")).hasSameElementsAs(listed);
  }

  private static List<String> flagsOf(Shape shape, String path) {
    var found = new ArrayList<String>();
    if (shape.scalar().equals(Shape.FLAG.scalar())) {
      found.add(path.substring(1));
    }
    Stream.concat(shape.items().stream(), shape.others().stream())
        .forEach(each -> found.addAll(flagsOf(each, path)));
    shape.keys().forEach((name, key) -> found.addAll(flagsOf(key.shape(), path + "." + name)));
    return found;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          @                                 | gpus: []
          @                                 | logging: {driver: ''}
          @                                 | pre_start: []
          @                                 | volume_driver: ''
          @                                 | cpu_count: 0
          @                                 | network_mode: ''
          network_mode: host, @             | networks: []
          network_mode: host, @             | ports: []
          network_mode: none, @             | ports: []
          volumes: ['v:/a']; volumes: {v: {@}}               | name: ''
          ; networks: {default: {@}}                         | name: ''
          ; networks: {default: {@}}                         | driver: ''
          ; networks: {default: {driver_opts: {@}}}          | skep.allow-route-overlap: 'false'
          secrets: [s]; secrets: {s: {environment: SET, @}}  | driver: ''
          secrets: [{source: s, @}]; secrets: {s: {environment: SET}} | target: ''
          """)
  void an_empty_value_is_like_an_absent_key(String around, String key) {
    assertThat(outcome(around.replace("@", key)))
        .doesNotStartWith("fault")
        .isEqualTo(outcome(around.replace("@", "")));
  }

  @Test
  void encryption_that_is_turned_off_by_value_gets_a_warning() {
    assertThat(outcome("; networks: {default: {driver_opts: {encrypted: 'false'}}}"))
        .contains("is encrypted whatever the value");
  }
}
