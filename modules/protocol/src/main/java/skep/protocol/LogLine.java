package skep.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import skep.model.Fields;

/// One line of the logs of a service, task or route, in JSON.
///
/// Stream "stdout" or "stderr": a line of a container. "request": a request for a route. "gap":
/// lines of a node are missing from here on, `Text` says why. "back": the node sends lines again.
/// "end": all lines were sent; a stream that ends without it was cut off.
///
/// Only a request for saved logs gets two more. "begin": lines before its time are missing, of all
/// services if `Text` is empty. "note": `Text` says which saved logs of a node are missing.
///
/// @param time by the node's clock; for a gap, by the leader's
/// @param nodeId and `node`: its name
/// @param task name of the task, `web.1`; empty for a gap
/// @param text without its line end
/// @param isBase64 whether `text` is base64, because the bytes are not UTF-8
/// @param isPartial whether the next line of the task continues this one
/// @param absent ids of tasks without a container; set for `end` only
/// @param request for the stream `request` only, instead of `text`
@Json
public record LogLine(
    @Json.Property("Time") Instant time,
    @Json.Property("Stream") String stream,
    @Json.Property("NodeID") String nodeId,
    @Json.Property("Node") String node,
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("TaskID") String taskId,
    @Json.Property("Task") String task,
    @Json.Property("Text") String text,
    @Json.Property("Base64") boolean isBase64,
    @Json.Property("Partial") boolean isPartial,
    @Json.Property("Absent") List<String> absent,
    @Json.Property("Request") Optional<AnsweredRequest> request) {
  public static final String OUT = "stdout";
  public static final String ERR = "stderr";
  public static final String REQUEST = "request";
  public static final String GAP = "gap";
  public static final String BACK = "back";
  public static final String BEGIN = "begin";
  public static final String NOTE = "note";
  public static final String END = "end";

  public LogLine {
    nodeId = Fields.text(nodeId);
    node = Fields.text(node);
    serviceId = Fields.text(serviceId);
    taskId = Fields.text(taskId);
    task = Fields.text(task);
    text = Fields.text(text);
    absent = Fields.list(absent);
    request = Fields.option(request);
  }

  /// Without a request.
  public LogLine(
      Instant time,
      String stream,
      String nodeId,
      String node,
      String serviceId,
      String taskId,
      String task,
      String text,
      boolean isBase64,
      boolean isPartial,
      List<String> absent) {
    this(
        time,
        stream,
        nodeId,
        node,
        serviceId,
        taskId,
        task,
        text,
        isBase64,
        isPartial,
        absent,
        Optional.empty());
  }

  /// A request as its node sends it.
  ///
  /// @param taskId that answered; empty: the node itself
  public static LogLine of(Instant time, String taskId, AnsweredRequest request) {
    return new LogLine(
        time, REQUEST, "", "", "", taskId, "", "", false, false, List.of(), Optional.of(request));
  }

  /// A line as its node sends it.
  public static LogLine of(
      Instant time, String taskId, boolean isError, String text, boolean isBase64, boolean part) {
    return new LogLine(
        time, isError ? ERR : OUT, "", "", "", taskId, "", text, isBase64, part, List.of());
  }

  /// The last line of a node.
  public static LogLine end(Instant time, List<String> absent) {
    return new LogLine(time, END, "", "", "", "", "", "", false, false, absent);
  }

  /// A line that no container wrote, such as the {@link #GAP} of a node.
  public static LogLine note(Instant time, String stream, String nodeId, String node, String why) {
    return new LogLine(time, stream, nodeId, node, "", "", "", why, false, false, List.of());
  }

  /// Adds the names that only the leader knows.
  public LogLine of(String nodeId, String node, String serviceId, String task) {
    return new LogLine(
        time, stream, nodeId, node, serviceId, taskId, task, text, isBase64, isPartial, List.of(),
        request);
  }

  /// The text as the container wrote it.
  public byte[] bytes() {
    return isBase64 ? Base64.getDecoder().decode(text) : text.getBytes(UTF_8);
  }

  /// Whether a container wrote this line, or a request did.
  public boolean isWritten() {
    return stream.equals(OUT) || stream.equals(ERR) || stream.equals(REQUEST);
  }
}
