package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.StoredFile.FileSpec;

/// The secrets, configs and variables of a project that exist only in the swarm, as its repository
/// has them.
///
/// @param keptAs the label {@link ComposeLabels#KEPT_AS} of each volume that has it
@Json
public record ProjectSecrets(
    @Json.Property("Project") String project,
    @Json.Property("Secrets") List<FileSpec> secrets,
    @Json.Property("Configs") List<FileSpec> configs,
    @Json.Property("Variables") SortedMap<String, String> variables,
    @Json.Property("KeptAs") SortedMap<String, String> keptAs) {

  @Json.Creator
  public ProjectSecrets {
    project = Fields.need(project, "Project");
    secrets = Fields.list(secrets);
    configs = Fields.list(configs);
    variables = Fields.map(variables);
    keptAs = Fields.map(keptAs);
  }

  public ProjectSecrets(
      String project,
      List<FileSpec> secrets,
      List<FileSpec> configs,
      SortedMap<String, String> variables) {
    this(project, secrets, configs, variables, new TreeMap<>());
  }

  public boolean isEmpty() {
    return secrets.isEmpty() && configs.isEmpty() && variables.isEmpty() && keptAs.isEmpty();
  }

  @Override
  public String toString() {
    return "ProjectSecrets[" + project + "]";
  }
}
