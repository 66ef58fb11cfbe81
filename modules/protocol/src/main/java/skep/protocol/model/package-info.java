/// Records that are sent but are no objects of the store, such as a volume's report or a node's
/// copy job. They are pure, so the code that decides may use them.
@NullMarked
package skep.protocol.model;

import org.jspecify.annotations.NullMarked;
