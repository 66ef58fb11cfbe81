package skep.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.reconcile.World;
import skep.model.ClusterObject.Version;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;

final class CallerTest {
  private static final Instant EXPIRY = Instant.parse("2030-01-01T00:00:00Z");
  private static final UserKey KEY = new UserKey("ssh-ed25519", "YQ==", "", Optional.of(EXPIRY));

  private static User user(UserRole role, String stacks) {
    var grants =
        new UserGrants(List.of(stacks.split(" ")), List.of(), List.of(), List.of(), List.of());
    return new User("ann", Version.NONE, Instant.EPOCH, role, List.of(KEY), grants);
  }

  @Test
  void only_a_stored_key_that_has_not_expired_has_a_caller() {
    var world = new World();
    world.put(user(UserRole.VIEW, "shop"));
    var before = EXPIRY.minusSeconds(1);

    assertThat(Caller.withKey(world.state(), KEY.fingerprint(), before).map(Caller::role))
        .contains(UserRole.VIEW);
    assertThat(Caller.withKey(world.state(), KEY.fingerprint(), EXPIRY)).isEmpty();
    assertThat(Caller.withKey(world.state(), "SHA256:other", before)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "DEPLOY, shop blog, true",
    "DEPLOY, shop,      false",
    "VIEW,   shop blog, false",
    "ADMIN,  other,     true"
  })
  void a_caller_who_has_lost_a_role_or_a_stack_does_not_cover_the_earlier_one(
      UserRole role, String stacks, boolean covers) {
    var earlier = new Caller(Optional.of(user(UserRole.DEPLOY, "shop blog")));

    assertThat(new Caller(Optional.of(user(role, stacks))).covers(earlier)).isEqualTo(covers);
  }
}
