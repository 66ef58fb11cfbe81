package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import skep.model.ComposeLabels;
import skep.model.Fields;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.StoredFile.FileSpec;

/// The secrets, configs and variables of a project, as they are stored in its backup repository.
///
/// @param keptAs the label {@link ComposeLabels#KEPT_AS} of each volume that has it
/// @param authors see [ProjectVariables#authors]
/// @param sources the sources of the project's services, newest first, without their ids and times
@Json
public record ProjectSecrets(
    @Json.Property("Project") String project,
    @Json.Property("Secrets") List<FileSpec> secrets,
    @Json.Property("Configs") List<FileSpec> configs,
    @Json.Property("Variables") SortedMap<String, String> variables,
    @Json.Property("KeptAs") SortedMap<String, String> keptAs,
    @Json.Property("Authors") SortedMap<String, String> authors,
    @Json.Property("Sources") List<ProjectSource> sources) {

  public ProjectSecrets {
    project = Fields.need(project, "Project");
    secrets = Fields.list(secrets);
    configs = Fields.list(configs);
    variables = Fields.map(variables);
    keptAs = Fields.map(keptAs);
    authors = Fields.map(authors);
    sources = Fields.list(sources);
  }

  public boolean isEmpty() {
    return secrets.isEmpty()
        && configs.isEmpty()
        && variables.isEmpty()
        && keptAs.isEmpty()
        && sources.isEmpty();
  }

  @Override
  public String toString() {
    return "ProjectSecrets[" + project + "]";
  }
}
