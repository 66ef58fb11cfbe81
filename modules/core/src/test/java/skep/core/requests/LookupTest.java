package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescriptionBuilder;
import skep.model.Service;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.TaskState;

class LookupTest {
  private final ClusterState state =
      with(
          StoredObjects.service("abc1", "web"),
          StoredObjects.service("abd2", "abc"),
          StoredObjects.service("web", "other"),
          StoredObjects.service("b", "b2"),
          StoredObjects.service("b2", "x"),
          StoredObjects.node("n1", NodeRole.WORKER),
          twin("n2"),
          twin("n3"),
          StoredObjects.task("t11", "n1"),
          StoredObjects.task("t12", "n1"));

  private static ClusterState with(ClusterObject... objects) {
    var draft = new Draft(ClusterState.EMPTY);
    for (var object : objects) {
      draft.put(object);
    }
    return draft.state();
  }

  private static Node twin(String id) {
    var like = StoredObjects.node("twin", NodeRole.WORKER).description();
    return StoredObjects.node(id, NodeRole.WORKER)
        .withDescription(
            NodeDescriptionBuilder.builder()
                .hostname("twin")
                .platform(like.platform())
                .resources(like.resources())
                .engine(like.engine())
                .tlsInfo(like.tlsInfo())
                .build());
  }

  @ParameterizedTest
  @CsvSource({"abc1,abc1", "abd2,abd2", "web,web", "other,web", "abc,abd2", "abd,abd2", "b2,b2"})
  void an_id_goes_before_a_name_and_a_name_before_a_prefix(String reference, String id) {
    assertThat(Lookup.service(state, reference).id()).isEqualTo(id);
  }

  @ParameterizedTest
  @ValueSource(strings = {"nobody", "", "abc12"})
  void what_nobody_is_called_is_not_found(String reference) {
    assertThatThrownBy(() -> Lookup.service(state, reference))
        .isInstanceOfSatisfying(
            ControlException.class,
            e -> assertThat(e.kind()).isEqualTo(ControlException.Kind.NOT_FOUND))
        .hasMessage("service " + reference + " not found");
  }

  @Test
  void what_several_are_called_is_ambiguous() {
    assertThatThrownBy(() -> Lookup.service(state, "ab"))
        .hasMessage("service ab is ambiguous (2 matches found)");
    assertThatThrownBy(() -> Lookup.node(state, "twin"))
        .hasMessage("node twin is ambiguous (2 matches found)");
    assertThatThrownBy(() -> Lookup.find(state, Task.KIND, "t1"))
        .hasMessage("task t1 is ambiguous (2 matches found)");
  }

  @ParameterizedTest
  @CsvSource({"wbe,did you mean web?", "hostn1,did you mean host-n1?", "nobody,"})
  void a_name_that_is_near_is_offered(String reference, String hint) {
    var named =
        with(
            StoredObjects.service("s1", "web"),
            StoredObjects.node("n1", NodeRole.WORKER)); // its name is host-n1
    var kind = reference.startsWith("host") ? Node.KIND : Service.KIND;

    assertThatThrownBy(() -> Lookup.find(named, kind, reference))
        .isInstanceOfSatisfying(
            ControlException.class, e -> assertThat(e.hint().orElse(null)).isEqualTo(hint));
  }

  @Test
  void a_node_is_found_by_the_name_that_an_inventory_gave_its_host() {
    var m2 = named("n1", "m2");

    assertThat(Lookup.node(with(m2), "m2").id()).isEqualTo("n1");
    assertThat(Lookup.node(with(m2), "host-n1").id()).isEqualTo("n1");
    assertThatThrownBy(() -> Lookup.node(with(m2), "lion"))
        .isInstanceOfSatisfying(
            ControlException.class, e -> assertThat(e.hint()).hasValue("there are: host-n1, m2"));
    // One host's name in the inventory is another's own name: nobody is drained by mistake.
    assertThatThrownBy(() -> Lookup.node(with(named("n1", "host-n2"), named("n2", "x")), "host-n2"))
        .hasMessage("node host-n2 is ambiguous (2 matches found)");
  }

  private static Node named(String id, String name) {
    var node = StoredObjects.node(id, NodeRole.WORKER);
    var labels = new TreeMap<>(Map.of(Node.INVENTORY_NAME, name));
    return node.withSpec(node.spec().withLabels(labels));
  }

  /// A host that was installed again has joined as another node.
  @Test
  void of_two_nodes_with_one_name_the_one_that_is_down_is_removed() {
    var down = twin("n9").withStatus(new NodeStatus(NodeState.DOWN, "", ""));

    assertThat(Lookup.nodeToRemove(with(twin("n2"), down), "twin").id()).isEqualTo("n9");
    assertThatThrownBy(() -> Lookup.nodeToRemove(with(twin("n2"), twin("n3")), "twin"))
        .isInstanceOfSatisfying(
            ControlException.class,
            e -> assertThat(e.hint()).hasValue("use an id: n2 (ready), n3 (ready)"));
  }

  @Test
  void the_name_of_a_slot_leads_to_its_live_task() {
    var node = Optional.of("n1");
    var tasks =
        with(
            StoredObjects.task(
                "old", "web", node, TaskState.FAILED, TaskState.SHUTDOWN, EndpointSpec.NONE),
            StoredObjects.task(
                "now", "web", node, TaskState.RUNNING, TaskState.RUNNING, EndpointSpec.NONE));

    assertThat(Lookup.find(tasks, Task.KIND, "web.1").id()).isEqualTo("now");
  }

  @Test
  void nodes_are_found_by_hostname_and_tasks_by_id() {
    assertThat(Lookup.node(state, "host-n1").id()).isEqualTo("n1");
    assertThat(Lookup.node(state, "n2").id()).isEqualTo("n2");
    assertThat(Lookup.find(state, Task.KIND, "t12").id()).isEqualTo("t12");
  }
}
