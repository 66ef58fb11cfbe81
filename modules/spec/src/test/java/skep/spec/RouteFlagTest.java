package skep.spec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.model.RouteLabels;

final class RouteFlagTest {
  @Test
  void a_flag_keeps_the_quotes_of_a_header() {
    assertThat(
            RouteFlag.parse("host=a.test,target=80,\"header=X:a,strip\"", _ -> List.of()).value())
        .isEqualTo("80,\"header=X:a,strip\"");
  }

  @Test
  void a_password_file_without_users_is_refused() {
    assertThatThrownBy(
            () -> RouteFlag.parse("host=a.test,target=80,auth=f", _ -> List.of("# nobody")))
        .hasMessageContaining("f has no users");
  }

  @Test
  void a_redirect_may_be_without_tls() {
    var flag = RouteFlag.parse("host=www.a.test,redirect=a.test,tls=off", _ -> List.of());

    assertThat(RouteLabels.route("www.a.test", flag.value()).wantsTls()).isFalse();
  }
}
