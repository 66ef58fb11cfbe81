package skep.core.rehearse;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.core.orchestrator.Dirty;
import skep.core.reconcile.Pass;
import skep.core.reconcile.World;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.core.volumes.VolumeFacts;
import skep.model.Cluster.JoinTokens;
import skep.model.ModelJson;
import skep.model.RootKey;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.VolumeSpec;

/// What leaves the managers: no secret, and all that the scheduler needs.
class StateCopyTest {
  private static final ServiceSpec FULL_OF_SECRETS =
      ModelJson.read(
          ServiceSpec.class,
          """
          {"Name":"app","Labels":{"traefik.http.middlewares.a.basicauth.users":"hush","tenant":"acme"},
           "Mode":{"Replicated":{"Replicas":2}},
           "TaskTemplate":{"LogDriver":{"Name":"splunk","Options":{"splunk-token":"hush"}},
             "ContainerSpec":{"Image":"app:1","Env":["PASSWORD=hush"],"Command":["hush"],
               "Args":["--key=hush"],"Labels":{"key":"hush"},"Healthcheck":{"Test":["CMD","hush"]},
               "Privileges":{"CredentialSpec":{"File":"hush"}},"PullOptions":{"RegistryAuth":"hush"},
               "Mounts":[
                 {"Source":"share","Target":"/a","VolumeOptions":{"DriverConfig":{"Name":"local",
                   "Options":{"type":"cifs","device":"//me:hush@nas/a","o":"password=hush"}}}},
                 {"Source":"tmp","Target":"/b",
                  "VolumeOptions":{"Labels":{"skep.scratch":"true","key":"hush"}}},
                 {"Source":"{{.Service.Labels.tenant}}-{{.Task.Slot}}","Target":"/c"}]}}}
          """);

  private final SampleHosts swarm = new SampleHosts(3, 3).run(FULL_OF_SECRETS);
  private final World world = swarm.world;

  @Test
  void no_secret_leaves_the_managers() {
    var cluster = StoredObjects.cluster();
    var options = new TreeMap<>(Map.of("o", "hush"));
    world.put(
        cluster
            .withJoinTokens(Optional.of(new JoinTokens("hush", "hush")))
            .withSpec(cluster.spec().withWebhook(Optional.of("https://chat.test/hush"))),
        RootKey.first(world.now(), "certificate", "hush", "hush"),
        Volume.named("nas", world.now()).withSpec(new VolumeSpec("sshfs", options, options)));
    world.report(world.state().tasks().firstKey(), TaskState.FAILED, "bad password hush");
    world.image("app", "app:2");
    world.settle();

    assertThat(swarm.json()).contains("app:2", "nas").doesNotContain("hush");
  }

  @Test
  void a_pass_over_the_copy_has_nothing_to_decide() {
    world.template("app", task -> task.withForceUpdate(1));
    world.run();
    world.pass(Duration.ofMinutes(1));
    world.run();
    var state = swarm.copy().state();

    var plan = Pass.run(new Draft(state), Dirty.everything(state), world.now(), () -> "new");

    assertThat(plan.decisions()).isEmpty();
    assertThat(state.tasks().values()).hasSize(2).allMatch(Task::isLive);
  }

  @Test
  void volumes_stay_what_they_are() {
    var copy = swarm.copy().state();
    for (var task : world.state().tasks().values()) {
      var copied = copy.task(task.id()).orElseThrow();
      assertThat(new VolumeFacts(copy).mounts(copied).stream().map(user -> user.use()))
          .hasSize(3)
          .isEqualTo(
              new VolumeFacts(world.state())
                  .mounts(task).stream().map(user -> user.use()).toList());
    }
  }

  @Test
  void a_task_stays_outdated_when_only_its_environment_differs() {
    world.template("app", task -> task.withContainerSpec(task.containerSpec().withEnv(List.of())));
    var copy = swarm.copy().state();
    var service = copy.service("app").orElseThrow();

    assertThat(copy.tasks().values())
        .hasSize(2)
        .allMatch(task -> service.isOutdated(task, copy::node));
  }
}
