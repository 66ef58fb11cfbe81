// An upload can take a while, and a second click would add the note twice.
document.querySelector("form").addEventListener("submit", () => {
  document.querySelector("button").disabled = true;
});
