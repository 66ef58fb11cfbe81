package skep.cluster.containers;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.LogSelector;
import skep.cluster.containers.saved.LogSaver;
import skep.cluster.containers.saved.LogStore;
import skep.cluster.containers.saved.SavedLog;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.LogOwner;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.protocol.LogLine;
import skep.protocol.SavedLogs;
import skep.text.Failures;

/// Responses about the logs of tasks that the swarm may have forgotten. Such a log is saved, or is
/// still in its container. Methods block.
///
/// @param containers as the agent knows them
public record SavedLogCalls(
    LogStore store, LogSaver saver, Supplier<CompletableFuture<List<TaskContainer>>> containers) {

  /// Logs to read besides those of the tasks that the leader names.
  ///
  /// @param notes about what is missing
  record EarlierLogs(List<LogOwner> inContainers, List<SavedLog> saved, List<LogLine> notes) {
    static final EarlierLogs NONE = new EarlierLogs(List.of(), List.of(), List.of());
  }

  /// @param excluded ids of tasks that the leader asks for by itself, now or later
  EarlierLogs find(LogSelector selector, Set<String> excluded) throws InterruptedException {
    Predicate<LogOwner> isWanted = selector::includes;
    // Containers first: one that is removed meanwhile has been saved by then.
    var started = started(selector, isWanted);
    var kept = started.stream().filter(its -> !excluded.contains(its.taskId())).toList();
    var keptIds = kept.stream().map(LogOwner::taskId).toList();
    try {
      var saved =
          store.list(
              isWanted.and(
                  its -> !excluded.contains(its.taskId()) && !keptIds.contains(its.taskId())));
      var notes = new ArrayList<>(List.of(begin(store.begin(), "")));
      for (var loss : store.losses(isWanted)) {
        var verb = loss.isPurge() ? "were purged" : "were dropped for lack of space or time";
        notes.add(begin(loss.before(), "logs of %s %s".formatted(loss.owner().service(), verb)));
      }
      var cuts = new LinkedHashMap<String, Instant>();
      saved.stream()
          .filter(SavedLog::isCut)
          .forEach(log ->
              cuts.merge(log.owner().service(), log.first(), (a, b) -> a.isAfter(b) ? a : b));
      cuts.forEach((service, time) ->
          notes.add(begin(time, "long logs of %s lack lines".formatted(service))));
      return new EarlierLogs(kept, saved, notes);
    } catch (IOException e) {
      var note =
          LogLine.note(
              Instant.EPOCH,
              LogLine.NOTE,
              "",
              "",
              "saved logs cannot be read: " + Failures.message(e));
      return new EarlierLogs(kept, List.of(), List.of(note));
    }
  }

  private static LogLine begin(Instant time, String text) {
    return LogLine.note(time, LogLine.BEGIN, "", "", text);
  }

  /// What the node has of each service, before it is purged.
  ApiResponse summary(LogSelector selector, boolean purges) throws InterruptedException {
    Predicate<LogOwner> isWanted = selector::includes;
    Predicate<LogOwner> isMeant = purges ? owner -> isWanted.test(owner.withoutTask()) : isWanted;
    var services = new LinkedHashMap<LogOwner, List<SavedLog>>();
    started(selector, isMeant)
        .forEach(owner -> services.put(owner.withoutTask(), new ArrayList<>()));
    try {
      for (var log : store.list(isMeant)) {
        services.computeIfAbsent(log.owner().withoutTask(), _ -> new ArrayList<>()).add(log);
      }
      if (purges) {
        store.purge(services.keySet());
      }
    } catch (IOException e) {
      return ApiResponse.error(500, Failures.message(e));
    }
    var rows = new ArrayList<SavedLogs>();
    services.forEach((owner, logs) ->
        rows.add(
            new SavedLogs(
                "",
                owner.service(),
                logs.size(),
                logs.stream().mapToLong(SavedLog::bytes).sum(),
                "")));
    return ApiResponse.json(200, rows);
  }

  /// The Engine deletes a volume only with the stopped containers that use it.
  void saveUsersOf(String volume) throws InterruptedException {
    try {
      var saves =
          ContainerCalls.await(containers.get()).stream()
              .filter(its -> its.phase() == Phase.EXITED && its.written().contains(volume))
              .map(saver::save);
      ContainerCalls.await(CompletableFuture.allOf(saves.toArray(CompletableFuture[]::new)));
    } catch (EngineException _) {
      // A log that takes too long must not keep the volume.
    }
  }

  /// Returns the owners of the wanted containers that have started. Attached runs are left out for
  /// a user with limited rights: only the leader knows who may read them, and it requests the
  /// permitted ones by name.
  private List<LogOwner> started(LogSelector selector, Predicate<LogOwner> isWanted)
      throws InterruptedException {
    return ContainerCalls.await(containers.get()).stream()
        .filter(container -> container.phase() != Phase.CREATED)
        .filter(container -> !container.isAttached() || selector.grants().isEmpty())
        .map(TaskContainer::owner)
        .filter(isWanted)
        .toList();
  }
}
