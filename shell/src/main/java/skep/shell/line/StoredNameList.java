package skep.shell.line;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.RevisionInfo;
import skep.client.UnreachableException;
import skep.model.ModelJson;
import skep.model.ProjectVariables;
import skep.model.StatusTexts;
import skep.project.env.SwarmVariables;

/// A list of names that the swarm stores for one project. No watch reports these names, so Tab
/// requests them.
public record StoredNameList(String stack, StoredKind kind) {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /// What the names stand for.
  public enum StoredKind {
    VARIABLES,
    RELEASES
  }

  /// The names with their descriptions; none if the daemon refuses or does not respond.
  public SequencedMap<String, String> read(ApiClient client) {
    return read(path -> client.withTimeout(TIMEOUT).get(path.toString()).body());
  }

  /// @param get returns the body of the response to a GET request
  public SequencedMap<String, String> read(Function<ApiPath, String> get) {
    var names = new LinkedHashMap<String, String>();
    try {
      if (kind == StoredKind.VARIABLES) {
        var stored = ModelJson.read(ProjectVariables.class, get.apply(SwarmVariables.path(stack)));
        stored.values().keySet().forEach(name -> names.put(name, ""));
      } else {
        for (var release : releases(stack, get).reversed()) {
          names.put(Long.toString(release.number()), describe(release, names.isEmpty()));
        }
      }
    } catch (ApiException | UnreachableException _) {
      // Tab has no place for an error; the command itself reports it.
    }
    return names;
  }

  /// The releases of a project, oldest first.
  public static List<RevisionInfo> releases(String stack, Function<ApiPath, String> get) {
    var path = ApiPath.of("skep", "stacks", stack, "revisions");
    return ModelJson.readList(RevisionInfo.class, get.apply(path));
  }

  /// `current, succeeded in 12s, 1a2b3c4 Add the basket`
  private static String describe(RevisionInfo release, boolean isCurrent) {
    var commit = release.source().shortCommit() + " " + release.source().subject().orElse("");
    return Stream.of(
            isCurrent ? "current" : "",
            StatusTexts.forPerson(release.outcome()),
            release.rollbackText(),
            commit.strip())
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining(", "));
  }
}
