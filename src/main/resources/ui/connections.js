// The clients of this instance's listener.
import {html, useRef} from './vendor/preact-htm.js';
import * as api from './api.js';
import {count, moment, rate, some} from './format.js';
import {useLive} from './live.js';

/** @typedef {{at: string, clientid: string, topic?: string, reason: string}} Refusal */
/**
 * @typedef {{clientid: string, username?: string, address: string, since: string, published: number, publish_rate: number,
 *     consumed: number, consume_rate: number, unstored: number, throttled: boolean, subscriptions: string[],
 *     last_refusal?: Refusal}} Connection
 */
/**
 * @typedef {{port?: number, problem?: string, connection_count: number, refused_publishes: number, last_refusal?: Refusal,
 *     connections: Connection[]}} Listener
 */

export function Connections() {
  const search = useRef('');
  /** @type {{data: ?Listener, error: ?Error, refresh: () => void}} */
  const {data: listener, error, refresh} = useLive(() => api.listener(search.current), () => {}, 2_000);
  const find = (/** @type {{target: HTMLInputElement}} */ event) => {
    search.current = event.target.value.trim();
    refresh();
  };
  if (!listener) {
    return html`<p class="nothing card">${error?.message ?? 'Loading …'}</p>`;
  }
  const {port, problem, connections, connection_count: all, last_refusal: refusal} = listener;
  return html`
    <section class="card head">
      <div class="title"><h1 tabindex="-1">Clients</h1></div>
      ${problem && html`<p class="reason error" role="alert">The listener is closed: ${problem}</p>`}
      ${!port && !problem && html`
        <p class="muted">The listener is closed. Unless it is disabled, it opens with the first message queue, or the first bridge
          with <code>source = listener</code>.</p>`}
      ${port && html`<p class="muted">Port ${port}: ${some(all, 'connection')}, ${some(listener.refused_publishes, 'refused message')}</p>`}
      ${refusal && html`<${LastRefusal} refusal=${refusal} />`}
    </section>
    ${port && html`
      <div class="filters">
        <input type="search" placeholder="Search by client ID or user  ( / )" aria-label="Find a client" onInput=${find} />
        ${connections.length < all && html`<span class="muted">Showing ${count(connections.length)} of ${count(all)}</span>`}
      </div>`}
    ${connections.map(connection => html`<${Client} key=${connection.address} connection=${connection} />`)}`;
}

/** @param {{connection: Connection}} props */
function Client({connection}) {
  const fields = [
    ['User', connection.username ?? 'anonymous'],
    ['Address', connection.address],
    ['Published', `${count(connection.published)} (${rate(connection.publish_rate)}/s)`],
    ['Waiting for storage', `${count(connection.unstored)}${connection.throttled ? ', throttled' : ''}`],
    ['Consumed', `${count(connection.consumed)} (${rate(connection.consume_rate)}/s)`],
    ['Subscriptions', connection.subscriptions.join(', ') || 'none'],
  ];
  return html`
    <section class="card settings client">
      <h2>${connection.clientid}</h2>
      <dl class="fields">${fields.map(([label, value]) => html`<div key=${label}><dt>${label}</dt><dd>${value}</dd></div>`)}</dl>
      ${connection.last_refusal && html`<${LastRefusal} refusal=${connection.last_refusal} />`}
    </section>`;
}

/** @param {{refusal: Refusal}} props */
function LastRefusal({refusal: {at, clientid, topic, reason}}) {
  return html`<p class="reason partial">Last refusal (${moment(at)}, ${clientid}): ${topic && html`<code>${topic}</code>: `}${reason}</p>`;
}
