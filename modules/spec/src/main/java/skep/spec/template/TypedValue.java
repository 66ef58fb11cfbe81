package skep.spec.template;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.text.Value;

/// A part of a document with its declared type, which gives it a zero value if the JSON omits it.
///
/// @param json as the daemon sent it
/// @param type `Object` if unknown
record TypedValue(Value json, Type type) {
  static TypedValue untyped(Value value) {
    return new TypedValue(value, Object.class);
  }

  TypedValue field(String name) {
    if (type == Object.class) {
      return untyped(json.get(name));
    }
    var declared = JsonFieldTypes.of(type).getOrDefault(name, Object.class);
    if (declared instanceof ParameterizedType generic && generic.getRawType() == Optional.class) {
      declared = generic.getActualTypeArguments()[0];
    }
    return new TypedValue(json.get(name), declared);
  }

  /// `value` as an element of this list or map.
  TypedValue element(Value value) {
    return type != Object.class && type instanceof ParameterizedType container
        ? new TypedValue(value, List.of(container.getActualTypeArguments()).getLast())
        : untyped(value);
  }

  /// Whether this is a known object or time that is unset.
  boolean isNil() {
    return !type.equals(Object.class) && orZero() instanceof Value.Nothing;
  }

  /// Go writes an unset list or map as `null`.
  Value forJson() {
    return type instanceof ParameterizedType ? json : orZero();
  }

  Value orZero() {
    if (!(json instanceof Value.Nothing)) {
      return json;
    }
    if (type instanceof ParameterizedType container) {
      boolean isMap = Map.class.isAssignableFrom((Class<?>) container.getRawType());
      return isMap ? Value.noFields() : new Value.Items(List.of());
    }
    var raw = (Class<?>) type;
    if (raw == String.class || raw.isEnum()) {
      return Value.of("");
    }
    if (raw == boolean.class || raw == Boolean.class) {
      return Value.of(false);
    }
    boolean isNumber =
        raw.isPrimitive() || Number.class.isAssignableFrom(raw) || raw == Duration.class;
    return isNumber ? Value.of(0) : json;
  }
}
