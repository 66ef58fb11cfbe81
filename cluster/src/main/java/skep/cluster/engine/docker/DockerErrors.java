package skep.cluster.engine.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.api.exception.NotFoundException;
import io.avaje.json.JsonException;
import io.avaje.jsonb.Jsonb;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import skep.cluster.engine.Engine.EngineException;
import skep.text.Failures;

/// Converts docker-java's exceptions to those of the port.
final class DockerErrors {
  private static final int SERVER_ERROR = 500;

  /// Printed by `iptables` when one of Docker's chains is missing. Only its start creates them.
  private static final String NO_CHAIN = "No chain/target/match by that name";

  private static final String RULES_GONE =
      "Docker's firewall rules were deleted, for example by `nft flush ruleset`: restart the Docker"
          + " Engine of this node (systemctl restart docker)";
  private static final Jsonb JSONB = Jsonb.builder().build();

  private DockerErrors() {}

  /// `call`, failing with the port's exceptions.
  static <T> Supplier<T> typed(DockerClient client, Supplier<T> call) {
    return () -> {
      try {
        return call.get();
      } catch (RuntimeException error) { // docker-java's exceptions have no other common type
        throw of(client, error);
      }
    };
  }

  /// The result of `call`; empty if the Engine does not have the object.
  static <T> Optional<T> ifFound(Supplier<T> call) {
    try {
      return Optional.of(call.get());
    } catch (NotFoundException _) {
      return Optional.empty();
    }
  }

  /// Docker also answers 5xx while it shuts down, so the engine is checked again before such an
  /// answer counts as a refusal.
  static EngineException of(DockerClient client, RuntimeException error) {
    return switch (error) {
      case EngineException known -> known;
      case NotFoundException gone -> EngineException.notFound(words(gone));
      case DockerException refusal ->
          new EngineException(
              refusal.getHttpStatus() < SERVER_ERROR || answers(client)
                  ? EngineException.Kind.REFUSED
                  : EngineException.Kind.UNREACHABLE,
              words(refusal));
      case IllegalArgumentException bad -> EngineException.refused(words(bad));
      case RuntimeException other -> EngineException.unreachable(words(other));
    };
  }

  static boolean answers(DockerClient client) {
    try {
      client.pingCmd().exec();
      return true;
    } catch (RuntimeException silent) {
      return false;
    }
  }

  /// The engine's own message, or what it means for the operator.
  static String words(RuntimeException error) {
    var detail = message(Failures.message(error));
    return detail.contains("iptables") && detail.contains(NO_CHAIN) ? RULES_GONE : detail;
  }

  /// Without docker-java's prefix `Status 404: {"message":"..."}`.
  private static String message(String text) {
    int brace = text.indexOf('{');
    if (text.startsWith("Status ") && brace > 0) {
      try {
        var body = JSONB.type(Object.class).fromJson(text.substring(brace));
        if (body instanceof Map<?, ?> fields && fields.get("message") instanceof String message) {
          return message.strip();
        }
      } catch (JsonException | IllegalStateException noJson) {
        return text;
      }
    }
    return text;
  }
}
