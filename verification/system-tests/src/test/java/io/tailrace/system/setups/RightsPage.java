package io.tailrace.system.setups;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Provides the role names and code blocks of docs/run/rights.md, so that tests run the documented grants. */
public final class RightsPage {

    static final String APPLICATION = "shop_app";
    static final String OWNER = "tailrace_owner";
    static final String ENGINE = "tailrace_engine";
    static final String ROUTER = "tailrace_router";
    static final String EXECUTOR = "tailrace_executor";
    static final String OPERATOR = "tailrace_operator";

    static final List<String> ROLES = List.of(APPLICATION, OWNER, ENGINE, EXECUTOR, OPERATOR);
    static final List<String> PRINCIPALS = List.of(OWNER, ENGINE, ROUTER, EXECUTOR, OPERATOR);

    private RightsPage() {}

    /** The first code block under a heading. */
    public static String codeBlock(String heading) throws IOException {
        Matcher block = Pattern.compile("(?ms)^#+ " + Pattern.quote(heading) + "$.*?^```\\w+\n(.*?)^```")
                .matcher(Files.readString(Repository.path("docs/run/rights.md")));
        assertThat(block.find()).as("a block under the heading '%s'", heading).isTrue();
        return block.group(1);
    }
}
