package skep.shell.line;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.model.ClusterObject.Version;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.shell.Commands;

final class RoleCompletionTest {
  private static final Completer COMPLETER = new Completer(Commands.table(), new LinkedHashMap<>());

  private static List<String> offered(UserRole role, String line) {
    var grants = new UserGrants(List.of("shop"), List.of(), List.of(), List.of(), List.of());
    var names =
        new Names(
                Map.of(
                    Names.Kind.STACK, new TreeMap<>(Map.of("shop", "", "bank", "")),
                    Names.Kind.SERVICE, new TreeMap<>(Map.of("shop_web", "", "bank_web", "")),
                    Names.Kind.USER, new TreeMap<>(Map.of("ann", ""))))
            .withUser(new User("u", Version.NONE, Instant.EPOCH, role, List.of(), grants));
    return COMPLETER.complete(line, line.length(), names).stream()
        .map(Completer.Candidate::value)
        .toList();
  }

  @Test
  void a_role_is_offered_only_its_commands() {
    assertThat(offered(UserRole.VIEW, ""))
        .contains("logs", "why", "service", "dash", "context")
        .doesNotContain("up", "exec", "scale", "env", "bootstrap", "registry");
    assertThat(offered(UserRole.VIEW, "service "))
        .containsExactlyInAnyOrder("inspect", "logs", "ls", "ps", "revisions", "wait", "why");
    assertThat(offered(UserRole.DEPLOY, ""))
        .contains("up", "exec", "env")
        .doesNotContain("bootstrap");
    assertThat(offered(UserRole.DEPLOY, "volume ")).contains("ls").doesNotContain("mv", "promote");
    assertThat(offered(UserRole.DEPLOY, "user ")).containsExactly("ls");
    assertThat(offered(UserRole.ADMIN, "user rm ")).containsExactly("ann");
  }

  @Test
  void an_empty_line_has_the_daily_commands_of_the_role() {
    assertThat(COMPLETER.suggested(UserRole.ADMIN, false))
        .extracting(Completer.Candidate::value)
        .startsWith("up")
        .contains("env", "rollback")
        .doesNotContain("service", "version")
        .as("they fit 24 rows, with a title, the prompt and the status line")
        .hasSizeLessThan(20);
    assertThat(COMPLETER.suggested(UserRole.DEPLOY, false))
        .extracting(Completer.Candidate::value)
        .contains("up", "rollback");
    assertThat(COMPLETER.suggested(UserRole.VIEW, false))
        .extracting(Completer.Candidate::value)
        .contains("logs", "releases")
        .doesNotContain("up", "env", "rollback", "down");
  }

  @Test
  void only_granted_names_are_offered_where_others_would_be_refused() {
    assertThat(offered(UserRole.VIEW, "logs ")).contains("shop_web").doesNotContain("bank_web");
    assertThat(offered(UserRole.DEPLOY, "stack rm ")).containsExactly("shop");
    assertThat(offered(UserRole.DEPLOY, "why ")).contains("shop_web", "bank_web");
    assertThat(offered(UserRole.ADMIN, "stack rm ")).containsExactly("bank", "shop");
  }
}
