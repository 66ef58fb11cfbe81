package skep.core.requests;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import skep.core.access.PublicKeys;
import skep.core.requests.ControlException.Kind;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.Limits;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;

/// Stores and removes users.
record UserRules(Draft draft, Instant now) {
  private static final int USERS_MAX = 200;
  private static final int KEYS_MAX = 20;

  /// @param given with the version that it replaces
  String put(User given) {
    if (!given.id().matches("[a-zA-Z0-9][a-zA-Z0-9_.@-]{0,62}")) {
      throw invalid("a user's name has 1 to 63 letters, digits and the characters _ . @ -");
    }
    var known = draft.state().all(User.KIND);
    var stored = draft.state().object(User.KIND, given.id());
    if (!stored.map(User::version).orElse(Version.NONE).equals(given.version())) {
      throw ControlException.rpc(Kind.OUT_OF_SEQUENCE, "update out of sequence");
    }
    if (stored.isEmpty() && known.size() >= USERS_MAX) {
      throw invalid("a swarm holds at most %d users".formatted(USERS_MAX));
    }
    ServiceSpecCheck.size("user", given, Limits.SPEC_BYTES_MAX);
    checkGrants(given.role(), given.grants());
    draft.put(new User(given.id(), Version.NONE, now, given.role(), keys(given), given.grants()));
    return given.id();
  }

  private static void checkGrants(UserRole role, UserGrants grants) {
    var fault = grants.fault();
    if (fault.isPresent()) {
      throw invalid(fault.get());
    }
    if (!grants.equals(grants.usableBy(role))) {
      throw invalid(
          role == UserRole.ADMIN
              ? "the role admin has the whole swarm, and takes no grants"
              : "the role view takes only stacks; the other grants need the role deploy");
    }
    if (role == UserRole.DEPLOY && grants.stacks().isEmpty()) {
      throw invalid("the role deploy needs at least one stack (--stack)");
    }
  }

  private List<UserKey> keys(User user) {
    var keys = new LinkedHashMap<String, UserKey>();
    for (var given : user.keys()) {
      try {
        var key = PublicKeys.checked(given);
        keys.put(key.fingerprint(), key);
      } catch (IllegalArgumentException e) {
        throw invalid("invalid key: " + e.getMessage());
      }
    }
    if (keys.size() > KEYS_MAX) {
      throw invalid("a user has at most %d keys".formatted(KEYS_MAX));
    }
    for (var other : draft.state().all(User.KIND).values()) {
      for (var key : other.keys()) {
        if (!other.id().equals(user.id()) && keys.containsKey(key.fingerprint())) {
          throw new ControlException(
              Kind.EXISTS,
              "the key %s belongs to the user %s".formatted(key.fingerprint(), other.id()),
              "the key tells who logs in, so each user needs their own");
        }
      }
    }
    return List.copyOf(keys.values());
  }

  /// By the whole name only: a prefix could lock out somebody else.
  String remove(String name) {
    if (draft.state().object(User.KIND, name).isEmpty()) {
      throw new ControlException(
          Kind.NOT_FOUND, "no such user: " + Limits.shortened(name), "see `skep user ls`");
    }
    draft.remove(User.KIND, name);
    return name;
  }

  private static ControlException invalid(String message) {
    return new ControlException(Kind.INVALID, message);
  }
}
