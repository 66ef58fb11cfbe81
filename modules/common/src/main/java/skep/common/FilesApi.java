package skep.common;

import java.util.List;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.text.JsonText;
import skep.text.Value;

/// The routes about secrets or configs. [SpecUpdate] changes one.
///
/// @param collection `secrets` or `configs`
public record FilesApi<T extends StoredFile>(String collection, Class<T> type) {
  public static final FilesApi<Secret> SECRETS = new FilesApi<>("secrets", Secret.class);
  public static final FilesApi<Config> CONFIGS = new FilesApi<>("configs", Config.class);

  public static FilesApi<?> of(String collection) {
    return collection.equals(SECRETS.collection) ? SECRETS : CONFIGS;
  }

  public ApiRead<List<T>> list() {
    return CallPath.of(collection).list(type);
  }

  public ApiRead<T> get(String name) {
    return CallPath.of(collection, name).one(type);
  }

  /// Creates the secret or config, and returns its id.
  public ApiWrite<String> create(Value spec) {
    return CallPath.of(collection, "create")
        .post(spec)
        .map(body -> JsonText.read(body).get("ID").text());
  }

  public ApiWrite<String> remove(String name) {
    return CallPath.of(collection, name).delete();
  }

  /// Lists the users of each secret and config.
  public static ApiRead<Value> users() {
    return CallPath.of("skep", "file-users").text().json();
  }
}
