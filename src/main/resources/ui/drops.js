// Divides a bridge's drop counter, which also counts dead letters and intended drops. Everything here is pure.

/** The reasons that make a dead letter. DropReasonPlacesTest writes both lists from the service's. */
export const DEAD_LETTER_REASONS = ['retries_exhausted', 'hung_up', 'packet_too_large', 'invalid_topic', 'invalid_batch', 'clock_step', 'excluded', 'late'];

/** A setting, a publisher or an operator has asked for these. */
const INTENDED_REASONS = ['expired', 'offline', 'topic_interval', 'replaced', 'too_old', 'deleted', 'filter_removed', 'exported', 'late'];

/** @typedef {{name: string, drop: number, drop_by_reason: Record<string, number>, evicted_dead_letters: number}} Bridge */
/** @typedef {{bridges?: Record<string, {queue?: {dead_letter_bytes?: string | number}}>}} Configuration */

/**
 * `dropped` are the messages that did not become dead letters or were evicted from them, and `lost` are those of them that nobody asked to drop.
 *
 * @param {Bridge} bridge
 * @param {?Configuration} active
 * @returns {{deadLettered: number, dropped: number, lost: number}}
 */
export function dropsOf(bridge, active) {
  const sum = (/** @type {string[]} */ reasons) => reasons.reduce((all, reason) => all + (bridge.drop_by_reason[reason] ?? 0), 0);
  const keepsNone = parseFloat(String(active?.bridges?.[bridge.name]?.queue?.dead_letter_bytes)) === 0;
  const deadLettered = keepsNone ? 0 : sum(DEAD_LETTER_REASONS);
  const dropped = bridge.drop - deadLettered + (keepsNone ? 0 : bridge.evicted_dead_letters);
  const intended = INTENDED_REASONS.filter(reason => keepsNone || !DEAD_LETTER_REASONS.includes(reason));
  return {deadLettered, dropped, lost: dropped - sum(intended)};
}
