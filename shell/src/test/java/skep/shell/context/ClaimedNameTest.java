package skep.shell.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClaimedNameTest {
  @ParameterizedTest
  @CsvSource({
    "USER=ann, ann",
    "USER=root SUDO_USER=ann, ann",
    "USER=runner GIT_AUTHOR_NAME=Ann, Ann",
    "USER=root LOGNAME=root, ''",
    "USER=ann SKEP_AUTHOR=bob, bob",
    "USER=ann SKEP_AUTHOR=, ''"
  })
  void the_most_personal_name_is_taken(String variables, String name) {
    var environment = new TreeMap<String, String>();
    for (var pair : variables.split(" ", -1)) {
      environment.put(pair.split("=", -1)[0], pair.split("=", -1)[1]);
    }

    assertThat(ClaimedName.of(environment)).isEqualTo(name);
  }
}
