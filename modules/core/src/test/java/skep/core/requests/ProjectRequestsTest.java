package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.core.SampleGroup;
import skep.core.revisions.RevisionKeeper;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec;
import skep.model.ProjectSource;
import skep.model.ProjectVariables;
import skep.model.TaskSpec;
import skep.protocol.ProjectChange;
import skep.protocol.ProjectChange.ServicesSource;

class ProjectRequestsTest {
  private ClusterState state =
      StoredObjects.applied(
          ClusterState.EMPTY,
          new Batch(0, List.of(new StoreAction.Put(StoredObjects.cluster())), List.of()));
  private Instant now = StoredObjects.T;
  private int ids;

  private void ask(ControlRequest request) {
    now = now.plusSeconds(1);
    var draft = new Draft(state);
    new ControlHandler(draft, now, () -> "id" + ++ids, SampleGroup.alone()).handle(request);
    RevisionKeeper.record(state, draft, now, _ -> false, Optional.empty());
    state = StoredObjects.applied(state, draft.batch());
  }

  private Version variables() {
    return state
        .object(ProjectVariables.KIND, "shop")
        .map(ProjectVariables::version)
        .orElse(Version.NONE);
  }

  private void up(Version read, String source, String web, String db) {
    var specs =
        Stream.of(Map.entry("web", web), Map.entry("db", db))
            .map(each ->
                StoredObjects.spec(each.getKey(), 1)
                    .withLabels(new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop")))
                    .withTaskTemplate(TaskSpec.of(ContainerSpec.ofImage(each.getValue()))))
            .toList();
    var sources = List.of(new ServicesSource(List.of("web", "db"), source));
    var change =
        new ProjectChange(
            Optional.of(read),
            new TreeMap<>(),
            new TreeMap<>(),
            List.of(),
            sources,
            new TreeMap<>());
    ask(
        new ControlRequest.DeployStack(
            "shop",
            List.of(),
            List.of(),
            List.of(),
            specs,
            false,
            List.of(),
            Optional.of(change),
            Optional.empty(),
            SampleDeploys.TERMS));
  }

  /// As a client that has seen no service.
  private void set(String name, String value) {
    var change =
        new ProjectChange(
            Optional.of(variables()),
            new TreeMap<>(),
            new TreeMap<>(Map.of(name, value)),
            List.of(),
            List.of(),
            new TreeMap<>());
    ask(
        new ControlRequest.DeployStack(
            "shop",
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            false,
            List.of(),
            Optional.of(change),
            Optional.empty(),
            SampleDeploys.TERMS));
  }

  private Optional<String> source(String service) {
    var id = Lookup.service(state, service).labels().getOrDefault(ComposeLabels.SOURCE, "");
    return state.object(ProjectSource.KIND, id).map(ProjectSource::data);
  }

  @Test
  void a_source_follows_rollbacks_and_alone_makes_no_revision() {
    up(Version.NONE, "one", "web:1", "db:1");
    up(Version.NONE, "two", "web:1", "db:1");
    assertThat(Rollbacks.history(state, "shop", true).numbers()).containsExactly(1L);
    assertThat(state.all(ProjectSource.KIND)).hasSize(1);
    up(Version.NONE, "three", "web:2", "db:1");
    up(Version.NONE, "four", "web:3", "db:2");

    ask(new ControlRequest.RollBack("shop", true, 1, Duration.ZERO, false, false));

    assertThat(source("web")).contains("two");
    assertThat(source("db")).contains("three");
  }

  @Test
  void sources_are_bounded_and_go_with_the_stack_while_variables_stay() {
    set("A", "1");
    for (int i = 0; i < 30; i++) {
      up(variables(), "source " + i, "web:" + i, "db:1");
    }
    assertThat(state.all(ProjectSource.KIND)).hasSizeBetween(10, 11);
    up(variables(), "x".repeat(ProjectSource.DATA_MAX + 1), "web:large", "db:1");
    assertThat(source("db")).isEmpty();

    ask(SampleDeploys.of("shop", List.of(), List.of(), List.of(), List.of(), true));

    assertThat(state.all(ProjectSource.KIND)).isEmpty();
    assertThat(state.object(ProjectVariables.KIND, "shop").orElseThrow().stack()).isEqualTo("shop");
  }

  @Test
  void neither_up_nor_a_change_of_variables_undoes_the_other() {
    set("A", "1");
    assertThatThrownBy(() -> up(Version.NONE, "one", "web:1", "db:1"))
        .hasMessageContaining("the variables of shop have changed");
    up(variables(), "one", "web:1", "db:1");
    assertThatThrownBy(() -> set("A", "2"))
        .hasMessageContaining("the services of shop have changed");
  }

  @Test
  void settings_and_unusable_values_are_refused_without_quoting_them() {
    for (var bad :
        List.of(
            Map.entry("COMPOSE_FILE", "hush"),
            Map.entry("A=hush", ""),
            Map.entry("A", "hush\0"),
            Map.entry("A", "hush".repeat(16_000)))) {
      assertThatThrownBy(() -> set(bad.getKey(), bad.getValue()))
          .isInstanceOf(ControlException.class)
          .hasMessageNotContaining("hush");
    }
    List.of("A", "B", "C", "D").forEach(name -> set(name, "x".repeat(60_000)));
    assertThatThrownBy(() -> set("E", "x".repeat(60_000))).hasMessageContaining("256 KiB");
  }
}
