package skep.lab;

import java.util.Comparator;
import java.util.SplittableRandom;
import org.junit.jupiter.api.ClassDescriptor;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.ClassOrdererContext;

/// Runs classes with the same {@link SharedSwarm} in a row.
///
/// A slow machine stops the lab tier before its end. So the shell's story comes first, and
/// `-Dskep.order=SEED` shuffles the rest, which is otherwise sorted by name.
public final class LabOrder implements ClassOrderer {
  @Override
  public void orderClasses(ClassOrdererContext context) {
    long seed = Long.getLong("skep.order", 0);
    context
        .getClassDescriptors()
        .sort(
            Comparator.comparing(
                    (ClassDescriptor test) -> !test.getTestClass().equals(ShellStoryTest.class))
                .thenComparingLong(
                    test -> new SplittableRandom(seed * group(test).hashCode()).nextLong())
                .thenComparing(LabOrder::group)
                .thenComparing(test -> test.getTestClass().getName()));
  }

  private static String group(ClassDescriptor test) {
    return test.findAnnotation(SharedSwarm.class)
        .map(swarm -> "manager " + String.join(" ", swarm.value()))
        .orElse(test.getTestClass().getName());
  }
}
