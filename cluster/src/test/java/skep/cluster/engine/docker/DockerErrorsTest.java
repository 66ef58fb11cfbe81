package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DockerErrorsTest {
  @Test
  void the_engines_message_is_kept() {
    assertThat(words("Status 404: {\"message\":\"No such container: web\"}"))
        .isEqualTo("No such container: web");
    assertThat(words("Status 502: <html>")).isEqualTo("Status 502: <html>");
  }

  @Test
  void deleted_firewall_rules_of_docker_are_named_with_the_way_to_have_them_again() {
    assertThat(
            words(
                "Status 500: {\"message\":\"Failed to Setup IP tables: Unable to enable SKIP DNAT"
                    + " rule:  (iptables failed: iptables --wait -t nat -I DOCKER -i sk-10010 -j"
                    + " RETURN: iptables: No chain/target/match by that name.\\n (exit status 1))\"}"))
        .startsWith("Docker's firewall rules were deleted")
        .contains("restart the Docker Engine");
  }

  private static String words(String message) {
    return DockerErrors.words(new IllegalStateException(message));
  }
}
