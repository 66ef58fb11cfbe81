package skep.core.notices;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.core.deployments.Deployments;
import skep.core.store.ClusterState;
import skep.core.volumes.BackupSources;
import skep.core.volumes.VolumeFacts;
import skep.health.CauseText;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.model.Certificate;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.Standby;
import skep.model.VolumeBackup;
import skep.model.Webhook;
import skep.model.Webhook.Notice;
import skep.text.ImageName;

/// Decides which notices the webhook gets: it compares the list of problems and the finished
/// updates with those that the receiver knows of. So no notice is lost with a leader.
///
/// A problem is reported once, and so is its end. Both must last for a moment, so that a task that
/// fails once, or a service that fails every few seconds, does not send a notice each time.
public final class NoticeReconciler {
  private static final Duration LOST_NODE = Duration.ofSeconds(10);
  private static final Duration FAILURE = Duration.ofSeconds(30);
  private static final Duration OTHER = Duration.ofMinutes(1);

  /// Covers the time between the removal of a renamed service and the deployment of the new one.
  private static final Duration HAND_OVER = Duration.ofMinutes(5);

  /// The value in [Webhook#troubles] that marks a backup schedule or a standby copy. It is not a
  /// problem; the entry exists so that the receiver is notified when the protection ends.
  private static final String PROTECTED = "protected";

  private static final String ENDED = "protection-ended";

  /// The event when there is no problem.
  private static final String NONE = "";

  private static final String DISK_FULL = "disk-full";
  private static final String FAILING = "failing";
  static final String DOWN = "down";

  /// Failed attempts to renew a certificate before somebody should know.
  private static final int RENEWALS = 3;

  /// Discord refuses a message of more than 2,000 characters.
  private static final int TEXT_CHARS_MAX = 1_500;

  private final ClusterState state;
  private final Webhook webhook;
  private final SortedMap<String, TroubleChange> before;
  private final Instant now;
  private final Supplier<String> ids;
  private final SortedMap<String, TroubleChange> changes = new TreeMap<>();
  private final SortedMap<String, String> troubles = new TreeMap<>();
  private final List<Notice> notices = new ArrayList<>();

  /// The start or end of a problem that is not reported yet.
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
  /// @param problems makes the list of problems from the health of all services
  public static NoticePlan plan(
      ClusterState state,
      Webhook webhook,
      SortedMap<String, TroubleChange> changes,
      Instant now,
      Supplier<String> ids,
      Function<List<ServiceHealth>, List<Problem>> problems) {
    return new NoticeReconciler(state, webhook, changes, now, ids).plan(problems);
  }

  private NoticePlan plan(Function<List<ServiceHealth>, List<Problem>> listing) {
    var services = state.services().values().stream().map(this::health).toList();
    var open = new TreeSet<String>();
    var covered = new TreeSet<String>();
    for (var problem : listing.apply(services)) {
      var about = About.of(problem);
      problem.effects().stream().map(About::of).forEach(effect -> covered.add(effect.key()));
      if (open.add(about.key())) {
        begin(about, problem);
      }
    }
    noteProtections();
    for (var key : webhook.troubles().keySet()) {
      if (open.contains(key)) {
        continue;
      }
      var about = About.ofKey(key);
      if (PROTECTED.equals(webhook.troubles().get(key))) {
        if (!troubles.containsKey(key)) {
          var what = about.kind().replace('-', ' ');
          compare(about, ENDED, "the %s of volume %s has ended".formatted(what, about.id()));
        }
      } else if (covered.contains(key)) {
        keep(about);
      } else {
        end(about);
      }
    }
    long notifiedRevision = webhook.revision();
    for (var health : services) {
      var service = health.service();
      boolean isNotified =
          service
              .updateStatus()
              .filter(update -> update.revision() > webhook.revision())
              .filter(update -> update(health, update))
              .isPresent();
      notifiedRevision = isNotified ? state.revision() : notifiedRevision;
    }
    for (var deployment : state.all(Deployment.KIND).values()) {
      if (hasNewVerdict(deployment)) {
        var why = deployment.reason().isEmpty() ? "" : ": " + deployment.reason();
        add(
            About.of(deployment),
            "deployment-" + deployment.verdict().wire(),
            "%s: %s %s%s"
                .formatted(deployment.stack(), deployment.title(), deployment.outcome(), why));
        notifiedRevision = state.revision();
      }
    }
    for (var recovery : new Recoveries(state, webhook, now).all()) {
      var entry = recovery.entry();
      var about = new About(entry.objectKind(), recovery.id(), entry.name());
      add(about, recovery.event(), recovery.text());
      notifiedRevision = state.revision();
    }
    return new NoticePlan(
        webhook.withMore(notices).withTroubles(troubles).withRevision(notifiedRevision), changes);
  }

  /// Whether the receiver has been notified of a problem that has not ended.
  public static boolean hasTroubles(Webhook webhook) {
    return !webhook.troubles().values().stream().allMatch(PROTECTED::equals);
  }

  /// Records the volumes that have a backup schedule or a standby copy. A volume also has a
  /// schedule if the backup of another volume includes it.
  private void noteProtections() {
    var plans = new BackupSources(new VolumeFacts(state)).plans();
    plans.remove(VolumeBackup.OF_SWARM);
    plans.values().removeIf(all -> all.stream().allMatch(plan -> plan.schedule().isEmpty()));
    plans.keySet().forEach(name -> troubles.put("backup-schedule/" + name, PROTECTED));
    for (var standby : state.all(Standby.KIND).values()) {
      standby.volumes().keySet().forEach(name -> troubles.put("standby-copy/" + name, PROTECTED));
    }
  }

  private ServiceHealth health(Service service) {
    var tasks = TaskHealth.of(state.tasksOfService(service.id()).values(), state::node);
    return ServiceHealth.of(service, tasks, state::node, now);
  }

  private void begin(About about, Problem problem) {
    var byTone = problem.isError() ? FAILING : "warning";
    Optional<String> event =
        switch (problem.kind()) {
          case NODE_DOWN -> Optional.of(DOWN);
          case DISK_FULL -> Optional.of(DISK_FULL);
          case SERVICE_FAILING -> Optional.of(FAILING);
          case SERVICE_PENDING -> Optional.of("pending");
          case DEPLOYMENT_STALLED -> Optional.of("stalled");
          case RUNS_SKIPPED -> Optional.of("runs-skipped");
          // This notice could only arrive when it is no longer true.
          case WEBHOOK_FAILING -> Optional.empty();
          // Somebody has asked for it.
          case MAINTENANCE -> Optional.empty();
          case OOM_KILL -> Optional.of("out-of-memory");
          // A silent node is soon ready or down, and a paused update has a notice of its own.
          case NODE_SILENT, ROLE_CHANGE_STUCK, UPDATE_PAUSED -> Optional.empty();
          case CERTIFICATE_FAILING ->
              state
                  .object(Certificate.KIND, problem.id())
                  .filter(each ->
                      problem.isError() || each.problem().isEmpty() || each.failures() >= RENEWALS)
                  .map(each -> each.problem().isEmpty() ? byTone : FAILING);
          default -> Optional.of(byTone);
        };
    var noun =
        switch (problem.subject()) {
          case SERVICE, NODE, MANAGER, PORT, ROUTE, CERTIFICATE, NETWORK, IMAGE ->
              about.kind() + " ";
          case DISK, RESOURCE, PROXY -> "node ";
          case VOLUME, BACKUP, DATA, SWARM -> "";
        };
    var advice = problem.advice();
    var text = noun + problem.text() + (advice.summary().isEmpty() ? ": " : ". ") + advice.text();
    event.ifPresentOrElse(word -> compare(about, word, text), () -> keep(about));
    if (DOWN.equals(troubles.get(about.key()))
        && !DOWN.equals(webhook.troubles().get(about.key()))) {
      expectRecovery(problem.services());
    }
  }

  /// The notice of a dead node has named these services, so the receiver hears when they run again.
  private void expectRecovery(List<String> names) {
    state.services().values().stream()
        .filter(service -> names.contains(service.name()))
        .map(service -> About.of(service).key())
        .filter(key -> !webhook.troubles().containsKey(key))
        .forEach(key -> troubles.putIfAbsent(key, DOWN));
  }

  /// A problem that the receiver knows of is no longer in the list. Nothing is sent about a node,
  /// service or certificate that was removed.
  private void end(About known) {
    if (known.kind().equals("service")
        && DOWN.equals(webhook.troubles().get(known.key()))
        && areDownNodesBack()) {
      return; // The notice of their return covers the services that waited.
    }
    var kind = known.kind();
    var id = known.id();
    boolean wasFull = DISK_FULL.equals(webhook.troubles().get(known.key()));
    switch (kind) {
      case "node" ->
          state
              .node(id)
              .ifPresent(node ->
                  recover(
                      node,
                      node.status().state() == NodeState.READY,
                      wasFull ? "has free disk space again" : "is back"));
      case "service" ->
          state
              .service(id)
              .map(this::health)
              .ifPresent(health ->
                  recover(
                      health.service(),
                      health.state().isSettled(),
                      "is well again (%s tasks run)".formatted(health.count())));
      case "certificate" ->
          state
              .object(Certificate.KIND, id)
              .ifPresent(each -> recover(each, true, "is " + each.status(now)));
      case "image" -> {
        var name = ImageName.withoutDigest(id);
        compare(
            new About(kind, id, name),
            NONE,
            "image %s is back, or no longer needed".formatted(name));
      }
      case "swarm" -> compare(known, NONE, "the %s problem has ended".formatted(id));
      default -> {
        var node = state.node(id).or(() -> state.manager(id));
        var name = node.map(Node::name).or(() -> state.service(id).map(Service::name)).orElse(id);
        if (node.filter(host -> host.status().state() != NodeState.READY).isPresent()) {
          keep(known); // The node's own problem hides it.
        } else {
          compare(
              new About(kind, id, name),
              NONE,
              "the %s problem of %s has ended".formatted(kind, name));
        }
      }
    }
  }

  private boolean areDownNodesBack() {
    var reported =
        state.nodes().values().stream()
            .filter(node -> DOWN.equals(webhook.troubles().get(About.of(node).key())))
            .toList();
    return !reported.isEmpty()
        && reported.stream().allMatch(node -> node.status().state() == NodeState.READY);
  }

  /// @param isWell false while the object is still changing, or is part of another problem
  private void recover(ClusterObject object, boolean isWell, String text) {
    var about = About.of(object);
    if (isWell) {
      compare(about, NONE, about.sentence(text));
    } else {
      keep(about);
    }
  }

  /// Reports the last update of a service. Returns false while that update still runs.
  private boolean update(ServiceHealth health, UpdateStatus update) {
    var service = health.service();
    var image = health.image();
    var why =
        health.tasks().stream()
            .filter(TaskHealth::isFailed)
            .findFirst()
            .map(task -> CauseText.of(health, task))
            .orElse(update.message());
    var rollout = service.rollout();
    if (rollout.isUpdating()) {
      return false;
    } else if (WebhookKind.of(webhook.url()).isChat()
        && Deployments.of(state, service.stack()).stream().anyMatch(it -> covers(it, service))) {
      return true;
    } else if (rollout.isPaused()) {
      var what = rollout.isRollback() ? "rollback" : "update";
      tell(service, what + "-paused", "has a paused " + what + ": " + why);
    } else if (rollout.isRollback()) {
      tell(service, "rolled-back", "is rolled back, its image is " + image);
    } else {
      tell(service, "updated", "is updated, its image is " + image);
    }
    return true;
  }

  /// Whether the notice of a release's verdict also tells how the service's update has ended. A
  /// paused update does not wait for a verdict, and a recovery after a failed release is news.
  private boolean covers(Deployment release, Service service) {
    if (release.services().stream()
        .noneMatch(
            it -> it.id().equals(service.id()) && it.specVersion().equals(service.specVersion()))) {
      return false;
    }
    if (service.rollout().isPaused()) {
      return hasNewVerdict(release) && release.verdict() == DeploymentVerdict.FAILED;
    }
    return release.isRunning()
        || hasNewVerdict(release)
        || (release.verdict() == DeploymentVerdict.SUCCEEDED && !service.rollout().isRollback());
  }

  private boolean hasNewVerdict(Deployment deployment) {
    return !deployment.isRunning() && deployment.version().index() > webhook.revision();
  }

  /// Reports a problem, or its end, if the receiver does not know of it and it has lasted.
  private void compare(About object, String event, String text) {
    var subject = object.key();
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
    if (now.isBefore(since.plus(gracePeriod(object, event)))) {
      changes.put(subject, new TroubleChange(event, since));
      keep(object);
      return;
    }
    add(object, event.equals(NONE) ? "recovered" : event, text);
    if (!event.equals(NONE) && !event.equals(ENDED)) {
      troubles.put(subject, event);
    }
  }

  private static Duration gracePeriod(About object, String event) {
    if (object.kind().equals("node")) {
      return LOST_NODE;
    }
    return event.equals(ENDED) ? HAND_OVER : event.equals(FAILING) ? FAILURE : OTHER;
  }

  private void keep(About object) {
    var subject = object.key();
    var known = webhook.troubles().get(subject);
    if (known != null) {
      troubles.put(subject, known);
    }
  }

  private void tell(ClusterObject object, String event, String text) {
    var about = About.of(object);
    add(about, event, about.sentence(text));
  }

  private void add(About about, String event, String text) {
    var swarm = state.cluster().map(Cluster::id).orElse("");
    notices.add(
        new Notice(
            bounded(text), ids.get(), now, swarm, event, about.kind(), about.id(), about.name()));
  }

  /// Keeps both ends: a runtime's error has its cause last.
  static String bounded(String text) {
    if (text.length() <= TEXT_CHARS_MAX) {
      return text;
    }
    var gap = " ... ";
    int half = (TEXT_CHARS_MAX - gap.length()) / 2;
    int head = Character.isLowSurrogate(text.charAt(half)) ? half - 1 : half;
    int tail = text.length() - half;
    return text.substring(0, head)
        + gap
        + text.substring(Character.isLowSurrogate(text.charAt(tail)) ? tail + 1 : tail);
  }

  /// The subject of a notice.
  private record About(String kind, String id, String name) {
    static About of(ClusterObject object) {
      return new About(object.kind().word(), object.id(), object.name());
    }

    static About of(Problem problem) {
      var kind = problem.subject() == Problem.Subject.DISK ? "node" : problem.subject().word();
      return new About(kind, problem.id(), problem.name());
    }

    /// The reverse of [#key], with the id as its name.
    static About ofKey(String key) {
      var parts = key.split("/", 2);
      return new About(parts[0], parts[1], parts[1]);
    }

    /// Its key in [Webhook#troubles].
    String key() {
      return kind + "/" + id;
    }

    String sentence(String predicate) {
      return kind + " " + name + " " + predicate;
    }
  }
}
