package skep.cluster.engine.scripted;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import skep.cluster.engine.EngineRegistries;
import skep.protocol.RegistryRequests.RegistryResponse;
import skep.text.JsonText;

/// What an Engine reports of a registry with passwords. The registry is away until a test says
/// which passwords it accepts, and it has no tag that the leader asks for.
public final class ScriptedLogins implements EngineRegistries {
  private final List<String> asked = new CopyOnWriteArrayList<>();
  private volatile Set<String> passwords = Set.of();
  private volatile Optional<RegistryResponse> fault =
      Optional.of(new RegistryResponse(500, "connection refused"));

  private volatile RegistryResponse missing = new RegistryResponse(404, "manifest unknown");
  private volatile RegistryResponse refused =
      new RegistryResponse(401, "unauthorized: authentication required");

  public void accept(String... accepted) {
    passwords = Set.of(accepted);
    fault = Optional.empty();
  }

  /// Sets the responses to a good login that asks for a missing tag, and to a bad login.
  public void respond(RegistryResponse ifMissing, RegistryResponse ifRefused) {
    missing = ifMissing;
    refused = ifRefused;
  }

  public void fail(int status, String text) {
    fault = Optional.of(new RegistryResponse(status, text));
  }

  /// The image of each request for a manifest.
  public List<String> asked() {
    return List.copyOf(asked);
  }

  @Override
  public RegistryResponse checkLogin(String registryAuth, Duration timeout) {
    return response(registryAuth, new RegistryResponse(200, "{}"));
  }

  @Override
  public RegistryResponse describe(String image, String registryAuth, Duration timeout) {
    asked.add(image);
    return response(registryAuth, missing);
  }

  private RegistryResponse response(String registryAuth, RegistryResponse ifAccepted) {
    var login = JsonText.read(new String(Base64.getUrlDecoder().decode(registryAuth), UTF_8));
    return fault.orElse(passwords.contains(login.get("password").text()) ? ifAccepted : refused);
  }
}
