package skep.project.up;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.NetworksApi;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.common.UserInterface.DataDecision;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.model.Network;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.model.StackOrigin.WrittenPaths;
import skep.project.data.DataChoice;
import skep.project.data.DataChoice.DataOptions;
import skep.project.data.DataGuard;
import skep.project.env.DeployRights;
import skep.project.env.SpecBackups;
import skep.project.env.SwarmVariables;
import skep.project.env.ValueGuard;
import skep.project.files.FileHandling;
import skep.project.files.GitFiles;
import skep.project.files.ProjectFiles;
import skep.project.image.ProjectImages.ImagePlan;
import skep.project.origin.OriginGuard;
import skep.project.restore.EmptyStart;
import skep.project.restore.ProjectRestore;
import skep.project.restore.ProjectRestore.RestoreInputs;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.stack.FileFaults;
import skep.project.stack.SpecJson;
import skep.project.stack.StackBasis;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.project.stack.StackWrite;
import skep.project.stack.Stacks;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.protocol.tree.Utf8Paths;
import skep.spec.KeptBackups;

/// Decides what `skep up` has to do. It turns a Compose project, the state of the swarm and the
/// user's options into an [UpPlan], which is a list of steps.
///
/// [ProjectUp] creates a planner, calls [#plan], and passes the steps to [StepExecutor]. To learn
/// which services would change, the planner asks the leader for a preview (a dry run) of the
/// deployment.
///
/// Rules:
///
/// - The planner only reads and prints warnings. It changes neither the swarm nor any file.
///   `PlannerTest` enforces this for all code that the planner can reach.
/// - The planner refuses a deployment by throwing, usually a [UserError]. Each refusal needs a case
///   in `PlanCasesTest`.
/// - The planner never prompts. If it needs an answer, it throws [PlanningContext.OpenQuestion],
///   and [ProjectUp] gets the answer and plans again.
/// - Checks that need no images belong in the constructor, so that a refusal comes before a slow
///   build. The project's files are planned and checked later, in [#plan].
/// - A refusal does not always mean that nothing has changed. With `--restore`, [ProjectUp] may
///   store the backup repository's credentials before the first plan, and a later plan may follow a
///   restore or a removal.
/// - An instance is valid for one snapshot of the swarm. The deployment carries a token of that
///   snapshot ([StackBasis]), and the leader refuses the deployment if the stack has changed since.
///
/// A project runs *in place* if its containers use the project's own directory on one node, as
/// under Docker Compose. That node and directory are the project's *site*.
final class UpPlanner {
  private final UpFacts facts;
  private final PlanContext context;
  private final StackBasis basis;
  private final UpOptions options;
  private final SwarmVariables variables;
  private final ValueGuard values;
  private final DataGuard data;
  private final UpImages images;

  /// The services that the stack has in the swarm before this deployment.
  private final List<Service> deployed;

  private final AdjustedServices adjusted;
  private final ComposeApp app;
  private final OriginGuard guard;
  private final SiteChange site;
  private final StackOrigin origin;

  /// The deployed services that are still in the Compose files but are left out of this run.
  /// `--remove-orphans` must not remove them.
  private final List<String> spared;

  private final InPlaceNetworks networks;
  private final KeptData keptData;

  /// The images that the services get, and the build that they need. Empty if the project runs in
  /// place and uses the images of this host's Docker Engine; each call of [#plan] then reads those
  /// images again.
  private final Optional<ImagePlan> imagePlan;

  /// Reads the project and the deployed services, and runs the checks that need no images.
  UpPlanner(UpFacts facts, UpOptions options) throws ComposeException {
    var target = facts.target();
    var rules =
        new DataOptions(
            options.data(), options.isDry(), options.restore().isPresent(), options.prunes());
    this.facts = facts;
    this.context = facts.context();
    var guards = new ArrayList<ValueGuard>();
    var checkout = target.guard().map(OriginGuard::checkoutId).orElse("");
    this.data =
        DataGuard.open(
            context,
            new DataChoice(context, rules),
            target.given(),
            given -> {
              guards.add(
                  new ValueGuard(context, target.variables(), given, checkout, options.values()));
              return ComposeApp.read(given, options.withDependencies());
            });
    this.values = guards.getLast();
    this.basis = target.basisOf(data.app().name());
    this.options = options;
    this.variables = target.variables();
    this.images = facts.images();
    this.deployed = context.get(ServicesApi.ofStack(data.app().name()));
    this.adjusted = new AdjustedServices(context, images, options, data, deployed);
    this.app = withOmissions(adjusted.app());
    if (options.restore().isPresent()) {
      ProjectRestore.requireRepository(app);
    }
    FileFaults.warn(context, app.specs().warnings());
    variables.explain(data.app());
    values.report(data.app());
    this.keptData = new KeptData(context, options, data.options(), app, values);
    var source = options.images().source();
    try {
      rights().beforeUp(options.images().builds() && source.isEmpty());
    } catch (ApiException refusal) {
      // If the project also clashes with another stack, report the clash instead, because more
      // rights would not resolve it.
      UpClashes.check(context, options, target.given(), data, app, adjusted::withholds);
      throw refusal;
    }
    this.guard = target.guardOf(app);
    this.site =
        new SiteChoice(
                context, facts.here(), options.isDry(), options.site(), target.given().name())
            .decide(app, deployed);
    site.requireWhole(leftOutServices());
    boolean isOneOff = options.overrides().oneOff().isPresent();
    boolean hasWarned = checkOverride(target.given());
    this.origin =
        guard.originOf(app, target.given(), isOneOff, source, !hasWarned).withInPlace(site.after());
    if (!isOneOff && !deployed.isEmpty()) {
      StaleCheckout.check(context, options, basis, guard);
    }
    this.spared = checkOrphans();
    UpClashes.check(context, options, target.given(), data, app, adjusted::withholds);
    context.get(NetworksApi.list()).forEach(this::requireSameProtection);
    this.networks = InPlaceNetworks.read(context, app, site.after());
    this.imagePlan =
        site.after().isPresent() && images.canUseHost()
            ? Optional.empty()
            : Optional.of(images.plan(app, deployed, adjusted::reusesImage));
  }

  private DeployRights rights() {
    return new DeployRights(
        context, variables, app.withSpecs(SpecBackups.withoutNeedless(app.specs(), deployed)));
  }

  /// Refuses the deployment if the Compose files make an existing network internal. A deployed
  /// network cannot change in that way, so the deployment would report success while its containers
  /// still reached the outside.
  private void requireSameProtection(Network network) {
    var wanted = app.specs().networks().get(network.name());
    if (wanted == null || !network.stack().equals(app.name())) {
      return;
    }
    if (wanted.get("Internal").isTrue() && !network.spec().isInternal()) {
      // `skep down` keeps a network that services of other stacks use, so the hint has to name
      // those services.
      var others =
          context.get(ServicesApi.list()).stream()
              .filter(it -> it.uses().contains(network.id()) && !app.name().equals(stackOf(it)))
              .map(Service::name)
              .collect(Collectors.joining(", "));
      var firstStep = others.isEmpty() ? "" : "take %s out of the network, ".formatted(others);
      throw new UserError(
          Exit.CONFLICT,
          "the files make network %s internal, but a deployed network cannot change"
              .formatted(network.name()),
          "%srun `skep down -p %s`, which keeps the data, and then `up` again; nothing was changed"
              .formatted(firstStep, app.name()));
    }
  }

  /// Returns the stack of a service from the labels of its containers. The service's own labels
  /// would not do, because a one-off job names its stack only on its containers.
  private static String stackOf(Service service) {
    return service.taskSpec().containerSpec().labels().getOrDefault(Service.STACK_LABEL, "");
  }

  /// Checks the Compose files that no option has named. A project that runs in place is not
  /// checked, because its files are the server's own.
  ///
  /// @return whether a warning was printed
  private boolean checkOverride(ProjectOptions projectOptions) {
    return site.after().isEmpty()
        && new OverrideGuard(context, options, app, values.parts())
            .check(
                projectOptions,
                name -> app.specs().services().containsKey(name) && !adjusted.withholds(name));
  }

  /// Returns the names of the deployed services that this run neither deploys nor removes.
  private List<String> leftOutServices() {
    return deployed.stream()
        .map(Service::name)
        .filter(name ->
            app.specs().services().containsKey(name)
                ? adjusted.withholds(name)
                : !options.prunes() || app.omitted().contains(name))
        .toList();
  }

  private FileHandling handling() {
    var job =
        options.overrides().oneOff().map(run -> StackSpecs.serviceName(app.name(), run.key()));
    return new FileHandling(
        site.after(),
        job,
        site.isMove(),
        site.isChange(),
        options.site() == UpOptions.SiteWish.THIS_DIRECTORY);
  }

  /// Returns the part of the request that previews and the real deployment share. The request
  /// always includes the project's origin, because for a stack that runs in place the leader checks
  /// where the files come from, even in a preview.
  private StackWrite baseWrite(StackSpecs specs) {
    boolean isPartial =
        !app.omitted().isEmpty()
            || !leftOutServices().isEmpty()
            || app.specs().services().keySet().stream().anyMatch(adjusted::withholds);
    var kept =
        isPartial ? guard.stored().flatMap(StackOrigin::hostData) : Optional.<WrittenPaths>empty();
    var hostData = DataClashes.hostData(data.usualName(), app.directory(), specs, kept);
    return new StackWrite(specs)
        .from(origin.withHostData(Optional.of(hostData)))
        .naming(images.names())
        .usingFiles(keptData.usedFiles())
        .changingSite(site.isChange());
  }

  /// Adapts the project's specs to this swarm. For example, it drops network aliases that another
  /// stack already uses, drops the backups if `--no-backups` is given, and otherwise keeps the
  /// deployed backup settings.
  private ComposeApp withOmissions(ComposeApp original) {
    var specs = UpOmissions.withoutTakenAliases(context, original.specs());
    specs = options.omitsBackups() ? UpOmissions.withoutBackups(context, specs, deployed) : specs;
    var untracked = GitFiles.untrackedIn(Utf8Paths.of(original.directory()));
    return original.withSpecs(
        SpecBackups.withUntracked(withKeptBackups(specs, original.omitted()), untracked));
  }

  /// Copies into the specs the deployed backup and standby settings that the Compose files omit.
  /// The leader applies the same rule, but cannot do so for a renamed service, because `up` removes
  /// the old service before it deploys the new one.
  private StackSpecs withKeptBackups(StackSpecs specs, Collection<String> omitted) {
    deployed.forEach(service -> facts.seen().put(service.name(), service.spec()));
    var listed = Stream.concat(specs.services().keySet().stream(), omitted.stream()).toList();
    var kept = new KeptBackups(facts.seen().values(), listed);
    kept.warnings(SpecJson.read(specs).values()).forEach(line -> context.warn("warning: " + line));
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, it) -> SpecJson.withLabelsOf(it, kept.completed(SpecJson.read(it))));
    return specs.withServices(services);
  }

  /// Returns the steps to perform next.
  ///
  /// The plan ends early at a build, a pull, a restore or a removal of containers, because the
  /// remaining steps depend on the result. The caller performs the steps and then asks for another
  /// plan. A dry run does not end at a build or a pull; it continues with the images that the swarm
  /// already has.
  ///
  /// @param restore the restore that still has to be performed, if any
  /// @throws OutdatedPlan if the stack has changed since it was read
  UpPlan plan(Optional<RestoreOptions> restore) {
    var steps = new ArrayList<UpStep>();
    var specs =
        imagePlan.isPresent()
            ? imagePlan.get().specs()
            : images.planOnHost(app, deployed, adjusted::wish, steps::add);
    imagePlan
        .flatMap(ImagePlan::build)
        .filter(build -> !images.built().hasPushed(build))
        .map(UpStep.BuildImages::new)
        .ifPresent(steps::add);
    if (!steps.isEmpty() && !options.isDry()) {
      return new UpPlan(steps, Optional.empty());
    }
    var pinned =
        UpPlacement.withEarlierReservations(
            UpPlacement.withLackedDevices(context, images.completed(specs)), deployed);
    if (restore.isPresent()) {
      steps.add(
          new UpStep.RestoreData(
              new RestoreInputs(restore.get(), data, pinned, deployed, handling(), variables)));
      steps.add(new UpStep.PlanAgain(new TreeMap<>()));
      return new UpPlan(steps, Optional.empty());
    }
    var named = adjusted.withUnderscores(pinned, site.after().isPresent());
    var stack = planStack(networks.addedTo(named));
    if (!options.omitsBackups()
        && options.restore().isEmpty()
        && options.data() != DataDecision.START_EMPTY) {
      new EmptyStart(context, options.emptyVolumes(), options.isDry())
          .check(stack.specs(), deployed, values.parts());
    }
    // Only `compose create` finds outdated services. It removes their containers before it deploys.
    var outdated =
        OutdatedServices.find(
            stack.prepared(),
            deployed.stream().filter(adjusted::mayBeOutdated).toList(),
            this::isRecreated,
            all -> previewWrite(all).interrupting(true).preview(context));
    if (!outdated.isEmpty()) {
      steps.add(new UpStep.RemoveContainers(outdated));
      if (!options.isDry()) {
        steps.add(new UpStep.PlanAgain(new TreeMap<>()));
        return new UpPlan(steps, Optional.empty());
      }
    }
    // A stack that moves to another node or directory, or that starts or stops running in place, is
    // removed first. The steps after `PlanAgain` are not performed. They are planned so that any
    // refusal comes before the removal.
    var leaving = site.leaving(context);
    if (!leaving.isEmpty()) {
      steps.add(new UpStep.LabelVolumes(data.labelsBeforeRemoval(), false));
      steps.add(new UpStep.TakeDown(app.name(), leaving, options.timeout()));
      steps.add(new UpStep.PlanAgain(images.running(pinned, deployed)));
    }
    steps.addAll(preparationSteps(stack));
    steps.addAll(deploymentSteps(stack));
    steps.removeIf(step -> step instanceof UpStep.LabelVolumes(var labels, _) && labels.isEmpty());
    return new UpPlan(steps, Optional.of(stack));
  }

  /// Plans which project files to send, completes the specs, and asks the leader what a deployment
  /// of these specs would change.
  private PlannedStack planStack(StackSpecs pinned) {
    var files =
        ProjectFiles.plan(
            facts.nodes(), data, pinned, deployed, options.files(), handling(), facts.consent());
    files
        .confirmUntracked(values::isForeign, options.isDry())
        .forEach((path, isChanged) -> values.supplyFile("file " + path, path, isChanged));
    site.requireAllData(context, facts.here(), files.specs());
    files.keepEarlierForms(
        this::isRecreated,
        it -> Stacks.changedServices(baseWrite(keptChanges(it).specs()).preview(context)).keySet());
    var services = new TreeMap<>(files.specs().services());
    services.keySet().removeIf(adjusted::withholds);
    var kept = keptChanges(files.specs().withServices(services));
    var preview = keptData.settle(() -> previewChanges(keptData.appliedTo(kept.specs())));
    var specs = keptData.appliedTo(kept.specs());
    var rows = preview.changes().stream().filter(row -> !row.keepsData()).toList();
    var changes = new PlannedChanges(preview.withChanges(rows), deployed);
    return new PlannedStack(
        specs,
        keptChanges(files.specs()).specs(),
        changes,
        kept.withData(preview.changes().stream().filter(StackChange::keepsData).toList()),
        files,
        UpRestarts.of(context, specs, deployed, this::isRecreated, changes.onlyAddsLabels()),
        app.omitted().isEmpty(),
        List.copyOf(app.builds().keySet()));
  }

  /// Returns the steps that precede the deployment. Steps that may still fail, such as the upload,
  /// come before steps that users would notice, such as the removal of a service.
  private List<UpStep> preparationSteps(PlannedStack stack) {
    var steps = new ArrayList<UpStep>();
    stack.files().upload().map(UpStep.SendFiles::new).ifPresent(steps::add);
    var removed = deployed.stream().filter(it -> data.replaced().contains(it.name())).toList();
    var staying = deployed.stream().filter(it -> !removed.contains(it)).toList();
    if (!removed.isEmpty()) {
      rights().beforeRemoval(data.replaced());
      steps.add(new UpStep.CheckDeployment(previewWrite(stack.specs())));
    }
    networks.leftovers().stream().map(UpStep.RemoveNetwork::new).forEach(steps::add);
    stack.files().newHomes().stream().map(UpStep.CreateHome::new).forEach(steps::add);
    steps.add(new UpStep.LabelVolumes(data.labelsBefore(), true));
    if (!removed.isEmpty() || !data.takeovers().isEmpty()) {
      steps.add(
          new UpStep.HandOver(app.name(), removed, staying, data.takeovers(), options.timeout()));
    }
    // Check in the client that nobody else has changed the services. The leader cannot make this
    // check after the run's own removals.
    if (!removed.isEmpty()) {
      steps.add(new UpStep.RequireServices(basis, staying));
    }
    return steps;
  }

  /// Returns the step that deploys the stack, followed by the steps that need an accepted
  /// deployment.
  private List<UpStep> deploymentSteps(PlannedStack stack) {
    var write =
        baseWrite(stack.restarts().addedTo(stack.specs()))
            .with(
                variables.deployment(
                    app.name(), values.source(data.app()), stack.specs().services().keySet()))
            .pruning(options.prunes(), spared)
            .interrupting(options.interrupts())
            .ignoringClusters(options.ignoresClusters())
            .withCanary(options.canary())
            .judgedBy(options.visitors());
    var steps = new ArrayList<UpStep>();
    steps.add(new UpStep.Deploy(write.plannedOn(basis)));
    steps.add(new UpStep.RememberSwarm(guard));
    if (data.hasVolumes()) {
      steps.add(new UpStep.RecordMounts(data));
    }
    if (site.isChange()) {
      steps.add(new UpStep.ChangeSite(site));
    }
    if (!stack.restarts().services().isEmpty()) {
      steps.add(new UpStep.Restart(stack.restarts(), stack.changes()));
    }
    return steps;
  }

  private boolean isRecreated(String service) {
    return options.recreates() && options.isNamed(app.name(), service);
  }

  /// Merges the specs with the settings that users have changed by command, such as `skep service
  /// scale`, since the last deployment. `--reset` drops those settings.
  private KeptChanges keptChanges(StackSpecs specs) {
    var fitted =
        options.omitsBackups()
            ? SpecBackups.excluded(specs)
            : SpecBackups.withoutNeedless(specs, deployed);
    return KeptChanges.read(context, fitted, options.resets());
  }

  /// Asks the leader what a deployment of `specs` would change.
  ///
  /// If [#previewWrite] has turned on pruning only to show the removal of a renamed service, the
  /// response also lists unused networks, secrets and configs as removed. The real deployment keeps
  /// those objects, so this method drops them from the list.
  private StackChanges previewChanges(StackSpecs specs) {
    var plan = previewWrite(specs).preview(context);
    if (options.prunes() || data.replaced().isEmpty()) {
      return plan;
    }
    var changes = new ArrayList<>(plan.changes());
    changes.removeIf(
        change -> change.action().equals(StackChange.REMOVE) && !change.kind().equals("service"));
    return StackChanges.of(changes, plan.unchanged(), plan.warnings());
  }

  /// Returns the request for a preview of the deployment.
  ///
  /// `up` removes a service whose data passes to a renamed service even without `--remove-orphans`.
  /// To include that removal in the preview, the request turns on pruning and exempts all other
  /// services.
  private StackWrite previewWrite(StackSpecs specs) {
    var write =
        baseWrite(specs)
            .with(variables.unchanged(app.name()))
            .withCanary(options.canary())
            .plannedOn(basis);
    if (options.prunes() || data.replaced().isEmpty()) {
      return write.pruning(options.prunes(), spared);
    }
    var others = new TreeSet<String>();
    deployed.forEach(service -> others.add(service.name()));
    others.removeAll(specs.services().keySet());
    others.removeAll(data.replaced());
    return write.pruning(true, others);
  }

  /// Warns of orphans, which are deployed services that the Compose files no longer contain.
  ///
  /// @return the deployed services that are still in the files but are left out of this run
  private List<String> checkOrphans() {
    var others = new TreeSet<String>();
    deployed.forEach(service -> others.add(service.name()));
    others.removeIf(name -> app.specs().services().containsKey(name) && !adjusted.withholds(name));
    var omitted =
        others.stream()
            .filter(name -> app.omitted().contains(name) || adjusted.withholds(name))
            .toList();
    omitted.forEach(others::remove);
    if (!options.prunes() && !others.isEmpty()) {
      context.warn(
          "warning: no longer in the files: %s; --remove-orphans removes them"
              .formatted(String.join(", ", others)));
    }
    return omitted;
  }
}
