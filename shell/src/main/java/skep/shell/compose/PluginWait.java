package skep.shell.compose;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.client.ApiException;
import skep.client.DaemonInfo.SwarmInfo;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.IngressApi;
import skep.common.NodesApi;
import skep.common.Retries;
import skep.common.SystemApi;
import skep.common.UserError;
import skep.common.Wait;
import skep.model.Node.NodeState;
import skep.shell.command.CommandContext;

/// Scripts expect `docker compose` to work whenever Docker does. So it waits for a daemon that
/// starts or is upgraded, for the leader, and for this node's agent. Used for one command.
final class PluginWait {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration SILENCE = Duration.ofSeconds(3);
  private static final Duration POLL = Duration.ofMillis(250);

  private enum Awaited {
    DAEMON("this host's skep daemon", Exit.UNREACHABLE, "see `journalctl -u skep`"),
    LEADER("the swarm's leader", Exit.NO_LEADER, "see `skep swarm status`"),
    NODE("this node to be Ready", Exit.FAILED, "is Docker running? see `skep node ls`");

    private final String text;
    private final Exit exit;
    private final String hint;

    Awaited(String text, Exit exit, String hint) {
      this.text = text;
      this.exit = exit;
      this.hint = hint;
    }
  }

  private final CommandContext context;
  private final Instant start;
  private Awaited awaited = Awaited.DAEMON;
  private Optional<UnreachableException> unreachable = Optional.empty();
  private boolean isAnnounced;

  PluginWait(CommandContext context) {
    this.context = context;
    this.start = context.pacer().now();
  }

  /// @param writes after the timeout, a command that only reads goes on with what the daemon knows
  void await(boolean writes) {
    try {
      var _ = new Wait(context.pacer(), TIMEOUT, POLL).found(this::check, () -> giveUp(writes));
    } catch (InterruptedException _) {
      throw UserError.interrupted("interrupted", "");
    }
  }

  private Optional<Boolean> check() {
    if (isReady()) {
      return Optional.of(true);
    }
    if (!isAnnounced && !context.pacer().now().isBefore(start.plus(SILENCE))) {
      isAnnounced = true;
      context.warn(
          "note: waiting up to %d minutes for %s".formatted(TIMEOUT.toMinutes(), awaited.text));
    }
    return Optional.empty();
  }

  /// Also true if waiting cannot help, as outside a swarm: the command then reports the cause.
  private boolean isReady() {
    unreachable = Optional.empty();
    try {
      awaited = Awaited.DAEMON;
      var info = context.get(SystemApi.info());
      if (info.swarm().filter(SwarmInfo::isActive).isEmpty()) {
        return true;
      }
      awaited = Awaited.LEADER;
      // Only a leader responds to this small read. Other reads would succeed without one, and warn
      // of stale data.
      var _ = context.get(IngressApi.unconfirmedNodes());
      awaited = Awaited.NODE;
      return context.get(NodesApi.get(info.id())).status().state() == NodeState.READY;
    } catch (ApiException e) {
      return !Retries.isTemporary(e);
    } catch (UnreachableException e) {
      if (e.isDenied()) {
        throw new UserError(
            Exit.UNREACHABLE,
            String.valueOf(e.getMessage()),
            "run it as root, or admit the group docker: `sudo skep compose install --system --docker-group`");
      }
      unreachable = Optional.of(e);
      return !e.isSlow() && !context.daemonStarter().isService();
    }
  }

  private boolean giveUp(boolean writes) {
    if (unreachable.isPresent()) {
      throw unreachable.get();
    }
    if (writes) {
      throw new UserError(
          awaited.exit,
          "gave up waiting for %s after %d minutes".formatted(awaited.text, TIMEOUT.toMinutes()),
          awaited.hint + "; nothing was changed");
    }
    return false;
  }
}
