package skep.lab;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;

/// The class's tests are steps on the same hosts. They run on one instance, by their `@Order`, and
/// each begins where the one before it ended. So the steps after a failure are skipped.
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@ExtendWith(OrderedSteps.StopAtFailure.class)
@interface OrderedSteps {
  /// Also prints the end of each daemon's log, before the hosts are deleted.
  final class StopAtFailure implements ExecutionCondition, TestWatcher {
    private static final String LOG =
        "hostname; tail -n 40 /var/log/skep.log || journalctl -n 40 -u skep";

    private boolean hasFailed;

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
      return hasFailed
          ? ConditionEvaluationResult.disabled("an earlier step has failed")
          : ConditionEvaluationResult.enabled("no step has failed");
    }

    @Override
    public void testFailed(ExtensionContext context, @Nullable Throwable cause) {
      hasFailed = true;
      for (var host : List.of("h1", "h2", "h3")) {
        System.out.print(Lab.run(Skep.SOON, List.of("exec", host, "sh", "-c", LOG)).stdout());
      }
    }
  }
}
