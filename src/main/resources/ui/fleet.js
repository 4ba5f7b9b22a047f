// The sites that report to this instance. The service filters and sorts them, so the page stays small with thousands.
import {html, useEffect, useRef, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {DayResult, reportedClaim} from './complete.js';
import {bytes, count, duration, some} from './format.js';
import {Alert, Cell, Confirm, StatusGlyph} from './parts.js';
import {inPlainTerms} from './wording.js';

/** @typedef {'offline' | 'stale' | 'degraded' | 'behind' | 'ok'} Status */
/**
 * @typedef {{name: string, status: string, reason: ?string, waiting: number, disk_bytes: number, oldest_age_ms: number, drop: number,
 *     dead_letters: number, claims: boolean, complete_from: ?string, complete_until: ?string}} Bridge
 */
/**
 * @typedef {{name: string, status: Status, last_contact: ?string, version: ?string, waiting: ?number, oldest_age_ms: ?number,
 *     drop: ?number, dead_letters: ?number, config_hash: ?string, free_bytes: ?number, certificate_expiry: ?string, reason: ?string,
 *     low_disk: boolean, link_bytes: ?number, bridges: Bridge[]}} Site
 */
/**
 * @typedef {{time: string, problem: ?string, counts: Record<Status, number>, skipped: Record<string, number>, last_skipped: ?string,
 *     matching: number, sites: Site[]}} Sites
 */
/** @typedef {import('./complete.js').FleetDay} FleetDay */
/**
 * With `complete`, a date or `yesterday`, the page checks that day instead of listing the sites.
 *
 * @typedef {{search: string, status: string, sort: string, complete: string, bridge: string, limit: number}} Query
 */

const PAGE_SIZE = 100;
const MAX_AGE_DAYS = 35;
const PERIOD = 5_000;
const TYPING_DELAY = 150;
const BADGE_PERIOD = 10_000;
const CERTIFICATE_WARNING = 30 * 86_400_000;

/** The glyph of each status, worst first. */
const GLYPHS = {offline: 'error', stale: 'starting', degraded: 'partial', behind: 'filling', ok: 'ok'};

/** Each column's label, and the order that a first click selects. */
const COLUMNS = [
  ['Site', 'name'], ['Last contact', 'last_contact'], ['Backlog', '-waiting'], ['Oldest', '-oldest_age_ms'], ['Dropped', '-drop'],
  ['Dead letters', '-dead_letters'], ['Free disk', 'free_bytes'], ['This month', '-link_bytes'], ['Certificate', 'certificate_expiry'],
  ['Config', 'config_hash'], ['Version', 'version'],
];

const reversed = (/** @type {string} */ sort) => sort.startsWith('-') ? sort.slice(1) : `-${sort}`;

/** The filters in the URL, without values that the service would refuse. @returns {Query} */
function readQuery() {
  const given = new URLSearchParams(location.hash.replace(/^[^?]*/, ''));
  const status = given.get('status') ?? '';
  const sort = given.get('sort') ?? '';
  return {
    search: given.get('search') ?? '',
    status: Object.hasOwn(GLYPHS, status) ? status : '',
    sort: COLUMNS.some(([, first]) => sort === first || sort === reversed(first)) ? sort : '',
    complete: given.get('complete') ?? '',
    bridge: given.get('bridge') ?? '',
    limit: PAGE_SIZE,
  };
}

/** Replaces the history entry, so that Back does not step through each typed letter. @param {Query} query */
function writeQuery({search, status, sort, complete, bridge}) {
  const fields = complete ? {complete, bridge, search} : {status, search, sort};
  const text = String(new URLSearchParams(Object.entries(fields).filter(([, value]) => value)));
  history.replaceState(null, '', `#/fleet${text && `?${text}`}`);
}

/**
 * The number of sites that are not ok. It keeps its value while the service does not respond, which the page reports.
 *
 * @param {boolean} monitoring whether this instance has a fleet
 * @returns {number}
 */
export function useTroubledSites(monitoring) {
  const [number, setNumber] = useState(0);
  useEffect(() => {
    if (!monitoring) {
      return undefined;
    }
    const show = (/** @type {Sites} */ {counts}) => setNumber(counts.offline + counts.stale + counts.degraded + counts.behind);
    const poll = () => document.hidden || api.fleet({limit: 1}).then(show, () => null);
    poll();
    const timer = setInterval(poll, BADGE_PERIOD);
    return () => clearInterval(timer);
  }, [monitoring]);
  return monitoring ? number : 0;
}

/** @param {Query} query @returns {Promise<{fleet?: Sites, day?: FleetDay}>} */
async function load({search, status, sort, complete, bridge, limit}) {
  const common = {search: search.trim(), limit};
  if (!complete) {
    return {fleet: await api.fleet({...common, status, sort})};
  }
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return {day: await api.fleetDay({...common, date: complete, zone, bridge: bridge.trim()})};
}

/**
 * Polls the sites. The previous result stays visible while a new query is loading. After an error, only a list of sites
 * stays, because the result of another day could be taken for the answer.
 *
 * @param {Query} query
 * @returns {{fleet?: Sites, day?: FleetDay, error?: Error}}
 */
function useSites(query) {
  const [state, setState] = useState({});
  const last = useRef(null);
  useEffect(() => {
    let current = true;
    const poll = async () => {
      if (!document.hidden) {
        const next = await load(query).catch(error => ({fleet: query.complete ? undefined : last.current?.fleet, error}));
        if (current) {
          last.current = next;
          setState(next);
        }
      }
      if (current) {
        timer = setTimeout(poll, PERIOD);
      }
    };
    let timer = setTimeout(poll, last.current ? TYPING_DELAY : 0);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [query]);
  return state;
}

/** @param {{act: (operation: () => Promise<unknown>, done: string) => Promise<void>}} props */
export function Fleet({act}) {
  const [retired, setRetired] = useState(null);
  const [query, setQuery] = useState(readQuery);
  useEffect(() => {
    const follow = () => setQuery(readQuery());
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  const {fleet, day, error} = useSites(query);
  const filter = (/** @type {Partial<Query>} */ change) => {
    const next = {...query, ...change, limit: PAGE_SIZE};
    setQuery(next);
    writeQuery(next);
  };
  const search = (/** @type {{target: HTMLInputElement}} */ event) => filter({search: event.target.value});
  const showMore = () => setQuery({...query, limit: query.limit * 2});
  const remove = () => act(() => api.removeSite(retired), `${retired} removed.`).then(() => filter({}));
  return html`
    <h1 class="hidden" tabindex="-1">Fleet</h1>
    <${Confirm} open=${retired !== null} danger title=${`Remove ${retired ?? 'the site'}?`} action="Remove" onConfirm=${remove} onClose=${() => setRetired(null)}>
      <p>Its retained status is cleared at the broker. A site that still runs returns with its next report.</p>
    <//>
    ${error && html`<${Alert}>${error.message}<//>`}
    ${fleet && html`<${Notices} fleet=${fleet} />`}
    ${(fleet || day || query.complete) && html`
      <div class="filters">
        <input type="search" placeholder="Search by site, version or config  ( / )" aria-label="Find a site by name, version or configuration hash"
               value=${query.search} onInput=${search} />
        <${DayFilter} query=${query} filter=${filter} />
        ${fleet && !query.complete && html`<${StatusFilter} counts=${fleet.counts} query=${query} filter=${filter} />`}
      </div>`}
    ${day && html`<${DayResult} day=${day} showMore=${showMore} />`}
    ${fleet && html`
      ${fleet.sites.length === 0
        ? html`<p class="nothing card">${query.search || query.status ? 'No matching sites.' : 'No site has reported yet. Set notify.at at each site.'}</p>`
        : html`
          <div class="card list">
            <${Head} sort=${query.sort} setSort=${(/** @type {string} */ sort) => filter({sort})} />
            <ul>${fleet.sites.map(site => html`<${SiteRow} key=${site.name} site=${site} now=${Date.parse(fleet.time)} retire=${setRetired} />`)}</ul>
          </div>
          <p class="filters more">
            <span class="muted">${count(fleet.sites.length)} of ${some(fleet.matching, 'site')}${query.sort ? '' : ', worst first'}</span>
            ${fleet.matching > fleet.sites.length && html`
              <button onClick=${showMore}>Show more</button>`}
          </p>`}`}`;
}

/** @param {{counts: Record<Status, number>, query: Query, filter: (change: Partial<Query>) => void}} props */
function StatusFilter({counts, query, filter}) {
  return html`
    <div class="chips" role="group" aria-label="Filter by status">
      ${Object.entries(GLYPHS).map(([status, glyph]) => html`
        <button key=${status} class=${`chip site-${status}`} aria-pressed=${query.status === status}
                onClick=${() => filter({status: query.status === status ? '' : status})}>
          <span aria-hidden="true"><${StatusGlyph} status=${glyph} /></span>${status} <b>${count(counts[/** @type {Status} */ (status)])}</b>
        </button>`)}
    </div>
    <select class="sortby sites" aria-label="Sort sites by" value=${query.sort}
            onChange=${(/** @type {{target: HTMLSelectElement}} */ event) => filter({sort: event.target.value})}>
      <option value="">Worst first</option>
      ${COLUMNS.map(([label, first]) => html`
        <option key=${label} value=${query.sort === reversed(first) ? query.sort : first}>${label}</option>`)}
    </select>`;
}

/** The dates from two to 35 days ago, in the browser's time zone. */
function earlierDates() {
  const now = new Date();
  return Array.from({length: MAX_AGE_DAYS - 1}, (_, index) =>
    new Date(Date.UTC(now.getFullYear(), now.getMonth(), now.getDate() - 2 - index)).toISOString().slice(0, 10));
}

/** @param {{query: Query, filter: (change: Partial<Query>) => void}} props */
function DayFilter({query, filter}) {
  // A date from the URL is offered too, so that the list always shows what is being checked.
  const days = new Set(['today', 'yesterday', ...earlierDates(), query.complete || 'today']);
  return html`
    <select aria-label="Check that a day is complete" value=${query.complete}
            onChange=${(/** @type {{target: HTMLSelectElement}} */ event) => filter({complete: event.target.value})}>
      <option value="">${query.complete ? 'All sites' : 'Check a day …'}</option>
      ${[...days].map(day => html`<option key=${day} value=${day}>Not complete ${/^\d/.test(day) ? `on ${day}` : day}</option>`)}
    </select>
    ${query.complete && html`
      <input type="text" placeholder="All bridges" aria-label="Check only this bridge" value=${query.bridge}
             onInput=${(/** @type {{target: HTMLInputElement}} */ event) => filter({bridge: event.target.value})} />`}`;
}

/**
 * A first click sorts by a column, a second one reverses the order, and a third one returns to worst first.
 *
 * @param {{sort: string, setSort: (sort: string) => void}} props
 */
function Head({sort, setSort}) {
  return html`
    <div class="row head site" role="group" aria-label="Sort sites">
      ${COLUMNS.map(([label, first]) => {
        const active = sort === first || sort === reversed(first);
        return html`
          <button key=${label} class="plain" aria-pressed=${active} onClick=${() => setSort(sort === first ? reversed(first) : active ? '' : first)}>
            ${label}${active && html`<i class=${sort.startsWith('-') ? 'down' : 'up'}></i>`}
          </button>`;
      })}
    </div>`;
}

/** @param {{fleet: Sites}} props */
function Notices({fleet}) {
  const skipped = Object.values(fleet.skipped).reduce((sum, messages) => sum + messages, 0);
  return html`
    ${fleet.problem && html`
      <${Alert}><strong>This list may be outdated:</strong> <span>${fleet.problem}</span><//>`}
    ${skipped > 0 && html`
      <div class="banner warn skipped" role="status">
        <strong>${some(skipped, 'message')} skipped.</strong> <span>The last was on ${fleet.last_skipped}.</span>
      </div>`}`;
}

/** @param {{site: Site, now: number, retire: (name: string) => void}} props */
function SiteRow({site, now, retire}) {
  const {name, status, last_contact: contact, waiting, oldest_age_ms: oldest, drop, dead_letters: dead, free_bytes: free, version} = site;
  const reason = inPlainTerms(site.reason);
  const validFor = site.certificate_expiry === null ? null : Date.parse(site.certificate_expiry) - now;
  const silent = status === 'offline' || status === 'stale';
  const note = contact === null ? 'no report received' : silent ? 'figures of its last report' : reason;
  return html`
    <li>
      <details>
        <summary class=${`row site site-${status}`}>
          <span class="who">
            <span aria-hidden="true"><${StatusGlyph} status=${GLYPHS[status]} /></span>
            <span><strong><bdi>${name}</bdi></strong><small>${status}${note && ` · ${note}`}</small></span>
          </span>
          <${Cell} label="Last contact" value=${contact && `${duration(Math.max(1_000, now - Date.parse(contact)))} ago`} />
          <${Cell} label="Backlog" value=${waiting !== null && count(waiting)} tone="waiting" />
          <${Cell} label="Oldest" value=${Boolean(oldest) && duration(oldest)} />
          <${Cell} label="Dropped" value=${Boolean(drop) && count(drop)} />
          <${Cell} label="Dead letters" value=${Boolean(dead) && count(dead)} tone="dead" />
          <${Cell} label="Free disk" value=${free !== null && bytes(free)} tone=${site.low_disk ? 'scarce' : ''} />
          <${Cell} label="This month" value=${Number.isFinite(site.link_bytes) && bytes(site.link_bytes)} />
          <${Cell} label="Certificate" value=${validFor !== null && (validFor <= 0 ? 'expired' : site.certificate_expiry?.slice(0, 10))}
                   tone=${validFor !== null && validFor < CERTIFICATE_WARNING ? 'scarce' : ''} />
          <${Cell} label="Config" value=${site.config_hash} tone="version" />
          <${Cell} label="Version" value=${version} tone="version" />
        </summary>
        <ul class="reported">
          ${reason && html`<li>${reason}</li>`}
          ${site.bridges.length === 0 && html`<li class="muted">No bridges reported.</li>`}
          ${site.bridges.map(bridge => html`<${BridgeLine} key=${bridge.name} bridge=${bridge} />`)}
          <li class="change"><button onClick=${() => retire(name)}>Remove site</button></li>
        </ul>
      </details>
    </li>`;
}

/** @param {{bridge: Bridge}} props */
function BridgeLine({bridge}) {
  const facts = [
    `${some(bridge.waiting, 'message')} queued`,
    bridge.oldest_age_ms > 0 && `oldest ${duration(bridge.oldest_age_ms)}`,
    `${bytes(bridge.disk_bytes)} on disk`,
    `${count(bridge.drop)} dropped`,
    some(bridge.dead_letters, 'dead letter'),
  ];
  return html`
    <li>
      <b>${bridge.name}</b> ${bridge.status}${bridge.reason && `: ${inPlainTerms(bridge.reason)}`}
      <p class="muted">${facts.filter(fact => fact).join(', ')}</p>
      <p class="muted">${reportedClaim(bridge)}</p>
    </li>`;
}
