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
import skep.client.UnreachableException;
import skep.common.Api;
import skep.common.ApiRead;
import skep.common.StacksApi;
import skep.model.ProjectVariables;
import skep.protocol.RevisionInfo;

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
    var timed = client.withTimeout(TIMEOUT);
    return names(variables -> variables.from(timed), releases -> releases.from(timed));
  }

  public SequencedMap<String, String> readFrom(Api daemon) {
    return names(daemon::get, daemon::get);
  }

  private SequencedMap<String, String> names(
      Function<ApiRead<ProjectVariables>, ProjectVariables> variables,
      Function<ApiRead<List<RevisionInfo>>, List<RevisionInfo>> releases) {
    var names = new LinkedHashMap<String, String>();
    try {
      if (kind == StoredKind.VARIABLES) {
        var stored = variables.apply(StacksApi.variables(stack));
        stored.values().keySet().forEach(name -> names.put(name, ""));
      } else {
        for (var release : releases.apply(StacksApi.revisions(stack)).reversed()) {
          names.put(Long.toString(release.number()), describe(release, names.isEmpty()));
        }
      }
    } catch (ApiException | UnreachableException _) {
      // Tab has no place for an error; the command itself reports it.
    }
    return names;
  }

  /// `current, succeeded in 12s, 1a2b3c4 Add the basket`
  private static String describe(RevisionInfo release, boolean isCurrent) {
    var commit = release.source().shortCommit() + " " + release.source().subject().orElse("");
    return Stream.of(
            isCurrent ? "current" : "", release.outcome(), release.rollbackText(), commit.strip())
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining(", "));
  }
}
