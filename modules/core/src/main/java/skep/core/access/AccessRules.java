package skep.core.access;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.access.Need.NeedKind;
import skep.core.routing.IngressRouter;
import skep.core.routing.MaintainedRoutes;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.core.volumes.SubpathBinds;
import skep.core.volumes.TypedMount;
import skep.model.Canary;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.Deployment;
import skep.model.KeptImages;
import skep.model.Maintenance;
import skep.model.Maintenance.MaintenanceScope;
import skep.model.Network;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.PushedImage;
import skep.model.PushedImage.StackBuild;
import skep.model.RemovedService;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StoredFile;
import skep.model.StoredFile.FileVersion;
import skep.model.Task;
import skep.model.Trial;
import skep.model.User;
import skep.model.Volume;

/// Decides a deployer's write by the objects before and after it. It knows no request, so creating,
/// updating, rolling back and deploying share one rule. Kinds that it does not list are refused.
///
/// Each method returns the refusal for people; empty if all is allowed.
public final class AccessRules {
  /// The only files of a host that a deployer may mount, to read.
  public static final List<String> TIME_ZONE = List.of("/etc/localtime", "/etc/timezone");

  private final Holdings held;
  private final Refusals refusals;

  private AccessRules(User user, ClusterState before, ClusterState after) {
    this.held = new Holdings(user, before, after);
    this.refusals = new Refusals(user);
  }

  /// @param actions those that lead from `before` to `after`
  public static Optional<String> check(
      User user, ClusterState before, ClusterState after, List<StoreAction> actions) {
    return check(user, before, after, actions, List.of());
  }

  /// Checks a dry run of `up`, which builds nothing. An image without a digest counts as built;
  /// [#foresee] has already checked the images that the project does not build.
  public static Optional<String> checkBeforeBuild(
      User user, ClusterState before, ClusterState after, List<StoreAction> actions) {
    var built =
        after.services().values().stream()
            .map(service -> Holdings.imageOf(service.spec()))
            .filter(image -> !image.contains("@"))
            .toList();
    return check(user, before, after, actions, built);
  }

  private static Optional<String> check(
      User user,
      ClusterState before,
      ClusterState after,
      List<StoreAction> actions,
      List<String> built) {
    var rules = new AccessRules(user, before, after);
    for (var action : actions) {
      rules.written(
          before.object(action.kind(), action.id()).map(ClusterObject.class::cast),
          after.object(action.kind(), action.id()).map(ClusterObject.class::cast),
          built);
    }
    DueBackups.refusals(before, after, actions).forEach(rules.refusals::add);
    return rules.refusals.text();
  }

  /// For objects that a request only compares with its own: that it changes nothing would confirm a
  /// guessed value.
  public static Optional<String> checkOwners(
      User user, ClusterState state, List<? extends ClusterObject> objects) {
    var rules = new AccessRules(user, state, state);
    objects.forEach(object -> rules.isGranted(subject(object), stackOf(object)));
    return rules.refusals.text();
  }

  /// Whether the user may run commands in the service's tasks, copy their files or reach their
  /// ports.
  public static Optional<String> checkEntry(User user, ClusterState state, Service service) {
    var rules = new AccessRules(user, state, state);
    rules.mayTouch(service, "enter");
    return rules.refusals.text();
  }

  /// The same for the files of one task. The Engine mounts the volumes and paths of an ended
  /// container again for each copy.
  public static Optional<String> checkFiles(
      User user, ClusterState state, Service service, Task task) {
    var rules = new AccessRules(user, state, state);
    if (rules.mayTouch(service, "enter") && task.state().isTerminal()) {
      var spec = service.spec().withTaskTemplate(task.spec());
      boolean bindsPart =
          task.nodeId().flatMap(state::node).filter(SubpathBinds::areUsedOn).isPresent()
              && TypedMount.of(task.spec().containerSpec()).stream()
                  .anyMatch(mount -> !SubpathBinds.path(mount).isEmpty());
      if (bindsPart || !new ServiceNeeds(rules.held, spec).privileges().isEmpty()) {
        rules.refusals.add(
            "task %s has ended, and its mounts may lead to the host, so only an administrator may copy its files"
                .formatted(task.name()));
      }
    }
    return rules.refusals.text();
  }

  /// What is known to be refused before a deployment's images and files exist.
  ///
  /// @param specs without the mounts of project files
  /// @param built names of the images that the project builds
  /// @param pushes whether these will be pushed
  public static Optional<String> foresee(
      User user,
      ClusterState state,
      String stack,
      List<ServiceSpec> specs,
      List<String> built,
      boolean pushes) {
    var rules = new AccessRules(user, state, state);
    if (rules.isGranted("stack " + stack, stack)) {
      var pushed = new TreeSet<>(pushes ? built : List.<String>of());
      for (var spec : specs) {
        var old = rules.held.find(Service.KIND, spec.name());
        // Whether a privileged service stays as it is shows only when its spec is complete.
        if (old.filter(it -> it.stack().equals(stack) && !rules.held.mayChange(it)).isPresent()) {
          pushed.remove(Holdings.imageOf(spec));
        } else {
          rules.spec(stack, spec, built);
        }
      }
      pushed.forEach(name -> rules.build(new StackBuild(stack, name)));
    }
    return rules.refusals.text();
  }

  /// The same for specs that an administrator deploys with values of this user.
  ///
  /// @param isWhole false: the values stay inside the containers, so only privileges matter
  public static Optional<String> foreseeShaped(
      User user, ClusterState state, List<ServiceSpec> specs, List<String> built, boolean isWhole) {
    var rules = new AccessRules(user, state, state);
    for (var spec : specs) {
      if (isWhole) {
        rules.spec(Owners.stackOf(spec), spec, built);
      } else {
        new ServiceNeeds(rules.held, spec)
            .privileges()
            .forEach(need -> rules.refusals.add("service " + spec.name(), need));
      }
    }
    return rules.refusals.text();
  }

  /// The sentence with the command that grants `value` of this flag of `skep user add`.
  public static String advice(User user, String flag, String value) {
    return Refusals.advice(user, List.of(new Need.Grant(flag, value)));
  }

  private static String subject(ClusterObject object) {
    var kind =
        object instanceof ProjectVariables ? "stack" : object.kind().word().replace('_', ' ');
    return kind + " " + object.name();
  }

  private void written(
      Optional<ClusterObject> old, Optional<ClusterObject> now, List<String> built) {
    var object = now.or(() -> old);
    if (object.isEmpty()) {
      return;
    }
    var subject = subject(object.get());
    switch (object.get()) {
      case Service _ -> service(old.map(Service.class::cast), now.map(Service.class::cast), built);
      case Task task ->
          held.before
              .service(task.serviceId())
              .ifPresentOrElse(service -> mayTouch(service, "change"), () -> forAdmins(subject));
      case Network network -> {
        if (isOwn(old, now) && old.isEmpty()) {
          network(network);
        } else if (now.isEmpty() || network.isLeaving()) {
          removed(network);
        }
      }
      case StoredFile file -> {
        if (isOwn(old, now) && now.isPresent() && held.isShared(file.name())) {
          forAdmins(subject + ", which others or backups use");
        } else if (now.isEmpty()) {
          removed(file);
        }
      }
      // Written together with its secret or config.
      case FileVersion version -> {
        var file =
            Stream.of(StoredFile.Secret.KIND, StoredFile.Config.KIND)
                .flatMap(kind -> held.find(kind, version.fileId()).stream())
                .findFirst();
        isGranted(
            file.map(AccessRules::subject).orElse(subject), file.map(it -> it.stack()).orElse(""));
      }
      case Volume _ -> volume(old.map(Volume.class::cast), now.map(Volume.class::cast));
      case PushedImage _ ->
          image(old.map(PushedImage.class::cast), now.map(PushedImage.class::cast));
      case Certificate certificate when now.isEmpty() && isLeftOver(certificate) -> {}
      // Written together with the removal of its service, which is checked.
      case RemovedService _ -> {}
      case ServiceRevision revision -> isGranted(subject, Owners.stackOf(revision.spec()));
      case Maintenance maintenance -> maintenance(maintenance);
      case ProjectVariables _ -> isGranted(subject, object.get().stack());
      case StackOrigin _ when runsInPlace(old) || runsInPlace(now) ->
          forAdmins("stack %s, which runs in place".formatted(object.get().name()));
      // Any deployment removes those that nothing needs.
      case ProjectSource _, StackOrigin _, Deployment _, Canary _, Trial _, KeptImages _ ->
          now.ifPresent(it -> isGranted("stack " + it.name(), it.name()));
      default -> forAdmins(subject);
    }
  }

  /// A removal itself ignores old versions, which cannot start again without their networks and
  /// files.
  private void removed(ClusterObject object) {
    held.others()
        .filter(it -> it.uses().contains(object.id()) && held.after.service(it.id()).isPresent())
        .findFirst()
        .ifPresent(it -> forAdmins(subject(object) + ", which service " + it.name() + " uses"));
  }

  /// A host name needs its grant, because the maintenance also covers routes that come later.
  private void maintenance(Maintenance maintenance) {
    var name = maintenance.name();
    if (maintenance.scope() == MaintenanceScope.PROJECT) {
      if (!isGranted("stack " + name, name)) {
        return;
      }
    } else if (!held.user.grants().hasHost(name)) {
      refusals.add("maintenance", Need.inherited("host " + name).grantedBy("--host", name));
      return;
    }
    var routes = IngressRouter.wantedRoutes(held.before);
    MaintainedRoutes.covered(held.before, routes, maintenance).stream()
        .map(route -> route.serviceId())
        .distinct()
        .flatMap(id -> held.before.service(id).stream())
        .forEach(service -> mayTouch(service, "change"));
  }

  private static boolean runsInPlace(Optional<ClusterObject> origin) {
    return origin.map(StackOrigin.class::cast).flatMap(StackOrigin::inPlace).isPresent();
  }

  /// A preview's certificate: the swarm has obtained it for granted hosts that no route has any
  /// more.
  private boolean isLeftOver(Certificate certificate) {
    var routed =
        IngressRouter.wantedRoutes(held.before).stream()
            .map(route -> route.spec().match())
            .toList();
    return certificate.source() != CertificateSource.GIVEN
        && !certificate.hosts().isEmpty()
        && certificate.hosts().stream()
            .allMatch(host ->
                held.user.grants().hasHost(host)
                    && routed.stream().noneMatch(it -> it.has(host, it.pathPrefix())));
  }

  private void forAdmins(String subject) {
    refusals.add("only an administrator may change " + subject);
  }

  private boolean isGranted(String subject, String stack) {
    if (stack.isEmpty()) {
      refusals.add(subject + " is in no stack, so it is only for administrators");
    } else if (!held.has(stack)) {
      var line = "%s may not deploy to stack %s".formatted(held.user.name(), stack);
      // Suggest the `--stack` grant only if the request itself names the stack.
      if (subject.equals("stack " + stack)) {
        refusals.addLine(line, Need.privilege(subject).grantedBy("--stack", stack));
      } else {
        refusals.add(subject + ": " + line);
      }
    }
    return held.has(stack);
  }

  /// An object never changes its stack, and a new one is named after it.
  private boolean isOwn(Optional<ClusterObject> old, Optional<ClusterObject> now) {
    var object = old.or(() -> now).orElseThrow();
    var subject = subject(object);
    var stack = stackOf(object);
    if (!isGranted(old.isEmpty() && !stack.isEmpty() ? "stack " + stack : subject, stack)) {
      return false;
    }
    if (now.filter(it -> !stackOf(it).equals(stack)).isPresent()) {
      forAdmins("the stack of " + subject);
      return false;
    }
    if (old.isEmpty() && !held.isNamedAfter(stack, object.name())) {
      refusals.add(
          "%s: only an administrator may choose a name that does not begin with %s_, or that begins with another stack's"
              .formatted(subject, stack));
    }
    return true;
  }

  private static String stackOf(ClusterObject object) {
    return object instanceof Service service ? Owners.stackOf(service.spec()) : object.stack();
  }

  private boolean mayTouch(Service service, String verb) {
    if (!isGranted(subject(service), stackOf(service))) {
      return false;
    }
    for (var need : held.privileges(service)) {
      refusals.addLine(
          "%s has %s, so only an administrator may %s it"
              .formatted(subject(service), need.what(), verb),
          need);
    }
    return held.mayChange(service);
  }

  private void service(Optional<Service> old, Optional<Service> now, List<String> built) {
    if (!isOwn(old.map(it -> it), now.map(it -> it))
        || (old.isPresent() && now.isPresent() && isUnchanged(old.get(), now.get()))
        || (old.isPresent() && !mayTouch(old.get(), now.isPresent() ? "change" : "remove"))
        || now.isEmpty()) {
      return;
    }
    var spec = now.get().spec();
    var claims = spec(Owners.stackOf(spec), spec, built).stream().map(Need::identity).toList();
    old.stream()
        .flatMap(service -> new ServiceNeeds(held, service.spec()).claims().stream())
        .filter(need -> need.kind() == NeedKind.FIXED && !claims.contains(need.identity()))
        .forEach(need -> forAdmins("the %s of service %s".formatted(need.what(), spec.name())));
  }

  /// Every deployment renews the notes, and `depends_on` may ask for a restart. An update with the
  /// same spec is a change too: it ends a pause, and replaces the previous spec.
  private static boolean isUnchanged(Service before, Service after) {
    var old = before.spec();
    var now = after.spec();
    boolean mayRestart =
        ComposeOrder.of(old).isOneShot() || old.labels().containsKey(ComposeOrder.RESTART_WITH);
    var template = now.taskTemplate();
    var next = mayRestart ? template.withForceUpdate(old.taskTemplate().forceUpdate()) : template;
    boolean isRestart = template.forceUpdate() != old.taskTemplate().forceUpdate();
    // Not `isEquivalent`: a standby setting replaces no task, but needs the right to the service.
    return next.canonical().equals(old.taskTemplate().canonical())
        && withoutNotes(now.withTaskTemplate(old.taskTemplate())).equals(withoutNotes(old))
        && (isRestart
            || (after.previousSpec().equals(before.previousSpec())
                && after.updateStatus().equals(before.updateStatus())));
  }

  private static ServiceSpec withoutNotes(ServiceSpec spec) {
    var labels = new TreeMap<>(spec.labels());
    ComposeLabels.NOTES.forEach(labels::remove);
    return spec.withLabels(labels).withSetByCommand(List.of()).withForm(List.of());
  }

  /// @param built images that are judged by their names alone
  /// @return the spec's claims
  private List<Need> spec(String stack, ServiceSpec spec, Collection<String> built) {
    var needs = new ServiceNeeds(held, spec);
    var claims = new ArrayList<>(needs.claims());
    if (built.contains(Holdings.imageOf(spec))) {
      needs.image(Holdings.imageOf(spec)).ifPresent(claims::remove);
    }
    Stream.concat(
            needs.privileges().stream(),
            claims.stream().filter(need -> !held.isInherited(stack, need)))
        .forEach(need -> refusals.add("service " + spec.name(), need));
    return claims;
  }

  /// A chosen subnet could hide addresses from the hosts.
  private void network(Network network) {
    var spec = network.spec();
    if (!spec.ipam().configs().isEmpty()) {
      refusals.add(subject(network), Need.privilege("a subnet"));
    }
    spec.driver().options().keySet().stream()
        .filter(option -> !List.of(Network.ENCRYPTED, Network.MTU).contains(option))
        .forEach(option -> refusals.add(subject(network), Need.privilege("option " + option)));
  }

  private void volume(Optional<Volume> old, Optional<Volume> now) {
    var name = now.or(() -> old).orElseThrow().name();
    var subject = "volume " + name;
    if (now.isEmpty()) {
      if (!isOfPreview(old.orElseThrow())) {
        refusals.add("only an administrator may delete the data of " + subject);
      }
      return;
    }
    var volume = now.get();
    var was = old.orElseGet(() -> Volume.named(name, volume.createdAt()));
    boolean isNew = held.owners.isNew(name);
    if (!volume.setAside().equals(was.setAside())
        || (!isNew && !volume.homes().equals(was.homes()))) {
      forAdmins("the home of " + subject);
    }
    if (volume.spec().hasDriverConfig() && !was.spec().hasDriverConfig()) {
      refusals.add(subject, Need.privilege("a driver or its options"));
    }
    var changed = new TreeSet<>(was.labels().keySet());
    changed.addAll(volume.labels().keySet());
    changed.removeIf(label -> Objects.equals(was.labels().get(label), volume.labels().get(label)));
    changed.stream()
        .filter(label -> !isAllowed(name, label, volume.labels().getOrDefault(label, "")))
        .forEach(label -> refusals.add(subject, Need.privilege("label " + label)));
    // `up` also records where privileged services mount their volumes.
    boolean isRecord =
        held.has(held.owners.ofVolume(name))
            && changed.stream()
                .allMatch(label -> label.matches(".*\\.compose\\.(project|origin|mounts)"));
    if (!isRecord && (!changed.isEmpty() || old.isEmpty())) {
      MountNeeds.volume(held, name).ifPresent(need -> refusals.add(subject, need));
    }
  }

  /// Previews come and go under a prefix. A deployer has created the volume, so no administrator
  /// has put data there.
  private boolean isOfPreview(Volume volume) {
    var stack = held.owners.ofVolume(volume.name());
    return volume.labels().containsKey(Volume.CLAIM_LABEL)
        && held.has(stack)
        && !held.user.grants().stacks().contains(stack);
  }

  /// @param value empty if the label is removed
  private boolean isAllowed(String volume, String label, String value) {
    if (List.of(
            ClusterObject.STACK_LABEL,
            ComposeLabels.VOLUME_PROJECT,
            ComposeLabels.MARK + ".kept-by")
        .contains(label)) {
      return value.isEmpty() || held.has(value);
    }
    if (label.equals(ComposeLabels.KEPT_AS)) {
      // NAME or NAME=SOURCE: the next `up` mounts the source, or this volume, in place of NAME.
      return value.isEmpty()
          || Stream.concat(Stream.of(value.split("=", -1)), Stream.of(volume))
              .flatMap(source -> held.owners.volumes(source).stream())
              .allMatch(name -> !name.contains("{{") && MountNeeds.volume(held, name).isEmpty());
    }
    return List.of(LabelKind.FOREIGN, LabelKind.HARMLESS, LabelKind.VOLUME_HISTORY)
        .contains(LabelKind.of(label));
  }

  private void image(Optional<PushedImage> old, Optional<PushedImage> now) {
    changed(old.map(PushedImage::tags), now.map(PushedImage::tags)).forEach(this::tag);
    changed(old.map(PushedImage::builds), now.map(PushedImage::builds)).forEach(this::build);
  }

  private static <T> Stream<T> changed(Optional<List<T>> old, Optional<List<T>> now) {
    var before = old.orElse(List.of());
    var after = now.orElse(List.of());
    return Stream.concat(before.stream(), after.stream())
        .filter(each -> before.contains(each) != after.contains(each));
  }

  /// Checks the tag of a stack's build. The tag shadows the registry's image only in that stack,
  /// but there also for the privileged services, which the user may not change.
  private void build(StackBuild build) {
    if (!held.has(build.stack())) {
      forAdmins("image %s of stack %s".formatted(build.name(), build.stack()));
      return;
    }
    var _ =
        isHiddenFrom(held.others().filter(it -> it.stack().equals(build.stack())), build.name());
  }

  /// Records a refusal and returns true if one of the services runs an image from the repository of
  /// `name`.
  private boolean isHiddenFrom(Stream<Service> services, String name) {
    var other = services.filter(it -> runs(it, name)).findFirst();
    other.ifPresent(it -> forAdmins("image %s, which service %s runs".formatted(name, it.name())));
    return other.isPresent();
  }

  private static boolean runs(Service service, String name) {
    return Owners.repository(Holdings.imageOf(service.spec())).equals(Owners.repository(name));
  }

  /// Checks a swarm-wide tag, which shadows the registry's image for every service.
  private void tag(String name) {
    var repository = Owners.repository(name);
    // Only a swarm-wide tag of a running image passes on the right to the repository. A stack's
    // build does not.
    boolean isInherited =
        held.before.services().values().stream()
            .filter(it -> runs(it, name))
            .flatMap(it -> PushedImage.idIn(Holdings.imageOf(it.spec())).stream())
            .flatMap(id -> held.before.object(PushedImage.KIND, id).stream())
            .flatMap(image -> image.tags().stream())
            .anyMatch(tag -> Owners.repository(tag).equals(repository));
    boolean isNamesake = held.namesake(repository, "-_").isPresent();
    var holder = new ImageNames(held.before, "").ofSwarm(name);
    if (isHiddenFrom(held.others(), name)) {
      return;
    }
    if (holder.isPresent()) {
      if (!held.hasImage(holder.get()) && (holder.get().isTrusted() || !isNamesake)) {
        forAdmins("image %s, which somebody else has pushed".formatted(name));
      }
    } else if (!isNamesake && !held.user.grants().hasImage(name) && !isInherited) {
      refusals.add("image " + name, Need.inherited("this name").grantedBy("--image", repository));
    }
  }
}
