import {html, useRef} from './vendor/preact-htm.js';
import {count, duration, rate} from './format.js';
import {top} from './history.js';
import {Cell, Sparkline} from './parts.js';

/** With more rows each takes one line. */
const MANY = 30;

/** Ninety samples are three minutes: more would not be seen in so small a picture. */
export const SPARK = -90;

/** So many waiting messages are worth a look. */
export const MUCH = 1_000;

/** How a list is looked at. `by` is a column's key; without one, what needs somebody comes first. */
export const VIEW = {search: '', state: null, by: '', down: false, grouped: false};

/**
 * Rows that can be sorted by each column and put into groups.
 *
 * @param columns the first is the row's `who`; others have `show` for the value that `of` gives, or a whole `cell`. Those with
 *     `sum` are added up for a group. `text` is sorted by alphabet
 * @param row {href, who, idle} of an item; the figures of an idle one mean nothing
 * @param groupOf the name of an item's group
 */
export function List({kind, items, columns, view, setView, usual, row, groupOf}) {
  const column = columns.find(one => one.key === view.by);
  const [list, sorted] = useOrder(items, column ? comparing(column, view.down) : usual, `${view.by} ${view.down}`);
  const rows = some => html`<ul>${some.map(item => html`
    <${Row} key=${item.name} kind=${kind} item=${item} columns=${columns} ...${row(item)} />`)}</ul>`;
  return html`
    <div class=${`card list ${items.length > MANY ? 'dense' : ''}`}>
      <${Head} kind=${kind} columns=${columns} view=${view} setView=${setView} />
      <div ref=${list}>
        ${view.grouped ? groups(sorted, groupOf).map(([name, members]) => html`
          <details key=${name} open>
            <${Sums} kind=${kind} name=${name} members=${members} columns=${columns} />
            ${rows(members)}
          </details>`) : rows(sorted)}
      </div>
    </div>`;
}

/** What bridges and queues have in common, with how many messages wait in one and for how long the oldest. */
export function flow(items, history, waiting, age) {
  const most = top(items.map(item => history.of(item.name).queued.slice(SPARK)), MUCH);
  const last = series => item => history.of(item.name).last(series) ?? -1;
  const speed = value => rate(value < 0 ? null : value);
  return [
    {key: 'in', label: 'In /s', of: last('in'), show: speed, sum: true},
    {key: 'out', label: 'Out /s', of: last('out'), show: speed, sum: true},
    {key: 'waiting', label: 'Backlog', of: waiting, show: count, sum: true},
    {key: 'graph', label: 'Trend', cell: item => html`
      <${Sparkline} values=${history.of(item.name).queued.slice(SPARK)} top=${most} tone="queued" />`},
    {key: 'oldest', label: 'Oldest', of: age, show: millis => millis > 0 && duration(millis)},
  ];
}

function comparing({of, text}, down) {
  return (one, other) => {
    const [first, second] = down ? [of(other), of(one)] : [of(one), of(other)];
    return text ? first.localeCompare(second, 'en', {numeric: true}) : first - second;
  };
}

/** While somebody points at a row, or is on one with the keyboard, all stay where they are though their figures change. */
function useOrder(items, compare, how) {
  const list = useRef(null);
  const before = useRef({how: null, names: []});
  const sorted = [...items].sort(compare);
  if (before.current.how === how && list.current?.matches(':hover, :focus-within')) {
    const places = new Map(before.current.names.map((name, place) => [name, place]));
    const place = item => places.get(item.name) ?? places.size;
    sorted.sort((one, other) => place(one) - place(other));
  }
  before.current = {how, names: sorted.map(item => item.name)};
  return [list, sorted];
}

function groups(items, groupOf) {
  const found = new Map();
  items.forEach(item => found.set(groupOf(item), [...(found.get(groupOf(item)) ?? []), item]));
  return [...found];
}

/** The largest first, then the smallest, then as usual; names begin with A. */
function next({key, text}, view) {
  const first = !text;
  return view.by !== key ? {...view, by: key, down: first}
    : view.down === first ? {...view, down: !first}
    : {...view, by: '', down: false};
}

function Head({kind, columns, view, setView}) {
  const order = column => view.by !== column.key ? '' : view.down ? ', descending' : ', ascending';
  return html`
    <div class=${`row head ${kind}`} role="group" aria-label="Sort by">
      ${columns.map(column => column.of ? html`
        <button key=${column.key} class="plain" aria-pressed=${view.by === column.key} aria-label=${column.label + order(column)}
                onClick=${() => setView(next(column, view))}>
          ${column.label}<i class=${view.by === column.key ? view.down ? 'down' : 'up' : ''}></i>
        </button>` : html`<span key=${column.key}>${column.label}</span>`)}
    </div>`;
}

/** Where there is no head to click at. */
export function SortBy({columns, view, setView}) {
  return html`
    <select class="sortby" aria-label="Sort by" value=${view.by}
            onChange=${({target: {value}}) => setView({...view, by: value, down: !columns.find(column => column.key === value)?.text})}>
      <option value="">Worst first</option>
      ${columns.filter(column => column.of).map(({key, label}) => html`<option key=${key} value=${key}>By ${label}</option>`)}
    </select>`;
}

function Sums({kind, name, members, columns}) {
  const [, ...figures] = columns;
  return html`
    <summary class=${`row sums ${kind}`}>
      <span class="who"><strong>${name}</strong> <span class="muted">${members.length}</span></span>
      ${figures.map(({key, label, of, show, sum}) => html`
        <${Cell} key=${key} label=${label} value=${sum && show(members.reduce((all, item) => all + Math.max(0, of(item)), 0))} />`)}
    </summary>`;
}

function Row({kind, item, columns, href, who, idle}) {
  const [, ...figures] = columns;
  return html`
    <li>
      <a class=${`row ${kind} ${idle ? 'idle' : ''}`} href=${href}>
        <span class="who">${who}</span>
        ${figures.map(({key, label, of, show, cell, tone}) => cell
          ? html`<span key=${key} class=${key}>${!idle && cell(item)}</span>`
          : html`<${Cell} key=${key} label=${label} value=${!idle && show(of(item))} tone=${`${key} ${tone?.(item) ?? ''}`} />`)}
      </a>
    </li>`;
}
