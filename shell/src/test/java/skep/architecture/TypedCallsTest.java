package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.client.ApiClient;
import skep.client.ApiPath;
import skep.client.SwarmReads;
import skep.common.Api;

/// Commands send the typed calls of `skep.common`, so that each route's callers can be found, and
/// its 404 has one meaning.
final class TypedCallsTest {
  private static final List<MainClass> COMMANDS =
      MainClass.ALL.stream()
          .filter(each -> each.name().matches("skep\\.(shell|project)\\..*"))
          .toList();

  /// An implementation of [Api] is a connection or wraps one, so it has to pass paths on.
  @Test
  void only_implementations_of_the_api_send_paths() {
    var senders =
        COMMANDS.stream()
            .filter(each -> each.members().stream().anyMatch(TypedCallsTest::sendsPath))
            .map(each -> MainClass.load(each.name()));

    assertThat(senders).isNotEmpty().allMatch(Api.class::isAssignableFrom);
  }

  /// `SwarmSnapshot` is the exception: it caches the responses in a stack's state by their paths.
  @Test
  void no_command_builds_a_path() {
    assertThat(OwnersTest.calls(ApiPath.class.getName(), "of"))
        .filteredOn(name -> COMMANDS.stream().anyMatch(each -> each.topLevelName().equals(name)))
        .containsExactly("SwarmSnapshot");
  }

  @Test
  void only_connections_send_a_path_as_text() {
    var senders =
        MainClass.membersUsed(
            COMMANDS,
            use ->
                use.owner().equals(ApiClient.class.getName())
                    && use.name().matches("get|begin|post|delete|stream"));

    assertThat(senders)
        .isNotEmpty()
        .allMatch(it -> it.matches("skep.shell.context.Daemon(Api|Channel): .*"));
  }

  /// The released `SwarmReads` builds paths of its own, for other programs.
  private static boolean sendsPath(MainClass.MemberUse use) {
    boolean isOfSwarmReads =
        use.owner().matches("skep\\.client\\.(SwarmReads|ApiClient)")
            && Stream.of(SwarmReads.class.getMethods())
                .anyMatch(it -> it.getName().equals(use.name()));
    return isOfSwarmReads
        || (use.owner().matches("skep\\.(common|client)\\..*")
            && use.descriptor().contains("/ApiPath;"));
  }
}
