package skep.cluster.stats;

import skep.protocol.model.SeriesKind;

/// The numbers of one subject in a frame.
///
/// @param stack empty: none
/// @param owner of a route its service, of a node its id; else empty
public record StatsRow(
    SeriesKind kind, String name, String stack, String owner, Measures measures) {

  public static StatsRow ofNode(String name, String id, Measures measures) {
    return new StatsRow(SeriesKind.NODE, name, "", id, measures);
  }

  public static StatsRow ofService(String name, String stack, Measures measures) {
    return new StatsRow(SeriesKind.SERVICE, name, stack, "", measures);
  }

  public static StatsRow ofRoute(String route, String stack, String service, Measures measures) {
    return new StatsRow(SeriesKind.ROUTE, route, stack, service, measures);
  }
}
