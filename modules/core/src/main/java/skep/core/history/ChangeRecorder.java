package skep.core.history;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Access;
import skep.model.Deployment;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.Author;
import skep.model.HistoryEntry.EntryType;
import skep.model.HostList;
import skep.model.Maintenance;
import skep.model.Maintenance.MaintenanceSpec;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StoredFile;
import skep.model.Task;
import skep.model.User;
import skep.model.VolumeBackup;
import skep.model.VolumeMove;
import skep.spec.SpecDifference;
import skep.text.JsonText;
import skep.text.Value;

/// Records what a request changed, by comparing the objects that it wrote. It knows no request, so
/// a new one is recorded like any other.
///
/// @param before the state before the request
/// @param operation what was asked for, such as `move volume`; empty if "create", "update" or
///   "remove" says it
public record ChangeRecorder(ClusterState before, String operation, Author author, Instant now) {
  /// Entries for a request that changed only internal objects.
  private static final int INTERNAL_MAX = 3;

  /// @param actions those of the request, which are in `draft`
  public void record(Draft draft, List<StoreAction> actions) {
    var after = draft.state();
    var entries = entries(after, actions.stream().filter(each -> !isInternal(each)).toList());
    if (entries.isEmpty()) {
      var internal =
          actions.stream()
              .filter(each ->
                  isInternal(each)
                      && !List.of(ProjectSource.KIND, Deployment.KIND).contains(each.kind()))
              .limit(INTERNAL_MAX);
      entries = entries(after, internal.toList());
    }
    entries.forEach(
        entry -> HistorySeries.CHANGES.append(draft, entry.withAuthor(Optional.of(author))));
  }

  private static boolean isInternal(StoreAction action) {
    return (action.kind().access() == Access.HIDDEN && !action.kind().equals(VolumeMove.KIND))
        || action.kind().equals(Task.KIND);
  }

  private List<HistoryEntry> entries(ClusterState after, List<StoreAction> actions) {
    var entries = new ArrayList<HistoryEntry>();
    for (var action : actions) {
      if (action instanceof StoreAction.Put(PushedImage image)
          && (hasPassedOnItsName(image, actions)
              || actions.stream().anyMatch(it -> it.kind().equals(Service.KIND)))) {
        continue;
      }
      var old = existing(before, action);
      var current = existing(after, action);
      if (action instanceof StoreAction.Put(VolumeMove move)) {
        var what = operation.isEmpty() ? move.cause().wire() : operation;
        entries.addAll(MoveEntries.of(after, move, EntryType.CHANGE, what, now));
      } else if (old.isPresent() && current.isPresent()) {
        updated(after, old.get(), current.get()).ifPresent(entries::add);
      } else if (current.isPresent()) {
        entries.add(entry(current.get(), "create", summary(current.get())));
      } else {
        old.filter(gone -> !(gone instanceof VolumeMove))
            .ifPresent(gone -> entries.add(entry(gone, "remove", List.of())));
      }
    }
    return entries;
  }

  /// The entry of the image that has the name now says it all.
  private boolean hasPassedOnItsName(PushedImage image, List<StoreAction> actions) {
    return before.object(PushedImage.KIND, image.id()).stream()
        .flatMap(old -> old.allTags().stream())
        .filter(tag -> !image.allTags().contains(tag))
        .anyMatch(tag ->
            actions.stream()
                .anyMatch(each ->
                    each instanceof StoreAction.Put(PushedImage other)
                        && other.allTags().contains(tag)));
  }

  /// A removed network stays in the state until its tasks have stopped.
  private static Optional<ClusterObject> existing(ClusterState state, StoreAction action) {
    return state
        .object(action.kind(), action.id())
        .<ClusterObject>map(object -> object)
        .filter(object -> !(object instanceof Network network && network.isLeaving()));
  }

  private Optional<HistoryEntry> updated(
      ClusterState after, ClusterObject old, ClusterObject current) {
    if (current instanceof Task task) {
      return after
          .service(task.serviceId())
          .map(service -> entry(service, "update", List.of("task " + task.name())));
    }
    // The operation says it all; the fields of a run are not settings.
    if (old instanceof VolumeBackup was
        && current instanceof VolumeBackup backup
        && !was.run().equals(backup.run())) {
      return Optional.of(entry(current, "update", List.of()));
    }
    // An image has the name of its last push, and keeps the others as tags.
    if (old instanceof PushedImage was
        && current instanceof PushedImage image
        && !was.name().equals(image.name())) {
      return Optional.of(entry(image, "update", List.of("the same build as " + was.name())));
    }
    var details = SafeDifference.of(document(before, old), document(after, current));
    if (old instanceof Service was && current instanceof Service service) {
      boolean isForced =
          service.spec().taskTemplate().forceUpdate() > was.spec().taskTemplate().forceUpdate();
      if (details.isEmpty() && isForced) {
        return Optional.of(
            entry(service, service.spec().mode().isJob() ? "run" : "restart", details));
      }
      if (details.size() == 1 && details.getFirst().startsWith("Replicas: ")) {
        return Optional.of(entry(service, "scale", details));
      }
    }
    return details.isEmpty() ? Optional.empty() : Optional.of(entry(current, "update", details));
  }

  /// What differs, without any text that may be a password.
  public static List<String> difference(ClusterState state, ServiceSpec before, ServiceSpec after) {
    return SafeDifference.of(document(state, before), document(state, after));
  }

  private static Value document(ClusterState state, ServiceSpec spec) {
    return SpecDifference.comparable(
            spec, id -> state.object(Network.KIND, id).map(Network::name).orElse(id))
        .with("TaskTemplate.ForceUpdate", Value.nothing());
  }

  /// The part of an object that users set.
  private static Value document(ClusterState state, ClusterObject object) {
    return switch (object) {
      case Service service -> document(state, service.spec());
      case Node node -> JsonText.read(ModelJson.write(node.spec()));
      case User user -> document(user);
      case HostList list -> document(list);
      case Maintenance maintenance -> document(maintenance.spec());
      case StoredFile file -> JsonText.read(ModelJson.write(file.withRotation(Optional.empty())));
      // Clients send back the defaults that they have read.
      case Cluster cluster ->
          JsonText.read(ModelJson.write(cluster.withSpec(cluster.spec().withDefaults())));
      default -> JsonText.read(ModelJson.write(object));
    };
  }

  /// One field for each host, with how it is reached. The nodes have the entries for roles.
  private static Value document(HostList list) {
    var document = Value.noFields();
    for (var host : list.hosts()) {
      var access = List.of(ModelJson.write(host.ssh()), host.hostKey());
      document = document.with("Host " + host.name(), Value.ofTexts(access));
    }
    return document;
  }

  private static Value document(MaintenanceSpec spec) {
    var document = JsonText.read(ModelJson.write(spec));
    return spec.message().isEmpty() ? document.with("Message", Value.nothing()) : document;
  }

  private static Value document(User user) {
    var keys =
        user.keys().stream()
            .map(key -> key.fingerprint() + key.expiresAt().map(end -> " until " + end).orElse(""));
    return JsonText.read(ModelJson.write(user)).with("Keys", Value.ofTexts(keys.toList()));
  }

  private static List<String> summary(ClusterObject object) {
    if (object instanceof User user) {
      return SafeDifference.of(Value.noFields(), document(user));
    }
    if (object instanceof Maintenance maintenance) {
      return SafeDifference.of(Value.noFields(), document(maintenance.spec()));
    }
    if (object instanceof ProjectVariables variables) {
      return variables.values().keySet().stream().map(name -> "Values." + name + " added").toList();
    }
    return object instanceof Service service
        ? List.of(
            "Image: "
                + SafeDifference.shortImage(service.spec().taskTemplate().containerSpec().image()))
        : List.of();
  }

  private HistoryEntry entry(ClusterObject object, String action, List<String> details) {
    return HistoryEntry.of(
        now, EntryType.CHANGE, object, operation.isEmpty() ? action : operation, details);
  }
}
