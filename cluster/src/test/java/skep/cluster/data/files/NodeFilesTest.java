package skep.cluster.data.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.await;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import skep.base.DiskBudget;
import skep.base.Inodes;
import skep.client.ApiException;
import skep.cluster.api.FakeManager;
import skep.cluster.api.SampleSwarm;
import skep.cluster.engine.EngineMounts;
import skep.cluster.seal.SealKey;
import skep.cluster.transfer.Transfers;
import skep.core.store.ClusterState;
import skep.model.ContainerSpec.Mount;
import skep.protocol.TransferGrant;
import skep.protocol.TransferRequest;
import skep.protocol.tree.FileTree;
import skep.protocol.tree.FileTree.EntryKind;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.protocol.tree.TreeExchange;
import skep.spec.ProjectMount;
import skep.text.Value;

final class NodeFilesTest {
  @TempDir Path directory;

  @Test
  void the_background_jobs_continue_after_an_exception() {
    var calls = new AtomicInteger();
    try (var files =
        started(() -> {
          calls.incrementAndGet();
          throw new IllegalStateException("a bug");
        })) {
      await("they run again", () -> calls.get() > 5);

      assertThat(problems(files))
          .contains(
              "fetching project files fails with IllegalStateException; see the daemon's log");
    }
  }

  @Test
  void files_that_a_manager_cannot_fetch_are_a_problem_while_they_are_in_use() {
    var manager = new FakeManager(SampleSwarm.ledBy("n1"));
    var web = SampleSwarm.service("s1", "web", 1);
    var template = web.spec().taskTemplate();
    var mount = Mount.ofFile(ProjectMount.TREES + "tree-" + "0".repeat(40), "/app");
    var mounting = template.withContainerSpec(template.containerSpec().withMounts(List.of(mount)));
    var unused = manager.state();
    manager.write(draft -> draft.put(web.withSpec(web.spec().withTaskTemplate(mounting))));
    var state = new AtomicReference<>(Optional.of(manager.state()));

    try (var files = started(state::get)) {
      await("it is reported", () -> !problems(files).isEmpty());
      assertThat(problems(files))
          .containsExactly(
              "fetching project files fails: no reachable manager has these files; `skep up` sends them again");

      state.set(Optional.of(unused));
      await("it is over", () -> problems(files).isEmpty());
    }
  }

  @Test
  void a_seed_that_was_removed_after_its_volume_was_filled_is_no_problem() throws IOException {
    var tree = new FileTree(new TreeMap<>(Map.of("", TreeEntry.NEW_DIRECTORY)));
    var content = new ProjectMount.Content(1, tree.id(), "tree-" + "0".repeat(40));
    var labels = new ProjectMount("./src", "", Optional.of(content)).labels();
    var none = Value.nothing();
    var options = Value.noFields().with("Labels", labels);
    var mount = new Mount("volume", "shop__dir--src", "/app", false, options, none, none, none);
    var web = SampleSwarm.service("s1", "web", 0);
    var template = web.spec().taskTemplate();
    var mounting = template.withContainerSpec(template.containerSpec().withMounts(List.of(mount)));
    var manager = new FakeManager(SampleSwarm.ledBy("n1"));
    manager.write(draft -> draft.put(web.withSpec(web.spec().withTaskTemplate(mounting))));
    var store = new TreeStore(directory, SealKey.random(), InstantSource.system());

    try (var transfers = unreachable()) {
      var keeper = new TreeKeeper(store, transfers, "n1", () -> Optional.of(manager.state()));
      assertThatThrownBy(keeper::catchUp).hasMessageContaining("no reachable manager");

      store.store(tree, new TreeMap<>(), InputStream.nullInputStream());
      keeper.catchUp();
      assertThatThrownBy(() -> keeper.obtain(content.seed()))
          .as("a task that needs the seed does not start without it")
          .hasMessageContaining("`skep up` sends them again");
    }
  }

  @Test
  void the_source_of_a_mount_may_not_lead_out_of_its_files() throws IOException {
    var tree = Files.createDirectories(directory.resolve("tree/a")).resolve("..").normalize();
    Files.createSymbolicLink(tree.resolve("in"), Path.of("a"));
    Files.createSymbolicLink(tree.resolve("a/out"), directory);
    Files.createSymbolicLink(tree.resolve("later"), directory.resolve("missing"));

    for (var path : List.of("", "a", "in", "in/new")) {
      MountLinks.requireInside(tree, path);
    }
    for (var path : List.of("a/out", "in/out/new", "later")) {
      assertThatThrownBy(() -> MountLinks.requireInside(tree, path))
          .hasMessage(path + " is a link that leaves the project's files");
    }
  }

  @Test
  void a_part_that_an_old_engine_binds_passes_no_link_and_does_not_become_one() throws IOException {
    var volume = Files.createDirectories(directory.resolve("data"));
    Files.createDirectories(volume.resolve("a/b"));
    Files.createSymbolicLink(volume.resolve("in"), Path.of("a"));

    MountLinks.requireNone(volume, List.of("a", "b"));
    assertThatThrownBy(() -> MountLinks.requireNone(volume, List.of("in", "b")))
        .hasMessageContaining("in/b passes a link");

    var link = new TreeEntry(EntryKind.LINK, 0777, 0, 0, 0, "/", 0, true);
    var update = new FileTree(new TreeMap<>(Map.of("", TreeEntry.NEW_DIRECTORY, "a", link)));
    MountLinks.requireUnmounted(volume, update, () -> Set.of(volume.toString(), volume + "/ab"));
    assertThatThrownBy(
            () -> MountLinks.requireUnmounted(volume, update, () -> Set.of(volume + "/a/b")))
        .hasMessageContaining("a would become a link");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void a_comparison_ends_with_the_leaders_refusal_unless_nothing_has_changed() throws IOException {
    var trees = new SampleTrees();
    var data = Files.createDirectories(directory.resolve("volume/_data"));
    var space = new TreeSpace(data, () -> new DiskBudget(1L << 30, 1L << 30, 0, Inodes.UNLIMITED));
    new VolumeSync(data).fill(1, trees.of("a=1 b=~2"), new TreeWriter(trees, 0, space));
    var params = Map.of(TreeExchange.VOLUME, "volume", NodeFiles.REFUSAL, "for administrators");
    var request = new TransferRequest("n1", TreeExchange.COMPARE, params);
    var settings =
        new NodeFiles.Settings(directory, SealKey.random(), "n1", () -> false, Optional::empty);

    try (var transfers =
            new Transfers(
                "n1",
                asked -> new TransferGrant("g", "n1", "n1", "n1", asked, "n1", ""),
                _ -> {
                  throw new IOException("not reachable");
                });
        var _ = new NodeFiles(settings, Optional.of(engineWithVolume(data)), transfers);
        var same = transfers.open(request);
        var changed = transfers.open(request)) {
      assertThat(TreeKeeper.exchange(same).compare(trees.of("a=1")).seeded()).isEmpty();
      assertThatThrownBy(() -> TreeKeeper.exchange(changed).compare(trees.of("a=2")))
          .hasMessage("for administrators");
    }
  }

  private EngineMounts engineWithVolume(Path data) {
    return (EngineMounts)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {EngineMounts.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "directory" -> Optional.of(data);
                  case "memoryDirectory" -> directory.resolve("memory");
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private static List<String> problems(NodeFiles files) {
    return files.jobs().stream().flatMap(job -> job.problem().stream()).toList();
  }

  private static Transfers unreachable() {
    return new Transfers(
        "n1",
        _ -> {
          throw new ApiException(503, "no leader", "", "");
        },
        _ -> {
          throw new IOException("not reachable");
        });
  }

  private NodeFiles started(Supplier<Optional<ClusterState>> state) {
    var settings = new NodeFiles.Settings(directory, SealKey.random(), "n1", () -> true, state);
    var files = new NodeFiles(settings, Optional.empty(), unreachable());
    files.start(Duration.ofMillis(10));
    return files;
  }
}
