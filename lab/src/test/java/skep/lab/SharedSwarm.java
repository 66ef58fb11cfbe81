package skep.lab;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/// The class takes over the swarm of the class before it, if that has the same nodes. Its
/// constructor and methods get the {@link Skep} as a parameter.
///
/// The swarm is healthy and empty, but it has a history: events, changes and logs. A class that
/// checks those, or that injects faults, forms its own with {@link Skep#onFreshHosts}.
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SharedSwarmExtension.class)
@interface SharedSwarm {
  /// `worker` or `manager`, for host 2 and the ones after it. Host 1 is the first manager.
  String[] value();
}
