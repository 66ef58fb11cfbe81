package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.reconcile.World;
import skep.core.requests.BackupRequests.BackupChange;
import skep.core.requests.ControlRequest;
import skep.core.volumes.BackupRuns;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ManualState;
import skep.model.ManualState.ManualPhase;
import skep.model.Node.NodeState;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StackOrigin.FileSelection;
import skep.model.StackOrigin.InPlaceSite;
import skep.model.StackOrigin.OriginLocation;
import skep.model.StandbyPolicy;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.model.Volume.Storage;
import skep.model.VolumeBackup;

/// Which replacements of a volume the leader accepts for a project that runs in place on n2.
class ReplacedVolumesTest {
  private static final InPlaceSite SITE = new InPlaceSite("n2", "n2", "/srv");
  private static final ServiceSpec DB = inPlace(DataWorld.spec("app_db", 1, "data", "wal"));
  private static final ServiceSpec READER = inPlace(DataWorld.spec("app_reader", 1, "data"));

  private final DataWorld swarm = new DataWorld();
  private final World world = swarm.world;
  private final CopyingNodes nodes = new CopyingNodes(swarm);

  private static ServiceSpec inPlace(ServiceSpec spec) {
    var labels = new TreeMap<>(spec.labels());
    labels.put(ComposeLabels.MARK, "true");
    labels.put(ComposeLabels.IN_PLACE, SITE.directory());
    return DataWorld.where(SITE.constraint(), spec.withLabels(labels));
  }

  private void site(Optional<InPlaceSite> site) {
    var location = new OriginLocation("", "", "n2", "/srv");
    var files = new FileSelection(List.of(), List.of(), List.of());
    world.put(
        new StackOrigin(
                "app",
                Version.NONE,
                Instant.EPOCH,
                location,
                files,
                Optional.empty(),
                Optional.empty(),
                Optional.empty())
            .withInPlace(site));
  }

  @BeforeEach
  void up() {
    swarm.engineIds.put("n2", "first");
    site(Optional.of(SITE));
    play("up");
  }

  private void set(ServiceSpec spec) {
    var id = world.state().serviceIds().get(spec.name());
    if (id == null) {
      swarm.ask(new ControlRequest.CreateService(spec));
    } else {
      long version = swarm.service(spec.name()).version().index();
      swarm.ask(new ControlRequest.UpdateService(id, version, spec, false));
    }
  }

  private void byHand(ManualPhase phase, String... exit) {
    var task = swarm.live("app_db").getFirst();
    var manual = new ManualState(phase, world.now(), 0, "", Stream.of(exit).findFirst());
    var container = ContainerStatus.of("c", 0, 0).withManual(Optional.of(manual));
    world.put(task.withStatus(task.status().withContainerStatus(Optional.of(container))));
  }

  private void play(String steps) {
    var disk = swarm.disk("n2");
    for (var step : steps.split(" ", -1)) {
      switch (step) {
        case "up" -> set(DB);
        case "reader" -> set(READER);
        case "stop" -> set(DB.withMode(ServiceMode.replicated(0)));
        case "docker-stop" -> byHand(ManualPhase.STOPPED);
        case "docker-start" -> byHand(ManualPhase.RUNNING);
        case "exit" -> byHand(ManualPhase.STOPPED, "task: non-zero exit (255)");
        case "down" -> swarm.deploy();
        case "crash" -> swarm.observe("app_db", TaskState.FAILED, "exit 1");
        case "off" -> swarm.set("n2", NodeState.DOWN);
        case "on" -> swarm.set("n2", NodeState.READY);
        case "rm" -> disk.remove("data");
        case "create" -> disk.put("data", DataWorld.UNMARKED);
        case "untar" -> disk.put("data", DataWorld.marked("of-another-swarm", 7));
        case "unmount" ->
            disk.put(
                "data", new VolumeCopy(Storage.LOCAL, Optional.empty(), true, List.of(), false));
        case "lose-root" -> {
          disk.remove("data");
          swarm.engineIds.put("n2", "second");
        }
        case "up-movable" -> {
          site(Optional.empty());
          set(DataWorld.spec("app_db", 1, "data", "wal"));
        }
        default -> throw new IllegalArgumentException(step);
      }
      if (!step.equals("crash")) {
        swarm.run();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "down rm create up, true",
    "down create up, true",
    "down untar up, true",
    "down rm create rm up, true",
    "stop create up, true",
    "stop rm up, true",
    "docker-stop untar docker-start, true",
    "docker-stop untar, false",
    "docker-stop docker-start untar, false",
    "down off on create up, true",
    "down create up down create up, true",
    "crash lose-root down create up, true",
    "down lose-root up down create up, true",
    "create, false",
    "crash create, false",
    "exit untar docker-start, false",
    "off create on, false",
    "off create on down up, false",
    "stop up off create on, false",
    "reader stop create up, false",
    "down lose-root up, false",
    "down lose-root up down up, false",
    "down lose-root create up, false",
    "down lose-root create up down up, false",
    "down unmount up, false",
    "down create up-movable, false"
  })
  void only_what_was_replaced_after_a_stop_on_purpose_is_accepted(String steps, boolean accepted) {
    play(steps);

    var home = swarm.facts().homes("data").getFirst();
    assertThat(nodes.facts().hasData("data", home)).isEqualTo(accepted);
    assertThat(home.replacement().isPresent()).isEqualTo(accepted);
    assertThat(home.pausedAt()).isEmpty();
    if (accepted) {
      assertThat(home.release()).isEmpty();
      assertThat(swarm.places("app_db")).isEqualTo("n2");
    }
  }

  private void replaceWithStandby(String steps) {
    var labels = new TreeMap<>(Map.of(StandbyPolicy.INTERVAL_LABEL, "1h"));
    swarm.ask(new ControlRequest.UpdateVolume("data", labels, List.of()));
    nodes.succeed();
    play(steps);
    world.pass(Duration.ofHours(2));
    swarm.run();
  }

  @ParameterizedTest
  @CsvSource({"down create up", "down rm up", "down create up down up"})
  void the_standby_copy_keeps_the_earlier_data_until_the_home_is_chosen(String steps) {
    replaceWithStandby(steps);
    assertThat(swarm.places("app_db")).isEqualTo("n2");
    assertThat(nodes.jobs()).isEmpty();

    swarm.home("data", "n2", false);

    assertThat(nodes.jobs()).hasSize(1);
  }

  @Test
  void the_paused_standby_copy_can_be_promoted_and_no_move_overwrites_it() {
    replaceWithStandby("down create up down");
    assertThatThrownBy(() ->
            swarm.ask(
                new ControlRequest.MoveVolume(
                    "data", Optional.empty(), Optional.empty(), List.of())))
        .hasMessageContaining("was replaced");

    swarm.ask(new ControlRequest.PromoteVolume("data", Optional.empty()));
    nodes.finishAll();

    var home = swarm.facts().homes("data").getFirst();
    assertThat(home.nodeId()).isNotEqualTo("n2");
    assertThat(home.pausedAt()).isEmpty();
  }

  private BackupRuns runs() {
    return new BackupRuns(swarm.facts(), world.now(), () -> "run");
  }

  private VolumeBackup anHourLater() {
    world.pass(Duration.ofHours(1));
    runs().changes().forEach(world::put);
    return world.state().object(VolumeBackup.KIND, "wal").orElseThrow();
  }

  @Test
  void a_plan_that_contains_the_volume_is_paused_too() {
    var secret = new FileSpec("pw", new TreeMap<>(), "eA==", Optional.empty(), Optional.empty());
    swarm.ask(new ControlRequest.CreateFile(Secret.KIND, secret));
    var plan = Map.of("repo", "/backups", "password-secret", "pw", "schedule", "@hourly");
    swarm.ask(
        new ControlRequest.ChangeBackup("wal", new BackupChange.StorePlan(new TreeMap<>(plan))));
    var first = anHourLater();
    var result = first.run().orElseThrow().failed("").withTakenAt(Optional.of(world.now()));
    world.put(runs().ended(first, result.withSnapshot("ab")));

    play("down rm up");
    assertThat(anHourLater().run()).isEmpty();
    var byHand = new ControlRequest.ChangeBackup("wal", new BackupChange.StartRun(new TreeMap<>()));
    assertThatThrownBy(() -> swarm.ask(byHand)).hasMessageContaining("backups are paused");
    swarm.home("data", "n2", false);

    assertThat(anHourLater().run()).isPresent();
  }

  @Test
  void a_volume_that_went_back_runs_and_its_copy_is_paused() {
    var labels = new TreeMap<>(Map.of(StandbyPolicy.INTERVAL_LABEL, "10s"));
    swarm.ask(new ControlRequest.UpdateVolume("data", labels, List.of()));
    nodes.goBack("n2", nodes.jobs().getFirst().copy(), "data");
    play("crash");
    swarm.run();

    assertThat(swarm.places("app_db")).isEqualTo("n2");
    assertThat(nodes.jobs()).isEmpty();
    swarm.home("data", "n2", false);
    assertThat(nodes.facts().replaced("data")).hasSize(1);
    assertThat(nodes.jobs()).hasSize(1);
  }
}
