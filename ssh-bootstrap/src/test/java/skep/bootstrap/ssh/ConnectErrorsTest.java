package skep.bootstrap.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConnectErrorsTest {
  @ParameterizedTest
  @CsvSource({
    "Mac OS X, no route to it, true",
    "Mac OS X, ssh: connect to host h1 port 22: No route to host, true",
    "Mac OS X, no such host, false",
    "Linux, no route to it, false"
  })
  void a_missing_route_on_macos_names_the_permission(String system, String error, boolean isNamed) {
    var text = ConnectErrors.withPermissionAdvice(error, system);

    assertThat(text).startsWith(error);
    assertThat(text.contains("Local Network")).isEqualTo(isNamed);
  }
}
