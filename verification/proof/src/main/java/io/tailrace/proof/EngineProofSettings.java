package io.tailrace.proof;

import io.tailrace.proof.load.WorkloadKind;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Settings for the engine's crash test.
 *
 * @param phases phases that run in order, on the same servers and rows
 * @param seed seeds the writers and the kill times; timing still varies between runs
 * @param resume selects Tailrace's engine or the control run
 */
public record EngineProofSettings(List<Phase> phases, long seed, WorkloadKind workload, ResumeMode resume) {

    /**
     * A phase of the run that injects one kind of fault repeatedly.
     *
     * @param points the kill points; those that apply to the fault are used equally often
     */
    public record Phase(Fault fault, int kills, Set<KillPoint> points) {

        /** Uses all kill points. */
        public Phase(Fault fault, int kills) {
            this(fault, kills, EnumSet.allOf(KillPoint.class));
        }

        public Phase {
            Objects.requireNonNull(fault, "fault");
            points = Set.copyOf(points);
            if (kills < 1) {
                throw new IllegalArgumentException("kills must be at least 1, but is " + kills);
            }
        }
    }

    public EngineProofSettings {
        phases = List.copyOf(phases);
        Objects.requireNonNull(workload, "workload");
        Objects.requireNonNull(resume, "resume");
        if (resume == ResumeMode.STOCK && phases.stream().anyMatch(phase -> phase.fault() == Fault.ZOMBIE)) {
            throw new IllegalArgumentException(
                    "the zombie fault needs a standby, and unmodified Debezium (stock) has none; choose another fault");
        }
    }

    int kills() {
        return phases.stream().mapToInt(Phase::kills).sum();
    }
}
