package skep.tui.lists;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.protocol.ChangeHistory;
import skep.protocol.PushedImages.ImageUse;
import skep.protocol.RevisionInfo;
import skep.protocol.model.RehearsalReport;

/// The response to the last [Request]: data that the swarm's events do not carry, and that is read
/// only while a view shows it.
///
/// @param request empty: nothing was read yet
/// @param lines what a command has printed, warnings first
/// @param error why the last attempt failed; empty: it did not
@RecordBuilder
public record Fetched(
    Optional<Request> request,
    List<ImageUse> images,
    Optional<ChangeHistory> history,
    Optional<RehearsalReport> rehearsal,
    List<RevisionInfo> revisions,
    List<FileUser> fileUsers,
    List<Context> contexts,
    List<String> lines,
    String error)
    implements FetchedBuilder.With {
  public static final Fetched NOTHING =
      new Fetched(
          Optional.empty(),
          List.of(),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          "");

  /// What a view needs.
  public sealed interface Request {
    record Images() implements Request {}

    record FileUsers() implements Request {}

    record Contexts() implements Request {}

    /// @param subject id of a service; empty: the whole swarm
    record Changes(String subject) implements Request {}

    record Revisions(String stack) implements Request {}

    /// The output of a command that changes nothing, and needs the right to deploy the project.
    record Printout(String project, List<String> words) implements Request {
      public static Printout of(String project, String command) {
        var words = Stream.concat(Stream.of(command.split(" ", -1)), Stream.of("-p", project));
        return new Printout(project, words.toList());
      }
    }

    /// The services that get a variable at once if the project stores it. The response has a line
    /// for each.
    ///
    /// @param services those for which the user sets it; empty for the whole project
    /// @param typed `NAME` or `NAME=value`
    record Receivers(String project, List<String> services, String typed) implements Request {
      public String variable() {
        return typed.split("=", 2)[0];
      }
    }

    /// @param isDrain whether the nodes are drained, or fail
    record Rehearse(List<String> nodeIds, boolean isDrain) implements Request {}
  }

  /// Something that keeps a secret or config from being removed, as the managers report it.
  ///
  /// @param kind `service`, `page`, `backup`, or a word of a later version
  public record FileUser(String fileId, String kind, String name) {}

  /// A swarm that this machine knows.
  ///
  /// @param managers their addresses
  public record Context(String name, String managers, boolean isInUse) {}

  public Fetched {
    images = List.copyOf(images);
  }

  private static Fetched answering(Request request) {
    return NOTHING.withRequest(Optional.of(request));
  }

  public static Fetched of(List<ImageUse> images) {
    return answering(new Request.Images()).withImages(images);
  }

  public static Fetched of(Request.Changes request, ChangeHistory history) {
    return answering(request).withHistory(Optional.of(history));
  }

  public static Fetched of(Request.Rehearse request, RehearsalReport report) {
    return answering(request).withRehearsal(Optional.of(report));
  }

  public static Fetched of(Request.Revisions request, List<RevisionInfo> revisions) {
    return answering(request).withRevisions(revisions);
  }

  public static Fetched of(Request.FileUsers request, List<FileUser> users) {
    return answering(request).withFileUsers(users);
  }

  public static Fetched of(Request.Printout request, List<String> lines) {
    return answering(request).withLines(lines);
  }

  public static Fetched of(Request.Receivers request, List<String> services) {
    return answering(request).withLines(services);
  }

  public static Fetched of(Request.Contexts request, List<Context> contexts) {
    return answering(request).withContexts(contexts);
  }

  public static Fetched failed(Request request, String error) {
    return answering(request).withError(error);
  }

  /// What to show after `next`. A failure keeps the rows of the same request, but no rehearsal.
  public Fetched then(Fetched next) {
    if (next.request.orElse(null) instanceof Request.Printout(var project, _)
        && next.error.isEmpty()) {
      // The project's page stays in sight behind the dialog that shows the printout.
      return next.withRevisions(to(new Request.Revisions(project)).revisions);
    }
    return !next.error.isEmpty() && next.request.equals(request)
        ? withRehearsal(Optional.empty()).withError(next.error)
        : next;
  }

  /// This, unless it is the response to another request.
  public Fetched to(Request wanted) {
    if (request.orElse(null) instanceof Request.Printout(var project, _)
        && wanted.equals(new Request.Revisions(project))
        && !revisions.isEmpty()) {
      return this;
    }
    return request.equals(Optional.of(wanted)) ? this : NOTHING;
  }

  /// The command's lines, or why there are none.
  public List<String> printed() {
    return gap().isEmpty() ? lines : List.of(gap());
  }

  /// Why rows may be missing; empty if they are complete.
  public String gap() {
    if (request.isEmpty()) {
      return "loading ...";
    }
    return error.isEmpty() ? "" : "cannot be read now: " + error;
  }
}
