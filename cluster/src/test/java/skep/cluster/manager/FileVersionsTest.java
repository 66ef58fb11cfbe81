package skep.cluster.manager;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.core.SampleGroup;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.FileVersionReaper;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.requests.Lookup;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.ConfigReference;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.FileTarget;
import skep.model.StoredFile.FileVersion;
import skep.model.StoredFile.Secret;
import skep.model.StoredFile.SecretReference;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;

/// New data under the name of a secret or config: who reads it when, and how long the old stays.
class FileVersionsTest {
  private ClusterState state =
      StoredObjects.applied(
          ClusterState.EMPTY,
          new Batch(0, List.of(new StoreAction.Put(StoredObjects.cluster())), List.of()));
  private int ids;

  /// Commits a request and what the leader deletes afterwards.
  private void ask(ControlRequest request) {
    var draft = new Draft(state);
    var group = SampleGroup.alone();
    new ControlHandler(draft, StoredObjects.T, () -> "id" + ++ids, group).handle(request);
    state = StoredObjects.applied(state, draft.batch());
    reap();
  }

  private void reap() {
    var draft = new Draft(state);
    new FileVersionReaper()
        .reconcile(new Inputs(state, Dirty.everything(state), StoredObjects.T, () -> ""))
        .decisions()
        .forEach(decision -> draft.add(decision.action()));
    state = StoredObjects.applied(state, draft.batch());
  }

  private static FileSpec site(String stack, String text) {
    var labels = new TreeMap<String, String>();
    if (!stack.isEmpty()) {
      labels.put(ClusterObject.STACK_LABEL, stack);
    }
    var data = Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    return new FileSpec("site", labels, data, Optional.empty(), Optional.empty());
  }

  private Config config() {
    return state.all(Config.KIND).values().iterator().next();
  }

  private void write(String text, boolean isRolled) {
    var stack = config().labels().getOrDefault(ClusterObject.STACK_LABEL, "");
    ask(
        new ControlRequest.UpdateFile(
            Config.KIND,
            "site",
            config().version().index(),
            site(stack, text),
            Optional.of(Duration.ZERO).filter(_ -> isRolled)));
  }

  private static ServiceSpec service(String name, String stack) {
    var spec = StoredObjects.spec(name, 1);
    var labels = new TreeMap<String, String>();
    if (!stack.isEmpty()) {
      labels.put(ClusterObject.STACK_LABEL, stack);
    }
    var use = new ConfigReference(new FileTarget("site", "0", "0", 0444), "", "site", "");
    var container = spec.taskTemplate().containerSpec().withConfigs(List.of(use));
    return spec.withLabels(labels)
        .withTaskTemplate(spec.taskTemplate().withContainerSpec(container));
  }

  private ServiceSpec stored(String name) {
    return Lookup.service(state, name).spec();
  }

  /// As Docker's client sends it: without skep's fields.
  private static ServiceSpec byDocker(ServiceSpec spec) {
    var container = spec.taskTemplate().containerSpec();
    return spec.withTaskTemplate(
        spec.taskTemplate()
            .withContainerSpec(
                container.withConfigs(
                    container.configs().stream()
                        .map(use -> new ConfigReference(use.file(), use.id(), use.name(), ""))
                        .toList())));
  }

  private void update(ServiceSpec spec) {
    var service = Lookup.service(state, spec.name());
    ask(new ControlRequest.UpdateService(service.id(), service.version().index(), spec));
  }

  private void rollBack(String name) {
    var service = Lookup.service(state, name);
    ask(
        new ControlRequest.UpdateService(
            service.id(), service.version().index(), service.previousSpec().orElseThrow(), true));
  }

  private String read(String service) {
    var use = stored(service).taskTemplate().containerSpec().configs().getFirst();
    return new String(state.fileData(use).orElseThrow().bytes(), UTF_8);
  }

  private int earlierVersions() {
    return state.all(FileVersion.KIND).size();
  }

  @BeforeEach
  void two_services_use_the_config_of_a_stack() {
    ask(new ControlRequest.CreateFile(Config.KIND, site("shop", "one")));
    ask(new ControlRequest.CreateService(service("shop_web", "shop")));
    ask(new ControlRequest.CreateService(service("other", "")));
  }

  @Test
  void a_deployment_by_dockers_client_rolls_the_services_of_the_stack_only() {
    write("two", false);
    assertThat(read("shop_web")).isEqualTo("one");

    update(byDocker(stored("shop_web")));
    update(byDocker(stored("other").withMode(ServiceMode.replicated(3))));

    assertThat(read("shop_web")).isEqualTo("two");
    assertThat(read("other")).as("scaled").isEqualTo("one");
    assertThat(earlierVersions()).isEqualTo(1);
  }

  @Test
  void skeps_client_keeps_the_version_that_it_read() {
    write("two", false);

    update(stored("shop_web").withMode(ServiceMode.replicated(3)));

    assertThat(read("shop_web")).isEqualTo("one");
  }

  @Test
  void a_rollback_brings_the_old_data_back_and_the_old_file_is_the_old_version_again() {
    write("two", false);
    update(byDocker(stored("shop_web")));
    rollBack("shop_web");
    assertThat(read("shop_web")).isEqualTo("one");

    var rolledBack = stored("shop_web");
    write("one", false);
    update(byDocker(rolledBack));

    assertThat(stored("shop_web")).as("no task is replaced").isEqualTo(rolledBack);
  }

  @Test
  void rolling_updates_every_service_that_is_behind_in_the_same_commit() {
    write("two", false);
    write("two", true);

    assertThat(List.of(read("shop_web"), read("other"))).containsOnly("two");
    long revision = Lookup.service(state, "other").version().index();
    write("two", true);
    assertThat(Lookup.service(state, "other").version().index()).isEqualTo(revision);
  }

  @Test
  void data_is_removed_when_no_spec_no_previous_spec_and_no_task_needs_it() {
    var task = StoredObjects.task("t1", "n1").withSpec(stored("other").taskTemplate());
    write("two", true);
    write("three", true);
    assertThat(earlierVersions()).as("two, for rollbacks").isEqualTo(1);

    write("four", false);
    assertThat(earlierVersions()).as("two and three").isEqualTo(2);
    write("five", false);
    assertThat(earlierVersions()).as("nobody read four").isEqualTo(2);

    write("five", true);
    var draft = new Draft(state);
    draft.put(task.withSpec(stored("other").taskTemplate()));
    state = StoredObjects.applied(state, draft.batch());
    write("six", true);
    write("seven", true);
    assertThat(earlierVersions()).as("six for rollbacks, five for the task").isEqualTo(2);

    draft = new Draft(state);
    draft.put(task.withStatus(TaskStatus.of(StoredObjects.T, TaskState.SHUTDOWN, "")));
    state = StoredObjects.applied(state, draft.batch());
    reap();
    assertThat(earlierVersions()).isEqualTo(1);
  }

  @Test
  void a_removed_file_has_its_data_while_a_service_can_be_rolled_back_to_it() {
    write("two", true);
    var remove = new ControlRequest.Remove(Config.KIND, "site");
    assertThatThrownBy(() -> ask(remove))
        .hasMessageEndingWith("config 'site' is in use by the following services: shop_web, other");

    for (var name : List.of("shop_web", "other")) {
      update(StoredObjects.spec(name, 1));
    }
    ask(remove);
    reap();
    assertThat(state.all(Config.KIND)).isEmpty();

    rollBack("shop_web");
    assertThat(read("shop_web")).isEqualTo("two");

    for (int replicas : List.of(2, 3)) {
      for (var name : List.of("shop_web", "other")) {
        update(StoredObjects.spec(name, replicas));
      }
    }
    reap();
    assertThat(earlierVersions()).isZero();
  }

  @Test
  void what_is_sent_must_exist() {
    var use = stored("other").taskTemplate().containerSpec().configs().getFirst();
    var wrong = new ConfigReference(use.file(), use.id(), use.name(), "nosuch");
    var container = stored("other").taskTemplate().containerSpec().withConfigs(List.of(wrong));
    var spec =
        stored("other")
            .withTaskTemplate(stored("other").taskTemplate().withContainerSpec(container));

    assertThatThrownBy(() -> update(spec))
        .hasMessageEndingWith("config site has no data of version nosuch any more");
    assertThatThrownBy(() ->
            ask(
                new ControlRequest.UpdateFile(
                    Config.KIND,
                    "site",
                    config().version().index(),
                    StoredObjects.file("other", "eA=="),
                    Optional.empty())))
        .hasMessageContaining("renaming a config is not supported");
  }

  @Test
  void a_reference_from_before_there_were_versions_means_the_first() {
    ask(new ControlRequest.CreateFile(Secret.KIND, StoredObjects.file("token", "eA==")));
    var secret = state.all(Secret.KIND).values().iterator().next();
    var old = new SecretReference(new FileTarget("t", "0", "0", 0444), secret.id(), "token", "");

    assertThat(state.fileData(old)).contains(secret.spec());
  }
}
