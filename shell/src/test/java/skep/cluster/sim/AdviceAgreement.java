package skep.cluster.sim;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.client.ApiPath;
import skep.client.RevisionInfo;
import skep.client.SwarmStatus;
import skep.cluster.api.problems.LeaderReports;
import skep.cluster.sim.SimDaemons.Daemon;
import skep.core.notices.NoticeReconciler;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Webhook;
import skep.model.Webhook.Notice;
import skep.tui.lists.DashRows;
import skep.tui.lists.DashUser;
import skep.tui.lists.Fetched;
import skep.tui.lists.Repairs;
import skep.tui.lists.ShownTime;
import skep.view.ProjectStatus.StatusEntry;
import skep.view.StackHealth;
import skep.view.SwarmHealth;
import skep.view.SwarmObjects;
import skep.watch.ProblemList;
import skep.watch.ProjectCheck;
import skep.watch.ProjectRecords;
import skep.watch.SwarmView;
import skep.watch.SwarmView.DaemonConnection;
import skep.watch.SwarmView.SwarmNews;

/// Compares the commands of `status`, of the dashboard's repairs and of the notices, for one
/// instant of the leader.
final class AdviceAgreement {
  private static final Pattern COMMAND = Pattern.compile("skep [a-z][^`;,]*");

  /// The commands that lose data or change the version. Others may be offered by one interface
  /// only.
  private static final Pattern GRAVE =
      Pattern.compile("skep (rollback|service rollback|volume promote|volume restore) .*");

  private AdviceAgreement() {}

  /// @return how the interfaces disagree; empty if they do not
  static Optional<String> disagreement(Daemon leader, Instant now) {
    var reports = LeaderReports.read(leader, now).join();
    var status = ModelJson.read(SwarmStatus.class, get(leader, ApiPath.of("skep", "status")));
    var connection = new DaemonConnection.Live(status.source(), Duration.ZERO, "");
    var view =
        SwarmView.UNKNOWN.after(
            List.of(
                new SwarmNews.Observed(
                    status, reports.ports(), reports.routes(), List.of(), connection),
                new SwarmNews.Loaded(SwarmObjects.of(1, objects(leader))),
                new SwarmNews.DataRead(reports.data())),
            now);
    if (ProjectCheck.staleness(view).isPresent()) {
      return Optional.empty();
    }
    var revisions =
        ModelJson.readList(
            RevisionInfo.class, get(leader, ApiPath.of("skep", "stacks", "shop", "revisions")));
    var project = StackHealth.of(view.health().services()).getFirst();
    var lines =
        ProjectCheck.of(
                project,
                view,
                new ProjectRecords(revisions, Optional.empty(), new TreeMap<>()),
                now)
            .lines();
    var ofStatus = grave(lines.stream().map(StatusEntry::next).toList());

    var clock = new DashRows.Clock(now, ZoneOffset.UTC, false);
    var rows =
        new DashRows(
            view,
            clock,
            new TreeMap<>(),
            Fetched.NOTHING,
            ShownTime.NOW,
            DashUser.OPERATOR,
            OptionalInt.empty());
    var problems = rows.problemList();
    var ofDashboard =
        grave(
            problems.stream()
                .map(problem -> Repairs.of(rows, problem).steps().stream())
                .map(steps -> steps.map(step -> "skep " + step.command()))
                .flatMap(commands -> commands.filter(GRAVE.asMatchPredicate()).limit(1))
                .toList());
    // Nothing waits for the data of a stopped service, so `status` offers its cure after the start.
    if (ofStatus.isEmpty()
        && lines.stream().anyMatch(it -> it.next().equals("skep start shop_db"))) {
      ofStatus = ofDashboard.stream().filter(it -> it.startsWith("skep volume")).toList();
    }
    if (!ofDashboard.equals(ofStatus)) {
      return Optional.of(
          "status advises %s, and the dashboard %s".formatted(ofStatus, ofDashboard));
    }
    for (var notice : notices(leader, now)) {
      var named = grave(COMMAND.matcher(notice.text()).results().map(it -> it.group()).toList());
      boolean blames = notice.text().contains("after release");
      if (!ofStatus.containsAll(named) || (blames && !ofStatus.contains("skep rollback -p shop"))) {
        return Optional.of(
            "status advises %s, and a notice says: %s".formatted(ofStatus, notice.text()));
      }
    }
    return Optional.empty();
  }

  private static List<String> grave(List<String> commands) {
    return commands.stream().filter(GRAVE.asMatchPredicate()).distinct().sorted().toList();
  }

  /// What a webhook would get if the leader's present problems lasted.
  private static List<Notice> notices(Daemon leader, Instant now) {
    var state = leader.state();
    var reports = LeaderReports.read(leader, now).join();
    var services = SwarmHealth.of(SwarmObjects.of(1, objects(leader)), "", now).services();
    var problems = ProblemList.of(services, state.nodes().values(), List.of(), reports, now);
    var webhook = Webhook.of("https://chat.test", now, state.revision());
    var first =
        NoticeReconciler.plan(state, webhook, new TreeMap<>(), now, () -> "id", _ -> problems);
    return NoticeReconciler.plan(
            state, webhook, first.changes(), now.plusSeconds(61), () -> "id", _ -> problems)
        .webhook()
        .waiting();
  }

  private static List<ClusterObject> objects(Daemon leader) {
    var state = leader.state();
    var objects = new ArrayList<ClusterObject>(state.services().values());
    objects.addAll(state.tasks().values());
    objects.addAll(state.nodes().values());
    return objects;
  }

  private static String get(Daemon leader, ApiPath path) {
    return SimConnection.text(leader.handle(SimConnection.requestOf("GET", path, "")).join());
  }
}
