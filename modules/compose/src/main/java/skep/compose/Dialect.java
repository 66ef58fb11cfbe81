package skep.compose;

/// Whose rules apply where Docker's two programs read the same file differently.
enum Dialect {
  /// `docker stack deploy`, for `skep stack deploy`.
  STACK,
  /// `docker compose`, for `skep up`.
  COMPOSE
}
