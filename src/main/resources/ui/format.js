// Numbers for people. Everything here is pure.

/** At which no line ends. */
const SPACE = '\u00a0';

const whole = new Intl.NumberFormat('en');

/** 12 → "12", 12345 → "12,345", 1234567 → "1.23 M". */
export function count(value) {
  if (value < 100_000) {
    return whole.format(Math.round(value));
  }
  const [divisor, suffix] = value < 999.5e3 ? [1e3, 'k'] : value < 999.5e6 ? [1e6, 'M'] : [1e9, 'G'];
  return `${(value / divisor).toPrecision(3)} ${suffix}`;
}

/** For a number on which the user decides, or which reports an action: 1234567 → "1,234,567". */
export const exact = value => whole.format(Math.round(value));

/** "1 message", "123,978 messages". */
export function some(number, word) {
  return `${exact(number)} ${word}${number === 1 ? '' : 's'}`;
}

/** Messages per second; null: not known yet. */
export function rate(value) {
  if (value === null) {
    return '–';
  }
  return value > 0 && value < 10 ? value.toFixed(1) : count(value);
}

/** 1024-based, as the configuration counts. */
export function bytes(value) {
  const units = ['B', 'KB', 'MB', 'GB', 'TB'];
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toPrecision(3)} ${units[unit]}`;
}

/** The two largest units: "3 d 4 h", "2 m 5 s", "0.4 s". */
export function duration(millis) {
  const seconds = millis / 1000;
  if (seconds < 10) {
    return `${seconds.toFixed(1)}${SPACE}s`;
  }
  const parts = [['d', 86_400], ['h', 3_600], ['m', 60], ['s', 1]];
  const first = parts.findIndex(([, size]) => seconds >= size);
  let rest = Math.round(seconds);
  return parts.slice(first, first + 2)
    .map(([unit, size]) => {
      const amount = Math.floor(rest / size);
      rest -= amount * size;
      return amount > 0 ? amount + SPACE + unit : '';
    })
    .filter(part => part)
    .join(SPACE);
}

/** The maximum of a date field. Without one, a browser accepts years of six digits, which Date cannot parse. */
export const LATEST_TIME = '9999-12-31T00:00';

/** A time of today as "06:15", any other with its day. */
export function moment(when, seconds = false) {
  const time = new Date(when);
  const day = time.toDateString() === new Date().toDateString() ? {} : {day: 'numeric', month: 'short', year: 'numeric'};
  return time.toLocaleString('en-GB', {...day, hour: '2-digit', minute: '2-digit', ...seconds && {second: '2-digit'}});
}

/** How far away a time is: "2 h 5 m". */
export function distance(iso) {
  return duration(Math.max(1_000, Math.abs(new Date(iso) - Date.now())));
}

export function percent(part, all) {
  return all === 0 ? 0 : Math.min(100, part * 100 / all);
}

/** "retries_exhausted" → "retries exhausted". */
export function words(label) {
  return label.replaceAll('_', ' ');
}
