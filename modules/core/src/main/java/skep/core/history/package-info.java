/// The history of changes and failures: what is recorded, and what is kept. Pure.
@NullMarked
package skep.core.history;

import org.jspecify.annotations.NullMarked;
