package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.base.ProcessResult.Ending;
import skep.common.Exit;
import skep.common.ReadingProgram;
import skep.common.TakenTerminal;
import skep.common.UserError;
import skep.model.Limits;
import skep.text.Failures;
import skep.text.ImageName;
import skep.text.JsonText;
import skep.text.Value;

/// The login for an image's registry, where `docker login` left it: in `~/.docker/config.json`, or
/// with a credential helper that this file names. A login in `DOCKER_AUTH_CONFIG` comes first.
public final class RegistryAuth {
  private static final String DOCKER_HUB = "https://index.docker.io/v1/";

  /// A helper may ask for a passphrase.
  private static final Duration HELPER_LIMIT = Duration.ofMinutes(2);

  private RegistryAuth() {}

  /// Docker's `X-Registry-Auth` document in base64; an empty one when there is no login.
  ///
  /// @throws UserError when the file cannot be read or the helper fails
  public static String of(String image, Map<String, String> environment) {
    var registry = registry(image);
    var given = fromVariable(environment, registry);
    if (given.isTrue()) {
      return encoded(given, registry);
    }
    var config = config(environment);
    var helper =
        config.get("credHelpers").fields().getOrDefault(registry, config.get("credsStore"));
    var login =
        helper.isTrue()
            ? fromHelper("docker-credential-" + helper.text(), registry, environment)
            : Value.noFields();
    return encoded(login.isTrue() ? login : fromFile(config, registry), registry);
  }

  /// As [#of], but no helper is asked.
  public static String inFile(String image, Map<String, String> environment) {
    var registry = registry(image);
    var given = fromVariable(environment, registry);
    return encoded(given.isTrue() ? given : fromFile(config(environment), registry), registry);
  }

  /// The key of the registry in the file: the first part of the name when it looks like a host.
  public static String registry(String image) {
    var host = ImageName.registry(image);
    return List.of("docker.io", "index.docker.io").contains(host) ? DOCKER_HUB : host;
  }

  /// Docker's `config.json`.
  public static Value config(Map<String, String> environment) {
    var directory =
        environment.getOrDefault(
            "DOCKER_CONFIG", environment.getOrDefault("HOME", "") + "/.docker");
    var file = Path.of(directory, "config.json");
    try {
      return Files.exists(file) ? JsonText.read(Files.readString(file)) : Value.noFields();
    } catch (IOException | IllegalArgumentException e) {
      throw new UserError(Exit.FAILED, "cannot read " + file + ": " + Failures.message(e), "");
    }
  }

  private static Value fromVariable(Map<String, String> environment, String registry) {
    var text = environment.getOrDefault("DOCKER_AUTH_CONFIG", "");
    try {
      return text.isBlank() ? Value.noFields() : fromFile(JsonText.read(text), registry);
    } catch (IllegalArgumentException _) {
      // The parser's message may quote a password.
      throw new UserError(Exit.FAILED, "DOCKER_AUTH_CONFIG is not JSON", "correct or unset it");
    }
  }

  private static Value fromFile(Value config, String registry) {
    var entries = config.get("auths").fields();
    var entry =
        Optional.ofNullable(entries.get(registry))
            .or(() ->
                entries.keySet().stream()
                    .filter(key -> host(key).equals(host(registry)))
                    .findFirst()
                    .map(entries::get))
            .orElse(Value.noFields());
    if (entry.get("identitytoken").isTrue()) {
      return login("<token>", entry.get("identitytoken").text());
    }
    if (entry.get("registrytoken").isTrue()) {
      return Value.noFields().with("registrytoken", entry.get("registrytoken").text());
    }
    if (!entry.get("auth").isTrue()) {
      return login(entry.get("username").text(), entry.get("password").text());
    }
    try {
      var login = new String(Base64.getDecoder().decode(entry.get("auth").text()), UTF_8);
      int colon = login.indexOf(':');
      return login(login.substring(0, Math.max(0, colon)), login.substring(colon + 1));
    } catch (IllegalArgumentException _) {
      throw new UserError(
          Exit.FAILED,
          "Docker's login for %s is not base64".formatted(registry),
          "run `docker login` again");
    }
  }

  /// Older clients and some tools write a registry's key as a URL.
  private static String host(String key) {
    return key.replaceFirst("^https?://", "")
        .replaceFirst("/.*", "")
        .replaceFirst("^docker\\.io$", "index.docker.io");
  }

  private static Value fromHelper(String helper, String registry, Map<String, String> environment) {
    var program =
        Stream.of(environment.getOrDefault("PATH", "").split(":"))
            .map(directory -> Path.of(directory, helper))
            .filter(path -> path.isAbsolute() && Files.isExecutable(path))
            .findFirst()
            .orElseThrow(() -> failed(helper, registry, "it is not on the PATH"));
    try {
      var response = JsonText.read(ask(program, registry, environment));
      return login(response.get("Username").text(), response.get("Secret").text());
    } catch (IOException e) {
      throw failed(helper, registry, Failures.message(e));
    } catch (IllegalArgumentException _) {
      // The parser's message may quote the password.
      throw failed(helper, registry, "its answer is not JSON");
    } catch (InterruptedException _) {
      throw UserError.interrupted(helper + " was interrupted", "");
    }
  }

  /// The response of a helper; an empty document when it has no login.
  private static String ask(Path program, String registry, Map<String, String> environment)
      throws IOException, InterruptedException {
    boolean isTaken = TakenTerminal.isTaken(environment);
    var result =
        ReadingProgram.of(List.of(program.toString(), "get"))
            .environment(isTaken ? environment : Map.of())
            .stderr(isTaken ? Redirect.PIPE : Redirect.INHERIT)
            .input(registry)
            .timeout(HELPER_LIMIT)
            .run();
    if (result.ending() == Ending.TIMED_OUT) {
      throw new IOException("it does not answer within %d s".formatted(HELPER_LIMIT.toSeconds()));
    }
    var response = result.requireExit().stdout();
    if (result.isOk()) {
      return response;
    }
    if (response.startsWith("credentials not found")) {
      return "{}";
    }
    var reason =
        (response + result.stderr())
            .lines()
            .findFirst()
            .orElse("it ends with code " + result.code());
    throw new IOException(Limits.shortened(reason));
  }

  private static UserError failed(String helper, String registry, String reason) {
    return new UserError(
        Exit.FAILED,
        "%s gives no login for %s: %s".formatted(helper, registry, reason),
        "try `docker login`, or see credsStore and credHelpers in Docker's config.json");
  }

  /// The user `<token>` stands for a token in place of a password.
  private static Value login(String user, String secret) {
    if (secret.isEmpty() && user.isEmpty()) {
      return Value.noFields();
    }
    return user.equals("<token>")
        ? Value.noFields().with("identitytoken", secret)
        : Value.noFields().with("username", user).with("password", secret);
  }

  private static String encoded(Value login, String registry) {
    var document = login.isTrue() ? login.with("serveraddress", registry) : login;
    return Base64.getUrlEncoder().encodeToString(JsonText.write(document).getBytes(UTF_8));
  }
}
