package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.Fields;

/// Bodies of the requests that change the swarm's volumes.
public final class VolumeChanges {
  private VolumeChanges() {}

  /// Body of `POST /skep/volumes/create`.
  ///
  /// @param node its home; empty: where its first task runs
  @Json
  public record VolumeCreation(
      @Json.Property("Name") String name,
      @Json.Property("Driver") String driver,
      @Json.Property("DriverOpts") SortedMap<String, String> options,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("Node") String node) {
    public VolumeCreation {
      name = Fields.text(name);
      driver = Fields.text(driver);
      options = Fields.or(options, new TreeMap<>());
      labels = Fields.or(labels, new TreeMap<>());
      node = Fields.text(node);
    }
  }

  /// Body of `POST /skep/volumes/{name}/update`.
  @Json
  public record VolumeUpdate(
      @Json.Property("AddLabels") SortedMap<String, String> addLabels,
      @Json.Property("RemoveLabels") List<String> removeLabels) {
    public VolumeUpdate {
      addLabels = Fields.or(addLabels, new TreeMap<>());
      removeLabels = Fields.list(removeLabels);
    }
  }

  /// Body of `POST /skep/volumes/{name}/move` and `.../promote`.
  ///
  /// @param node the new home; empty: the leader chooses. A promotion ignores it
  /// @param from the node of the old home, if the volume has several; else empty
  /// @param avoid ids of nodes that the leader must not choose
  @Json
  public record MoveOrder(
      @Json.Property("Node") String node,
      @Json.Property("From") String from,
      @Json.Property("Avoid") List<String> avoid) {
    public MoveOrder {
      node = Fields.text(node);
      from = Fields.text(from);
      avoid = Fields.list(avoid);
    }
  }

  /// Body of `POST /skep/volume-moves/install`.
  ///
  /// @param copyId of a whole copy of `volumes` in the copy store of `node`
  @Json
  public record InstallOrder(
      @Json.Property("Volumes") List<String> volumes,
      @Json.Property("Node") String node,
      @Json.Property("CopyID") String copyId) {
    public InstallOrder {
      volumes = Fields.list(volumes);
      node = Fields.text(node);
      copyId = Fields.text(copyId);
    }
  }

  /// Body of status 202 for `DELETE /skep/volumes/{name}`: the request has to be repeated.
  @Json
  public record VolumeDeleting(@Json.Property("Deleting") boolean isDeleting) {}

  /// Body of `POST /skep/volumes/{name}/home`.
  ///
  /// @param service whose home changes, if the volume has several; else empty
  /// @param mayBeEmpty whether the node may create the volume if it has no copy
  @Json
  public record HomeChoice(
      @Json.Property("Node") String node,
      @Json.Property("Service") String service,
      @Json.Property("Empty") boolean mayBeEmpty) {
    public HomeChoice {
      node = Fields.text(node);
      service = Fields.text(service);
    }
  }
}
