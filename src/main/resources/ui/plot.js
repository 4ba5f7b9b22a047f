import {html, useEffect, useRef, useState} from './vendor/preact-htm.js';
import {count, duration, moment, rate, some} from './format.js';
import {ofDay} from './history.js';

const HEIGHT = 180;

const MINUTE = 60;

/** With seconds where there is more than one tick a minute. */
const clock = (seconds, step) => new Date(seconds * 1000).toLocaleTimeString(undefined,
  {hour: '2-digit', minute: '2-digit', second: step < MINUTE ? '2-digit' : undefined, hour12: false});

/** Few of something are told apart by their decimals. */
const tick = value => Number.isInteger(value) ? count(value) : String(Number(value.toFixed(2)));

/** A canvas does not know our colours by name, nor light from dark. */
function resolver(host) {
  const probe = host.appendChild(document.createElement('i'));
  return (name, opacity = 1) => {
    probe.style.color = `var(${name})`;
    const [red, green, blue] = getComputedStyle(probe).color.match(/[\d.]+/g);
    return `rgba(${red}, ${green}, ${blue}, ${opacity})`;
  };
}

function options(series, host, format, least) {
  const color = resolver(host);
  const axis = {
    stroke: color('--muted'),
    font: '11px system-ui, sans-serif',
    grid: {stroke: color('--line'), width: 1},
    ticks: {show: false},
  };
  return {
    width: host.clientWidth,
    height: HEIGHT,
    cursor: {y: false, points: {size: 7}},
    legend: {live: true},
    hooks: {ready: [showLatest]},
    scales: {y: {range: (_, low, high) => [0, Math.max(high * 1.1, least)]}},
    axes: [
      {...axis, size: 34, space: 80, values: (_, ticks, index, space, step) => ticks.map(time => clock(time, step))},
      {...axis, size: 56, values: (_, ticks) => ticks.map(tick)},
    ],
    series: [
      {label: 'Time', value: (_, time) => time === null ? '' : new Date(time * 1000).toLocaleTimeString(undefined, {hour12: false})},
      ...series.map(one => ({
        label: one.label,
        stroke: color(one.color),
        fill: color(one.color, 0.12),
        width: 2,
        points: {show: false},
        value: (_, value) => value === null ? '–' : format(value),
      })),
    ],
  };
}

/** The legend tells of the moment under the pointer; without one, of the last. */
function showLatest(plot) {
  if (plot.cursor.idx == null) {
    plot.setLegend({idx: plot.data[0].length - 1}, false);
  }
}

/** Fewer samples say nothing yet. */
const LITTLE = 10;
const MOST_RUNS = 4;

const messagesPerSecond = value => `${rate(value)} msg/s`;
const messages = value => some(value, 'message');

/**
 * What came, went and waits: as the page has seen it, or as the service has noted it in the last day; that first where the page
 * was just opened.
 *
 * @param load asks for the day
 */
export function Plots({name, track, load}) {
  const [whole, setWhole] = useState(() => track.time.length < LITTLE);
  const [day, setDay] = useState(null);
  useEffect(() => {
    if (!whole) {
      return undefined;
    }
    const refresh = () => load(name).then(found => setDay(ofDay(found)), () => setDay(null));
    refresh();
    const timer = setInterval(refresh, 60_000);
    return () => clearInterval(timer);
  }, [name, whole]);
  const noted = whole && day?.time.length > 1;
  const shown = noted ? day : track;
  const losing = shown.lost.some(lost => lost > 0);
  const span = `${name}-${noted ? 'day' : 'minutes'}`;
  return html`
    <div class="filters span">
      <div class="chips" role="group" aria-label="Time range">
        <button class="chip running" aria-pressed=${!whole} onClick=${() => setWhole(false)}>Live</button>
        <button class="chip running" aria-pressed=${whole} onClick=${() => setWhole(true)}>Last 24 hours</button>
      </div>
      ${noted && html`<${Runs} day=${day} />`}
      ${whole && day && !noted && html`<span class="muted">No history yet; showing live data.</span>`}
    </div>
    <div class="plots">
      <${Plot} key=${`${span}-rates-${losing}`} title="Throughput" time=${shown.time} format=${messagesPerSecond}
               series=${[{label: 'In', color: '--in', values: shown.in},
                         {label: 'Out', color: '--out', values: shown.out},
                         ...losing ? [{label: 'Dropped or dead-lettered', color: '--error', values: shown.lost}] : []]} />
      <${Plot} key=${`${span}-queue`} title="Backlog" time=${shown.time} format=${messages} least=${5}
               series=${[{label: 'Backlog', color: '--queued', values: shown.queued}]} />
    </div>`;
}

/** When it was not ok. */
function Runs({day: {time, status}}) {
  const runs = [];
  status.forEach((now, minute) => {
    if (runs.at(-1)?.now === now) {
      runs.at(-1).minutes++;
    } else {
      runs.push({now, from: time[minute] * 1_000, minutes: 1});
    }
  });
  // A minute that is missing lies between two that were noted a little early and late.
  const bad = runs.filter(run => run.now !== 'ok' && (run.now || run.minutes > 1));
  const told = bad.slice(-MOST_RUNS).reverse()
    .map(({now, from, minutes}) => `${now ?? 'not running'} from ${moment(from)} for ${duration(minutes * 60_000)}`);
  return html`
    <span class="runs">${bad.length === 0 ? 'ok throughout' : told.join('; ')}${bad.length > MOST_RUNS && `; ${bad.length - MOST_RUNS} earlier incidents`}</span>`;
}

/**
 * Lines over time; drawn anew when the colours change, else only fed.
 *
 * @param least what the height means at least
 */
function Plot({title, time, series, format, least = 1}) {
  const host = useRef(null);
  const plot = useRef(null);
  const data = [time, ...series.map(one => one.values)];

  useEffect(() => {
    const draw = () => {
      plot.current?.destroy();
      host.current.replaceChildren();
      plot.current = new uPlot(options(series, host.current, format, least), data, host.current);
    };
    draw();
    const resize = new ResizeObserver(() => plot.current.setSize({width: host.current.clientWidth, height: HEIGHT}));
    resize.observe(host.current);
    const dark = matchMedia('(prefers-color-scheme: dark)');
    dark.addEventListener('change', draw);
    addEventListener('themechange', draw);
    return () => {
      resize.disconnect();
      dark.removeEventListener('change', draw);
      removeEventListener('themechange', draw);
      plot.current.destroy();
      plot.current = null;
    };
  }, []);

  useEffect(() => {
    plot.current.setData(data);
    showLatest(plot.current);
  });

  const summary = series.map(one => `${one.label}: ${format(one.values.at(-1) ?? 0)}`).join(', ');
  return html`
    <section class="card plot">
      <h2>${title}</h2>
      <div ref=${host} role="img" aria-label=${`${title}. ${summary}`}></div>
    </section>`;
}
