package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;
import skep.protocol.model.SeriesKind;

/// The recorded numbers of one subject, which may be gone by now.
///
/// @param name of a route its host and path; empty for the swarm
/// @param stack of a stack, service or route; empty: none
/// @param service of a route; empty otherwise
/// @param total the whole range as one point
/// @param points oldest first; a step without numbers has no point
@Json
public record StatsSeries(
    @Json.Property("Kind") SeriesKind kind,
    @Json.Property("Name") String name,
    @Json.Property("Stack") String stack,
    @Json.Property("Service") String service,
    @Json.Property("Total") StatsPoint total,
    @Json.Property("Points") List<StatsPoint> points) {

  public StatsSeries {
    kind = Fields.need(kind, "Kind");
    name = Fields.text(name);
    stack = Fields.text(stack);
    service = Fields.text(service);
    total = Fields.need(total, "Total");
    points = Fields.list(points);
  }
}
