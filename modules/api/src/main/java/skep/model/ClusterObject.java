package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/// An object in the store. Identified by kind and id; always written as a whole.
///
/// A new kind is one record with a constant `KIND`, listed in `KnownKinds`. Log, snapshot, indexes,
/// events, dry runs and the API follow from it.
public interface ClusterObject {
  /// Label with the name of the stack that an object belongs to.
  String STACK_LABEL = "com.docker.stack.namespace";

  /// Label of a stack's service with its image as the file names it.
  String STACK_IMAGE_LABEL = "com.docker.stack.image";

  String id();

  Version version();

  Instant updatedAt();

  ObjectKind<?> kind();

  /// Name for people.
  String name();

  /// Names by which a user can refer to the object.
  default List<String> names() {
    return List.of(name());
  }

  /// Labels by which lists are filtered.
  default SortedMap<String, String> labels() {
    return Fields.map(null);
  }

  /// Name of the stack that the object belongs to; empty: none.
  default String stack() {
    return labels().getOrDefault(STACK_LABEL, "");
  }

  /// Ids of objects that cannot be removed while this one needs them.
  default List<String> uses() {
    return List.of();
  }

  /// Why the object is in its state, for people; empty if there is nothing to say.
  default String reason() {
    return "";
  }

  /// The same object without its secrets, as the API and events show it.
  default ClusterObject redacted() {
    return this;
  }

  /// The newest feature that this object uses. A manager that does not know the feature would
  /// silently drop that part of the object, so the leader writes it only when all managers know it.
  default Feature feature() {
    return Feature.NONE;
  }

  /// The same object with the revision that stored it.
  ClusterObject withVersion(Version version);

  /// Description of one kind of stored objects.
  ///
  /// @param name of the kind in logs and snapshots: `RootKey`
  /// @param constant name of the kind where an object is removed: `ROOT_KEY`
  /// @param type the record
  /// @param access of users, under [#path]
  /// @param filters of its list, besides id, name and label
  record ObjectKind<T extends ClusterObject>(
      String name,
      String constant,
      Class<T> type,
      Access access,
      SortedMap<String, Filter<T>> filters) {

    public ObjectKind(String name, String constant, Class<T> type, Access access) {
      this(name, constant, type, access, new TreeMap<>());
    }

    /// @param values the possible values; empty: any
    public ObjectKind<T> filteredBy(String filter, Function<T, String> value, String... values) {
      var more = new TreeMap<>(filters);
      more.put(filter, new Filter<>(value, List.of(values)));
      return new ObjectKind<>(
          name, constant, type, access, Collections.unmodifiableSortedMap(more));
    }

    /// All kinds, in the order in which a snapshot holds them.
    public static List<ObjectKind<?>> all() {
      return KnownKinds.all;
    }

    /// Whether users can read objects of this kind.
    public boolean isReadable() {
      return access == Access.READ || access == Access.FULL;
    }

    /// The kind with this name or constant.
    public static Optional<ObjectKind<?>> named(String name) {
      for (var kind : all()) {
        if (kind.name.equals(name) || kind.constant.equals(name)) {
          return Optional.of(kind);
        }
      }
      return Optional.empty();
    }

    /// Name of the kind in events and messages: `root_key`.
    public String word() {
      return constant.toLowerCase(Locale.ROOT);
    }

    /// Path of the kind's list in the API: `/services`.
    public String path() {
      return "/" + word() + "s";
    }

    @Override
    public String toString() {
      return constant;
    }
  }

  /// Access of users to the objects of a kind, by the generic part of the API.
  enum Access {
    /// Not even events and dry runs show the objects.
    HIDDEN,
    NONE,
    READ,
    /// Users also create and remove objects; names are unique.
    FULL
  }

  /// A value by which lists can be filtered.
  ///
  /// @param values the possible values; empty: any
  record Filter<T>(Function<T, String> value, List<String> values) {}

  /// Store revision that last wrote an object; 0 before it is stored.
  ///
  /// @param index compared for optimistic locking (Docker's `version` query parameter)
  @Json
  record Version(@Json.Property("Index") long index) {

    public Version {}

    public static final Version NONE = new Version(0);
  }
}

/// The registered kinds. Not in `ObjectKind`, because the kinds' records need that class while they
/// are loaded.
final class KnownKinds {
  /// This field is not final, because `MadeUpKindTest` adds a kind by reflection.
  static volatile List<ClusterObject.ObjectKind<?>> all =
      List.of(
          Cluster.KIND,
          RootKey.KIND,
          Node.KIND,
          HostList.KIND,
          KeptWrites.KIND,
          Network.KIND,
          StoredFile.Secret.KIND,
          StoredFile.Config.KIND,
          StoredFile.FileVersion.KIND,
          Certificate.KIND,
          AcmeAccount.KIND,
          AcmeBinding.KIND,
          WebAuthority.KIND,
          Middleware.KIND,
          Maintenance.KIND,
          Webhook.KIND,
          Volume.KIND,
          NodeVolumes.KIND,
          SlotNodes.KIND,
          SlotHostnames.KIND,
          VolumeMove.KIND,
          Standby.KIND,
          RetiredCopy.KIND,
          VolumeBackup.KIND,
          PushedImage.KIND,
          RegistryLogin.KIND,
          RefusedLogins.KIND,
          User.KIND,
          ProjectVariables.KIND,
          ProjectSource.KIND,
          ServiceRevision.KIND,
          StackOrigin.KIND,
          KeptImages.KIND,
          RemovedService.KIND,
          Canary.KIND,
          Trial.KIND,
          Deployment.KIND,
          HistoryEntry.KIND,
          Service.KIND,
          Task.KIND);

  private KnownKinds() {}
}
