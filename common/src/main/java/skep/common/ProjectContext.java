package skep.common;

import java.util.List;
import java.util.Map;
import skep.client.ApiPath;
import skep.model.ModelJson;
import skep.text.JsonText;
import skep.text.Value;

/// What work on a project needs from its caller: the daemon, time, the environment and the user.
public interface ProjectContext {
  Api api();

  Pacer pacer();

  /// The variables of the caller's process.
  Map<String, String> environment();

  UserInterface ui();

  /// Prints a line for people.
  default void line(String text) {
    ui().line(text);
  }

  /// Says something on stderr at once.
  default void warn(String text) {
    ui().warn(text);
  }

  /// A document of the API with all of its fields, to be shown or edited.
  ///
  /// @param path its segments
  default Value get(String... path) {
    return get(ApiPath.of(path));
  }

  default Value get(ApiPath path) {
    return JsonText.read(api().get(path));
  }

  /// The same as a record, for decisions in code.
  default <T> T get(Class<T> type, ApiPath path) {
    return ModelJson.read(type, api().get(path));
  }

  default <T> List<T> list(Class<T> type, ApiPath path) {
    return ModelJson.readList(type, api().get(path));
  }

  /// @return the response; nothing when it is empty
  default Value post(ApiPath path, Value body) {
    var response = api().post(path, JsonText.write(body));
    return response.isBlank() ? Value.nothing() : JsonText.read(response);
  }
}
