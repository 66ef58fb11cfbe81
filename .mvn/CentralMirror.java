import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/// Prints the URL of the mirror of Maven Central in a settings.xml, or nothing. As in Maven, a
/// mirror of exactly `central` wins over the first pattern that matches.
void main(String[] arguments) throws Exception {
  var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
  parser.setErrorHandler(new DefaultHandler());
  try {
    var nodes = parser.parse(new File(arguments[0])).getElementsByTagName("mirror");
    var mirrors =
        IntStream.range(0, nodes.getLength())
            .mapToObj(index -> (Element) nodes.item(index))
            .filter(mirror -> !text(mirror, "blocked").equals("true"))
            .toList();
    Stream.concat(
            mirrors.stream().filter(mirror -> text(mirror, "mirrorOf").equals("central")),
            mirrors.stream().filter(mirror -> matchesCentral(text(mirror, "mirrorOf"))))
        .findFirst()
        .ifPresent(mirror -> IO.println(text(mirror, "url")));
  } catch (SAXException e) {
    System.err.println("mvnw: cannot read " + arguments[0] + ": " + e.getMessage());
    System.exit(1);
  }
}

boolean matchesCentral(String mirrorOf) {
  var patterns = List.of(mirrorOf.split("\\s*,\\s*"));
  return !patterns.contains("!central")
      && Stream.of("central", "*", "external:*").anyMatch(patterns::contains);
}

/// The text of a child element, with `${env.NAME}` replaced; empty if there is none.
String text(Element parent, String name) {
  var child = parent.getElementsByTagName(name).item(0);
  return Pattern.compile("\\$\\{env\\.(\\w+)}")
      .matcher(child == null ? "" : child.getTextContent().strip())
      .replaceAll(
          found -> Matcher.quoteReplacement(System.getenv().getOrDefault(found.group(1), "")));
}
