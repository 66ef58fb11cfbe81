package skep.shell.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.BackupsApi;
import skep.common.FilesApi;
import skep.common.ProjectContext;
import skep.common.SpecUpdate;
import skep.common.UserError;
import skep.model.ModelJson;
import skep.project.volume.BackupClient;
import skep.protocol.DryRun;
import skep.text.Failures;
import skep.text.Value;

/// The secrets of one `skep backup --setup`. They are on trial until a backup has worked with them,
/// and closing removes those that it has created, unless they are kept. A secret that exists is
/// never changed: it may be all that opens another repository. Any thread, for an interrupt closes
/// it.
final class SetupSecrets implements AutoCloseable {
  private final ProjectContext context;
  private final List<String> created = new ArrayList<>();
  private final List<String> volumes = new ArrayList<>();
  private boolean isClosed;

  SetupSecrets(ProjectContext context) {
    this.context = context;
  }

  /// @return the first of `name`, `name-2` and so on that is free, or has this value already
  synchronized String store(String name, String value) {
    requireOpen();
    var data = Base64.getEncoder().encodeToString(value.getBytes(UTF_8));
    var existing = context.get(FilesApi.SECRETS.list().json()).items();
    for (int number = 1; ; number++) {
      var candidate = number == 1 ? name : name + "-" + number;
      var taken =
          existing.stream().filter(it -> it.at("Spec.Name").text().equals(candidate)).findFirst();
      if (taken.isEmpty()) {
        var spec = Value.noFields().with("Name", candidate).with("Data", data);
        context.send(FilesApi.SECRETS.create(spec));
        created.add(candidate);
        return candidate;
      }
      if (has(taken.get(), data)) {
        return candidate;
      }
    }
  }

  /// Nobody can read a secret, but a dry run tells whether this data would change it.
  private boolean has(Value secret, String data) {
    var spec = secret.get("Spec").with("Data", data);
    var response = SpecUpdate.ofFile(FilesApi.SECRETS, secret).dryRun().send(context, spec);
    return ModelJson.read(DryRun.class, response).changes().isEmpty();
  }

  /// Announces a backup, which closing has to cancel: the swarm keeps a secret that a run uses.
  synchronized void tryOn(String volume) {
    requireOpen();
    volumes.add(volume);
  }

  synchronized void keep() {
    created.clear();
    volumes.clear();
  }

  private void requireOpen() {
    if (isClosed) {
      throw UserError.interrupted("interrupted", "");
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    boolean wasInterrupted = Thread.interrupted();
    try {
      volumes.forEach(this::cancelOwnRun);
      while (!created.isEmpty()) {
        context.send(FilesApi.SECRETS.remove(created.getFirst()));
        created.removeFirst();
      }
    } catch (ApiException | UnreachableException e) {
      context.warn(
          "warning: cannot clean up (%s); see `skep secret ls` for %s"
              .formatted(Failures.message(e), String.join(", ", created)));
    } finally {
      keep();
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void cancelOwnRun(String volume) {
    var client = new BackupClient(context, volume);
    var used = client.stored().run().map(run -> run.plan().repository().secretNames());
    if (used.orElse(List.of()).stream().anyMatch(created::contains)) {
      try {
        context.send(BackupsApi.cancel(volume));
      } catch (ApiException _) {
        // It has just ended. If not, the removal of its secrets fails, and says so.
      }
    }
  }
}
