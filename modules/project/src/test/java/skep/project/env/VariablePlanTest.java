package skep.project.env;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;
import skep.model.ModelJson;
import skep.model.ProjectVariables;
import skep.model.ServiceSpec;
import skep.project.env.DeployedProject.DeployedPart;
import skep.spec.SpecDifference;
import skep.text.JsonText;
import skep.text.Value;

class VariablePlanTest {
  private static final String ENV = "TaskTemplate.ContainerSpec.Env";
  private static final String PORTS = "EndpointSpec.Ports";

  private static ComposeApp app(String web, String value) throws ComposeException {
    var text = "services:\n  db: {image: db}\n  web: {%s}".formatted(web);
    var source =
        new Source(
            List.of(),
            "/shop",
            new TreeMap<>(),
            List.of(),
            path ->
                Optional.of(text.getBytes(UTF_8)).filter(_ -> path.equals("/shop/compose.yaml")));
    return ComposeApp.read(
        ProjectOptions.of(source).withStored(_ -> new TreeMap<>(Map.of("V", value))), true);
  }

  private static ServiceSpec spec(Value spec) {
    return ModelJson.read(ServiceSpec.class, JsonText.write(spec));
  }

  private static Value web(Map<String, Value> services) {
    return services.getOrDefault("shop_web", Value.nothing());
  }

  /// Deploys with V=1, lets `command` change each service, and sets V=2.
  private static VariablePlan plan(String web, UnaryOperator<Value> command)
      throws ComposeException {
    var app = app(web, "1");
    var live = new TreeMap<>(app.specs().services());
    live.replaceAll((_, each) -> command.apply(JsonText.read(ModelJson.write(spec(each)))));
    var inputs = SourceCodec.decode(SourceCodec.encode(app.inputs())).orElseThrow();
    var part = new DeployedPart(new TreeSet<>(live.keySet()), inputs, inputs.read("shop"), "");
    var project =
        new DeployedProject(ProjectVariables.none("shop"), live, new TreeMap<>(), List.of(part));
    return new VariablePlan(project, new TreeMap<>(Map.of("V", "2")), List.of());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "environment: [V]",
        "environment: ['KEY_$V=x']",
        "command: 'sleep $V'",
        "ports: ['80$V:80', '53:53/udp']",
        "labels: {'skep.route': 'v$V.example.com:80'}",
        "deploy: {replicas: '$V', placement: {constraints: ['node.labels.a==$V']}}",
        "healthcheck: {test: 'check $V', interval: '${V}s'}",
        "mem_limit: '${V}g'",
        "hostname: 'h$V'",
        "extra_hosts: ['a:10.0.0.$V']",
        "logging: {options: {max-size: '${V}m'}}"
      })
  void a_service_becomes_what_up_would_make_of_it(String keys) throws ComposeException {
    var web = "image: web, " + keys;

    var plan = plan(web, spec -> spec);

    assertThat(plan.specs().services()).containsOnlyKeys("shop_web");
    assertThat(
            SpecDifference.of(
                spec(web(plan.specs().services())),
                spec(web(app(web, "2").specs().services())),
                id -> id))
        .isEmpty();
    assertThat(plan.notes()).isEmpty();
  }

  @Test
  void what_commands_have_added_to_a_list_stays() throws ComposeException {
    var extra = JsonText.read("{\"Protocol\":\"tcp\",\"TargetPort\":9,\"PublishedPort\":99}");

    var plan =
        plan(
            "image: web, environment: [V], ports: ['80$V:80']",
            spec ->
                spec.with(ENV, Value.ofTexts(List.of("V=1", "BY=command")))
                    .with(
                        PORTS,
                        new Value.Items(
                            Stream.concat(spec.at(PORTS).items().stream(), Stream.of(extra))
                                .toList())));

    var web = web(plan.specs().services());
    assertThat(web.at(ENV).texts()).containsExactly("V=2", "BY=command");
    assertThat(web.at(PORTS).items())
        .extracting(port -> port.get("PublishedPort").number())
        .containsExactlyInAnyOrder(99L, 802L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"volumes: ['./data$V:/data']", "cap_add: ['C$V']", "container_name: 'n$V'"})
  void a_variable_that_shapes_the_layout_is_applied_nowhere(String keys) throws ComposeException {
    var plan = plan("image: web, environment: [V], " + keys, spec -> spec);

    assertThat(plan.specs().services()).isEmpty();
    assertThat(plan.change().set()).containsKey("V");
    assertThat(plan.notes())
        .singleElement()
        .asString()
        .contains("V is not applied until `skep up`");
  }

  @Test
  void a_built_image_stays_while_the_environment_changes() throws ComposeException {
    var plan = plan("image: 'web:$V', build: {args: [V]}, environment: [V]", spec -> spec);

    assertThat(web(plan.specs().services()).text())
        .contains("V=2", "web:1")
        .doesNotContain("web:2");
    assertThat(plan.newImages()).isEmpty();
    assertThat(String.join("\n", plan.notes()))
        .contains("only `skep up` builds", "keeps its image");
  }
}
