package skep.cluster.data.files;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashSet;
import java.util.Set;
import skep.text.Failures;

/// One lock for each name.
final class NamedLocks {
  private final Set<String> held = new HashSet<>();

  @FunctionalInterface
  interface Work<T> {
    T run() throws IOException;
  }

  <T> T holding(String name, Work<T> work) throws IOException {
    acquire(name);
    try {
      return work.run();
    } finally {
      release(name);
    }
  }

  private synchronized void acquire(String name) throws InterruptedIOException {
    try {
      while (!held.add(name)) {
        wait();
      }
    } catch (InterruptedException e) {
      throw Failures.interrupted("the daemon is stopping");
    }
  }

  private synchronized void release(String name) {
    held.remove(name);
    notifyAll();
  }
}
