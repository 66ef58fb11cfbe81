/// The module `base`: internal tools that all modules except `api` share, such as running programs,
/// replacing files safely, and back-off.
///
/// Rules:
///
/// - Of skep it imports only the package `skep.text`. It knows nothing of services, tasks or the
///   API.
/// - It is not offered to other programs, so its classes may change in any release.
/// - Other modules use these tools in place of their own copies, which `SharedToolsTest` enforces.
/// - Pure code may use only the few tools without effects, which `PurityTest` lists.
///
/// The classes are mostly independent. Begin with [Subprocess] and [AtomicFile].
@NullMarked
package skep.base;

import org.jspecify.annotations.NullMarked;
