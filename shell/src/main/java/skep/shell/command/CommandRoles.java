package skep.shell.command;

import java.util.List;
import skep.model.User.UserRole;

/// The role without which a command is not offered. The swarm decides what is allowed.
public final class CommandRoles {
  /// They only read, or need no swarm.
  private static final List<String> VIEW =
      names(
          """
          changes, completion, compose config, compose logs, compose ls, compose ps,
          compose version, context, dash, demo, doctor, events, info, ingress, install, logs, ps,
          service logs, service revisions, service wait, node wait, stack config, stack revisions,
          releases, top, uninstall, version
          """);

  private static final List<String> DEPLOY =
      names(
          """
          compose, config create, config rm, config update, cp, down, env, exec, forward,
          image push, image rm, job, maintenance, network create, network rm, restart, run, scale,
          secret create, secret rm, secret update, service, stack, start, stop, up, volume create,
          volume rm, volume update, rollback
          """);

  /// They read what only administrators may.
  private static final List<String> ADMIN =
      names(
          """
          middleware, node df, registry, route logs, service purge-logs, swarm ca, swarm join-token,
          swarm unlock-key, volume snapshots
          """);

  private CommandRoles() {}

  private static List<String> names(String text) {
    return List.of(text.strip().split(",\\s+", -1));
  }

  public static UserRole of(Command command) {
    if (isIn(ADMIN, command)) {
      return UserRole.ADMIN;
    }
    if (isIn(VIEW, command) || (command.isReading() && !command.path().contains("env"))) {
      return UserRole.VIEW;
    }
    return isIn(DEPLOY, command) ? UserRole.DEPLOY : UserRole.ADMIN;
  }

  /// Whether the command works only on the user's own stacks.
  public static boolean isScoped(Command command) {
    return of(command) == UserRole.DEPLOY || command.path().getLast().matches("logs|revisions");
  }

  private static boolean isIn(List<String> names, Command command) {
    return names.contains(command.path().getFirst())
        || names.contains(String.join(" ", command.path()));
  }
}
