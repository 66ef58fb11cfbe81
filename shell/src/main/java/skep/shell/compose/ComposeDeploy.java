package skep.shell.compose;

import java.util.List;
import java.util.Locale;
import skep.compose.ComposeFaults.ComposeException;
import skep.core.deployments.VisitorTerms;
import skep.project.stack.FileFaults;
import skep.project.up.UpOptions;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.project.up.UpOptions.SiteWish;
import skep.project.up.UpTarget;
import skep.shell.kit.Arguments;
import skep.shell.kit.CommandContext;
import skep.shell.project.CommandProject;
import skep.shell.project.UpFlags;
import skep.shell.project.UpRun;

/// A deployment by Compose's habits, for `up` and `run`: it builds only missing images, and does
/// not ask the application.
///
/// @param stack as it is before the deployment
record ComposeDeploy(ComposeStack stack, UpTarget target, UpRun run) {
  private static final String ORPHANS = "--remove-orphans";

  /// @param keys of the services that the command names
  static ComposeDeploy open(CommandContext context, Arguments arguments, List<String> keys) {
    var progress = ComposeArguments.progress(context, arguments);
    UpTarget target;
    try {
      target =
          CommandProject.target(
              progress, arguments, CommandProject.options(context, arguments, keys));
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
    var flags =
        new UpFlags(
            arguments,
            context.pacer(),
            ComposeArguments.waitTimeout(arguments),
            arguments.isOn("--quiet") || arguments.isOn("--quiet-build"));
    return new ComposeDeploy(
        ComposeStack.of(context, arguments, CommandProject.of(target), target.context()),
        target,
        new UpRun(progress, flags));
  }

  /// @param named keys of the services to deploy with their dependencies; none: all
  UpOptions options(List<String> named, ServiceOverrides overrides) {
    var arguments = stack.arguments();
    run.flags().exclude("--build", "--no-build");
    var wish = stack.files().variables().getOrDefault("COMPOSE_REMOVE_ORPHANS", "");
    boolean prunes =
        arguments.has(ORPHANS)
            ? arguments.isOn(ORPHANS)
            : List.of("1", "true", "y").contains(wish.toLowerCase(Locale.ROOT));
    boolean serves = overrides.oneOff().isEmpty() && !overrides.onlyCreates();
    var visitors = serves ? VisitorTerms.VERDICT_ONLY : VisitorTerms.NONE;
    var options =
        run.flags().options(named, prunes, !arguments.isOn("--build"), overrides, visitors);
    return DockerPlugin.isActive(stack.context())
        ? options.withDefault(SiteWish.AS_COMPOSE)
        : options;
  }
}
