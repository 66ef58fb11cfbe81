/// The module `compose`: Compose files, and the documents of Docker's API that a stack is made of.
///
/// A file becomes a tree ([skep.compose.ComposeYaml]), variables are filled in, the table of keys
/// ([skep.compose.ComposeKeys]) checks the tree and gives every value its long form, files are
/// merged ([skep.compose.ComposeProject]), and the result becomes specs
/// ([skep.compose.StackSpecs]). Pure: files and variables come in as values.
///
/// What belongs here: all that Docker's client does with a file before it asks the server. What
/// does not: requests, commands, output. The daemon does not use this module.
@NullMarked
package skep.compose;

import org.jspecify.annotations.NullMarked;
