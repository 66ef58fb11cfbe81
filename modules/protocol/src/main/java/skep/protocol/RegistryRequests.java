package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import skep.model.Fields;

/// Requests about the swarm's registry logins.
public final class RegistryRequests {
  /// `GET` lists logins without passwords, `POST` stores one, `DELETE .../{id}` removes one.
  public static final String PATH = "/skep/registries";

  /// `GET ?image=`: a {@link RegistryResponse} with the image's descriptor, asked for with the
  /// stored login; 204 without one.
  public static final String DISTRIBUTION_PATH = "/skep/registry-distribution";

  /// `POST ?image=&node=`: gives a node the stored login for its next {@link MountSources#PULL}.
  public static final String PULL_PATH = "/skep/registry-pull";

  /// `POST`: checks the logins that services need now, and returns [CheckedLogins].
  public static final String CHECK_PATH = "/skep/registry-check";

  /// Where the leader sends a node a {@link RegistryCall}.
  public static final String LOCAL_PATH = "/local/registry";

  private RegistryRequests() {}

  /// What a node is to do with a login.
  public enum RegistryAction {
    CHECK,
    DESCRIBE,
    PULL
  }

  /// @param registryAuth a secret
  @Json
  public record RegistryCall(
      @Json.Property("Action") RegistryAction action,
      @Json.Property("Image") String image,
      @Json.Property("RegistryAuth") String registryAuth,
      @Json.Property("TimeoutMs") long timeoutMs) {
    @Override
    public String toString() {
      return "RegistryCall[" + action + " " + image + "]";
    }
  }

  /// The outcome of a check of logins. Refusals are in the swarm's list of problems.
  ///
  /// @param isChanged whether the check has changed that list
  /// @param unchecked the registries that said nothing about a login
  @Json
  public record CheckedLogins(
      @Json.Property("Changed") boolean isChanged,
      @Json.Property("Unchecked") List<String> unchecked) {
    public CheckedLogins {
      unchecked = Fields.list(unchecked);
    }
  }

  /// The response of an Engine that has asked a registry.
  ///
  /// @param text JSON with status 200, else the reason
  @Json
  public record RegistryResponse(
      @Json.Property("Status") int status, @Json.Property("Text") String text) {
    public RegistryResponse {
      text = Fields.text(text);
    }

    /// Whether the registry refused the login. Engines give some refusals other statuses.
    public boolean isRefusal() {
      return status != 200 && (status == 401 || status == 403 || isRefusal(text));
    }

    /// Whether an Engine's error says that a registry refused the login.
    public static boolean isRefusal(String error) {
      return Stream.of(
              "unauthorized",
              "authentication required",
              "no basic auth credentials",
              "denied:",
              "access denied",
              "registry: denied",
              "403 forbidden",
              "http 403")
          .anyMatch(error.toLowerCase(Locale.ROOT)::contains);
    }
  }
}
