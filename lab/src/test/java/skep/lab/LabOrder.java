package skep.lab;

import java.util.Comparator;
import org.junit.jupiter.api.ClassDescriptor;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.ClassOrdererContext;

/// Runs classes with the same {@link SharedSwarm} in a row.
public final class LabOrder implements ClassOrderer {
  @Override
  public void orderClasses(ClassOrdererContext context) {
    context
        .getClassDescriptors()
        .sort(
            Comparator.comparing(LabOrder::group)
                .thenComparing(test -> test.getTestClass().getName()));
  }

  private static String group(ClassDescriptor test) {
    return test.findAnnotation(SharedSwarm.class)
        .map(swarm -> "manager " + String.join(" ", swarm.value()))
        .orElse(test.getTestClass().getName());
  }
}
