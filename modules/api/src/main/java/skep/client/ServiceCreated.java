package skep.client;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject.Version;
import skep.model.Fields;

/// Response to `POST /services/create`.
@Json
public record ServiceCreated(
    @Json.Property("ID") String id, @Json.Property("Warnings") List<String> warnings) {

  public ServiceCreated {
    id = Fields.text(id);
    warnings = Fields.list(warnings);
  }

  /// Response to `POST /secrets/create` and `POST /configs/create`.
  @Json
  public record FileCreated(@Json.Property("ID") String id) {}

  /// Response to `POST /services/{id}/update`.
  ///
  /// @param specVersion of the service with this update (skep's field)
  /// @param deployment the id of the deployment that judges the update, if there is one (skep's
  ///   field)
  @Json
  public record ServiceUpdated(
      @Json.Property("Warnings") List<String> warnings,
      @Json.Property("SkepSpecVersion") Optional<Version> specVersion,
      @Json.Property("SkepDeployment") Optional<String> deployment) {

    public ServiceUpdated {
      specVersion = Fields.option(specVersion);
      deployment = Fields.option(deployment);
      warnings = Fields.list(warnings);
    }
  }
}
