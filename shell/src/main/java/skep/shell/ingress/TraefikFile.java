package skep.shell.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.dataformat.toml.TomlMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.YamlFile;
import skep.text.JsonText;
import skep.text.Value;

/// What one configuration file of Traefik, YAML or TOML, says about HTTP middlewares.
///
/// @param middlewares by name, each with its options as Traefik's labels name them
/// @param warnings what else the file has that skep does not take over
record TraefikFile(
    SortedMap<String, SortedMap<String, String>> middlewares, List<String> warnings) {
  /// Traefik runs its files through Go's templates. This is the one action that is common.
  private static final Pattern ENV = Pattern.compile("\\{\\{-?\\s*env\\s+[\"`](\\w+)[\"`]\\s*-?}}");

  private static final Pattern UNSET = Pattern.compile("skep-unset-(\\w+)");
  private static final String USERS_FILE = "basicauth.usersfile";

  /// @param name of the file; `.toml` at its end chooses the format
  /// @param usersFiles gives the content of the file that `usersFile:` names, if it can be found
  /// @throws IllegalArgumentException with the file's name and the reason
  static TraefikFile read(
      String name,
      String text,
      Map<String, String> environment,
      Function<String, Optional<String>> usersFiles) {
    var root = parse(name, expanded(name, text, environment));
    var file = new TraefikFile(new TreeMap<>(), new ArrayList<>());
    at(root, "http", "middlewares")
        .fields()
        .forEach((key, value) -> file.add(name, key.toLowerCase(Locale.ROOT), value, usersFiles));
    file.warnOfTheRest(name, root);
    return file;
  }

  private static String expanded(String name, String text, Map<String, String> environment) {
    // Only a middleware that uses an unset variable is refused; routers often have them.
    var expanded =
        ENV.matcher(text.replace("\uFEFF", ""))
            .replaceAll(action ->
                Matcher.quoteReplacement(
                    environment.getOrDefault(action.group(1), "skep-unset-" + action.group(1))));
    var lines = expanded.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).contains("{{") && !lines.get(i).stripLeading().startsWith("#")) {
        throw new IllegalArgumentException(
            "%s:%d: of Go's templates only {{ env \"NAME\" }} is supported; write the value itself"
                .formatted(name, i + 1));
      }
    }
    return expanded;
  }

  private static Value parse(String name, String text) {
    if (text.lines().allMatch(line -> line.matches("\\s*(#.*|---\\s*)?"))) {
      return Value.noFields();
    }
    try {
      return name.toLowerCase(Locale.ROOT).endsWith(".toml")
          ? JsonText.read(new TomlMapper().readTree(text).toString())
          : YamlFile.read(name, text.getBytes(UTF_8));
    } catch (JsonProcessingException e) {
      var line = e.getLocation() == null ? "" : ":" + e.getLocation().getLineNr();
      throw new IllegalArgumentException(
          "%s%s: not TOML: %s".formatted(name, line, reason(e, text)), e);
    } catch (ComposeException e) {
      throw new IllegalArgumentException(e.faults().getFirst().toString(), e);
    }
  }

  /// A space that was copied from a web page looks like any other.
  private static String reason(JsonProcessingException e, String text) {
    long line = e.getLocation() == null ? 0 : e.getLocation().getLineNr();
    var found = line < 1 ? "" : text.lines().skip(line - 1).findFirst().orElse("");
    return found.chars().anyMatch(c -> c == 0xA0 || c == 0x2007 || c == 0x202F)
        ? e.getOriginalMessage() + "; the line has a no-break space: replace it with a plain one"
        : e.getOriginalMessage();
  }

  private void add(
      String file, String name, Value definition, Function<String, Optional<String>> usersFiles) {
    var options = new TreeMap<String, String>();
    definition.fields().forEach((type, value) -> flatten(type, value, options));
    if (options.isEmpty()) {
      throw new IllegalArgumentException("%s: middleware %s has no type".formatted(file, name));
    }
    for (var value : options.values()) {
      var unset = UNSET.matcher(value);
      if (unset.find()) {
        throw new IllegalArgumentException(
            "%s: middleware %s needs the environment variable %s; set it as it is set for Traefik"
                .formatted(file, name, unset.group(1)));
      }
    }
    var usersFile = options.getOrDefault(USERS_FILE, "");
    if (!usersFile.isEmpty()) {
      usersFiles
          .apply(usersFile)
          .ifPresentOrElse(
              users -> inlineUsers(users, options),
              () ->
                  warnings.add(
                      "%s: %s was not found: put a copy beside this file and import again"
                          .formatted(file, usersFile)));
    }
    if (middlewares.put(name, options) != null) {
      throw new IllegalArgumentException("%s: middleware %s is there twice".formatted(file, name));
    }
  }

  private static void inlineUsers(String content, SortedMap<String, String> options) {
    var users =
        content
            .lines()
            .map(String::strip)
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .collect(joining(","));
    options.remove(USERS_FILE);
    options.merge("basicauth.users", users, (given, more) -> given + "," + more);
  }

  private static void flatten(String key, Value value, SortedMap<String, String> options) {
    var name = key.toLowerCase(Locale.ROOT);
    if (name.matches("plugin\\.[^.]+") || (value instanceof Value.Fields && !value.isTrue())) {
      // No plugin runs here, so its settings, which often hold keys, are not stored.
      if (name.startsWith("plugin.") || !name.contains(".")) {
        options.put(name, "true");
      }
    } else if (value instanceof Value.Fields(var fields)) {
      fields.forEach((part, inner) -> flatten(name + "." + part, inner, options));
    } else {
      var text = value instanceof Value.Items ? String.join(",", value.texts()) : value.text();
      // Go sends the line breaks of a header's value as spaces.
      options.put(name, text.strip().replaceAll("\\R", " "));
    }
  }

  private void warnOfTheRest(String file, Value root) {
    for (var protocol : List.of("http", "tcp", "udp")) {
      var routers = at(root, protocol, "routers").fields().keySet();
      if (!routers.isEmpty()) {
        warnings.add(
            "%s: routers are not imported (%s): only labels of services make routes"
                .formatted(file, String.join(", ", routers)));
      }
    }
    if (at(root, "tls", "options", "default", "clientAuth").isTrue()) {
      warnings.add(
          file
              + ": Traefik asks every client for a certificate, and skep will not: protect the routes another way");
    }
    at(root, "entryPoints").fields().forEach((name, entry) -> warnOfEntryPoint(file, name, entry));
  }

  private void warnOfEntryPoint(String file, String name, Value entry) {
    var place = "%s: entry point %s".formatted(file, name);
    var used = at(entry, "http", "middlewares");
    if (used.isTrue()) {
      warnings.add(
          "%s has middlewares for all its routers, which skep does not apply: add %s to each router"
              .formatted(place, list(used)));
    }
    var trusted = at(entry, "forwardedHeaders", "trustedIPs");
    if (trusted.isTrue()) {
      warnings.add(
          "%s trusts proxies: skep swarm update --trusted-proxies %s"
              .formatted(place, list(trusted)));
    }
    var senders = at(entry, "proxyProtocol", "trustedIPs");
    if (senders.isTrue()) {
      warnings.add(
          "%s takes the PROXY protocol: skep swarm update --proxy-protocol-from %s"
              .formatted(place, list(senders)));
    }
  }

  private static String list(Value value) {
    return value instanceof Value.Items ? String.join(",", value.texts()) : value.text();
  }

  /// Traefik reads keys in any case.
  private static Value at(Value root, String... path) {
    var value = root;
    for (var key : path) {
      value =
          value.fields().entrySet().stream()
              .filter(field -> field.getKey().equalsIgnoreCase(key))
              .map(Map.Entry::getValue)
              .findFirst()
              .orElse(Value.nothing());
    }
    return value;
  }
}
