package skep.client;

import io.avaje.jsonb.Json;
import java.util.List;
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
  @Json
  public record ServiceUpdated(@Json.Property("Warnings") List<String> warnings) {

    public ServiceUpdated {
      warnings = Fields.list(warnings);
    }
  }
}
