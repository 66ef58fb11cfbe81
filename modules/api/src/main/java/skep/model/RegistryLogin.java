package skep.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Base64;
import java.util.Locale;
import java.util.stream.Stream;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.text.JsonText;
import skep.text.Value;

/// The swarm's login for a registry.
///
/// @param id the registry, as {@link #registry} writes it
/// @param password a secret, which the API never returns
@Json
public record RegistryLogin(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Username") String username,
    @Json.Property("Password") String password)
    implements ClusterObject {
  public static final ObjectKind<RegistryLogin> KIND =
      new ObjectKind<>("RegistryLogin", "REGISTRY_LOGIN", RegistryLogin.class, Access.NONE);

  private static final String DOCKER_HUB = "docker.io";

  public RegistryLogin {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    username = Fields.text(username);
    password = Fields.text(password);
  }

  /// `host` or `host:port` of an address as `docker login` takes it; `docker.io` for Docker Hub.
  public static String registry(String address) {
    var host =
        address.toLowerCase(Locale.ROOT).replaceFirst("^https?://", "").replaceFirst("/.*", "");
    return host.matches("(index|registry-1)\\.docker\\.io") ? DOCKER_HUB : host;
  }

  /// Whether an `X-Registry-Auth` document has a login. Clients without one send an empty object.
  public static boolean isLogin(String registryAuth) {
    try {
      var json = Base64.getUrlDecoder().decode(registryAuth.replace('+', '-').replace('/', '_'));
      var fields = JsonText.read(new String(json, UTF_8));
      return Stream.of("password", "auth", "identitytoken", "registrytoken")
          .anyMatch(name -> fields.get(name).isTrue());
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  /// Docker's `X-Registry-Auth` document in base64; a secret.
  public String registryAuth() {
    var document =
        Value.noFields()
            .with("username", username)
            .with("password", password)
            .with("serveraddress", id.equals(DOCKER_HUB) ? "https://index.docker.io/v1/" : id);
    return Base64.getUrlEncoder().encodeToString(JsonText.write(document).getBytes(UTF_8));
  }

  @Override
  public ObjectKind<RegistryLogin> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public RegistryLogin redacted() {
    return new RegistryLogin(id, version, updatedAt, username, "");
  }

  @Override
  public RegistryLogin withVersion(Version version) {
    return new RegistryLogin(id, version, updatedAt, username, password);
  }

  @Override
  public String toString() {
    return "RegistryLogin[" + id + "]";
  }
}
