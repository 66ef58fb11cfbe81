package skep.cluster.api.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.api.json.DockerType.Choice;
import skep.cluster.api.json.DockerType.Field;
import skep.cluster.api.json.DockerType.ListOf;
import skep.cluster.api.json.DockerType.MapOf;
import skep.cluster.api.json.DockerType.ScalarType;
import skep.cluster.api.json.DockerType.Struct;
import skep.cluster.api.json.DockerType.Use;
import skep.core.SampleRecords;
import skep.core.requests.ControlException;
import skep.model.ClusterSpec;
import skep.model.ModelJson;
import skep.model.Node.Availability;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.SwarmRequests.UnlockKeyBody;

class DockerJsonTest {
  private static final List<Class<?>> REQUESTS =
      List.of(
          InitRequest.class,
          JoinRequest.class,
          UnlockKeyBody.class,
          ClusterSpec.class,
          NodeSpec.class,
          ServiceSpec.class);

  private static <T> T read(Class<T> type, String json) {
    return DockerJson.read(type, json, Optional.empty());
  }

  private static ServiceSpec web(String more) {
    return read(ServiceSpec.class, service(more));
  }

  private static String service(String more) {
    return "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"nginx\"}}"
        + more
        + "}";
  }

  @Test
  void names_and_fixed_words_are_found_in_any_case() {
    var spec =
        read(
            ServiceSpec.class,
            """
            {"name":"web","taskTemplate":{"containerSpec":{"image":"nginx"},
              "RestartPolicy":{"Condition":"On-Failure"}},"Mode":{"replicated":{"replicas":4}}}\
            """);

    assertThat(spec.name()).isEqualTo("web");
    assertThat(spec.mode().replicas()).isEqualTo(4);
    assertThat(spec.taskTemplate().restartPolicy().condition().wire()).isEqualTo("on-failure");
  }

  @Test
  void null_is_absent_and_an_empty_word_is_the_default() {
    var request =
        read(
            InitRequest.class,
            """
            {"ListenAddr":"0.0.0.0:2377","Availability":"","DefaultAddrPool":null,"SubnetSize":24,
             "Spec":{"Labels":null,"Raft":{"ElectionTick":0,"HeartbeatTick":0},
               "Dispatcher":{"HeartbeatPeriod":0}}}\
            """);

    assertThat(request.availability()).contains(Availability.ACTIVE);
    assertThat(request.spec()).contains(ClusterSpec.defaults());
    assertThat(web(",\"Labels\":{\"a\":null},\"Mode\":null").labels()).containsEntry("a", "");
  }

  @Test
  void what_no_one_knows_passes() {
    assertThat(web(",\"Later\":{\"Deep\":[1,null]}")).isEqualTo(web(""));
  }

  @Test
  void what_is_wrong_is_named() {
    assertThatExceptionOfType(IllegalArgumentException.class)
        .isThrownBy(() -> web(",\"Mode\":{\"Replicated\":{\"Replicas\":\"4\"}}"))
        .withMessage("Mode.Replicated.Replicas must be a whole number");
    assertThatExceptionOfType(ControlException.class)
        .isThrownBy(() -> web(",\"UpdateConfig\":{\"Order\":\"sideways\"}"))
        .withMessage(
            "invalid UpdateConfig.Order: \"sideways\": must be one of stop-first, start-first");
    assertThatExceptionOfType(IllegalArgumentException.class)
        .isThrownBy(() -> web(",\"Mode\":{\"Replicated\":{\"Replicas\":1e99999999}}"));
    assertThatExceptionOfType(IllegalArgumentException.class)
        .isThrownBy(() -> web(",\"Later\":" + "[".repeat(10_000)));
  }

  @Test
  void what_a_job_leaves_out_has_dockers_defaults() {
    assertThat(web(",\"Mode\":{\"GlobalJob\":{}}").mode().word()).isEqualTo("global job");
    assertThat(web(",\"Mode\":{\"ReplicatedJob\":{\"MaxConcurrent\":3}}").mode())
        .isEqualTo(SampleRecords.jobMode(3, 3));
  }

  @Test
  void dockers_defaults_are_not_refused() {
    var spec =
        web(
            """
            ,"Networks":[],"EndpointSpec":{"Mode":"vip"}\
            """);

    assertThat(spec.withForm(List.of())).isEqualTo(web("").withForm(List.of()));
    assertThat(
            read(
                    ServiceSpec.class,
                    """
                    {"TaskTemplate":{"Runtime":"container","Networks":null,"ContainerSpec":{
                      "Isolation":"default","OomScoreAdj":0,"Secrets":[],
                      "Privileges":{"CredentialSpec":{"Config":"","File":""},"SELinuxContext":null,
                        "NoNewPrivileges":false},
                      "Mounts":[{"Type":"volume","Source":"a","Target":"/a","Consistency":"cached",
                        "VolumeOptions":{"DriverConfig":{"Name":"local"}}}]}}}\
                    """)
                .taskTemplate()
                .containerSpec()
                .mounts())
        .hasSize(1);
  }

  @Test
  void an_update_keeps_what_dockers_clients_do_not_know() {
    var before =
        web(
            """
            ,"Mode":{"Global":{}},"EndpointSpec":{"Ports":[
              {"TargetPort":80,"PublishedPort":80,"SkepIngress":{"ProxyProtocol":"v2"}},
              {"TargetPort":443,"PublishedPort":443,"SkepIngress":{"Accelerate":"nft"}}]}\
            """);
    var asked =
        service(
            """
            ,"EndpointSpec":{"Mode":"vip","Ports":[
              {"Protocol":"tcp","TargetPort":53,"PublishedPort":53,"PublishMode":"ingress"},
              {"Protocol":"tcp","TargetPort":443,"PublishedPort":443,"SkepIngress":{}},
              {"Protocol":"tcp","TargetPort":80,"PublishedPort":80,"PublishMode":"ingress"}]}\
            """);

    var after = DockerJson.read(ServiceSpec.class, asked, Optional.of(before));

    assertThat(after.mode()).isEqualTo(before.mode());
    assertThat(after.endpointSpec().ports())
        .extracting(PortConfig::ingress)
        .containsExactly(
            Optional.empty(), Optional.empty(), before.endpointSpec().ports().getFirst().ingress());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"TargetPort":5432,"PublishedPort":5432,"Protocol":"tcp"} | [[127.0.0.1]]
          {"TargetPort":5432,"PublishedPort":5433} | [[127.0.0.1]]
          {"TargetPort":5432,"PublishedPort":5432,"PublishMode":"host"} | [[127.0.0.1]]
          {"TargetPort":5432,"PublishedPort":5432},{"TargetPort":5432,"PublishedPort":1} | [[127.0.0.1], []]
          {"TargetPort":5432,"PublishedPort":5432,"SkepHostIPs":[]} | [[]]
          {"TargetPort":80,"PublishedPort":5432} | [[]]
          """)
  void a_port_stays_on_the_loopback_through_an_update(String ports, String addresses) {
    var endpoint = ",\"EndpointSpec\":{\"Ports\":[%s]}";
    var port = "{\"TargetPort\":5432,\"PublishedPort\":5432,\"SkepHostIPs\":[\"127.0.0.1\"]}";
    var before = web(endpoint.formatted(port));

    var after =
        DockerJson.read(ServiceSpec.class, service(endpoint.formatted(ports)), Optional.of(before));

    assertThat(after.endpointSpec().ports().stream().map(PortConfig::hostIps).toList())
        .hasToString(addresses);
  }

  @Test
  void a_node_keeps_the_role_that_an_update_leaves_out() {
    var before = read(NodeSpec.class, "{\"Role\":\"manager\",\"Availability\":\"pause\"}");

    var after = DockerJson.read(NodeSpec.class, "{\"Labels\":{\"a\":\"b\"}}", Optional.of(before));

    assertThat(after.role()).isEqualTo(NodeRole.MANAGER);
    assertThat(after.availability()).isEqualTo(Availability.PAUSE);
    assertThat(after.labels()).containsEntry("a", "b");
  }

  @Test
  void a_swarm_keeps_the_settings_that_an_update_leaves_out() {
    var before =
        read(
            ClusterSpec.class,
            """
            {"Orchestration":{"TaskHistoryRetentionLimit":3},"CAConfig":{"ForceRotate":2},
             "EncryptionConfig":{"AutoLockManagers":true},"SkepIngress":{"DrainGrace":7}}\
            """);

    assertThat(
            DockerJson.read(
                ClusterSpec.class, "{\"CAConfig\":{},\"Labels\":{}}", Optional.of(before)))
        .isEqualTo(before);
  }

  @Test
  void a_client_reads_the_service_that_it_wrote() {
    var specs =
        List.of(
            """
            {"Name":"web","Labels":{},"TaskTemplate":{"ContainerSpec":{"Image":"nginx",\
            "Isolation":"default"},"ForceUpdate":0,"Runtime":"container"},\
            "Mode":{"Replicated":{"Replicas":1}},"EndpointSpec":{"Mode":"vip","Ports":[\
            {"Protocol":"tcp","PublishedPort":22,"PublishMode":"host"}]},\
            "Networks":[{"Target":"n","Aliases":["a"]}]}\
            """,
            """
            {"Name":"web","Labels":{},"TaskTemplate":{"ContainerSpec":{"Image":"nginx",\
            "Isolation":"default"},"Resources":{"Limits":{},"Reservations":{}},\
            "RestartPolicy":{"Condition":"any","MaxAttempts":0},"Placement":{},"ForceUpdate":0,\
            "Networks":[{"Target":"n"}],"Runtime":"container"},\
            "Mode":{"Replicated":{"Replicas":1}},"EndpointSpec":{"Mode":"vip"}}\
            """);
    for (var spec : specs) {
      var service =
          ModelJson.read(Service.class, "{\"ID\":\"s\",\"Spec\":%s}".formatted(service("")));
      var stored = service.withSpec(read(ServiceSpec.class, spec));

      assertThat(stored.spec().taskTemplate().networks()).hasSize(1);
      assertThat(DockerJson.writeForDocker(stored)).contains("\"Spec\":" + spec);
    }
  }

  /// A field somewhere in a request.
  ///
  /// @param path from the request down to the field
  private record Place(Class<?> request, List<Field> path) {
    Field field() {
      return path.getLast();
    }

    String name() {
      var name = new StringBuilder();
      for (var field : path) {
        name.append(name.isEmpty() ? "" : ".").append(field.name());
        boolean isElement = field.type() instanceof ListOf(var each) && each instanceof Struct;
        name.append(isElement && !field.equals(field()) ? "[0]" : "");
      }
      return name.toString();
    }

    /// A request with `value` in this place, and what every service must have.
    Object with(String value) {
      var json = value;
      for (var field : path.reversed()) {
        boolean isElement = field.type() instanceof ListOf(var each) && each instanceof Struct;
        json = isElement && !json.startsWith("[") ? "[" + json + "]" : json;
        json = "{\"%s\":%s%s}".formatted(field.name(), json, needed(field));
      }
      return read(request, json);
    }

    private String needed(Field field) {
      if (request != ServiceSpec.class || field.name().equals("TaskTemplate")) {
        return "";
      }
      int depth = path.indexOf(field);
      if (depth == 0) {
        return ",\"TaskTemplate\":{\"ContainerSpec\":{}}";
      }
      boolean isInTemplate = depth == 1 && path.getFirst().name().equals("TaskTemplate");
      return isInTemplate && !field.name().equals("ContainerSpec") ? ",\"ContainerSpec\":{}" : "";
    }
  }

  private static List<Place> places() {
    var places = new ArrayList<Place>();
    for (var request : REQUESTS) {
      descend(request, List.of(), DockerFields.of(request).orElseThrow(), places);
    }
    return places;
  }

  private static void descend(
      Class<?> request, List<Field> path, DockerType type, List<Place> places) {
    if (type instanceof ListOf(var each) && each instanceof Struct) {
      descend(request, path, each, places);
    } else if (type instanceof Struct(var _, var fields, var _, var _) && !fields.isEmpty()) {
      for (var field : fields.values()) {
        var deeper = Stream.concat(path.stream(), Stream.of(field)).toList();
        descend(request, deeper, field.type(), places);
      }
    } else {
      places.add(new Place(request, path));
    }
  }

  private static String sample(DockerType type) {
    return switch (type) {
      case Choice(var words) -> "\"" + words.getLast() + "\"";
      case ListOf(var each) -> "[" + sample(each) + "]";
      case MapOf(var each) -> "{\"k\":" + sample(each) + "}";
      case Struct _ -> "{}";
      case ScalarType scalar ->
          switch (scalar) {
            case TEXT, TIME, ANY -> "\"x\"";
            case FLAG -> "true";
            case INT, LONG, PERIOD -> "7";
            case RATIO -> "0.5";
          };
    };
  }

  @Test
  void each_field_is_honoured_or_refused_by_name() {
    for (var place : places()) {
      var sample = sample(place.field().type());
      switch (place.field().use()) {
        case DONE, KEPT ->
            assertThat(place.with(sample)).as(place.name()).isNotEqualTo(place.with("null"));
        case LACKING, LACKING_EVEN_EMPTY ->
            assertThatExceptionOfType(ControlException.class)
                .as(place.name())
                .isThrownBy(() -> place.with(sample))
                .withMessageStartingWith(place.name() + " is not supported by skep yet: ");
        case WITHOUT_EFFECT ->
            assertThat(place.with(sample)).as(place.name()).isEqualTo(place.with("null"));
      }
    }
    assertThat(places()).extracting(place -> place.field().use()).contains(Use.values());
  }

  @Test
  void no_number_is_cut_short() {
    long big = 99_999_999_999L;
    for (var place : places()) {
      boolean isDone = place.field().use() == Use.DONE || place.field().use() == Use.KEPT;
      if (isDone && place.field().type() == ScalarType.INT) {
        assertThatExceptionOfType(IllegalArgumentException.class)
            .isThrownBy(() -> place.with(String.valueOf(big)))
            .withMessage(place.name() + " must be a whole number of 32 bits");
      } else if (isDone && place.field().type() == ScalarType.LONG) {
        assertThat(place.with(String.valueOf(big)))
            .as(place.name())
            .isNotEqualTo(place.with(String.valueOf((int) big)));
      }
    }
  }

  @Test
  void the_table_has_every_field_that_docker_has() throws IOException {
    var published = published();
    var listed = new TreeMap<String, String>();
    DockerFields.BODIES.values().forEach(struct -> list(struct, listed));
    // skep's own, around Docker's objects
    listed.keySet().removeAll(List.of("Stack", "SystemInfo"));

    assertThat(listed).hasSizeGreaterThan(40);
    assertThat(published).containsAllEntriesOf(listed);
  }

  private static void list(DockerType type, SortedMap<String, String> listed) {
    switch (type) {
      case Struct(var name, var fields, var _, var _) when !fields.isEmpty() -> {
        listed.put(
            name,
            fields.values().stream()
                .filter(field -> !field.name().startsWith("Skep"))
                .map(DockerJsonTest::row)
                .collect(joining(" ")));
        fields.values().forEach(field -> list(field.type(), listed));
      }
      case ListOf(var each) -> list(each, listed);
      case Struct _, MapOf _, Choice _, ScalarType _ -> {}
    }
  }

  private static String row(Field field) {
    return field.name()
        + switch (field.sent()) {
          case ALWAYS -> "!";
          case GIVEN -> "?";
          case FILLED -> "";
        };
  }

  private static SortedMap<String, String> published() throws IOException {
    var published = new TreeMap<String, String>();
    var resource = DockerJsonTest.class.getResourceAsStream("/docker-swarm-fields.txt");
    try (var file = Objects.requireNonNull(resource)) {
      var text = new String(file.readAllBytes(), UTF_8).replace("\n  ", " ");
      text.lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.split(": ", 2))
          .forEach(struct ->
              published.put(
                  struct[0],
                  Stream.of(struct[1].split(" ", -1))
                      .sorted(String.CASE_INSENSITIVE_ORDER)
                      .reduce((one, other) -> one + " " + other)
                      .orElse("")));
    }
    return published;
  }
}
