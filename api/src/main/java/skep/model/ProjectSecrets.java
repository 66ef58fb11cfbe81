package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.StoredFile.FileSpec;

/// The secrets and configs of a project that exist only in the swarm, as its repository has them.
@Json
public record ProjectSecrets(
    @Json.Property("Project") String project,
    @Json.Property("Secrets") List<FileSpec> secrets,
    @Json.Property("Configs") List<FileSpec> configs) {

  public ProjectSecrets {
    project = Fields.need(project, "Project");
    secrets = Fields.list(secrets);
    configs = Fields.list(configs);
  }
}
