package skep.core.requests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.core.SampleGroup;
import skep.core.deployments.Deployments;
import skep.core.images.NamedImages;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.FileVersionReaper;
import skep.core.orchestrator.Reconciler;
import skep.core.revisions.Releases;
import skep.core.revisions.RevisionKeeper;
import skep.core.revisions.RevisionTrust;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.store.StoredObjects;
import skep.health.GroupView;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.DeploymentBuilder;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StackOrigin.FileSelection;
import skep.model.StackOrigin.OriginLocation;
import skep.model.StoredFile.ConfigReference;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.FileTarget;
import skep.model.StoredFile.FileVersion;
import skep.model.TaskSpec;
import skep.model.Volume;

/// Which revisions are kept, with what, and what a rollback to one changes.
class RollbacksTest {
  private static final GroupView GROUP = SampleGroup.alone();

  private ClusterState state =
      StoredObjects.applied(
          ClusterState.EMPTY,
          new Batch(0, List.of(new StoreAction.Put(StoredObjects.cluster())), List.of()));
  private Instant now = StoredObjects.T;
  private int ids;
  private Optional<StackOrigin> origin = Optional.empty();

  private String ask(ControlRequest request) {
    now = now.plusSeconds(1);
    var draft = new Draft(state);
    var result = new ControlHandler(draft, now, () -> "id" + ++ids, GROUP).handle(request);
    RevisionKeeper.record(
        state, draft, now, service -> Rollbacks.concerns(request, service), Optional.empty());
    new FileVersionReaper()
        .reconcile(new Reconciler.Inputs(draft.state(), Dirty.everything(state), now, () -> ""))
        .decisions()
        .forEach(decision -> draft.add(decision.action()));
    state = StoredObjects.applied(state, draft.batch());
    return result;
  }

  /// @param services `NAME=IMAGE`; `web` reads the config
  private void deploy(String config, String... services) {
    var labels = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop"));
    var data = Base64.getEncoder().encodeToString(config.getBytes(UTF_8));
    var use = new ConfigReference(new FileTarget("site", "0", "0", 0444), "", "site", "");
    var specs = new ArrayList<ServiceSpec>();
    for (var service : services) {
      var parts = service.split("=", -1);
      var container =
          ContainerSpec.ofImage(parts[1])
              .withConfigs(parts[0].equals("web") ? List.of(use) : List.of());
      specs.add(
          StoredObjects.spec(parts[0], 1)
              .withLabels(labels)
              .withTaskTemplate(TaskSpec.of(container)));
    }
    var file = new FileSpec("site", labels, data, Optional.empty(), Optional.empty());
    ask(
        new ControlRequest.DeployStack(
            "shop",
            List.of(),
            List.of(),
            List.of(file),
            specs,
            true,
            List.of(),
            Optional.empty(),
            origin,
            SampleDeploys.TERMS));
  }

  private ContainerSpec container(String service) {
    return Lookup.service(state, service).spec().taskTemplate().containerSpec();
  }

  private String config() {
    return new String(
        state.fileData(container("web").configs().getFirst()).orElseThrow().bytes(), UTF_8);
  }

  private List<Long> numbers(String name) {
    return Rollbacks.history(state, name, name.equals("shop")).numbers();
  }

  @Test
  void the_last_ten_revisions_keep_their_time_image_and_config() {
    for (int i = 1; i <= 12; i++) {
      deploy("v" + i, "web=app:" + i, "db=pg:1");
    }

    assertThat(numbers("web")).hasSize(10).startsWith(3L).endsWith(12L).isEqualTo(numbers("shop"));
    assertThat(numbers("db")).containsExactly(1L);
    assertThat(Rollbacks.history(state, "web", false).time(5))
        .isEqualTo(StoredObjects.T.plusSeconds(5));
    assertThat(NamedImages.of(state).keys()).contains("app:3").doesNotContain("app:2");
    assertThat(state.all(FileVersion.KIND)).hasSize(9);
    assertThatThrownBy(
            () -> ask(new ControlRequest.RollBack("web", false, 2, Duration.ZERO, false, false)))
        .hasMessage(
            "service web has no revision 2 any more; choose one from `skep service revisions web` (oldest 3, current 12)");

    ask(new ControlRequest.RollBack("web", false, 3, Duration.ZERO, false, false));

    assertThat(container("web").image()).isEqualTo("app:3");
    assertThat(config()).isEqualTo("v3");
    assertThat(numbers("web")).endsWith(13L);
  }

  @Test
  void a_stack_returns_as_a_whole_and_later_services_stay() {
    deploy("one", "web=app:1", "db=pg:1");
    assertThat(state.all(ServiceRevision.KIND)).isEmpty();
    deploy("one", "web=app:1", "db=pg:2");
    deploy("two", "web=app:2", "db=pg:3", "cache=redis:1");

    assertThat(Rollbacks.history(state, "shop", true).changes(2))
        .containsExactly("db: Image: pg:1 -> pg:2");
    assertThat(ask(new ControlRequest.RollBack("shop", true, 2, Duration.ZERO, false, false)))
        .contains("cache was created after release 2");

    assertThat(
            List.of(
                container("web").image(),
                container("db").image(),
                config(),
                container("cache").image()))
        .containsExactly("app:1", "pg:2", "one", "redis:1");
    assertThat(numbers("shop")).containsExactly(1L, 2L, 3L, 4L);
  }

  @Test
  void an_automatic_rollback_belongs_to_the_deployment_that_it_undoes() {
    deploy("one", "web=app:1", "db=pg:1");
    deploy("one", "web=app:bad", "db=pg:2");
    var web = Lookup.service(state, "web");
    var draft = new Draft(state);

    draft.put(web.withSpec(web.previousSpec().orElseThrow()).withPreviousSpec(Optional.empty()));
    RevisionKeeper.record(state, draft, now, _ -> false, Optional.empty());
    state = StoredObjects.applied(state, draft.batch());

    assertThat(numbers("web")).containsExactly(1L, 2L, 3L);
    assertThat(numbers("shop")).containsExactly(1L, 2L);
  }

  /// Gives the stack's current revision a verdict.
  private void judge(DeploymentVerdict verdict) {
    var draft = new Draft(state);
    long revision = numbers("shop").getLast();
    Deployments.of(state, "shop").stream()
        .filter(Deployment::isRunning)
        .forEach(it -> draft.put(it.withRevision(revision).withVerdict(verdict)));
    if (verdict == DeploymentVerdict.SUCCEEDED) {
      var deployment =
          DeploymentBuilder.builder()
              .id("shop.1")
              .stack("shop")
              .startedAt(now)
              .cause(DeploymentCause.FILES)
              .verdict(DeploymentVerdict.SUCCEEDED)
              .build();
      state
          .services()
          .values()
          .forEach(service -> RevisionTrust.succeeded(draft, service, deployment));
    }
    state = StoredObjects.applied(state, draft.batch());
  }

  @Test
  void only_the_images_of_what_runs_and_of_the_targets_of_rollbacks_are_required() {
    for (int i = 1; i <= 4; i++) {
      deploy("one", "web=app:" + i, "db=pg:1");
      judge(DeploymentVerdict.SUCCEEDED);
    }
    assertThat(NamedImages.required(state).keys()).containsExactly("app:3", "app:4", "pg:1");

    for (int i = 5; i <= 7; i++) {
      deploy("one", "web=app:" + i, "db=pg:1");
      judge(DeploymentVerdict.FAILED);
    }
    assertThat(NamedImages.required(state).keys())
        .containsExactly("app:4", "app:6", "app:7", "pg:1");
    assertThat(NamedImages.of(state).keys()).hasSize(8);
  }

  private Optional<Long> target() {
    return new Releases(Rollbacks.history(state, "shop", true)).rollbackTarget();
  }

  @Test
  void no_number_of_failures_evicts_the_last_good_release() {
    for (int i = 1; i <= 25; i++) {
      deploy("v" + i, "web=app:" + i, "db=pg:" + (i + 1) / 2);
      judge(i <= 2 ? DeploymentVerdict.SUCCEEDED : DeploymentVerdict.FAILED);
    }
    assertThat(target()).contains(2L);
    assertThat(numbers("shop")).hasSize(11).startsWith(2L, 16L);

    ask(new ControlRequest.RollBack("shop", true, 2, Duration.ZERO, false, false));

    assertThat(List.of(container("web").image(), container("db").image(), config()))
        .containsExactly("app:2", "pg:1", "v2");
  }

  @Test
  void revisions_of_earlier_versions_of_skep_are_judged_by_their_verdict_if_they_have_one() {
    for (int i = 1; i <= 4; i++) {
      deploy("one", "web=app:" + i);
      judge(i == 3 ? DeploymentVerdict.FAILED : DeploymentVerdict.SUCCEEDED);
    }
    var draft = new Draft(state);
    state.all(ServiceRevision.KIND).values().forEach(it -> draft.put(it.withTrust(true)));
    state = StoredObjects.applied(state, draft.batch());
    assertThat(target()).contains(2L);

    var without = new Draft(state);
    Deployments.of(state, "shop").forEach(it -> without.remove(it.kind(), it.id()));
    state = StoredObjects.applied(state, without.batch());
    assertThat(target()).contains(3L);
  }

  private void up(String commit, String... services) {
    origin =
        Optional.of(
            new StackOrigin(
                "shop",
                Version.NONE,
                now,
                new OriginLocation("h/shop", "", "", ""),
                new FileSelection(List.of("compose.yaml"), List.of(), List.of()),
                Optional.of(new RevisionSource(commit, false, "Ann", false, Optional.empty())),
                Optional.empty(),
                Optional.empty()));
    deploy("one", services);
    origin = Optional.empty();
  }

  private List<String> sources(String name) {
    var history = Rollbacks.history(state, name, name.equals("shop"));
    return history.numbers().stream()
        .map(n ->
            history.source(n).commit()
                + (history.source(n).isRollback() ? "<" + history.rollbackTarget(n) : ""))
        .toList();
  }

  @Test
  void revisions_have_the_commit_that_made_them_and_a_rollback_that_of_its_target() {
    up("a", "web=app:1", "db=pg:1");
    var deployed = state.objects();
    up("b", "web=app:1", "db=pg:1");
    assertThat(state.objects()).isEqualTo(deployed);
    assertThat(sources("shop")).containsExactly("a");

    up("c", "web=app:1", "db=pg:2");
    up("d", "web=app:2", "db=pg:2");
    deploy("one", "web=app:3", "db=pg:2");
    ask(new ControlRequest.RollBack("shop", true, 2, Duration.ZERO, false, false));

    assertThat(sources("shop")).containsExactly("a", "c", "d", "", "c<2");
    assertThat(sources("web")).containsExactly("a", "d", "", "a<1");
  }

  @Test
  void an_automatic_rollback_shows_the_commit_that_runs_again() {
    up("a", "web=app:1");
    up("b", "web=app:bad");
    var web = Lookup.service(state, "web");
    var draft = new Draft(state);

    draft.put(
        web.withSpec(web.previousSpec().orElseThrow())
            .withPreviousSpec(Optional.empty())
            .withUpdateStatus(Optional.of(UpdateStatus.rollingBack(now, "failed"))));
    RevisionKeeper.record(state, draft, now, _ -> false, Optional.empty());
    state = StoredObjects.applied(state, draft.batch());

    assertThat(sources("web")).containsExactly("a", "b", "a<1");
    assertThat(sources("shop")).containsExactly("a", "a<1");
  }

  @Test
  void a_first_origin_changes_no_service_and_lasts_as_long_as_a_volume() {
    deploy("one", "web=app:1");
    var services = state.services();
    up("a", "web=app:1");
    assertThat(state.services()).isEqualTo(services);
    assertThat(sources("shop")).containsExactly("");

    var draft = new Draft(state);
    draft.put(Volume.named("shop_data", now));
    state = StoredObjects.applied(state, draft.batch());
    deploy("one");
    assertThat(StackOrigins.current(state)).hasSize(1);

    deploy("one", "web=app:1");
    assertThat(state.all(StackOrigin.KIND)).isEmpty();
  }

  @Test
  void large_revisions_go_oldest_first() {
    for (int i = 1; i <= 10; i++) {
      deploy(i + "x".repeat(1_000_000), "web=app:1");
    }

    assertThat(numbers("web")).hasSize(8).startsWith(3L).endsWith(10L);
  }

  @Test
  void a_restart_is_no_revision_and_a_removed_service_leaves_none() {
    deploy("one", "web=app:1");
    deploy("two", "web=app:2");
    var web = Lookup.service(state, "web");
    ask(
        new ControlRequest.UpdateService(
            "web",
            web.version().index(),
            web.spec().withTaskTemplate(web.spec().taskTemplate().withForceUpdate(1))));
    assertThat(numbers("web")).containsExactly(1L, 2L);

    ask(new ControlRequest.Remove(Service.KIND, "web"));

    assertThat(state.all(ServiceRevision.KIND)).isEmpty();
    assertThat(state.all(FileVersion.KIND)).isEmpty();
  }
}
