package io.tailrace.formats.json;

import static io.tailrace.formats.TestContracts.check;
import static io.tailrace.formats.TestContracts.json;
import static io.tailrace.formats.TestContracts.schema;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.InvalidContractException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.Chars;
import net.jqwik.api.constraints.StringLength;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks payloads. {@link SchemaSuite} has the meaning of each keyword; this test has the words and the limits. */
class JsonSchemaCheckTest {

    private static final String TOO_MANY_STEPS = "$: expected a payload that needs fewer steps to check";

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '`', textBlock = """
            {'properties':{'a':{'items':{'type':'integer'}}}} => {'a':[1,'x']} => $.a[1]: expected integer
            {'required':['a b']} => {} => $.'a b': expected a value, because the field is required
            {'additionalProperties':false} => {'note':1,'a@b.c':1} => $.note: expected no such field; $.*: expected only the fields of the contract
            {'additionalProperties':false,'x-secret':true} => {'note':1} => $.*: expected only the fields of the contract
            {'additionalProperties':{'maxLength':1}} => {'key':'ab'} => $.*: expected at most 1 character
            {'propertyNames':{'maxLength':1}} => {'key':1} => $: expected field names that fit 'propertyNames'
            {'dependentRequired':{'a':['b']}} => {'a':1} => $: expected the fields ['b'] beside 'a'
            {'dependencies':{'a':['b']}} => {'a':1} => $: expected the fields ['b'] beside 'a'
            {'enum':['new','paid']} => 'x' => $: expected one of ['new','paid']
            {'properties':{'a':false}} => {'a':1} => $.a: expected no value
            {'prefixItems':[{}],'items':false} => [1,2] => $: expected no further elements
            {'contains':{'const':1}} => [2] => $: expected the allowed number of elements that fit 'contains'
            {'format':'date-time'} => 'yesterday' => $: expected the format date-time
            {'anyOf':[{'type':'null'},{'type':['string','integer']}]} => [] => $: expected null or string or integer
            {'anyOf':[{'type':'null'},{'required':['a']}]} => {} => $.a: expected a value, because the field is required
            {'oneOf':[{'properties':{'k':{'const':1}}},{'properties':{'k':{'const':2},'v':{'minimum':5}}}]} => {'k':2,'v':1} => $.v: expected at least 5
            {'oneOf':[{'minimum':5},{'maximum':1}]} => 3 => $: expected one of the 2 alternatives of 'oneOf'
            {'oneOf':[{},{}]} => 3 => $: expected only one alternative of 'oneOf' to fit
            {} => {'a':1,'a':1} => $: expected each field of an object only once
            {'maximum':1} => 1.00000000000000000001 => $: expected at most 1
            {'type':'integer','maximum':5} => 1e30 => $: expected at most 5
            {'multipleOf':2} => 9007199254740993 => $: expected a multiple of 2
            {'uniqueItems':true} => [{'a':1},{'a':1.0}] => $: expected elements that all differ
            {'pattern':'^a$'} => 'a\\n' => $: expected text that matches ^a$
            {'$schema':'http://json-schema.org/draft-04/schema#','minimum':1,'exclusiveMinimum':true} => 1 => $: expected more than 1
            {'$schema':'http://json-schema.org/draft-07/schema','contentEncoding':'base64'} => '%' => $: expected text that contains base64
            {'$schema':'http://json-schema.org/draft-07/schema','items':[{}],'additionalItems':{'type':'null'}} => [1,2] => $[1]: expected null
            """)
    void namesPathAndExpectation(String schema, String payload, String violations) throws InvalidContractException {
        assertThat(check(schema(schema), payload)).isEqualTo(violations);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '`', textBlock = """
            ^(?=.*[0-9])(?!.* ).{4,}$ => abc1 => ab c1
            ^[\\w-.]+$ => a-b.c => a,b
            ^[[a&&]+$ => [a& => b
            ^\\p{L}+$ => Zoë => Zo3
            ^(?<x>.)\\k<x>\\1$ => aaa => aab
            ^(<)?a\\1$ => a => <a
            ^(?=.).{1,2}(?<=😀)$ => 😀😀 => 😀😀😀
            (?i)^eur$ => EUR => EURO
            ^.{1,5000}$ => a => ``
            ^{[^]}$ => {a} => {}
            \\bx => éx => ax
            ^((a{1000}){1000}){1000}|b => b => c
            """)
    void matchesPatternsThatPeopleWrite(String pattern, String fitting, String other) throws InvalidContractException {
        Contract contract = schema("{'pattern':'" + pattern.replace("\\", "\\\\") + "'}");
        assertThat(check(contract, "'" + fitting + "'")).isEmpty();
        assertThat(check(contract, "'" + other + "'")).startsWith("$: expected text that matches");
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", textBlock = """
            date-time => 1998-12-31T15:59:60.1234567890123-08:00 => 1998-12-31T15:59:60Z
            time => 08:30:06Z => 08:30:06
            duration => P1DT2H => P1H
            email => zoe@example.com => zoe@
            email => ann@corp.local => ann@corp..local
            email => user-7@Deleted.INVALID => user..7@deleted.invalid
            email => ann@gmail.con => ann@-gmail.con
            email => ann@[127.0.0.1] => ann@corp.test.
            email => o+k@xn--ls8h.example => zoë@example.com
            email => ann@io => ann@büro.example
            email => ann@[ipv6:::1] => ann@[::1]
            idn-email => zoë@[192.0.2.1] => zoë@\u0300a.example
            idn-email => zoë@Büro.internal => zoë@büro_1.internal
            hostname => xn--strae-oqa.example => xn--al-0ea.example
            idn-hostname => Ｂüro\u200B.example => büro\u2024example
            idn-hostname => ᏣᎳᎩ.example => ᏣᎳᎩ_.example
            idn-hostname => straße.example => straße..example
            ipv4 => 192.0.2.1 => 192.0.2.01
            uuid => 2eb8aa08-aa98-11ea-b4aa-73b441d16380 => 2eb8aa08aa9811eab4aa73b441d16380
            uri => https://[2001:db8::1]:8/a?b#c => https://example.com:x/
            iri-reference => ../ä => a b
            uri-template => /{a,b*}{?c:3} => /{a
            json-pointer => /a#/~0 => /~
            """)
    void assertsFormats(String format, String fitting, String other) throws InvalidContractException {
        Contract contract = schema("{'format':'" + format + "'}");
        assertThat(check(contract, "'" + fitting + "'")).isEmpty();
        assertThat(check(contract, "'" + other + "'")).isEqualTo("$: expected the format " + format);
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '`', textBlock = """
            'properties':{'ssn':{'confluent:tags':['PII']}} => #/properties/ssn: Tailrace does not apply the keyword "confluent:tags", and the field is not declared as a secret
            'format':'iban' => the format "iban"
            'format':'date','formatMinimum':'2020-01-01' => the keyword "formatMinimum"
            'then':false => the keyword "then"
            'contentEncoding':'base64' => the keyword "contentEncoding"
            '$schema':'http://json-schema.org/draft-07/schema','items':{'$ref':'#','maxItems':1} => "maxItems" beside "$ref"
            """)
    void namesARuleWithoutEffect(String keywords, String warning) throws InvalidContractException {
        assertThat(schema("{'title':'A','description':'a','javaType':'A','minimum':1," + keywords + "}")
                        .warnings())
                .singleElement()
                .asString()
                .contains(warning);
    }

    @Test
    void aFittingPayloadIsItsOwnBody() throws InvalidContractException {
        assertThat(schema("{'const':{'a':1}}").check(json("{ 'a': 1.0 }")).body())
                .isEqualTo(json("{ 'a': 1.0 }"));
    }

    @Test
    void checksLongTextsAndDeepPayloads() throws InvalidContractException {
        String text = "'a:" + "b%20/".repeat(100_000) + "'";
        assertThat(check(schema("{'pattern':'^(.|\\\\n)*$','format':'uri'}"), text))
                .isEmpty();
        assertThat(check(schema("{'pattern':'^(a+)+$'}"), "'" + "a".repeat(5_000) + "!'"))
                .contains("text that matches");
        Contract tree = schema("{'anyOf':[{'type':'null'},{'allOf':[{'type':'array','items':{'$ref':'#'}}]}]}");
        assertThat(check(tree, "[".repeat(100) + "]".repeat(100))).isEmpty();
    }

    @Test
    void endsACheckThatWouldTakeExponentialTime() throws InvalidContractException {
        String wide = "[" + "0,".repeat(20_000) + "0]";
        String definitions = IntStream.range(0, 60)
                .mapToObj(i -> "'d%d':{'allOf':[{'$ref':'#/$defs/d%d'},{'$ref':'#/$defs/d%2$d'}]}".formatted(i, i + 1))
                .collect(Collectors.joining(","));
        Contract doubling = schema("{'$ref':'#/$defs/d0','$defs':{" + definitions + ",'d60':{}}}");

        assertThat(check(doubling, "'" + wide + "'")).startsWith(TOO_MANY_STEPS);
        assertThat(check(doubling, wide))
                .as("the outcomes for an array are remembered")
                .isEmpty();
    }

    @Test
    void endsAPatternThatBacktracksWithoutEnd() throws InvalidContractException {
        assertThat(check(schema("{'pattern':'^(?=a)(.*a){30}$'}"), "'" + "a".repeat(100) + "!'"))
                .startsWith(TOO_MANY_STEPS);
    }

    @Test
    void reportsTenViolations() throws InvalidContractException {
        assertThat(schema("{'items':{'type':'null'}}")
                        .check(json("[" + "0,".repeat(1_000) + "0]"))
                        .violations())
                .hasSize(10);
    }

    @Property(tries = 300)
    void noViolationShowsThePayload(@ForAll("schemas") String schema, @ForAll("payloads") String payload)
            throws InvalidContractException {
        assertThat(check(schema("{'x-secret':true,'allOf':[" + schema + "]}"), payload))
                .doesNotContain("hush", "4711", "the check ended");
    }

    /** Without line ends and spaces, these characters mean the same to the JDK as in ECMA-262. */
    @Property(tries = 3_000)
    void bothMatchersAgreeWithTheUntranslatedPattern(
            @ForAll @StringLength(max = 7) @Chars({'a', 'b', '(', ')', '|', '*', '+', '?', '.', '^', '$'})
                    String pattern,
            @ForAll @StringLength(max = 5) @Chars({'a', 'b'}) String text) {
        if (Budget.within(() -> Regex.isEcma(pattern))) {
            boolean expected = Pattern.compile(pattern).matcher(text).find();
            assertThat(matches(pattern, text)).isEqualTo(expected);
            assertThat(matches("(?=)(?:" + pattern + ")", text)).isEqualTo(expected);
        }
    }

    private static boolean matches(String pattern, String text) {
        return Budget.within(() -> Regex.compile(pattern).matches(text));
    }

    /** The JDK accepts the translation, so RE2/J must too wherever it is chosen. */
    @Property(tries = 3_000)
    void everyAcceptedPatternCompiles(
            @ForAll
                    @StringLength(max = 8)
                    @Chars({'[', ']', '{', '}', '(', ')', '\\', '^', '-', ',', '?', '0', '2', 's', 'W', 'x', 'u'})
                    String pattern) {
        if (Budget.within(() -> Regex.isEcma(pattern))) {
            assertThat(Budget.within(() -> Regex.compile(pattern))).isNotNull();
        }
    }

    @Provide
    Arbitrary<String> schemas() {
        Arbitrary<String> leaves = Arbitraries.of(
                "false",
                "{'type':'null'}",
                "{'const':1}",
                "{'enum':[1]}",
                "{'maximum':1}",
                "{'multipleOf':2}",
                "{'pattern':'^a'}",
                "{'format':'email'}",
                "{'maxLength':1}",
                "{'maxItems':0}",
                "{'maxProperties':0}",
                "{'uniqueItems':true}",
                "{'required':['b']}",
                "{'dependentRequired':{'a':['b']}}");
        Arbitrary<String> frames = Arbitraries.of(
                "{'properties':{'a':%s}}",
                "{'additionalProperties':%s}",
                "{'unevaluatedProperties':%s}",
                "{'patternProperties':{'h':%s}}",
                "{'propertyNames':%s}",
                "{'items':%s}",
                "{'unevaluatedItems':%s}",
                "{'contains':%s}",
                "{'not':%s}",
                "{'anyOf':[%s,false]}",
                "{'oneOf':[%s,{'type':'null'}]}",
                "{'if':{},'then':%s}");
        return Arbitraries.recursive(
                () -> leaves, inner -> inner.flatMap(each -> frames.map(frame -> frame.replace("%s", each))), 0, 3);
    }

    @Provide
    Arbitrary<String> payloads() {
        Arbitrary<String> frames = Arbitraries.of("{'a':%s}", "{'hush':%s}", "[%s,%s]");
        return Arbitraries.recursive(
                () -> Arbitraries.of("'hush'", "4711"),
                inner -> inner.flatMap(each -> frames.map(frame -> frame.replace("%s", each))),
                0,
                3);
    }
}
