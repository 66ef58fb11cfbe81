package skep.shell.user;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.common.UserError;
import skep.model.ClusterObject.Version;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;
import skep.shell.command.Arguments;
import skep.shell.flags.TimeFlag;

/// What the flags of `skep user add` make of a user. A flag that is left out changes nothing. Pure.
///
/// @param keys those of `--key`
record UserEdit(Arguments arguments, List<UserKey> keys, Instant now, ZoneId zone) {
  static final String EXPIRES = "--expires";

  User applyTo(Optional<User> known) {
    var name = arguments.positional(0);
    var role = arguments.parsed("--role", UserEdit::role).or(() -> known.map(User::role));
    if (role.isEmpty() || (known.isEmpty() && keys.isEmpty())) {
      throw UserError.usage(
          "the new user %s needs --key and --role".formatted(name),
          "skep user add %1$s --key %1$s.pub --role view".formatted(name));
    }
    var had = known.map(User::grants).orElse(UserGrants.NONE).usableBy(role.get());
    var grants =
        new UserGrants(
            grants("--stack", had.stacks()),
            grants("--host", had.hosts()),
            grants("--image", had.images()),
            grants("--port", had.ports()),
            grants("--network", had.networks()));
    return new User(
        name,
        known.map(User::version).orElse(Version.NONE),
        now,
        role.get(),
        keys(known.map(User::keys).orElse(List.of())),
        grants);
  }

  private static UserRole role(String text) {
    return Stream.of(UserRole.values())
        .filter(role -> role.wire().equals(text))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("it is view, deploy or admin"));
  }

  /// An empty value gives an empty list.
  private List<String> grants(String flag, List<String> had) {
    return arguments.has(flag)
        ? arguments.texts(flag).stream()
            .flatMap(text -> Stream.of(text.split(",", -1)))
            .map(String::strip)
            .filter(text -> !text.isEmpty())
            .toList()
        : had;
  }

  /// `--expires` is for the given keys, or for the [#renewed] ones if none is given.
  private List<UserKey> keys(List<UserKey> had) {
    var all = new LinkedHashMap<String, UserKey>();
    had.forEach(key -> all.put(key.fingerprint(), key));
    var expiry = arguments.parsed(EXPIRES, this::expiry);
    for (var key : keys.isEmpty() && expiry.isPresent() ? renewed(had) : keys) {
      var earlier = all.getOrDefault(key.fingerprint(), key).expiresAt();
      all.put(key.fingerprint(), key.withExpiry(expiry.orElse(earlier)));
    }
    return List.copyOf(all.values());
  }

  /// Returns the keys that `--expires` changes if no key is given. These are all keys if none has
  /// an expiry, the most recently expired keys if all have expired, and otherwise the valid keys
  /// that have an expiry.
  private List<UserKey> renewed(List<UserKey> had) {
    var last = had.stream().flatMap(key -> key.expiresAt().stream()).max(Instant::compareTo);
    if (last.isEmpty()) {
      return had;
    } else if (had.stream().allMatch(key -> key.isExpired(now))) {
      return had.stream().filter(key -> key.expiresAt().equals(last)).toList();
    } else if (!last.get().isAfter(now)) {
      throw UserError.usage(
          "each key of %s has expired or never expires".formatted(arguments.positional(0)),
          "name the one to change with --key; `skep user ls` shows their fingerprints");
    }
    return had.stream().filter(key -> key.expiresAt().isPresent() && !key.isExpired(now)).toList();
  }

  private Optional<Instant> expiry(String text) {
    if (text.equals("never")) {
      return Optional.empty();
    }
    Instant time;
    try {
      time = TimeFlag.parse(text, now, zone);
    } catch (IllegalArgumentException _) {
      throw new IllegalArgumentException("write it as 90d, 12h, 2027-06-30 or never");
    }
    // TimeFlag counts a duration backwards.
    var end = text.matches("[\\d.]+[a-z].*") ? now.plus(Duration.between(time, now)) : time;
    if (!end.isAfter(now)) {
      throw new IllegalArgumentException("it is not in the future; `skep user rm` revokes a key");
    }
    return Optional.of(end);
  }
}
