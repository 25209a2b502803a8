/*
 * Lists the tests in the JUnit XML reports whose paths are on standard input. Each line has the outcome,
 * Class#method and the reason, separated by tabs.
 */

import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

void main() throws Exception {
    var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
    var paths = new BufferedReader(new InputStreamReader(System.in));
    Set<String> withEmptyReport = new TreeSet<>();
    Set<String> withTests = new TreeSet<>();
    for (String path : paths.lines().toList()) {
        Element report = parser.parse(new File(path)).getDocumentElement();
        // A report's own totals can miss some of its tests.
        NodeList tests = report.getElementsByTagName("testcase");
        if (tests.getLength() == 0) {
            withEmptyReport.add(report.getAttribute("name"));
        }
        for (int i = 0; i < tests.getLength(); i++) {
            Element test = (Element) tests.item(i);
            withTests.add(test.getAttribute("classname"));
            withTests.add(test.getAttribute("classname").replaceFirst("\\$.*", ""));
            IO.println(line(test));
        }
    }
    // Nested or concurrent tests can stand in the report of another class.
    withEmptyReport.removeAll(withTests);
    for (String type : withEmptyReport) {
        IO.println("skipped\t" + simpleName(type) + "\tIt ran no test; see the assumptions of its @BeforeAll.");
    }
}

String simpleName(String type) {
    return type.replaceFirst("^([a-z]\\w*\\.)+(?=[A-Z])", "");
}

String line(Element test) {
    for (String tag : new String[] {"failure", "error", "skipped"}) {
        if (test.getElementsByTagName(tag).item(0) instanceof Element cause) {
            return String.join("\t", tag.equals("skipped") ? tag : "failed", name(test), reason(test, cause));
        }
    }
    return "passed\t" + name(test);
}

/** Omits a Java test's package and parameters. */
String name(Element test) {
    String type = simpleName(test.getAttribute("classname"));
    String method = test.getAttribute("name").replaceFirst("(?s)^(\\w+)[(\\[{].*", "$1");
    return (type + "#" + method).replaceAll("\\s+", " ");
}

/** Surefire gives a message or only a stack trace, and Playwright a property. */
String reason(Element test, Element cause) {
    String text = cause.getAttribute("message") + "\n" + cause.getTextContent();
    if (test.getElementsByTagName("property").item(0) instanceof Element property) {
        text += "\n" + property.getAttribute("value");
    }
    return text.strip().lines().findFirst().orElse("no reason given").replaceFirst("^org\\.opentest4j\\.\\w+: ", "");
}
