package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.Optional;
import skep.model.Fields;

/// A risk to data that has no home, such as a bind mount that a task has left behind: an item of
/// `GET /skep/data-warnings`.
///
/// @param fix what helps, if that is not the usual advice for such a warning
@Json
public record DataWarning(
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("Service") String service,
    @Json.Property("Text") String text,
    @Json.Property("Fix") Optional<String> fix) {

  public DataWarning {
    fix = Fields.option(fix);
  }
}
