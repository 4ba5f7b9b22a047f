import {html, render, useCallback, useEffect, useLayoutEffect, useRef, useState} from './vendor/preact-htm.js';
import {isInaccessible} from './access.js';
import {useActiveConfiguration} from './active.js';
import * as api from './api.js';
import {Boundary, Stale} from './boundary.js';
import * as concerns from './concerns.js';
import {distance, duration, some} from './format.js';
import {History, ofBridge, ofQueue} from './history.js';
import {FirstMessage} from './first.js';
import {Fleet, useTroubledSites} from './fleet.js';
import {VIEW} from './list.js';
import {useLive} from './live.js';
import {Overview} from './overview.js';
import {BridgePage} from './bridge.js';
import {QueuePages} from './queues.js';
import {useConfiguration} from './configuration.js';
import {Connections} from './connections.js';
import {withDeviceAccess} from './devices.js';
import {inPlainTerms} from './wording.js';
import {Editor} from './editor.js';
import {Alert, Logo, Subject, ThemeButton} from './parts.js';

const PERIOD = 2_000;

/** Of queues, as long as somebody looks at something else. */
const SELDOM = 10_000;

const bridgeHistory = new History(ofBridge);
const queueHistory = new History(ofQueue);
const now = () => Date.now() / 1_000;

function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** "#/bridges/x" → ["bridges", "x"]; the overview: []. */
function useRoute() {
  const read = () => location.hash.slice(1).split('?')[0].split('/').filter(part => part).map(decoded);
  const [visit, setVisit] = useState(0);
  useEffect(() => {
    const change = () => {
      // The Back button works behind a modal dialog, which would then act on whatever the new address names.
      document.querySelectorAll('dialog[open]').forEach(dialog => dialog.close());
      setVisit(before => before + 1);
      scrollTo(0, 0);
    };
    addEventListener('hashchange', change);
    return () => removeEventListener('hashchange', change);
  }, []);
  // Not the state: history.replaceState changes the hash without an event.
  return {route: read(), visit};
}

/** Who opens something with the keyboard goes on there; who comes back, where it was opened. */
function useFocus(page, name) {
  const before = useRef(null);
  // Other effects run after the next paint, and would take the focus from where the user has moved it since.
  useLayoutEffect(() => {
    const opened = before.current;
    before.current = location.hash;
    if (opened === null || page === 'config') {
      return;
    }
    const row = name === undefined && [...document.querySelectorAll('a.row')].find(one => one.hash === opened);
    const place = row || document.querySelector('#main h1') || document.querySelector('#main');
    place.focus({preventScroll: !row});
  }, [page, name]);
}

async function overview() {
  const found = await api.overview();
  const bridges = found.bridges.map(bridge => {
    const reason = inPlainTerms(bridge.status_reason);
    return withDeviceAccess(reason === bridge.status_reason ? bridge : {...bridge, status_reason: reason}, found.config.warnings);
  });
  return bridges.every((bridge, index) => bridge === found.bridges[index]) ? found : {...found, bridges};
}

function successorOf(page, name, queues, active) {
  if (page === 'queues') {
    return queues?.find(queue => queue.former_names?.includes(name))?.name;
  }
  const bridges = page === 'bridges' && name ? Object.entries(active?.bridges ?? {}) : [];
  return bridges.find(([, bridge]) => bridge.renamed_from === name)?.[0];
}

function App() {
  const {route: [asked, ...addressed], visit} = useRoute();
  const {data, error, answered, refresh} = useLive(overview, found => bridgeHistory.add(now(), found.bridges), PERIOD);
  const headquarters = Boolean(data?.fleet) && data.bridges.length === 0;
  const landing = location.hash === '' && data?.bridges.length === 0;
  const troubledSites = useTroubledSites(Boolean(data?.fleet));
  const active = useActiveConfiguration(data?.config);
  const polledQueues = useLive(api.queues, found => queueHistory.add(now(), found), asked === 'queues' || landing ? PERIOD : SELDOM);
  const start = headquarters ? 'fleet' : data?.bridges.length === 0 && polledQueues.data?.length > 0 ? 'queues' : undefined;
  const page = landing ? start : asked;
  const ready = data && !(landing && !polledQueues.data && !polledQueues.error);
  const byName = new Map(polledQueues.data?.flatMap(queue => [queue.name, ...queue.former_names ?? []].map(name => [name, queue])));
  const targetOf = queue => byName.get(queue.dead_letter_queue) === queue ? undefined : byName.get(queue.dead_letter_queue);
  const forwarding = polledQueues.data?.filter(targetOf);
  const queues = {...polledQueues, data: polledQueues.data && polledQueues.data.map(queue => ({
    ...queue,
    deadLetterQueue: targetOf(queue),
    deadLettersOf: queue.source === '(none)' ? forwarding.filter(other => targetOf(other) === queue).map(other => other.name) : [],
    inaccessible: active && queue.stats.subscribers === 0 && isInaccessible(active.queues?.listener ?? {}, queue),
  }))};
  // A page follows a rename within its visit, so that its dialogs stay open and keep their values.
  const successor = ready && successorOf(page, addressed[0], queues.data, active);
  const place = successor ? [successor, ...addressed.slice(1)] : addressed;
  const [bridgeView, setBridgeView] = useState(VIEW);
  const [queueView, setQueueView] = useState(VIEW);
  const config = useConfiguration(page === 'config', data?.config);
  const [message, setMessage] = useState(null);

  const troubled = {
    bridges: (data?.bridges ?? []).map(concerns.ofBridge).filter(concern => concern),
    queues: (queues.data ?? []).map(concerns.ofQueue).filter(concern => concern && !concern.calm),
  };
  const number = troubled.bridges.length + troubled.queues.length + troubledSites + (data?.config.warnings?.length ?? 0);

  useEffect(() => {
    const where = page ? `${place.at(-1) ?? page} · mqtt-dq` : 'mqtt-dq';
    document.title = number > 0 ? `(${number}) ${where}` : where;
  }, [page, place.at(-1), number]);

  useFocus(page, place.at(-1));

  useEffect(() => {
    if (successor) {
      history.replaceState(null, '', `#/${[page, ...place].map(encodeURIComponent).join('/')}`);
    }
  }, [successor, visit]);

  useEffect(() => {
    document.body.classList.toggle('viewer', Boolean(data?.viewer));
  }, [data?.viewer]);

  useEffect(() => {
    if (message?.stays) {
      return undefined;
    }
    // Effects are cleaned up only after the next paint, so this can fire when a newer message is already set.
    const timer = setTimeout(() => setMessage(shown => shown === message ? null : shown), 5_000);
    return () => clearTimeout(timer);
  }, [message]);

  useEffect(() => addEventListener('notice', ({detail}) => setMessage({text: detail, stays: true})), []);

  const act = useCallback(async (operation, done) => {
    try {
      const result = await operation();
      const outcome = typeof done === 'function' ? done(result) : done;
      setMessage({text: outcome.warning ?? outcome, stays: Boolean(outcome.warning)});
    } catch (failure) {
      setMessage({text: failure.message, bad: true, stays: true});
    }
    await refresh();
  }, [refresh]);
  const dismiss = html`<button onClick=${() => setMessage(null)}>Dismiss</button>`;

  return html`
    <a class="skip" href="#main" onClick=${event => {
      // The hash is the route.
      event.preventDefault();
      document.querySelector('#main').focus();
    }}>Skip to content</a>
    <${Header} data=${data} page=${page} home=${`#/${start ?? ''}`} troubled=${troubled} sites=${troubledSites} unsaved=${config.changed || config.unfinished} />
    ${error && html`
      <${Alert}>
        <strong>${error.status === 401 ? 'You are logged out.' : 'The service is not responding.'}</strong>
        <span>${error.status && `${error.message} `}${answered && `Last response at ${answered.toLocaleTimeString('en-GB')}`}</span>
        ${error.status === 401 && html`<button onClick=${() => location.reload()}>Log in</button>`}
      <//>`}
    ${!error && html`<${Stale} subject="The figures of the queues" live=${queues} />`}
    ${message?.bad && html`<${Alert}><span>${message.text}</span> ${dismiss}<//>`}
    ${data && !data.cluster.complete && html`
      <div class="banner warn" role="status">
        <strong>Some nodes did not respond.</strong>
        <span>${data.cluster.failed_nodes.map(node => `${node.node}: ${node.reason}`).join(' · ')}</span>
      </div>`}
    ${data?.cluster.engine_problems && html`
      <${Alert}>
        <strong>The Kafka engine needs attention.</strong>
        <span>${data.cluster.engine_problems.join(' · ')}</span>
      <//>`}
    ${data?.config.last_reload.problems.length > 0 && html`<${ConfigBanner} config=${data.config} />`}
    ${page === 'config' && data?.config.warnings && html`
      <section aria-label="Configuration warnings">
        <details class="banner warn" open=${data.config.warnings.length <= 3}>
          <summary>Configuration warnings: ${data.config.warnings.length}</summary>
          <ul>${data.config.warnings.map(warning => html`<li key=${warning}>${warning}</li>`)}</ul>
        </details>
      </section>`}
    ${page === 'config' && data?.config.notes && html`
      <details class="banner">
        <summary>Notes: ${data.config.notes.length}</summary>
        <ul>${data.config.notes.map(note => html`<li key=${note}>${note}</li>`)}</ul>
      </details>`}
    <main id="main" tabindex="-1" class=${error && data || page === 'queues' && queues.error && queues.data ? 'stale' : ''}>
      ${!ready && !error && html`<p class="loading">Loading …</p>`}
      <${Boundary} visit=${visit}><${Subject.Provider} value=${page === 'queues' || page === 'bridges' ? place[0] : undefined}>
      ${ready && (page === 'config'
        ? html`<${Editor} place=${place} config=${config} bridges=${data.bridges} orphans=${data.orphans}
                          done=${text => setMessage({text, bad: false})} />`
        : page === 'queues'
          ? html`<${QueuePages} visit=${visit} name=${place[0]} group=${place[1]} active=${active} live=${queues} history=${queueHistory} view=${queueView} setView=${setQueueView} act=${act} />`
        : page === 'fleet'
          ? html`<${Fleet} act=${act} />`
        : page === 'clients'
          ? html`<${Connections} act=${act} />`
        : page === 'first'
          ? html`<${FirstMessage} name=${place[0]} bridge=${data.bridges.find(bridge => bridge.name === place[0])} />`
        : page === 'bridges'
          ? html`<${BridgePage} key=${visit} name=${place[0]} bridge=${data.bridges.find(bridge => bridge.name === place[0])}
                                active=${active} track=${bridgeHistory.of(place[0])} act=${act} />`
          : html`<${Overview} data=${data} active=${active} history=${bridgeHistory} concerns=${[...troubled.bridges, ...troubled.queues]}
                              view=${bridgeView} setView=${setBridgeView} act=${act} />`)}
      <//><//>
    </main>
    ${data?.build && html`<footer class="build">mqtt-dq ${data.build.version} (commit ${data.build.commit})
      <a class="change" href=${api.diagnosticsUrl} download>Download diagnostics</a></footer>`}
    <div class="toasts" role="status" aria-live="polite">
      ${message && !message.bad && html`<div class="toast">${message.text} ${message.stays && dismiss}</div>`}
    </div>`;
}

function ConfigBanner({config: {generation, since, last_reload: {outcome, problems, waiting_edits: edits, copy_saved_at: saved}}}) {
  return html`
    <div class="banner warn" role="status">
      <strong>${outcome === 'rejected'
        ? `The new configuration was rejected; generation ${generation} is still active.`
        : 'The new configuration is only partly applied.'}</strong>
      ${outcome === 'rejected' && html`
        <span aria-live="off">${saved ? `It is the last good copy, saved ${distance(saved)} ago.` : `It was loaded ${distance(since)} ago.`}</span>
        <span>No later edit is in effect, so removed users and former passwords still work.</span>`}
      ${edits && html`<span>Waiting edits: ${edits.join(', ')}</span>`}
      <ul>${problems.map(problem => html`<li key=${problem}><code>${problem}</code></li>`)}</ul>
    </div>`;
}

function Header({data, page, home, troubled, sites, unsaved}) {
  const place = (address, label, here, {length}) => html`
    <a href=${address} aria-current=${here ? 'page' : undefined}>${label}
      ${length > 0 && html`<b title=${`${length} need attention`}>${length}</b>`}</a>`;
  return html`
    <header class="top">
      <a class="brand" href=${home}><${Logo} /> <span>mqtt-dq</span></a>
      ${data && html`
        <nav class="places" aria-label="Pages">
          ${place('#/', 'Bridges', page === undefined || page === 'bridges' || page === 'first', troubled.bridges)}
          ${place('#/queues', 'Queues', page === 'queues', troubled.queues)}
          ${place('#/clients', 'Clients', page === 'clients', [])}
          ${data.fleet && place('#/fleet', 'Fleet', page === 'fleet', {length: sites})}
          <a href="api.html">API</a>
        </nav>
        <span class="spacer"></span>
        <span class="node" title="Responding nodes">${data.cluster.responded_nodes.join(', ')}</span>
        <span class="uptime">up ${duration(data.uptime_seconds * 1000)}</span>
        ${data.user && html`<span class="account" title=${`Logged in as ${data.user}`}>${data.viewer ? 'Viewer' : 'Operator'} <b>${data.user}</b></span>`}
        <a class="configlink" href="#/config" aria-current=${page === 'config' ? 'page' : undefined}
           title=${`Generation ${data.config.generation}: ${data.config.source}, since ${new Date(data.config.since).toLocaleString()}`}>
          Configuration ${unsaved && html`<b>unsaved</b>`}
          ${data.config.warnings && html`<b class="warned">${some(data.config.warnings.length, 'warning')}</b>`}
        </a>`}
      <${ThemeButton} />
    </header>`;
}

addEventListener('keydown', event => {
  const typing = /^(input|textarea|select)$/i.test(event.target.tagName);
  if (event.key === '/' && !typing) {
    const search = document.querySelector('input[type=search]');
    if (search) {
      event.preventDefault();
      search.focus();
    }
  } else if (event.key === 'Escape' && !document.querySelector('dialog[open]')) {
    if (typing) {
      event.target.blur();
    } else if (location.hash.startsWith('#/bridges/')) {
      location.hash = '#/';
    } else if (location.hash.startsWith('#/queues/')) {
      location.hash = location.hash.slice(0, location.hash.lastIndexOf('/'));
    }
  }
});

render(html`<${Boundary}><${App} /><//>`, document.getElementById('app'));
