package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import skep.model.StoredFile.FileSpec;

/// The secrets, configs and variables of a project that exist only in the swarm, as its repository
/// has them.
@Json
public record ProjectSecrets(
    @Json.Property("Project") String project,
    @Json.Property("Secrets") List<FileSpec> secrets,
    @Json.Property("Configs") List<FileSpec> configs,
    @Json.Property("Variables") SortedMap<String, String> variables) {

  public ProjectSecrets {
    project = Fields.need(project, "Project");
    secrets = Fields.list(secrets);
    configs = Fields.list(configs);
    variables = Fields.map(variables);
  }

  public boolean isEmpty() {
    return secrets.isEmpty() && configs.isEmpty() && variables.isEmpty();
  }

  @Override
  public String toString() {
    return "ProjectSecrets[" + project + "]";
  }
}
