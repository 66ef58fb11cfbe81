package skep.client;

import io.avaje.jsonb.Json;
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
      var reason = text.toLowerCase(Locale.ROOT);
      return status != 200
          && (status == 401
              || Stream.of("unauthorized", "denied:", "403 forbidden").anyMatch(reason::contains));
    }
  }
}
