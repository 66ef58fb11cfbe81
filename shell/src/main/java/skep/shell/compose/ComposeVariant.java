package skep.shell.compose;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import skep.compose.ComposeApp;
import skep.compose.StackSpecs;
import skep.shell.image.ProjectImages;
import skep.shell.kit.Command.Option;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.shell.project.CommandProject;
import skep.shell.project.UpCommand;
import skep.shell.project.UpVariant;
import skep.shell.service.ImageResolver;
import skep.text.ImageName;
import skep.text.Value;

/// A deployment by Compose's habits, for `up` and `run`: it builds only missing images, and does
/// not ask the application. Used for one run.
abstract class ComposeVariant implements UpVariant {
  private static final String ORPHANS = "--remove-orphans";

  /// Follows the deployment, which may choose an earlier stack for a renamed project.
  ComposeStack stack;

  private Optional<StackSpecs> specs = Optional.empty();

  ComposeVariant(ComposeStack stack) {
    this.stack = stack;
  }

  /// The flags of `skep up` that `own` does not replace, and `own`.
  static List<Option> withFlagsOfUp(List<Option> own, List<String> without) {
    var all = new ArrayList<>(UpCommand.command().options());
    all.removeIf(
        flag ->
            without.contains(flag.name())
                || own.stream().anyMatch(other -> other.name().equals(flag.name())));
    all.addAll(own);
    return all;
  }

  /// @param keys of the services to deploy with their dependencies; none: all
  Exit deploy(List<String> keys) {
    var given = stack.arguments();
    if (given.isOn("--build") && given.isOn("--no-build")) {
      throw UserError.usage("--build and --no-build exclude each other", "use one of them");
    }
    var arguments = ComposeArguments.forSkep(given, keys);
    var wish = stack.files().variables().getOrDefault("COMPOSE_REMOVE_ORPHANS", "");
    if (!given.has(ORPHANS) && List.of("1", "true", "y").contains(wish.toLowerCase(Locale.ROOT))) {
      arguments = ComposeArguments.with(arguments, ORPHANS, "true");
    }
    if (given.isOn("--quiet-build")) {
      arguments = ComposeArguments.with(arguments, "--quiet", "true");
    }
    return UpCommand.run(ComposeArguments.progress(stack.context(), given), arguments, this);
  }

  /// Present once [#deploy] has planned the deployment.
  Optional<StackSpecs> specs() {
    return specs;
  }

  @Override
  public Optional<CommandProject> project() {
    return Optional.of(stack.project());
  }

  @Override
  public ComposeApp adjusted(ComposeApp app) {
    if (!app.name().equals(stack.name())) {
      stack = stack.renamed(app.name());
    }
    var services = new TreeMap<>(app.specs().services());
    applyFlags(services);
    var builds = new TreeMap<>(app.builds());
    boolean hasBases =
        builds.values().stream()
            .flatMap(build -> build.additionalContexts().values().stream())
            .anyMatch(context -> context.startsWith("service:"));
    builds.keySet().removeIf(service -> !hasBases && isPulled(service));
    return app.withSpecs(app.specs().withServices(services)).withBuilds(builds);
  }

  /// With both `image:` and `build:`, Compose builds only what it cannot pull.
  private boolean isPulled(String service) {
    var key = stack.keyOf(service);
    var own = stack.files().complete().get("services").get(key);
    var image = ImageName.complete(own.get("image").text());
    var context = stack.context();
    if (image.isEmpty()
        || !reusesImage(service)
        || List.of(own.get("pull_policy").text(), stack.arguments().text("--pull"))
            .contains("never")
        || ProjectImages.isPushed(context, image)) {
      return false;
    }
    return stack.service(key).filter(deployed -> ComposeImages.runs(deployed, image)).isPresent()
        || ImageResolver.ofRegistry(context, image, "")
            .filter(found -> !found.digest().isEmpty())
            .isPresent();
  }

  /// @param services the specs from the files, by name
  abstract void applyFlags(Map<String, Value> services);

  @Override
  public void prepared(StackSpecs prepared) {
    specs = Optional.of(prepared);
  }

  @Override
  public boolean reusesImage(String service) {
    var policy =
        stack.files().complete().get("services").get(stack.keyOf(service)).get("pull_policy");
    return !stack.arguments().isOn("--build") && !policy.text().equals("build");
  }

  @Override
  public boolean checksUrls() {
    return false;
  }
}
