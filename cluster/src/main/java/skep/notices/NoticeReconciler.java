package skep.notices;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.model.Certificate;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.Node;
import skep.model.Service.UpdateStatus;
import skep.model.Webhook;
import skep.model.Webhook.Notice;
import skep.store.ClusterState;
import skep.view.CauseText;
import skep.view.NodeHealth;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;

/// Decides which notices the webhook gets: it compares the troubles and the finished updates in the
/// state with those that the receiver knows of. So no notice is lost with a leader.
///
/// A trouble is told once, and its end once. Both must last for a moment, so that a task that fails
/// once, or a service that fails every few seconds, does not send a notice each time.
public final class NoticeReconciler {
  private static final Duration LOST_NODE = Duration.ofSeconds(10);
  private static final Duration FAILURE = Duration.ofSeconds(30);
  private static final Duration OTHER = Duration.ofMinutes(1);

  /// The event when there is no trouble.
  private static final String NONE = "";

  private static final String DISK_FULL = "disk-full";

  /// Failed attempts to renew a certificate before somebody should know.
  private static final int RENEWALS = 3;

  private final ClusterState state;
  private final Webhook webhook;
  private final SortedMap<String, TroubleChange> before;
  private final Instant now;
  private final Supplier<String> ids;
  private final SortedMap<String, TroubleChange> changes = new TreeMap<>();
  private final SortedMap<String, String> troubles = new TreeMap<>();
  private final List<Notice> notices = new ArrayList<>();

  /// The begin or the end of a trouble that is not told yet.
  public record TroubleChange(String event, Instant since) {}

  /// @param webhook with the new notices
  /// @param changes by subject, for the next call; a new leader begins with none
  public record NoticePlan(Webhook webhook, SortedMap<String, TroubleChange> changes) {
    public NoticePlan {
      changes = Collections.unmodifiableSortedMap(new TreeMap<>(changes));
    }
  }

  private NoticeReconciler(
      ClusterState state,
      Webhook webhook,
      SortedMap<String, TroubleChange> before,
      Instant now,
      Supplier<String> ids) {
    this.state = state;
    this.webhook = webhook;
    this.before = before;
    this.now = now;
    this.ids = ids;
  }

  /// @param changes of the last plan
  /// @param ids of new notices
  public static NoticePlan plan(
      ClusterState state,
      Webhook webhook,
      SortedMap<String, TroubleChange> changes,
      Instant now,
      Supplier<String> ids) {
    return new NoticeReconciler(state, webhook, changes, now, ids).plan();
  }

  private NoticePlan plan() {
    state.nodes().values().forEach(this::node);
    state.all(Certificate.KIND).values().forEach(this::certificate);
    long told = webhook.revision();
    for (var service : state.services().values()) {
      var tasks = TaskHealth.of(state.tasksOfService(service.id()).values(), state::node);
      var health = ServiceHealth.of(service, tasks, state::node, now);
      service(health);
      boolean isTold =
          service
              .updateStatus()
              .filter(update -> update.revision() > webhook.revision())
              .filter(update -> update(health, update))
              .isPresent();
      told = isTold ? state.revision() : told;
    }
    return new NoticePlan(
        webhook.withMore(notices).withTroubles(troubles).withRevision(told), changes);
  }

  private void node(Node node) {
    switch (node.status().state()) {
      case DOWN -> {
        var why = node.status().message();
        compare(node, "down", "is down" + (why.isEmpty() ? "" : ": " + why));
      }
      case READY -> {
        var disk = node.description().fullDisk().map(NodeHealth::diskProblem);
        if (disk.isPresent()) {
          compare(node, DISK_FULL, disk.get() + ": " + NodeHealth.FREE_DISK);
        } else {
          boolean wasFull = DISK_FULL.equals(webhook.troubles().get(subject(node)));
          compare(node, NONE, wasFull ? "has free disk space again" : "is back");
        }
      }
      case UNKNOWN, DISCONNECTED -> keep(node);
    }
  }

  private void certificate(Certificate certificate) {
    if (certificate.problem().isEmpty()) {
      compare(certificate, NONE, "is " + certificate.status(now));
    } else if (certificate.failures() >= RENEWALS) {
      compare(certificate, "failing", "is " + certificate.status(now));
    } else {
      keep(certificate);
    }
  }

  private void service(ServiceHealth health) {
    var service = health.service();
    var count = " (%s tasks run)".formatted(health.count());
    var cause = CauseText.of(health);
    switch (health.state()) {
      case FAILING -> compare(service, "failing", "fails: " + cause + count);
      case PENDING -> compare(service, "pending", "waits: " + cause + count);
      case RUNNING, STOPPED, COMPLETE -> compare(service, NONE, "is well again" + count);
      case STOPPING, STARTING, UPDATING, PAUSED -> keep(service);
    }
  }

  /// Whether there is something to tell about the last update of a service.
  private boolean update(ServiceHealth health, UpdateStatus update) {
    var service = health.service();
    var image = health.image();
    var why =
        health.tasks().stream()
            .filter(TaskHealth::isFailed)
            .findFirst()
            .map(task -> CauseText.of(health, task))
            .orElse(update.message());
    switch (update.state()) {
      case UpdateStatus.COMPLETED -> tell(service, "updated", "is updated, its image is " + image);
      case UpdateStatus.PAUSED -> tell(service, "update-paused", "has a paused update: " + why);
      case UpdateStatus.ROLLED_BACK ->
          tell(service, "rolled-back", "is rolled back, its image is " + image);
      case UpdateStatus.ROLLBACK_PAUSED ->
          tell(service, "rollback-paused", "has a paused rollback: " + why);
      default -> {
        return false;
      }
    }
    return true;
  }

  /// Tells a trouble, or its end, if the receiver does not know of it and it has lasted.
  private void compare(ClusterObject object, String event, String text) {
    var subject = subject(object);
    var known = webhook.troubles().getOrDefault(subject, NONE);
    if (event.equals(known)) {
      keep(object);
      return;
    }
    var since =
        Optional.ofNullable(before.get(subject))
            .filter(change -> change.event().equals(event) && !change.since().isAfter(now))
            .map(TroubleChange::since)
            .orElse(now);
    if (now.isBefore(since.plus(patience(object, event)))) {
      changes.put(subject, new TroubleChange(event, since));
      keep(object);
      return;
    }
    tell(object, event.equals(NONE) ? "recovered" : event, text);
    if (!event.equals(NONE)) {
      troubles.put(subject, event);
    }
  }

  private static Duration patience(ClusterObject object, String event) {
    if (object instanceof Node) {
      return LOST_NODE;
    }
    return event.equals("failing") ? FAILURE : OTHER;
  }

  private void keep(ClusterObject object) {
    var subject = subject(object);
    var known = webhook.troubles().get(subject);
    if (known != null) {
      troubles.put(subject, known);
    }
  }

  private void tell(ClusterObject object, String event, String text) {
    var kind = object.kind().word();
    notices.add(
        new Notice(
            "%s %s %s".formatted(kind, object.name(), text),
            ids.get(),
            now,
            state.cluster().map(Cluster::id).orElse(""),
            event,
            kind,
            object.id(),
            object.name()));
  }

  private static String subject(ClusterObject object) {
    return object.kind().word() + "/" + object.id();
  }
}
