package skep.project.origin;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.text.JsonText;

final class ThisNodeTest {
  @Test
  void only_containers_that_compose_has_made_count() {
    var containers =
        """
        [{"Names": ["/shop-web-1"], "Labels": {"com.docker.compose.config-hash": "1a"}},
         {"Names": ["/shop-db-1", "/shop-web-1/db"], "Labels": {"com.docker.compose.config-hash": "2b"}},
         {"Names": ["/of-an-image-that-compose-built"], "Labels": {}},
         {"Names": ["/task"],
          "Labels": {"com.docker.compose.config-hash": "3c", "com.docker.swarm.task.id": "t1"}}]
        """;

    assertThat(ThisNode.ofCompose(JsonText.read(containers)))
        .containsExactly("shop-db-1", "shop-web-1");
  }
}
