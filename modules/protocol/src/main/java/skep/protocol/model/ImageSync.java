package skep.protocol.model;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.model.Fields;

/// What a node tells the leader of its images, and the response. Neither is stored.
public final class ImageSync {
  private ImageSync() {}

  /// @param pushed ids of the pushed images that the node has
  /// @param pulled all names of the images that skep pulled on it
  @Json
  public record ImageReport(
      @Json.Property("Pushed") List<String> pushed, @Json.Property("Pulled") List<String> pulled) {
    public ImageReport {
      pushed = Fields.list(pushed);
      pulled = Fields.list(pulled);
    }
  }

  /// @param fetch references of the pushed images of which the node is to get a copy
  /// @param remove ids of its pushed images that it need not keep
  /// @param unknown those of `remove` that the swarm does not know, or not yet
  /// @param unnamed its pulled names that nothing names
  /// @param retained its pulled names that only older revisions and ended tasks name, so that it
  ///   may remove them for space. Leaders below level 45 send none
  @Json
  public record ImageOrders(
      @Json.Property("Fetch") List<String> fetch,
      @Json.Property("Remove") List<String> remove,
      @Json.Property("Unknown") List<String> unknown,
      @Json.Property("Unnamed") List<String> unnamed,
      @Json.Property("Retained") List<String> retained) {
    public ImageOrders {
      fetch = Fields.list(fetch);
      remove = Fields.list(remove);
      unknown = Fields.list(unknown);
      unnamed = Fields.list(unnamed);
      retained = Fields.list(retained);
    }
  }
}
