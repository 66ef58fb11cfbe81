package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ClusterObject.Version;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;

final class ExpiringKeysTest {
  private static Instant day(int number) {
    return Instant.EPOCH.plus(Duration.ofDays(number));
  }

  @ParameterizedTest
  @CsvSource({
    " 0, 90,  75,",
    " 0, 90,  76, expires in 14d",
    " 0, 90,  93, expired 3d ago",
    " 0, 90, 105,",
    " 0, 10,   0, expires in 10d",
    " 0, 10,   6, expires in 4d",
    "80, 90,  86, expires in 4d",
    "91, 90,  92, expired 2d ago"
  })
  void a_key_is_a_warning_only_around_its_expiry(int changed, int end, int now, String text) {
    var key = new UserKey("ssh-ed25519", "YQ==", "", Optional.of(day(end)));
    var keys = List.of(key, new UserKey("ssh-ed25519", "Yg==", "", Optional.empty()));
    var user = new User("ci", Version.NONE, day(changed), UserRole.VIEW, keys, UserGrants.NONE);

    assertThat(ExpiringKeys.problems(user, day(now)))
        .hasSize(text == null ? 0 : 1)
        .allMatch(problem -> !problem.isError() && problem.text().endsWith(text));
  }
}
