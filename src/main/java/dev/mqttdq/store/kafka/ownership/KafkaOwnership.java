package dev.mqttdq.store.kafka.ownership;

import dev.mqttdq.loop.Lease;
import dev.mqttdq.store.LogId;
import dev.mqttdq.store.engine.Ownership;
import dev.mqttdq.store.engine.Ownership.Member;
import dev.mqttdq.store.kafka.ownership.UnitTable.Unit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Ownership through slots. Each unit, which is a bridge or a queue, is placed in a slot, and belongs to the instance
 * that has claimed that slot.
 */
public final class KafkaOwnership implements Ownership {
    private final Member self;
    private final UnitTableStore units;
    private final SlotGroup group;
    private final Members members;
    private final Supplier<@Nullable String> engineProblem;
    private final Map<String, String> announced = new ConcurrentHashMap<>();
    private final List<Runnable> watchers = new CopyOnWriteArrayList<>();

    public KafkaOwnership(
            Member self,
            UnitTableStore units,
            SlotGroup group,
            Members members,
            Supplier<@Nullable String> engineProblem) {
        this.self = self;
        this.units = units;
        this.group = group;
        this.members = members;
        this.engineProblem = engineProblem;
    }

    @Override
    public boolean isShared() {
        return true;
    }

    @Override
    public void place(LogId unit, boolean pinned) {
        units.place(unit, pinned);
    }

    @Override
    public boolean isPinned(LogId unit) {
        return slot(unit) == UnitTable.FIRST_SLOT;
    }

    private int slot(LogId root) {
        Unit unit = units.find(root);
        return unit == null ? UnitTable.FIRST_SLOT : unit.slot();
    }

    @Override
    public void pin(LogId root) {
        units.change(root, (unit, table) -> unit.inSlot(UnitTable.FIRST_SLOT));
    }

    @Override
    public @Nullable Lease lease(LogId root) {
        Unit unit = units.find(root);
        SlotWriter writer = unit == null ? null : group.writer(unit.slot());
        // Look up the unit's slot again. The claim may just have loaded a newer catalog, in which the unit has moved.
        return writer != null && writer.isActive() && slot(root) == writer.slot() ? writer : null;
    }

    @Override
    public boolean isLocal(LogId unit) {
        return group.owns(slot(unit));
    }

    @Override
    public boolean isCoordinator() {
        return group.owns(UnitTable.FIRST_SLOT);
    }

    @Override
    public @Nullable Member owner(LogId root) {
        Unit unit = units.find(root);
        return unit == null ? null : owner(unit.slot());
    }

    private @Nullable Member owner(int slot) {
        return group.owns(slot) ? self : members.owner(slot);
    }

    /** Returns the owners by slot. */
    public List<Optional<Member>> owners() {
        return IntStream.range(0, units.table().slotCount())
                .mapToObj(slot -> Optional.ofNullable(owner(slot)))
                .toList();
    }

    @Override
    public String whyUnowned(LogId unit) {
        return Objects.requireNonNullElse(engineProblem.get(), Ownership.super.whyUnowned(unit));
    }

    @Override
    public List<Member> peers() {
        return members.peers();
    }

    @Override
    public void announce(String subject, String digest) {
        announced.put(subject, digest);
    }

    @Override
    public boolean isAgreed(String subject) {
        String digest = announced.get(subject);
        return digest != null && members.agreeOn(subject, digest);
    }

    /** The names of the instances with another configuration. */
    public List<String> differing() {
        return members.differingFrom(announced);
    }

    public Members.Heartbeat heartbeat(String instance, boolean left) {
        return new Members.Heartbeat(
                instance,
                self.node(),
                self.address().host(),
                self.address().port(),
                group.owned(),
                Map.copyOf(announced),
                left,
                UnitTable.VERSION);
    }

    /**
     * A value that changes whenever a heartbeat or a timeout has changed the owners, the peers or the agreement on
     * settings. The caller compares it with the last one to decide whether to notify the watchers.
     */
    public Object state() {
        return List.of(
                owners(),
                peers(),
                members.isConnected(),
                announced.keySet().stream()
                        .filter(this::isAgreed)
                        .map(announced::get)
                        .toList());
    }

    @Override
    public void watch(Runnable changed) {
        watchers.add(changed);
    }

    public void notifyWatchers() {
        watchers.forEach(Runnable::run);
    }
}
