package skep.shell.user;

import static java.nio.charset.StandardCharsets.UTF_16;
import static skep.core.requests.ExpiringKeys.SHORT_KEY;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.base.ProcessDirectory;
import skep.base.text.TextFile;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.ManagersApi;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.common.UsersApi;
import skep.core.access.PublicKeys;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserKey;
import skep.protocol.UserRequests.LoginCheck;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;

/// `skep user ...`: users, their keys and their grants.
public record UserCommands(CommandContext context, Arguments arguments) {
  private static final String KEY = "--key";
  private static final String FINGERPRINT = "SHA256:";
  private static final int FILE_BYTES_MAX = 100_000;

  public static List<Command> all() {
    return List.of(
        Command.of("user add", "Add a user or a key, or change a user's role and grants")
            .takes(Positionals.one("USER"))
            .flags(
                Option.value(
                    UserEdit.EXPIRES, "string", "When the key ends: 90d, a date, or never"),
                Option.many("--host", "Host name that routes may have, or pr-*.example.com"),
                Option.many("--image", "Repository that services may run, or a prefix ending in /"),
                Option.many(
                    KEY, "File with SSH public keys, - for stdin, a key, or its fingerprint"),
                Option.many("--network", "Network of others that services may join"),
                Option.many("--port", "Port or range that services may publish"),
                Option.value("--role", "string", "What the user may do (view, deploy, admin)"),
                Option.many("--stack", "Stack that the role is for, or a prefix such as shop-pr-*"))
            .examples(
                "skep user add ann --key ann.pub --role view --stack shop",
                "skep user add ci --key ci.pub --role deploy --stack shop --expires 90d",
                "skep user add ci --host shop.example.com --image postgres")
            .dryRun()
            .runs((context, arguments) -> new UserCommands(context, arguments).add()),
        Command.of("user ls", "List users, with a row for each key")
            .flags(OutputFlags.FORMAT, Option.flag("--quiet", "-q", "Only display names"))
            .examples("skep user ls")
            .reads()
            .runs((context, arguments) -> new UserCommands(context, arguments).list()),
        Command.of("user rm", "Remove users or one of their keys, and end their connections")
            .takes(Positionals.some("USER [USER...]"))
            .flags(Option.many(KEY, "Remove only this key: its fingerprint or its file"))
            .examples("skep user rm ann", "skep user rm ci --key old.pub")
            .dryRunEach()
            .runs((context, arguments) -> new UserCommands(context, arguments).remove()));
  }

  private List<User> users() {
    return context.get(UsersApi.list());
  }

  private Optional<User> find(String name) {
    return users().stream().filter(user -> user.name().equals(name)).findFirst();
  }

  private Exit add() {
    var name = arguments.positional(0);
    var keys = new ArrayList<UserKey>();
    for (var given : arguments.texts(KEY)) {
      keys.addAll(given.startsWith(FINGERPRINT) ? keysOf(existing(name), given) : read(given));
    }
    var pacer = context.pacer();
    var known = find(name);
    var user = new UserEdit(arguments, keys, pacer.now(), pacer.zone()).applyTo(known);
    var exposed = known.filter(_ -> user.role() != UserRole.ADMIN).flatMap(this::exposed);
    context.send(UsersApi.store(user));
    context.line(
        "%s %s: %s".formatted(known.isEmpty() ? "added" : "updated", user.name(), rights(user)));
    known
        .map(UserCommands::rights)
        .filter(before -> !before.equals(rights(user)))
        .ifPresent(before -> context.line("  before: " + before));
    for (var key : user.keys()) {
      var before =
          known
              .flatMap(it -> it.key(key.fingerprint()))
              .filter(old -> !old.expiresAt().equals(key.expiresAt()))
              .map(old -> ", before: " + expiry(old))
              .orElse("");
      context.line("  key %s, expires: %s%s".formatted(key.fingerprint(), expiry(key), before));
    }
    reportLogins();
    exposed.ifPresent(context::warn);
    return Exit.OK;
  }

  /// Returns a note that lists the credentials to replace when an administrator loses access, or
  /// empty for other users. Call this method before the change, because callers may remove their
  /// own access.
  private Optional<String> exposed(User user) {
    if (user.role() != UserRole.ADMIN) {
      return Optional.empty();
    }
    boolean isLocked = context.get(ManagersApi.swarm()).spec().encryption().autoLockManagers();
    return Optional.of(
        """
        note: an administrator's key could read all of these; replace them if they may have been copied:
          join tokens:     skep swarm join-token --rotate worker; skep swarm join-token --rotate manager
          the swarm's CA:  skep swarm ca --rotate
        %s\
          backups:         first `restic -r REPOSITORY key passwd` and new storage keys, and only then their secrets
          secrets:         skep secret update --roll SECRET FILE
          variables:       skep env set -p STACK NAME
          registry logins: skep registry login REGISTRY
          root's SSH keys, in /root/.ssh/authorized_keys on each host\
        """
            .formatted(isLocked ? "  the unlock key:  skep swarm unlock-key --rotate\n" : ""));
  }

  /// `role deploy, stack shop, port 8080`
  public static String rights(User user) {
    var grants = grants(user);
    return "role " + user.role().wire() + (grants.isEmpty() ? "" : ", " + grants);
  }

  private static String grants(User user) {
    var parts = new ArrayList<String>();
    user.grants().stacks().forEach(name -> parts.add("stack " + name));
    user.grants().hosts().forEach(name -> parts.add("host " + name));
    user.grants().images().forEach(name -> parts.add("image " + name));
    user.grants().ports().forEach(name -> parts.add("port " + name));
    user.grants().networks().forEach(name -> parts.add("network " + name));
    return String.join(", ", parts);
  }

  /// The response also means that the managers have written the keys.
  private void reportLogins() {
    List<LoginCheck> checks;
    try {
      checks = context.get(UsersApi.logins());
    } catch (ApiException | UnreachableException e) {
      context.warn("warning: logins were not checked: " + ApiException.reason(e));
      return;
    }
    for (var check : checks) {
      if (!check.isChecked()) {
        context.warn(
            "note: logins to %s were not checked: %s".formatted(check.node(), check.problem()));
      } else if (!check.problem().isEmpty()) {
        context.warn(
            "warning: users cannot log in to %s: %s; there: %s"
                .formatted(check.node(), check.problem(), check.fix()));
      }
    }
    var ready =
        checks.stream().filter(check -> check.problem().isEmpty()).map(LoginCheck::node).toList();
    if (!ready.isEmpty()) {
      context.line(
          "log in to ssh://%s@HOST, where HOST is %s"
              .formatted(User.ACCOUNT, String.join(" or ", ready)));
    }
  }

  private List<UserKey> read(String given) {
    boolean isText = given.contains("PRIVATE KEY") || given.matches("(?s).*\\sAAAA.*");
    var source = isText ? KEY : given.equals("-") ? "stdin" : given;
    try {
      var found =
          PublicKeys.read(
              isText
                  ? given
                  : given.equals("-") ? context.console().keyboard().pipedText() : file(given));
      if (found.hasOptions()) {
        throw UserError.usage(
            "cannot use %s: skep cannot enforce a key's options, such as from=".formatted(source),
            "to accept the key without these limits, remove the text before its type");
      }
      return found.keys();
    } catch (IOException e) {
      throw new UserError(
          Exit.FAILED,
          "cannot read %s: %s".formatted(source, FileTrouble.reason(e)),
          "`ssh-keygen -t ed25519` makes a key");
    } catch (IllegalArgumentException e) {
      throw UserError.usage("cannot use %s: %s".formatted(source, e.getMessage()), "");
    }
  }

  /// PowerShell's `>` writes UTF-16.
  private static String file(String name) throws IOException {
    try (var in = Files.newInputStream(ProcessDirectory.absolute(Path.of(name)))) {
      var bytes = in.readNBytes(FILE_BYTES_MAX);
      if (in.read() >= 0) {
        throw new IllegalArgumentException("it is too large for a public key");
      }
      return TextFile.isUtf16(bytes) ? new String(bytes, UTF_16) : TextFile.decode(bytes);
    }
  }

  private record KeyRow(User user, Optional<UserKey> key) {}

  private Exit list() {
    var users = users();
    if (arguments.isOn("--quiet")) {
      users.forEach(user -> context.line(user.name()));
      return Exit.OK;
    }
    var rows = new ArrayList<KeyRow>();
    for (var user : users) {
      user.keys().forEach(key -> rows.add(new KeyRow(user, Optional.of(key))));
      if (user.keys().isEmpty()) {
        rows.add(new KeyRow(user, Optional.empty()));
      }
    }
    OutputFlags.list(
        context,
        arguments,
        Listing.of(rows)
            .column("Name", row -> row.user().name())
            .column("Role", row -> row.user().role().wire())
            .column("Key", ofKey(key -> key.fingerprint().substring(0, SHORT_KEY)))
            .column("Comment", ofKey(UserKey::comment))
            .column("Expires", ofKey(this::expiry))
            .column("Grants", row -> grants(row.user()))
            .wide("Fingerprint", ofKey(UserKey::fingerprint))
            .wide("ExpiresAt", ofKey(key -> key.expiresAt().map(Object::toString).orElse(""))));
    return Exit.OK;
  }

  private static Function<KeyRow, String> ofKey(Function<UserKey, String> text) {
    return row -> row.key().map(text).orElse("");
  }

  private String expiry(UserKey key) {
    var format = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm").withZone(context.pacer().zone());
    return key.expiresAt().map(format::format).orElse("never")
        + (key.isExpired(context.pacer().now()) ? " (expired)" : "");
  }

  private Exit remove() {
    var fingerprints = new ArrayList<String>();
    for (var given : arguments.texts(KEY)) {
      fingerprints.addAll(
          given.startsWith(FINGERPRINT)
              ? List.of(given)
              : read(given).stream().map(UserKey::fingerprint).toList());
    }
    var notes = new LinkedHashSet<String>();
    var exit =
        ForEachName.run(
            context.console(),
            arguments.positionals(),
            name -> {
              var exposed = find(name).flatMap(this::exposed);
              if (fingerprints.isEmpty()) {
                context.send(UsersApi.remove(name));
              } else {
                removeKeys(name, fingerprints);
              }
              context.line(name);
              exposed.ifPresent(notes::add);
            });
    notes.forEach(context::warn);
    return exit;
  }

  private User existing(String name) {
    return find(name)
        .orElseThrow(
            () -> new UserError(Exit.NOT_FOUND, "no such user: " + name, "see `skep user ls`"));
  }

  /// @param fingerprint whole, or as `user ls` shortens it
  private static List<UserKey> keysOf(User user, String fingerprint) {
    var keys = user.keys().stream().filter(it -> it.fingerprint().startsWith(fingerprint)).toList();
    if (fingerprint.length() < SHORT_KEY || keys.isEmpty()) {
      throw new UserError(
          Exit.NOT_FOUND,
          "%s has no key %s".formatted(user.name(), fingerprint),
          "see `skep user ls`");
    }
    return keys;
  }

  private void removeKeys(String name, List<String> fingerprints) {
    var user = existing(name);
    var keys = new ArrayList<>(user.keys());
    fingerprints.forEach(given -> keys.removeAll(keysOf(user, given)));
    var changed =
        new User(name, user.version(), user.updatedAt(), user.role(), keys, user.grants());
    context.send(UsersApi.store(changed));
  }
}
