package skep.cluster.engine.docker;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.cluster.engine.Engine.EngineException;
import skep.model.ContainerSpec.Mount;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.text.Failures;

/// Secrets and configs of this node's tasks: files on a tmpfs, which containers mount read-only.
/// Each task has a directory, which exists as long as the task's container: without it Docker could
/// neither restart the container nor copy from it.
final class TaskFiles {
  private static final System.Logger LOG = System.getLogger(TaskFiles.class.getName());
  private static final Set<String> MEMORY = Set.of("tmpfs", "ramfs");

  private final Path directory;

  /// Read: a container is being created. Write: files without a container are being removed.
  private final ReadWriteLock lock = new ReentrantReadWriteLock();

  TaskFiles(Path directory) {
    this.directory = directory;
  }

  /// Writes the task's files and creates its container.
  ///
  /// @param data of secrets and configs, by version id
  /// @param firstUserId host id of the container's root
  /// @param create creates the container of a task that has the files among its mounts
  /// @throws EngineException when the files cannot be written
  <T> T create(
      Task task, SortedMap<String, FileSpec> data, int firstUserId, Function<Task, T> create) {
    if (task.spec().containerSpec().files().isEmpty()) {
      return create.apply(task);
    }
    lock.readLock().lock();
    try {
      return create.apply(mounted(task, data, firstUserId));
    } catch (IOException e) {
      throw EngineException.refused(
          "secrets and configs cannot be written: " + Failures.message(e));
    } finally {
      lock.readLock().unlock();
    }
  }

  private Task mounted(Task task, SortedMap<String, FileSpec> data, int firstUserId)
      throws IOException {
    var own = directory.resolve(task.id());
    var onlyOwner =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
    Files.createDirectories(own, onlyOwner);
    var type = Files.getFileStore(own).type();
    if (!MEMORY.contains(type)) {
      Files.delete(own);
      throw EngineException.refused(
          "secrets and configs are kept in memory only, but %s is on a disk (%s): mount a tmpfs at"
                  .formatted(directory, type)
              + " /run");
    }
    var container = task.spec().containerSpec();
    var mounts = new ArrayList<>(container.mounts());
    for (var file : container.files()) {
      var spec = data.get(file.dataId());
      if (spec == null) {
        throw EngineException.refused("the data of " + file.name() + " was removed from the swarm");
      }
      var path = own.resolve(String.valueOf(mounts.size()));
      write(path, spec.bytes(), file, firstUserId);
      mounts.add(Mount.ofFile(path.toString(), file.path()));
    }
    return task.withSpec(task.spec().withContainerSpec(container.withMounts(mounts)));
  }

  /// A file of an earlier attempt is replaced whole, since a container may have it already.
  private static void write(Path path, byte[] bytes, FileReference file, int firstUserId)
      throws IOException {
    AtomicFile.at(path)
        .unsynced()
        .fill(draft -> {
          Files.write(draft, bytes);
          Files.setAttribute(draft, "unix:uid", firstUserId + id(file.file().uid()));
          Files.setAttribute(draft, "unix:gid", firstUserId + id(file.file().gid()));
          Files.setAttribute(draft, "unix:mode", file.file().mode());
        });
  }

  private static int id(String text) {
    return text.isEmpty() ? 0 : Integer.parseInt(text);
  }

  /// Removes the files of tasks that have no container.
  ///
  /// @param waits for containers that are being created; otherwise nothing is removed then
  /// @param taskIds tasks with a container
  void sweep(boolean waits, Supplier<Set<String>> taskIds) {
    if (!Files.isDirectory(directory)) {
      return;
    }
    if (waits) {
      lock.writeLock().lock();
    } else if (!lock.writeLock().tryLock()) {
      return;
    }
    try {
      var present = Directories.list(directory);
      if (!present.isEmpty()) {
        var used = taskIds.get();
        for (var each : present) {
          if (!used.contains(each.getFileName().toString())) {
            for (var file : Directories.list(each)) {
              Files.deleteIfExists(file);
            }
            Files.deleteIfExists(each);
          }
        }
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, "secrets and configs of ended tasks are left in " + directory, e);
    } finally {
      lock.writeLock().unlock();
    }
  }
}
