package skep.cluster.node;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.testing.Obeys;
import skep.client.ReportedProblem;
import skep.cluster.api.Greeting;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.http.GroupClient;
import skep.cluster.ca.SignedText;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.manager.ManagerRuntime;
import skep.common.UserError;
import skep.core.dispatch.EpochRule.Sighting;
import skep.health.ProblemKind;
import skep.model.KeptWrites;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Volume.Marker;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.model.Epoch;
import skep.shell.Run;
import skep.shell.bootstrap.LocalHosts;

/// The two sides of a recovery meet. They are kept apart by running one at a time.
@Tag("lab")
final class TwoSidesTest extends NodesTest {
  @Obeys("writes-left-behind")
  @Test
  void removed_hosts_that_went_on_stop_and_their_writes_are_reported() throws Exception {
    form("m2", "m3", "w1");
    skep(
        "m1",
        "service create -d --name web --constraint node.hostname==w1 --mount src=data,dst=/data nginx");
    await("the database runs", () -> running("m1") == 1);
    var removed = certificateOf("m2");
    var worker = certificateOf("w1");
    recoverWithout("m2", "m3", "w1");
    skep("m1", "node rm --force m2 m3 w1");
    skep("m1", "volume home --empty --confirm data data m1");
    goOnWithoutM1("m2", "m3", "w1");
    await("the second database runs", () -> engine("w1").runningCount() == 1);

    boot("m1");

    for (var name : List.of("m2", "m3", "w1")) {
      await(name + " has left", () -> info(name).state() == LocalState.INACTIVE);
    }
    assertThat(engine("w1").containers().join()).isEmpty();
    assertThat(engine("w1").volumes().list().join()).containsKey("data");
    try (var files = Files.walk(directory("m2"))) {
      assertThat(files).anyMatch(file -> file.toString().matches(".*/aside-.*/raft.log"));
    }
    await("all three are reported", () -> writes().size() == 3);
    assertThatItLearnsOnlyTheEpoch(removed, worker);
    turnOff("m1");
    boot("m1");
    await(
        "the report outlasts a restart",
        () -> manager("m1").group().hasQuorum() && writes().size() == 3);
    assertThat(skep("m1", "swarm status"))
        .contains(
            "w1 may hold writes that this swarm lacks, in volume data",
            "the old log of m2 holds changes that this swarm lacks");
    assertThat(Run.live(api("m1"), "doctor").out())
        .contains("create network late", "skep volume backup --copy w1 data data-w1.tar")
        .contains("on w1, run the command")
        .doesNotContain("create service web");

    join("w1", tokens().worker());
    await("the copy is within reach", () -> skep("m1", "volume ls").contains("w1 (leftover)"));
    assertThat(writes()).hasSize(3).noneMatch(problem -> problem.fix().contains("join-token"));
    writes().forEach(problem -> skep("m1", command(problem.fix(), "node forget")));
    assertThat(writes()).isEmpty();
    Run.live(api("m1"), "node forget w1").exits(3);
  }

  private void assertThatItLearnsOnlyTheEpoch(SwarmTls removed, SwarmTls worker)
      throws IOException {
    var later = new Epoch(9, "later");
    var epoch = manager("m1").epoch();
    var met = Optional.of(new Sighting(later, info("m1").nodeId(), address("m1")));
    var anonymous = removed.withoutCertificate();
    try (var client = new GroupClient(() -> anonymous)) {
      for (var claimed : List.of(later, epoch)) {
        var text = ModelJson.write(new Greeting(claimed, address("m2"), met, Optional.empty()));
        var signed = SignedText.of(text, removed.identity());
        assertThat(client.greet(address("m1"), signed).join().epoch()).isEqualTo(epoch);
        for (var invalid :
            List.of(
                SignedText.of(text, worker.identity()),
                new SignedText(text + " ", signed.chainPem(), signed.signature()),
                new SignedText(text, "", ""))) {
          assertThatThrownBy(client.greet(address("m1"), invalid)::join)
              .hasMessageContaining("a manager's signature is needed");
        }
      }
      assertThatThrownBy(client.ask(address("m1"), later)::join)
          .hasMessageContaining("certificate");
    }
    // Routes, sessions and transfers are all behind the handshake of the swarm port.
    var own = HostPort.parse(address("m1"), 0);
    for (int port : List.of(own.port(), Addresses.raftPort(own.port()))) {
      try (var socket = removed.forManagers().getSocketFactory().createSocket(own.host(), port)) {
        assertThatThrownBy(() -> socket.getInputStream().read()).isInstanceOf(IOException.class);
      }
    }
    skep("m1", "network create still-led");
  }

  @Test
  void four_of_five_managers_that_went_on_all_retire() throws Exception {
    String[] others = {"m2", "m3", "m4", "m5"};
    form(others);
    recoverWithout(others);
    goOnWithoutM1(others);

    boot("m1");

    for (var name : others) {
      await(name + " is outdated", () -> info(name).error().startsWith("this manager is outdated"));
      await(name + " follows m1", () -> isIn("m1", info(name).nodeId(), NodeState.READY));
    }
    await("their logs are reported", () -> writes().size() == 4);
  }

  @Test
  void managers_that_were_really_off_hold_no_writes() throws Exception {
    form("m2", "m3");
    skep("m1", "network create early");
    recoverWithout("m2", "m3");
    skep("m1", "node rm --force m2 m3");

    boot("m2", "m3");

    for (var name : List.of("m2", "m3")) {
      await(name + " has left", () -> info(name).state() == LocalState.INACTIVE);
    }
    assertThat(state("m1").all(KeptWrites.KIND)).isEmpty();
  }

  @Obeys("two-swarms")
  @Test
  void a_drill_is_reported_and_stops_nothing_even_without_a_quorum() throws Exception {
    form("m2");
    var backup = daemon("m1").node().recoveryControl().backup().join();
    turnOff("m1", "m2");
    start("n1");
    var request = new RestoreRequest(address("n1"), address("n1"), backup);
    daemon("n1").node().recoveryControl().restore(request).join();

    boot("m1");
    await("it has long had no leader", () -> manager("m1").group().leaderless().toSeconds() > 11);
    boot("m2");
    await("it has a quorum", () -> manager("m1").group().hasQuorum());
    // One request may time out on a busy machine.
    await(
        "m1 has heard of the drill's epoch",
        () -> manager("n1").reports().ask(address("m1")).handle((_, e) -> e == null).join());

    skep("m1", "network create still-led");
    var problem = problems("m1", ProblemKind.TWO_SWARMS).getFirst();
    assertThat(problem.text()).contains(address("n1"));
    assertThat(Run.live(api("m1"), "status").exits(1).err()).contains("there are two swarms");
    skep("n1", command(problem.fix(), "swarm leave") + " --yes");
    await("the problem ends", () -> problems("m1", ProblemKind.TWO_SWARMS).isEmpty());
  }

  @Test
  void two_recoveries_report_each_other_until_one_is_kept() throws Exception {
    form("m2");
    recoverWithout("m2");
    turnOff("m1");
    boot("m2");
    daemon("m2").node().recoveryControl().recover(true, "").join();

    boot("m1");

    for (var name : List.of("m1", "m2")) {
      await(name + " reports it", () -> problems(name, ProblemKind.TWO_SWARMS).size() == 1);
    }

    skep(
        "m2",
        "service create -d --name web --constraint node.hostname==m2 --mount src=data,dst=/data nginx");
    await("the other side has data", () -> running("m2") == 1);
    var hosts = new LocalHosts(List.of("m1", "m2"), this::socket);
    assertThatThrownBy(() -> hosts.apply(""))
        .hasMessageContaining("m1 against m2")
        .isInstanceOfSatisfying(
            UserError.class,
            error -> assertThat(error.hint()).contains("`skep bootstrap apply --keep m1`"));

    hosts.apply("m1");

    await("its task stops", () -> engine("m2").runningCount() == 0);
    assertThat(engine("m2").volumes().list().join()).containsKey("data");
    try (var files = Files.walk(directory("m2"))) {
      assertThat(files).anyMatch(file -> file.toString().matches(".*/aside-.*/raft.log"));
    }
    assertThat(hosts.voting("m1")).containsExactly(info("m1").nodeId());
    skep("m1", "node promote m2");
    await("it votes", () -> hosts.voting("m1").contains(info("m2").nodeId()));
    await("there is one swarm", () -> problems("m1", ProblemKind.TWO_SWARMS).isEmpty());
  }

  /// A manager that has just started has no leader for a moment.
  @ParameterizedTest
  @ValueSource(strings = {"m1", "m2"})
  void the_kept_side_keeps_its_data_although_the_other_has_chosen_another_home(String startsLast)
      throws Exception {
    form("m2");
    runDatabaseOn("m1");
    recoverBothSides();
    chooseHomeOnOtherSide("m2");
    bootKeptSide();
    turnOff(startsLast);
    boot(startsLast);
    await("it is a manager", () -> daemon(startsLast).node().manager().isPresent());

    new LocalHosts(List.of("m1", "m2"), this::socket).apply("m1", startsLast);

    assertThatOnlyKeptDataServes("m1", "m2");
  }

  @Test
  void the_kept_side_keeps_its_data_although_no_manager_of_the_other_runs() throws Exception {
    form("m2", "w1");
    runDatabaseOn("m1");
    turnOff("w1");
    recoverBothSides();
    boot("w1");
    await("it follows m2", () -> isIn("m2", info("w1").nodeId(), NodeState.READY));
    chooseHomeOnOtherSide("w1");
    turnOff("m2");
    bootKeptSide();

    new LocalHosts(List.of("m1", "w1"), this::socket).apply("m1");

    assertThatOnlyKeptDataServes("m1", "w1");
  }

  @Test
  void the_kept_side_keeps_its_data_although_the_other_log_lacks_the_newest_marker()
      throws Exception {
    form("m2");
    runDatabaseOn("m1");
    recoverBothSides();
    chooseHomeOnOtherSide("m2");
    bootKeptSide();
    var volumes = engine("m2").volumes();
    var id = requireNonNull(volumes.list().join().get("data")).marker().orElseThrow().id();
    volumes.mark("data", new Marker(id, 5)).join();

    new LocalHosts(List.of("m1", "m2"), this::socket).apply("m1");

    assertThatOnlyKeptDataServes("m1", "m2");
  }

  @Test
  void an_old_copy_that_the_other_side_has_used_again_is_not_pruned() throws Exception {
    form("m2");
    runDatabaseOn("m2");
    skep("m1", "volume mv --yes data m1");
    await("the old data is set aside", () -> skep("m1", "volume ls").contains("m2 (set-aside)"));
    recoverBothSides();
    chooseHomeOnOtherSide("m2");
    await("it has marked that data", () -> generation("m2") > generation("m1"));
    bootKeptSide();

    new LocalHosts(List.of("m1", "m2"), this::socket).apply("m1");

    assertThatOnlyKeptDataServes("m1", "m2");
  }

  @Test
  void the_kept_side_keeps_its_data_in_a_volume_with_two_homes() throws Exception {
    form("m2", "w1");
    for (var home : List.of(Map.entry("web", "m1"), Map.entry("other", "w1"))) {
      skep(
          "m1",
          "service create -d --name %s --constraint node.hostname==%s --mount src=data,dst=/data nginx"
              .formatted(home.getKey(), home.getValue()));
      await("it has data", () -> generation(home.getValue()) > 0);
    }
    recoverBothSides("w1");
    skep("m2", "service update -d --constraint-rm node.hostname==m1 web");
    chooseHomeOnOtherSide("m2 --service web");
    bootKeptSide();
    boot("w1");

    new LocalHosts(List.of("m1", "m2", "w1"), this::socket).apply("m1");

    assertThatOnlyKeptDataServes("m1", "m2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void no_node_returns_while_the_kept_data_is_on_a_node_that_is_down(boolean comesBack)
      throws Exception {
    form("m2", "w1");
    runDatabaseOn("w1");
    recoverBothSides("w1");
    chooseHomeOnOtherSide("m2");
    bootKeptSide();
    await(
        "the new leader misses w1",
        () ->
            state("m1").nodes().values().stream()
                .noneMatch(it -> it.name().equals("w1") && isIn("m1", it.id(), NodeState.READY)));
    var hosts = new LocalHosts(List.of("m1", "m2"), this::socket);

    var refusal = catchThrowableOfType(UserError.class, () -> hosts.apply("m1"));

    assertThat(refusal).hasMessageContaining("volume data on w1");
    assertThat(manager("m2").group().hasQuorum()).isTrue();
    if (comesBack) {
      boot("w1");
      await("it is back", () -> isIn("m1", info("w1").nodeId(), NodeState.READY));
      hosts.apply("m1");
      assertThatOnlyKeptDataServes("w1", "m2");
    } else {
      skep("m1", command(refusal.hint(), "node rm"));
      hosts.apply("m1");
      await("the other data serves", () -> running("m1") == 1 && engine("m2").runningCount() == 1);
    }
  }

  private void runDatabaseOn(String home) {
    skep("m1", "volume create --node %s data".formatted(home));
    skep("m1", "service create -d --name web --mount src=data,dst=/data nginx");
    await("the task runs", () -> running("m1") == 1 && generation(home) == 1);
  }

  /// Recovers m1, turns it off with its `workers`, and recovers m2.
  private void recoverBothSides(String... workers) throws Exception {
    await("both logs have it", () -> state("m2").revision() == state("m1").revision());
    recoverWithout("m2");
    for (var name : workers) {
      await(name + " follows m1", () -> memberEpoch(name).equals(manager("m1").epoch()));
    }
    turnOff(workers);
    turnOff("m1");
    boot("m2");
    daemon("m2").node().recoveryControl().recover(true, "").join();
  }

  private Epoch memberEpoch(String name) {
    return daemon(name).node().recoveryControl().memberState().join().epoch();
  }

  /// @param choice a node, and options of `volume home`
  private void chooseHomeOnOtherSide(String choice) {
    var home = choice.split(" ", 2)[0];
    await(
        "the kept side is down",
        () ->
            state("m2").nodes().values().stream()
                .allMatch(it -> isIn("m2", it.id(), NodeState.DOWN) || isOnOtherSide(it)));
    skep("m2", "volume home --empty --confirm data data  " + choice);
    await("the other side has data", () -> running("m2") == 1 && generation(home) > 1);
  }

  private static boolean isOnOtherSide(Node node) {
    return !node.name().equals("m1") && node.status().state() == NodeState.READY;
  }

  private void bootKeptSide() throws IOException {
    boot("m1");
    await("the kept side works", () -> manager("m1").group().hasQuorum());
  }

  private void assertThatOnlyKeptDataServes(String kept, String other) {
    await(
        () -> "a leftover in " + skep("m1", "volume inspect data"),
        () -> skep("m1", "volume ls").contains(other + " (leftover)"));
    await(
        "only the kept data serves",
        () -> engine(kept).runningCount() == 1 && engine(other).runningCount() == 0);
    skep("m1", "volume prune --yes");
    assertThat(generation(other)).isGreaterThan(1);
  }

  private long generation(String name) {
    return Optional.ofNullable(engine(name).volumes().list().join().get("data"))
        .flatMap(it -> it.marker())
        .map(it -> it.generation())
        .orElse(0L);
  }

  private void form(String... others) throws Exception {
    start("m1");
    daemon("m1").node().init(init("m1", false)).join();
    for (var name : others) {
      start(name);
      join(name, name.startsWith("m") ? tokens().manager() : tokens().worker());
    }
  }

  private void recoverWithout(String... others) throws Exception {
    turnOff(others);
    await("the majority is lost", () -> manager("m1").group().leader().isEmpty());
    daemon("m1").node().recoveryControl().recover(false, "").join();
  }

  private void goOnWithoutM1(String... others) throws Exception {
    turnOff("m1");
    boot(others);
    await("they have a leader", () -> manager("m2").group().hasQuorum());
    skep("m2", "network create late");
    for (var name : others) {
      await(
          name + " has the change",
          () ->
              !name.startsWith("m")
                  || state(name).all(Network.KIND).values().stream()
                      .anyMatch(it -> it.name().equals("late")));
    }
  }

  private void turnOff(String... names) throws Exception {
    EmbeddedNodes.closeAll(Stream.of(names).map(this::taken).toList());
  }

  private ManagerRuntime manager(String name) {
    return (ManagerRuntime) daemon(name).node().manager().orElseThrow();
  }

  private SwarmTls certificateOf(String name) {
    var identity = daemon(name).node().tls().orElseThrow().identity();
    return new SwarmTls(identity, _ -> false, InstantSource.system());
  }

  private List<ReportedProblem> writes() {
    return problems("m1", ProblemKind.WRITES_LEFT_BEHIND);
  }

  private List<ReportedProblem> problems(String name, ProblemKind kind) {
    return manager(name).reportedProblems().join().stream()
        .filter(problem -> problem.kind().equals(kind.word()))
        .toList();
  }

  private static String command(String advice, String start) {
    var commands = Pattern.compile("`skep (" + start + "[^`]*)`").matcher(advice);
    return commands.results().findFirst().orElseThrow().group(1);
  }

  private String skep(String name, String line) {
    var run = Run.live(api(name), line).exits(0);
    return run.out() + run.err();
  }
}
