package skep.project.origin;

import java.util.Optional;

/// How a command passes the check of a stack's origin.
///
/// @param command its full name, for the question
/// @param confirmed the name of the stack for which the user has agreed in advance
/// @param assumesYes whether a mere doubt needs no question
/// @param namesTarget whether the caller has named both the swarm and the project, or restores the
///   project elsewhere, so that a script needs no consent for a mere doubt
/// @param deletesData whether `confirmed` is also the consent to delete volumes
/// @param takesName whether the command can be given a project's name, for a hint
public record OriginOptions(
    String command,
    Optional<String> confirmed,
    boolean isDry,
    boolean assumesYes,
    boolean namesTarget,
    boolean deletesData,
    boolean takesName) {}
