package skep.model;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import io.avaje.json.PropertyNames;
import io.avaje.json.stream.BufferRecycleStrategy;
import io.avaje.jsonb.JsonType;
import io.avaje.jsonb.Jsonb;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ServiceMode.GlobalMode;
import skep.text.Failures;
import skep.text.Value;

/// JSON codec of the model, with adapters generated at compile time. Durations are nanoseconds,
/// times are RFC 3339 in UTC, absent optionals are left out, unknown fields are ignored.
///
/// Thread-safe.
public final class ModelJson {
  private static final Object ENUM_ADAPTERS = new Object();
  private static final Jsonb JSONB = builder().build();

  private ModelJson() {}

  /// A codec of the model that another package extends with its own sealed interfaces.
  public static Jsonb.Builder builder() {
    return extend(Jsonb.builder());
  }

  /// Adds the model's adapters to `builder`, whose own adapters take precedence.
  public static Jsonb.Builder extend(Jsonb.Builder builder) {
    return builder
        // Recycled buffers would keep the size of the longest response ever written.
        .bufferRecycling(BufferRecycleStrategy.NO_RECYCLING)
        .add(String.class, new TextJson())
        .add(Instant.class, new TimeJson().nullSafe())
        .add(Value.class, new ValueJson().nullSafe())
        .add(Duration.class, new NanosAdapter())
        .add(GlobalMode.class, new EmptyJson<>(GlobalMode::new).nullSafe())
        .add(ModelJson::sortedMapAdapter)
        .add(ModelJson::kindAdapter)
        .add(ModelJson::generatedAdapter)
        .add(
            SumJson.of(ClusterObject.class)
                .named(
                    name -> ObjectKind.named(name).map(ObjectKind::type),
                    object -> object.kind().name()));
  }

  public static JsonAdapter<?> adapter(Class<?> type) {
    return JSONB.adapter(type);
  }

  public static String write(Object value) {
    return JSONB.toJson(value);
  }

  public static byte[] bytes(Object value) {
    return JSONB.toJsonBytes(value);
  }

  /// @throws IllegalArgumentException saying where the text is not a `T`
  public static <T> T read(Class<T> type, String json) {
    return read(JSONB, type, json.getBytes(StandardCharsets.UTF_8));
  }

  /// @throws IllegalArgumentException saying where the text is not a `T`
  public static <T> T read(Class<T> type, byte[] json) {
    return read(JSONB, type, json);
  }

  /// Reads with a codec made from [#builder()].
  ///
  /// @throws IllegalArgumentException saying where the text is not a `T`
  public static <T> T read(Jsonb jsonb, Class<T> type, byte[] json) {
    return Fields.need(parsed(jsonb.type(type), json, type.getSimpleName()), type.getSimpleName());
  }

  /// @throws IllegalArgumentException saying where the text is not a list of `T`
  public static <T> List<T> readList(Class<T> type, String json) {
    return readList(type, json.getBytes(StandardCharsets.UTF_8));
  }

  /// @throws IllegalArgumentException saying where the text is not a list of `T`
  public static <T> List<T> readList(Class<T> type, byte[] json) {
    return Fields.list(parsed(JSONB.type(type).list(), json, "list of " + type.getSimpleName()));
  }

  /// Reads a list and keeps of each element what `kept` returns, before it reads the next one: a
  /// long list as a whole may take too much memory.
  ///
  /// @throws IllegalArgumentException saying where the text is not a list of `T`
  public static <T, R> List<R> readList(
      Class<T> type, byte[] json, Function<? super T, ? extends R> kept) {
    try {
      JsonSyntax.check(json);
      try (var elements = JSONB.type(type).stream(JSONB.reader(json))) {
        return elements.<R>map(kept).toList();
      }
    } catch (RuntimeException e) {
      throw refusal("list of " + type.getSimpleName(), e);
    }
  }

  /// Length in bytes of the longest text in `json`, which must be well-formed.
  public static int longestText(byte[] json) {
    int longest = 0;
    int start = -1;
    for (int i = 0; i < json.length; i++) {
      if (json[i] == '"') {
        longest = start < 0 ? longest : Math.max(longest, i - start);
        start = start < 0 ? i + 1 : -1;
      } else if (json[i] == '\\') {
        i++;
      }
    }
    return longest;
  }

  private static <T> @Nullable T parsed(JsonType<T> type, byte[] json, String what) {
    try {
      JsonSyntax.check(json);
      return type.fromJson(json);
    } catch (RuntimeException e) { // the library's, and what constructors say of missing fields
      throw refusal(what, e);
    }
  }

  private static IllegalArgumentException refusal(String what, RuntimeException cause) {
    var why =
        cause instanceof NullPointerException ? "a value is missing" : Failures.message(cause);
    return new IllegalArgumentException("not a " + what + ": " + why, cause);
  }

  /// Loads the generated adapter of a type when the type is first used. The library's own list
  /// would load all types and their adapters at the start, so the jar leaves it out.
  private static @Nullable JsonAdapter<?> generatedAdapter(Type type, Jsonb jsonb) {
    if (!(type instanceof Class<?> own)
        || own.isInterface()
        || !own.getName().startsWith("skep.")) {
      return null;
    }
    try {
      var constructor =
          Class.forName(own.getName() + "JsonAdapter").getDeclaredConstructor(Jsonb.class);
      constructor.setAccessible(true);
      if (!own.isEnum()) {
        return ((JsonAdapter<?>) constructor.newInstance(jsonb)).nullSafe();
      }
      // The first adapter of an enum fills static maps, which another thread must not find half
      // full.
      synchronized (ENUM_ADAPTERS) {
        return ((JsonAdapter<?>) constructor.newInstance(jsonb)).nullSafe();
      }
    } catch (ClassNotFoundException none) {
      return null;
    } catch (ReflectiveOperationException bug) {
      throw new IllegalStateException("the JSON adapter of " + own.getName() + " failed", bug);
    }
  }

  private static @Nullable JsonAdapter<?> sortedMapAdapter(Type type, Jsonb jsonb) {
    return type instanceof ParameterizedType p && p.getRawType() == SortedMap.class
        ? new SortedMapAdapter<>(jsonb.adapter(p.getActualTypeArguments()[1]), jsonb.properties())
        : null;
  }

  private static @Nullable JsonAdapter<?> kindAdapter(Type type, Jsonb jsonb) {
    return type.getTypeName().startsWith(ObjectKind.class.getName()) ? new KindAdapter() : null;
  }

  /// JSON adapter for the kind of a removed object: the name of its constant.
  private static final class KindAdapter implements JsonAdapter<ObjectKind<?>> {
    @Override
    public void toJson(JsonWriter writer, @Nullable ObjectKind<?> kind) {
      writer.value(String.valueOf(kind));
    }

    @Override
    public ObjectKind<?> fromJson(JsonReader reader) {
      var name = reader.readString();
      return ObjectKind.named(name)
          .orElseThrow(() -> new IllegalStateException("unknown ObjectKind " + name));
    }
  }

  private static final class NanosAdapter implements JsonAdapter<Duration> {
    @Override
    public void toJson(JsonWriter writer, @Nullable Duration value) {
      if (value == null) {
        writer.nullValue();
      } else {
        writer.value(value.toNanos());
      }
    }

    @Override
    public Duration fromJson(JsonReader reader) {
      return Duration.ofNanos(reader.readLong());
    }
  }

  private static final class SortedMapAdapter<V> implements JsonAdapter<SortedMap<String, V>> {
    private final JsonAdapter<V> values;
    private final PropertyNames noNames;

    SortedMapAdapter(JsonAdapter<V> values, PropertyNames noNames) {
      this.values = values;
      this.noNames = noNames;
    }

    @Override
    public void toJson(JsonWriter writer, @Nullable SortedMap<String, V> map) {
      if (map == null) {
        writer.nullValue();
        return;
      }
      writer.beginObject();
      for (var entry : map.entrySet()) {
        writer.name(TextJson.valid(entry.getKey()));
        values.toJson(writer, entry.getValue());
      }
      writer.endObject();
    }

    @Override
    public SortedMap<String, V> fromJson(JsonReader reader) {
      var map = new TreeMap<String, V>();
      // Without names, the reader leaves escapes in field names as they are.
      reader.beginObject(noNames);
      while (reader.hasNextField()) {
        var name = reader.nextField();
        map.put(TextJson.unescaped(name, 0, name.length()), values.fromJson(reader));
      }
      reader.endObject();
      return map;
    }
  }
}
