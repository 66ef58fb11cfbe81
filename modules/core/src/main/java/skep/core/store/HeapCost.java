package skep.core.store;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Estimates the bytes of a manager's heap that a stored value takes, with its copies as JSON. It
/// walks the components of records, so a new kind or field counts without a change here.
///
/// Numbers, times and constants cost the same whatever their value. So a restart, a drain or
/// another number of replicas does not make an object larger.
public final class HeapCost {
  /// A text is in its object, in the log, and in two snapshots while one replaces the other.
  public static final int COPIES = 4;

  private static final int OBJECT_BYTES = 48;
  private static final int COMPONENT_BYTES = 24;
  private static final int ELEMENT_BYTES = 16;

  /// JSON writes a control character in six bytes.
  private static final int ESCAPE_BYTES = 6;

  private static final ClassValue<List<Method>> ACCESSORS =
      new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
          var accessors =
              Arrays.stream(type.getRecordComponents()).map(RecordComponent::getAccessor).toList();
          accessors.forEach(accessor -> accessor.setAccessible(true));
          return accessors;
        }
      };

  private HeapCost() {}

  public static long of(Object value) {
    return switch (value) {
      case String text -> text.isEmpty() ? 0 : OBJECT_BYTES + COPIES * jsonBytes(text);
      case Number _, Boolean _, Enum<?> _, Instant _, Duration _ -> 0;
      case Optional<?> optional -> optional.isPresent() ? of(optional.get()) : 0;
      case Collection<?> elements -> ofAll(elements);
      case Map<?, ?> map ->
          ELEMENT_BYTES * (long) map.size() + ofAll(map.keySet()) + ofAll(map.values());
      case Record record -> ofComponents(record);
      case byte[] bytes -> OBJECT_BYTES + 2L * COPIES * bytes.length;
      default -> of(value.toString());
    };
  }

  private static long ofAll(Collection<?> elements) {
    long bytes = 0;
    for (var element : elements) {
      // A client can send null as the value of a map.
      bytes += ELEMENT_BYTES + (element == null ? 0 : of(element));
    }
    return bytes;
  }

  private static long ofComponents(Record record) {
    long bytes = OBJECT_BYTES;
    for (var accessor : ACCESSORS.get(record.getClass())) {
      try {
        var component = accessor.invoke(record);
        bytes += COMPONENT_BYTES + (component == null ? 0 : of(component));
      } catch (ReflectiveOperationException bug) {
        throw new IllegalStateException("cannot read " + accessor, bug);
      }
    }
    return bytes;
  }

  private static long jsonBytes(String text) {
    long bytes = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '"' || c == '\\' || c == '\n') {
        bytes += 2;
      } else if (c < ' ') {
        bytes += ESCAPE_BYTES;
      } else {
        bytes += c < 0x80 ? 1 : 3;
      }
    }
    return bytes;
  }
}
