/// Text formats that the public client does not need: YAML output, shell words, users' text files,
/// and suggestions for a mistyped word. Pure.
@NullMarked
package skep.base.text;

import org.jspecify.annotations.NullMarked;
