/// Key bindings: the names of keys, the named actions, the map between them, and the user's file
/// that changes the map. Pure.
///
/// Nothing here knows a screen or a swarm. [skep.tui.model] and [skep.tui.screens] import it.
@NullMarked
package skep.tui.keys;

import org.jspecify.annotations.NullMarked;
