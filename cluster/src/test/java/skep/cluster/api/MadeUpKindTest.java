package skep.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.cluster.api.SampleSwarm.request;

import io.avaje.jsonb.Json;
import java.lang.invoke.MethodHandles;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.core.access.Caller;
import skep.core.requests.CheckedRequests;
import skep.core.requests.ControlHandler;
import skep.core.requests.ControlRequest;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreCodec;
import skep.core.store.StoreFsm;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Node.NodeRole;
import skep.model.NodeDescription;
import skep.protocol.SwarmEvent;

/// A kind of stored objects that is in this file only.
class MadeUpKindTest {

  /// @param phase a value that lists are filtered by
  @Json
  record Moon(
      @Json.Property("ID") String id,
      @Json.Property("Version") Version version,
      @Json.Property("UpdatedAt") Instant updatedAt,
      @Json.Property("Name") String name,
      @Json.Property("Labels") SortedMap<String, String> labels,
      @Json.Property("Phase") String phase,
      @Json.Property("Secret") String secret)
      implements ClusterObject {
    static final ObjectKind<Moon> KIND =
        new ObjectKind<>("Moon", "MOON", Moon.class, Access.FULL)
            .filteredBy("phase", Moon::phase, "new", "full");

    static Moon of(String id, String name, String phase) {
      var labels = new TreeMap<>(Collections.singletonMap("planet", "jupiter"));
      return new Moon(id, Version.NONE, Instant.EPOCH, name, labels, phase, "cheese");
    }

    @Override
    public ObjectKind<Moon> kind() {
      return KIND;
    }

    @Override
    public Feature feature() {
      return phase.equals("blue") ? new Feature("a blue moon", Feature.LEVEL) : Feature.NONE;
    }

    @Override
    public String reason() {
      return "it is " + phase;
    }

    @Override
    public Moon redacted() {
      return new Moon(id, version, updatedAt, name, labels, phase, "");
    }

    @Override
    public Moon withVersion(Version version) {
      return new Moon(id, version, updatedAt, name, labels, phase, secret);
    }
  }

  private final Runnable forget = register(Moon.KIND);
  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));
  private final FakeNode node = new FakeNode();
  private final SwarmApi api;

  MadeUpKindTest() {
    manager.write(SampleSwarm::fill);
    node.manager = Optional.of(manager);
    api =
        new SwarmApi(
            node,
            (_, _, _) -> {
              throw new AssertionError("this manager leads");
            },
            InstantSource.system(),
            Runnable::run,
            "0.1",
            LoginAccount.NONE);
    manager.write(draft -> {
      draft.put(Moon.of("m1", "io", "new"));
      draft.put(Moon.of("m2", "europa", "full"));
    });
  }

  @AfterEach
  void forget() {
    forget.run();
  }

  @Test
  void it_survives_log_and_snapshot() {
    var draft = new Draft(manager.state());
    draft.put(Moon.of("m3", "ganymede", "full"));
    draft.remove(Moon.KIND, "m1");

    var restored = StoreCodec.restore(StoreCodec.snapshot(manager.state()));
    var batch = StoreCodec.decode(StoreCodec.encode(draft.batch()));
    var after = ((StoreFsm.Outcome.Applied) StoreFsm.apply(restored, batch)).state();

    assertThat(restored).isEqualTo(manager.state());
    assertThat(names(after)).containsExactly("europa", "ganymede");
    assertThat(after.ids(Moon.KIND)).containsOnlyKeys("europa", "ganymede");
    assertThat(after.object(Moon.KIND, "m2").orElseThrow().secret()).isEqualTo("cheese");
  }

  @Test
  void a_new_feature_is_refused_until_all_managers_know_it_and_then_raises_the_level() {
    var previous = NodeDescription.ofLevel(Feature.OLDEST_LEVEL).withHostname("old");
    var old = StoredObjects.node("m2", NodeRole.MANAGER).withDescription(previous);
    var worker =
        StoredObjects.node("w1", NodeRole.WORKER).withDescription(previous.withHostname("w1"));
    var draft =
        new Draft(
            ClusterState.of(
                1, Feature.OLDEST_LEVEL, List.of(StoredObjects.cluster(), old, worker)));
    var request = new ControlRequest.StoreResult(List.of(Moon.of("m3", "callisto", "blue")));

    assertThatThrownBy(() -> handle(request, draft))
        .hasMessageEndingWith("a blue moon needs skep 0.11.0 on old");
    assertThat(draft.batch().level()).isEqualTo(Feature.OLDEST_LEVEL);

    draft.put(old.withDescription(previous.withLevel(Feature.LEVEL)));
    handle(request, draft);
    assertThat(draft.batch().level()).isEqualTo(Feature.LEVEL);
  }

  private void handle(ControlRequest request, Draft draft) {
    new CheckedRequests(draft.state(), Caller.OPERATOR, Instant.EPOCH)
        .handle(
            request,
            draft,
            own -> new ControlHandler(own, Instant.EPOCH, () -> "id", manager.group()));
  }

  @Test
  void the_api_lists_filters_and_finds_it() {
    assertThat(moons("/moons")).containsExactly("io", "europa");
    assertThat(moons("/moons?filters={\"phase\":[\"full\"]}")).containsExactly("europa");
    assertThat(moons("/moons?filters={\"name\":[\"i\"],\"label\":[\"planet\"]}"))
        .containsExactly("io");
    assertThat(get("/moons?filters={\"phase\":[\"half\"]}").text())
        .contains("Invalid phase filter: 'half'");
    for (var reference : List.of("m2", "europa")) {
      assertThat(get("/moons/" + reference).text())
          .contains("\"Name\":\"europa\"")
          .doesNotContain("cheese");
    }
    assertThat(get("/moons/m").text()).contains("moon m is ambiguous (2 matches found)");
    assertThat(get("/moons/titan").status()).isEqualTo(404);
  }

  @Test
  void the_api_removes_it() {
    assertThat(api.handle(request("DELETE", "/moons/io", "")).join().status()).isEqualTo(200);

    assertThat(manager.submitted).containsExactly(new ControlRequest.Remove(Moon.KIND, "io"));
  }

  @Test
  void events_tell_of_it() throws InterruptedException {
    manager.write(draft -> draft.remove(Moon.KIND, "m1"));

    List<String> lines;
    try (var source = manager.events().since(1, false).orElseThrow()) {
      lines = source.next(Await.LIMIT).orElseThrow();
    }

    assertThat(lines)
        .map(line -> ModelJson.read(SwarmEvent.class, line))
        .extracting(event -> event.kind() + " " + event.action() + " " + event.id())
        .containsExactly("moon create m1", "moon create m2", "moon remove m1");
    assertThat(lines.getLast()).contains("it is new").doesNotContain("cheese");
  }

  private static List<String> names(ClusterState state) {
    return state.all(Moon.KIND).values().stream().map(Moon::name).toList();
  }

  private List<String> moons(String path) {
    return ModelJson.readList(Moon.class, get(path).text()).stream().map(Moon::name).toList();
  }

  private ApiResponse get(String path) {
    return api.handle(request("GET", path, "")).join();
  }

  /// Adds a kind to the private list `KnownKinds.all`, and returns the action that removes it.
  private static Runnable register(ObjectKind<?> kind) {
    try {
      var holder = Class.forName("skep.model.KnownKinds");
      var all =
          MethodHandles.privateLookupIn(holder, MethodHandles.lookup())
              .findStaticVarHandle(holder, "all", List.class);
      var before = ObjectKind.all();
      all.setVolatile(Stream.concat(before.stream(), Stream.of(kind)).toList());
      return () -> all.setVolatile(before);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot reach the list of kinds", e);
    }
  }
}
