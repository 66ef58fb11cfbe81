package skep.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The manual's Java example needs no other module than `api`. The compiler gets the class path of
/// this test, which has only `api`, its dependencies and the test tools. `ClientExampleTest` in
/// `shell` runs the example against a swarm.
final class ManualExampleTest {
  @Test
  void the_example_compiles_with_only_this_module(@TempDir Path directory) throws IOException {
    var page = Files.readString(Path.of("../docs/reference/api.md"));
    var source = directory.resolve("Example.java");
    Files.writeString(source, page.split("```java\n", -1)[1].split("```", -1)[0]);
    var output = new ByteArrayOutputStream();

    int exit =
        ToolProvider.getSystemJavaCompiler()
            .run(null, output, output, "-proc:none", source.toString());

    assertThat(exit).as(output.toString(UTF_8)).isZero();
    assertThat(directory.resolve("Example.class")).exists();
  }
}
