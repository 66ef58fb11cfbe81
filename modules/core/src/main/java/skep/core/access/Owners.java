package skep.core.access;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.core.volumes.VolumeFacts;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.ImplicitVolumes;
import skep.model.NodeVolumes;
import skep.model.PushedImage;
import skep.model.PushedImage.ImageVariant;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.User;
import skep.model.Volume;
import skep.model.Volume.VolumeSpec;
import skep.spec.DataMounts;
import skep.text.ImageName;

/// The stacks that own the services and volumes of one state. The empty name stands for the
/// administrators. Not thread-safe.
public final class Owners {
  static final String SLOT = "{{.Task.Slot}}";

  /// Bounds the write for a service with a volume in each of many slots.
  private static final int STORED_MAX = 500;

  private final ClusterState state;
  private final List<Mounted> mounted = new ArrayList<>();
  private final SortedSet<String> stored = new TreeSet<>();

  /// @param source of a mount, with its slot unexpanded
  /// @param names the volumes that it may mean
  private record Mounted(Service service, String source, Pattern names) {
    boolean mayMean(String volume) {
      return source.contains("{{") ? names.matcher(volume).matches() : source.equals(volume);
    }
  }

  Owners(ClusterState state) {
    this.state = state;
    stored.addAll(state.all(Volume.KIND).keySet());
    state.all(NodeVolumes.KIND).values().forEach(list -> stored.addAll(list.copies().keySet()));
    for (var service : state.services().values()) {
      Trials.of(state, service).specsInUse().stream()
          .flatMap(spec -> sources(withKeptData(service, spec)))
          .distinct()
          .forEach(source -> mounted.add(new Mounted(service, source, pattern(source))));
    }
  }

  /// The jobs of `skep run` are in no stack, and belong to that of their containers.
  public static String stackOf(ServiceSpec spec) {
    var own = spec.labels().getOrDefault(ClusterObject.STACK_LABEL, "");
    var ofContainers = spec.taskTemplate().containerSpec().labels();
    return own.isEmpty() && spec.mode().isJob()
        ? ofContainers.getOrDefault(ClusterObject.STACK_LABEL, "")
        : own;
  }

  /// What a user is shown of pushed images. Whoever knows an image's digests can push it again
  /// without its content, so those of others' images are left out.
  public static UnaryOperator<PushedImage> images(User user, ClusterState state) {
    var held = new Holdings(user, state, state);
    return image -> held.hasImage(image) ? image : withoutDigests(image);
  }

  private static PushedImage withoutDigests(PushedImage image) {
    var variants =
        image.variants().stream()
            .map(it -> new ImageVariant(it.platform(), "", List.of(), it.size(), it.nodes()));
    return image.withVariants(variants.toList()).withArguments(new TreeMap<>());
  }

  /// An image's name without tag and digest.
  public static String repository(String image) {
    return ImageName.repository(ImageName.complete(image));
  }

  /// The volumes that skep keeps for a service belong to its stack, like those that it names.
  private static ServiceSpec withKeptData(Service service, ServiceSpec spec) {
    var kept = service.keptData().orElse(ImplicitVolumes.NONE).withoutDirectories();
    return spec.withTaskTemplate(kept.appliedTo(spec.taskTemplate()));
  }

  static Stream<String> sources(ServiceSpec spec) {
    return spec.taskTemplate().containerSpec().mounts().stream()
        .filter(DataMounts::isNamedVolume)
        .map(mount -> source(spec, mount.source()));
  }

  static String source(ServiceSpec spec, String given) {
    return source(spec.name(), given);
  }

  static String source(String service, String given) {
    return given.replace("{{.Service.Name}}", service);
  }

  /// Other templates than the slot stand for names of nodes and ids, which have no underscore.
  static Pattern pattern(String source) {
    return Pattern.compile(
        Stream.of(source.split(Pattern.quote(SLOT), -1))
            .map(part ->
                Stream.of(part.split("\\{\\{.*?}}", -1))
                    .map(Pattern::quote)
                    .collect(Collectors.joining("[^_]*")))
            .collect(Collectors.joining("(?:\\d+|[a-z0-9]{25})")));
  }

  /// The known volumes that a mount's source may mean, and that of its first slot.
  SortedSet<String> volumes(String source) {
    var names = new TreeSet<>(List.of(source.replace(SLOT, "1")));
    if (source.contains(SLOT)) {
      Stream.concat(stored.stream(), mounted.stream().map(each -> each.source().replace(SLOT, "1")))
          .filter(pattern(source).asMatchPredicate())
          .forEach(names::add);
    }
    return names;
  }

  /// Returns the known volumes that a service of this name could get through a `VOLUME` of its
  /// image, see [DataMounts#anonymousVolume].
  Stream<String> reachableByImage(String service) {
    return stored.subSet(service + "-", service + ".").stream()
        .filter(name -> name.matches(".*-[0-9a-f]{8}\\.\\d+"));
  }

  List<Service> users(String volume) {
    return mounted.stream().filter(each -> each.mayMean(volume)).map(Mounted::service).toList();
  }

  boolean isNew(String volume) {
    return !stored.contains(volume) && users(volume).isEmpty();
  }

  /// The stack in its labels. Without one, the only stack that mounts it, or of several the one
  /// after which it is named: an administrator has given it to that stack.
  String ofVolume(String volume) {
    var stacks = users(volume).stream().map(each -> stackOf(each.spec())).distinct().toList();
    return labelled(volume)
        .or(() ->
            stacks.stream()
                .filter(stack -> stacks.size() == 1 || volume.startsWith(stack + "_"))
                .max(Comparator.comparingInt(String::length)))
        .orElse("");
  }

  private Optional<String> labelled(String volume) {
    return state.object(Volume.KIND, volume).flatMap(Owners::labelled);
  }

  /// Earlier versions let a project use a volume whose name a deployer of a stack with a shorter
  /// name had claimed. The data is the project's.
  static Optional<String> labelled(Volume volume) {
    var owner = Optional.ofNullable(volume.labels().get(Volume.OWNER_LABEL));
    var project = Optional.ofNullable(volume.labels().get(ComposeLabels.VOLUME_PROJECT));
    boolean isTakenOver =
        volume.labels().containsKey(Volume.CLAIM_LABEL)
            && owner.isPresent()
            && project.filter(it -> isCloser(it, owner.get(), volume.name())).isPresent();
    return isTakenOver ? project : owner.or(() -> project);
  }

  /// Whether the volume is named after `stack` rather than after `other`.
  static boolean isCloser(String stack, String other, String volume) {
    return volume.startsWith(stack + "_")
        && (stack.length() > other.length() || !volume.startsWith(other + "_"));
  }

  /// The records to store with a deployer's write, so that its new volumes, and those that its
  /// services no longer mount, keep their owner.
  public static List<Volume> claimed(
      User user, ClusterState before, ClusterState after, List<StoreAction> actions, Instant now) {
    var held = new Holdings(user, before, after);
    var records = new ArrayList<Volume>();
    for (var action : actions) {
      if (action.kind().equals(Service.KIND)) {
        records.addAll(held.owners.changed(action.id(), after, user.name(), now));
      } else if (action instanceof StoreAction.Put(Volume volume)
          && held.owners.isNew(volume.name())) {
        held.namesake(volume.name(), "_")
            .ifPresent(stack -> records.add(owned(after, volume.name(), stack, user.name(), now)));
      }
    }
    return records;
  }

  private List<Volume> changed(String serviceId, ClusterState after, String user, Instant now) {
    var records = new TreeMap<String, Volume>();
    var specs =
        state.service(serviceId).stream()
            .flatMap(it -> Revisions.ownSpecs(it).map(spec -> withKeptData(it, spec)));
    for (var old : specs.toList()) {
      var stack = stackOf(old);
      var left =
          after.service(serviceId).stream()
              .flatMap(it -> sources(withKeptData(it, it.spec())))
              .toList();
      sources(old)
          .filter(source -> !left.contains(source))
          .flatMap(source -> volumes(source).stream())
          .filter(name -> stored.contains(name) && labelled(name).isEmpty())
          .filter(name -> ofVolume(name).equals(stack))
          .forEach(name -> records.put(name, owned(after, name, stack, "", now)));
    }
    for (var service : after.service(serviceId).stream().toList()) {
      var stack = stackOf(service.spec());
      new VolumeFacts(after)
          .mounts(service).stream()
              .map(use -> use.volume())
              .filter(name -> !name.contains("{{") && isNew(name))
              .forEach(name -> records.put(name, owned(after, name, stack, user, now)));
    }
    return records.values().stream().limit(STORED_MAX).toList();
  }

  /// @param claimant the deployer who has taken the name as a new one; empty: nobody
  private static Volume owned(
      ClusterState state, String name, String stack, String claimant, Instant now) {
    // A record with the time of its service would delay the first home, see FirstHomeDelay.
    var volume =
        state.object(Volume.KIND, name).orElseGet(() -> Volume.named(name, now.minusMillis(1)));
    SortedMap<String, String> labels = new TreeMap<>(volume.labels());
    labels.put(Volume.OWNER_LABEL, stack);
    if (!claimant.isEmpty()) {
      labels.put(Volume.CLAIM_LABEL, claimant);
    }
    return volume.withSpec(new VolumeSpec(volume.spec().driver(), volume.spec().options(), labels));
  }
}
