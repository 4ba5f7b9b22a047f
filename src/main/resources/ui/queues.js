import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {isReadWhole} from './access.js';
import {SendButton} from './actions.js';
import {Boundary} from './boundary.js';
import {STATES, addressOf, hasDeadLetters, ofQueue, usedOf} from './concerns.js';
import {ConsumerGuide, DeviceGuide} from './consume.js';
import {bytes, count, duration, some} from './format.js';
import {GroupPage} from './grouppage.js';
import {flow, List, SortBy} from './list.js';
import {MessageGroups} from './messagegroups.js';
import {Messages} from './messages.js';
import {Alert, Confirm, Fill, NameDialog, StatusGlyph} from './parts.js';
import {Plots} from './plot.js';
import {QueueForm, TakeOver} from './queueform.js';
import {Trouble} from './troubles.js';
import {withUnit} from './units.js';
import {useWay, Way} from './way.js';
import {withLocalTimes} from './wording.js';

const NOBODY = [];
const toneOf = queue => ofQueue(queue)?.tone ?? (queue.paused ? 'paused' : 'ok');
const byUrgency = (one, other) =>
  STATES.indexOf(toneOf(one)) - STATES.indexOf(toneOf(other)) || one.name.localeCompare(other.name, 'en', {numeric: true});

/** The list of message queues, or one of them. */
export function QueuePages({visit, name, group, active, live: {data: queues, error, refresh}, history, view, setView, act}) {
  const [form, setForm] = useState(null);
  const [asked, setAsked] = useState(null);
  const [renaming, setRenaming] = useState(false);
  const [contested, setContested] = useState(null);
  const [noted, setNoted] = useState({warnings: []});
  const change = async (operation, done) => {
    await act(operation, done);
    await refresh();
  };
  if (queues === null) {
    return error ? html`<${Alert}>${error.message}<//>` : html`<p class="nothing card">Loading …</p>`;
  }
  const queue = queues.find(one => one.name === name);
  // The dialog follows the counts while it is open.
  const doomed = asked && (queue ?? asked);
  const rename = (to, takeOver) => change(() => api.renameQueue(name, to, takeOver), `${name} renamed to ${to}.`);
  if (queue && group !== undefined) {
    return html`<${GroupPage} key=${visit} queue=${queue} group=${group} act=${change} />`;
  }
  return html`
    ${noted.name === name && noted.warnings.filter(warning => !queue?.warnings?.includes(warning)).map(warning => html`
      <div key=${warning} class="banner warn" role="status">${warning}</div>`)}
    ${name === undefined
      ? html`<${QueueList} queues=${queues} history=${history} view=${view} setView=${setView} add=${() => setForm({})} />`
      : html`<${QueuePage} key=${visit} name=${name} queue=${queue} active=${active} track=${history.of(name)} act=${change} edit=${() => setForm(queue)}
                           rename=${() => setRenaming(true)} remove=${() => setAsked(queue)} />`}
    ${form && html`<${QueueForm} key=${form.name ?? ''} queue=${form} name=${name} queues=${queues} onClose=${() => setForm(null)} onSaved=${(saved, warnings) => {
      // The page shows the source's current state, which this warning would outlast.
      setNoted({name: saved, warnings: warnings.filter(warning => !warning.startsWith('nothing is stored yet'))});
      setForm(null);
      change(async () => {}, `${saved} saved.`).then(() => location.hash = addressOf.queue(saved));
    }} />`}
    <${NameDialog} open=${renaming} title=${`Rename ${name}`} action="Rename" start=${name} signs="." taken=${Object.fromEntries(queues.map(one => [one.name, one]))}
                   onClose=${() => setRenaming(false)}
                   onName=${to => {
                     const holder = queues.find(one => one !== queue && one.former_names?.includes(to))?.name;
                     return holder ? setContested({name: to, holder}) : rename(to, false);
                   }}>
      Messages are kept. Subscriptions and ACL rules with $queue/${name} keep working until another queue uses that name.
      <${Dependents} name=${name} queues=${queues} />
    <//>
    ${contested && html`
      <${Confirm} open danger title=${`Take over the subscribers of ${contested.holder}?`} action="Rename"
                  onClose=${() => setContested(null)} onConfirm=${() => rename(contested.name, true)}><${TakeOver} ...${contested} /><//>`}
    <${Confirm} open=${asked !== null} title=${`Delete ${doomed?.name}?`} action="Delete permanently" danger
                onClose=${() => setAsked(null)}
                onConfirm=${() => {
                  change(() => api.deleteQueue(doomed.name), `${doomed.name} was deleted.`);
                  location.hash = '#/queues';
                }}>
      <p>This deletes <b>${some(doomed?.stats.messages ?? 0, 'message')}</b>${doomed?.stats.dead_letters > 0 && html`${' and '}
        <b>${some(doomed.stats.dead_letters, 'dead letter')}</b>`}. Subscriptions stay pending until a queue of this name exists again.</p>
      ${doomed?.deadLetterQueue?.stats.messages > 0 && html`
        <p class="problem">Its dead letters in ${doomed.deadLetterQueue.name} stay there, but can no longer be resent, even to a new queue of this name.</p>`}
      <${Dependents} name=${doomed?.name} queues=${queues} />
    <//>`;
}

/** The queues whose settings name this one. */
function Dependents({name, queues}) {
  const known = [name, ...queues.find(queue => queue.name === name)?.former_names ?? []];
  return ['outcome_queue', 'dead_letter_queue'].map(key => {
    const names = queues.filter(queue => queue[key] && known.includes(queue[key])).map(queue => queue.name);
    return names.length > 0 && html`<p key=${key} class="problem">It is the ${key} of ${names.join(', ')}. Change that setting too.</p>`;
  });
}

function QueueList({queues, history, view, setView, add}) {
  const text = view.search.trim().toLowerCase();
  const named = queues.filter(queue => queue.name.toLowerCase().includes(text));
  const routes = useWay(view.search, named.length > 0, NOBODY);
  const found = queues.filter(queue => named.includes(queue) || routes?.some(route => route.queue === queue.name));
  const columns = columnsOf(found, history);
  return html`
    <h1 class="hidden" tabindex="-1">Message queues</h1>
    <div class="filters">
      <input type="search" placeholder="Search by name or topic  ( / )" aria-label="Find a queue by name or topic"
             value=${view.search} onInput=${event => setView({...view, search: event.target.value})} />
      <span class="spacer"></span>
      <${SortBy} columns=${columns} view=${view} setView=${setView} />
      <button class="primary change" onClick=${add}>New queue …</button>
    </div>
    <${Way} topic=${view.search.trim()} routes=${routes} />
    ${queues.length === 0 ? html`<${Empty} />` : found.length === 0 ? html`<p class="nothing card">No matching queues.</p>` : html`
      <${List} kind="queue" items=${found} columns=${columns} view=${view} setView=${setView} usual=${byUrgency} row=${row} />`}`;
}

function columnsOf(queues, history) {
  return [
    {key: 'name', label: 'Queue', of: queue => queue.name, text: true},
    ...flow(queues, history, ({stats}) => stats.messages, ({stats}) => stats.oldest_age_ms),
    {key: 'disk', label: 'Limit used', of: usedOf, cell: queue => usedOf(queue) > 0 && html`
      <${Fill} part=${usedOf(queue)} all=${100} label="Limit usage" />${Math.floor(usedOf(queue))} %`},
    {key: 'subscribers', label: 'Consumers', of: queue => queue.stats.subscribers, show: count},
  ];
}

function row(queue) {
  const concern = ofQueue(queue);
  return {
    href: addressOf.queue(queue.name),
    who: html`
      <${StatusGlyph} status=${toneOf(queue)} />
      <span><strong>${queue.name}</strong><small class=${concern?.tone}>${withLocalTimes(concern?.what) ?? (queue.paused ? 'Paused' : queue.topic_filter)}</small></span>`,
  };
}

function QueuePage({name, queue, active, track, act, edit, rename, remove}) {
  const concern = queue && ofQueue(queue);
  const holdsDeadLetters = queue?.deadLettersOf.length > 0;
  return html`
    <nav class="crumbs" aria-label="Breadcrumb">
      <a href="#/queues">Queues</a> <span aria-hidden="true">/</span> <span aria-current="page">${name}</span>
    </nav>
    ${!queue ? html`<p class="nothing card">Queue not found.</p>` : html`
      <section class=${`card head ${toneOf(queue)}`}>
        <div class="title">
          <${StatusGlyph} status=${toneOf(queue)} />
          <h1 tabindex="-1">${name}</h1>
          <span class="pill paused">${queue.is_lastvalue ? 'last value' : 'regular'}</span>
          ${queue.node && html`<span class="muted">owner: ${queue.node}</span>`}
          <span class="spacer"></span>
          ${queue.declared ? html`<span class="muted">declared in the configuration</span>` : html`
            <button class="change" onClick=${edit}>Edit …</button>
            <button class="change" onClick=${rename}>Rename …</button>
            <button class="change" onClick=${remove}>Delete …</button>`}
          <${SendButton} queue=${queue} act=${act} />
          <button class=${`change ${queue.paused ? 'primary' : ''}`}
                  onClick=${() => act(() => api.pauseQueue(name, !queue.paused), `${name} ${queue.paused ? 'resumed' : 'is paused'}.`)}>
            ${queue.paused ? 'Resume' : 'Pause'}</button>
        </div>
        <p class="route">
          ${queue.source === '(none)' ? 'no source' : html`<code>${queue.topic_filter}</code>`} <span class="arrow" aria-label="is consumed as">→</span>
          <code>$queue/${name}${queue.consumers === 'devices' && `/${queue.topic_filter.replace('+', '<device>')}`}</code>
        </p>
        ${concern && html`<div class="reason"><${Trouble} concern=${concern} /></div>`}
        ${queue.stats.findings?.filter(({kind, severity}) => kind !== 'no_consumers' && (!queue.stats.problem || severity === 'notice'))
          .map(({message}) => html`<p key=${message} class="muted">${withLocalTimes(message)}</p>`)}
        ${(queue.warnings ?? []).map(warning => html`<p key=${warning} class="reason partial">${warning}</p>`)}
      </section>
      ${active && queue.stats.subscribers === 0 && isReadWhole(queue) && !holdsDeadLetters && html`
        <${ConsumerGuide} queue=${queue} settings=${active.queues?.listener ?? {}} source=${active.source} />`}
      ${active && queue.consumers === 'devices' && html`
        <${DeviceGuide} queue=${queue} settings=${active.queues?.listener ?? {}} source=${active.source} readOnly=${Boolean(active.read_only)} />`}
      <${Boundary} key=${`${name}-plots`}><${Plots} name=${name} track=${track} load=${api.history.queue} /><//>
      <${Figures} queue=${queue} />
      ${queue.group_levels > 0 && html`<${Boundary} key="groups"><${MessageGroups} queue=${name} /><//>`}
      <${Boundary} key="messages">
        <${Messages} place=${api.messagesOf.queue(name)} queued=${queue.stats.messages} dead=${queue.stats.dead_letters ?? null}
                     deadLetterQueue=${queue.deadLetterQueue} holdsDeadLetters=${holdsDeadLetters} expanded=${hasDeadLetters(queue)}
                     cancellable act=${act} />
      <//>
      <${Consumers} key=${`${name}-consumers`} queue=${queue} />
      <${Settings} queue=${queue} />`}`;
}

function Figures({queue: {stats, free_bytes: free, deadLetterQueue: target, deadLettersOf: origins}}) {
  const figures = [
    origins.length > 0 ? ['Dead letters', count(stats.messages), false, `of ${origins.join(', ')}`] : ['Backlog', count(stats.messages)],
    ['Size', bytes(stats.bytes), false, free > 0 && `${bytes(free)} free on the volume`],
    ['Oldest message', stats.oldest_age_ms > 0 ? duration(stats.oldest_age_ms) : 'none'],
    ['Consumers', count(stats.subscribers)],
    ['In flight', count(stats.inflight)],
    ['Stored', count(stats.enqueued), false, Object.entries({resent: stats.resent, deleted: stats.deleted, exported: stats.exported})
      .filter(([, number]) => number > 0).map(([reason, number]) => `${count(number)} ${reason} since`).join(', ')],
    ['Delivered', count(stats.delivered)],
    ['Acknowledged', count(stats.acked)],
    ['Rejected', count(stats.rejected)],
    ['Replaced', count(stats.replaced)],
    ['Expired', count(stats.expired)],
    ['Dropped', count(stats.dropped), stats.findings?.some(({kind}) => kind.startsWith('dropping')), stats.dropped > 0 && 'or dead-lettered'],
    (!target && origins.length === 0 || stats.dead_letters > 0) && [origins.length > 0 ? 'Its own dead letters' : 'Dead letters', count(stats.dead_letters ?? 0)],
    target && ['Dead-letter queue', count(target.stats.messages), false, html`in <a href=${addressOf.queue(target.name)}>${target.name}</a>`],
  ].filter(Boolean);
  return html`
    <dl class="card figures">
      ${figures.map(([label, value, bad, more]) => html`
        <div key=${label} class=${bad ? 'bad' : ''}><dt>${label}</dt><dd>${value}${more && html`<small>${more}</small>`}</dd></div>`)}
    </dl>`;
}

/** Who has which messages; asked for again with each answer of the service, as long as it is open. */
function Consumers({queue}) {
  const [open, setOpen] = useState(false);
  const [found, setFound] = useState(null);
  useEffect(() => {
    if (open) {
      api.consumers(queue.name).then(({data}) => setFound(data), () => setFound(null));
    }
  }, [open, queue]);
  return html`
    <details class="card settings consumers" open=${open} onToggle=${event => setOpen(event.target.open)}>
      <summary><h2>Consumers</h2> <span class="muted">${count(queue.stats.subscribers)}</span></summary>
      ${found?.length === 0 && html`<p class="muted">No consumers.</p>`}
      ${found?.length > 0 && html`
        <dl class="fields">
          ${found.map(({clientid, inflight, oldest_ms: oldest}, place) => html`
            <div key=${`${clientid} ${place}`}><dt>${clientid}</dt>
              <dd>${count(inflight)} in flight${oldest > 0 && `, oldest ${duration(oldest)}`}</dd></div>`)}
        </dl>`}
    </details>`;
}

function Settings({queue}) {
  const rows = [
    ['topic_filter', queue.topic_filter],
    ['source', queue.source ?? 'local'],
    ['is_lastvalue', queue.is_lastvalue],
    ...(queue.is_lastvalue ? [['key_expression', queue.key_expression]] : []),
    ['priority_expression', queue.priority_expression ?? 'none'],
    ['consumers', queue.consumers ?? 'unset'],
    ['group_levels', queue.group_levels ?? 0],
    ['data_retention_period', duration(queue.data_retention_period)],
    ['dispatch_strategy', queue.dispatch_strategy],
    ['topic_form', queue.topic_form],
    ['limits.max_message_count', queue.limits.max_message_count],
    ['limits.max_message_bytes', queue.limits.max_message_bytes],
    ['limits.max_group_message_count', queue.limits.max_group_message_count ?? 'infinity'],
    ['when_full', queue.when_full ?? 'drop_oldest'],
    ['consumer_max_inflight', queue.consumer_max_inflight],
    ['redispatch_interval', duration(queue.redispatch_interval)],
    ['ack_timeout', queue.ack_timeout ? duration(queue.ack_timeout) : 'none'],
    ['unsubscribe_grace', queue.unsubscribe_grace ? duration(queue.unsubscribe_grace) : 'none'],
    ['max_deliveries', queue.max_deliveries],
    ['outcome_queue', queue.outcome_queue ?? 'none'],
    ['dead_letter_queue', queue.dead_letter_queue ?? 'none'],
    ['dead_letter_limits', queue.dead_letter_limits],
    ['dead_letter_bytes', queue.dead_letter_bytes],
  ];
  return html`
    <section class="card settings">
      <h2>Settings</h2>
      <dl class="fields">
        ${rows.map(([key, value]) => html`<div key=${key}><dt>${key}</dt><dd>${key.endsWith('_queue') && queue[key]
          ? html`<a href=${addressOf.queue(value)}>${value}</a>` : String(withUnit(key, value))}</dd></div>`)}
      </dl>
    </section>`;
}

function Empty() {
  return html`
    <section class="card empty">
      <h2>No message queues yet</h2>
      <p>A queue stores each message that matches its topic filter until a consumer has
         acknowledged it. Create one, and its page shows how to connect a consumer or a device.</p>
    </section>`;
}
