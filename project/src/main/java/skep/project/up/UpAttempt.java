package skep.project.up;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.client.ApiPath;
import skep.client.StackDocument.StackChange;
import skep.client.StackDocument.StackChanges;
import skep.common.ProjectContext;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.StackSpecs;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Service;
import skep.model.StackOrigin;
import skep.model.StackOrigin.WrittenPaths;
import skep.project.data.DataGuard;
import skep.project.data.MountRecorder;
import skep.project.data.VolumeCensus;
import skep.project.env.DeployRights;
import skep.project.env.SpecBackups;
import skep.project.env.SwarmVariables;
import skep.project.files.FileHandling;
import skep.project.files.ProjectFiles;
import skep.project.files.UploadConsent;
import skep.project.image.RunningDigests;
import skep.project.origin.OriginGuard;
import skep.project.restore.ProjectRestore;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.stack.AddressFamilies;
import skep.project.stack.FileFaults;
import skep.project.stack.StackBasis;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.project.stack.StackWrite;
import skep.project.stack.Stacks;

/// One attempt to deploy a project, on one reading of the swarm. Its constructor runs the guards
/// that need neither images nor files.
final class UpAttempt {
  private final UpTarget target;
  private final ProjectContext context;
  private final StackBasis basis;
  private final UpOptions options;
  private final SwarmVariables variables;
  private final DataGuard data;
  private final UpImages images;
  private final List<Service> deployed;
  private final AdjustedServices adjusted;
  private final ComposeApp app;
  private final OriginGuard guard;
  private final SiteChange site;
  private final Optional<StackOrigin> origin;

  /// Whether the leader can remove some services of a stack and leave others.
  private final boolean canSpare;

  private final List<String> spared;

  UpAttempt(UpTarget target, UpOptions options, DataGuard data, UpImages images, SiteChoice sites) {
    this.target = target;
    this.context = target.context();
    this.basis = target.basisOf(data.app().name());
    this.options = options;
    this.variables = target.variables();
    this.data = data;
    this.images = images;
    this.deployed = context.list(Service.class, Stacks.servicesOf(data.app().name()));
    this.adjusted = new AdjustedServices(context, options, data, deployed);
    this.app = withOmissions(adjusted.app());
    if (options.restore().isPresent()) {
      ProjectRestore.requireRepository(app);
    }
    FileFaults.warn(context, app.specs().warnings());
    variables.explain(data.app());
    var source = options.images().source();
    new DeployRights(
            context, variables, app.withSpecs(SpecBackups.withoutNeedless(app.specs(), deployed)))
        .beforeUp(options.images().builds() && source.isEmpty());
    this.guard = target.guardOf(app);
    this.site = sites.decide(app, deployed);
    site.requireWhole(leftOut());
    this.origin =
        guard
            .originOf(app, target.given(), options.overrides().oneOff().isPresent(), source)
            .map(it -> it.withInPlace(site.after()));
    this.canSpare = checkManagers();
    this.spared = checkOrphans();
    UpClashes.check(context, options, target.given(), data, app, adjusted::withholds);
    UpPlacement.requireSharedNetworks(context, app.specs());
  }

  /// The deployed services that this run neither deploys nor removes.
  private List<String> leftOut() {
    return deployed.stream()
        .map(Service::name)
        .filter(
            name ->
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

  /// Removes the services of a stack that changes its site, unless the deployment is known to fail.
  ///
  /// @throws OutdatedPlan if there were any
  private void takeDown(StackSpecs specs, Collection<String> removed) {
    var leaving = site.leaving();
    if (leaving.isEmpty() || options.isDry()) {
      return;
    }
    var located = ProjectFiles.locate(context, data, specs, deployed, handling(), true).specs();
    site.requireAllData(located);
    var _ = foresee(kept(located).specs());
    images.keep(RunningDigests.applied(context, specs, deployed, _ -> true));
    new MountRecorder(context, VolumeCensus.read(context), app.name()).beforeRemoval(target.name());
    leaving.forEach(service -> removed.add(service.name()));
    site.takeDown(leaving, options.timeout());
    throw new OutdatedPlan();
  }

  /// The leader checks where the files of a stack that runs in place come from, also in a dry run.
  private StackWrite write(StackSpecs specs) {
    boolean isPartial =
        !app.omitted().isEmpty()
            || !leftOut().isEmpty()
            || app.specs().services().keySet().stream().anyMatch(adjusted::withholds);
    var kept =
        isPartial ? guard.stored().flatMap(StackOrigin::hostData) : Optional.<WrittenPaths>empty();
    var hostData = DataClashes.hostData(data.usualName(), app.directory(), specs, kept);
    return new StackWrite(specs)
        .from(origin.map(it -> it.withHostData(Optional.of(hostData))))
        .changingSite(site.isChange());
  }

  private ComposeApp withOmissions(ComposeApp whole) {
    var specs =
        UpOmissions.withoutTakenAliases(context, AddressFamilies.fitted(context, whole.specs()));
    return whole.withSpecs(
        options.omitsBackups() ? UpOmissions.withoutBackups(context, specs) : specs);
  }

  void restore(RestoreOptions restore, StackSpecs specs) {
    ProjectRestore.run(context, restore, data, specs, deployed, handling(), variables);
  }

  /// @param removed receives the services that are removed because the stack changes its site
  /// @throws OutdatedPlan if the stack has changed since it was read
  UpPlan plan(UploadConsent consent, Collection<String> removed) {
    var pinned = withImages();
    takeDown(pinned, removed);
    var files =
        ProjectFiles.plan(context, data, pinned, deployed, options.files(), handling(), consent);
    site.requireAllData(files.specs());
    files.keepEarlierForms(
        this::isRecreated,
        earlier ->
            Stacks.changedServices(write(kept(earlier).specs()).dry(true).send(context)).keySet());
    var services = new TreeMap<>(files.specs().services());
    services.keySet().removeIf(adjusted::withholds);
    var kept = kept(files.specs().withServices(services));
    var specs = kept.specs();
    var changes = new PlannedChanges(foresee(specs), deployed);
    return new UpPlan(
        specs,
        kept(files.specs()).specs(),
        changes,
        kept,
        files,
        UpRestarts.of(context, specs, deployed, this::isRecreated, changes.onlyAddsLabels()),
        app.omitted().isEmpty(),
        canSpare);
  }

  /// @param removed receives the services that are removed before the deployment
  /// @throws OutdatedPlan if the stack has changed since it was read
  UpResult apply(UpPlan plan, Collection<String> removed) {
    plan.files().send(false);
    if (!data.replaced().isEmpty()) {
      // The upload may have taken long, and a refusal must come before a service is removed.
      var _ = foresee(plan.specs());
    }
    data.handOver(options.timeout());
    if (!data.replaced().isEmpty()) {
      removed.addAll(data.replaced());
      basis.afterRemoval(
          context, deployed.stream().filter(old -> !removed.contains(old.name())).toList());
    }
    if (basis.token().isEmpty()) {
      // Older managers would not notice that a command has changed a service during the upload.
      basis.requireCurrent();
    }
    var specs = kept(plan.kept().files()).specs();
    var write =
        write(plan.restarts().addedTo(specs))
            .with(variables.deployment(data.app(), specs.services().keySet()))
            .pruning(options.prunes(), spared)
            .interrupting(options.interrupts())
            .withCanary(options.canary())
            .judgedBy(options.visitors())
            .plannedOn(basis);
    var changes = target.write(write);
    guard.afterUp();
    data.finish();
    site.finish();
    changes.warnings().forEach(warning -> context.warn("warning: " + warning));
    var restarted = plan.restarts().finish(context, plan.changes().changes(), changes);
    return new UpResult(plan, specs, changes, restarted);
  }

  /// @throws OutdatedPlan if the stack has changed during the build
  StackSpecs withImages() {
    var specs = images.withKept(images.pinned(app, deployed, adjusted::reusesImage));
    if (!app.builds().isEmpty() && !options.isDry()) {
      basis.requireCurrent();
      if (basis.token().isPresent() && !variables.areCurrent(app.name())) {
        throw new OutdatedPlan();
      }
    }
    return UpPlacement.fitted(context, specs, deployed);
  }

  private boolean isRecreated(String service) {
    return options.recreates() && options.isNamed(app.name(), service);
  }

  private KeptChanges kept(StackSpecs specs) {
    return KeptChanges.read(
        context, SpecBackups.withoutNeedless(specs, deployed), options.resets());
  }

  /// A service that hands its data to a renamed one goes also without `--remove-orphans`.
  private StackChanges foresee(StackSpecs specs) {
    if (options.prunes() || data.replaced().isEmpty()) {
      return dryRun(specs, options.prunes(), spared);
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

  private StackChanges dryRun(StackSpecs specs, boolean prunes, List<String> staying) {
    return write(specs)
        .with(variables.unchanged(app.name()))
        .pruning(prunes, staying)
        .withCanary(options.canary())
        .plannedOn(basis)
        .dry(true)
        .send(context);
  }

  /// @return whether all managers know Compose's rules
  private boolean checkManagers() {
    var nodes = context.list(Node.class, ApiPath.of("nodes"));
    OlderAgents.requireCanaries(nodes, options.canary(), app.specs());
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

  /// @return the deployed services that are in the files, and that this run leaves out
  private List<String> checkOrphans() {
    var others = new TreeSet<String>();
    deployed.forEach(service -> others.add(service.name()));
    others.removeIf(name -> app.specs().services().containsKey(name) && !adjusted.withholds(name));
    var omitted =
        others.stream()
            .filter(name -> app.omitted().contains(name) || adjusted.withholds(name))
            .toList();
    if (options.prunes() && !omitted.isEmpty() && !canSpare) {
      throw UserError.usage(
          "with these managers --remove-orphans would also remove %s, which this run leaves out"
              .formatted(String.join(", ", omitted)),
          "upgrade them, or name no services and add --profile for theirs; nothing was changed");
    }
    omitted.forEach(others::remove);
    if (!options.prunes() && !others.isEmpty()) {
      context.warn(
          "warning: no longer in the files: %s; --remove-orphans removes them"
              .formatted(String.join(", ", others)));
    }
    return omitted;
  }
}
