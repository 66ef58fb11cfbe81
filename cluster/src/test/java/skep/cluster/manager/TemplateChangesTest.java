package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.SampleGroup;
import skep.core.reconcile.World;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.store.Draft;
import skep.health.GroupView;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.TaskImage;
import skep.model.TaskSpec;

/// Which updates of a service replace its tasks.
final class TemplateChangesTest {
  private static final String OLD = "sha256:" + "a".repeat(64);
  private static final String NEW = "sha256:" + "b".repeat(64);

  private static final GroupView GROUP = SampleGroup.alone();

  private final World world = new World().nodes("n1");

  private Service web() {
    return world.state().service("web").orElseThrow();
  }

  private void update(TaskSpec template) {
    var draft = new Draft(world.state());
    new ControlHandler(draft, world.now(), () -> "id", GROUP)
        .handle(
            new ControlRequest.UpdateService(
                "web", web().version().index(), web().spec().withTaskTemplate(template)));
    world.commit(draft);
    world.run();
  }

  private List<String> live() {
    return world.state().tasks().values().stream().filter(Task::isLive).map(Task::id).toList();
  }

  private void reportImage(String id, String digest) {
    var task = world.state().task(id).orElseThrow();
    var image = new TaskImage("sha256:1d", List.of(digest), "");
    var container = ContainerStatus.of("c", 1, 0).withImage(Optional.of(image));
    world.put(task.withStatus(task.status().withContainerStatus(Optional.of(container))));
  }

  @Test
  void a_digest_for_a_tag_replaces_the_tasks_that_do_not_run_it() {
    world.service("web", 3).run();
    reportImage("t1", OLD);
    reportImage("t2", NEW);

    update(web().spec().taskTemplate().withImage("web:1@" + NEW));

    assertThat(live()).containsExactly("t2", "t4", "t5");
    assertThat(web().previousSpec().orElseThrow().taskTemplate().containerSpec().image())
        .as("what a rollback returns to")
        .isEqualTo("web:1@" + OLD);
  }

  private static TaskSpec template(@Nullable String container, @Nullable String rest) {
    var json =
        "{'ContainerSpec':{'Image':'web:1'%s}%s}"
            .formatted(container == null ? "" : "," + container, rest == null ? "" : "," + rest);
    return ModelJson.read(TaskSpec.class, json.replace('\'', '"'));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          'StopGracePeriod':10000000000 | | true
          'StopGracePeriod':0 | | false
          'DNSConfig':{},'Init':false,'Healthcheck':{'Interval':0} | | true
          'Init':true | | false
          'Healthcheck':{'Test':['NONE']} | | false
          'Privileges':{'Seccomp':{'Mode':'default'},'NoNewPrivileges':false} | | true
          'Privileges':{'Seccomp':{'Mode':'unconfined'}} | | false
          | 'RestartPolicy':{'Condition':'any','Delay':5000000000,'MaxAttempts':0,'Window':0} | true
          | 'RestartPolicy':{'Delay':0} | false
          | 'LogDriver':{},'Resources':{'Limits':{}},'Placement':{} | true
          | 'ForceUpdate':1 | false
          """)
  void defaults_that_are_spelled_out_replace_no_task(
      @Nullable String container, @Nullable String rest, boolean isKept) {
    world.service("web", 1).run();

    update(template(container, rest));

    assertThat(live()).containsExactly(isKept ? "t1" : "t2");
  }

  @Test
  void the_order_of_variables_and_mounts_does_not_count() {
    var lists =
        "'Env':['%s=1','%s=1'],'Mounts':[{'Type':'tmpfs','Target':'/%1$s'},{'Type':'tmpfs','Target':'/%2$s'}]";
    world
        .service(
            World.spec("web", ServiceMode.replicated(1))
                .withTaskTemplate(template(lists.formatted("B", "A"), null)))
        .run();

    update(template(lists.formatted("A", "B"), null));

    assertThat(live()).containsExactly("t1");
  }

  @Test
  void a_job_does_not_run_again_for_defaults() {
    world.service(World.spec("web", World.globalJob())).run();

    update(template("'StopGracePeriod':10000000000", null));

    assertThat(live()).containsExactly("t1");
  }
}
