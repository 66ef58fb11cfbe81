package skep.health.problems;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.health.ProjectStatus;
import skep.health.ProjectStatus.StatusEntry;
import skep.health.ProjectStatus.StatusState;
import skep.health.ProjectStatus.StatusTopic;
import skep.health.StackHealth;
import skep.health.SwarmObjects;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Certificate;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.protocol.NetworkProblem;
import skep.protocol.RevisionInfo;
import skep.protocol.StatsHistory;
import skep.protocol.model.VolumeInfo;
import skep.text.JsonText;
import skep.text.Value;

/// Each row edits the responses of a healthy project, which the tests of the command and of the
/// dashboard share.
final class ProjectCheckTest {
  /// @param edits `REGEX => REPLACEMENT`, separated by `&`, with `'` for JSON's quotes
  private static ProjectStatus status(String edits, Map<StatusTopic, String> unread)
      throws IOException {
    var text = Files.readString(Path.of("src/test/resources/status/healthy.json"));
    for (var edit : edits.isEmpty() ? new String[0] : edits.replace('\'', '"').split(" & ", -1)) {
      var parts = edit.split(" ?=> ?", -1);
      assertThat(text).containsPattern(Pattern.compile(parts[0]));
      text = text.replaceAll(parts[0], parts[1]);
    }
    var json = JsonText.read(text);
    var objects = new ArrayList<ClusterObject>(list(json, "/nodes", Node.class));
    objects.addAll(list(json, "/services", Service.class));
    objects.addAll(list(json, "/skep/networks", Network.class));
    objects.addAll(list(json, "/tasks", Task.class));
    objects.addAll(list(json, "/certificates", Certificate.class));
    var status = ModelJson.read(SwarmStatus.class, JsonText.write(json.get("/skep/status")));
    var swarm =
        SwarmView.UNKNOWN.after(
            List.of(
                new SwarmNews.Observed(
                    status,
                    List.of(),
                    list(json, "/skep/routes", RouteInfo.class),
                    list(json, "/skep/networks/problems", NetworkProblem.class),
                    new DaemonConnection.Live("", Duration.ZERO, "")),
                new SwarmNews.Loaded(SwarmObjects.of(1, objects)),
                new SwarmNews.DataRead(
                    new SwarmData(
                        list(json, "/skep/volumes", VolumeInfo.class), List.of(), List.of()))),
            status.now());
    var history =
        ModelJson.read(StatsHistory.class, JsonText.write(json.get("/skep/stats/history")));
    var records =
        new ProjectRecords(
            unread.containsKey(StatusTopic.RELEASE)
                ? List.of()
                : list(json, "/skep/stacks/shop/revisions", RevisionInfo.class),
            unread.containsKey(StatusTopic.ERRORS) ? Optional.empty() : Optional.of(history),
            new TreeMap<>(unread),
            List.of());
    var project = StackHealth.of(swarm.health().services()).getFirst();
    return ProjectCheck.of(project, swarm, records, status.now(), OptionalInt.empty());
  }

  private static <T> List<T> list(Value json, String path, Class<T> type) {
    return ModelJson.readList(type, JsonText.write(json.get(path)));
  }

  private static void check(
      String edits, StatusTopic topic, StatusState state, String text, String next)
      throws IOException {
    var lines = status(edits, Map.of()).lines();
    var first = lines.stream().filter(line -> line.topic() == topic).findFirst().orElseThrow();

    assertThat(first.text()).contains(text);
    assertThat(first.state()).isEqualTo(state);
    assertThat(first.next())
        .isEqualTo(next.equals("-") ? "" : next.startsWith("on ") ? next : "skep " + next);
    assertThat(lines).noneMatch(line -> line.state().needsAttention() && line.next().isEmpty());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          ('Name':'shop_worker',) => $1'EndpointSpec':{'Ports':[{'TargetPort':9229}]}, | debugger's port 9229 on all addresses | service update --publish-rm 9229/tcp --publish-add 127.0.0.1:9229:9229 shop_worker
          ('Name':'shop_worker',) => $1'EndpointSpec':{'Ports':[{'TargetPort':25}]}, & ('Image':'shop/worker:7'}) => $1,'Networks':[{'Target':'net2'}] & ('Name':'other') => $1,'Internal':true | although it has only internal networks | service update --publish-rm 25/tcp --publish-add 127.0.0.1:25:25 shop_worker
          ('Name':'shop_worker','Labels':.) => $1'traefik.http.routers.r.entrypoints':'vpn', | entrypoints=vpn may be private | route ls
          """)
  void what_an_earlier_version_has_opened_is_a_gap(String edits, String text, String next)
      throws IOException {
    check(edits, StatusTopic.PORTS, StatusState.GAP, text, next);
  }

  @Test
  void a_protected_project_is_ok_in_every_line() throws IOException {
    var status = status("", Map.of());

    assertThat(status.lines()).hasSize(8).allMatch(line -> line.state() == StatusState.OK);
    assertThat(status.summary()).isEqualTo("all ok");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'Standby' => 'X'                                  | GAP     | no standby, backup 35m                 | volume update --standby 5m shop_db
          'Standby' => 'X' & ,\\s+\\{'ID':'n[23]'.*} =>     | NOTE    | no second node                         | -
          'Standby' => 'X' & 'Source':'shop_db' => $0,'VolumeOptions':{'Labels':{'skep.files.path':'/db'}} | NOTE | cannot have a standby       | -
          14:02:30 => 13:02:30                              | GAP     | standby 60m LATE                        | volume inspect --pretty shop_db
          'AsOf':'[^']*02:30Z','Since':'[^']*' => 'Since':'2026-01-01T14:03:00Z' | NOTE | no standby yet   | -
          'Backup' => 'X'                                   | GAP     | standby 52s, no backup; on             | backup --setup --write -p shop
          'Backup' => 'X' & 'Standby' => 'Y'                       | GAP     | no standby, no backup; on              | backup --setup --write -p shop
          'Last' => 'X'                                     | GAP     | no backup yet                          | backup -p shop
          'Backup' => 'X' & 'Labels':\\{ => $0'skep.compose.backup.repo':'r', | GAP | no backup            | backup -p shop
          'Plan' => 'X' & 'NextRun' => 'Y' & 'Verification' => 'Z' | GAP | backup 35m; on docker-node01; no schedule until | up
          'Schedule' => 'X' & 'NextRun' => 'Y'              | GAP     | no schedule                            | backup --setup --write -p shop
          T14:28 => T13:30                                  | GAP     | backup 35m LATE                        | volume backup shop_db
          'NextRun' => 'Failure':'denied','NextRun'         | FAILING | the backup failed: denied              | volume backup shop_db
          'Verification' => 'X'                             | GAP     | never verified                         | backup --verify -p shop
          'PassedAt' => 'NextRun':'2026-01-01T04:00:00Z',$0 | GAP     | verification is overdue                | backup --verify -p shop
          'PassedAt' => 'Failure':'3 files differ',$0       | FAILING | verification failed: 3 files differ | volume backup shop_db && skep volume verify shop_db
          'Destination':'[^']*' => 'Node':'n1','Destination':'/b' | NOTE | in a directory of n1             | -
          'State':'ok' => 'State':'missing','Problem':'it is gone' | FAILING | it is gone                   | volume promote shop_db
          'Backup' => 'X' & 'Standby' => 'Y' & 'local' => 'scratch' | NOTE   | scratch data                           | -
          'Backup' => 'X' & 'Standby' => 'Y' & 'local' => 'shared' | GAP     | cannot back up shared storage          | up
          'Backup' => 'X' & 'Standby' => 'Y' & 'local' => 'shared' & 'Labels':\\{ => $0'skep.compose.no-backup':'shop_db', | NOTE | excluded | -
          'Standby' => 'X' & 'Destination':'[^']*' => 'Node':'docker-node01','Destination':'/b' | GAP | every copy is on docker-node01 | volume update --standby 5m shop_db
          'Standby' => 'X' & 'Destination':'[^']*' => 'Node':'docker-node01','Destination':'/b' & ,\\s+\\{'ID':'n[23]'.*} => | GAP | s3: or sftp: | volume backup shop_db --schedule CRON --repo URL --password-secret SECRET
          'Destination':'[^']*' => 'Node':'docker-node01','Destination':'/b' | NOTE | in a directory of docker-node01 | -
          'volume','Source':'shop_db' => 'bind','Source':'/srv/db' | GAP | /srv/db: no backup; on docker-node01; skep cannot back up a plain bind mount | up
          'volume','Source':'shop_db' => 'bind','Source':'/var/log' | OK  | shop_uploads                    | -
          'volume','Source':'shop_db' => 'bind','Source':'/srv/db.sock' | OK | shop_uploads                 | -
          'volume','Source':'shop_db' => 'bind','ReadOnly':true,'Source':'/srv/db' | OK | shop_uploads      | -
          'Backup' => 'X' & 'Standby' => 'Y' & 'Target' => 'ReadOnly':true,$0 | NOTE | only reads it               | -
          'Backup' => 'X' & 'Standby' => 'Y' & 'Labels':\\{ => $0'skep.compose.backup.exclude':'shop_db', | NOTE | excluded from backups | -
          'Backup' => 'X' & 'Standby' => 'Y' & 'Source':'shop_db' => 'Source':'shop_{{.X}}' & 'Labels':\\{ => $0'skep.compose.backup.exclude':'shop_{{.X}}', | NOTE | excluded | -
          '/skep/volumes': => $0[],'X':                     | UNKNOWN | could not be read                      | volume ls
          '/skep/volumes': => $0[],'X': & 'Mounts' => 'Y'   | NOTE    | no volumes                             | -
          """)
  void data(String edits, StatusState state, String text, String next) throws IOException {
    check(edits, StatusTopic.DATA, state, text, next);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'serving' => 'closed'                             | URL         | FAILING | https://shop.example.com: closed | route inspect --pretty shop.example.com
          '/skep/routes': => $0[],'X':                      | URL         | UNKNOWN | could not be read       | route ls
          '/skep/routes': => $0[],'X': & skep[.]route => y    | URL         | NOTE    | no route                | -
          '/skep/routes': => $0[],'X': & skep[.]route => y & 'Series' => 'Z' | ERRORS      | NOTE    | without a route         | -
          'serving' => 'maintenance','Maintenance':'shop'   | MAINTENANCE | FAILING | maintenance page        | maintenance off shop
          'serving' => 'failing'                            | ERRORS      | FAILING | 12 of 151k              | service logs shop_web
          'Errors':12 => 'Errors':1510                      | ERRORS      | NOTE    | 1.5k of 151k requests failed in 1h | stats shop
          'Series' => 'X' & 42.0 => 0                       | ERRORS      | NOTE    | no requests recorded    | -
          'Series' => 'Notes':['None from n2.'],$0          | ERRORS      | UNKNOWN | None from n2.           | stats shop
          'Tls':'auto' => 'Tls':''                          | CERTIFICATE | NOTE    | no route uses HTTPS     | -
          2026-03-03 => 2026-01-04                          | CERTIFICATE | GAP     | expires in 3d           | certificate inspect shop.example.com
          2026-03-03 => 2025-12-31                          | CERTIFICATE | FAILING | expired                 | certificate inspect shop.example.com
          '/certificates': => $0[],'X': & 'serving' => 'ordering' | CERTIFICATE | NOTE    | being ordered   | route inspect --pretty shop.example.com
          '/certificates': => $0[],'X': & 'serving' => 'no certificate' | CERTIFICATE | FAILING | none for  | route inspect --pretty shop.example.com
          '/certificates': => $0[],'X':                     | CERTIFICATE | UNKNOWN | none found for shop     | certificate ls
          'Route':'shop => 'Route':'*.shop                  | CERTIFICATE | NOTE    | none for *.shop         | -
          'Deployment' => 'X'                               | RELEASE     | NOTE    | without a deployment    | -
          'succeeded' => 'running' & 'EndedAt' => 'X'       | RELEASE     | NOTE    | 3h ago: running         | -
          'succeeded' => 'running','Services':[{'ID':'web','Phase':'canary'}] & 'EndedAt' => 'X' | RELEASE | NOTE | (canary) | -
          'succeeded' => 'rolled-back'                      | RELEASE     | FAILING | rolled back             | releases -p shop
          'succeeded' => 'failed'                           | RELEASE     | FAILING | failed after 12s        | releases -p shop
          'succeeded' => 'failed' & 'State':'running' => 'State':'failed' | RELEASE | FAILING | failed      | releases -p shop
          'succeeded' => 'failed' & 'State':'running' => 'State':'failed' & 'Health':\\{ => $0'ListsReleases':true,'Releases':[{'Stack':'shop','Name':'7','GoodFrom':'2025-12-31T09:00:00Z','Since':'2026-01-01T11:00:00Z','Services':['shop_web'],'Unproven':['shop_web']}], | RELEASE | FAILING | failed      | rollback -p shop
          'State':'running' => 'State':'failed'             | HEALTH      | FAILING | shop_db fails           | service logs shop_db
          'State':'running' => 'State':'starting'           | HEALTH      | FAILING | shop_db is starting     | why shop_db
          ('ID':'web1'.*'State':)'running' => $1'starting'  | HEALTH      | NOTE    | shop_web is starting    | -
          ('ID':'web.'.*'State':)'running' => $1'starting' & 'serving' => $0,'Notes':['no task runs'] | URL | FAILING | no task runs | why shop_web
          (node01'},'Status':\\{'State':)'ready' => $1'down' & ('Image':'postgres:17'.*?]}) => $1,'Placement':{'Constraints':['node.id==n1']} & ('ID':'db1'.*'State':)'running' => $1'pending','Err':'no suitable node' & 'NodeID':'n1','Spec' => 'Spec' | CAUSE | FAILING | docker-node01 is down, and shop_db waits for it | node wait docker-node01
          'TaskTemplate':\\{ => $0'Networks':[{'Target':'net1'}], & problems': \\[ => $0{'NodeID':'n1','Node':'docker-node01','Network':'shop_default','Text':'no link'} | HEALTH | FAILING | no link | doctor
          'TaskTemplate':\\{ => $0'Networks':[{'Target':'net1'}], & problems': \\[ => $0{'NodeID':'n1','Node':'docker-node01','Network':'other','Text':'no link'} | HEALTH | OK | 4/4 tasks run | -
          'Reachable':3 => 'Reachable':2 & 'Tolerance':1 => 'Tolerance':0 | SWARM | GAP | only 2 of 3 managers | swarm status
          'Voters':3,'Reachable':3 => 'Voters':1,'Reachable':1 & 'Tolerance':1 => 'Tolerance':0 | SWARM | NOTE | three managers | node promote NODE
          'Voters':3,'Reachable':3 => 'Voters':1,'Reachable':1 & 'Tolerance':1 => 'Tolerance':0 & ,\\s+\\{'ID':'n[23]'.*} => | SWARM | NOTE | three hosts | -
          'WaitingNotices' => 'Problems':[{'Kind':'clock-skew','Error':true,'Text':'a clock is ahead'}],$0 | SWARM | GAP | a clock is ahead | doctor
          'WaitingNotices' => 'Problems':[{'Kind':'manager-behind','Error':true,'Text':'m3 is behind'}],$0 | SWARM | GAP | m3 is behind | doctor
          'WaitingNotices' => 'Problems':[{'Kind':'two-swarms','Error':true,'Text':'two swarms'}],$0 | SWARM | FAILING | two swarms | doctor
          'WaitingNotices' => 'Problems':[{'Kind':'writes-left-behind','Error':true,'Text':'m3 holds writes'}],$0 | SWARM | FAILING | m3 holds writes | doctor
          'WaitingNotices' => 'Problems':[{'Kind':'capacity-low','Text':'nearly full'}],$0 | SWARM | NOTE | nearly full | doctor
          'Series' => 'X'                                   | ERRORS      | OK      | now 42 requests/s | -
          'WaitingNotices' => 'X'                           | ALERTS      | GAP     | no webhook              | swarm update --webhook URL
          'WaitingNotices':0 => 'WaitingNotices':2          | ALERTS      | NOTE    | on their way            | -
          'WaitingNotices' => 'Problems':[{'Kind':'webhook-failing','Text':'refused'}],$0 | ALERTS | FAILING | refused | swarm update --webhook URL
          'Health' => 'X'                                   | ALERTS      | UNKNOWN | no manager has reported | swarm status
          """)
  void the_other_topics(
      String edits, StatusTopic topic, StatusState state, String text, String next)
      throws IOException {
    check(edits, topic, state, text, next);
  }

  /// The route of `web` fails, and `web` needs `db` through `worker`.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ('ID':'db1'.*'State':)'running' => $1'failed' | shop_db fails, and shop_web depends on it | service logs shop_db
          DEAD                                          | standby copy of shop_db on docker-node03, which is 52s old | volume promote shop_db
          DEAD & 'State':'down' => $0,'Message':'its Docker Engine was stopped' | The host itself answers | on docker-node01: sudo systemctl start docker
          DEAD & 'State':'down' => $0,'Message':'refused because it runs skep 0.9.0' | refused because it runs skep 0.9.0 | bootstrap apply
          DEAD & ('ID':'n1','Spec':.*)'active' => $1'pause','Labels':{'skep.rebooting':'active since=2026-01-01T14:00:00Z'} | Only if it never returns | node wait docker-node01
          DEAD & 'node.id==n1' => 'node.id!=n9' & 'no suitable node' => 'volume shop_db is away' & 'State':'ok' => $0,'Problem':'away' & 'Description':\\{'Hostname':'docker-node03' => $0,'SkepEngineOutage':'silent' | from the last backup | volume restore --node docker-node02 shop_db
          'Description':\\{'Hostname':'docker-node01' => $0,'SkepEngineOutage':'silent' | repair its Docker Engine | on docker-node01: check the load and `journalctl -u docker`; if it hangs, `sudo systemctl restart docker`
          DEAD & 'Standby' => 'X'                       | No standby copy or backup can replace volume shop_db now | node wait docker-node01
          DEAD & 'Standby' => 'X' & 'node.id==n1' => 'node.id!=n3' & 'no suitable node' => 'volume shop_db is away' & 'State':'ok' => $0,'Problem':'away' | from the last backup, which is 35m old | volume restore --node docker-node02 shop_db
          """)
  void a_failing_route_points_to_the_cause_behind_it(String edits, String text, String next)
      throws IOException {
    var dead =
        "(node01'},'Status':\\{'State':)'ready' => $1'down'"
            + " & (node01','NodeState':)'ready' => $1'down'"
            + " & ('Image':'postgres:17'.*?]}) => $1,'Placement':{'Constraints':['node.id==n1']}"
            + " & ('ID':'db1'.*'State':)'running' => $1'pending','Err':'no suitable node'"
            + " & 'NodeID':'n1','Spec' => 'Spec'";
    var needs =
        "'Name':'shop_%s','Labels':\\{ => $0'skep.compose':'true','skep.compose.after':'shop_%s',";
    var all =
        String.join(
            " & ",
            "'serving' => 'failing'",
            needs.formatted("web", "worker"),
            needs.formatted("worker", "db"),
            edits.replace("DEAD", dead));

    check(all, StatusTopic.CAUSE, StatusState.FAILING, text, next);
    var status = status(all, Map.of());
    assertThat(status.lines())
        .filteredOn(line -> List.of(StatusTopic.URL, StatusTopic.ERRORS).contains(line.topic()))
        .hasSize(2)
        .allMatch(status::isConsequence);
  }

  /// The worker has no task, and the edits say why.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          (worker:7.*)1 => $10 & 'shop_worker','Labels':\\{ => $0'skep.stopped.replicas':'1', | FAILING | shop_worker is stopped | start shop_worker
          'shop_worker','Labels':\\{ => $0'skep.compose':'true','skep.compose.created':'true', | FAILING | shop_worker is stopped | start shop_worker
          (worker:7.*)1 => $10                                                          | NOTE    | shop_worker is stopped | -
          (worker:7.*)1 => $10 & 'ID':'worker', => $0'Endpoint':{'Ports':[{'TargetPort':80,'PublishedPort':81}]}, | FAILING | shop_worker is stopped | start shop_worker
          'Replicas':\\d => 'Replicas':0 & '/tasks': => $0[],'X':                        | FAILING | nothing runs           | releases -p shop
          """)
  void a_service_without_tasks(String edits, StatusState state, String text, String next)
      throws IOException {
    check(",\\s+\\{'ID':'worker1'.*} => & " + edits, StatusTopic.HEALTH, state, text, next);
  }

  @Test
  void a_task_that_has_completed_is_missed_only_if_it_published_a_port() throws IOException {
    var completed = "('ID':'worker1'.*)'running'(.*)'running' => $1'shutdown'$2'complete'";
    var port = "'ID':'worker', => $0'Endpoint':{'Ports':[{'TargetPort':80,'PublishedPort':81}]},";

    check(completed, StatusTopic.HEALTH, StatusState.OK, "3/3 tasks run", "-");
    check(
        completed + " & " + port,
        StatusTopic.HEALTH,
        StatusState.FAILING,
        "shop_worker is complete",
        "why shop_worker");
  }

  @ParameterizedTest
  @EnumSource(names = {"URL", "RELEASE", "HEALTH", "ERRORS", "CERTIFICATE", "DATA"})
  void what_was_not_read_is_unknown(StatusTopic topic) throws IOException {
    var status = status("", Map.of(topic, "refused"));

    assertThat(status.state()).isEqualTo(StatusState.UNKNOWN);
    assertThat(status.lines())
        .filteredOn(line -> line.topic() == topic)
        .extracting(StatusEntry::state, StatusEntry::text)
        .containsExactly(tuple(StatusState.UNKNOWN, "refused"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"HEALTHY => NO QUORUM", "'Writable':true => 'Writable':false"})
  void nothing_is_ok_in_a_stale_view(String edits) throws IOException {
    assertThat(status(edits, Map.of()).lines())
        .allMatch(line -> line.state() == StatusState.UNKNOWN)
        .allMatch(line -> line.next().equals("skep swarm status"));
  }

  @ParameterizedTest
  @ValueSource(ints = {56, 76, 116})
  void rows_fit_and_keep_each_age_beside_its_word(int width) throws IOException {
    var rows =
        status("'Verification' => 'X'", Map.of()).rows(width, true).stream()
            .map(row -> row.topic() + row.state() + row.text() + row.next())
            .toList();

    assertThat(rows).allMatch(row -> row.length() <= width);
    assertThat(String.join("\n", rows))
        .contains("standby 52s", "backup 35m", "never verified", "$ skep backup --verify -p shop");
  }
}
