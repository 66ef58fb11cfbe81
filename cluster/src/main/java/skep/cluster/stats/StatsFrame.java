package skep.cluster.stats;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/// What one node or manager has recorded of one minute, as it is stored and sent. Immutable. The
/// format is in docs/design/stats.md.
@SuppressWarnings("EnumOrdinal") // the order is part of the format
public final class StatsFrame {
  /// In base64 it fits the body of a request.
  public static final int BYTES_MAX = 1 << 20;

  private static final int MAGIC = 0xF5_73_6B_31;
  private static final int PREFIX_BYTES = 12;
  private static final int HEADER_BYTES = 6;

  /// Who wrote a frame. The ordinal is stored. Of a minute's frames about the swarm, the one with
  /// the highest counts.
  public enum FrameSource {
    /// A node, about itself, its tasks and its proxy.
    NODE,
    /// A manager without a leader, about the swarm as it last knew it.
    LEADERLESS,
    /// The leader, about the swarm.
    LEADER
  }

  private static final List<FrameSource> SOURCES = List.of(FrameSource.values());

  private final byte[] body;
  private final String nodeId;

  private StatsFrame(byte[] body) {
    this.body = body;
    this.nodeId = new String(body, HEADER_BYTES, body[5], UTF_8);
  }

  /// @param sections compressed
  static StatsFrame of(long minute, FrameSource source, String nodeId, List<byte[]> sections) {
    var id = nodeId.getBytes(UTF_8);
    int length = sections.stream().mapToInt(section -> 4 + section.length).sum();
    var body = ByteBuffer.allocate(HEADER_BYTES + id.length + length);
    body.putInt((int) minute).put((byte) source.ordinal()).put((byte) id.length).put(id);
    sections.forEach(section -> body.putInt(section.length).put(section));
    return new StatsFrame(body.array());
  }

  /// Minutes since 1970.
  public static long minuteOf(Instant time) {
    return Math.floorDiv(time.getEpochSecond(), 60);
  }

  public static Instant startOf(long minute) {
    return Instant.ofEpochSecond(minute * 60);
  }

  public long minute() {
    return ByteBuffer.wrap(body).getInt();
  }

  public long hour() {
    return minute() / 60;
  }

  public FrameSource source() {
    return SOURCES.get(body[4]);
  }

  public String nodeId() {
    return nodeId;
  }

  /// The same for all frames of one minute, source and node.
  public long id() {
    var crc = new CRC32C();
    crc.update(body, 4, 2 + body[5]);
    return minute() << 32 | crc.getValue();
  }

  public int size() {
    return PREFIX_BYTES + body.length;
  }

  /// The same frame for another minute.
  public StatsFrame at(long minute) {
    return new StatsFrame(ByteBuffer.wrap(body.clone()).putInt((int) minute).array());
  }

  /// @throws RuntimeException if the frame has no such section
  ByteBuffer section(int index) {
    var rest = ByteBuffer.wrap(body).position(HEADER_BYTES + body[5]);
    for (int i = 0; i < index; i++) {
      int length = rest.getInt();
      rest.position(rest.position() + length);
    }
    int length = rest.getInt();
    return rest.slice(rest.position(), length);
  }

  /// One line, for a request.
  public String text() {
    return Base64.getEncoder().encodeToString(body);
  }

  /// @throws IllegalArgumentException if it is not the [#text] of a frame
  public static StatsFrame parse(String text) {
    return checked(Base64.getDecoder().decode(text))
        .orElseThrow(() -> new IllegalArgumentException("not a frame of numbers"));
  }

  private static Optional<StatsFrame> checked(byte[] body) {
    boolean isValid =
        body.length >= HEADER_BYTES
            && body.length <= BYTES_MAX
            && body[4] >= 0
            && body[4] < SOURCES.size()
            && body[5] >= 0
            && HEADER_BYTES + body[5] <= body.length;
    return isValid ? Optional.of(new StatsFrame(body)) : Optional.empty();
  }

  /// As it is in a file.
  byte[] stored() {
    var record = ByteBuffer.allocate(size());
    return record.putInt(MAGIC).putInt(body.length).putInt(crc(body)).put(body).array();
  }

  /// The next intact frame of a file; empty at its end. After damage, such as a torn write, it
  /// searches for the next frame's start.
  static Optional<StatsFrame> next(BufferedInputStream in) throws IOException {
    int window = 0;
    for (int read = in.read(); read >= 0; read = in.read()) {
      window = window << 8 | read;
      if (window == MAGIC) {
        in.mark(PREFIX_BYTES + BYTES_MAX);
        var prefix = ByteBuffer.wrap(Arrays.copyOf(in.readNBytes(8), 8));
        int length = prefix.getInt();
        var body = in.readNBytes(Math.clamp(length, 0, BYTES_MAX));
        boolean isIntact = body.length == length && crc(body) == prefix.getInt();
        var frame = isIntact ? checked(body) : Optional.<StatsFrame>empty();
        if (frame.isPresent()) {
          return frame;
        }
        in.reset();
      }
    }
    return Optional.empty();
  }

  private static int crc(byte[] bytes) {
    var crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }
}
