package skep.tui.lists;

import java.util.List;
import java.util.Optional;
import skep.client.ChangeHistory;
import skep.client.PushedImages.ImageUse;
import skep.client.RevisionInfo;
import skep.model.RehearsalReport;

/// The response to the last [Request]: data that the swarm's events do not carry, and that is read
/// only while a view shows it.
///
/// @param request empty: nothing was read yet
/// @param error why the last attempt failed; empty: it did not
public record Fetched(
    Optional<Request> request,
    List<ImageUse> images,
    Optional<ChangeHistory> history,
    Optional<RehearsalReport> rehearsal,
    List<RevisionInfo> revisions,
    List<FileUser> fileUsers,
    String error) {
  public static final Fetched NOTHING =
      new Fetched(
          Optional.empty(),
          List.of(),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          List.of(),
          "");

  /// What a view needs.
  public sealed interface Request {
    record Images() implements Request {}

    record FileUsers() implements Request {}

    /// @param subject id of a service; empty: the whole swarm
    record Changes(String subject) implements Request {}

    record Revisions(String stack) implements Request {}

    /// @param isDrain whether the nodes are drained, or fail
    record Rehearse(List<String> nodeIds, boolean isDrain) implements Request {}
  }

  /// Something that keeps a secret or config from being removed, as the managers report it.
  ///
  /// @param kind `service`, `page`, `backup`, or a word of a later version
  public record FileUser(String fileId, String kind, String name) {}

  public Fetched {
    images = List.copyOf(images);
  }

  public static Fetched of(List<ImageUse> images) {
    return new Fetched(
        Optional.of(new Request.Images()),
        images,
        Optional.empty(),
        Optional.empty(),
        List.of(),
        List.of(),
        "");
  }

  public static Fetched of(Request.Changes request, ChangeHistory history) {
    return new Fetched(
        Optional.of(request),
        List.of(),
        Optional.of(history),
        Optional.empty(),
        List.of(),
        List.of(),
        "");
  }

  public static Fetched of(Request.Rehearse request, RehearsalReport report) {
    return new Fetched(
        Optional.of(request),
        List.of(),
        Optional.empty(),
        Optional.of(report),
        List.of(),
        List.of(),
        "");
  }

  public static Fetched of(Request.Revisions request, List<RevisionInfo> revisions) {
    return new Fetched(
        Optional.of(request),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        revisions,
        List.of(),
        "");
  }

  public static Fetched of(Request.FileUsers request, List<FileUser> users) {
    return new Fetched(
        Optional.of(request), List.of(), Optional.empty(), Optional.empty(), List.of(), users, "");
  }

  public static Fetched failed(Request request, String error) {
    return new Fetched(
        Optional.of(request),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        List.of(),
        error);
  }

  /// What to show after `next`. A failure keeps the rows of the same request, but no rehearsal.
  public Fetched then(Fetched next) {
    return !next.error.isEmpty() && next.request.equals(request)
        ? new Fetched(request, images, history, Optional.empty(), revisions, fileUsers, next.error)
        : next;
  }

  /// This, unless it is the response to another request.
  public Fetched to(Request wanted) {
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
