package skep.cluster.engine.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.base.Subprocess;
import skep.base.testing.Await;
import skep.cluster.Programs;
import skep.cluster.agent.MountPreparer;
import skep.cluster.data.backups.NodeBackups;
import skep.cluster.data.backups.ScratchStarter;
import skep.cluster.data.backups.WeakRepository;
import skep.cluster.data.copier.TestCopier;
import skep.model.BackupRunBuilder;
import skep.model.BackupVerification.RestoredMount;
import skep.model.BackupVerification.VerifyJob;
import skep.model.BackupVerification.VerifyPlan;
import skep.model.ContainerSpec.Mount;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.VolumeBackup.BackupSource;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.protocol.BackupCalls.ScratchModel;
import skep.spec.BackupOptions;

/// The command of a verification, with a real Engine and real restic.
@Tag("slow")
@Timeout(180)
@SuppressWarnings("NullAway.Init") // set before each test needs them
class VerifyCommandTest {
  private static final String SWARM = "verify-test";

  @TempDir Path directory;
  @AutoClose private NodeBackups backups;
  @AutoClose private DockerEngine engine;
  @AutoClose private TestCopier node;

  /// @return its error
  private String run(Optional<VerifyJob> job) {
    var plan =
        BackupOptions.ofFlags(Map.of("repo", directory + "/repo", "password-secret", "pw")).plan();
    var source = new BackupSource("n1", "n1", List.of("data"), new TreeMap<>(), "");
    var run =
        BackupRunBuilder.builder()
            .id(UUID.randomUUID().toString())
            .plan(plan)
            .source(source)
            .verify(job)
            .build();
    var access =
        new RepositoryAccess(
            plan.repository(), new TreeMap<>(Map.of("pw", "hush")), job.map(_ -> model()));
    var order =
        new BackupOrder(
            "data", run, access, SWARM, true, Optional.empty(), Optional.empty(), List.of());
    var result = backups.run(order).result();
    while (result.isEmpty()) {
      result = backups.run(order).result();
    }
    return result.get().error();
  }

  /// Returns the model for the scratch container: a task with a read-only bind mount.
  private ScratchModel model() {
    var task =
        ModelJson.read(
            Task.class,
            """
            {"ID": "task", "Spec": {"ContainerSpec": {"Image": "%s", "User": "999", "Groups": ["77"],
              "Env": ["MODE=prod"],

              "Mounts": [{"Type": "bind", "Source": "%s", "Target": "/other", "ReadOnly": true}]}}}\
            """
                .formatted(DockerHost.IMAGE, directory));
    return new ScratchModel(task, new TreeMap<>(), List.of(), "data", "");
  }

  private String verify(String command, String subpath, long timeoutMillis) {
    var plan = new VerifyPlan(Optional.empty(), command, timeoutMillis);
    var mounts = List.of(new RestoredMount("data", subpath, "/data"));
    return run(Optional.of(new VerifyJob(plan, "gone", "db", mounts, List.of("/secret"))));
  }

  @Test
  void the_command_sees_only_the_restored_data_and_leaves_nothing() throws Exception {
    assumeTrue(
        "root".equals(System.getProperty("user.name")) && DockerHost.missing().isEmpty(),
        "needs root, dockerd and busybox");
    TestCopier.requireProgram("restic");
    WeakRepository.create(directory.resolve("repo"), "hush");
    var host = DockerHost.startPrivate();
    engine = DockerEngines.at(host.socket(), SWARM);
    node = new TestCopier("n1", directory.resolve("node"));
    backups =
        new NodeBackups(
            node.copier(),
            engine.streams(),
            new ScratchStarter(
                engine.scratch(),
                _ -> {},
                new MountPreparer() {
                  @Override
                  public Task localized(Task task) {
                    var container = task.spec().containerSpec();
                    var mounts = new ArrayList<>(container.mounts());
                    mounts.add(Mount.ofFile(directory + "/secret", "/secret"));
                    return task.withSpec(
                        task.spec().withContainerSpec(container.withMounts(mounts)));
                  }
                }),
            InstantSource.system(),
            (_, _) -> {},
            CompletableFuture::new);
    var live = node.volume("data");
    Files.setAttribute(live, "unix:uid", 999);
    Files.writeString(live.resolve("before"), "rows");
    Files.createSymbolicLink(live.resolve("link"), live);

    Files.writeString(directory.resolve("secret"), "hush");
    assertThat(run(Optional.empty())).isEmpty();
    Files.writeString(live.resolve("after"), "rows");

    var check =
        """
        set -ex; test "$(busybox id -G) $(busybox id -u) $MODE $(busybox cat /secret)" = '0 77 999 prod hush'
        test -e /data/before; test ! -e /data/after; test ! -e /other; echo >/data/trial
        test -z "$(busybox ip route)"
        """;
    assertThat(verify(check, "", 60_000)).isEmpty();
    assertThat(live.resolve("trial")).doesNotExist();
    assertThat(verify("echo no rows >&2; exit 3", "", 60_000))
        .endsWith("exited with code 3: no rows");
    assertThat(verify("busybox sleep 600", "", 1_000)).endsWith("did not end within 1s");
    assertThat(verify("true", "link", 60_000)).endsWith("data/link is missing, or a symbolic link");

    host.docker(
        "create --label %s=%s %s busybox true"
            .formatted(Labels.SCRATCH_OF, SWARM, DockerHost.IMAGE));
    var list = Subprocess.of("docker", "-H", host.socket().toString(), "ps", "-aq");
    assertThat(Programs.output(list).lines()).hasSize(1);
    backups.start();
    Await.await("the leftover is removed", () -> Programs.output(list).isBlank());
    node.close();
    assertThat(Directories.list(directory.resolve("node/skep-copies/tmp"))).isEmpty();
  }
}
