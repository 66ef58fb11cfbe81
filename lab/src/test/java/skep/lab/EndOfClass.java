package skep.lab;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Tells the {@link Lab} that a test class has ended, so that the next class gets new hosts.
/// Registered for all tests of this module.
public final class EndOfClass implements AfterAllCallback {
  @Override
  public void afterAll(ExtensionContext context) {
    if (context.getRequiredTestClass().getEnclosingClass() == null) {
      Lab.markAsLeftOver();
    }
  }
}
