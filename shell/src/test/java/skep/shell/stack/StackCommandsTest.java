package skep.shell.stack;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.text.JsonText;

class StackCommandsTest {
  private @TempDir Path directory;
  private final FakeApi api =
      new FakeApi()
          .on("GET /skep/stacks/shop", "{\"Basis\":\"b1\",\"Revision\":0,\"Deployments\":[]}");

  private String file(String text) throws IOException {
    return Files.writeString(directory.resolve("stack.yml"), text).toString();
  }

  private static String service(String name, String image) {
    return """
    {"ID":"id-%1$s","Version":{"Index":7},"CreatedAt":"2026-01-01T00:00:00Z",
     "UpdatedAt":"2026-01-01T00:00:00Z","Spec":{"Name":"shop_%1$s",
     "Labels":{"com.docker.stack.image":"%2$s","com.docker.stack.namespace":"shop"},
     "Mode":{"Replicated":{"Replicas":1}},"TaskTemplate":{"ForceUpdate":3,"ContainerSpec":
     {"Image":"%2$s:latest","Labels":{"com.docker.stack.namespace":"shop"}}}}}\
    """
        .formatted(name, image);
  }

  /// A service of the image `web` with its state, as a list has it.
  private static String listed(String name, String state) {
    return JsonText.write(
        JsonText.read(service(name, "web")).with("ServiceStatus.SkepState", state));
  }

  private static String task(String service) {
    return """
    {"ID":"t-%1$s","ServiceID":"%1$s","Slot":1,"NodeID":"n","DesiredState":"running",
     "Spec":{"ContainerSpec":{}},"Status":{"State":"running"}}\
    """
        .formatted(service);
  }

  /// The response `changes` of a leader that has begun the deployment `d1`.
  private static String deployed(String changes) {
    return JsonText.write(JsonText.read(changes).with("Deployment", "d1"));
  }

  /// One line of the progress of `d1`, in which all named services have the same phase.
  private static String progress(String verdict, String phase, String tasks, String... names) {
    var rollouts =
        Stream.of(names)
            .map(name ->
                "{\"ID\":\"id-%1$s\",\"Name\":\"shop_%1$s\",\"Phase\":\"%2$s\"}"
                    .formatted(name, phase))
            .toList();
    var services = Stream.of(names).map(name -> service(name, name)).toList();
    return """
    {"Deployments":[{"ID":"d1","Stack":"shop","StartedAt":"2026-01-01T00:00:00Z","Cause":"files",
      "Verdict":"%s","Services":%s}],
     "Services":%s,"Tasks":%s,"Nodes":[{"ID":"n","Spec":{},"Status":{"State":"ready"}}]}
    """
        .formatted(verdict, rollouts, services, tasks)
        .replace("\n", "");
  }

  /// A response to a deployment: `create service a`, with the id `id-a`.
  private static String changes(String... changes) {
    var list = new StringJoiner(",", "{\"Changes\":[", "]}");
    for (var change : changes) {
      var words = change.split(" ", 4);
      list.add(
          """
          {"Action":"%s","Kind":"%s","Name":"shop_%s","ID":"id-%3$s","Details":["%s"]}\
          """
              .formatted(words[0], words[1], words[2], words.length > 3 ? words[3] : ""));
    }
    return list.toString();
  }

  @Test
  void a_stack_is_sent_as_one_document_and_waited_for() throws Exception {
    Files.writeString(directory.resolve("pw"), "hunter2");
    var file =
        file(
            """
            services: {web: {image: nginx, secrets: [pw]}, db: {image: redis}}
            secrets: {pw: {file: pw}}
            """);
    api.on(
            "POST /skep/stacks/shop",
            deployed(
                changes(
                    "create network default",
                    "update config site data",
                    "create service db",
                    "create service web")))
        .on(
            "GET /skep/progress",
            progress(
                "succeeded",
                "succeeded",
                "[%s,%s]".formatted(task("id-db"), task("id-web")),
                "db",
                "web"));

    Run.of(api, "stack deploy -c " + file + " shop")
        .exits(0)
        .prints(
            """
            Creating network shop_default
            Updating config shop_site (id: id-site)
            Creating service shop_db
            Creating service shop_web
            shop_db   1/1 running
            shop_web  1/1 running
            """);
    assertThat(api.calls).filteredOn(call -> call.startsWith("POST /skep/stacks")).hasSize(1);
    assertThat(api.body("POST /skep/stacks/shop"))
        .contains("\"shop_default\":{", "\"SecretName\":\"shop_pw\"", "\"Data\":\"aHVudGVyMg==\"");
  }

  @Test
  void a_wait_says_why_a_service_restarts() throws Exception {
    var file = file("services: {db: {image: redis}}");
    api.on("POST /skep/stacks/shop", deployed(changes("create service db")))
        .stalling()
        .on(
            "GET /skep/progress",
            progress(
                "running",
                "starting",
                """
                [{"ID":"a","ServiceID":"id-db","Slot":1,"NodeID":"n","DesiredState":"shutdown",
                  "Spec":{"ContainerSpec":{}},"Status":{"State":"failed","Err":"task: non-zero exit (1)"}},
                 {"ID":"b","ServiceID":"id-db","Slot":1,"NodeID":"n","DesiredState":"ready","Attempt":1,
                  "CreatedAt":"2026-01-01T00:00:00Z","Spec":{"ContainerSpec":{}},"Status":{"State":"ready"}}]
                """,
                "db"));

    Run.of(api, "stack deploy --timeout 1s -c " + file + " shop")
        .prints("Creating service shop_db\nshop_db  0/1 running  task: non-zero exit (1)\n");
  }

  @Test
  void a_diff_says_what_a_deployment_would_change() throws Exception {
    var file = file("services: {db: {image: postgres}}");
    api.on(
            "POST /skep/stacks/shop",
            changes(
                "update service db Image: redis:latest -> postgres:latest", "remove service old"))
        .on("POST /skep/stacks/shop", changes())
        .on("GET /services", "[%s]".formatted(listed("db", "running")));

    Run.of(api, "stack diff --exit-code --prune -c " + file + " shop")
        .exits(10)
        .prints(
            """
            WOULD     KIND      NAME       DETAIL
            update    service   shop_db    image redis:latest -> postgres:latest
            remove    service   shop_old  \s
            """);
    Run.of(api, "stack deploy --dry-run -c " + file + " shop")
        .exits(0)
        .prints("nothing would change\n");
    Run.of(api, "stack deploy -c " + file + " shop").exits(0).prints("shop is as its files say\n");
    assertThat(api.calls)
        .filteredOn(call -> call.startsWith("POST /skep/stacks"))
        .extracting(call -> call.substring(0, call.indexOf(' ', 5)))
        .containsExactly(
            "POST /skep/stacks/shop?dryRun=1&prune=1&urlTimeout=2m0s",
            "POST /skep/stacks/shop?dryRun=1&urlTimeout=2m0s",
            "POST /skep/stacks/shop?basis=b1&urlTimeout=2m0s");
  }

  @Test
  void images_are_sent_with_their_digests_and_a_missing_one_ends_the_command() throws Exception {
    var file = file("services: {a: {image: web}, b: {image: own}}");
    api.on(
            "POST /skep/images/resolve",
            """
            [{"Image":"web:latest","Digest":"sha256:ab","Platforms":[{"OS":"linux"}]},
             {"Image":"own:latest","Error":"docker.io does not answer within 3 s"}]\
            """)
        .on("POST /skep/images/resolve", "[{\"Image\":\"own:latest\",\"Missing\":true}]")
        .on("POST /skep/stacks/shop", changes())
        .on("GET /services", "[%s]".formatted(listed("a", "running")));

    Run.of(api, "stack deploy -c " + file + " shop")
        .exits(0)
        .complains(
            "nodes use the tag of own:latest, without a digest: docker.io does not answer within 3"
                + " s\n");
    assertThat(api.body("POST /skep/stacks/shop"))
        .contains("\"Image\":\"web:latest@sha256:ab\"", "\"Image\":\"own:latest\"");

    assertThat(
            Run.of(api, "stack diff --resolve-image changed -c " + file + " shop").exits(1).err())
        .startsWith("error: No such image: own:latest\n");
    assertThat(api.body("POST /skep/images/resolve")).doesNotContain("web");
    Run.of(api, "stack diff --resolve-image never -c " + file + " shop").exits(0);
    assertThat(Run.of(api, "stack diff --resolve-image no -c " + file + " shop").exits(2).err())
        .contains("it is always, changed or never");
  }

  @Test
  void faults_of_a_file_are_reported_with_their_places() throws Exception {
    var file = file("services:\n  a: {image: x, hotsname: b}\n  c: {}\n");

    Run.of(api, "stack config -c " + file)
        .exits(1)
        .complains(
            "error: %s:2: services.a.hotsname: unknown key; did you mean hostname?\n"
                .formatted(file));
    Run.of(api, "stack deploy -c " + file + " shop")
        .exits(1)
        .complains(
            """
            %1$s:2: services.a.hotsname: unknown key; did you mean hostname?
            %1$s:3: services.c: needs an image:
            error: the files have these faults
            hint:  nothing was changed; correct them first
            """
                .formatted(file));
    assertThat(Run.of(api, "stack deploy shop").exits(2).err())
        .contains("Specify a Compose file (with --compose-file)");
    assertThat(Run.of(api, "stack config -c /none.yml").exits(1).err())
        .contains("/none.yml: there is no such file");
  }

  @Test
  void stacks_are_listed_and_removed_by_their_label() {
    api.on("GET /services", "[%s,%s]".formatted(service("a", "x"), service("b", "x")))
        .on("POST /skep/stacks/shop", changes("remove service a", "remove network b"))
        .on("POST /skep/stacks/none", changes())
        .on("GET /tasks", "[" + task("id-a") + "]")
        .on("GET /tasks", "[]");

    Run.of(api, "stack ls").exits(0).prints("NAME      SERVICES\nshop      2\n");
    assertThat(Run.of(api, "stack services shop").exits(0).out()).contains("shop_a", "shop_b");
    Run.of(api, "stack rm shop")
        .exits(0)
        .prints("Removing service shop_a\nRemoving network shop_b\n");
    Run.of(api, "stack rm none").exits(0).complains("Nothing found in stack: none\n");
    assertThat(Run.of(api, "stack ps shop").exits(3).err())
        .contains("nothing found in stack: shop");
    assertThat(api.calls)
        .contains(
            "GET /services?filters={\"label\":[\"com.docker.stack.namespace=shop\"]}&status=true");
  }

  @Test
  void secrets_and_configs_are_made_listed_and_removed() throws Exception {
    var file = file("hi\n");
    var stored =
        """
        {"ID":"1","CreatedAt":"2026-01-01T10:00:00Z","UpdatedAt":"2026-01-01T11:00:00Z",
         "Spec":{"Name":"site","Labels":{"a":"b"},"Data":"aGkK"}}\
        """;
    api.on("POST /configs/create", "{\"ID\":\"1\"}")
        .on("GET /configs", "[" + stored + "]")
        .on("GET /configs/site", stored)
        .on("DELETE /secrets/token", "");

    Run.of(api, "config create -l a=b site " + file).exits(0).prints("1\n");
    assertThat(api.body("POST /configs/create")).contains("\"Data\":\"aGkK\"", "\"a\":\"b\"");
    assertThat(Run.of(api, "config ls").exits(0).out()).contains("site", "2 hours ago");
    assertThat(Run.of(api, "config inspect --pretty site").exits(0).out()).endsWith("Data:\nhi\n");
    Run.of(api, "secret rm token").exits(0).prints("token\n");
    assertThat(Run.of(api, "secret create token /none").exits(1).err())
        .contains("error reading content from \"/none\": no such file or directory");
  }

  @Test
  void the_platforms_of_an_image_leave_the_platform_of_the_file() throws Exception {
    api.on("POST /skep/stacks/shop", changes())
        .on(
            "POST /skep/images/resolve",
            """
            [{"Image":"web:latest","Digest":"sha256:ab","Platforms":[{"OS":"linux"}]}]\
            """);
    var file = file("services: {a: {image: web, platform: linux/amd64}}");

    Run.of(api, "stack deploy -d -c " + file + " shop").exits(0);

    assertThat(api.body("POST /skep/stacks/shop")).contains("node.platform.arch==x86_64");
  }

  /// Deploys two services of `reg.test`, with `script` as the credential helper `test`.
  private Run deployWithLogin(String flags, String config, String script) throws IOException {
    Files.writeString(directory.resolve("config.json"), config.replace('\'', '"'));
    var helper =
        Files.writeString(directory.resolve("docker-credential-test"), "#!/bin/sh\n" + script);
    assertThat(helper.toFile().setExecutable(true)).isTrue();
    var file = file("services: {a: {image: reg.test/a}, b: {image: reg.test/b}}");
    return Run.in(
        Map.of("DOCKER_CONFIG", directory.toString(), "PATH", directory.toString()),
        api.on("POST /skep/stacks/shop", changes()),
        "stack deploy -d %s -c %s shop".formatted(flags, file));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          {'auths':{'reg.test':{'auth':'bWU6cHc='}}} | exit 1 | "username":"me","password":"pw"
          {'credsStore':'test'} | echo '{"Username":"me","Secret":"pw"}' | "username":"me","password":"pw"
          {'credsStore':'x','credHelpers':{'reg.test':'test'}} | echo '{"Username":"<token>","Secret":"t"}' | "identitytoken":"t"
          {'credsStore':'test'} | echo credentials not found in native keychain; exit 1 | {}
          """)
  void the_login_comes_from_the_file_or_from_a_helper(String config, String script, String login)
      throws Exception {
    deployWithLogin("--with-registry-auth", config, "read host\n" + script).exits(0);

    var sent =
        JsonText.read(api.body("POST /skep/stacks/shop"))
            .at("services.shop_b.TaskTemplate.ContainerSpec.PullOptions.RegistryAuth")
            .text();
    assertThat(new String(Base64.getUrlDecoder().decode(sent), UTF_8)).contains(login);
    assertThat(api.body("POST /skep/images/resolve")).contains(sent);
  }

  @Test
  void a_helper_is_asked_once_for_a_registry_and_only_with_the_flag() throws Exception {
    var script = "read host; echo $1 $host >> $0.asked; echo {}";

    deployWithLogin("", "{'credsStore':'test'}", script).exits(0);
    deployWithLogin("--with-registry-auth", "{'credsStore':'test'}", script).exits(0);

    assertThat(directory.resolve("docker-credential-test.asked")).hasContent("get reg.test");
  }

  @ParameterizedTest
  @CsvSource({
    "absent, exit 0, it is not on the PATH",
    "test, echo locked; exit 1, locked",
    "test, echo hunter2, its answer is not JSON"
  })
  void a_helper_that_fails_ends_the_command(String name, String script, String reason)
      throws Exception {
    var run =
        deployWithLogin(
            "--with-registry-auth", "{'credsStore':'%s'}".formatted(name), "read host\n" + script);

    assertThat(run.exits(1).err())
        .contains("docker-credential-" + name, reason)
        .doesNotContain("hunter2");
    assertThat(api.calls).noneMatch(call -> call.startsWith("POST /skep/stacks"));
  }

  @Test
  void a_stack_above_eight_mebibytes_is_not_sent() throws Exception {
    Files.write(directory.resolve("big"), new byte[1_000_000]);
    var file =
        file(
            """
            services: {web: {image: x, configs: [a, b, c, d, e, f, g]}}
            configs: {a: &big {file: big}, b: *big, c: *big, d: *big, e: *big, f: *big, g: *big}
            """);

    assertThat(Run.of(api, "stack deploy -c " + file + " shop").exits(1).err())
        .contains("at most 8192 kB can be deployed at once", "skep config create");
    assertThat(api.calls).noneMatch(call -> call.startsWith("POST /skep/stacks"));
  }

  @Test
  void the_services_of_a_stack_stand_together_in_the_list() {
    var ofAnother = service("eu_db", "x").replace("\"shop\"", "\"shop_eu\"");
    api.on("GET /services", List.of(service("web", "x"), ofAnother, service("db", "x")).toString());

    Run.of(api, "service ls --format '{{.Stack}} {{.Name}}'")
        .prints("shop shop_db\nshop shop_web\nshop_eu shop_eu_db\n");
    assertThat(Run.of(api, "service ls --format wide").exits(0).out()).contains("STACK");
  }
}
