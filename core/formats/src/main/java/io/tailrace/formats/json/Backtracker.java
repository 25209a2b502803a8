package io.tailrace.formats.json;

import io.tailrace.formats.json.RegexProgram.Instruction;
import io.tailrace.formats.json.RegexProgram.Operation;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Searches one text for a pattern, and pays the {@link Budget} for every instruction. Used once.
 *
 * <p>The JDK's matcher cannot be bounded, because it also backtracks without reading a character. It recurses for each
 * repetition too, so its verdict on a long text depends on the thread's stack and on what has been compiled so far.
 */
final class Backtracker {

    private static final int FAILED = -1;

    /** In characters of the budget. */
    private static final int INSTRUCTION_COST = 4;

    private static final int FRAME = 3;

    /** Two million frames, which take 24 MiB. */
    private static final int MAX_STACK = FRAME << 21;

    private final RegexProgram program;
    private final String text;
    private final Budget budget;

    /** Two numbers each: a loop's count and the position of its last round, or a group's start and end. */
    private final int[] registers;

    private final Map<Instruction, BitSet> triedPositions = new HashMap<>();

    /**
     * A frame is a choice that is left: an instruction, a position, and the last position to which characters can be
     * given back. Or it is the complement of a register's index, with the two numbers to restore.
     */
    private int[] stack = new int[FRAME * 8];

    private int top;
    private int position;

    Backtracker(RegexProgram program, String text, Budget budget) {
        this.program = program;
        this.text = text;
        this.budget = budget;
        budget.spend(1);
        budget.read(program.registers());
        this.registers = new int[2 * program.registers()];
    }

    boolean find() {
        boolean isAnchored = program.instructions.get(program.start).operation == Operation.START;
        for (int from = 0; ; from = text.offsetByCodePoints(from, 1)) {
            position = from;
            if (run(program.start)) {
                return true;
            }
            if (isAnchored || from == text.length()) {
                return false;
            }
        }
    }

    private boolean run(int start) {
        int base = top;
        int index = start;
        while (index != FAILED || top > base) {
            budget.read(INSTRUCTION_COST);
            if (index == FAILED) {
                index = backtrack();
            } else if (program.instructions.get(index).operation == Operation.ACCEPT) {
                return true;
            } else {
                index = execute(index, program.instructions.get(index));
            }
        }
        return false;
    }

    /** Returns the next instruction. */
    private int execute(int index, Instruction instruction) {
        int register = instruction.operand;
        return switch (instruction.operation) {
            case CHARACTERS -> readCharacters(index, instruction);
            case START -> position == 0 ? instruction.next : FAILED;
            case END -> position == text.length() ? instruction.next : FAILED;
            case CHOICE -> {
                push(index, position, 0);
                yield instruction.body;
            }
            case LOOK -> look(instruction.body) ? instruction.next : FAILED;
            case LOOK_NOT -> look(instruction.body) ? FAILED : instruction.next;
            case ENTER -> store(register, 0, -1, instruction.next);
            case LOOP -> loop(index, instruction);
            case OPEN -> store(register + 1, position, 0, instruction.next);
            case CLOSE -> {
                int opened = registers[2 * (register + 1)];
                yield store(register, Math.min(opened, position), Math.max(opened, position), instruction.next);
            }
            case REFERENCE -> readCapture(instruction);
            case ACCEPT -> index;
        };
    }

    /** Undoes the top frame. Returns the instruction to go on with, if the frame was a choice. */
    private int backtrack() {
        top -= FRAME;
        int index = stack[top];
        if (index < 0) {
            System.arraycopy(stack, top + 1, registers, 2 * ~index, 2);
            return FAILED;
        }
        Instruction instruction = program.instructions.get(index);
        position = stack[top + 1];
        if (instruction.operation == Operation.CHARACTERS) {
            int last = stack[top + 2];
            position = text.offsetByCodePoints(position, instruction.isBackward ? 1 : -1);
            if (instruction.isBackward ? position < last : position > last) {
                push(index, position, last);
            }
        } else if (instruction.operation == Operation.LOOP && position != stack[top + 2]) {
            int back = instruction.isBackward ? instruction.width : -instruction.width;
            push(index, text.offsetByCodePoints(position, back), stack[top + 2]);
        }
        return instruction.isLazy ? beginRound(instruction) : instruction.next;
    }

    private int readCharacters(int index, Instruction instruction) {
        RegexProgram.CharacterSet set = program.sets.get(instruction.operand);
        int end = instruction.isBackward ? 0 : text.length();
        int afterMin = position;
        int count = 0;
        while (count < instruction.max && position != end) {
            budget.read(INSTRUCTION_COST);
            int character = instruction.isBackward ? text.codePointBefore(position) : text.codePointAt(position);
            if (!set.contains(character, budget)) {
                break;
            }
            position += (instruction.isBackward ? -1 : 1) * Character.charCount(character);
            if (++count == instruction.min) {
                afterMin = position;
            }
        }
        if (count > instruction.min) {
            push(index, position, afterMin);
        }
        return count < instruction.min ? FAILED : instruction.next;
    }

    /** A group that has captured nothing matches the empty text, as ECMA-262 says. */
    private int readCapture(Instruction instruction) {
        int start = registers[2 * instruction.operand];
        int length = registers[2 * instruction.operand + 1] - start;
        int from = instruction.isBackward ? position - length : position;
        budget.read(length);
        position = instruction.isBackward ? from : from + length;
        return text.regionMatches(program.ignoresCase, from, text, start, length) ? instruction.next : FAILED;
    }

    private int loop(int index, Instruction loop) {
        int count = registers[2 * loop.operand];
        if (count < loop.min) {
            return beginRound(loop);
        }
        boolean wasEmptyRound = count > loop.min && registers[2 * loop.operand + 1] == position;
        if (wasEmptyRound || (loop.isIndependent && !isFirstTry(loop))) {
            return FAILED;
        }
        if (count == loop.max) {
            return loop.next;
        }
        int choice = top - 2 * FRAME;
        if (loop.width > 0 && !loop.isLazy && count > loop.min && stack[choice] == index) {
            // The last round has left no choice, so one frame stands for all rounds, as it does for single characters.
            stack[choice + 1] = position;
        } else {
            push(index, position, position);
        }
        return loop.isLazy ? loop.next : beginRound(loop);
    }

    private int beginRound(Instruction loop) {
        // With no choice since the register was saved, nothing can return to its present numbers.
        boolean isSaved = stack[top - FRAME] == ~loop.operand;
        int body = store(loop.operand, registers[2 * loop.operand] + 1, position, loop.body);
        top -= isSaved ? FRAME : 0;
        return body;
    }

    private boolean isFirstTry(Instruction loop) {
        BitSet tried = triedPositions.computeIfAbsent(loop, _ -> new BitSet());
        budget.read(Math.max(0, position - tried.length()));
        boolean isFirst = !tried.get(position);
        tried.set(position);
        return isFirst;
    }

    /** Drops the choices that the look-around has left, and keeps the frames that restore its captures. */
    private boolean look(int body) {
        int from = position;
        int kept = top;
        boolean isFound = run(body);
        budget.read((long) top - kept);
        for (int frame = kept; frame < top; frame += FRAME) {
            if (stack[frame] < 0) {
                System.arraycopy(stack, frame, stack, kept, FRAME);
                kept += FRAME;
            }
        }
        top = kept;
        position = from;
        return isFound;
    }

    private int store(int register, int first, int second, int next) {
        push(~register, registers[2 * register], registers[2 * register + 1]);
        registers[2 * register] = first;
        registers[2 * register + 1] = second;
        return next;
    }

    private void push(int head, int first, int second) {
        if (top == MAX_STACK) {
            throw new Budget.ExhaustedException();
        }
        if (top == stack.length) {
            stack = Arrays.copyOf(stack, 2 * top);
        }
        stack[top++] = head;
        stack[top++] = first;
        stack[top++] = second;
    }
}
