package skep.compose;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.model.CanaryRule;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.ModelJson;
import skep.model.NodeDescription;
import skep.model.RolloutLabels;
import skep.model.Task;
import skep.spec.DataMounts;
import skep.spec.ProjectBackup;
import skep.spec.template.TaskTemplate;
import skep.text.JsonText;
import skep.text.Value;

/// What `skep up` makes of a project, where `stack deploy` differs, and the limits of both.
@Timeout(Await.LIMIT_SECONDS)
class ComposeAppTest {
  private static final String CONTAINER = "TaskTemplate.ContainerSpec.";

  private final Map<String, byte[]> files = new TreeMap<>();
  private final Map<String, String> environment = new TreeMap<>();

  private void file(String name, String text) {
    files.put("/home/My Shop/" + name, text.getBytes(UTF_8));
  }

  private Source source(String directory, String... names) {
    return new Source(
        List.of(names),
        directory,
        new TreeMap<>(environment),
        List.of(),
        path -> Optional.ofNullable(files.get(path)));
  }

  private ComposeApp up(String text, String... services) throws ComposeException {
    file("compose.yaml", text);
    return ComposeApp.read(
        ProjectOptions.of(source("/home/My Shop")).withServices(List.of(services)), true);
  }

  private StackSpecs deploy(String text) throws ComposeException {
    file("compose.yaml", text);
    return StackSpecs.read("myshop", ProjectOptions.of(source("/home/My Shop", "compose.yaml")));
  }

  private static Value at(StackSpecs specs, String service, String path) {
    return specs.toValue().get("services").get("myshop_" + service).at(path);
  }

  @Test
  void hooks_become_fields_and_need_a_command() throws ComposeException {
    var file =
        """
        services:
          web:
            image: nginx
            post_start:
              - {command: chown -R 1 "/my data", user: root, privileged: true}
            pre_stop:
              - {command: [flush], working_dir: /srv, environment: {A: b}}
        """;

    assertThat(JsonText.write(at(up(file).specs(), "web", CONTAINER + "SkepHooks")))
        .isEqualTo(
            """
            {"PostStart":[{"Command":["chown","-R","1","/my data"],"User":"root","Privileged":true}],\
            "PreStop":[{"Command":["flush"],"Dir":"/srv","Env":["A=b"]}]}\
            """);
    assertThatThrownBy(() -> up(file.replace("command: [flush], ", "")))
        .hasMessageContaining("services.web.pre_stop: each hook needs a command:");
  }

  @Test
  void keys_of_an_inactive_profile_refuse_nothing() throws ComposeException {
    var file =
        """
        models: {llm: {model: ai/small}}
        services:
          web: {image: nginx}
          chat: {image: chat, models: [llm], profiles: [ai]}
          cloud: {provider: {type: cloud}, profiles: [ai]}
        """;

    assertThat(up(file).specs().services()).containsOnlyKeys("myshop_web");
    assertThatThrownBy(() -> up(file, "chat")).hasMessageContaining("services.chat.models: run");
    assertThatThrownBy(() -> up(file + "  copy: {extends: cloud, profiles: !reset []}"))
        .hasMessageContaining("services.copy.provider: run");
  }

  @Test
  void labels_tell_an_open_order_and_the_exposed_ports() throws ComposeException {
    var specs =
        up("""
        services:
          web:
            image: nginx
            expose: [8000, "53/udp", "9000-9010"]
            deploy: {update_config: {parallelism: 2}, rollback_config: {order: stop-first}}
        """)
            .specs();
    var labels = new TreeMap<String, String>();
    at(specs, "web", "Labels").fields().forEach((key, value) -> labels.put(key, value.text()));

    assertThat(RolloutLabels.of(labels))
        .isEqualTo(new RolloutLabels(true, false, List.of("8000/tcp", "53/udp", "9000/tcp"), true));
    assertThat(RolloutLabels.fault(labels)).isEmpty();
    for (var key : List.of(RolloutLabels.READY, RolloutLabels.EXPOSE, RolloutLabels.UPDATE_ORDER)) {
      assertThat(RolloutLabels.fault(Map.of(key, "x"))).get().asString().contains(key);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          2m                          | 2m0s 10%
          {duration: 90s, share: 25}  | 1m30s 25%
          {duration: 1h, share: 5%}   | 1h0m0s 5%
          "${CANARY:-10s}"            | 10s 10%
          0                           | ''
          """)
  void the_canary_key_becomes_a_label(String value, String label) throws ComposeException {
    var text = "services: {web: {image: nginx, x-skep-canary: %s}}".formatted(value);

    assertThat(at(up(text).specs(), "web", "Labels").get(CanaryRule.LABEL).text()).isEqualTo(label);
    assertThat(deploy(text).warnings().toString()).contains("has no effect: use `skep up`");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          soon                       | invalid duration
          1s                         | 5s to 24h
          {share: 10}                | invalid duration
          {duration: 2m, share: 51}  | from 1 to 50
          {duration: 2m, percent: 5} | unknown key
          """)
  void a_wrong_canary_key_is_refused(String value, String why) {
    assertThatThrownBy(() -> up("services: {web: {image: a, x-skep-canary: %s}}".formatted(value)))
        .hasMessageContainingAll("services.web.x-skep-canary", why);
  }

  @Test
  void only_up_marks_a_service_and_not_its_tasks() throws ComposeException {
    var text = "services: {web: {image: nginx}}";

    assertThat(at(up(text).specs(), "web", "Labels").fields()).containsKey(ComposeLabels.MARK);
    assertThat(at(up(text).specs(), "web", CONTAINER + "Labels").fields())
        .doesNotContainKey(ComposeLabels.MARK);
    assertThat(at(deploy(text), "web", "Labels").fields()).doesNotContainKey(ComposeLabels.MARK);
  }

  private static List<String> order(StackSpecs specs, String service) {
    var labels = at(specs, service, "Labels");
    return Stream.of(
            ComposeOrder.AFTER,
            ComposeOrder.OPTIONAL,
            ComposeOrder.RESTART_WITH,
            ComposeOrder.ONE_SHOT)
        .map(label -> labels.get(label).text().replace("myshop_", ""))
        .toList();
  }

  @Test
  void options_of_depends_on_and_implied_dependencies_are_labels() throws ComposeException {
    var text =
        """
        services:
          web:
            image: a
            links: ["cache:redis", db]
            volumes_from: ["files:ro"]
            depends_on:
              db: {condition: service_healthy}
              init: {condition: service_completed_successfully, required: false}
              seed: {condition: service_completed_successfully, restart: true}
          db: {image: a}
          cache: {image: a, links: [files]}
          files: {image: a, links: [cache]}
          init: {image: a}
          seed: {image: a, restart: on-failure}
        """;
    var specs = up(text).specs();

    assertThat(specs.warnings()).isEmpty();
    assertThat(order(specs, "web")).containsExactly("cache,files", "init", "cache,seed", "");
    assertThat(at(specs, "web", "SkepDependsOn").fields())
        .containsOnlyKeys("myshop_db", "myshop_init", "myshop_seed");
    assertThat(order(specs, "cache")).containsExactly("files", "", "files", "");
    assertThat(order(specs, "files")).as("no circle").containsOnly("");
    assertThat(order(specs, "init").getLast()).isEqualTo("once");
    assertThat(at(specs, "init", "TaskTemplate.RestartPolicy.Condition").text())
        .isEqualTo("on-failure");
    assertThat(order(specs, "seed").getLast()).isEqualTo("retry");

    for (var name : List.of("web", "cache", "init")) {
      var options = ProjectOptions.of(source("/home/My Shop")).withServices(List.of(name));
      assertThat(ComposeApp.read(options, false).specs().services())
          .as("the same spec alone")
          .containsOnlyKeys("myshop_" + name)
          .containsValue(specs.services().get("myshop_" + name));
    }
  }

  @Test
  void a_name_that_is_too_long_says_how_long_the_project_name_may_be() {
    assertThatThrownBy(() ->
            up("name: %s\nservices: {a: {image: a}, worker: {image: a}}".formatted("x".repeat(57))))
        .hasMessageContaining("choose a project name of at most 56 characters with -p");
  }

  private static List<String> mounts(StackSpecs specs, String service) {
    return at(specs, service, CONTAINER + "Mounts").items().stream()
        .map(mount ->
            mount.get("Source").text()
                + " "
                + mount.get("Target").text()
                + (mount.get("ReadOnly").isTrue() ? " ro" : ""))
        .toList();
  }

  @Test
  void the_nearest_file_and_its_override_are_found_from_a_subdirectory() throws Exception {
    file("docker-compose.yml", "services: {ignored: {image: x}}");
    file("compose.yml", "services: {a: {image: \"x:$TAG\"}}");
    file("compose.override.yaml", "services: {b: {image: x}}");
    file(".env", "TAG=2");

    var app = ComposeApp.read(ProjectOptions.of(source("/home/My Shop/src/deep")), true);

    assertThat(app.directory()).isEqualTo("/home/My Shop");
    assertThat(app.specs().services()).containsOnlyKeys("myshop_a", "myshop_b");
    assertThat(at(app.specs(), "a", CONTAINER + "Image").text()).isEqualTo("x:2");
    assertThat(app.specs().warnings().toString()).contains("docker-compose.yml is ignored");
    assertThatThrownBy(() -> ComposeApp.read(ProjectOptions.of(source("/home")), true))
        .hasMessage("no compose.yaml or docker-compose.yml in /home or above it");
  }

  @Test
  void variables_choose_files_and_name_and_flags_win_over_them() throws Exception {
    file("other.yml", "name: written\nservices: {a: {image: \"x:${TAG:-none}\"}}");
    file(".env", "COMPOSE_FILE=other.yml\nTAG=dot");
    file("prod.env", "COMPOSE_FILE=other.yml\nCOMPOSE_PROJECT_NAME=prod");
    var source = source("/home/My Shop");

    assertThat(ComposeApp.name(ProjectOptions.of(source))).isEqualTo("written");
    var prod = ComposeApp.read(ProjectOptions.of(source).withEnvFiles(List.of("prod.env")), true);
    assertThat(prod.specs().toValue().at("services.prod_a." + CONTAINER + "Image").text())
        .isEqualTo("x:none");
    assertThatThrownBy(() -> ComposeApp.read(ProjectOptions.of(source).withName("A.b"), true))
        .hasMessageContaining("invalid project name \"A.b\"");
    assertThatThrownBy(
            () -> ComposeApp.read(ProjectOptions.of(source).withEnvFiles(List.of("no")), true))
        .hasMessageContaining("no: there is no such file");
  }

  @Test
  void chosen_services_bring_their_dependencies_whatever_the_profile() throws Exception {
    var text =
        """
        services:
          web: {image: x}
          db: {image: x}
          seed: {image: x, profiles: [tools], depends_on: [db]}
        """;

    assertThat(up(text).omitted()).containsExactly("myshop_seed");
    assertThat(up(text, "seed").specs().services()).containsOnlyKeys("myshop_db", "myshop_seed");
    assertThatThrownBy(() -> up(text, "wbe")).hasMessageContaining("did you mean web?");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          tty: false | on-failure
          restart: "no" | none
          restart: no | none
          restart: unless-stopped | any
          restart: "on-failure:3" | on-failure
          deploy: {restart_policy: {condition: any}} | any
          """)
  void restart_follows_compose(String key, String condition) throws Exception {
    var specs = up("services: {a: {image: x, %s}}".formatted(key)).specs();

    assertThat(at(specs, "a", "TaskTemplate.RestartPolicy.Condition").text()).isEqualTo(condition);
    assertThat(specs.warnings()).isEmpty();
  }

  @Test
  void anonymous_volumes_get_a_name_that_never_changes() throws Exception {
    var text = "services: {db: {image: x, volumes: [/var/lib/data]}}";

    assertThat(mounts(up(text).specs(), "db"))
        .containsExactly("myshop_db-data-7dd32b40.{{.Task.Slot}} /var/lib/data");
    assertThat(DataMounts.anonymousVolume("myshop_db", "/var/lib/data/"))
        .isEqualTo("myshop_db-data-7dd32b40.{{.Task.Slot}}");
    assertThat(deploy(text).warnings()).isEmpty();
    assertThat(deploy(text.replace("x,", "x, deploy: {replicas: 2},")).warnings().toString())
        .contains("ends with each task", "skep up");
  }

  @Test
  void relative_mounts_stay_relative_to_the_project_and_volumes_from_copies_them()
      throws Exception {
    file("sub/c.yml", "services: {c: {image: x, volumes: ['./c:/c', '..:/all', '../../up:/up']}}");
    var specs =
        up("""
        include: [sub/c.yml]
        services:
          a: {image: x, volumes: ["./conf:/conf:or", "/srv:/srv"]}
          b: {image: x, volumes_from: ["a:ro"], volumes: ["./own:/srv"]}
        """)
            .specs();

    assertThat(mounts(specs, "b")).containsExactly("./conf /conf ro", "./own /srv");
    assertThat(mounts(specs, "c")).containsExactly("./sub/c /c", ". /all", "../up /up");
    assertThat(specs.warnings().toString()).contains("the unknown option \"or\" has no effect");
  }

  @Test
  void builds_are_merged_and_their_secrets_stay_here() throws Exception {
    environment.put("TOKEN", "hunter2");
    file("compose.override.yml", "services: {web: {build: {target: prod, args: [TOKEN, NONE]}}}");

    var app =
        up(
            """
            services:
              web: {build: ./web}
              api: {image: reg.test/api, build: {secrets: [npm], args: {V: 1}}}
            secrets: {npm: {environment: TOKEN}}
            """);

    assertThat(app.builds().toString())
        .isEqualTo(
            "{myshop_api=reg.test/api from /home/My Shop, myshop_web=myshop-web from /home/My Shop/web}");
    assertThat(app.builds().values())
        .extracting(build -> build.target() + build.args() + build.secrets())
        .containsExactly("{V=1}[npm]", "prod{TOKEN=hunter2}[]");
    assertThat(app.specs().secrets()).isEmpty();
    assertThat(app.specs().warnings()).isEmpty();
  }

  @Test
  void the_bases_of_a_build_are_built_although_the_run_leaves_their_services_out()
      throws Exception {
    var text =
        """
        services:
          web: {build: {additional_contexts: {a: "service:base"}}}
          base: {build: {additional_contexts: ["b=service:root"]}, profiles: [build]}
          root: {build: ., image: r.test/root, profiles: [build]}
          other: {build: ., profiles: [build]}
        """;

    for (var app : List.of(up(text), up(text, "web"))) {
      assertThat(app.specs().services()).containsOnlyKeys("myshop_web");
      assertThat(app.builds().values())
          .extracting(ComposeBuild::image)
          .containsExactly("myshop-base", "r.test/root", "myshop-web");
    }
  }

  @Test
  void an_empty_platform_or_image_of_a_build_is_as_good_as_none() throws Exception {
    var app =
        up(
            """
            services:
              a: {build: ., platform: "${PLATFORM:-}"}
              b: {build: {platforms: ["${PLATFORM:-}"]}, image: "${IMAGE:-}"}
            """);

    assertThat(app.builds().values())
        .extracting(build -> build.image() + build.platforms().size())
        .containsExactly("myshop-a0", "myshop-b0");
  }

  @Test
  void route_labels_of_containers_count_and_the_port_is_the_exposed_one() throws Exception {
    var specs =
        up("""
        services:
          a:
            image: x
            expose: [9000, 3000]
            labels: {other: x, traefik.http.routers.a.rule: Host(`a.test`)}
        """)
            .specs();

    assertThat(at(specs, "a", "Labels").fields())
        .containsKey("traefik.http.routers.a.rule")
        .containsEntry("traefik.http.services.a-myshop.loadbalancer.server.port", Value.of("3000"))
        .doesNotContainKey("other");
  }

  @Test
  void braces_are_text_unless_they_use_a_field_of_the_task() throws Exception {
    var text =
        "services: {a: {image: x, environment: {F: '(uid={{username}}) {{{.x}}} {{.Task.Slot}}'}}}";
    var task =
        ModelJson.read(Task.class, "{\"ID\":\"t\",\"Slot\":2,\"Spec\":{\"ContainerSpec\":{}}}");

    assertThat(at(up(text).specs(), "a", CONTAINER + "Env").texts())
        .map(new TaskTemplate(task, NodeDescription.UNKNOWN))
        .containsExactly("F=(uid={{username}}) {{{.x}}} 2");
    assertThatThrownBy(() -> deploy(text))
        .hasMessageStartingWith("compose.yaml:1: services.a.environment.F: {{ starts a template")
        .hasMessageNotContaining("username");
  }

  @Test
  void stack_deploy_keeps_values_of_env_files_and_warns_where_up_differs() throws Exception {
    file("a.env", "A=one # note\nB=${A}/x\nC=c \nD=same\n");
    var text = "services: {a: {image: x, env_file: a.env}}";

    assertThat(at(up(text).specs(), "a", CONTAINER + "Env").texts())
        .containsExactly("A=one", "B=one/x", "C=c", "D=same");
    assertThat(at(deploy(text), "a", CONTAINER + "Env").texts())
        .containsExactly("A=one # note", "B=${A}/x", "C=c ", "D=same");
    assertThat(deploy(text).warnings()).extracting(w -> w.path()).containsExactly("A", "B", "C");

    file("a.env", "export A=1\rB = 2\r");
    assertThat(at(deploy(text), "a", CONTAINER + "Env").texts()).containsExactly("A=1", "B=2");
  }

  @Test
  void stack_deploy_fills_in_outer_variables_and_the_projects_name() throws Exception {
    file(".env", "TAG=16\nPASSWORD=pa$word");
    file("db/c.yml", "services: {db: {image: \"postgres:${TAG:-latest}\"}}");

    var specs =
        deploy(
            """
            name: shop
            include: [db/c.yml]
            services: {a: {image: "${COMPOSE_PROJECT_NAME}/${COMPOSE_PROJECT_NAME:-kept}:1"}}
            """);

    assertThat(at(specs, "db", CONTAINER + "Image").text()).isEqualTo("postgres:16");
    assertThat(at(specs, "a", CONTAINER + "Image").text()).isEqualTo("shop/kept:1");
    assertThat(specs.warnings().toString())
        .contains(".env:2: PASSWORD: a $")
        .doesNotContain("word");
  }

  @Test
  void what_compose_accepts_is_accepted() throws Exception {
    var specs =
        deploy(
            """
            services:
              a.b: {image: x, healthcheck: {test: "true", disable: true}}
              c: {extends: {file: compose.yaml, service: a.b}, depends_on: [a.b]}
            networks: {default: {enable_ipv6: true}}
            """);

    assertThat(at(specs, "a-b", "TaskTemplate.Networks").items().getFirst().get("Aliases").texts())
        .contains("a.b");
    assertThat(at(specs, "c", "SkepDependsOn").fields()).containsOnlyKeys("myshop_a-b");
    assertThat(at(specs, "c", CONTAINER + "Healthcheck.Test").texts()).containsExactly("NONE");
    assertThat(specs.warnings().toString()).contains("enable_ipv6: has no effect");
  }

  @Test
  void encodings_and_no_break_spaces_are_named() throws Exception {
    var text = "services: {a: {image: x, env_file: a.env}}";
    files.put("/home/My Shop/a.env", "A=1".getBytes(UTF_16));
    assertThatThrownBy(() -> deploy(text)).hasMessageContaining("a.env:1: the file is in UTF-16");
    files.put("/home/My Shop/a.env", "# é\nA=é".getBytes(ISO_8859_1));
    assertThatThrownBy(() -> up(text))
        .hasMessageStartingWith("a.env:2: the value of A is not UTF-8");
    assertThatThrownBy(() -> up("services:\n  a:\n    image:\u00a0x\n    tty: true"))
        .hasMessageContaining("compose.yaml:3: a no-break space");
  }

  @Test
  void input_past_a_limit_is_refused_by_that_limit() {
    assertThatThrownBy(() -> up("services: {a: &a {<<: *a, image: x}}"))
        .hasMessageContaining("the anchor a contains itself");
    assertThatThrownBy(() -> up("name: '" + "${A:-".repeat(20_000) + "}".repeat(20_000) + "'"))
        .hasMessageContaining("more than 20 levels of ${...}");
    assertThatThrownBy(() -> up("services: {a: {image: x, ports: [10000-20000:10000-20000/udp]}}"))
        .hasMessageContaining("10000-20000:10000-20000/udp has 10001 ports; at most 2000");
    var growing = new StringBuilder("V0=0123456789\n");
    for (int i = 1; i < 12; i++) {
      growing.append("V%d=%s\n".formatted(i, "${V%d}".formatted(i - 1).repeat(10)));
    }
    file(".env", growing.toString());
    assertThatThrownBy(() -> up("services: {a: {image: x}}"))
        .hasMessageContaining(".env:7: V6: the value has more than 1 MiB");
    file(".env", "A=" + "x".repeat(1_000_000));
    assertThatThrownBy(
            () -> up("services: {a: {image: x, command: [%s]}}".formatted("$A,".repeat(9_999))))
        .hasMessageContaining("more than 16 MiB with their variables filled in");
  }

  @Test
  void a_file_that_is_included_many_times_is_read_once() throws Exception {
    for (int i = 1; i <= 15; i++) {
      var include = i < 15 ? "include: [%s]\n".formatted((i + 1 + ".yml,").repeat(4)) : "";
      file(i + ".yml", include + "services: {s%d: {image: x, dns: [192.0.2.1]}}".formatted(i));
    }

    assertThat(up("include: [1.yml]").specs().services()).hasSize(15);
  }

  @Test
  void two_ways_to_one_service_both_inherit_its_mounts() throws Exception {
    var app =
        up(
            """
            services:
              a: {image: x, volumes: ["./a:/a"]}
              b: {image: x, volumes_from: [a]}
              c: {image: x, volumes_from: ["b:ro"]}
              top: {image: x, volumes_from: [c, b]}
            """);

    assertThat(mounts(app.specs(), "top")).containsExactly("./a /a");
    assertThat(app.mounts().volumesFrom())
        .extracting(from -> (from.service() + "<" + from.source()).replace("myshop_", ""))
        .containsExactly("b<a", "c<b", "top<c", "top<b");
  }

  @Test
  void a_fixed_address_that_others_rely_on_is_named() throws Exception {
    var project =
        """
        services:
          unbound: {image: x, networks: {default: {ipv4_address: 172.22.1.25}}}
          a: {image: x, dns: [%s], environment: {A: "pw@172.22.1.25:53"}}
          b: {image: x, environment: {A: 172.22.1.254}, develop: {watch: []}}
        """;

    assertThatThrownBy(up(project.formatted("172.22.1.25"), "a").addresses()::ignored)
        .hasMessageContaining("services.a.dns: 172.22.1.25 is the fixed address of unbound");
    var app = up(project.formatted("172.22.1.25, 192.0.2.1"));
    assertThat(app.specs().warnings().toString()).doesNotContain("develop");
    assertThat(app.addresses().ignored().toString())
        .contains(
            "services.a.dns: 172", "services.a.environment: 172", "ipv4_address: has no effect")
        .doesNotContain("b.environment", "pw@");
  }

  @Test
  void steps_before_the_start_are_refused_with_their_replacement() {
    assertThatThrownBy(() -> up("services: {a: {image: x, pre_start: [{command: migrate}]}}"))
        .hasMessageContaining("service_completed_successfully");
  }

  @Test
  void backup_settings_become_labels_of_services_and_change_no_task() throws ComposeException {
    environment.put("BUCKET", "b");
    var plain =
        """
        services: {web: {image: nginx, volumes: ["cache:/c", /tmp]}}
        volumes: {cache: {}}
        secrets: {pw: {environment: BUCKET}}
        """;
    var text =
        plain
            + """
            x-skep-backup:
              repo: /mnt/${BUCKET}
              password-secret: pw
              keep: ${KEEP:-}
              exclude: [cache, ./logs/, "web:/tmp"]
            """;
    var labels = new TreeMap<String, String>();
    at(up(text).specs(), "web", "Labels").fields().forEach((key, it) -> labels.put(key, it.text()));
    var settings = ProjectBackup.of(labels).orElseThrow();

    assertThat(settings.options().values())
        .isEqualTo(Map.of("repo", "/mnt/b", "password-secret", "myshop_pw"));
    assertThat(settings.excluded())
        .containsExactly(
            "myshop_cache", "./logs", DataMounts.anonymousVolume("myshop_web", "/tmp"));
    assertThat(at(up(text).specs(), "web", "TaskTemplate"))
        .isEqualTo(at(up(plain).specs(), "web", "TaskTemplate"));
    assertThat(deploy(text).warnings().toString()).contains("x-skep-backup", "use `skep up`");
    Map.of(
            "{}", "x-skep-backup.repo must be",
            "{repo: /b}", "needs x-skep-backup.password-secret",
            "{repo: /b, password-secret: pw, verify-timeout: x}",
                "x-skep-backup.verify-timeout must",
            "{repo: /b, password-secret: pw, verify-command: {wbe: x}}", "'wbe' is not a key",
            "{repo: /b, password-secret: pw, shedule: x}", "did you mean schedule",
            "{repo: /b, password-secret: pw, exclude: nope}", "'nope' is not a key")
        .forEach((wrong, message) ->
            assertThatThrownBy(() -> up(plain + "x-skep-backup: " + wrong))
                .hasMessageContaining(message));
  }

  @Test
  void the_standby_setting_labels_the_volumes_that_have_not_decided() throws ComposeException {
    var text =
        """
        services: {web: {image: x, volumes: ["a:/a", "b:/b", "c:/c", "d:/d", "e:/e", "f:/f", /g]}}
        volumes:
          a:
          b: {labels: [x=y]}
          c: {labels: {skep.standby: "off"}}
          d: {labels: {skep.scratch: true}}
          e: {external: true}
          f: {}
        x-skep-backup: {repo: /b, password-secret: pw, exclude: [f], standby: %s}
        """;
    var specs = up(text.formatted("5m")).specs();

    assertThat(at(specs, "web", "TaskTemplate.ContainerSpec.Mounts").items())
        .extracting(mount -> mount.at("VolumeOptions.Labels").get("skep.standby").text())
        .containsExactly("5m", "5m", "off", "", "", "", "5m");
    assertThat(at(specs, "web", "Labels").fields().keySet())
        .noneMatch(it -> it.contains("standby"));
    assertThatThrownBy(() -> up(text.formatted("1s")))
        .hasMessageContaining("invalid value \"1s\" for x-skep-backup.standby");
  }

  @Test
  void a_verify_command_is_for_all_services_or_for_the_named_ones() throws Exception {
    var text =
        """
        services: {web: {image: x}, db: {image: x}}
        x-skep-backup: {repo: /b, password-secret: pw, schedule: "@daily", verify-schedule: "@weekly",
          verify-command: %s}
        """;
    var named = up(text.formatted("{db: check}")).specs();
    var label = ProjectBackup.LABEL_PREFIX + "verify-command";

    assertThat(at(named, "db", "Labels").get(label).text()).isEqualTo("check");
    assertThat(at(named, "db", "Labels").get(ProjectBackup.LABEL_PREFIX + "service").text())
        .isEqualTo("myshop_db");
    assertThat(at(named, "web", "Labels").fields())
        .containsKey(ProjectBackup.LABEL_PREFIX + "verify-schedule")
        .doesNotContainKey(label);
    assertThat(at(up(text.formatted("all")).specs(), "web", "Labels").get(label).text())
        .isEqualTo("all");
  }
}
