package io.tailrace.formats.json;

import static io.tailrace.formats.TestContracts.check;
import static io.tailrace.formats.TestContracts.schema;
import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialects;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.InvalidContractException;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Compares verdicts on random input with networknt's validator and the JDK's matcher. An @ stands for a nested part. */
class OtherImplementationsTest {

    private static final SchemaRegistry VALIDATOR = SchemaRegistry.withDialect(Dialects.getDraft202012());
    private static final Pattern NESTED = Pattern.compile("@");

    /** Networknt wrongly applies {@code uniqueItems} to objects too, so it comes with a type. */
    private static final String KEYWORDS = """
            'type':'integer' 'type':['object','array'] 'const':1 'enum':['a',null] 'minimum':2 'maxLength':1
            'minItems':2 'maxProperties':1 'required':['a']
            'type':'array','uniqueItems':true 'dependentRequired':{'a':['b']}
            'properties':{'a':@,'b':@} 'properties':{'a':{'$ref':'#'}} 'patternProperties':{'b':@}
            'additionalProperties':@ 'unevaluatedProperties':@ 'unevaluatedProperties':false 'dependentSchemas':{'a':@}
            'propertyNames':{'maxLength':1} 'prefixItems':[@] 'items':@ 'items':{'$ref':'#'} 'unevaluatedItems':@
            'allOf':[@,@] 'anyOf':[@,@] 'oneOf':[@,@] 'not':@ 'if':@,'then':@,'else':@""";

    /** No reference can meet an unset group, on which the JDK departs from ECMA-262. */
    private static final String PATTERNS = """
            @@ @@ @@@ (?:@|@) (?:@|) (?:@)* (?:@)+ (?:@)? (?:@)*? (?:@)+? (?:.@){2} (?:@.){1,2}? (?:@){0,2} (?:.@){2,}
            (?=@) (?!@) (?<=a.?)@ (?<!ab|é)@ ^@ @$ \\b@""";

    @Property(tries = 500)
    void schemasAgreeWithNetworknt(@ForAll Random random) throws InvalidContractException {
        String text = randomSchema(random, 3);
        Contract contract = schema(text);
        Schema other = VALIDATOR.getSchema(text.replace('\'', '"'));
        for (int i = 0; i < 10; i++) {
            String payload =
                    nested(random, 2, "{'a':@} {'b':@,'a':@} {'bb':@,'c':@} [@] [@,@] @", "1 2.5 'a' 'ab' null {} []");
            assertThat(check(contract, payload).isEmpty())
                    .as("%s on %s", text, payload)
                    .isEqualTo(other.validate(payload.replace('\'', '"'), InputFormat.JSON)
                            .isEmpty());
        }
    }

    @Property(tries = 1_000)
    void patternsAgreeWithTheJdk(@ForAll Random random) {
        String pattern = fill(
                pick(random, "@ ^@$ (?i)^@$ ^(.@)@\\1$"),
                () -> nested(random, 3, PATTERNS, "a b . [^a] é \\p{Lu} a* .+"));
        String translated = RegexTranslator.translate(pattern).text();
        RegexProgram program = new RegexProgram(translated);
        Pattern other = Pattern.compile(translated);
        for (int i = 0; i < 10; i++) {
            String text = fill("@".repeat(random.nextInt(6)), () -> pick(random, "a a b A é"));
            boolean found = Budget.within(() -> new Backtracker(program, text, Budget.current()).find());
            assertThat(found)
                    .as("%s on %s", pattern, text)
                    .isEqualTo(other.matcher(text).find());
        }
    }

    private static String randomSchema(Random random, int depth) {
        if (depth == 0) {
            return pick(random, "true {} false {'type':'number'}");
        }
        Map<String, String> keywords = new HashMap<>();
        for (int i = 0; i <= depth; i++) {
            String keyword = pick(random, KEYWORDS);
            keywords.put(
                    keyword.substring(0, keyword.indexOf(':')),
                    fill(keyword, () -> randomSchema(random, random.nextInt(depth))));
        }
        return "{" + String.join(",", keywords.values()) + "}";
    }

    private static String nested(Random random, int depth, String frames, String leaves) {
        return depth == 0
                ? pick(random, leaves)
                : fill(pick(random, frames), () -> nested(random, depth - 1, frames, leaves));
    }

    private static String fill(String frame, Supplier<String> part) {
        return NESTED.matcher(frame).replaceAll(_ -> Matcher.quoteReplacement(part.get()));
    }

    private static String pick(Random random, String choices) {
        String[] all = choices.replace('\n', ' ').split(" ", -1);
        return all[random.nextInt(all.length)];
    }
}
