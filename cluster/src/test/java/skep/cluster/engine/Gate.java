package skep.cluster.engine;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// A proxy in front of an interface, with which a test holds back, fails or records calls.
public final class Gate {
  private Gate() {}

  /// @param rule receives each call, and returns its result
  public static <T> T before(Class<T> type, T target, Function<Call, Object> rule) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                rule.apply(
                    new Call(target, method, arguments == null ? List.of() : List.of(arguments)))));
  }

  /// A gate that applies `rule` to the methods of one name, and passes all other calls on.
  public static <T> T before(Class<T> type, T target, String name, Function<Call, Object> rule) {
    return before(type, target, call -> call.name().equals(name) ? rule.apply(call) : call.pass());
  }

  /// A call that has not reached its target yet.
  public record Call(Object target, Method method, List<Object> arguments) {
    public String name() {
      return method.getName();
    }

    public boolean returnsFuture() {
      return method.getReturnType() == CompletableFuture.class;
    }

    public <A> A argument(int index, Class<A> type) {
      return type.cast(arguments.get(index));
    }

    /// Passes the call on, and returns the target's result.
    public Object pass() {
      try {
        return method.invoke(target, arguments.toArray());
      } catch (InvocationTargetException e) {
        throw e.getCause() instanceof RuntimeException own ? own : new IllegalStateException(e);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
