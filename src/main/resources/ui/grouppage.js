// One message group, which is usually a device: its connection, backlog, dead letters and outcomes.
import {html} from './vendor/preact-htm.js';
import {ConfirmButton, DisconnectButton, SendButton, deletionResult, resendResult} from './actions.js';
import * as api from './api.js';
import {addressOf} from './concerns.js';
import {reasonWithRule} from './connections.js';
import {CountedButton} from './counted.js';
import {duration, moment, some, words} from './format.js';
import {useLive} from './live.js';
import {Alert} from './parts.js';
import {withLocalTimes} from './wording.js';

/** @typedef {import('./actions.js').Act} Act */
/**
 * @typedef {{id: string, topic: string, time: string, payload: string, encoding: string, redacted?: boolean, reason?: string,
 *     detail?: string}} Message
 * @typedef {{id: string, attempts: number, clientid?: string, inflight_ms: number}} Delivery
 * @typedef {{outcome: string, id: string, topic: string, stored_at: string, settled_at: string, deliveries: number, clientid?: string,
 *     payload?: string, username?: string, reason_code?: number, correlation_data?: string}} Outcome
 * @typedef {{at: string, action: string, username?: string, clientid?: string, topic?: string, reason: string, rule?: number}} Refusal
 * @typedef {{has_account: boolean, last_login?: string, last_disconnect?: string, refusals: Refusal[]}} Activity
 * @typedef {{clientid: string, username?: string, address: string, node: string, since: string, subscriptions: string[]}} Client
 * @typedef {{group: string, topic_filter: string, backlog: number, consumers: number, messages: Message[], deliveries: Delivery[],
 *     dead_letters: Message[], dead_letter_queue?: string, forwarded_dead_letters: Message[], outcome_queue?: string,
 *     outcomes: Outcome[], connections: Client[], warnings: string[], queue_problem?: string, device?: string,
 *     activity?: Activity}} View
 * @typedef {{view: View, place: string, act: Act}} PartProps
 */

const PREVIEW_LENGTH = 200;

/** @param {{queue: import('./actions.js').Queue, group: string, act: Act}} props */
export function GroupPage({queue, group, act}) {
  /** @type {{data: ?View, error: ?Error, refresh: () => Promise<void>}} */
  const {data: view, error, refresh} = useLive(() => api.messageGroup(queue.name, group), () => {}, 3_000);
  /** @type {Act} */
  const change = async (operation, done) => {
    await act(operation, done);
    await refresh();
  };
  const name = view?.group ?? group;
  const refusal = view?.activity?.refusals.find(one => isCurrent(one, view.activity));
  const tone = view?.consumers ? 'ok' : 'disabled';
  const parts = {view, place: api.messagesOf.queue(queue.name), act: change};
  return html`
    <nav class="crumbs" aria-label="Breadcrumb">
      <a href="#/queues">Queues</a> <span aria-hidden="true">/</span> <a href=${addressOf.queue(queue.name)}>${queue.name}</a>
      ${' '}<span aria-hidden="true">/</span> <span aria-current="page">${name}</span>
    </nav>
    <section class=${`card head ${refusal ? 'partial' : tone}`}>
      <div class="title">
        <h1 tabindex="-1">${name}</h1>
        ${view && html`
          <span class=${`pill ${tone}`}>${view.consumers > 0 ? some(view.consumers, 'consumer') : 'no consumer'}</span>
          <span class="spacer"></span>
          <${SendButton} queue=${queue} group=${name} act=${change} />`}
      </div>
      ${error && html`<${Alert}>${error.message}<//>`}
      ${refusal && html`<${RefusalAdvice} refusal=${refusal} view=${view} queue=${queue.name} />`}
      ${view?.queue_problem && html`<p class="reason partial">Problem of the queue: ${withLocalTimes(view.queue_problem)}</p>`}
      ${view?.warnings.map(warning => html`<p key=${warning} class="reason partial">${warning}</p>`)}
    </section>
    ${view && [Connection, Refusals, Backlog, DeadLetters, Outcomes].map(part => html`<${part} ...${parts} />`)}`;
}

/**
 * A later login may have come with a correction.
 *
 * @param {Refusal} refusal
 * @param {Activity} [activity]
 */
const isCurrent = ({at}, activity) => new Date(at) >= new Date(activity?.last_login ?? 0);

/** @param {{refusal: Refusal, view: View, queue: string}} props */
function RefusalAdvice({refusal, view, queue}) {
  const {action, username, topic} = refusal;
  const reason = reasonWithRule(refusal);
  const form = html`<a href="#/config/listener">users and rules</a>`;
  if (action === 'login') {
    const lacksAccount = username === view.device && !view.activity?.has_account;
    return html`<p class="reason partial">The last login was refused: ${reason}. ${lacksAccount && `No password is set for ${username}. `}
      Compare the device's credentials with the ${form}.</p>`;
  }
  return action === 'subscribe'
    ? html`<p class="reason partial">The subscription to <code>${topic}</code> was refused: ${reason}.${' '}
        The <a href=${addressOf.queue(queue)}>queue's page</a> shows the filter and any missing rule.</p>`
    : html`<p class="reason partial">A message for <code>${topic}</code> was refused: ${reason}. Check the topic, and the ${form}.</p>`;
}

/** @param {{title: string, note?: unknown, empty?: string, action?: unknown, rows: unknown[]}} props */
function Part({title, note, empty, action, rows}) {
  return html`
    <section class="card settings group-part" aria-label=${title}>
      <div class="title"><h2>${title}</h2> <span class="muted">${note}</span> <span class="spacer"></span> ${rows.length > 0 && action}</div>
      ${rows.length > 0 ? html`<ul>${rows}</ul>` : html`<p class="muted">${empty}</p>`}
    </section>`;
}

/** @param {{state: string, tone: string, subject: string, payload?: string, facts: unknown[], children?: unknown}} props */
function Row({state, tone, subject, payload, facts, children}) {
  return html`
    <li>
      <div>
        <span class=${`pill ${tone}`}>${state}</span> <code>${subject}</code> ${payload && html`<samp>${payload}</samp>`}
        <small>${facts.filter(Boolean).join(' · ')}</small>
      </div>
      ${children}
    </li>`;
}

/** @param {Message} message */
function preview({payload, encoding, redacted}) {
  if (redacted) {
    return '(hidden)';
  }
  if (encoding === 'base64') {
    return '(binary)';
  }
  return payload.length > PREVIEW_LENGTH ? `${payload.slice(0, PREVIEW_LENGTH)} …` : payload;
}

/** @param {PartProps} props */
function Connection({view, act}) {
  const rows = view.connections.map(client => html`
    <${Row} key=${client.address} state="connected" tone="ok" subject=${client.clientid}
            facts=${[`since ${moment(client.since, true)}`, client.username && `user ${client.username}`,
              `from ${client.address} to ${client.node}`, ...client.subscriptions, client.subscriptions.length === 0 && 'no subscription']}>
      <${DisconnectButton} client=${client} act=${act} />
    <//>`);
  const last = view.activity?.last_disconnect ?? view.activity?.last_login;
  const note = view.activity && rows.length === 0
    && (last ? `last connected ${moment(last, true)}` : `no login of ${view.device} is on record since the service started`);
  return html`<${Part} title="Connection" note=${note} rows=${rows} empty="No connected client has a subscription that names this group." />`;
}

/** @param {PartProps} props */
function Refusals({view: {activity}}) {
  const rows = (activity?.refusals ?? []).map(one => html`
    <${Row} key=${`${one.action} ${one.at}`} state=${one.action} tone=${isCurrent(one, activity) ? 'error' : 'disabled'}
            subject=${one.topic ?? one.username ?? one.clientid}
            facts=${[reasonWithRule(one), moment(one.at, true), !isCurrent(one, activity) && 'before the last login',
              one.username && `user ${one.username}`, one.clientid && `client ${one.clientid}`]} />`);
  return rows.length > 0 && html`<${Part} title="Refusals" note="the latest of each kind" rows=${rows} />`;
}

/** @param {PartProps} props */
function Backlog({view, place, act}) {
  const dialog = {action: 'Delete permanently', dismiss: 'Keep', danger: true};
  const cancel = (/** @type {object} */ selection) => act(() => api.deleteMessages(place, {...selection, inflight: true}), deletionResult);
  const warning = html`<p>This cannot be undone. If a message has been sent, the device may already have it, and still act on it.</p>`;
  const rows = view.messages.map(message => {
    const delivery = view.deliveries.find(one => one.id === message.id);
    const sent = delivery?.clientid && `sent to ${delivery.clientid} ${duration(delivery.inflight_ms)} ago`;
    return html`
      <${Row} key=${message.id} state=${sent ? 'in flight' : 'waiting'} tone=${sent ? 'partial' : 'disabled'}
              subject=${message.topic} payload=${preview(message)}
              facts=${[`stored ${moment(message.time, true)}`, sent, delivery && some(delivery.attempts, 'attempt'), `ID ${message.id}`]}>
        <${ConfirmButton} label="Cancel" title=${`Cancel ${message.topic}?`} ...${dialog} onConfirm=${() => cancel({id: message.id})}>${warning}<//>
      <//>`;
  });
  const all = some(view.backlog, 'message');
  const cancelAll = html`
    <${CountedButton} label="Cancel all" place=${place} selection=${{topic: view.topic_filter}} ...${dialog} onConfirm=${cancel}
                      title=${(/** @type {number} */ number) => `Cancel ${some(number, 'message')} of ${view.group}?`}>${warning}<//>`;
  return html`
    <${Part} title="Backlog" note=${rows.length < view.backlog ? `the first ${rows.length} of ${all}` : all} rows=${rows}
             empty="No messages are queued." action=${cancelAll} />`;
}

/** @param {PartProps} props */
function DeadLetters({view, place, act}) {
  /** @type {(letter: Message, holder: string, state: string, where: string) => unknown} */
  const row = (letter, holder, state, where) => html`
    <${Row} key=${`${state} ${letter.id}`} state=${words(letter.reason ?? 'forwarded')} tone="error" subject=${letter.topic} payload=${preview(letter)}
            facts=${[`${where} ${moment(letter.time, true)}`, letter.detail]}>
      ${letter.reason && html`
        <${ConfirmButton} label="Resend" title=${`Resend ${letter.topic}?`} action="Resend"
                          onConfirm=${() => act(() => api.resend(holder, {state, id: letter.id}), resendResult)}>
          <p>The message is added to the end of the backlog.</p>
        <//>`}
    <//>`;
  const own = view.dead_letters.map(letter => row(letter, place, 'dead', 'stored'));
  const forwarded = view.forwarded_dead_letters.map(letter =>
    row(letter, api.messagesOf.queue(view.dead_letter_queue), 'waiting', `in queue ${view.dead_letter_queue} since`));
  const clear = own.length > 0 && html`
    <${CountedButton} label="Delete all" place=${place} selection=${{state: 'dead', topic: view.topic_filter}} action="Delete permanently" danger
                      title=${(/** @type {number} */ number) => `Delete ${some(number, 'dead letter')} of ${view.group}?`}
                      onConfirm=${(/** @type {object} */ counted) => act(() => api.deleteMessages(place, counted), deletionResult)}>
      <p>This cannot be undone.</p>
    <//>`;
  return html`<${Part} title="Dead letters" rows=${[...own, ...forwarded]} action=${clear} empty="None found." />`;
}

/** @param {string} base64 */
const readable = base64 => /^[ -~]*$/.test(atob(base64)) ? atob(base64) : `base64:${base64}`;

/** @param {PartProps} props */
function Outcomes({view}) {
  if (!view.outcome_queue) {
    return html`<${Part} title="Outcomes" rows=${[]} empty="Outcomes are not recorded. Set the queue's outcome_queue to keep them." />`;
  }
  const rows = view.outcomes.map(one => html`
    <${Row} key=${`${one.id} ${one.stored_at}`} state=${words(one.outcome)} tone=${one.outcome === 'acknowledged' ? 'ok' : 'error'}
            subject=${one.topic} payload=${one.payload}
            facts=${[`stored ${moment(one.stored_at, true)}`, `settled ${moment(one.settled_at, true)}`,
              one.deliveries > 0 && some(one.deliveries, 'attempt'), one.clientid && `client ${one.clientid}`,
              one.username && `user ${one.username}`, one.reason_code && `reason code ${one.reason_code}`,
              one.correlation_data && `correlation data ${readable(one.correlation_data)}`]} />`);
  const source = html`newest first, from <a href=${addressOf.queue(view.outcome_queue)}>${view.outcome_queue}</a>`;
  return html`<${Part} title="Outcomes" note=${source} rows=${rows} empty="None found. A record is gone once it has been consumed." />`;
}
