import {html, useEffect} from './vendor/preact-htm.js';
import {STATES, addressOf, fallbackOf, ofBridge, state} from './concerns.js';
import {LOCAL} from './draft.js';
import {dropsOf} from './drops.js';
import {FirstRun} from './first.js';
import {bytes, count, distance, duration, percent, rate, some} from './format.js';
import {top, waiting} from './history.js';
import {flow, List, MUCH, SortBy, SPARK} from './list.js';
import {Orphans} from './orphans.js';
import {Fill, Sparkline, StatusGlyph} from './parts.js';
import {Troubles} from './troubles.js';
import {useWay, Way} from './way.js';
import {withLocalTimes} from './wording.js';

const byUrgency = (one, other) =>
  STATES.indexOf(state(one)) - STATES.indexOf(state(other)) || one.name.localeCompare(other.name, 'en', {numeric: true});

/** Who is at the other end. */
const endOf = bridge => bridge.remote === LOCAL ? bridge.source : bridge.remote;

export function Overview({data, active, history, concerns, view, setView, act}) {
  const {bridges, orphans} = data;
  const text = view.search.trim().toLowerCase();
  const named = bridges.filter(bridge => [bridge.name, endOf(bridge) ?? ''].some(name => name.toLowerCase().includes(text)));
  const routes = useWay(view.search, named.length > 0, bridges);
  const found = bridges.filter(bridge => named.includes(bridge) || routes?.some(route => route.bridge === bridge.name));
  const columns = columnsOf(found, history, active);
  const chipGone = view.state !== null && !bridges.some(bridge => state(bridge) === view.state);
  useEffect(() => {
    if (chipGone) {
      setView({...view, state: null});
    }
  }, [chipGone]);
  return html`
    <h1 class="hidden" tabindex="-1">Bridges</h1>
    <${Troubles} concerns=${concerns} warnings=${data.config.warnings} />
    ${bridges.length === 0 ? html`<${FirstRun} viewer=${data.viewer} />` : html`
      <${Summary} bridges=${bridges} total=${history.total} active=${active} />
      <${Filters} bridges=${bridges} columns=${columns} view=${view} setView=${setView} />
      <${Way} topic=${view.search.trim()} routes=${routes} />
      ${found.length === 0 ? html`<p class="nothing card">No matching bridges.</p>` : html`
        <${List} kind="bridge" items=${found.filter(bridge => view.state === null || state(bridge) === view.state)}
                 columns=${columns} view=${view} setView=${setView} usual=${byUrgency} groupOf=${endOf}
                 row=${bridge => row(bridge, active)} />`}`}
    ${orphans.length > 0 && html`<${Orphans} orphans=${orphans} bridges=${bridges} act=${act} />`}`;
}

function columnsOf(bridges, history, active) {
  return [
    {key: 'name', label: 'Bridge', of: bridge => bridge.name, text: true},
    ...flow(bridges, history, waiting, bridge => bridge.oldest_age_ms),
    {key: 'disk', label: 'Disk', of: bridge => bridge.disk_bytes, show: bytes, sum: true, cell: bridge => {
      const fullest = fullestOf(bridge.buffers);
      return html`
        <${Fill} part=${fullest.disk_bytes} all=${fullest.limit_bytes} label="Disk usage of the fullest partition" />
        ${bytes(bridge.disk_bytes)}`;
    }},
    {key: 'drop', label: 'Dropped', of: bridge => dropsOf(bridge, active).dropped, show: drop => drop > 0 && count(drop), sum: true,
      tone: bridge => dropsOf(bridge, active).lost > 0 ? 'dropped' : ''},
  ];
}

function routeOf(bridge, active) {
  const {name, source, remote} = bridge;
  const primary = active?.remotes?.[endOf(bridge)]?.server;
  const fallback = fallbackOf(bridge, primary);
  const server = fallback ? `${fallback} (fallback)` : primary;
  const filters = active?.bridges?.[name]?.filter_topic;
  return [`${source ?? LOCAL} → ${remote}`, filters, server].filter(part => part).map(part => [part].flat().join(', ')).join(' · ');
}

function row(bridge, active) {
  const route = bridge.remote && routeOf(bridge, active);
  const reason = [
    bridge.status_reason ?? (state(bridge) === 'filling' && ofBridge(bridge).what),
    withLocalTimes(bridge.warnings?.find(({kind}) => kind === 'paused')?.message.split(';')[0]),
    bridge.dead_letters > 0 && some(bridge.dead_letters, 'dead letter'),
    bridge.warnings?.some(({kind}) => kind === 'first_hop_failed') && 'the test of the source broker failed',
    bridge.drained_at && `drained in ${distance(bridge.drained_at)}`,
  ].filter(part => part).join(' · ');
  return {
    href: addressOf.bridge(bridge.name),
    idle: bridge.status === 'disabled',
    who: html`
      <${StatusGlyph} status=${state(bridge)} />
      <span>
        <strong>${bridge.name}</strong>
        ${route && html`<small class="path" title=${route}>${route}</small>`}
        ${reason && html`<small title=${reason}>${reason}</small>`}
      </span>`,
  };
}

/** Each partition has its own limit: the fullest is the first that loses messages. */
function fullestOf(buffers) {
  const nothing = {disk_bytes: 0, limit_bytes: 0};
  return buffers.reduce((most, one) => percent(one.disk_bytes, one.limit_bytes) > percent(most.disk_bytes, most.limit_bytes)
    ? one : most, nothing);
}

function Summary({bridges, total, active}) {
  const drops = field => bridges.reduce((all, bridge) => all + dropsOf(bridge, active)[field], 0);
  const sum = field => bridges.reduce((all, bridge) => all + bridge[field], 0);
  const oldest = Math.max(0, ...bridges.map(bridge => bridge.oldest_age_ms));
  const free = Math.min(...bridges.map(bridge => bridge.free_bytes).filter(number => number > 0));
  const well = bridges.filter(bridge => state(bridge) === 'ok').length;
  const enabled = bridges.filter(bridge => bridge.config_state === 'enabled').length;
  const [taken, given, queued] = [total.in, total.out, total.queued].map(line => line.slice(SPARK));
  const ofLinks = field => Object.values(Object.assign({}, ...bridges.map(bridge => bridge[field]))).reduce((all, used) => all + used, 0);
  const fastest = top([taken, given], 1);
  return html`
    <section class="tiles" aria-label="Totals">
      <${Tile} label="Bridges ok" value=${`${well}`} unit=${`of ${enabled}`}>
        <${StatusBar} bridges=${bridges} />
      <//>
      <${Tile} label="In" value=${rate(total.last('in'))} unit="msg/s">
        <${Sparkline} values=${taken} top=${fastest} tone="in" width=${160} />
      <//>
      <${Tile} label="Out" value=${rate(total.last('out'))} unit="msg/s">
        <${Sparkline} values=${given} top=${fastest} tone="out" width=${160} />
      <//>
      <${Tile} label="Backlog" value=${count(total.last('queued') ?? 0)}
               unit=${oldest > 0 ? `oldest ${duration(oldest)}` : 'messages'}>
        <${Sparkline} values=${queued} top=${top([queued], MUCH)} tone="queued" width=${160} />
      <//>
      <${Tile} label="On disk" value=${bytes(sum('disk_bytes'))} unit=${Number.isFinite(free) ? `${bytes(free)} free` : ''} />
      <${Tile} label="Link this month" value=${bytes(ofLinks('link_bytes'))} unit=${`${bytes(ofLinks('link_bytes_last_month'))} last month`} />
      <${Tile} label="Dropped" value=${count(drops('dropped'))} bad=${drops('lost') > 0} unit="since start">
        ${sum('dead_letters') > 0 && html`<div class="dead">${some(sum('dead_letters'), 'dead letter')}</div>`}
      <//>
    </section>`;
}

function Tile({label, value, unit, bad, children}) {
  return html`
    <div class=${`tile ${bad ? 'bad' : ''}`}>
      <div class="label">${label}</div>
      <div class="figure"><strong>${value}</strong> <span>${unit}</span></div>
      ${children}
    </div>`;
}

function StatusBar({bridges}) {
  return html`
    <div class="statusbar" aria-hidden="true">
      ${STATES.map(one => {
        const share = bridges.filter(bridge => state(bridge) === one).length;
        return share > 0 && html`<span class=${one} style=${{flexGrow: share}}></span>`;
      })}
    </div>`;
}

function Filters({bridges, columns, view, setView}) {
  const present = STATES.filter(one => bridges.some(bridge => state(bridge) === one));
  const ends = new Set(bridges.map(endOf));
  return html`
    <div class="filters">
      <input type="search" placeholder="Search by name or topic  ( / )" aria-label="Find a bridge by name or topic"
             value=${view.search} onInput=${event => setView({...view, search: event.target.value})} />
      <div class="chips" role="group" aria-label="Filter by status">
        ${present.map(one => html`
          <button key=${one} class=${`chip ${one}`} aria-pressed=${view.state === one}
                  onClick=${() => setView({...view, state: view.state === one ? null : one})}>
            <i></i>${one} <b>${bridges.filter(bridge => state(bridge) === one).length}</b>
          </button>`)}
      </div>
      <span class="spacer"></span>
      ${ends.size > 1 && html`
        <button class="chip running" aria-pressed=${view.grouped} onClick=${() => setView({...view, grouped: !view.grouped})}>By remote</button>`}
      <${SortBy} columns=${columns} view=${view} setView=${setView} />
    </div>`;
}
