package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.function.LongConsumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostException.Reason;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.host.Script;
import skep.common.UserError;

/// Tests which failures to become root stop `bootstrap reset` before it changes any host.
/// `MixedHostsTest` covers this with a real sudo.
final class ResetRightsTest {
  /// A host that runs scripts only as the login's user.
  private record RootlessHost(Reason reason) implements RemoteHost {
    @Override
    public Script.Outcome run(Script script) throws HostException {
      if (script.isRoot()) {
        throw new HostException(reason, "sudo refused ops", "give the password");
      }
      return new Script.Outcome(0, "", "");
    }

    @Override
    public Stream start(Script script) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void upload(Path file, String path, LongConsumer progress) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Stream dial(String socket) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTHENTICATION", "FAILED"})
  void a_refusal_names_the_host_the_cause_and_the_fix(Reason reason) {
    assertThatThrownBy(() -> ResetCommand.requireRoot("m1", () -> new RootlessHost(reason)))
        .isInstanceOf(UserError.class)
        .hasMessage(
            "cannot become root on m1, so nothing was changed: sudo refused ops; give the password");
  }

  @ParameterizedTest
  @EnumSource(names = {"UNREACHABLE", "TIMED_OUT"})
  void a_host_that_is_away_does_not_stop_the_reset_of_the_others(Reason reason) {
    assertThatCode(() -> ResetCommand.requireRoot("m1", () -> new RootlessHost(reason)))
        .doesNotThrowAnyException();
  }
}
