package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.compose.ComposeApp;
import skep.compose.ComposeBuild;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;

class BuildLineTest {
  @Test
  void every_key_becomes_a_flag_and_secrets_stay_out_of_the_arguments() {
    var proxy = "http://me:hidden@proxy";
    var build =
        new ComposeBuild(
            "app",
            "/src",
            "",
            "",
            "prod",
            new TreeMap<>(Map.of("TOKEN", "hidden", "HTTP_PROXY", proxy, "HOME", "/app")),
            new TreeMap<>(Map.of("a", "b")),
            List.of(
                new ComposeBuild.BuildSecret("file", "/a,b", ""),
                new ComposeBuild.BuildSecret("text", "", "hidden too")),
            List.of("default"),
            new TreeMap<>(),
            List.of("app:cache"),
            List.of("type=inline"),
            true,
            true,
            "host",
            List.of("db:10.0.0.1"),
            "64m",
            List.of("app:2"),
            List.of(),
            List.of(),
            List.of());

    var line =
        BuildLine.of(
            build,
            new SharedBuild(List.of(build)).tags(),
            "linux/arm64",
            "/src/D",
            Map.of("lib", "/lib"),
            Map.of("HTTP_PROXY", proxy),
            Map.of());

    assertThat(String.join(" ", line.arguments()))
        .isEqualTo(
            """
            build --platform=linux/arm64 --tag=app --tag=app:2 --file=/src/D --target=prod \
            --build-arg=HOME=/app --build-arg=HTTP_PROXY --build-arg=TOKEN --label=a=b \
            --secret=id=file,"src=/a,b" --secret=id=text,env=SKEP_BUILD_SECRET_2 --ssh=default \
            --build-context=lib=/lib --cache-from=app:cache --cache-to=type=inline \
            --add-host=db:10.0.0.1 --network=host --shm-size=64m --no-cache --pull -- /src\
            """);
    assertThat(line.variables())
        .isEqualTo(
            Map.of("TOKEN", "hidden", "HTTP_PROXY", proxy, "SKEP_BUILD_SECRET_2", "hidden too"));
  }

  @Test
  void a_service_limits_the_nodes_platforms() {
    var nodes = List.of("linux/amd64", "linux/arm64");

    assertThat(BuildPlatforms.chosen(nodes, List.of())).isEqualTo(nodes);
    assertThat(BuildPlatforms.chosen(nodes, List.of("linux/arm64/v8", "linux/s390x")))
        .containsExactly("linux/arm64/v8");
    assertThat(BuildPlatforms.chosen(nodes, List.of("x86_64"))).containsExactly("x86_64");
  }

  @Test
  void only_stored_credentials_reach_the_environment_of_docker() throws ComposeException {
    var file =
        """
        services: {web: {build: {args: [GIT_SSH_COMMAND, 'BASH_ENV=${KEY}', 'NPM_TOKEN=${KEY}', 'DATABASE_URL=${KEY}', 'DB_PASS=${KEY}', 'SUDO_ASKPASS=${KEY}', 'AWS_ENDPOINT_URL=${KEY}'], secrets: [key]}}}
        secrets: {key: {environment: KEY}}
        """
            .getBytes(UTF_8);
    var source =
        new Source(
            List.of("/a/c.yaml"),
            "/a",
            new TreeMap<>(),
            List.of(),
            path -> Optional.of(file).filter(_ -> path.equals("/a/c.yaml")));
    var stored = new TreeMap<>(Map.of("GIT_SSH_COMMAND", "x", "KEY", "y"));
    var build =
        ComposeApp.read(ProjectOptions.of(source).withStored(_ -> stored), true)
            .builds()
            .firstEntry()
            .getValue();

    var line =
        BuildLine.of(build, List.of(), "", "", Map.of(), Map.of(), Map.of("key", "/tmp/key"));

    assertThat(line.variables()).containsOnlyKeys("NPM_TOKEN", "DATABASE_URL", "DB_PASS");
    assertThat(line.arguments())
        .contains(
            "--build-arg=NPM_TOKEN",
            "--build-arg=GIT_SSH_COMMAND=x",
            "--secret=id=key,src=/tmp/key");
  }
}
