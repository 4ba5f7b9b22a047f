// The clients of this instance's listener.
import {html, useRef, useState} from './vendor/preact-htm.js';
import {DisconnectButton} from './actions.js';
import * as api from './api.js';
import {Stale} from './boundary.js';
import {portsOf} from './devices.js';
import {count, moment, rate, some} from './format.js';
import {useLive} from './live.js';
import {Alert} from './parts.js';

/** @typedef {{at: string, clientid: string, username?: string, topic?: string, reason: string, action?: string, rule?: number}} Refusal */
/**
 * @typedef {{clientid: string, username?: string, address: string, since: string, published: number, publish_rate: number,
 *     consumed: number, consume_rate: number, unstored: number, throttled: boolean, subscriptions: string[],
 *     last_refusal?: Refusal, refused: number}} Connection
 */
/**
 * @typedef {{port?: number, problem?: string, connection_count: number, refused_publishes: number, last_refusal?: Refusal,
 *     connections: Connection[], tls_port?: number, refused_logins: RefusedLogin[], recent_refusals: Refusal[]}} Listener
 */
/** @typedef {{at: string, username?: string, address: string, reason: string, count: number}} RefusedLogin */

const PAGE = 100;
const MAX_ROWS = 1_000;

/** @type {Record<string, string>} */
const ACTIONS = {publish: 'publish to', subscribe: 'subscription to'};

/**
 * The reason of a refusal with the ACL rule that has decided, numbered as in the listener's form.
 *
 * @param {{reason: string, rule?: number}} refusal
 */
export function reasonWithRule({reason, rule}) {
  if (rule !== undefined) {
    return `${reason} (rule ${rule + 1})`;
  }
  return reason.endsWith('ACL rules') ? `${reason} (no rule allows it)` : reason;
}

/** @param {Refusal} refusal */
function describe(refusal) {
  const {action, topic} = refusal;
  return html`${action && `${ACTIONS[action]} `}${topic && html`<code>${topic}</code>: `}${reasonWithRule(refusal)}`;
}

/** @param {{act: import('./actions.js').Act}} props */
export function Connections({act}) {
  const search = useRef('');
  const limit = useRef(PAGE);
  /** @type {{data: ?Listener, error: ?Error, answered: ?Date, refresh: () => void}} */
  const {data: listener, error, answered, refresh} = useLive(() => api.listener(search.current, limit.current), () => {}, 2_000);
  const find = (/** @type {{target: HTMLInputElement}} */ event) => {
    search.current = event.target.value.trim();
    refresh();
  };
  const showMore = () => {
    limit.current += PAGE;
    refresh();
  };
  if (!listener) {
    return error ? html`<${Alert}>${error.message}<//>` : html`<p class="nothing card">Loading …</p>`;
  }
  const {port, problem, connections, connection_count: all, last_refusal: refusal} = listener;
  return html`
    <${Stale} subject="The figures of the clients" live=${{error, answered}} />
    <section class="card head">
      <div class="title"><h1 tabindex="-1">Clients</h1><span class="spacer"></span>
        <a class="button change" href="#/config/listener">Users and rules</a></div>
      ${problem && html`<${Alert}>${port ? 'A port' : 'The listener'} is closed: ${problem}<//>`}
      ${!port && !problem && html`
        <p class="muted">The listener is closed. Unless it is disabled, it opens with the first message queue, or the first bridge
          with <code>source = listener</code>.</p>`}
      ${port && html`<p class="muted">Port ${portsOf(listener)}: ${some(all, 'connection')}, ${some(listener.refused_publishes, 'refused message')}</p>`}
      ${refusal && html`<${LastRefusal} refusal=${refusal} />`}
    </section>
    ${listener.recent_refusals.length > 1 && html`<${RecentRefusals} refusals=${listener.recent_refusals} />`}
    ${listener.refused_logins.length > 0 && html`<${RefusedLogins} logins=${listener.refused_logins} />`}
    ${port && html`
      <div class="filters">
        <input type="search" placeholder="Search by client ID or user  ( / )" aria-label="Find a client" onInput=${find} />
        ${connections.length < all && html`<span class="muted">Showing ${count(connections.length)} of ${count(all)}</span>`}
      </div>`}
    ${connections.length > 0 && html`
      <div class="card">
        <table class="compact clients" aria-label="Connected clients">
          <thead><tr>
            <th>Client ID</th><th>User</th><th class="optional">Address</th><th class="amount">Published</th>
            <th class="amount optional">Unstored</th><th class="amount optional">Consumed</th><th class="optional">Subscriptions</th>
            <th class="optional change"><span class="hidden">Action</span></th>
          </tr></thead>
          ${connections.map(connection => html`<${Client} key=${connection.address} connection=${connection} act=${act} />`)}
        </table>
      </div>`}
    ${connections.length === limit.current && limit.current < Math.min(all, MAX_ROWS) && html`
      <p class="filters more"><button onClick=${showMore}>Show more</button></p>`}`;
}

/** @param {{connection: Connection, act: import('./actions.js').Act}} props */
function Client({connection, act}) {
  const refusal = connection.last_refusal;
  return html`
    <tbody class="client">
      <tr>
        <th scope="row">${connection.clientid} ${connection.throttled && html`<span class="pill partial">throttled</span>`}</th>
        <td>${connection.username ?? 'anonymous'}</td>
        <td class="optional">${connection.address}</td>
        <td class="amount">${count(connection.published)} <span class="muted">(${rate(connection.publish_rate)}/s)</span></td>
        <td class="amount optional">${count(connection.unstored)}</td>
        <td class="amount optional">${count(connection.consumed)} <span class="muted">(${rate(connection.consume_rate)}/s)</span></td>
        <td class="optional">${connection.subscriptions.join(', ')}</td>
        <td class="optional change amount"><${DisconnectButton} client=${connection} act=${act} /></td>
      </tr>
      ${refusal && html`<tr><td colspan="3" class="refusal">${moment(refusal.at)}, ${describe(refusal)}${
        connection.refused > 0 && ` (${some(connection.refused, 'refused message')})`}</td></tr>`}
    </tbody>`;
}

/** @param {{refusals: Refusal[]}} props */
function RecentRefusals({refusals}) {
  const [initiallyOpen] = useState(refusals.length <= 5);
  return html`
    <details class="card settings logins" open=${initiallyOpen}>
      <summary><h2>Recent refusals</h2> <span class="muted">up to three of each client</span></summary>
      <table class="compact" aria-label="Recent refusals">
        <thead><tr><th>Client ID</th><th>User</th><th>Refusal</th><th class="optional">Latest</th></tr></thead>
        ${refusals.map(refusal => html`
          <tbody><tr>
            <td>${refusal.clientid}</td><td>${refusal.username ?? 'anonymous'}</td><td>${describe(refusal)}</td>
            <td class="optional">${moment(refusal.at)}</td>
          </tr></tbody>`)}
      </table>
    </details>`;
}

/** @param {{logins: RefusedLogin[]}} props */
function RefusedLogins({logins}) {
  const [initiallyOpen] = useState(logins.length <= 5);
  return html`
    <details class="card settings logins" open=${initiallyOpen}>
      <summary><h2>Refused logins</h2> <span class="muted">the latest at ${moment(logins[0].at)}</span></summary>
      <table class="compact" aria-label="Refused logins">
        <thead><tr><th>User</th><th>Address</th><th>Reason</th><th class="amount optional">Attempts</th><th class="optional">Latest</th></tr></thead>
        ${logins.map(login => html`
          <tbody><tr>
            <td>${login.username}</td><td>${login.address}</td><td>${login.reason}</td>
            <td class="amount optional">${count(login.count)}</td><td class="optional">${moment(login.at)}</td>
          </tr></tbody>`)}
      </table>
    </details>`;
}

/** @param {{refusal: Refusal}} props */
function LastRefusal({refusal}) {
  const {at, clientid, username} = refusal;
  const client = username ? `user ${username}, client ${clientid}` : clientid;
  return html`<p class="reason partial">Last refusal (${moment(at)}, ${client}): ${describe(refusal)}</p>`;
}
