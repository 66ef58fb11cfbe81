package skep.cluster.containers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MountCallsTest {
  @ParameterizedTest
  @CsvSource({"app,70:71", "app:5,70:5", "app:app,70:71", "70,70:71", "9,9:0", "bad,''", "no,''"})
  void a_user_is_looked_up_in_the_images_accounts(String user, String ids) {
    var accounts = "root:x:0:0::/:/bin/sh\n\nbad:x:-1:x\napp:x:70:71::/:/bin/sh\n";

    assertThat(MountCalls.ids(user, accounts)).isEqualTo(ids);
  }
}
