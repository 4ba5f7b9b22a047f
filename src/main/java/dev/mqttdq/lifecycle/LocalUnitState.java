package dev.mqttdq.lifecycle;

/** Lasts until the process ends. The counters stay in memory meanwhile, so they are neither saved nor restored. */
final class LocalUnitState implements UnitState {

    private volatile boolean paused;

    @Override
    public boolean isPaused() {
        return paused;
    }

    @Override
    public void pause(boolean pause) {
        paused = pause;
    }

    @Override
    public void renamedFrom(UnitState former) {
        paused = former.isPaused();
    }

    @Override
    public void saveCounters() {}

    @Override
    public void restoreCounters() {}
}
