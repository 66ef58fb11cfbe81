package skep.model;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import io.avaje.jsonb.AdapterFactory;
import io.avaje.jsonb.Jsonb;
import java.lang.reflect.Type;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// JSON adapter for a sealed interface. An object has one field, whose name selects the record:
/// `{"Put": {...}}`. The names are constants, so records can be renamed without changing what logs
/// contain.
///
/// An unknown name is an error, because a log or session must not lose anything silently. Only a
/// name that ends with {@link #OPTIONAL} may be skipped, if {@link Cases#skippingTo} allows it.
public final class SumJson<T> implements JsonAdapter<T> {
  /// Suffix of names that a reader may skip if it does not know them.
  public static final String OPTIONAL = "?";

  private final Cases<T> cases;
  private final Jsonb jsonb;

  private SumJson(Cases<T> cases, Jsonb jsonb) {
    this.cases = cases;
    this.jsonb = jsonb;
  }

  /// Call {@link Cases#named} for each permitted record.
  public static <T> Cases<T> of(Class<T> sum) {
    return new Cases<>(sum);
  }

  /// The records of a sealed interface with their names in JSON.
  public static final class Cases<T> implements AdapterFactory {
    private final Class<T> sum;
    private final Map<String, Class<? extends T>> types = new LinkedHashMap<>();
    private final Map<Class<?>, String> names = new LinkedHashMap<>();
    private Function<String, Optional<? extends Class<? extends T>>> typeOf =
        name -> Optional.ofNullable(types.get(name));
    private Function<T, @Nullable String> nameOf = value -> names.get(value.getClass());
    private Optional<T> skipped = Optional.empty();

    private Cases(Class<T> sum) {
      this.sum = sum;
    }

    public Cases<T> named(String name, Class<? extends T> type) {
      types.put(name, type);
      names.put(type, name);
      return this;
    }

    /// Takes the names from somewhere else.
    Cases<T> named(
        Function<String, Optional<? extends Class<? extends T>>> typeOf,
        Function<T, @Nullable String> nameOf) {
      this.typeOf = typeOf;
      this.nameOf = nameOf;
      return this;
    }

    /// Reads an unknown record as `value` if its name is optional.
    public Cases<T> skippingTo(T value) {
      skipped = Optional.of(value);
      return this;
    }

    @Override
    public @Nullable JsonAdapter<?> create(Type type, Jsonb jsonb) {
      return type == sum ? new SumJson<>(this, jsonb) : null;
    }
  }

  @Override
  @SuppressWarnings("unchecked") // the adapter is that of the value's own class
  public void toJson(JsonWriter writer, @Nullable T value) {
    if (value == null) {
      writer.nullValue();
      return;
    }
    var name = cases.nameOf.apply(value);
    if (name == null || cases.typeOf.apply(name).isEmpty()) {
      throw new IllegalStateException(value.getClass() + " is not listed for " + cases.sum);
    }
    writer.beginObject();
    writer.name(name);
    ((JsonAdapter<T>) jsonb.adapter(value.getClass())).toJson(writer, value);
    writer.endObject();
  }

  @Override
  public @Nullable T fromJson(JsonReader reader) {
    reader.beginObject();
    T value = null;
    while (reader.hasNextField()) {
      var name = reader.nextField();
      var type = cases.typeOf.apply(name);
      if (type.isPresent()) {
        value = jsonb.adapter(type.get()).fromJson(reader);
      } else if (cases.skipped.isPresent() && name.endsWith(OPTIONAL)) {
        reader.skipValue();
        value = cases.skipped.get();
      } else {
        throw new IllegalStateException("unknown " + cases.sum.getSimpleName() + " " + name);
      }
    }
    reader.endObject();
    return value;
  }
}
