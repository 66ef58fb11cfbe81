package skep.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.cluster.raft.LogStorage.LogFile;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealKey;
import skep.protocol.model.Epoch;

class LogKeyChangeTest {
  @TempDir private Path directory;
  private final List<SealKey> keys = new ArrayList<>(List.of(SealKey.random()));
  private final List<Path> crashes = new ArrayList<>();

  /// Copies the log's files after each call, as a crash there would leave them.
  private <T> T copying(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              var result = method.invoke(target, arguments);
              if (keys.size() > 1) {
                var copy = Files.createDirectory(directory.resolve("crash" + crashes.size()));
                for (var file : Directories.list(directory.resolve("raft"))) {
                  Files.copy(file, copy.resolve(file.getFileName()));
                }
                crashes.add(copy);
              }
              return result instanceof LogFile file ? copying(LogFile.class, file) : result;
            }));
  }

  @Test
  void a_log_is_whole_at_each_step_of_a_key_change_and_then_needs_only_the_new_key()
      throws IOException {
    DataKeys ring = () -> List.copyOf(keys);
    var storage = new DirectoryStorage(directory.resolve("raft"), ring);
    try (var log = RaftLog.open(copying(LogStorage.class, storage))) {
      log.found("a", Epoch.FIRST, List.of(new byte[0]));
      keys.addFirst(SealKey.random());
      log.settle();
    }

    assertThat(crashes)
        .extracting(crash -> DirectoryStorage.isSealedWith(crash, keys.getFirst()))
        .startsWith(false)
        .endsWith(true);
    for (var crash : crashes) {
      try (var log = RaftLog.open(new DirectoryStorage(crash, ring))) {
        log.settle();
      }
      try (var log = RaftLog.open(new DirectoryStorage(crash, keys.getFirst()))) {
        assertThat(log.state().initialMembers().orElseThrow().getMembers())
            .extracting(ModelCodec::idOf)
            .containsExactly("a");
        assertThat(log.state().lastIndex()).isEqualTo(1);
      }
      assertThat(DirectoryStorage.isSealedWith(crash, keys.getLast())).isFalse();
    }
  }
}
