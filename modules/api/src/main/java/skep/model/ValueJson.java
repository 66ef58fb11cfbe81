package skep.model;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import io.avaje.jsonb.CustomAdapter;
import org.jspecify.annotations.Nullable;
import skep.text.JsonText;
import skep.text.Value;

/// JSON adapter for a part of an object that the model keeps as it is. {@link Value.Nothing} is
/// left out.
@CustomAdapter
public final class ValueJson implements JsonAdapter<Value> {

  @Override
  public void toJson(JsonWriter writer, @Nullable Value value) {
    if (value == null || !value.isPresent()) {
      writer.nullValue();
    } else {
      // The library writes a raw value as one byte for each character.
      writer.rawValue(JsonText.ascii(TextJson.valid(JsonText.write(value))));
    }
  }

  @Override
  public Value fromJson(JsonReader reader) {
    return JsonText.read(reader.readRaw());
  }
}
