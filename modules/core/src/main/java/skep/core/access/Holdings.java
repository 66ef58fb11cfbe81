package skep.core.access;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.core.canary.Trials;
import skep.core.revisions.Revisions;
import skep.core.routing.PageConfigs;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ComposeLabels;
import skep.model.ProjectVariables;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.Volume;
import skep.model.VolumeBackup;
import skep.spec.DataMounts;

/// What one deployer has before a request. Answers are cached; not thread-safe.
final class Holdings {
  final User user;
  final ClusterState before;
  final Owners owners;

  final ClusterState after;
  private final Set<String> stacks = new TreeSet<>();
  private final SortedMap<String, List<Need>> privileges = new TreeMap<>();
  private final SortedMap<String, Set<String>> inherited = new TreeMap<>();
  private @Nullable NestedMounts nestedMounts;
  private @Nullable List<Service> others;

  /// @param after has the networks, secrets and configs that the request creates
  Holdings(User user, ClusterState before, ClusterState after) {
    this.user = user;
    this.before = before;
    this.after = after;
    this.owners = new Owners(before);
    knownStacks(before).forEach(stacks::add);
  }

  /// A stack that is down keeps its name: it has left something, or a user is granted it by name.
  private static Stream<String> knownStacks(ClusterState state) {
    return Stream.of(
            state.services().values().stream().map(Service::stack),
            state.all(StackOrigin.KIND).values().stream().map(StackOrigin::name),
            state.all(ProjectVariables.KIND).values().stream().map(ProjectVariables::stack),
            state.all(Volume.KIND).values().stream().flatMap(it -> Owners.labelled(it).stream()),
            state.all(User.KIND).values().stream().flatMap(it -> it.grants().stacks().stream()))
        .flatMap(names -> names);
  }

  NestedMounts nestedMounts() {
    if (nestedMounts == null) {
      nestedMounts = new NestedMounts(before, after);
    }
    return nestedMounts;
  }

  boolean has(String stack) {
    return user.has(UserRole.DEPLOY, stack);
  }

  /// By id or name.
  <T extends ClusterObject> Optional<T> find(ObjectKind<T> kind, String reference) {
    return Stream.of(before, after)
        .flatMap(it -> it.object(kind, it.ids(kind).getOrDefault(reference, reference)).stream())
        .findFirst();
  }

  /// Those of its spec, and of earlier specs that still run or may return.
  List<Need> privileges(Service service) {
    return privileges.computeIfAbsent(
        service.id(),
        _ ->
            Trials.of(before, service).specsInUse().stream()
                .flatMap(spec -> new ServiceNeeds(this, spec).privileges().stream())
                .distinct()
                .toList());
  }

  /// The specs whose needs the stack inherits. A version on its way out passes nothing on, or a
  /// failed update would undo a withdrawal.
  private static Stream<ServiceSpec> current(Service service) {
    return Stream.concat(Stream.of(service.spec()), service.rollout().keptByHold().stream());
  }

  boolean mayChange(Service service) {
    return has(Owners.stackOf(service.spec())) && privileges(service).isEmpty();
  }

  /// The services of other stacks, and privileged ones, each once for every spec that it has in
  /// use.
  Stream<Service> others() {
    if (others == null) {
      others =
          before.services().values().stream()
              .filter(service -> !mayChange(service))
              .flatMap(it -> Trials.of(before, it).specsInUse().stream().map(it::withSpec))
              .toList();
    }
    return others.stream();
  }

  /// Whether a service of the stack that the user may change has this need already.
  boolean isInherited(String stack, Need need) {
    return inherited
        .computeIfAbsent(
            stack,
            _ ->
                new TreeSet<>(
                    before.services().values().stream()
                        .filter(
                            each -> Owners.stackOf(each.spec()).equals(stack) && mayChange(each))
                        .flatMap(Holdings::current)
                        .flatMap(spec -> new ServiceNeeds(this, spec).claims().stream())
                        .map(Need::identity)
                        .toList()))
        .contains(need.identity());
  }

  /// The user's stack after which an object is named. Empty if a longer prefix is another stack:
  /// `shop_db_data` is not for `shop` while `shop_db` exists.
  ///
  /// @param separators that may follow the stack's name
  Optional<String> namesake(String name, String separators) {
    var found = Optional.<String>empty();
    for (int end = 1; end < name.length(); end++) {
      var prefix = name.substring(0, end);
      if (separators.indexOf(name.charAt(end)) >= 0
          && (stacks.contains(prefix) || (found.isEmpty() && has(prefix)))) {
        found = Optional.of(prefix).filter(this::has);
      }
    }
    return found;
  }

  boolean isNamedAfter(String stack, String name) {
    return name.startsWith(stack + "_") && namesake(name, "_").isPresent();
  }

  /// Whether others or backups rely on the secret or config with this name.
  boolean isShared(String file) {
    var specs = before.services().values().stream().map(Service::spec);
    return others()
            .flatMap(other -> other.spec().taskTemplate().containerSpec().files().stream())
            .anyMatch(use -> use.name().equals(file))
        || Stream.of(find(Secret.KIND, file), find(Config.KIND, file))
            .flatMap(Optional::stream)
            .anyMatch(it -> it.labels().containsKey(ComposeLabels.HOST_COPY))
        || others().anyMatch(other -> PageConfigs.named(other).containsValue(file))
        || before.all(VolumeBackup.KIND).values().stream()
            .flatMap(backup -> backup.plan().stream())
            .anyMatch(plan -> plan.repository().secretNames().contains(file))
        || specs
            .flatMap(Holdings::labelSets)
            .flatMap(labels -> labels.entrySet().stream())
            .anyMatch(label ->
                label.getValue().strip().equals(file)
                    && label.getKey().endsWith("-secret")
                    && LabelKind.of(label.getKey()) == LabelKind.BACKUP);
  }

  /// The labels of the service, of its containers, and of each of its volumes.
  static Stream<SortedMap<String, String>> labelSets(ServiceSpec spec) {
    var container = spec.taskTemplate().containerSpec();
    return Stream.concat(
        Stream.of(spec.labels(), container.labels()),
        container.mounts().stream().map(mount -> DataMounts.spec(mount).labels()));
  }

  /// Whether the user has pushed the image, or a revision of one of the user's stacks has it.
  boolean hasImage(PushedImage image) {
    return image.owners().contains(user.name())
        || before.services().values().stream()
            .filter(service -> has(Owners.stackOf(service.spec())))
            .flatMap(service -> Revisions.specs(before, service))
            .anyMatch(spec -> PushedImage.idIn(imageOf(spec)).equals(Optional.of(image.id())));
  }

  static String imageOf(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().image();
  }
}
