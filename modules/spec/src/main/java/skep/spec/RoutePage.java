package skep.spec;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The pages that a project may bring for the proxy's own responses. A service's label names the
/// config that has the page.
public enum RoutePage {
  MAINTENANCE("maintenance"),
  BAD_GATEWAY("502"),
  UNAVAILABLE("503");

  public static final int BYTES_MAX = 64 << 10;

  private static final String LABEL_PREFIX = "skep.page.";

  private final String key;

  RoutePage(String key) {
    this.key = key;
  }

  /// Its name in Compose files and in the ingress table.
  public String key() {
    return key;
  }

  public String label() {
    return LABEL_PREFIX + key;
  }

  /// The names of the configs in the labels of a service.
  public static SortedMap<RoutePage, String> configsIn(Map<String, String> labels) {
    var names = new TreeMap<RoutePage, String>();
    for (var page : values()) {
      var name = labels.get(page.label());
      if (name != null) {
        names.put(page, name);
      }
    }
    return Collections.unmodifiableSortedMap(names);
  }
}
