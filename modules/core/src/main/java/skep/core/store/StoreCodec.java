package skep.core.store;

import io.avaje.json.JsonAdapter;
import io.avaje.json.JsonReader;
import io.avaje.json.JsonWriter;
import io.avaje.jsonb.Jsonb;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import skep.core.store.ClusterState.RequestOutcome;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.SumJson;
import skep.model.TaskSpec;

/// Format of batches and snapshots: a format byte, then JSON with the model's own names. People can
/// read a log in JSON, and fields can be added.
///
/// The format byte is followed by the {@link Feature} level that a reader needs. Content of level 0
/// has another format byte, and no level.
///
/// From [#SHARED_SPECS_LEVEL] on, a task's spec is the string `"shared"` where {@link SharedSpecs}
/// can tell it from the state or from earlier objects.
///
/// New batches have at least [Feature#OLDEST_LEVEL]. A stored batch or state of a lower level is
/// encoded in the form of its own level.
///
/// Thread-safe.
public final class StoreCodec {
  private static final byte FORMAT = 1;

  /// The level follows in one byte.
  private static final byte FORMAT_WITH_LEVEL = 2;

  /// The first level at which tasks share their specs.
  private static final int SHARED_SPECS_LEVEL = 5;

  /// Approximate size of a snapshot chunk, which must fit into a message of the transport.
  static final int CHUNK_BYTES = 200_000;

  private static final Jsonb JSONB =
      ModelJson.extend(Jsonb.builder().add(TaskSpec.class, new SpecAdapter()))
          .add(
              SumJson.of(StoreAction.class)
                  .named("Put", StoreAction.Put.class)
                  .named("Remove", StoreAction.Remove.class))
          .build();

  private StoreCodec() {}

  /// Omits the specs that the state before the batch has, if the batch's level allows it.
  public static byte[] encode(Batch batch, ClusterState before) {
    return batch.level() >= SHARED_SPECS_LEVEL && batch.baseRevision() == before.revision()
        ? encode(mapped(batch, new SharedSpecs(before)::omit))
        : encode(batch);
  }

  private static Batch mapped(Batch batch, UnaryOperator<StoreAction> change) {
    var actions = new ArrayList<StoreAction>();
    batch.actions().forEach(action -> actions.add(change.apply(action)));
    return new Batch(batch.baseRevision(), actions, batch.outcomes(), batch.level());
  }

  /// With every spec in full.
  public static byte[] encode(Batch batch) {
    var json = JSONB.toJsonBytes(batch);
    return batch.level() == 0
        ? joined(new byte[] {FORMAT}, json)
        : joined(levelled(batch.level()), json);
  }

  private static byte[] levelled(int level) {
    return new byte[] {FORMAT_WITH_LEVEL, (byte) level};
  }

  private static byte[] joined(byte[] head, byte[] rest) {
    var bytes = Arrays.copyOf(head, head.length + rest.length);
    System.arraycopy(rest, 0, bytes, head.length, rest.length);
    return bytes;
  }

  /// The {@link Feature} level that a batch, or the first chunk of a snapshot, needs; 0 if all
  /// versions can read it.
  public static int levelOf(byte[] bytes) {
    return bytes.length > 1 && bytes[0] == FORMAT_WITH_LEVEL ? bytes[1] : 0;
  }

  private static int knownLevelOf(byte[] bytes) {
    int level = levelOf(bytes);
    if (level > Feature.LEVEL) {
      throw new IllegalArgumentException(
          "written by a newer version of skep (feature level %d, this version has %d)"
              .formatted(level, Feature.LEVEL));
    }
    return level;
  }

  /// @param before the state that the batch is applied to. A batch that is based on another one
  ///   comes back without actions, since it can only be refused
  /// @throws IllegalArgumentException when the bytes are not a batch in a known format
  public static Batch decode(byte[] bytes, ClusterState before) {
    var batch = decode(bytes);
    return batch.baseRevision() == before.revision()
        ? mapped(batch, new SharedSpecs(before)::resolve)
        : new Batch(batch.baseRevision(), List.of(), List.of(), batch.level());
  }

  /// For a batch with every spec in full.
  public static Batch decode(byte[] bytes) {
    int level = knownLevelOf(bytes);
    if (level > 0) {
      return ModelJson.read(JSONB, Batch.class, slice(bytes, 2, bytes.length));
    }
    if (bytes.length == 0 || bytes[0] != FORMAT) {
      throw new IllegalArgumentException(
          "unknown batch format " + (bytes.length == 0 ? "(empty)" : bytes[0]));
    }
    return ModelJson.read(JSONB, Batch.class, slice(bytes, 1, bytes.length));
  }

  /// The whole state in chunks; each is a batch of at most [#CHUNK_BYTES], or of one object. The
  /// first contains the level and the revision.
  public static List<byte[]> snapshot(ClusterState state) {
    var chunks = new ArrayList<byte[]>();
    var revision = String.valueOf(state.revision()).getBytes(StandardCharsets.US_ASCII);
    chunks.add(state.level() == 0 ? revision : joined(levelled(state.level()), revision));
    var lines = new ByteArrayOutputStream();
    var specs = new SharedSpecs(ClusterState.EMPTY);
    boolean isShared = state.level() >= SHARED_SPECS_LEVEL;
    for (var kind : ObjectKind.all()) {
      for (var object : state.all(kind).values()) {
        var put = new StoreAction.Put(object);
        line(chunks, lines, isShared ? specs.omit(put) : put);
      }
    }
    flush(chunks, lines);
    for (var requestId : state.outcomeOrder()) {
      var outcome = state.outcomes().get(requestId);
      if (outcome != null) {
        lines.writeBytes(JSONB.toJsonBytes(outcome));
        lines.write('\n');
      }
    }
    chunks.add(lines.toByteArray());
    return List.copyOf(chunks);
  }

  /// The state that was passed to [#snapshot].
  ///
  /// @throws IllegalArgumentException when the chunks are not a complete snapshot
  public static ClusterState restore(List<byte[]> chunks) {
    if (chunks.size() < 2) {
      throw new IllegalArgumentException("a snapshot of " + chunks.size() + " chunks is not whole");
    }
    var first = chunks.getFirst();
    int level = knownLevelOf(first);
    var number = level == 0 ? first : slice(first, 2, first.length);
    long revision = Long.parseLong(new String(number, StandardCharsets.US_ASCII));
    var state = ClusterState.EMPTY.withRevision(revision).withLevel(level);
    var specs = new SharedSpecs(ClusterState.EMPTY);
    for (var chunk : chunks.subList(1, chunks.size() - 1)) {
      for (var line : lines(chunk)) {
        state = state.with(specs.resolve(ModelJson.read(JSONB, StoreAction.class, line)));
      }
    }
    for (var line : lines(chunks.getLast())) {
      state = state.with(ModelJson.read(JSONB, RequestOutcome.class, line));
    }
    return state;
  }

  private static void line(List<byte[]> chunks, ByteArrayOutputStream lines, StoreAction action) {
    lines.writeBytes(JSONB.type(StoreAction.class).toJsonBytes(action));
    lines.write('\n');
    if (lines.size() >= CHUNK_BYTES) {
      flush(chunks, lines);
    }
  }

  private static void flush(List<byte[]> chunks, ByteArrayOutputStream lines) {
    if (lines.size() > 0) {
      chunks.add(lines.toByteArray());
      lines.reset();
    }
  }

  private static List<byte[]> lines(byte[] chunk) {
    var lines = new ArrayList<byte[]>();
    int start = 0;
    for (int i = 0; i < chunk.length; i++) {
      if (chunk[i] == '\n') {
        lines.add(slice(chunk, start, i));
        start = i + 1;
      }
    }
    return lines;
  }

  private static byte[] slice(byte[] bytes, int from, int to) {
    return Arrays.copyOfRange(bytes, from, to);
  }

  private static final class SpecAdapter implements JsonAdapter<TaskSpec> {
    private final JsonAdapter<TaskSpec> whole = ModelJson.builder().build().adapter(TaskSpec.class);

    @Override
    public void toJson(JsonWriter writer, TaskSpec spec) {
      if (SharedSpecs.isOmitted(spec)) {
        writer.value("shared");
      } else {
        whole.toJson(writer, spec);
      }
    }

    @Override
    public TaskSpec fromJson(JsonReader reader) {
      if (reader.currentToken() != JsonReader.Token.STRING) {
        return whole.fromJson(reader);
      }
      reader.skipValue();
      return SharedSpecs.omitted();
    }
  }
}
