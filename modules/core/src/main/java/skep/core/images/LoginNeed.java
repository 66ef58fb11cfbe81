package skep.core.images;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.Version;
import skep.model.PushedImage;
import skep.model.RefusedLogins;
import skep.model.RegistryLogin;
import skep.model.Service;
import skep.model.ServiceRules;
import skep.model.Task;
import skep.spec.ContainerOption;
import skep.text.Hashes;
import skep.text.ImageName;

/// A repository that a new node of these services would pull from, with the logins that it would
/// try.
///
/// @param key changes with the repository and with each new login, so a stored refusal ends then
/// @param logins secrets, in order
public record LoginNeed(
    String key, String repository, List<String> logins, List<Service> services) {
  private static final int KEY_CHARS = 12;

  /// Each distinct one.
  public static List<LoginNeed> all(ClusterState state) {
    var needs = new TreeMap<String, LoginNeed>();
    for (var service : state.services().values()) {
      of(state, service).ifPresent(need -> needs.merge(need.key, need, LoginNeed::plus));
    }
    return List.copyOf(needs.values());
  }

  private static Optional<LoginNeed> of(ClusterState state, Service service) {
    var container = service.taskSpec().containerSpec();
    var own = RegistryLogins.own(container);
    var stored = RegistryLogins.of(state, container.image());
    if ((own.isEmpty() && stored.isEmpty()) || !mayPull(state, service)) {
      return Optional.empty();
    }
    var repository = ImageName.repository(ImageName.complete(container.image()));
    long storedVersion = stored.map(login -> login.version().index()).orElse(0L);
    var key = Hashes.sha256Hex(repository + " " + own.orElse("") + " " + storedVersion);
    var logins = Stream.concat(own.stream(), stored.map(RegistryLogin::registryAuth).stream());
    return Optional.of(
        new LoginNeed(key.substring(0, KEY_CHARS), repository, logins.toList(), List.of(service)));
  }

  /// A name such as `app:1` without a digest is an official image, or one that no registry has.
  private static boolean mayPull(ClusterState state, Service service) {
    var container = service.taskSpec().containerSpec();
    var image = container.image();
    return ImageName.isValid(image)
        && PushedImage.idIn(image).isEmpty()
        && (ImageName.digest(image).isPresent() || ImageName.complete(image).contains("/"))
        && !ServiceRules.of(service.labels()).usesHostImages()
        && !container.options().get(ContainerOption.PULL_POLICY).text().equals("never")
        && (service.schedule().isPresent()
            || state.tasksOfService(service.id()).values().stream().anyMatch(Task::isLive));
  }

  private LoginNeed plus(LoginNeed other) {
    var both = Stream.concat(services.stream(), other.services.stream()).toList();
    return new LoginNeed(key, repository, logins, both);
  }

  /// The registry of each service whose logins are all refused, by the service's name.
  public static SortedMap<String, String> refusing(ClusterState state) {
    var keys = stored(state).keys();
    var registries = new TreeMap<String, String>();
    for (var need : keys.isEmpty() ? List.<LoginNeed>of() : all(state)) {
      if (keys.contains(need.key)) {
        need.services.forEach(service -> registries.put(service.name(), need.registry()));
      }
    }
    return registries;
  }

  /// The record to store after a check; empty if it stays as it is.
  ///
  /// @param isRefused by key; it lacks the needs about which their registry said nothing
  public static Optional<RefusedLogins> checked(
      ClusterState state, SortedMap<String, Boolean> isRefused, Instant now) {
    var before = stored(state);
    var keys =
        all(state).stream()
            .map(LoginNeed::key)
            .filter(key -> isRefused.getOrDefault(key, before.keys().contains(key)))
            .toList();
    return keys.equals(before.keys())
        ? Optional.empty()
        : Optional.of(new RefusedLogins(before.version(), now, keys));
  }

  private static RefusedLogins stored(ClusterState state) {
    return state
        .object(RefusedLogins.KIND, RefusedLogins.ID)
        .orElseGet(() -> new RefusedLogins(Version.NONE, Instant.EPOCH, List.of()));
  }

  /// The command that ends a refusal. Nodes try the stored login after a service's own.
  public static String fix(String registry) {
    return "skep registry login " + registry;
  }

  public String registry() {
    return RegistryLogin.registry(ImageName.registry(repository));
  }

  /// Without the logins.
  @Override
  public String toString() {
    return repository;
  }
}
