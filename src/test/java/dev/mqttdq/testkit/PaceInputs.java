package dev.mqttdq.testkit;

import dev.mqttdq.egress.flow.DrainPace;
import dev.mqttdq.egress.flow.PaceFactor;
import dev.mqttdq.loop.SourceAbsence;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** The inputs of a pace whose source and link have always been up. */
public final class PaceInputs {

    private PaceInputs() {}

    public static DrainPace.Inputs receiving(LongSupplier received) {
        return new DrainPace.Inputs(
                received, new SourceAbsence(), new PaceFactor(PaceFactor.State.NONE), OptionalLong::empty);
    }
}
