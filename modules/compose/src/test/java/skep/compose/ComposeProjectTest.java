package skep.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.base.text.YamlText;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.compose.ComposeProject.Source;
import skep.text.Value;

class ComposeProjectTest {
  private final Map<String, String> files = new TreeMap<>();
  private final Map<String, String> environment = new TreeMap<>();
  private final List<String> profiles = new ArrayList<>();

  private ComposeProject read(String... names) throws ComposeException {
    return ComposeProject.read(ProjectOptions.of(source(names)));
  }

  private Source source(String... names) {
    return new Source(
        List.of(names),
        "/work",
        new TreeMap<>(environment),
        profiles,
        path -> Optional.ofNullable(files.get(path)).map(text -> text.getBytes(UTF_8)));
  }

  /// The merged file of `/work/stack.yml` and its overrides.
  private String merged(String... texts) throws ComposeException {
    var names = new ArrayList<String>();
    for (var text : texts) {
      var name = "stack" + (names.isEmpty() ? "" : names.size()) + ".yml";
      files.put("/work/" + name, text);
      names.add(name);
    }
    return YamlText.write(read(names.toArray(String[]::new)).toValue());
  }

  /// What is wrong with a file, or what it is warned of.
  private String faults(String text) {
    files.put("/work/stack.yml", text);
    try {
      var specs = StackSpecs.read("demo", ProjectOptions.of(source("stack.yml")));
      return String.join("\n", specs.warnings().stream().map(Fault::toString).toList());
    } catch (ComposeException e) {
      return String.join("\n", e.faults().stream().map(Fault::toString).toList());
    }
  }

  @Test
  void a_network_mode_that_confines_a_service_is_never_ignored() {
    for (var mode : List.of("'service:vpn'", "'container:vpn'", "none, ports: ['80:80']")) {
      files.put(
          "/work/stack.yml",
          "services: {vpn: {image: vpn}, app: {image: app, network_mode: %s}}".formatted(mode));

      assertThatThrownBy(() -> StackSpecs.read("demo", ProjectOptions.of(source("stack.yml"))))
          .isInstanceOfSatisfying(
              ComposeException.class,
              refusal ->
                  assertThat(refusal.faults().toString()).contains("services.app.network_mode"));
    }
  }

  @Test
  void a_link_whose_alias_is_ambiguous_belongs_to_its_service() throws ComposeException {
    files.put(
        "/work/stack.yml",
        """
        services:
          a: {image: app, links: ['one:db', 'one:cache', 'one:api.example.com']}
          b: {image: app, links: ['two:db', 'two:one']}
          one: {image: db}
          two: {image: db}
        """);
    var services =
        new Value.Fields(
            StackSpecs.read("demo", ProjectOptions.of(source("stack.yml"))).services());

    assertThat(YamlText.write(services.at("demo_a.TaskTemplate.ContainerSpec.Labels")))
        .contains("skep.link.db: demo_one", "skep.link.api.example.com: demo_one")
        .doesNotContain("cache");
    assertThat(YamlText.write(services.at("demo_b.TaskTemplate.ContainerSpec.Labels")))
        .contains("skep.link.db: demo_two", "skep.link.one: demo_two");
    assertThat(
            services.at("demo_one.TaskTemplate.Networks").items().getFirst().get("Aliases").texts())
        .containsExactly("cache", "one");
  }

  @Test
  void dns_servers_that_are_not_asked_are_reported() {
    assertThat(faults("services: {a: {image: app, dns: [192.0.2.1, 192.0.2.2]}}")).isEmpty();
    assertThat(faults("services: {a: {image: app, dns: [192.0.2.1, 192.0.2.2, 192.0.2.3]}}"))
        .contains("only the first 2 servers are asked");
  }

  @Test
  void volume_labels_without_an_effect_are_reported() {
    var warnings =
        faults(
            """
            services:
              db: {image: db, labels: [skep.volume-writers=many]}
              web: {image: web, deploy: {labels: {skep.volume-writers: many}}}
            volumes:
              right: {labels: {skep.scratch: true}}
              typo: {labels: {skep.scrach: true}}
            """);

    assertThat(warnings)
        .hasLineCount(2)
        .contains("under the service's deploy.labels", "did you mean skep.scratch?");
  }

  @Test
  void backup_labels_belong_to_a_volume() {
    assertThat(
            faults("{services: {db: {image: db}}, volumes: {v: {labels: [skep.backup.repo=/b]}}}"))
        .isEmpty();
    assertThat(faults("services: {db: {image: db, labels: [skep.backup.repo=/b]}}"))
        .contains("put it under the volume's labels");
  }

  @Test
  void all_faults_are_reported_at_once_with_the_nearest_right_key() {
    assertThat(
            faults(
                """
                services:
                  web:
                    image: nginx
                    hotsname: a
                    replicas: 3
                    read_only: maybe
                    ports: ["80:http", {published: 80}]
                    volumes: [dta:/data, "/a:/b:or"]
                    networks: [bakc]
                    deploy:
                      replicas: many
                      mode: golbal
                      resources: {limits: {memory: much}}
                    stop_grace_period: 5
                    environment: "A=b"
                  db:
                    imgae: postgres
                  job: {build: .}
                  my job: {image: a}
                volumes: {data: }
                networks: {back: }
                servces: {}
                """))
        .isEqualTo(
            """
            stack.yml:4: services.web.hotsname: unknown key; did you mean hostname?
            stack.yml:5: services.web.replicas: unknown key; did you mean deploy.replicas, one level down?
            stack.yml:6: services.web.read_only: 'maybe' is not true or false
            stack.yml:7: services.web.ports.0: '80:http' is not a port; write [PUBLISHED:]TARGET[/PROTOCOL]
            stack.yml:7: services.web.ports.1: needs a target, the port in the container
            stack.yml:8: services.web.volumes: there is no volume dta; did you mean data?
            stack.yml:8: services.web.volumes.1: unknown volume option "or" (valid: ro, rw, nocopy, z, rprivate, private, rshared, shared, rslave, slave)
            stack.yml:9: services.web.networks: there is no network bakc; did you mean back?
            stack.yml:11: services.web.deploy.replicas: 'many' is not a whole number
            stack.yml:12: services.web.deploy.mode: 'golbal' is not one of replicated, global, replicated-job, global-job; did you mean global?
            stack.yml:13: services.web.deploy.resources.limits.memory: 'much' is not a size such as 64m
            stack.yml:14: services.web.stop_grace_period: '5' is not a duration such as 1m30s
            stack.yml:15: services.web.environment: must be a list or a mapping
            stack.yml:17: services.db.imgae: unknown key; did you mean image?
            stack.yml:18: services.job.build: `stack deploy` does not build images; use `skep up`, or name one under image:
            stack.yml:19: services: 'my job' is not a name; it may have letters, digits, . _ -
            stack.yml:22: servces: unknown key; did you mean services?\
            """);
  }

  @Test
  void what_has_no_effect_is_named() {
    assertThat(
            faults(
                """
                services:
                  web:
                    image: nginx
                    build: .
                    mac_address: 02:42:ac:11:65:43
                    tty: false
                    restart: "no"
                    volumes: ["/a:/b:z"]
                    environment: ["A=${NOWHERE}", "B=${NOWHERE}"]
                networks: {default: {driver: bridge}}
                """))
        .isEqualTo(
            """
            stack.yml:4: services.web.build: has no effect: the image is pulled, not built; `skep up` builds it
            stack.yml:5: services.web.mac_address: has no effect: a swarm has no such setting
            stack.yml:7: services.web.restart: has no effect: a swarm replaces tasks that end; write deploy.restart_policy.condition: none, or use `skep up`
            stack.yml:9: services.web.environment.0: the variable NOWHERE is not set and counts as empty
            stack.yml:10: networks.default.driver: has no effect: tasks are on several nodes, so the network is an overlay\
            """);
  }

  @Test
  void what_others_wait_for_runs_once() throws ComposeException {
    files.put(
        "/work/stack.yml",
        """
        services:
          migrate: {image: a}
          web:
            image: b
            depends_on: {migrate: {condition: service_completed_successfully}}
        """);
    var services =
        StackSpecs.read("demo", ProjectOptions.of(source("stack.yml"))).toValue().get("services");
    var policy = "TaskTemplate.RestartPolicy";

    assertThat(services.get("demo_migrate").at(policy).get("Condition").text())
        .isEqualTo("on-failure");
    assertThat(services.get("demo_web").at(policy).isPresent()).isFalse();
  }

  @Test
  void what_cannot_run_is_refused_with_a_way_out() {
    assertThat(faults("services: {a: {build: .}}"))
        .isEqualTo(
            "stack.yml:1: services.a.build: `stack deploy` does not build images; use `skep up`,"
                + " or name one under image:");
    assertThat(faults("services: {a: {image: x, ports: [\"10.0.0.5:80:80\"]}}"))
        .contains("not on 10.0.0.5 only");
    assertThat(faults("services: {a: {image: x, tmpfs: [\"/t:uid=me\"]}}"))
        .contains("services.a.tmpfs: invalid tmpfs option \"uid=me\"");
    assertThat(faults("services: {a: {image: \"$REGISTRY/x\"}}"))
        .endsWith("is not a name of an image\nnot set, so empty: REGISTRY");
    assertThat(faults("services: {a: {image: x, volumes_from: [b]}}"))
        .contains("mount the same named volume in both services");
    assertThat(faults("services: {a: {image: x, scale: 2, deploy: {replicas: 3}}}"))
        .contains("services.a.scale: deploy says 3; leave one out");
    assertThat(faults("services: {a: {image: x, deploy: {mode: global, replicas: 3}}}"))
        .contains("a global service has no replicas");
    assertThat(faults("services: {a: {image: Not Valid}}"))
        .contains("'Not Valid' is not a name of an image");
    assertThat(faults("services: {a: {image: x, depends_on: [b]}, b: {image: x, depends_on: [a]}}"))
        .contains("services.a.depends_on: the services wait for each other: a, b, a");
    assertThat(faults("services: {a: {image: x}}\nsecrets: {s: {file: none}, t: {}}"))
        .contains("secrets.s: there is no file /work/none", "secrets.t: needs file:");
    assertThat(faults("volumes: {}")).contains("there is no service");
  }

  @Test
  void an_invalid_escape_or_tag_is_refused_with_its_line() {
    for (var value : List.of("\"\\x", "\"\\U", "\"\\U1", "\"\\UFFFFFFFF\"", "!a%20 b")) {
      assertThat(faults("services: {}\nname: " + value)).startsWith("stack.yml:2: not YAML: ");
    }
  }

  @Test
  void what_is_not_yaml_is_refused_with_its_line() {
    assertThat(faults("services:\n  a: [\n")).startsWith("stack.yml:3: not YAML: ");
    assertThat(faults("a: 1\na: 2")).contains("stack.yml:2: a: the key is there twice");
    assertThat(faults("- a")).contains("must begin with services:");
    assertThat(faults("")).contains("must begin with services:");
    var many = new StringBuilder("x-a: &a [1,2,3,4,5,6,7,8,9]\n");
    for (char name = 'b'; name < 'g'; name++) {
      many.append("x-%1$c: &%1$c [".formatted(name));
      many.append("*%c,".formatted(name - 1).repeat(9)).append("]\n");
    }
    assertThat(faults(many.toString())).contains("more than 200000 values");
    assertThat(faults("a: &a\n  b: *a")).contains("the anchor a contains itself");
    assertThat(faults("[".repeat(100_000))).contains("stack.yml");
  }

  @Test
  void later_files_add_to_earlier_ones_by_composes_rules() throws Exception {
    assertThat(
            merged(
                """
                services:
                  web:
                    image: nginx:1
                    command: [a, b]
                    tty: true
                    environment: [A=1, B=2]
                    dns: [1.1.1.1]
                    ports: ["53:53/tcp", "53:53/udp", "80"]
                    volumes: ["/one:/data", "/two:/two"]
                    networks: [back]
                    logging: {driver: a, options: {x: 1}}
                networks: {back: }
                """,
                """
                services:
                  web:
                    image: nginx:2
                    command: c
                    tty: false
                    environment: {B: 3}
                    dns: [8.8.8.8, 1.1.1.1]
                    ports: ["81"]
                    volumes: ["/three:/data"]
                    networks: {back: {aliases: [w]}}
                    logging: {driver: b}
                """))
        .isEqualTo(
            """
            services:
              web:
                image: "nginx:2"
                command:
                  - c
                tty: false
                environment:
                  A: "1"
                  B: "3"
                dns:
                  - 1.1.1.1
                  - 8.8.8.8
                ports:
                  - mode: ingress
                    target: 53
                    published: 53
                    protocol: tcp
                  - mode: ingress
                    target: 53
                    published: 53
                    protocol: udp
                  - mode: ingress
                    target: 80
                    protocol: tcp
                  - mode: ingress
                    target: 81
                    protocol: tcp
                volumes:
                  - type: bind
                    source: /three
                    target: /data
                  - type: bind
                    source: /two
                    target: /two
                networks:
                  back:
                    aliases:
                      - w
                logging:
                  driver: b
            networks:
              back: null
            """);
  }

  @Test
  void reset_removes_and_override_replaces() throws Exception {
    assertThat(
            merged(
                "services: {web: {image: nginx, ports: [\"80\"], dns: [a, b], environment: {A:"
                    + " 1}}}",
                """
                services:
                  web:
                    ports: !reset []
                    dns: !override [c]
                    environment: {A: !reset null}
                """))
        .isEqualTo(
            """
            services:
              web:
                image: nginx
                dns:
                  - c
            """);
  }

  @Test
  void the_merged_file_says_the_same_when_it_is_read_again() throws Exception {
    var once =
        merged(
            "services: {a: {image: nginx, command: 'echo $$HOME', ports: [\"1-2:3-4\"],"
                + " extra_hosts: [\"a=[::1]\"], deploy: {resources: {limits: {cpus: 0.5}}}}}");

    assertThat(once).contains("$$HOME");
    assertThat(merged(once)).isEqualTo(once);
  }

  @Test
  void a_host_whose_variable_is_not_set_is_left_out() throws Exception {
    assertThat(merged("services: {a: {image: nginx, extra_hosts: [\"$UNSET\", \"b:1.2.3.4\"]}}"))
        .contains("extra_hosts:\n      - \"b:1.2.3.4\"\n");
  }

  @Test
  void variables_come_from_the_caller_and_then_from_the_file_beside_the_first() throws Exception {
    environment.put("A", "caller");
    files.put("/work/.env", "A=file\nB='$x' # comment\nexport C=\"${A}\\t\"\n\nD=\n");

    assertThat(merged("services: {a: {image: x, command: [$A, $B, $C, \"${D:+set}${A:+set}\"]}}"))
        .contains("- caller\n", "- \"$$x\"\n", "- \"caller\\t\"\n", "- set\n");
  }

  @Test
  void operators_of_variables_may_stand_in_each_other() {
    var values = Map.of("SET", "v", "EMPTY", "");
    var variables =
        new Interpolation(name -> Optional.ofNullable(values.get(name)), _ -> "", Dialect.STACK);

    assertThat(variables.fill("${A:-${EMPTY:-{${SET}}}}")).isEqualTo("{v}");
    assertThat(variables.fill("${EMPTY-a}${EMPTY:-b}${EMPTY+c}${EMPTY:+d}")).isEqualTo("bc");
    assertThat(variables.fill("$(date) $1 $$ 5$")).isEqualTo("$(date) $1 $ 5$");
    assertThat(variables.fill("${A:-$2y$05$hash}")).isEqualTo("$2y$05$hash");
    assertThatThrownBy(() -> variables.fill("${EMPTY:?say ${SET}}"))
        .hasMessage("the variable EMPTY must be set: say v");
    assertThatThrownBy(() -> variables.fill("${1}")).hasMessageContaining("write $$");
    assertThatThrownBy(() -> variables.fill("${A")).hasMessageContaining("not closed");
  }

  @Test
  void paths_are_relative_to_the_first_file_and_of_included_files_to_themselves() throws Exception {
    files.put("/work/more/b.yml", "services: {b: {image: x, volumes: [\"./b:/b\"]}}");
    files.put("/work/more/c.yml", "services: {c: {image: x, volumes: [\"../c:/c\"]}}");
    files.put("/work/a.yml", "include: [more/c.yml]\nservices: {a: {image: x}}");

    assertThat(YamlText.write(read("a.yml", "more/b.yml").toValue()))
        .contains("source: /work/b\n", "source: /work/c\n");
  }

  @Test
  void remote_files_are_refused_with_the_reason() {
    for (var name :
        List.of(
            "oci://r.test/a:1",
            "https://g.test/a.git#main",
            "git@g.test:a/b.git",
            "github.com/a/b")) {
      var reason = name + ": remote Compose files are not supported";
      assertThat(faults("include: ['%s']".formatted(name))).contains(reason);
      assertThat(faults("include: [{path: ['%s']}]".formatted(name))).contains(reason);
      assertThat(faults("services: {a: {extends: {file: '%s', service: b}}}".formatted(name)))
          .contains(reason);
    }
    assertThat(faults("include: ['https://me:token@g.test/a.git']")).doesNotContain("token");

    files.put("/work/github.com/a/b", "services: {b: {image: x}}");
    assertThat(faults("include: [github.com/a/b]")).doesNotContain("remote");
  }

  @Test
  void files_that_include_or_extend_themselves_are_refused() {
    assertThat(faults("include: [stack.yml]\nservices: {a: {image: x}}"))
        .contains("stack.yml includes or extends itself");
    assertThat(faults("services: {a: {extends: b}, b: {extends: a}}"))
        .contains("the service extends itself");
    assertThat(faults("services: {a: {extends: bb}, b: {image: x}}"))
        .contains("there is no service bb; did you mean b?");
  }

  @Test
  void services_with_a_profile_are_left_out_unless_it_is_wanted() throws Exception {
    var text = "services: {a: {image: x}, b: {image: x, profiles: [tools]}}";

    assertThat(merged(text)).doesNotContain("b:");
    profiles.add("tools");
    assertThat(merged(text)).contains("b:");
  }

  @Test
  void ten_times_the_services_take_about_ten_times_the_work() throws Exception {
    var _ = allocatedForReading(5); // loads the classes

    assertThat(allocatedForReading(200)).isLessThan(13 * allocatedForReading(20));
  }

  /// Work is counted in allocated bytes, which the machine's load does not change.
  private long allocatedForReading(int services) throws Exception {
    var text = new StringBuilder("services:\n");
    for (int i = 0; i < services; i++) {
      text.append("  s").append(i).append(":\n    image: nginx:${TAG:-1}\n    environment:\n");
      for (int j = 0; j < 10; j++) {
        text.append("      KEY_").append(j).append(": \"value of ${NAME:-nobody}\"\n");
      }
      text.append("    ports:\n      - \"").append(8000 + i).append(":80\"\n    deploy:\n");
      text.append("      replicas: 3\n      labels:\n        - a=b\n        - c=d\n");
      text.append("      resources:\n        limits:\n          memory: 64m\n");
    }
    files.put("/work/stack.yml", text.toString());
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long start = threads.getCurrentThreadAllocatedBytes();
    assertThat(StackSpecs.read("demo", ProjectOptions.of(source("stack.yml"))).services())
        .hasSize(services);
    return threads.getCurrentThreadAllocatedBytes() - start;
  }

  @Test
  void a_fault_in_a_file_of_variables_does_not_quote_the_line() {
    files.put("/work/.env", "!hunter2\nPASSWORD hunter2\nKEY=a${hunter2!}\n");
    files.put("/work/raw.env", "PASSWORD hunter2\n");

    assertThat(faults("services: {a: {image: x, env_file: raw.env}}"))
        .contains(".env:1", ".env:2", ".env:3", "raw.env:1")
        .doesNotContain("hunter2");
  }

  @Test
  void a_secret_takes_its_variable_from_dot_env_unless_the_caller_has_it() throws Exception {
    files.put("/work/.env", "A=file\nB=file\n");
    environment.put("B", "caller");

    assertThat(
            faults(
                """
                services: {web: {image: x, secrets: [a, b]}}
                secrets: {a: {environment: A}, b: {environment: B}}
                """))
        .isEmpty();
    assertThat(converted("secrets.demo_a.Data"))
        .asBase64Decoded()
        .asString(UTF_8)
        .isEqualTo("file");
    assertThat(converted("secrets.demo_b.Data"))
        .asBase64Decoded()
        .asString(UTF_8)
        .isEqualTo("caller");
  }

  /// A part of the document that `/work/stack.yml` becomes.
  private String converted(String path) throws ComposeException {
    return StackSpecs.read("demo", ProjectOptions.of(source("stack.yml")))
        .toValue()
        .at(path)
        .text();
  }

  @Test
  void the_option_z_becomes_a_label_and_leaves_the_rest_of_the_mount() throws Exception {
    assertThat(
            faults(
                """
                services: {a: {image: x, volumes: ["data:/x:Z", "/a:/b:rshared,z"]}}
                volumes: {data: }
                """))
        .isEmpty();
    assertThat(converted("services.demo_a.TaskTemplate.ContainerSpec.Labels"))
        .contains("\"skep.selinux./b\":\"z\"")
        .doesNotContain("/x");
    assertThat(converted("services.demo_a.TaskTemplate.ContainerSpec.Mounts"))
        .contains("demo_data", "\"Propagation\":\"rshared\"");
  }

  @Test
  void an_empty_entrypoint_is_warned_of() throws Exception {
    for (var empty : List.of("[]", "''")) {
      assertThat(faults("services: {a: {image: x, entrypoint: %s}}".formatted(empty)))
          .startsWith("stack.yml:1: services.a.entrypoint: has no effect");
    }
    assertThat(faults("services: {a: {image: x, entrypoint: ['']}}")).isEmpty();
    assertThat(converted("services.demo_a.TaskTemplate.ContainerSpec.Command")).isEqualTo("[\"\"]");
  }
}
