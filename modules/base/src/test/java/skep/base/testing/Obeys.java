package skep.base.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a test that causes a problem, types the command that skep advises for it, and sees the
/// problem end. `AdviceCoverageTest` in `shell` finds these marks in all modules.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Obeys {
  /// The kinds of problem, such as `node-down`. They are words, because `lab` cannot see the enum.
  String[] value();
}
