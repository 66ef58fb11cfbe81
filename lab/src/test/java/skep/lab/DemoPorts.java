package skep.lab;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;

/// Runs a class while no other test JVM runs a demo, which publishes fixed ports on this machine.
final class DemoPorts implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    var channel = FileChannel.open(Path.of("target/demo-ports.lock"), CREATE, WRITE);
    // JUnit closes it after the class, which releases the lock.
    context.getStore(Namespace.GLOBAL).put(DemoPorts.class, channel);
    channel.lock();
  }
}
