package skep.spec.template;

import io.avaje.json.JsonAdapter;
import io.avaje.json.view.ViewBuilder;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import skep.model.ModelJson;

/// The Java types of a record's JSON fields. The annotations that name the fields are not kept at
/// run time, so this asks the generated adapter, which calls `method` and then `add` for each
/// field.
public final class JsonFieldTypes implements ViewBuilder {
  private static final MethodHandle UNUSED = MethodHandles.zero(Object.class);
  private static final ClassValue<Map<String, Type>> CACHE =
      new ClassValue<>() {
        @Override
        protected Map<String, Type> computeValue(Class<?> type) {
          var fields = new JsonFieldTypes();
          var adapter = ModelJson.adapter(type);
          if (adapter.isViewBuilderAware()) {
            adapter.viewBuild().build(fields, "", UNUSED);
          }
          return Collections.unmodifiableMap(fields.types);
        }
      };

  private final Map<String, Type> types = new TreeMap<>();
  private Type current = Object.class;

  private JsonFieldTypes() {}

  /// By JSON name; empty for a type without a generated adapter.
  public static Map<String, Type> of(Type type) {
    return type instanceof Class<?> raw && raw.isRecord()
        ? CACHE.get(raw)
        : Collections.emptySortedMap();
  }

  @Override
  public MethodHandle method(Class<?> owner, String name, Class<?> returnType) {
    return field(owner, name);
  }

  @Override
  public MethodHandle field(Class<?> owner, String name) {
    try {
      current = owner.getDeclaredMethod(name).getGenericReturnType();
      return UNUSED;
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void add(String name, JsonAdapter<?> adapter, MethodHandle accessor) {
    types.put(name, current);
  }

  @Override
  public void addArray(String name, JsonAdapter<?> adapter, MethodHandle accessor) {
    add(name, adapter, accessor);
  }

  @Override
  public void beginObject(String name, MethodHandle accessor) {}

  @Override
  public void endObject() {}
}
