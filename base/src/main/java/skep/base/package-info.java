/// Internal tools that all modules share. They know nothing of swarms, and are not offered to other
/// programs.
@NullMarked
package skep.base;

import org.jspecify.annotations.NullMarked;
