package skep.shell.project;

import static skep.shell.kit.Command.Option.flag;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import skep.client.ApiPath;
import skep.client.StackDocument.StackChange;
import skep.client.StackDocument.StackChanges;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.StackSpecs;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Service;
import skep.shell.data.DataChoice;
import skep.shell.data.DataGuard;
import skep.shell.env.DeployRights;
import skep.shell.env.SpecBackups;
import skep.shell.env.SwarmVariables;
import skep.shell.files.ProjectFiles;
import skep.shell.files.ProjectFiles.FileOptions;
import skep.shell.image.ProjectImages;
import skep.shell.ingress.ClientAddressWarnings;
import skep.shell.ingress.FirewallWarnings;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command;
import skep.shell.kit.Command.Option;
import skep.shell.kit.Command.Positionals;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.shell.service.ConvergenceWait;
import skep.shell.stack.ComposeFlags;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.StackDeploy.Resolve;

/// `skep up`: builds a Compose project, sends its images and files, deploys it and prints its URLs.
/// Used for one run.
public final class UpCommand {
  /// Longer than for other commands: a first start pulls images and initializes databases.
  private static final String DEFAULT_TIMEOUT = "5m";

  static final Option TIMEOUT =
      Option.value(
          "--timeout",
          "duration",
          "Longest wait; then exit code 5, the work goes on (default 5m0s, longer while a task is within its start timeout)");

  /// How long a running application may take to answer, unless `--timeout` is given.
  private static final Duration ANSWER_LIMIT = Duration.ofMinutes(2);

  private final CommandContext context;
  private final Arguments arguments;
  private final CommandProject project;
  private final SwarmVariables variables;
  private final DataGuard data;
  private final UpVariant variant;
  private final ComposeApp app;
  private final boolean isDry;
  private final boolean prunes;
  private final Duration answerLimit;
  private final boolean hasTimeout;

  private UpCommand(CommandContext context, Arguments arguments, UpVariant variant) {
    this.variant = variant;
    this.context = context;
    this.variables = new SwarmVariables(context);
    this.hasTimeout = arguments.values().containsKey("--timeout");
    this.isDry = arguments.isOn("--dry-run");
    this.prunes = arguments.isOn("--remove-orphans");
    this.answerLimit = arguments.duration("--timeout").orElse(ANSWER_LIMIT);
    try {
      var opened = variant.project();
      this.project =
          opened.isPresent() ? opened.get() : CommandProject.openForUp(context, arguments);
      var options = project.given().withStored(variables);
      this.arguments =
          withDefaultTimeout(ProjectRestore.variables(context, arguments, options, variables));
      this.data = DataGuard.open(context, this.arguments, options);
      this.app = withOmissions(variant.adjusted(data.app()));
    } catch (ComposeException e) {
      throw ComposeFlags.refused(context, e);
    }
  }

  private ComposeApp withOmissions(ComposeApp whole) {
    var specs = UpOmissions.withoutTakenAliases(context, whole.specs());
    return whole.withSpecs(
        arguments.isOn(SpecBackups.NONE.name())
            ? UpOmissions.withoutBackups(context, specs)
            : specs);
  }

  public static Command command() {
    return Command.of("up", "Build and deploy the Compose project in this directory")
        .takes(Positionals.any("[SERVICE...]"))
        .flags(
            flag("--build", "", "Build images (the default)"),
            flag("--detach", "-d", "Do not follow the logs (the default)"),
            flag("--dry-run", "", "Show the plan, and build and change nothing"),
            ComposeFlags.ENV_FILE,
            ProjectFlags.FILE,
            flag("--force-recreate", "", "Replace the tasks of unchanged services too"),
            ImagesFrom.FLAG,
            DataChoice.KEEP,
            SpecBackups.NONE,
            flag("--no-build", "", "Use the images that were built or pulled before"),
            flag("--no-deps", "", "Leave out the dependencies of the named services"),
            flag("--no-wait", "", "Exit without waiting for the services"),
            ComposeFlags.PROFILE,
            ProjectFlags.DIRECTORY,
            ProjectFlags.NAME,
            Option.value(
                "--pull",
                "string",
                "Ask registries for newer images (always, missing, never; default missing)"),
            ConvergenceWait.QUIET,
            flag("--remove-orphans", "", "Remove services that are no longer in the files"),
            KeptChanges.RESET,
            ProjectRestore.RESTORE,
            ProjectRestore.FROM,
            ProjectRestore.SKIP,
            Option.many("--send", "Also send the files at this path that git does not track"),
            UpClashes.SHARE_DATA,
            DataChoice.EMPTY,
            TIMEOUT,
            flag("--wait", "", "Wait until the services run (the default)"),
            StackDeploy.REGISTRY_AUTH,
            flag("--yes", "-y", "Send more than 100MiB of project files without asking"))
        .lacks("--abort-on-container-exit! --renew-anon-volumes! --scale --watch!")
        .examples(
            "skep up", "skep up --dry-run", "skep up -f compose.yaml -f production.yaml -p shop")
        .deploysProject()
        .runs((context, arguments) -> run(context, arguments, UpVariant.PLAIN));
  }

  /// @param arguments with the flags of [#command]
  public static Exit run(CommandContext context, Arguments arguments, UpVariant variant) {
    if (arguments.isOn(SpecBackups.NONE.name()) && arguments.isOn(ProjectRestore.RESTORE.name())) {
      throw UserError.usage("--no-backups and --restore exclude each other", "use one of them");
    }
    return new UpCommand(context, arguments, variant).run();
  }

  static Arguments withDefaultTimeout(Arguments arguments) {
    var values = new TreeMap<>(arguments.values());
    values.putIfAbsent("--timeout", List.of(DEFAULT_TIMEOUT));
    return new Arguments(arguments.command(), values, arguments.positionals());
  }

  private Exit run() {
    var resolve = resolve();
    boolean restores = ProjectRestore.isWanted(arguments, app);
    ComposeFlags.warn(context, app.specs().warnings());
    variables.explain(data.app());
    var deployed = context.list(Service.class, StackDeploy.servicesOf(app.name()));
    new DeployRights(
            context, variables, app.withSpecs(SpecBackups.withoutNeedless(app.specs(), deployed)))
        .beforeUp(!arguments.isOn("--no-build") && !arguments.has(ImagesFrom.FLAG.name()));
    var guard = project.guardOf(context, arguments, app);
    var origin = guard.originOf(app, variant.isOneOff(), arguments.text(ImagesFrom.FLAG.name()));

    boolean canSpare = checkManagers();
    var spared = checkOrphans(deployed, canSpare);
    UpClashes.check(context, arguments, data, app, variant::withholds);
    UpPlacement.requireSharedNetworks(context, app.specs());
    var specs = UpPlacement.fitted(context, withImages(resolve, deployed), deployed);
    if (restores) {
      ProjectRestore.run(context, arguments, data, specs, deployed);
      if (isDry) {
        // The rest of the plan depends on the restored volumes and secrets.
        return Exit.OK;
      }
    }
    var options = new FileOptions(isDry, arguments.isOn("--yes"), arguments.texts("--send"));
    var files = ProjectFiles.plan(context, data, specs, deployed, options);
    files.keepEarlierForms(
        name -> arguments.isOn("--force-recreate") && isNamed(name),
        earlier ->
            StackDeploy.changedServices(
                    StackDeploy.send(context, kept(earlier, deployed).specs(), false, true))
                .keySet());
    var kept = kept(withoutWithheld(files.specs(), deployed), deployed);
    kept.show(context);
    specs = kept.specs();
    boolean isWhole = specs.services().size() == app.specs().services().size();
    var plan = plan(specs, deployed, spared, canSpare);
    files.showPlan();
    var shown = new UpPlan(app.name(), plan, deployed);
    if (isWhole || !plan.changes().isEmpty()) {
      shown.show(context, isDry, files.upToDate());
    }
    BackupWarnings.print(context, specs, app.omitted().isEmpty());
    files.send(isDry);
    if (isDry) {
      StackDeploy.warn(context, plan);
      return Exit.OK;
    }
    if (!data.replaced().isEmpty()) {
      // The upload may have taken long, and a refusal must come before a service is removed.
      var _ = plan(specs, deployed, spared, canSpare);
    }
    data.handOver();
    specs = kept(kept.files(), deployed).specs();
    boolean isForced = arguments.isOn("--force-recreate");
    var restarts =
        UpRestarts.of(
            context, specs, deployed, name -> isForced && isNamed(name), shown.onlyAddsLabels());
    var change = variables.deployment(data.app(), specs.services().keySet());
    var changes =
        StackDeploy.send(context, restarts.addedTo(specs), change, origin, prunes, spared, false);
    guard.afterUp();
    data.finish();
    StackDeploy.warn(context, changes);
    var restarted = restarts.finish(plan);
    FirewallWarnings.print(context, specs.services().keySet());
    ClientAddressWarnings.print(
        context, specs.services().keySet(), StackDeploy.servicesOf(app.name()));
    if (arguments.isOn("--no-wait")) {
      return Exit.OK;
    }
    var exit =
        StackDeploy.await(
            context, arguments, specs, changes, restarted, !hasTimeout, variant::isFarEnough);
    if (exit != Exit.OK) {
      return exit;
    }
    if (isWhole) {
      files.verify();
    }
    return variant.checksUrls() ? ProjectUrls.print(context, arguments, specs, answerLimit) : exit;
  }

  private StackSpecs withoutWithheld(StackSpecs specs, List<Service> deployed) {
    variant.prepared(kept(specs, deployed).specs());
    var services = new TreeMap<>(specs.services());
    services.keySet().removeIf(variant::withholds);
    return specs.withServices(services);
  }

  private KeptChanges kept(StackSpecs specs, List<Service> deployed) {
    return KeptChanges.read(
        context,
        SpecBackups.withoutNeedless(specs, deployed),
        arguments.isOn(KeptChanges.RESET.name()));
  }

  /// A service that hands its data to a renamed one goes also without `--remove-orphans`.
  private StackChanges plan(
      StackSpecs specs, List<Service> deployed, List<String> spared, boolean canSpare) {
    if (prunes || data.replaced().isEmpty()) {
      return dryRun(specs, prunes, spared);
    }
    var others = new TreeSet<String>();
    deployed.forEach(service -> others.add(service.name()));
    others.removeAll(specs.services().keySet());
    others.removeAll(data.replaced());
    var plan = dryRun(specs, canSpare || others.isEmpty(), List.copyOf(others));
    var changes = new ArrayList<>(plan.changes());
    changes.removeIf(
        change -> change.action().equals(StackChange.REMOVE) && !change.kind().equals("service"));
    return new StackChanges(changes, plan.unchanged(), plan.warnings());
  }

  private StackChanges dryRun(StackSpecs specs, boolean removes, List<String> spared) {
    return StackDeploy.send(
        context, specs, variables.unchanged(app.name()), Optional.empty(), removes, spared, true);
  }

  /// As in Compose, a tag that has moved does not change a running service unless that is asked
  /// for.
  private Resolve resolve() {
    return switch (arguments.text("--pull")) {
      case "", "missing", "policy" -> Resolve.CHANGED;
      case "always" -> Resolve.ALWAYS;
      case "never" -> Resolve.NEVER;
      default ->
          throw UserError.usage(
              "invalid value \"%s\" for --pull".formatted(arguments.text("--pull")),
              "it is always, missing or never");
    };
  }

  /// The specs with pinned images: those of `build:` are built and pushed, the others resolved.
  private StackSpecs withImages(Resolve resolve, List<Service> deployed) {
    if (arguments.has(ImagesFrom.FLAG.name())) {
      return ImagesFrom.pinned(context, arguments, app, deployed);
    }
    UnaryOperator<StackSpecs> resolved =
        specs -> PendingPulls.applied(pinned(specs, resolve), deployed);
    return arguments.isOn("--no-build")
        ? ProjectImages.withoutBuilding(context, app, deployed, isDry, resolved)
        : new ProjectImages(context, app, arguments.isOn("--quiet"))
            .reusing(variant::reusesImage)
            .pinned(app.specs(), isDry, resolved);
  }

  /// `--pull always` concerns the named services and the one-shots that prepare them. Their other
  /// dependencies keep their images.
  private StackSpecs pinned(StackSpecs specs, Resolve resolve) {
    var kept = new TreeMap<>(specs.services());
    kept.entrySet()
        .removeIf(
            each ->
                resolve != Resolve.ALWAYS
                    || isNamed(each.getKey())
                    || StackDeploy.isOneShot(each.getValue()));
    var others = new TreeMap<>(specs.services());
    others.keySet().removeAll(kept.keySet());
    var all =
        new TreeMap<>(
            RegistryImages.pinned(context, arguments, specs.withServices(others), resolve)
                .services());
    if (!kept.isEmpty()) {
      all.putAll(
          RegistryImages.pinned(context, arguments, specs.withServices(kept), Resolve.CHANGED)
              .services());
    }
    return specs.withServices(all);
  }

  /// Whether the command is about this service, and not only about one that depends on it.
  private boolean isNamed(String service) {
    return arguments.positionals().isEmpty()
        || arguments.positionals().stream()
            .anyMatch(key -> StackSpecs.serviceName(app.name(), key).equals(service));
  }

  /// @return whether all managers know Compose's rules
  private boolean checkManagers() {
    var nodes = context.list(Node.class, ApiPath.of("nodes"));
    var older =
        nodes.stream()
            .filter(Node::isManagerOrToBe)
            .filter(node -> node.description().level() < Feature.ORDERED_DEPLOYS.level())
            .map(Node::name)
            .sorted()
            .toList();
    if (!older.isEmpty()) {
      context.warn(
          "warning: skep on %s is too old for Compose's rules, so updates do not wait for depends_on and services run by Swarm's rules; `up` also drops what was set by command; `skep bootstrap apply` upgrades it"
              .formatted(String.join(", ", older)));
    } else {
      OlderAgents.warning(nodes).ifPresent(context::warn);
    }
    return older.isEmpty();
  }

  /// @param canSpare whether the leader can remove some services of a stack and leave others
  /// @return the deployed services that are in the files, and that this run leaves out
  private List<String> checkOrphans(List<Service> deployed, boolean canSpare) {
    var others = new TreeSet<String>();
    deployed.forEach(service -> others.add(service.name()));
    others.removeIf(name -> app.specs().services().containsKey(name) && !variant.withholds(name));
    var omitted =
        others.stream()
            .filter(name -> app.omitted().contains(name) || variant.withholds(name))
            .toList();
    if (prunes && !omitted.isEmpty() && !canSpare) {
      throw UserError.usage(
          "with these managers --remove-orphans would also remove %s, which this run leaves out"
              .formatted(String.join(", ", omitted)),
          "upgrade them, or name no services and add --profile for theirs; nothing was changed");
    }
    omitted.forEach(others::remove);
    if (!prunes && !others.isEmpty()) {
      context.warn(
          "warning: no longer in the files: %s; --remove-orphans removes them"
              .formatted(String.join(", ", others)));
    }
    return omitted;
  }
}
