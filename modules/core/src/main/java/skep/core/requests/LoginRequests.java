package skep.core.requests;

import java.time.Instant;
import skep.core.requests.ControlException.Kind;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.RegistryLogin;
import skep.text.ImageName;

/// Stores and removes registry logins.
public record LoginRequests(Draft draft, Instant now) {
  private static final int COUNT_MAX = 100;
  private static final int NAME_CHARS_MAX = 255;

  /// A key of a Google service account has about 2,400.
  private static final int PASSWORD_CHARS_MAX = 8_000;

  /// The login as it is stored, apart from its time.
  ///
  /// @throws ControlException with the reason, which never contains the password
  public static RegistryLogin checked(RegistryLogin given) {
    var registry = RegistryLogin.registry(given.id());
    var image = registry + "/image";
    if (registry.length() > NAME_CHARS_MAX
        || !ImageName.isValid(image)
        || !ImageName.registry(image).equals(registry)) {
      throw new ControlException(
          Kind.INVALID,
          "invalid registry: use HOST or HOST:PORT as in the images' names, or docker.io");
    }
    if (given.username().isEmpty()
        || given.username().length() > NAME_CHARS_MAX
        || given.password().isEmpty()
        || given.password().length() > PASSWORD_CHARS_MAX) {
      throw new ControlException(
          Kind.INVALID,
          "a login needs a username of 1 to %d characters and a password of 1 to %d"
              .formatted(NAME_CHARS_MAX, PASSWORD_CHARS_MAX));
    }
    return new RegistryLogin(
        registry, Version.NONE, Instant.EPOCH, given.username(), given.password());
  }

  String put(RegistryLogin given) {
    var login = checked(given);
    var known = draft.state().all(RegistryLogin.KIND);
    if (known.size() >= COUNT_MAX && !known.containsKey(login.id())) {
      throw new ControlException(
          Kind.INVALID,
          "a swarm holds at most %d registry logins".formatted(COUNT_MAX),
          "remove one with `skep registry logout`");
    }
    draft.put(new RegistryLogin(login.id(), Version.NONE, now, login.username(), login.password()));
    return login.id();
  }

  String remove(String address) {
    var registry = RegistryLogin.registry(address);
    if (draft.state().object(RegistryLogin.KIND, registry).isEmpty()) {
      throw new ControlException(
          Kind.NOT_FOUND, "not logged in to " + registry, "see `skep registry ls`");
    }
    draft.remove(RegistryLogin.KIND, registry);
    return registry;
  }
}
