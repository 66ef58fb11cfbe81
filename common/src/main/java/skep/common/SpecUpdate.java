package skep.common;

import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.model.ModelJson;
import skep.text.JsonText;
import skep.text.Value;

/// Replaces the spec that an object had when it was read. After a [version
/// conflict][VersionConflicts] the same spec is sent again, unless somebody else has changed it.
///
/// @param segments of the object's path
/// @param read the document that the new spec is made from
public record SpecUpdate(List<String> segments, Value read) {
  private static final List<String> SET_BY_USERS =
      List.of("Spec", "PreviousSpec", "SpecVersion", "SkepVersionID");

  /// @param collection as in the API's paths: `services`
  public static SpecUpdate of(String collection, Value read) {
    return new SpecUpdate(List.of(collection, read.get("ID").text()), read);
  }

  public static SpecUpdate ofSwarm(Value read) {
    return new SpecUpdate(List.of("swarm"), read);
  }

  /// The spec that was read, as JSON: an edit of it keeps the fields that this version does not
  /// know.
  public Value spec() {
    return read.get("Spec");
  }

  /// The object that was read, as a record.
  public <T> T before(Class<T> type) {
    return ModelJson.read(type, JsonText.write(read));
  }

  /// @return the response
  public String send(ProjectContext context, Value spec, UnaryOperator<ApiPath> withQuery) {
    var update = Stream.concat(segments.stream(), Stream.of("update")).toArray(String[]::new);
    var current = read;
    for (int attempt = 1; ; attempt++) {
      var path = ApiPath.of(update).with("version", current.at("Version.Index").text());
      try {
        return context.api().post(withQuery.apply(path), JsonText.write(spec));
      } catch (ApiException e) {
        if (VersionConflicts.isFinal(e, attempt)) {
          throw e;
        }
        current = context.get(segments.toArray(String[]::new));
        if (!hasSameSpec(current)) {
          throw e;
        }
      }
    }
  }

  private boolean hasSameSpec(Value current) {
    return SET_BY_USERS.stream().allMatch(field -> read.get(field).equals(current.get(field)));
  }
}
