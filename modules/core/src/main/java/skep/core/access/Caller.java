package skep.core.access;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.HistoryEntry.Author;
import skep.model.User;
import skep.model.User.UserRole;

/// The rights of whoever sent a request.
///
/// @param user empty for an operator on a node's own socket, and for daemons
public record Caller(Optional<User> user) {
  public static final Caller OPERATOR = new Caller(Optional.empty());

  /// The caller behind `author` in this state; empty if the key was removed or has expired.
  ///
  /// @param author empty for a daemon's request
  public static Optional<Caller> of(ClusterState state, Optional<Author> author, Instant now) {
    var key = author.map(Author::key).orElse("");
    return key.isEmpty() ? Optional.of(OPERATOR) : withKey(state, key, now);
  }

  /// The user with this key; empty if there is none or the key has expired.
  public static Optional<Caller> withKey(ClusterState state, String fingerprint, Instant now) {
    return state.all(User.KIND).values().stream()
        .filter(user -> user.key(fingerprint).filter(key -> !key.isExpired(now)).isPresent())
        .findFirst()
        .map(user -> new Caller(Optional.of(user)));
  }

  public UserRole role() {
    return user.map(User::role).orElse(UserRole.ADMIN);
  }

  public boolean isAdmin() {
    return role() == UserRole.ADMIN;
  }

  /// The user, if it is a viewer or a deployer.
  public Optional<User> limited() {
    return user.filter(_ -> !isAdmin());
  }

  /// Whether this caller still has the role and every stack that `earlier` had.
  public boolean covers(Caller earlier) {
    var stacks = earlier.user.map(it -> it.grants().stacks()).orElse(List.of());
    return role().includes(earlier.role())
        && stacks.stream().allMatch(stack -> has(earlier.role(), stack));
  }

  /// Whether the caller has `needed` for this stack; see {@link User#has}.
  public boolean has(UserRole needed, String stack) {
    return user.map(known -> known.has(needed, stack)).orElse(true);
  }
}
