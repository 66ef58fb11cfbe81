package skep.shell.compose;

import java.util.List;
import java.util.function.Function;
import skep.common.Exit;
import skep.common.UserError;
import skep.core.deployments.VisitorTerms;
import skep.project.up.UpOptions;
import skep.project.up.UpOptions.ServiceOverrides;
import skep.project.up.UpOptions.SiteWish;
import skep.project.up.UpResult;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.project.CommandProject;
import skep.shell.project.UpFlags;
import skep.shell.project.UpRun;

/// A deployment by Compose's habits, for `up` and `run`: it builds only missing images, and does
/// not ask the application.
///
/// @param stack as it is before the deployment
record ComposeDeploy(ComposeStack stack, UpRun run) {

  /// @param keys of the services that the command names
  static ComposeDeploy open(CommandContext context, Arguments arguments, List<String> keys) {
    if (arguments.isOn("--all-resources")) {
      throw UserError.usage(
          "--all-resources works only for config: a swarm gets what its services use",
          "create the others with `skep network create` or `skep volume create`");
    }
    var flags =
        new UpFlags(
            arguments,
            context.pacer(),
            ComposeArguments.waitTimeout(arguments),
            ComposeArguments.isQuiet(arguments) || arguments.isOn("--quiet-build"));
    var run = UpRun.open(ComposeArguments.progress(context, arguments), flags, keys);
    var target = run.target();
    return new ComposeDeploy(
        ComposeStack.of(context, arguments, CommandProject.of(target), target.context()), run);
  }

  /// @param goal see [UpRun#deploy]
  Exit deploy(UpOptions options, Function<UpResult, Exit> goal) {
    return run.deploy(
        options,
        plan -> ComposeProgress.announce(() -> ComposeEvent.of(stack, plan, options)),
        services -> ComposeCreate.removeContainers(stack, services),
        goal);
  }

  /// @param named keys of the services to deploy with their dependencies; none: all
  UpOptions options(List<String> named, ServiceOverrides overrides) {
    var arguments = stack.arguments();
    run.flags().exclude("--build", "--no-build");
    boolean serves = overrides.oneOff().isEmpty() && !overrides.onlyCreates();
    var visitors = serves ? VisitorTerms.VERDICT_ONLY : VisitorTerms.NONE;
    var options =
        run.flags()
            .options(
                stack.context().environment(),
                named,
                stack.removesOrphans(),
                !arguments.isOn("--build"),
                overrides,
                visitors);
    return stack.context().isDockerPlugin() && options.site() == SiteWish.UNSTATED
        ? options.withSite(SiteWish.AS_COMPOSE)
        : options;
  }
}
