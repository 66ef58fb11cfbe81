package skep.spec;

import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/// Aliases that only one service uses, from Compose's `links`. Docker's services have no field for
/// them, so they are container labels, which every client keeps: `skep.link.db=shop_postgres`.
public final class ServiceLinks {
  private static final String PREFIX = "skep.link.";

  private ServiceLinks() {}

  /// The name of the label whose value is the service that `alias` stands for.
  public static String label(String alias) {
    return PREFIX + alias;
  }

  /// Names of services by alias, both in lower case.
  public static SortedMap<String, String> of(SortedMap<String, String> containerLabels) {
    var links = new TreeMap<String, String>();
    containerLabels.forEach((label, service) -> {
      if (label.startsWith(PREFIX)) {
        links.put(
            label.substring(PREFIX.length()).toLowerCase(Locale.ROOT),
            service.toLowerCase(Locale.ROOT));
      }
    });
    return links;
  }
}
