package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.shell.Views.NOW;

import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.text.ShellWords;
import skep.health.Problem;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ModelJson;
import skep.protocol.PushedImages.ImageUse;
import skep.protocol.model.VolumeInfo;
import skep.shell.command.CommandLineReader;
import skep.tui.lists.Ref;
import skep.tui.lists.TroubleTable;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;

/// Each fault of [ProblemsEverywhereTest], and each kind of problem, has a row here: the keys that
/// repair it and their command, or why no key can. [RepairEndsTest] sees the problems end.
final class RepairOffersTest {
  private static final String ROLLBACK = "service rollback --detach web";
  private static final String AGAIN = "service update --detach --force web";
  private static final String STANDBY =
      "'Standby':{'Volumes':['data'],'Node':'m1','NodeState':'%s','AsOf':'2026-01-01T11:58:00Z',"
          + "'Interval':300000000000,'MaxPause':0,'Since':'2026-01-01T09:00:00Z'}";
  private static final String BACKUP =
      "'Backup':{'Volume':'data','Last':{'TakenAt':'2026-01-01T03:00:00Z','Snapshot':'1a2b',"
          + "'Volumes':['data'],'Node':'n2','Destination':'%s'}}";

  sealed interface Remedy {}

  /// @param keys the first is the one on the problem's line
  /// @param says on the screen before the last key
  record ByKeys(String keys, String command, String says) implements Remedy {}

  /// @param advice on the problem's line
  record ByHand(String whyNoKey, String advice) implements Remedy {}

  private static final ByHand BUG = new ByHand("the fault is in the application", "fix the error");
  private static final ByHand HOST = new ByHand("the fault is in the host's own setup", "on n2");
  private static final ByHand ACME =
      new ByHand("only DNS or the CA can change it, and skep retries", "swarm's port 80");

  private static final Map<String, Remedy> REMEDIES = new LinkedHashMap<>();
  private static final Map<String, Supplier<SwarmView>> FAULTS = new LinkedHashMap<>();

  static {
    ProblemsEverywhereTest.faults()
        .forEach(fault ->
            FAULTS.put(
                fault.title(),
                () -> {
                  var swarm = new FaultySwarm();
                  fault.inject().accept(swarm);
                  return swarm.view();
                }));
    REMEDIES.put(
        "scheduled run hangs",
        new ByHand("only the user knows whether it still works", "if the run hangs"));
    var log = new ByHand("the cause is on a manager's host", "see the log");
    REMEDIES.put("background job fails", log);
    REMEDIES.put("a later version reports a new kind", log);
    REMEDIES.put(
        "data path address is gone",
        new ByHand("only the user knows the right address", "skep swarm readdress"));
    keys("disk is full", "i1y", "image prune", "remove unused images");
    keys("disk has no inodes", "i1y", "image prune", "remove unused images");
    REMEDIES.put(
        "Engine hangs", new ByHand("it needs root on the host", "repair its Docker Engine"));
    REMEDIES.put("disk is read-only", new ByHand("it needs root on the host", "sudo dmesg"));
    REMEDIES.put(
        "conntrack table is full", new ByHand("it needs root on the host", "raise the sysctl"));
    keys("task crashes", "i1y", AGAIN, "does not try again by itself");
    keys("image is missing", "i1web:2\n", "service update --detach web --image web:2", "--image");
    keys("update crashes", "by", ROLLBACK, "nginx:1.27 -> nginx:1.26");
    keys("crash a day after an update", "i1y", AGAIN, "start it again");
    keys("crash after a rollback", "i1y", AGAIN, "start it again");
    keys("job fails", "i1y", "job run --detach web", "run the job again");
    keys("no node fits", "i1n2\n", "node update --label-add gpu=yes n2", "gpu=yes");
    keys("data waits for a decision", "i1y", "volume home data n2", "use the copy of data on n2");
    keys("idle node dies", "i3new\n", "bootstrap replace n2 root@new", "root@new");
    keys(
        "node of a pinned task dies",
        "i3y",
        "service update --detach --constraint-rm node.hostname==n2 web",
        "No ready node meets it");
    keys("node with the data dies after an update", "i4new\n", "bootstrap replace n2 root@new", "");
    REMEDIES.put("most requests fail", BUG);
    keys("requests fail after an update", "by", ROLLBACK, "nginx:1.27 -> nginx:1.26");
    REMEDIES.put(
        "route is closed",
        new ByHand("only the user knows what the labels mean", "correct the route's labels"));
    REMEDIES.put("proxy does not run", HOST);
    REMEDIES.put("port is taken", new ByHand("skep does not stop other programs", "free the port"));
    REMEDIES.put("certificate is refused", ACME);
    REMEDIES.put("certificate has expired", ACME);
    REMEDIES.put("certificate expires soon", ACME);
    REMEDIES.put(
        "a network is half-written",
        new ByHand("it needs root on the host", "sudo systemctl stop"));
    REMEDIES.put("two networks lack WireGuard", HOST);
    REMEDIES.put(
        "a path is blocked", new ByHand("skep changes no provider's firewall", "4789/udp"));
    keys("data is missing", "i1n2\n", "volume home --empty data n2", "--empty");
    keys("leftover copy", "i2y", "volume home data n2", "use the leftover copy of data on n2");
    REMEDIES.put(
        "bind mount was left behind",
        new ByHand("skep does not own the files of a bind mount", "copy the files"));
    for (var fault :
        List.of(
            "task is killed for memory",
            "task was killed for memory, and runs again",
            "child is killed for memory")) {
      keys(fault, "i1y", "service update --limit-memory 32M web", "double the memory limit");
    }

    var exit = "task: non-zero exit (1)";
    add("crash loop", () -> new FaultySwarm().restartedAfter(exit, exit).view(), BUG);
    add(
        "a lasting share of requests fails",
        () -> new FaultySwarm().route("failing", "12% of the requests failed").view(),
        BUG);
    add(
        "manager does not take part",
        () -> Views.view(Views.status(2), Views.node("m1", "ready"), Views.node("m3", "ready")),
        new ByHand("the cause is on its host or in the network", "start its host if that is off"));
    add(
        "dead host with a standby copy",
        () -> deadHome(STANDBY.formatted("ready") + "," + BACKUP.formatted("s3:b")),
        new ByKeys("i3", "volume promote data", "on m1, which is 2m old"));
    add(
        "dead host whose standby copy is dead too",
        () -> deadHome(STANDBY.formatted("down") + "," + BACKUP.formatted("s3:b")),
        new ByKeys("i3", "volume restore --node m1 data", "last backup, which is 9h old"));
    add(
        "dead host with its backups",
        () -> deadHome(BACKUP.formatted("/backups")),
        new ByKeys("i3m1\n", "volume home --empty data m1", "--empty"));
    add(
        "dead host is not replaced",
        () -> new FaultySwarm().nodeDown().view(),
        new ByKeys("i4n2\n", "node rm n2", "No service needs data on it"));
    add(
        "data has diverged",
        () ->
            with(
                volume(
                    "'Copies':[{'NodeID':'n2-id','Node':'n2','NodeState':'ready','Exists':true,"
                        + "'Role':'set-aside','DivergedAt':'2026-01-01T11:00:00Z'}]")),
        new ByKeys(
            "i1y",
            "volume backup --copy n2 data data-n2.tar && volume prune --diverged data --copy n2",
            "current directory"));
    add(
        "backup fails",
        () -> with(volume("'Backup':{'Volume':'data','Failure':'locked'}")),
        new ByKeys("i1y", "volume backup data", "back up now"));
    add(
        "verification fails",
        () -> with(volume("'Backup':{'Volume':'data','Verification':{'Failure':'empty'}}")),
        new ByKeys("i1y", "volume backup data && volume verify data", "scratch space"));
    add(
        "pushed image is lost",
        () ->
            with(
                new SwarmData(
                    List.of(),
                    List.of(),
                    List.of(
                        json(
                            ImageUse.class,
                            "{'Named':true,'Services':['web'],'Image':{'ID':'sha256:1','Name':"
                                + "'app:1','Variants':[{'Platform':{},'Config':'c'}]}}")))),
        new ByKeys("i1y", "image push app:1", "the same build"));
    add(
        "own certificate expires",
        () -> {
          var own =
              Certificate.of("c1", NOW, "shop.lan", CertificateSource.GIVEN)
                  .withNotAfter(Optional.of(NOW.plus(Duration.ofDays(1))));
          return after(
              new FaultySwarm(), new SwarmNews.Changed(new ObjectChange(9, NOW, false, own, "")));
        },
        new ByKeys("i1c.pem k.pem\n", "certificate add shop.lan c.pem k.pem", "shop.lan"));
  }

  private static void keys(String fault, String keys, String command, String says) {
    REMEDIES.put(fault, new ByKeys(keys, command, says));
  }

  private static void add(String title, Supplier<SwarmView> fault, Remedy remedy) {
    FAULTS.put(title, fault);
    REMEDIES.put(title, remedy);
  }

  private static SwarmView deadHome(String fields) {
    var copies =
        ",'Problem':'volume data is on n2','Copies':[{'NodeID':'n2-id','Node':'n2',"
            + "'NodeState':'down','Role':'home','Exists':true}]";
    return after(
        new FaultySwarm().nodeDown().waiting("volume data is on n2"),
        new SwarmNews.DataRead(volume(fields + copies)));
  }

  private static SwarmData volume(String fields) {
    var text = "{'Name':'data','Type':'local','State':'ok','Services':['web']," + fields + "}";
    return new SwarmData(List.of(json(VolumeInfo.class, text)), List.of(), List.of());
  }

  private static SwarmView with(SwarmData data) {
    return after(new FaultySwarm(), new SwarmNews.DataRead(data));
  }

  private static SwarmView after(FaultySwarm swarm, SwarmNews news) {
    return swarm.view().after(List.of(news), NOW);
  }

  private static <T> T json(Class<T> type, String text) {
    return ModelJson.read(type, text.replace('\'', '"'));
  }

  static Stream<Map.Entry<String, Supplier<SwarmView>>> faults() {
    return FAULTS.entrySet().stream();
  }

  @Test
  void every_kind_of_problem_is_injected() {
    assertThat(FAULTS.values().stream().flatMap(fault -> fault.get().problemList(NOW).stream()))
        .extracting(Problem::subject)
        .containsAll(Arrays.asList(Problem.Subject.values()));
  }

  @ParameterizedTest
  @MethodSource("faults")
  void the_line_offers_a_key_or_says_what_to_do(Map.Entry<String, Supplier<SwarmView>> fault) {
    var dash = new DashDriver(NOW).handle(new DashEvent.SwarmChanged(fault.getValue().get()));
    var rows = TroubleTable.of(dash.model().dashRows()).items();
    assertThat(rows).as(fault.getKey()).hasSize(1);
    var row = rows.getFirst();
    var offered = dash.model().keys().key(row.help());
    assertThat(dash.screen()).contains(offered + " " + row.does());

    switch (Optional.ofNullable(REMEDIES.get(fault.getKey()))
        .orElseThrow(() -> new AssertionError("add a row for: " + fault.getKey()))) {
      case ByKeys(var keys, var command, var says) -> {
        assertThat(keys).as(fault.getKey()).startsWith(offered);
        dash.type(keys.substring(0, keys.length() - 1));
        assertThat(dash.screen()).contains(says);
        assertThat(dash.takeCommands()).isEmpty();
        assertThat(dash.type(keys.substring(keys.length() - 1)).takeCommands())
            .as(fault.getKey())
            .containsExactly(command);
        List.of(command.split(" && ", -1)).forEach(RepairOffersTest::parse);
      }
      case ByHand(var why, var advice) -> {
        assertThat(row.repair().steps()).as(why).isEmpty();
        assertThat(dash.screen()).contains(advice);
        assertThat(dash.type("i").screen()).contains("Repair ").containsIgnoringCase(advice);
        if (row.does().equals("logs")) {
          assertThat(dash.type("q" + offered).calls)
              .anyMatch(call ->
                  call instanceof DashCall.ReadLogs(var all)
                      && all.stream()
                          .anyMatch(it -> it.subject().about().equals(Ref.service("web-id"))));
        }
      }
    }
  }

  /// The objects of these faults lack most of their fields.
  @ParameterizedTest
  @MethodSource("faults")
  void no_view_of_a_fault_prints_null(Map.Entry<String, Supplier<SwarmView>> fault) {
    var changed = new DashEvent.SwarmChanged(fault.getValue().get());
    for (var view : "ov nodes svc tasks in raft map routes vol old jobs img".split(" ", -1)) {
      var dash = new DashDriver(NOW).handle(changed).type(":" + view + "\n");
      assertThat(dash.screen()).as(view).doesNotContain("null");
      for (var key : List.of("i", "d", "\n")) {
        var next = new DashDriver(dash.model()).type(key);
        assertThat(next.screen()).as(view).doesNotContain("null");
      }
    }
  }

  private static void parse(String line) {
    var words = ShellWords.split(line);
    var command = CommandsForTests.table().find(words.subList(0, 2)).orElseThrow();
    var _ = CommandLineReader.read(command, words.subList(2, words.size()));
  }
}
