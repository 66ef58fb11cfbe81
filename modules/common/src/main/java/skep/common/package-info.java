/// The module `common`: what skep's own clients share and other programs do not need. That is typed
/// calls of the daemon's API, waiting, errors, and questions to the user.
///
/// Rules:
///
/// - Each API route that skep uses has one method in the class for its resource, such as
///   [NodesApi]. Commands, the live view and the dashboard never build a path themselves.
/// - Such a method sends nothing. It returns the request as an [ApiRead], an [ApiWrite] or an
///   [ApiStream], which an [Api] then sends.
/// - No call has a fallback for old daemons, because [VersionCheck] refuses them.
/// - The module uses none of the daemon's code.
/// - It neither writes to the terminal nor exits. It reaches the user through [UserInterface], and
///   fails a command with [UserError].
///
/// Begin with [Api] and [NodesApi].
@NullMarked
package skep.common;

import org.jspecify.annotations.NullMarked;
