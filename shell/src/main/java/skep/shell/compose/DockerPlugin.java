package skep.shell.compose;

import java.util.List;
import skep.common.Exit;
import skep.common.UserError;
import skep.project.origin.OriginList;
import skep.project.origin.ThisNode;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.CommandContext;
import skep.shell.project.UpFlags;

/// What `skep compose` does differently when Docker's client runs it as `docker compose`. Scripts
/// for that expect the project to be on this host, so whatever is not is refused.
final class DockerPlugin {

  private DockerPlugin() {}

  /// Each command outlasts a restart of the daemon, as only those that deploy do otherwise.
  static CommandContext retrying(CommandContext context, Arguments arguments) {
    return context.isDockerPlugin() ? context.retrying(arguments) : context;
  }

  /// Returns once this node can carry out the command.
  ///
  /// @throws UserError if the command would work on another host than the script's other commands
  static void requireNode(CommandContext context, Command command) {
    if (!context.isDockerPlugin()) {
      return;
    }
    PluginSignal.watch(context.environment());
    if (List.of("config", "version").contains(command.path().getLast())) {
      return;
    }
    var engine = context.environment().getOrDefault(CommandContext.PLUGIN_VARIABLE, "");
    if (!isOfHost(engine)) {
      throw new UserError(
          Exit.FAILED,
          "this `docker compose` is skep's, and works only with the Engine of this host, but Docker's client uses "
              + (engine.isEmpty() ? "a context that it cannot read" : engine),
          "unset DOCKER_HOST and run `docker context use default`, or use `skep compose`");
    }
    if (!context.api().isLocal()) {
      throw new UserError(
          Exit.FAILED,
          "this `docker compose` is skep's, and works only on a node, but SKEP_HOST leads to "
              + context.api().place(),
          "run it on a node without that variable, or use `skep compose`");
    }
    new PluginWait(context).await(command.projectUse().writes());
  }

  /// A rootless Engine and Docker Desktop have local sockets too, but run no tasks.
  static boolean isOfHost(String engine) {
    return engine.startsWith("unix://")
        && !engine.contains("/run/user/")
        && !engine.contains("/.docker/");
  }

  /// @throws UserError if Docker Compose runs the project, or if the command would change a project
  ///   that does not run in place on this node
  static void requireOwn(ComposeStack stack) {
    var context = stack.context();
    if (!context.isDockerPlugin()) {
      return;
    }
    var here = new ThisNode(context);
    here.requireNoComposeContainers(stack.name());
    var site = OriginList.site(context, stack.name());
    // A deployment checks more, and has flags that convert a project.
    var command = stack.arguments().command();
    if (!command.projectUse().writes() || command.option(UpFlags.IN_PLACE.name()).isPresent()) {
      return;
    }
    boolean isElsewhere =
        site.isPresent()
            ? here.find().filter(node -> node.id().equals(site.get().nodeId())).isEmpty()
            : !stack.deployed().isEmpty();
    if (isElsewhere) {
      throw new UserError(
          Exit.FAILED,
          "%s %s, and `docker compose` changes only projects that run in place on this node"
              .formatted(
                  stack.name(),
                  site.map(it -> "runs in " + it.text())
                      .orElse("was deployed as a movable project")),
          "use `skep compose`; nothing was changed");
    }
  }
}
