package io.tailrace.formats.json;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The instructions of {@link Backtracker} for one result of {@link RegexTranslator}. Immutable after construction. */
final class RegexProgram {

    static final int UNBOUNDED = Integer.MAX_VALUE;

    private static final int VARIES = -1;

    private static final String IGNORE_CASE = "(?iu)";
    private static final Pattern CHARACTER = Pattern.compile("\\[[^]]*+]|\\\\x\\{\\w++}|\\\\w|\\w");
    private static final Pattern OPENING = Pattern.compile("\\((\\?(?::|<?[=!]))?");
    private static final Pattern ANCHOR = Pattern.compile("\\^|\\\\[Az]");
    private static final Pattern REFERENCE = Pattern.compile("\\\\(\\d++)");
    private static final Pattern QUANTIFIER = Pattern.compile("([*+?]|\\{(\\d++)(,(\\d++)?)?})(\\?)?");
    private static final Pattern BAR = Pattern.compile("\\|");

    enum Operation {
        /** Reads from {@code min} to {@code max} characters of a set, as many as possible first. */
        CHARACTERS,
        START,
        END,
        /** Tries {@code body}, and then {@code next}. */
        CHOICE,
        LOOK,
        LOOK_NOT,
        /** Resets the count of the loop that follows. */
        ENTER,
        /** Chooses between another round of {@code body}, which leads back here, and {@code next}. */
        LOOP,
        OPEN,
        CLOSE,
        REFERENCE,
        ACCEPT
    }

    /** {@code next} and {@code body} are indexes of instructions. */
    static final class Instruction {
        final Operation operation;
        final int next;
        int body;

        /** The index of a character set, or of the register of a loop or group. */
        int operand;

        int min;
        int max;

        /** The characters that each round of a loop reads; not positive if their number varies. */
        int width;

        boolean isLazy;
        boolean isBackward;

        /** Whether the outcome from this loop on depends only on the position, so that no position is tried twice. */
        boolean isIndependent;

        Instruction(Operation operation, int next) {
            this.operation = operation;
            this.next = next;
        }
    }

    /** Asks the JDK about one character at a time, because the JDK has Unicode's tables. */
    static final class CharacterSet {
        private static final int ASCII = 128;

        private final Pattern pattern;
        private final BitSet ascii = new BitSet(ASCII);

        CharacterSet(String expression) {
            pattern = Pattern.compile(expression);
            Matcher matcher = pattern.matcher("");
            for (int character = 0; character < ASCII; character++) {
                ascii.set(
                        character, matcher.reset(Character.toString(character)).matches());
            }
        }

        boolean contains(int character, Budget budget) {
            if (character < ASCII) {
                return ascii.get(character);
            }
            budget.read(8L + pattern.pattern().length() / 16);
            return pattern.matcher(Character.toString(character)).matches();
        }
    }

    /** @param isNested whether the part stands in a loop or a look-around */
    private record Scope(boolean isBackward, boolean isNested) {}

    private interface Emitter {
        /** Adds instructions that go on with {@code next}, and returns the first. */
        int emit(int next, Scope scope);
    }

    /**
     * @param set the expression of the part if that is one character; otherwise empty
     * @param width the characters that every match reads, or {@link #VARIES}
     */
    private record Part(String set, long width, Emitter emitter) {
        Part(String set, Emitter emitter) {
            this(set, VARIES, emitter);
        }
    }

    final List<Instruction> instructions = new ArrayList<>();
    final List<CharacterSet> sets = new ArrayList<>();
    final boolean ignoresCase;
    final int start;

    private final String text;
    private final Matcher ahead;
    private final boolean hasReferences;
    private final Map<String, Integer> setIndexes = new HashMap<>();
    private final Map<String, Integer> groupRegisters = new HashMap<>();
    private int position;
    private int groups;
    private int registers;

    /** @param translated an expression that the JDK has accepted */
    RegexProgram(String translated) {
        text = translated;
        ahead = REFERENCE.matcher(text);
        hasReferences = ahead.find();
        ignoresCase = text.startsWith(IGNORE_CASE);
        position = ignoresCase ? IGNORE_CASE.length() : 0;
        start = readAlternatives().emitter.emit(add(Operation.ACCEPT, 0, 0), new Scope(false, false));
    }

    int registers() {
        return registers;
    }

    private Part readAlternatives() {
        List<Part> parts = new ArrayList<>();
        do {
            parts.add(readSequence());
        } while (take(BAR));
        // As one set, the common (.|\n)* needs no memory for each character.
        if (parts.stream().noneMatch(part -> part.set.isEmpty())) {
            return characters(parts.stream().map(Part::set).collect(Collectors.joining("|")), 1, 1);
        }
        return new Part("", parts.size() == 1 ? parts.getFirst().width : VARIES, (next, scope) -> {
            int first = parts.getLast().emitter.emit(next, scope);
            for (int i = parts.size() - 2; i >= 0; i--) {
                first = add(Operation.CHOICE, first, 0);
                instructions.get(first).body = parts.get(i).emitter.emit(next, scope);
            }
            return first;
        });
    }

    private Part readSequence() {
        List<Part> parts = new ArrayList<>();
        while (position < text.length() && text.charAt(position) != '|' && text.charAt(position) != ')') {
            Part atom = readAtom();
            parts.add(take(QUANTIFIER) ? repeated(atom) : atom);
        }
        long width = parts.stream().anyMatch(part -> part.width == VARIES)
                ? VARIES
                : parts.stream().mapToLong(Part::width).sum();
        return new Part(parts.size() == 1 ? parts.getFirst().set : "", width, (next, scope) -> {
            int first = next;
            for (int i = 0; i < parts.size(); i++) {
                first = parts.get(scope.isBackward ? i : parts.size() - 1 - i)
                        .emitter
                        .emit(first, scope);
            }
            return first;
        });
    }

    private Part readAtom() {
        if (take(CHARACTER)) {
            return characters(ahead.group(), 1, 1);
        }
        if (take(ANCHOR)) {
            Operation anchor = ahead.group().endsWith("z") ? Operation.END : Operation.START;
            return new Part("", (next, _) -> add(anchor, next, 0));
        }
        if (take(REFERENCE)) {
            int register = registerOfGroup(ahead.group(1));
            return new Part("", (next, scope) -> {
                int reference = add(Operation.REFERENCE, next, register);
                instructions.get(reference).isBackward = scope.isBackward;
                return reference;
            });
        }
        if (take(OPENING)) {
            return readGroup(ahead.group());
        }
        throw new IllegalStateException("bug in the translation of a pattern, at character " + position);
    }

    private Part readGroup(String opening) {
        boolean isPlain = opening.equals("(");
        int register = isPlain && hasReferences ? registerOfGroup(Integer.toString(++groups)) : -1;
        Part inner = readAlternatives();
        position++;
        if (register >= 0) {
            return new Part(
                    "",
                    (next, scope) -> add(
                            Operation.OPEN, inner.emitter.emit(add(Operation.CLOSE, next, register), scope), register));
        }
        if (isPlain || opening.endsWith(":")) {
            return inner;
        }
        return new Part("", 0, (next, _) -> {
            int look = add(opening.endsWith("=") ? Operation.LOOK : Operation.LOOK_NOT, next, 0);
            instructions.get(look).body =
                    inner.emitter.emit(add(Operation.ACCEPT, 0, 0), new Scope(opening.contains("<"), true));
            return look;
        });
    }

    /** Applies the quantifier that was just taken. */
    private Part repeated(Part atom) {
        boolean isLazy = ahead.group(5) != null;
        return switch (ahead.group(1)) {
            case "*" -> loop(atom, 0, UNBOUNDED, isLazy);
            case "+" -> loop(atom, 1, UNBOUNDED, isLazy);
            case "?" -> loop(atom, 0, 1, isLazy);
            default -> {
                String most = ahead.group(ahead.group(3) == null ? 2 : 4);
                yield loop(
                        atom,
                        Integer.parseInt(ahead.group(2)),
                        most == null ? UNBOUNDED : Integer.parseInt(most),
                        isLazy);
            }
        };
    }

    private Part loop(Part atom, int min, int max, boolean isLazy) {
        if (!atom.set.isEmpty() && !isLazy) {
            return characters(atom.set, min, max);
        }
        int register = registers++;
        return new Part("", (next, scope) -> {
            int index = add(Operation.LOOP, next, register);
            Instruction loop = instructions.get(index);
            loop.min = min;
            loop.max = max;
            loop.width = (int) Math.min(atom.width, UNBOUNDED);
            loop.isLazy = isLazy;
            loop.isBackward = scope.isBackward;
            loop.isIndependent = max == UNBOUNDED && !scope.isNested && !hasReferences;
            loop.body = atom.emitter.emit(index, new Scope(scope.isBackward, true));
            return add(Operation.ENTER, index, register);
        });
    }

    private Part characters(String set, int min, int max) {
        return new Part(min == 1 && max == 1 ? set : "", min == max ? min : VARIES, (next, scope) -> {
            int index = add(Operation.CHARACTERS, next, setIndexes.computeIfAbsent(set, this::addSet));
            Instruction characters = instructions.get(index);
            characters.min = min;
            characters.max = max;
            characters.isBackward = scope.isBackward;
            return index;
        });
    }

    private int addSet(String expression) {
        sets.add(new CharacterSet(ignoresCase ? IGNORE_CASE + expression : expression));
        return sets.size() - 1;
    }

    /** A group has two registers: what it has captured, and where it was last opened. */
    private int registerOfGroup(String number) {
        return groupRegisters.computeIfAbsent(number, _ -> {
            registers += 2;
            return registers - 2;
        });
    }

    private int add(Operation operation, int next, int operand) {
        Instruction instruction = new Instruction(operation, next);
        instruction.operand = operand;
        instructions.add(instruction);
        return instructions.size() - 1;
    }

    private boolean take(Pattern expected) {
        boolean found =
                ahead.usePattern(expected).region(position, text.length()).lookingAt();
        position = found ? ahead.end() : position;
        return found;
    }
}
