package skep.common;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import skep.client.ApiPath;
import skep.client.TransferRequest;
import skep.client.TransferStream;
import skep.model.ModelJson;
import skep.text.JsonText;
import skep.text.Value;

/// What a planner may do: read facts, make notes and ask. It can change nothing.
public interface PlanContext {
  /// The response to a GET.
  String read(ApiPath path);

  /// The response to a POST that changes nothing, see [Api#isQuestion].
  String query(ApiPath path, String json);

  /// Opens a transfer that changes nothing, see [Api#isQuestion].
  TransferStream query(TransferRequest request);

  /// See [Api#prefetch].
  void prefetch(ApiPath... paths);

  /// Where the daemon is, for people.
  String place();

  /// See [Api#title].
  String title();

  /// Whether the daemon is this machine's.
  boolean isLocal();

  Instant now();

  void pause(Duration length) throws InterruptedException;

  /// The variables of the caller's process.
  Map<String, String> environment();

  /// Prints a line for people.
  void line(String text);

  /// Says something on stderr.
  void warn(String text);

  /// Whether a person reads the output. Programs get the released wording.
  boolean isForPerson();

  boolean canAsk();

  /// A question for the user may come only if it [#canAsk].
  <T> T answer(Question<T> question);

  /// A document of the API with all of its fields, to be shown or edited.
  ///
  /// @param path its segments
  default Value get(String... path) {
    return get(ApiPath.of(path));
  }

  default Value get(ApiPath path) {
    return JsonText.read(read(path));
  }

  /// The same as a record, for decisions in code.
  default <T> T get(Class<T> type, ApiPath path) {
    return ModelJson.read(type, read(path));
  }

  default <T> List<T> list(Class<T> type, ApiPath path) {
    return ModelJson.readList(type, read(path));
  }
}
