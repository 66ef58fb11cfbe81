package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.node.RealSwarm;
import skep.model.Service;
import skep.model.ServiceMode;

/// The Java client as `docs/reference/api.md` describes it, against a swarm in this process.
@ExtendWith(RealSwarm.Shared.class)
@Timeout(120)
final class ClientExampleTest {
  @Test
  void the_example_compiles_and_runs_with_only_api(RealSwarm swarm, @TempDir Path directory)
      throws Exception {
    var page = Files.readString(Path.of("../docs/reference/api.md"));
    var source = directory.resolve("Example.java");
    Files.writeString(source, page.split("```java\n", -1)[1].split("```", -1)[0]);
    var output = new ByteArrayOutputStream();
    int exit =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                output,
                output,
                "-proc:none",
                "-cp",
                String.join(File.pathSeparator, classPathOfApi()),
                source.toString());
    assertThat(exit).as(output.toString(UTF_8)).isZero();

    output.reset();
    var stdout = System.out;
    var classes = new ArrayList<>(List.of(directory.toUri().toURL()));
    for (var entry : classPathOfApi()) {
      classes.add(Path.of(entry).toUri().toURL());
    }
    var testLoader = Thread.currentThread().getContextClassLoader();
    try (var loader =
        new URLClassLoader(classes.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Thread.currentThread().setContextClassLoader(loader);
      System.setOut(new PrintStream(output, true, UTF_8));
      Object arguments = new String[] {swarm.socket(1).toString(), "registry.test/hello"};
      loader.loadClass("Example").getMethod("main", String[].class).invoke(null, arguments);
    } finally {
      System.setOut(stdout);
      Thread.currentThread().setContextClassLoader(testLoader);
    }

    assertThat(output.toString(UTF_8))
        .containsPattern("hello\\.1 on node\\d")
        .containsPattern("hello\\.2 on node\\d");
    assertThat(swarm.client().services()).extracting(Service::name).doesNotContain("hello");
  }

  /// The module `api` with its libraries.
  private static List<String> classPathOfApi() {
    var api = ApiClient.class.getProtectionDomain().getCodeSource().getLocation();
    var libraries =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> entry.contains("avaje-json"));
    return Stream.concat(Stream.of(Path.of(URI.create(api.toString())).toString()), libraries)
        .toList();
  }

  @Test
  void an_update_changes_only_what_was_edited_and_needs_the_current_version(RealSwarm swarm) {
    var client = swarm.client();
    swarm
        .skep("service create -d --name typed --replicas 0 -e A=1 --limit-cpu 2 registry.test/web")
        .exits(0);
    var before = client.service("typed");
    var edited = before.spec().withMode(ServiceMode.replicated(1));

    client.updateService("typed", before.version(), edited);

    // The daemon notes in `form` which parts a request has left out.
    assertThat(client.service("typed").spec().withForm(edited.form())).isEqualTo(edited);
    assertThatThrownBy(() -> client.updateService("typed", before.version(), before.spec()))
        .isInstanceOf(ApiException.class)
        .hasMessageContaining("out of sequence");
    client.removeService("typed");
  }
}
