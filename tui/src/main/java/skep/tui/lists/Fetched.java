package skep.tui.lists;

import java.util.List;
import java.util.Optional;
import skep.client.ChangeHistory;
import skep.client.PushedImages.ImageUse;

/// The response to the last [Request]: data that the swarm's events do not carry, and that is read
/// only while a view shows it.
///
/// @param request empty: nothing was read yet
/// @param error why the last attempt failed; empty: it did not
public record Fetched(
    Optional<Request> request,
    List<ImageUse> images,
    Optional<ChangeHistory> history,
    String error) {
  public static final Fetched NOTHING =
      new Fetched(Optional.empty(), List.of(), Optional.empty(), "");

  /// What a view needs.
  public sealed interface Request {
    record Images() implements Request {}

    /// @param subject id of a service; empty: the whole swarm
    record Changes(String subject) implements Request {}
  }

  public Fetched {
    images = List.copyOf(images);
  }

  public static Fetched of(List<ImageUse> images) {
    return new Fetched(Optional.of(new Request.Images()), images, Optional.empty(), "");
  }

  public static Fetched of(Request.Changes request, ChangeHistory history) {
    return new Fetched(Optional.of(request), List.of(), Optional.of(history), "");
  }

  public static Fetched failed(Request request, String error) {
    return new Fetched(Optional.of(request), List.of(), Optional.empty(), error);
  }

  /// What to show after `next`. A failure keeps the rows of the same request.
  public Fetched then(Fetched next) {
    return !next.error.isEmpty() && next.request.equals(request)
        ? new Fetched(request, images, history, next.error)
        : next;
  }

  /// This, unless it is the response to another request.
  Fetched to(Request wanted) {
    return request.equals(Optional.of(wanted)) ? this : NOTHING;
  }

  /// Why rows may be missing; empty if they are complete.
  String gap() {
    if (request.isEmpty()) {
      return "loading ...";
    }
    return error.isEmpty() ? "" : "cannot be read now: " + error;
  }
}
