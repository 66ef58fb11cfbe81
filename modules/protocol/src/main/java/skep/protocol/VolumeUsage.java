package skep.protocol;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Optional;
import skep.model.Fields;

/// Size and last change of a volume on one node. Either is absent if the node cannot read the files
/// or is still measuring them.
@Json
public record VolumeUsage(
    @Json.Property("Name") String name,
    @Json.Property("Driver") String driver,
    @Json.Property("SizeBytes") Optional<Long> sizeBytes,
    @Json.Property("ChangedAt") Optional<Instant> changedAt) {
  public VolumeUsage {
    name = Fields.need(name, "Name");
    driver = Fields.text(driver);
    sizeBytes = Fields.option(sizeBytes);
    changedAt = Fields.option(changedAt);
  }

  public static VolumeUsage unknown(String name, String driver) {
    return new VolumeUsage(name, driver, Optional.empty(), Optional.empty());
  }
}
