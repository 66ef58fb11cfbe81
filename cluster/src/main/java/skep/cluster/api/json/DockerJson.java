package skep.cluster.api.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.avaje.json.JsonException;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.BufferRecycleStrategy;
import io.avaje.json.stream.JsonStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.cluster.api.json.DockerType.Choice;
import skep.cluster.api.json.DockerType.Field;
import skep.cluster.api.json.DockerType.ListOf;
import skep.cluster.api.json.DockerType.MapOf;
import skep.cluster.api.json.DockerType.ScalarType;
import skep.cluster.api.json.DockerType.Sent;
import skep.cluster.api.json.DockerType.Struct;
import skep.cluster.api.json.DockerType.Use;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.JsonSyntax;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.TextJson;
import skep.spec.PortSpec;
import skep.text.Failures;
import skep.text.JsonText;
import skep.text.Value;

/// JSON as Docker's daemon reads and writes it, which is less strict than the model's codec. In
/// requests, `null` means absent, names and fixed words are case-insensitive, an empty word means
/// the default, and unknown fields are ignored. Fields that skep does not support are refused by
/// name. Answers contain and omit the same empty fields as Docker's.
///
/// Docker's clients drop fields that they do not know, such as skep's own. So an update without
/// such a field keeps its value.
public final class DockerJson {
  /// Recycled buffers would keep the size of the longest answer ever written.
  private static final JsonStream JSON =
      JsonStream.builder().bufferRecycling(BufferRecycleStrategy.NO_RECYCLING).build();

  private static final int DEPTH_MAX = 100;

  /// The field of a service's spec with the marks of {@link ServiceForm}.
  private static final String FORM = "SkepForm";

  /// Docker's zero time.
  private static final String NO_TIME = "0001-01-01T00:00:00Z";

  private DockerJson() {}

  /// Reads a request body.
  ///
  /// @param before the object that the body replaces; empty: none
  /// @throws IllegalArgumentException when the text is not JSON, or a field has another type
  /// @throws ControlException naming the field whose value is invalid or not supported
  public static <T> T read(Class<T> type, String body, Optional<T> before) {
    var struct = DockerFields.of(type);
    if (struct.isEmpty()) {
      return ModelJson.read(type, body.contains("null") ? plain(withoutNulls(parse(body))) : body);
    }
    var given = parse(body);
    if (!(given instanceof Map)) {
      throw new IllegalArgumentException("a JSON object is needed");
    }
    var old = before.isPresent() ? parse(ModelJson.write(before.get())) : null;
    Map<String, Object> read;
    if (type == ServiceSpec.class) {
      var form = ServiceForm.of(fieldsOf(given));
      read = readStruct("", struct.get(), form.spec(), fieldsOf(old));
      read.put(FORM, form.marks());
      keepHostIps(portsOf(read), portsOf(old));
    } else {
      read = readStruct("", struct.get(), fieldsOf(given), fieldsOf(old));
    }
    var text = new StringWriter();
    try (var writer = JSON.writer(text)) {
      writer.jsonValue(read);
    }
    return ModelJson.read(type, text.toString());
  }

  private static List<Map<String, @Nullable Object>> portsOf(@Nullable Object spec) {
    return elementsOf(fieldsOf(fieldsOf(spec).get("EndpointSpec")).get("Ports")).stream()
        .map(DockerJson::fieldsOf)
        .toList();
  }

  /// Docker's clients cannot name a port's address. A port that they publish under another number
  /// or in another mode keeps its addresses, instead of being opened to the world.
  private static void keepHostIps(
      List<Map<String, @Nullable Object>> ports, List<Map<String, @Nullable Object>> before) {
    var struct = DockerFields.PORT_CONFIG;
    for (var old : before) {
      if (isEmpty(old.get(PortSpec.HOST_IPS)) || twin(struct, old, ports) != null) {
        continue;
      }
      for (var port : ports) {
        boolean isSameTarget =
            Stream.of("TargetPort", "Protocol")
                .allMatch(name -> Objects.equals(port.get(name), old.get(name)));
        if (isSameTarget && twin(struct, port, before) == null) {
          port.putIfAbsent(PortSpec.HOST_IPS, old.get(PortSpec.HOST_IPS));
        }
      }
    }
  }

  private static String plain(@Nullable Object value) {
    var text = new StringWriter();
    try (var writer = JSON.writer(text)) {
      writer.jsonValue(value);
    }
    return text.toString();
  }

  /// Docker's clients send `null` for what is not given.
  private static @Nullable Object withoutNulls(@Nullable Object value) {
    if (!(value instanceof Map<?, ?> fields)) {
      return value;
    }
    var given = new LinkedHashMap<String, @Nullable Object>();
    fields.forEach((name, field) -> {
      if (field != null) {
        given.put(String.valueOf(name), withoutNulls(field));
      }
    });
    return given;
  }

  /// @param path of the object, ending with a dot; empty for the body itself
  private static Map<String, Object> readStruct(
      String path,
      Struct struct,
      Map<String, @Nullable Object> given,
      Map<String, @Nullable Object> before) {
    var read = new LinkedHashMap<String, Object>();
    given.forEach((name, value) -> {
      var field = struct.field(name);
      if (value != null && field.isEmpty()) {
        read.put(name, value);
      } else if (value != null) {
        var known = field.get().name();
        readField(path + known, field.get(), value, before.get(known))
            .ifPresent(taken -> read.put(known, taken));
      }
    });
    before.forEach((name, value) -> {
      boolean isKept = struct.field(name).map(field -> field.use() == Use.KEPT).orElse(true);
      if (value != null && isKept) {
        read.putIfAbsent(name, value);
      }
    });
    for (var field : struct.fields().values()) {
      defaultOf(field).ifPresent(value -> read.putIfAbsent(field.name(), value));
    }
    return read;
  }

  /// The value for the model; empty to ignore the field.
  private static Optional<Object> readField(
      String path, Field field, Object given, @Nullable Object before) {
    return switch (field.use()) {
      case DONE, KEPT -> readValue(path, field.type(), given, before);
      case WITHOUT_EFFECT -> Optional.empty();
      case LACKING, LACKING_EVEN_EMPTY -> {
        if (given.equals(before)) {
          yield Optional.of(given);
        }
        boolean isDefault =
            isEmpty(given) || field.harmless().contains(given.toString().toLowerCase(Locale.ROOT));
        if (field.use() == Use.LACKING_EVEN_EMPTY || !isDefault) {
          throw new ControlException(
              Kind.UNIMPLEMENTED, path + " is not supported by skep yet: leave it out");
        }
        yield Optional.empty();
      }
    };
  }

  private static Optional<Object> readValue(
      String path, DockerType type, Object given, @Nullable Object before) {
    return switch (type) {
      case ScalarType scalar -> readScalar(path, scalar, given);
      case Choice(var words) -> readWord(path, words, given);
      case Struct struct -> {
        need(path, Map.class, "an object", given);
        yield Optional.of(readStruct(path + ".", struct, fieldsOf(given), fieldsOf(before)));
      }
      case MapOf(var each) -> {
        need(path, Map.class, "an object", given);
        var map = new LinkedHashMap<String, Object>();
        fieldsOf(given)
            .forEach((name, value) ->
                readValue(path + "." + name, each, value == null ? "" : value, null)
                    .ifPresent(read -> map.put(name, read)));
        yield Optional.of(map);
      }
      case ListOf(var each) -> {
        need(path, List.class, "a list", given);
        var list = new ArrayList<Object>();
        for (var element : elementsOf(given)) {
          if (element != null) {
            var old = each instanceof Struct struct ? twin(struct, element, before) : null;
            readValue(path + "[" + list.size() + "]", each, element, old).ifPresent(list::add);
          }
        }
        yield Optional.of(list);
      }
    };
  }

  private static Optional<Object> readScalar(String path, ScalarType scalar, Object given) {
    return switch (scalar) {
      case ANY -> Optional.ofNullable(withoutNulls(given));
      case TEXT, TIME -> Optional.of(need(path, String.class, "text", given));
      case FLAG -> Optional.of(need(path, Boolean.class, "true or false", given));
      case RATIO -> Optional.of(need(path, BigDecimal.class, "a number", given));
      case INT -> Optional.of(readWhole(path, 32, given));
      case LONG -> Optional.of(readWhole(path, 64, given));
      case PERIOD -> Optional.<Object>of(readWhole(path, 64, given)).filter(read -> !isEmpty(read));
    };
  }

  private static BigDecimal readWhole(String path, int bits, Object given) {
    var number = need(path, BigDecimal.class, "a whole number", given);
    try {
      long exact = bits == 32 ? number.intValueExact() : number.longValueExact();
      return BigDecimal.valueOf(exact);
    } catch (ArithmeticException e) {
      throw new IllegalArgumentException(
          "%s must be a whole number of %d bits".formatted(path, bits), e);
    }
  }

  private static Optional<Object> readWord(String path, List<String> words, Object given) {
    var word = need(path, String.class, "text", given).toLowerCase(Locale.ROOT);
    if (!word.isEmpty() && !words.contains(word)) {
      throw new ControlException(
          Kind.INVALID,
          "invalid %s: \"%s\": must be one of %s".formatted(path, given, String.join(", ", words)));
    }
    return Optional.<Object>of(word).filter(read -> !isEmpty(read));
  }

  private static <T> T need(String path, Class<T> type, String what, Object given) {
    if (!type.isInstance(given)) {
      throw new IllegalArgumentException(path + " must be " + what);
    }
    return type.cast(given);
  }

  /// The element of `before` that equals `given` in all of Docker's fields.
  private static @Nullable Object twin(Struct struct, Object given, @Nullable Object before) {
    var visible = dockersPart(struct, given);
    for (var old : elementsOf(before)) {
      if (dockersPart(struct, old).equals(visible)) {
        return old;
      }
    }
    return null;
  }

  /// Docker's fields that do not have their default value.
  private static Map<String, Object> dockersPart(Struct struct, @Nullable Object value) {
    var part = new TreeMap<String, Object>();
    fieldsOf(value)
        .forEach((name, each) ->
            struct
                .field(name)
                .filter(field -> each != null && !isEmpty(each))
                .filter(field -> !defaultOf(field).equals(Optional.ofNullable(each)))
                .ifPresent(field -> part.put(field.name(), Objects.requireNonNull(each))));
    return part;
  }

  private static Optional<Object> defaultOf(Field field) {
    if (field.type() instanceof Choice(var words)) {
      return Optional.of(words.getFirst());
    }
    return field.harmless().stream()
        .findFirst()
        .map(word -> field.type() == ScalarType.TEXT ? word : new BigDecimal(word));
  }

  private static boolean isEmpty(@Nullable Object value) {
    return switch (value) {
      case null -> true;
      case Boolean flag -> !flag;
      case BigDecimal number -> number.signum() == 0;
      case String text -> text.isEmpty();
      case List<?> list -> list.isEmpty();
      case Map<?, ?> map -> map.values().stream().allMatch(DockerJson::isEmpty);
      default -> false;
    };
  }

  /// Writes `value`, which may be a list, as JSON with skep's own fields.
  public static String write(Object value) {
    return write(value, true);
  }

  /// Writes `value` as Docker does: without skep's own fields, and services in the form in which
  /// they were given.
  public static String writeForDocker(Object value) {
    return write(value, false);
  }

  private static String write(Object value, boolean withOwn) {
    var sample = value instanceof List<?> list && !list.isEmpty() ? list.getFirst() : value;
    var struct = DockerFields.of(sample.getClass());
    if (struct.isEmpty()) {
      return ModelJson.write(value);
    }
    var text = new ByteArrayOutputStream();
    if (value instanceof List<?> list) {
      // Writes one element at a time: a list of all tasks is long and would be in memory several
      // times.
      char before = '[';
      for (var element : list) {
        text.write(before);
        before = ',';
        send(struct.get(), element, withOwn, text);
      }
      text.write(']');
    } else {
      send(struct.get(), value, withOwn, text);
    }
    return text.toString(UTF_8);
  }

  private static void send(Struct type, Object value, boolean withOwn, ByteArrayOutputStream text) {
    if (!withOwn
        && value instanceof Service service
        && Stream.concat(Stream.of(service.spec()), service.previousSpec().stream())
            .anyMatch(spec -> !spec.form().isEmpty())) {
      var whole = new ByteArrayOutputStream();
      stream(type, value, false, whole);
      text.writeBytes(
          JsonText.write(inForm(service, JsonText.read(whole.toString(UTF_8)))).getBytes(UTF_8));
    } else {
      stream(type, value, withOwn, text);
    }
  }

  private static Value inForm(Service service, Value document) {
    var shown =
        document.with("Spec", ServiceForm.shown(document.get("Spec"), service.spec().form()));
    return service
        .previousSpec()
        .map(ServiceSpec::form)
        .map(marks -> ServiceForm.shown(document.get("PreviousSpec"), marks))
        .map(previous -> shown.with("PreviousSpec", previous))
        .orElse(shown);
  }

  private static void stream(Struct type, Object value, boolean withOwn, OutputStream text) {
    try (var from = JSON.reader(ModelJson.bytes(value));
        var to = JSON.writer(text)) {
      send(type, from, to, withOwn);
    }
  }

  private static void send(Struct type, JsonReader from, JsonWriter to, boolean withOwn) {
    var missing = new ArrayList<>(type.always());
    from.beginObject();
    to.beginObject();
    while (from.hasNextField()) {
      var name = from.nextField();
      var field = type.exact().get(name);
      if (!withOwn && (field == null || name.startsWith("Skep"))) {
        from.skipValue();
      } else if (field == null) {
        sendUnlessEmpty(name, parse(from, DEPTH_MAX), to);
      } else {
        missing.remove(field);
        send(field, from, to, withOwn);
      }
    }
    from.endObject();
    for (var field : missing) {
      sendNothing(field, to);
    }
    to.endObject();
  }

  private static void send(Field field, JsonReader from, JsonWriter to, boolean withOwn) {
    boolean isShown = field.sent() != Sent.FILLED;
    switch (field.type()) {
      case Struct struct -> {
        to.name(field.name());
        send(struct, from, to, withOwn);
      }
      case ListOf(Struct each) -> {
        from.beginArray();
        boolean isFilled = from.hasNextElement();
        if (isFilled || isShown) {
          to.name(field.name());
          sendElements(each, isFilled, from, to, withOwn);
        }
        from.endArray();
      }
      case ScalarType.TEXT -> {
        var text = TextJson.read(from);
        if (isShown || !text.isEmpty()) {
          to.name(field.name());
          to.value(text);
        }
      }
      case ScalarType.INT, ScalarType.LONG -> {
        long number = from.readLong();
        if (isShown || number != 0) {
          to.name(field.name());
          to.value(number);
        }
      }
      case ScalarType _, Choice _, ListOf _, MapOf _ -> {
        var value = parse(from, DEPTH_MAX);
        if (isShown) {
          to.name(field.name());
          to.jsonValue(value);
        } else {
          sendUnlessEmpty(field.name(), value, to);
        }
      }
    }
  }

  private static void sendUnlessEmpty(String name, @Nullable Object value, JsonWriter to) {
    if (!isEmpty(value)) {
      to.name(name);
      to.jsonValue(value);
    }
  }

  private static void sendElements(
      Struct each, boolean isFilled, JsonReader from, JsonWriter to, boolean withOwn) {
    to.beginArray();
    for (boolean hasMore = isFilled; hasMore; hasMore = from.hasNextElement()) {
      send(each, from, to, withOwn);
    }
    to.endArray();
  }

  private static void sendNothing(Field field, JsonWriter to) {
    to.name(field.name());
    if (field.shown().equals(Field.NULL)) {
      to.rawValue(Field.NULL);
      return;
    }
    switch (field.type()) {
      case Struct struct -> {
        to.beginObject();
        struct.always().forEach(each -> sendNothing(each, to));
        to.endObject();
      }
      case MapOf _ -> to.jsonValue(Map.of());
      case ListOf _ -> to.jsonValue(List.of());
      case Choice _ -> to.value("");
      case ScalarType scalar -> {
        switch (scalar) {
          case TEXT, ANY -> to.value(field.shown());
          case TIME -> to.value(NO_TIME);
          case FLAG -> to.value(false);
          case INT, LONG, PERIOD, RATIO ->
              to.value(field.shown().isEmpty() ? 0L : Long.parseLong(field.shown()));
        }
      }
    }
  }

  /// The fields of a parsed object; empty for any other value.
  @SuppressWarnings("unchecked") // `parse` made it
  private static Map<String, @Nullable Object> fieldsOf(@Nullable Object parsed) {
    return parsed instanceof Map ? (Map<String, @Nullable Object>) parsed : Map.of();
  }

  /// The elements of a parsed list; empty for any other value.
  @SuppressWarnings("unchecked") // `parse` made it
  private static List<@Nullable Object> elementsOf(@Nullable Object parsed) {
    return parsed instanceof List ? (List<@Nullable Object>) parsed : List.of();
  }

  private static @Nullable Object parse(String text) {
    JsonSyntax.check(text.getBytes(UTF_8));
    try (var reader = JSON.reader(text)) {
      return parse(reader, DEPTH_MAX);
    } catch (JsonException | IllegalStateException e) {
      throw new IllegalArgumentException(Failures.message(e), e);
    }
  }

  private static @Nullable Object parse(JsonReader reader, int depth) {
    if (depth == 0) {
      throw new IllegalArgumentException("nested more than " + DEPTH_MAX + " deep");
    }
    return switch (reader.currentToken()) {
      case BEGIN_OBJECT -> {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        reader.beginObject();
        while (reader.hasNextField()) {
          fields.put(reader.nextField(), parse(reader, depth - 1));
        }
        reader.endObject();
        yield fields;
      }
      case BEGIN_ARRAY -> {
        var elements = new ArrayList<@Nullable Object>();
        reader.beginArray();
        while (reader.hasNextElement()) {
          elements.add(parse(reader, depth - 1));
        }
        reader.endArray();
        yield elements;
      }
      case STRING -> TextJson.read(reader);
      case BOOLEAN -> reader.readBoolean();
      case NUMBER -> reader.readDecimal();
      case NULL -> {
        reader.isNullValue();
        yield null;
      }
    };
  }
}
