package skep.ingress.http;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.regex.Pattern;
import skep.model.Fields;

/// Decides from the two heads whether a route with `compress` sends a response with gzip.
///
/// @param isAccepted whether the request allows it
/// @param holdsStrongTag whether the client revalidates a copy that the proxy has not compressed
public record Compression(boolean isAccepted, boolean holdsStrongTag) {
  /// A shorter body gains too little.
  private static final int LENGTH_MIN = 512;

  private static final Pattern TEXT =
      Pattern.compile(
          "(?i)(text/(?!event-stream)[^;]+|(?!application/grpc)[^;]+\\+(json|xml)|font/[ot]tf"
              + "|application/(x-)?((nd)?json|javascript|xml|yaml|wasm))\\s*(;.*)?");

  private static final Pattern WEIGHTED =
      Pattern.compile("(?i)(?:x-)?([a-z*]+)\\s*(?:;\\s*q=([01](?:\\.\\d{0,3})?))?");

  /// These headers describe the body as the task has sent it, so a response with one of them is not
  /// compressed.
  private static final List<String> OF_BYTES =
      List.of(
          "Content-Encoding",
          "Content-Range",
          "Content-Digest",
          "Repr-Digest",
          "Digest",
          "Content-MD5");

  public static Compression of(RequestHead request) {
    var codings = request.listOf("Accept-Encoding");
    double gzip = weight(codings, "gzip", weight(codings, "*", 0));
    return new Compression(
        gzip > 0
            && gzip >= weight(codings, "identity", 0)
            && request.isVersion11()
            && !RequestHead.isSet(request.listOf("Cache-Control"), "no-transform"),
        request.listOf("If-None-Match").stream().anyMatch(tag -> tag.startsWith("\"")));
  }

  private static double weight(List<String> codings, String name, double otherwise) {
    for (var coding : codings) {
      var parts = WEIGHTED.matcher(coding);
      if (parts.matches() && parts.group(1).equalsIgnoreCase(name)) {
        return parts.group(2) == null ? 1 : Double.parseDouble(parts.group(2));
      }
    }
    return otherwise;
  }

  /// The route's header lines, with those that compression needs.
  ///
  /// @param start is called if the body is to be compressed, and returns false if it cannot be
  public SortedMap<String, String> headers(
      ResponseHead response, SortedMap<String, String> added, BooleanSupplier start) {
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    headers.putAll(added);
    Function<String, List<String>> values = name -> response.listOf(name, headers);
    var type = String.join(",", values.apply("Content-Type"));
    boolean isUnchanged = response.status() == 304;
    long length = response.statedLength();
    if (!(type.isEmpty() ? isUnchanged : TEXT.matcher(type).matches())
        || (!isUnchanged && length >= 0 && length < LENGTH_MIN)
        || RequestHead.isSet(response.listOf("Cache-Control", Fields.map(null)), "no-transform")
        || RequestHead.isSet(values.apply("Cache-Control"), "no-transform")) {
      return added;
    }
    // In a cache, the `Vary` of a bare 304 would replace the task's own from the stored response.
    var vary = new ArrayList<>(values.apply("Vary"));
    if (!(type.isEmpty() && vary.isEmpty())
        && !vary.contains("*")
        && !RequestHead.isSet(vary, "Accept-Encoding")) {
      vary.add("Accept-Encoding");
      headers.put("Vary", String.join(", ", vary));
    }
    boolean isCompressed =
        isAccepted
            && response.length() != 0
            && response.status() != 206
            && OF_BYTES.stream().allMatch(name -> values.apply(name).isEmpty())
            && start.getAsBoolean();
    if (isCompressed) {
      response.sendInChunks();
      headers.put("Content-Encoding", "gzip");
      headers.put("Accept-Ranges", "");
    }
    // A weak ETag still allows revalidation, but keeps a client from resuming a compressed download
    // with a range of uncompressed bytes.
    var tag = String.join(",", values.apply("ETag"));
    if ((isCompressed || (isUnchanged && isAccepted && !holdsStrongTag))
        && !tag.isEmpty()
        && !tag.startsWith("W/")) {
      headers.put("ETag", "W/" + tag);
    }
    return headers;
  }
}
