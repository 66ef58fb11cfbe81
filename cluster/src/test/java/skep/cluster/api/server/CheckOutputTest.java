package skep.cluster.api.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.core.history.AccessRecorder;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.ModelJson;
import skep.model.Task.TaskStatus;
import skep.model.User;
import skep.model.User.UserRole;
import skep.model.UserGrants;
import skep.model.UserKey;

/// Who sees what a task's health check has printed.
final class CheckOutputTest {
  private static final String CHECK = "health check exited with 1";
  private static final UserKey KEY = new UserKey("ssh-ed25519", "AAAA", "", Optional.empty());

  @ParameterizedTest
  @CsvSource({"shop,true", "blog,false"})
  void it_is_for_those_who_may_read_the_log(String granted, boolean isShown) {
    var manager = new FakeManager(SampleSwarm.ledBy("n1"));
    manager.write(SampleSwarm::fill);
    manager.write(draft -> {
      var labels = new TreeMap<>(Map.of(ClusterObject.STACK_LABEL, "shop"));
      var task = draft.state().task("t1").orElseThrow();
      var status =
          """
          {"State":"starting","ContainerStatus":{"SkepUnhealthy":"%1$s: hush"},
           "Message":"starting: %1$s: hush",
           "Err":"not healthy yet: %1$s: hush (unhealthy)"}
          """
              .formatted(CHECK);
      var container = task.spec().containerSpec().withLabels(labels);
      draft.put(
          task.withSpec(task.spec().withContainerSpec(container))
              .withStatus(ModelJson.read(TaskStatus.class, status)));
      var web = draft.state().service("s1").orElseThrow();
      var inShop = web.withSpec(web.spec().withLabels(labels));
      var details = List.of(CHECK + ": hush");
      var _ =
          AccessRecorder.record(
              draft,
              HistoryEntry.of(SampleSwarm.T, EntryType.FAILURE, inShop, "task failed", details));
      var grants = new UserGrants(List.of(granted), List.of(), List.of(), List.of(), List.of());
      draft.put(new User("ann", Version.NONE, SampleSwarm.T, UserRole.VIEW, List.of(KEY), grants));
    });
    var node = new FakeNode();
    node.manager = Optional.of(manager);
    var api =
        new SwarmApi(
            node,
            (_, _, _) -> {
              throw new AssertionError("the leader forwards nothing");
            },
            InstantSource.fixed(SampleSwarm.T),
            Runnable::run,
            "0.1",
            LoginAccount.NONE);

    for (var path : List.of("/tasks/t1", "/skep/changes")) {
      var request =
          SampleSwarm.request("GET", path, "").withHeader(ApiRequest.KEY, KEY.fingerprint());
      var text = api.handle(request).join().text();

      assertThat(text).contains(CHECK);
      assertThat(text.contains("hush")).as(path).isEqualTo(isShown);
      assertThat(text.contains(" (unhealthy)")).isEqualTo(path.startsWith("/tasks"));
    }
  }
}
