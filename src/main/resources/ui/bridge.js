import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {Boundary} from './boundary.js';
import {BridgeClaim} from './complete.js';
import {fallbackOf, ofBridge, state} from './concerns.js';
import {DeviceAccess} from './devices.js';
import {dropsOf} from './drops.js';
import {FirstHop} from './firsthop.js';
import {bytes, count, distance, duration, some, words} from './format.js';
import {waiting} from './history.js';
import {LISTENER, LOCAL} from './draft.js';
import {Messages} from './messages.js';
import {Confirm, Fill, StatusGlyph, StatusPill} from './parts.js';
import {Plots} from './plot.js';
import {Replay} from './replay.js';
import {Traffic} from './traffic.js';
import {SendTest} from './trial.js';
import {Trouble} from './troubles.js';
import {withLocalTimes} from './wording.js';

export function BridgePage({name, bridge, active, track, act}) {
  const settings = useSettings(name, active);
  if (!bridge) {
    return html`
      <${Crumbs} name=${name} />
      <p class="nothing card">Bridge not found.</p>`;
  }
  const direct = bridge.source === LISTENER && !active?.remotes?.listener;
  const written = active?.bridges?.[name]?.deadline ?? settings?.bridge.deadline;
  const deadline = parseFloat(written) > 0 && written;
  return html`
    <${Crumbs} name=${name} />
    <${Head} bridge=${bridge} settings=${settings} deadline=${deadline} act=${act} />
    ${bridge.config_state === 'enabled' && html`
      <${Boundary} key=${`${name}-plots`}><${Plots} name=${name} track=${track} load=${api.history.bridge} /><//>
      <${Counters} bridge=${bridge} direct=${direct} active=${active} />
      ${direct && settings && active && html`<${DeviceAccess} filters=${settings.bridge.filter_topic} settings=${active.queues.listener} />`}
      ${settings && html`<${SendTest} key=${`${name}-test`} name=${name} filters=${settings.bridge.filter_topic} />`}
      ${!direct && html`<${FirstHop} key=${`${name}-first-hop`} name=${name} />`}
      <${Boundary} key=${`${name}-traffic`}><${Traffic} name=${name} /><//>
      <${Boundary} key="messages">
        <${Messages} place=${api.messagesOf.bridge(name)} queued=${waiting(bridge)} dead=${bridge.dead_letters} hasDeadline=${Boolean(deadline)} act=${act} />
      <//>
      <${Boundary} key="replay"><${Replay} name=${name} hasDeadline=${Boolean(deadline)} /><//>
      <${Buffers} bridge=${bridge} />
      <${Connectors} bridge=${bridge} settings=${settings} />
      <div class="pair">
        <${Reasons} title="Drops and dead letters by reason" reasons=${bridge.drop_by_reason} none="No drops." />
        <${Reasons} title="Retries by reason" reasons=${bridge.retried_by_reason} none="No retries." />
      </div>`}
    ${settings && html`<${Settings} settings=${settings} />`}`;
}

function useSettings(name, active) {
  const [settings, setSettings] = useState(null);
  useEffect(() => setSettings(null), [name]);
  useEffect(() => {
    let current = true;
    api.settings(name).then(found => current && setSettings(found), () => current && setSettings(null));
    return () => {
      current = false;
    };
  }, [name, active]);
  return settings;
}

function Crumbs({name}) {
  return html`
    <nav class="crumbs" aria-label="Breadcrumb">
      <a href="#/">Bridges</a> <span aria-hidden="true">/</span> <span aria-current="page">${name}</span>
    </nav>`;
}

function Head({bridge, settings, deadline, act}) {
  const [asked, setAsked] = useState(false);
  const {name, paused} = bridge;
  const concern = ofBridge(bridge);
  const confirm = () => act(
    () => paused ? api.resume(name) : api.pause(name),
    paused ? `${name} resumed.` : `${name} is paused.`);
  return html`
    <section class=${`card head ${state(bridge)}`}>
      <div class="title">
        <${StatusGlyph} status=${state(bridge)} />
        <h1 tabindex="-1">${name}</h1>
        <${StatusPill} status=${state(bridge)} paused=${paused} />
        ${bridge.runtime_state === 'degraded' && !bridge.starting && html`<span class="pill error">degraded</span>`}
        ${bridge.owner && html`<span class="muted">owner: ${bridge.owner}</span>`}
        <span class="spacer"></span>
        <a class="button change" href=${`#/config/bridges/${encodeURIComponent(name)}`}>Edit</a>
        ${bridge.config_state === 'enabled' && html`
          <button class=${`change ${paused ? 'primary' : ''}`} onClick=${() => setAsked(true)}>${paused ? 'Resume' : 'Pause'}</button>`}
      </div>
      ${settings && html`<${Route} state=${bridge} settings=${settings} />`}
      ${concern ? html`<div class="reason"><${Trouble} concern=${concern} /></div>`
        : bridge.status_reason && html`<p class="reason">${bridge.status_reason}.</p>`}
      ${(bridge.warnings ?? []).filter(({message}) => !bridge.findings.some(({detail}) => detail?.includes(message))).map(({message, advice}) => html`
        <p key=${message} class="reason partial">${withLocalTimes(message)}. ${advice && html`<span class="muted">${advice}.</span>`}</p>`)}
      <${BridgeClaim} bridge=${bridge} />
      <${Confirm} open=${asked} title=${paused ? `Resume ${name}?` : `Pause ${name}?`}
                  action=${paused ? 'Resume' : 'Pause'} gone=${`Nothing was changed: ${name} was renamed or removed meanwhile.`}
                  onClose=${() => setAsked(false)} onConfirm=${confirm}>
        ${paused
          ? html`<p>The bridge will send ${deadline ? 'again' : 'its backlog'}.</p>`
          : html`<p>The bridge will stop sending until you resume it, also after a restart.
                   ${!deadline && ' Messages are queued on disk, up to the queue\'s limit.'}</p>`}
        ${deadline && html`
          <p class="problem">Messages that wait longer than its deadline of ${deadline} become dead letters, which cannot be resent.</p>`}
      <//>
    </section>`;
}

function Route({state, settings: {bridge, source, remote}}) {
  const [fromFallback, toFallback] = [source, remote].map(({server}) => fallbackOf(state, server));
  return html`
    <p class="route">
      <b title=${fromFallback ?? source.server}>${bridge.source ?? LOCAL}</b>
      ${fromFallback && html`<span>at</span><code>${fromFallback}</code><span>fallback for ${source.server}</span>`}
      <${User} broker=${source} />
      ${[bridge.filter_topic].flat().map(filter => html`<code key=${filter}>${filter}</code>`)}
      ${bridge.exclude_topic && html`
        <span>except</span> ${[bridge.exclude_topic].flat().map(filter => html`<code key=${filter}>${filter}</code>`)}`}
      <span class="arrow" aria-label="goes to">→</span>
      <b title=${toFallback ?? remote.server}>${bridge.remote}</b>
      <code>${bridge.remote_topic}</code>
      <span>at</span>
      <code>${toFallback ?? remote.server}</code>
      ${toFallback && html`<span>fallback for ${remote.server}</span>`}
      <${User} broker=${remote} />
    </p>`;
}

function User({broker: {username}}) {
  return username && html`<span>as user <b>${username}</b></span>`;
}

function Counters({bridge, direct, active}) {
  const {deadLettered, dropped, lost} = dropsOf(bridge, active);
  const evicting = bridge.dropping_dead_letters;
  const figures = [
    ['Accepted', count(bridge.enqueue)],
    ['Published', count(bridge.publish), false, bridge.no_subscribers > 0 && `${count(bridge.no_subscribers)} without a subscriber`, bridge.no_subscribers > 0],
    ['Dropped', count(dropped), lost > 0, dropped > lost && `${count(dropped - lost)} on purpose`],
    ['Dead letters', count(bridge.dead_letters), evicting,
      evicting ? 'the oldest were dropped' : deadLettered > 0 && `${count(deadLettered)} since start`, bridge.dead_letters > 0],
    ['Backlog', count(waiting(bridge)), false,
      bridge.drained_at ? `drained in ${distance(bridge.drained_at)}` : bridge.full_at && `${bridge.full_cause ?? 'queue'} full in ${distance(bridge.full_at)}`],
    ['Oldest message', bridge.oldest_age_ms > 0 ? duration(bridge.oldest_age_ms) : 'none', false,
      bridge.oldest_age_ms > 0 && bridge.sent_first_in_drain > 0 && `${count(bridge.sent_first_in_drain)} newer sent first`],
    direct ? ['Listener', bridge.local_connected ? 'open' : 'closed', !bridge.local_connected]
      : [bridge.source && bridge.source !== LOCAL ? `Source ${bridge.source}` : 'Local broker', bridge.local_connected ? 'subscribed' : 'not subscribed', !bridge.local_connected],
    ...Object.entries(bridge.link_bytes ?? {}).map(([remote, used]) =>
      ['Link this month', bytes(used), false, `all bridges of ${remote}; ${bytes(bridge.link_bytes_last_month?.[remote] ?? 0)} last month`]),
  ];
  return html`
    <dl class="card figures">
      ${figures.map(([label, value, bad, note, warn]) => html`
        <div class=${bad ? 'bad' : warn ? 'warn' : ''}><dt>${label}</dt><dd>${value}${note && html`<small>${note}</small>`}</dd></div>`)}
    </dl>`;
}

function Buffers({bridge}) {
  const {disk_bytes: used, limit_bytes: limit, free_bytes: free} = bridge;
  const scarce = free > 0 && free < limit - used;
  return html`
    <section>
      <h2>Partitions <span class="muted">${bytes(used)} of ${bytes(limit)} on disk</span>
        ${free > 0 && html`<span class=${scarce ? 'scarce' : 'muted'}>, ${bytes(free)} free on the volume${scarce && ', less than the limit'}</span>`}</h2>
      <ul class="grid">
        ${bridge.buffers.map(buffer => html`
          <li key=${buffer.index} class=${`cell ${buffer.problem ? 'missing' : buffer.status}`}>
            <header><b>${buffer.index}</b><span class="state">${buffer.status}</span></header>
            <p><strong>${bytes(buffer.disk_bytes)}</strong> on disk</p>
            <${Fill} part=${buffer.disk_bytes} all=${buffer.limit_bytes}
                     label=${`Disk usage of partition ${buffer.index}`} />
            <p class="muted">${buffer.oldest_age_ms > 0 && `oldest ${duration(buffer.oldest_age_ms)}`}</p>
            <${Problem} text=${buffer.problem} />
          </li>`)}
      </ul>
    </section>`;
}

/** How the connectors share connections; null if each has its own. */
function sharingOf({connectors, warnings = []}, {bridge, remote}) {
  if (connectors.length === 1) {
    return null;
  }
  if (remote.clientid || warnings.some(({kind}) => kind === 'single_connection')) {
    return 'They share one connection.';
  }
  if (remote.connections > 0) {
    return `They share up to ${some(remote.connections, 'connection')} with the other bridges of this remote.`;
  }
  return bridge.connect_on_demand ? 'They share one connection. Each opens another only while it has a backlog.' : null;
}

function Connectors({bridge, settings}) {
  const sharing = settings && sharingOf(bridge, settings);
  const connected = bridge.connectors.filter(connector => connector.status === 'connected').length;
  return html`
    <section>
      <h2>Connectors <span class="muted">${connected} of ${bridge.connectors.length} ready</span></h2>
      ${sharing && html`<p class="muted sharing">${sharing}</p>`}
      ${bridge.rtt_ms > 0 && html`
        <p class="muted">Round trip ${count(bridge.rtt_ms)} ms, window ${count(bridge.window)}, ${bytes(bridge.bytes_sent)} sent, bottleneck: ${words(bridge.bottleneck)}</p>`}
      ${bridge.batches && html`
        <p class="muted">Batches: ${count(bridge.batches.sent)} sent, ${count(bridge.batches.received)} received, ${bytes(bridge.batches.bytes_before)} before and ${bytes(bridge.batches.bytes_after)} after compression</p>`}
      <ul class="grid">
        ${bridge.connectors.map(connector => html`
          <li key=${connector.index} class=${`cell ${connector.status}`}>
            <header><b>${connector.index}</b><span class="state">${connector.status === 'connected' ? 'ready' : connector.status}</span></header>
            <p><strong>${count(connector.inflight)}</strong> in flight</p>
            ${connector.server && html`<p class="muted server">${connector.server}</p>`}
            <p class="muted">${connector.reconnects > 0 && some(connector.reconnects, 'reconnect')}</p>
            <${Problem} text=${connector.problem} bridge=${bridge} />
          </li>`)}
      </ul>
    </section>`;
}

function Problem({text, bridge}) {
  return text && !bridge?.findings.some(({detail}) => detail?.includes(text)) && html`<p class="problem">${text}</p>`;
}

function Reasons({title, reasons, none}) {
  const entries = Object.entries(reasons).sort((one, other) => other[1] - one[1]);
  const most = Math.max(1, ...entries.map(([, times]) => times));
  return html`
    <section class="card reasons">
      <h2>${title}</h2>
      ${entries.length === 0 ? html`<p class="muted">${none}</p>` : html`
        <ul>
          ${entries.map(([reason, times]) => html`
            <li key=${reason}>
              <span>${words(reason)}</span>
              <span class="bar" aria-hidden="true"><span style=${{width: `${times * 100 / most}%`}}></span></span>
              <b>${count(times)}</b>
            </li>`)}
        </ul>`}
    </section>`;
}

function Settings({settings}) {
  return html`
    <details class="card settings">
      <summary><h2>Active settings</h2> <span class="muted">defaults filled in, secrets masked</span></summary>
      <div class="pair">
        <${Fields} title="Bridge" fields=${settings.bridge} />
        ${settings.source.server !== 'listener' && html`<${Fields} title=${`From ${settings.bridge.source ?? LOCAL}`} fields=${settings.source} />`}
        <${Fields} title=${`To ${settings.bridge.remote}`} fields=${settings.remote} />
      </div>
    </details>`;
}

function Fields({title, fields}) {
  return html`
    <div>
      <h3>${title}</h3>
      <dl class="fields">
        ${flatten(fields).map(([key, value]) => html`<div key=${key}><dt>${key}</dt><dd>${String(value)}</dd></div>`)}
      </dl>
    </div>`;
}

/** {queue: {sync: 'os'}} → [['queue.sync', 'os']] */
function flatten(fields, prefix = '') {
  return Object.entries(fields).flatMap(([key, value]) => value !== null && typeof value === 'object' && !Array.isArray(value)
    ? flatten(value, `${prefix}${key}.`)
    : [[prefix + key, value]]);
}
