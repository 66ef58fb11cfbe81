/// What the tests of all modules share.
@NullMarked
package skep.base.testing;

import org.jspecify.annotations.NullMarked;
