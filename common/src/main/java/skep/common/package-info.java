/// What skep's own clients share and other programs do not need: calls of the daemon's API,
/// waiting, errors, and questions to the user.
///
/// Each route that commands use has one method in the class of its noun, such as
/// [skep.common.NodesApi]. The method returns an [skep.common.ApiRead], an [skep.common.ApiWrite]
/// or an [skep.common.ApiStream], which an [skep.common.Api] sends.
@NullMarked
package skep.common;

import org.jspecify.annotations.NullMarked;
