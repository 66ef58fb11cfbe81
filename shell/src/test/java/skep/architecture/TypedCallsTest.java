package skep.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.client.ApiClient;
import skep.client.ApiPath;
import skep.client.SwarmReads;
import skep.common.Api;

/// Commands, the live view and the dashboard send the typed calls of `skep.common`, so that each
/// route's callers can be found, and its 404 has one meaning.
final class TypedCallsTest {
  private static final List<MainClass> CALLERS =
      MainClass.ALL.stream()
          .filter(each -> each.name().matches("skep\\.(shell|project|tui|common\\.watch)\\..*"))
          .toList();

  /// An implementation of [Api] is a connection or wraps one, so it has to pass paths on.
  @Test
  void only_implementations_of_the_api_send_paths() {
    var senders =
        CALLERS.stream()
            .filter(each -> each.members().stream().anyMatch(TypedCallsTest::sendsPath))
            .map(each -> MainClass.load(each.name()));

    assertThat(senders).isNotEmpty().allMatch(Api.class::isAssignableFrom);
  }

  /// The documented calls of `SwarmReads` and `ApiClient` are for other programs.
  @Test
  void only_typed_calls_build_paths() {
    var builders =
        MainClass.membersUsed(
            MainClass.ALL.stream()
                .filter(each -> !each.name().startsWith("skep.cluster."))
                .toList(),
            use -> use.owner().equals(ApiPath.class.getName()) && use.name().equals("of"));

    assertThat(builders)
        .isNotEmpty()
        .allMatch(it -> it.matches("skep.(common.CallPath|client.(SwarmReads|ApiClient)): .*"));
  }

  @Test
  void only_other_programs_use_swarm_reads() {
    var users = MainClass.ALL.stream().filter(each -> Layers.CLIENTS.has(each.name())).toList();

    assertThat(MainClass.membersUsed(users, TypedCallsTest::isOfSwarmReads)).isEmpty();
  }

  @Test
  void only_connections_send_a_path_as_text() {
    var senders =
        MainClass.membersUsed(
            CALLERS,
            use ->
                use.owner().equals(ApiClient.class.getName())
                    && use.name().matches("get|begin|post|delete|stream"));

    assertThat(senders).isNotEmpty().allMatch(it -> it.matches("skep.shell.context.DaemonApi: .*"));
  }

  private static boolean isOfSwarmReads(MainClass.MemberUse use) {
    return use.owner().matches("skep\\.client\\.(SwarmReads|ApiClient)")
        && Stream.of(SwarmReads.class.getMethods()).anyMatch(it -> it.getName().equals(use.name()));
  }

  private static boolean sendsPath(MainClass.MemberUse use) {
    return use.owner().matches("skep\\.(common|client)\\..*")
        && use.descriptor().contains("/ApiPath;");
  }
}
