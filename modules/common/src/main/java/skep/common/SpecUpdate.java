package skep.common;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.client.ApiException;
import skep.model.ModelJson;
import skep.text.GoDuration;
import skep.text.JsonText;
import skep.text.Value;

/// Replaces the spec that an object had when it was read. After a [version
/// conflict][VersionConflicts] the same spec is sent again, unless somebody else has changed it.
/// Immutable.
public final class SpecUpdate {
  private static final List<String> SET_BY_USERS =
      List.of("Spec", "PreviousSpec", "SpecVersion", "SkepVersionID");

  private final CallPath object;
  private final CallPath update;
  private final Value read;

  private SpecUpdate(CallPath object, CallPath update, Value read) {
    this.object = object;
    this.update = update;
    this.read = read;
  }

  /// @param read the document that the new spec is made from
  public static SpecUpdate ofService(Value read) {
    return of("services", read);
  }

  public static SpecUpdate ofFile(FilesApi<?> files, Value read) {
    return of(files.collection(), read);
  }

  public static SpecUpdate ofSwarm(Value read) {
    return new SpecUpdate(CallPath.of("swarm"), CallPath.of("swarm", "update"), read);
  }

  private static SpecUpdate of(String collection, Value read) {
    var id = read.get("ID").text();
    return new SpecUpdate(CallPath.of(collection, id), CallPath.of(collection, id, "update"), read);
  }

  /// The spec that was read, as JSON: an edit of it keeps the fields that this version does not
  /// know.
  public Value spec() {
    return read.get("Spec");
  }

  /// The object that was read, as a record.
  public <T> T before(Class<T> type) {
    return ModelJson.read(type, JsonText.write(read));
  }

  public SpecUpdate dryRun() {
    return to(update.flag("dryRun", true));
  }

  /// Makes the update of a service keep the registry login in its spec.
  public SpecUpdate keepingLogin() {
    return to(update.with("registryAuthFrom", "spec"));
  }

  /// Makes the update of a service roll back to its previous spec.
  public SpecUpdate rollingBack() {
    return to(update.with("rollback", "previous"));
  }

  /// Sets how long the URLs of a release that the update begins may take to respond.
  public SpecUpdate within(Optional<Duration> timeout) {
    return to(update.withIfPresent("urlTimeout", timeout.map(GoDuration::format)));
  }

  /// If `rolls`, makes the update of a secret or config replace the tasks that use it.
  public SpecUpdate rolling(boolean rolls) {
    return to(update.flag("roll", rolls));
  }

  /// Makes the update of the swarm rotate this key.
  public SpecUpdate rotating(SwarmKey key) {
    return to(update.with(key.parameter, true));
  }

  /// Makes the update of the swarm set its default address pool.
  public SpecUpdate withAddressPool(Optional<String> ranges, Optional<Long> subnetSize) {
    return to(
        update.withIfPresent("defaultAddrPool", ranges).withIfPresent("subnetSize", subnetSize));
  }

  /// A secret of the swarm that an update can replace.
  public enum SwarmKey {
    WORKER_TOKEN("rotateWorkerToken"),
    MANAGER_TOKEN("rotateManagerToken"),
    UNLOCK_KEY("rotateManagerUnlockKey");

    private final String parameter;

    SwarmKey(String parameter) {
      this.parameter = parameter;
    }
  }

  private SpecUpdate to(CallPath changed) {
    return new SpecUpdate(object, changed, read);
  }

  /// @return the response
  public String send(ProjectContext context, Value spec) {
    var current = read;
    for (int attempt = 1; ; attempt++) {
      try {
        return context.send(update.with("version", current.at("Version.Index").text()).post(spec));
      } catch (ApiException e) {
        if (VersionConflicts.isFinal(e, attempt)) {
          throw e;
        }
        current = context.get(object.text().json());
        if (!hasSameSpec(current)) {
          throw e;
        }
      }
    }
  }

  private boolean hasSameSpec(Value current) {
    return SET_BY_USERS.stream().allMatch(field -> read.get(field).equals(current.get(field)));
  }
}
