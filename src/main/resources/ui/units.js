// Writes the plain numbers of the API as a user would type them. Everything here is pure.

/** @type {[RegExp, [string, number][]][]} the keys of the settings, and their units from the largest on */
const UNITS = [
  [/(^|\.)(data_retention_period|redispatch_interval|ack_timeout|unsubscribe_grace)$/,
    [['d', 86_400_000], ['h', 3_600_000], ['m', 60_000], ['s', 1_000], ['ms', 1]]],
  [/_bytes$/, [['GB', 2 ** 30], ['MB', 2 ** 20], ['KB', 2 ** 10]]],
];

/**
 * A duration or size in the largest unit that loses nothing, such as 7d for 604800000. Any other value is unchanged.
 *
 * @param {string} key
 * @param {unknown} value
 */
export function withUnit(key, value) {
  if (typeof value !== 'number' || value <= 0) {
    return value;
  }
  const unit = UNITS.find(([keys]) => keys.test(key))?.[1].find(([, size]) => value % size === 0);
  return unit ? `${value / unit[1]}${unit[0]}` : value;
}
