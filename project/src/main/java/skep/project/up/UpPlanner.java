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
import skep.client.StackDocument.StackChange;
import skep.client.StackDocument.StackChanges;
import skep.common.Exit;
import skep.common.NetworksApi;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.common.UserError;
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
import skep.project.files.FileHandling;
import skep.project.files.GitFiles;
import skep.project.files.ProjectFiles;
import skep.project.image.ProjectImages.ImagePlan;
import skep.project.origin.OriginGuard;
import skep.project.restore.ProjectRestore;
import skep.project.restore.ProjectRestore.RestoreInputs;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.stack.AddressFamilies;
import skep.project.stack.DatabaseWarnings;
import skep.project.stack.FileFaults;
import skep.project.stack.SpecJson;
import skep.project.stack.StackBasis;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.project.stack.StackWrite;
import skep.project.stack.Stacks;
import skep.spec.KeptBackups;
import skep.tree.Utf8Paths;

/// Turns a project, facts and options into steps, and changes nothing. It ends with a [UserError]
/// for a refusal, and with an open question if it needs an answer. Its constructor runs the guards
/// that need no images, so that they come before a build. Used for one reading of the swarm.
final class UpPlanner {
  private final UpFacts facts;
  private final PlanContext context;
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

  private final OlderNodes older;
  private final List<String> spared;
  private final InPlaceNetworks networks;

  /// Empty if the images are the host's; each plan reads those again.
  private final Optional<ImagePlan> imagePlan;

  UpPlanner(UpFacts facts, UpOptions options) throws ComposeException {
    var target = facts.target();
    var rules =
        new DataOptions(
            options.data(), options.isDry(), options.restore().isPresent(), options.prunes());
    this.facts = facts;
    this.context = facts.context();
    this.data =
        DataGuard.open(
            context, new DataChoice(context, rules), target.given(), options.withDependencies());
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
    var source = options.images().source();
    try {
      rights().beforeUp(options.images().builds() && source.isEmpty());
    } catch (ApiException refusal) {
      // A clash is the cause that more rights would not remove.
      UpClashes.check(context, options, target.given(), data, app, adjusted::withholds);
      throw refusal;
    }
    this.guard = target.guardOf(app);
    this.site =
        new SiteChoice(
                context, facts.here(), options.isDry(), options.site(), target.given().name())
            .decide(app, deployed);
    site.requireWhole(leftOut());
    var specs = SpecJson.read(app.specs()).values();
    DatabaseWarnings.before(
        context, specs.stream().filter(spec -> !adjusted.withholds(spec.name())).toList());
    boolean isOneOff = options.overrides().oneOff().isPresent();
    boolean hasWarned = checkOverride(target.given());
    this.origin =
        guard
            .originOf(app, target.given(), isOneOff, source, !hasWarned)
            .map(it -> it.withInPlace(site.after()));
    if (!isOneOff && !deployed.isEmpty()) {
      StaleCheckout.check(context, options, basis, guard);
    }
    this.older = OlderNodes.of(context);
    older.requireCanaries(options.canary(), app.specs());
    older.warning().ifPresent(context::warn);
    this.spared = checkOrphans();
    UpClashes.check(context, options, target.given(), data, app, adjusted::withholds);
    if (options.restore().isEmpty()) {
      context.get(NetworksApi.list()).forEach(this::requireProtection);
    }
    older.requireSharedNetworks(app.specs());
    older.requireHooks(app.specs());
    older.requireClusters(app.specs());
    this.networks = InPlaceNetworks.read(context, app, site.after(), older);
    this.imagePlan =
        site.after().isPresent() && images.canUseHost()
            ? Optional.empty()
            : Optional.of(images.plan(app, deployed, adjusted::reusesImage));
  }

  private DeployRights rights() {
    return new DeployRights(
        context, variables, app.withSpecs(SpecBackups.withoutNeedless(app.specs(), deployed)));
  }

  /// A network never changes, so a deployment would report success while traffic stays exposed.
  private void requireProtection(Network network) {
    var wanted = app.specs().networks().get(network.name());
    if (wanted == null || !network.stack().equals(app.name())) {
      return;
    }
    boolean encrypts = wanted.get("Options").fields().containsKey(Network.ENCRYPTED);
    boolean lacksInternal = wanted.get("Internal").isTrue() && !network.spec().isInternal();
    if (lacksInternal || (encrypts && !network.isEncrypted())) {
      // `down` keeps a network that others use. A one-off job has its stack only on its containers.
      var others =
          context.get(ServicesApi.list()).stream()
              .filter(it -> it.uses().contains(network.id()) && !app.name().equals(stackOf(it)))
              .map(Service::name)
              .collect(Collectors.joining(", "));
      var first = others.isEmpty() ? "" : "take %s out of the network, ".formatted(others);
      throw new UserError(
          Exit.CONFLICT,
          "the files make network %s %s, but a deployed network cannot change"
              .formatted(network.name(), lacksInternal ? "internal" : "encrypted"),
          "%srun `skep down -p %s`, which keeps the data, and then `up` again; nothing was changed"
              .formatted(first, app.name()));
    }
  }

  private static String stackOf(Service service) {
    return service.taskSpec().containerSpec().labels().getOrDefault(Service.STACK_LABEL, "");
  }

  /// Returns whether it has warned of an override file. In place, the files are the server's own.
  private boolean checkOverride(ProjectOptions given) {
    return options.namesOverride()
        && site.after().isEmpty()
        && OverrideGuard.of(context, app, given)
            .map(found -> found.check(options, deployed))
            .orElse(false);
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
        .naming(older.holdImages() ? images.names() : List.of())
        .changingSite(site.isChange());
  }

  private ComposeApp withOmissions(ComposeApp whole) {
    var specs =
        UpOmissions.withoutTakenAliases(context, AddressFamilies.fitted(context, whole.specs()));
    specs = options.omitsBackups() ? UpOmissions.withoutBackups(context, specs, deployed) : specs;
    var untracked = GitFiles.untrackedIn(Utf8Paths.of(whole.directory()));
    return whole.withSpecs(
        SpecBackups.withUntracked(withKeptBackups(specs, whole.omitted()), untracked));
  }

  /// The leader would keep them too, but a renamed service is removed before the new one comes.
  private StackSpecs withKeptBackups(StackSpecs specs, Collection<String> omitted) {
    deployed.forEach(service -> facts.seen().put(service.name(), service.spec()));
    var listed = Stream.concat(specs.services().keySet().stream(), omitted.stream()).toList();
    var kept = new KeptBackups(facts.seen().values(), listed);
    kept.warnings(SpecJson.read(specs).values()).forEach(line -> context.warn("warning: " + line));
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, it) -> SpecJson.withLabelsOf(it, kept.completed(SpecJson.read(it))));
    return specs.withServices(services);
  }

  /// A plan ends early at a step whose result the rest depends on. A dry run goes on with the
  /// images that the swarm has.
  ///
  /// @param restore present while that is still to be done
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
    var named =
        adjusted.withUnderscores(pinned, site.after().isPresent() && older.knowCreatedServices());
    var stack = stack(networks.addedTo(named));
    var outdated =
        OutdatedServices.find(
            stack.prepared(),
            deployed.stream().filter(adjusted::mayBeOutdated).toList(),
            this::isRecreated,
            all -> forecast(all).interrupting(true).preview(context));
    if (!outdated.isEmpty()) {
      steps.add(new UpStep.RemoveContainers(outdated));
      if (!options.isDry()) {
        steps.add(new UpStep.PlanAgain(new TreeMap<>()));
        return new UpPlan(steps, Optional.empty());
      }
    }
    var leaving = site.leaving(context);
    if (!leaving.isEmpty()) {
      steps.add(new UpStep.LabelVolumes(data.labelsBeforeRemoval(), false));
      steps.add(new UpStep.TakeDown(app.name(), leaving, options.timeout()));
      steps.add(new UpStep.PlanAgain(images.running(pinned, deployed)));
    }
    steps.addAll(preparation(stack));
    steps.addAll(deployment(stack));
    steps.removeIf(step -> step instanceof UpStep.LabelVolumes(var labels, _) && labels.isEmpty());
    return new UpPlan(steps, Optional.of(stack));
  }

  private PlannedStack stack(StackSpecs pinned) {
    var files =
        ProjectFiles.plan(
            facts.nodes(), data, pinned, deployed, options.files(), handling(), facts.consent());
    site.requireAllData(context, facts.here(), files.specs());
    files.keepEarlierForms(
        this::isRecreated,
        earlier -> Stacks.changedServices(write(kept(earlier).specs()).preview(context)).keySet());
    var services = new TreeMap<>(files.specs().services());
    services.keySet().removeIf(adjusted::withholds);
    var kept = kept(files.specs().withServices(services));
    var specs = kept.specs();
    var changes = new PlannedChanges(foresee(specs), deployed);
    return new PlannedStack(
        specs,
        kept(files.specs()).specs(),
        changes,
        kept,
        files,
        UpRestarts.of(context, specs, deployed, this::isRecreated, changes.onlyAddsLabels()),
        app.omitted().isEmpty(),
        older.knowComposeRules(),
        List.copyOf(app.builds().keySet()));
  }

  /// What may still fail comes before what a user can see.
  private List<UpStep> preparation(PlannedStack stack) {
    var steps = new ArrayList<UpStep>();
    stack.files().upload().map(UpStep.SendFiles::new).ifPresent(steps::add);
    var removed = deployed.stream().filter(it -> data.replaced().contains(it.name())).toList();
    var staying = deployed.stream().filter(it -> !removed.contains(it)).toList();
    if (!removed.isEmpty()) {
      rights().beforeRemoval(data.replaced());
      steps.add(new UpStep.CheckDeployment(forecast(stack.specs())));
    }
    networks.leftovers().stream().map(UpStep.RemoveNetwork::new).forEach(steps::add);
    stack.files().newHomes().stream().map(UpStep.CreateHome::new).forEach(steps::add);
    steps.add(new UpStep.LabelVolumes(data.labelsBefore(), true));
    if (!removed.isEmpty() || !data.takeovers().isEmpty()) {
      steps.add(
          new UpStep.HandOver(app.name(), removed, staying, data.takeovers(), options.timeout()));
    }
    if (!removed.isEmpty() || basis.token().isEmpty()) {
      steps.add(new UpStep.RequireServices(basis, staying));
    }
    if (!older.holdImages() && !images.names().isEmpty()) {
      steps.add(new UpStep.NameImages(images.names()));
    }
    return steps;
  }

  private List<UpStep> deployment(PlannedStack stack) {
    var write =
        write(stack.restarts().addedTo(stack.specs()))
            .with(variables.deployment(data.app(), stack.specs().services().keySet()))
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

  private KeptChanges kept(StackSpecs specs) {
    var fitted =
        options.omitsBackups()
            ? SpecBackups.excluded(specs)
            : SpecBackups.withoutNeedless(specs, deployed);
    return KeptChanges.read(context, fitted, options.resets());
  }

  private StackChanges foresee(StackSpecs specs) {
    var plan = forecast(specs).preview(context);
    if (options.prunes() || data.replaced().isEmpty()) {
      return plan;
    }
    var changes = new ArrayList<>(plan.changes());
    changes.removeIf(
        change -> change.action().equals(StackChange.REMOVE) && !change.kind().equals("service"));
    return new StackChanges(changes, plan.unchanged(), plan.warnings());
  }

  /// A service that hands its data to a renamed one goes also without `--remove-orphans`.
  private StackWrite forecast(StackSpecs specs) {
    var write =
        write(specs)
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
    return write.pruning(older.knowComposeRules() || others.isEmpty(), others);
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
    if (options.prunes() && !omitted.isEmpty() && !older.knowComposeRules()) {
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
