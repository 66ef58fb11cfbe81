package skep.shell;

import java.io.InputStream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Gives the commands under test an empty standard input. Surefire names the next test class on the
/// real one, so a command that reads it, as `exec` does, would leave the test JVM waiting for ever.
public final class EmptyStandardInput implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    System.setIn(InputStream.nullInputStream());
  }
}
