package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;
import skep.model.ModelJson;
import skep.model.Node;

class BuildNodesTest {
  /// A node is `ARCHITECTURE/STATE/LEVEL`, and the first one is asked to build.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          x86_64/ready amd64/ready   | ''          | ''
          x86_64/ready aarch64/down  | ''          | ''
          x86_64/ready aarch64/ready | linux/amd64 | ''
          x86_64/ready aarch64/ready | ''          | it runs linux/amd64, and shop-web is needed for linux/amd64 and linux/arm64
          x86_64/ready aarch64/ready | linux/arm64 | it runs linux/amd64, and shop-web is needed for linux/arm64
          x86_64/down x86_64/ready   | ''          | it is not ready
          """)
  void a_node_builds_only_if_no_other_architecture_is_needed(
      String nodes, String platform, String refusal) throws ComposeException {
    var all = Stream.of(nodes.split(" ", -1)).map(BuildNodesTest::node).toList();
    var rules = new BuildNodes(new SwarmImages(List.of(), all), builds(platform));

    var message = rules.refusal(all.getFirst()).map(UserError::getMessage).orElse("");

    assertThat(message).endsWith(refusal);
    assertThat(message.isEmpty()).isEqualTo(refusal.isEmpty());
  }

  private static Node node(String text) {
    var parts = text.split("/", -1);
    var json =
        "{'ID':'%s','Spec':{},'Status':{'State':'%s'},'Description':{'Platform':{'OS':'linux','Architecture':'%1$s'}}}"
            .formatted(parts[0], parts[1]);
    return ModelJson.read(Node.class, json.replace('\'', '"'));
  }

  private static List<SharedBuild> builds(String platform) throws ComposeException {
    var file = "services: {web: {build: ., platform: '%s'}}".formatted(platform).getBytes(UTF_8);
    var source =
        new Source(
            List.of("/shop/c.yaml"),
            "/shop",
            new TreeMap<>(),
            List.of(),
            path -> Optional.of(file).filter(_ -> path.equals("/shop/c.yaml")));
    return BuildGraph.of(ComposeApp.read(ProjectOptions.of(source), true)).inOrder();
  }
}
