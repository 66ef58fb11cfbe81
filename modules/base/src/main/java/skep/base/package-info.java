/// The module `base`: internal tools that all other modules share, such as running programs,
/// replacing files safely, hashing and back-off.
///
/// Rules:
///
/// - It is the lowest layer and imports nothing else of skep. It knows nothing of services, tasks
///   or the API.
/// - It is not offered to other programs, so its classes may change in any release.
/// - Other modules use these tools in place of their own copies, which `SharedToolsTest` enforces.
/// - Pure code may use only the few tools without effects, which `PurityTest` lists.
///
/// The classes are mostly independent. Begin with [Subprocess], [AtomicFile] and [Failures].
@NullMarked
package skep.base;

import org.jspecify.annotations.NullMarked;
