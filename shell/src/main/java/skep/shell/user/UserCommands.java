package skep.shell.user;

import static java.nio.charset.StandardCharsets.UTF_16;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.base.ProcessDirectory;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.UnreachableException;
import skep.client.UserRequests.LoginCheck;
import skep.common.Exit;
import skep.common.NewerManagers;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.core.access.PublicKeys;
import skep.model.ModelJson;
import skep.model.User;
import skep.model.UserKey;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.names.ForEachName;
import skep.shell.output.OutputFlags;
import skep.text.TextFile;

/// `skep user ...`: users, their keys and their grants.
public record UserCommands(CommandContext context, Arguments arguments) {
  private static final String KEY = "--key";
  private static final int FILE_BYTES_MAX = 100_000;

  /// The beginning of a fingerprint that the history shows.
  private static final int SHORT_KEY = 15;

  public static List<Command> all() {
    return List.of(
        Command.of("user add", "Add a user or a key, or change a user's role and grants")
            .takes(Positionals.one("USER"))
            .flags(
                Option.value(
                    UserEdit.EXPIRES, "string", "When the key ends: 90d, a date, or never"),
                Option.many("--host", "Host name that routes may have, or pr-*.example.com"),
                Option.many("--image", "Repository that services may run, or a prefix ending in /"),
                Option.many(KEY, "File with SSH public keys, the key itself, or - for stdin"),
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

  private static ApiPath path() {
    return ApiPath.of("skep", "users");
  }

  private List<User> users() {
    return NewerManagers.require("users", () -> context.list(User.class, path()));
  }

  private Optional<User> find(String name) {
    return users().stream().filter(user -> user.name().equals(name)).findFirst();
  }

  private Exit add() {
    var keys = arguments.texts(KEY).stream().flatMap(given -> read(given).stream()).toList();
    var pacer = context.pacer();
    var known = find(arguments.positional(0));
    var user = new UserEdit(arguments, keys, pacer.now(), pacer.zone()).applyTo(known);
    var _ = context.api().post(path(), ModelJson.write(user));
    context.line(
        "%s %s: %s".formatted(known.isEmpty() ? "added" : "updated", user.name(), rights(user)));
    known
        .map(UserCommands::rights)
        .filter(before -> !before.equals(rights(user)))
        .ifPresent(before -> context.line("  before: " + before));
    user.keys()
        .forEach(
            key -> context.line("  key %s, expires: %s".formatted(key.fingerprint(), expiry(key))));
    reportLogins();
    return Exit.OK;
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
      checks = context.list(LoginCheck.class, ApiPath.of("skep", "logins"));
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
        context.warn("warning: %s: options such as from= are not kept".formatted(source));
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
          given.startsWith("SHA256:")
              ? List.of(given)
              : read(given).stream().map(UserKey::fingerprint).toList());
    }
    return ForEachName.run(
        context.console(),
        arguments.positionals(),
        name -> {
          if (fingerprints.isEmpty()) {
            var one = ApiPath.of("skep", "users", name);
            var _ = NewerManagers.require("users", () -> context.api().delete(one));
          } else {
            removeKeys(name, fingerprints);
          }
          context.line(name);
        });
  }

  /// @param fingerprints whole, or as `user ls` shortens them
  private void removeKeys(String name, List<String> fingerprints) {
    var user =
        find(name)
            .orElseThrow(
                () -> new UserError(Exit.NOT_FOUND, "no such user: " + name, "see `skep user ls`"));
    var keys = new ArrayList<>(user.keys());
    for (var given : fingerprints.stream().distinct().toList()) {
      if (given.length() < SHORT_KEY
          || !keys.removeIf(key -> key.fingerprint().startsWith(given))) {
        throw new UserError(
            Exit.NOT_FOUND, "%s has no key %s".formatted(name, given), "see `skep user ls`");
      }
    }
    var changed =
        new User(name, user.version(), user.updatedAt(), user.role(), keys, user.grants());
    var _ = context.api().post(path(), ModelJson.write(changed));
  }
}
