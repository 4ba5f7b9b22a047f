// A bridge's traffic: its heaviest topics and its live messages. The service observes a bridge only while this is open.
import {html, useRef, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {bytes, count, duration, percent, some} from './format.js';
import {useLive} from './live.js';
import {Alert} from './parts.js';

/** @typedef {{node: string, reason: string}} FailedNode */
/** @typedef {{topic: string, messages: number, bytes: number}} Topic */
/**
 * @typedef {{topics: Topic[], messages: number, bytes: number, seconds: number, continuous: boolean, error_messages: number,
 *     error_bytes: number, failed_nodes: FailedNode[]}} Top
 */
/** @typedef {{topic: string, time: string, size: number, payload: string, encoding: string, truncated: boolean, redacted?: boolean}} Message */
/** @typedef {{messages: Message[], missed: number, gap: boolean, cursor: string, failed_nodes: FailedNode[]}} TailPage */

const VIEWS = {bytes: 'Top by bytes', messages: 'Top by messages', tail: 'Live messages'};
const SHOWN_MESSAGES = 50;
const SECONDS_PER_DAY = 86_400;

/** @param {{name: string}} props */
export function Traffic({name}) {
  const [open, setOpen] = useState(false);
  const [view, setView] = useState('bytes');
  const toggle = (/** @type {{target: HTMLDetailsElement}} */ event) => setOpen(event.target.open);
  return html`
    <details class="card settings traffic" onToggle=${toggle}>
      <summary><h2>Traffic</h2> <span class="muted">heaviest topics and live messages</span></summary>
      ${open && html`
        <div class="filters chips" role="group" aria-label="View">
          ${Object.entries(VIEWS).map(([key, label]) => html`
            <button key=${key} class="chip running" aria-pressed=${view === key} onClick=${() => setView(key)}>${label}</button>`)}
        </div>
        ${view === 'tail' ? html`<${LiveMessages} name=${name} />` : html`<${TopTopics} key=${view} name=${name} by=${view} />`}`}
    </details>`;
}

/** @param {{error: ?Error, failed?: FailedNode[]}} props */
function Problems({error, failed = []}) {
  return html`
    ${error && html`<${Alert}>${error.message}<//>`}
    ${failed.map(({node, reason}) => html`<p key=${node} class="reason partial">The traffic of ${node} is missing: ${reason}.</p>`)}`;
}

/** @param {{name: string, by: 'bytes' | 'messages'}} props */
function TopTopics({name, by}) {
  /** @type {{data: ?Top, error: ?Error}} */
  const {data: top, error} = useLive(() => api.top(name, by), () => {}, 2_000);
  const seconds = Math.max(1, top?.seconds ?? 0);
  return html`
    <${Problems} error=${error} failed=${top?.failed_nodes} />
    ${top && html`
      <p class="muted">${some(top.messages, 'message')} (${bytes(top.bytes)}) delivered in ${duration(seconds * 1000)}.
        ${!top.continuous && html`${' '}Counting ends a minute after you close this, unless <code>traffic.count_topics</code> is set.`}
        ${top.error_messages > 0 && ` Each topic may have up to ${bytes(top.error_bytes)} and ${some(top.error_messages, 'message')} more.`}</p>
      <ul class="topics">
        ${top.topics.map(topic => html`
          <li key=${topic.topic}>
            <code>${topic.topic}</code>
            <span class="bar" aria-hidden="true"><span style=${{width: `${percent(topic[by], top[by])}%`}}></span></span>
            <b>${bytes(topic.bytes)}</b>
            <span>${count(topic.messages)} msg</span>
            <span class="muted">${bytes(topic.bytes * SECONDS_PER_DAY / seconds)}/day</span>
          </li>`)}
      </ul>`}`;
}

/** @param {{name: string}} props */
function LiveMessages({name}) {
  const [topic, setTopic] = useState('#');
  const [frozen, setFrozen] = useState(false);
  const apply = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    setTopic(new FormData(/** @type {HTMLFormElement} */ (event.target)).get('topic') || '#');
    setFrozen(false);
  };
  return html`
    <form class="filters" onSubmit=${apply}>
      <input type="search" name="topic" aria-label="Topic filter of live messages" placeholder="Topic filter, such as devices/+/temp" />
      <button>Apply</button>
      <button type="button" aria-pressed=${frozen} onClick=${() => setFrozen(!frozen)}>${frozen ? 'Unfreeze' : 'Freeze'}</button>
    </form>
    <${Tail} key=${topic} name=${name} topic=${topic} frozen=${frozen} />`;
}

/** @param {{name: string, topic: string, frozen: boolean}} props */
function Tail({name, topic, frozen}) {
  /** @type {{cursor: string, messages: (Message & {key: number})[], total: number, gap: boolean}} */
  const received = useRef({cursor: '', messages: [], total: 0, gap: false}).current;
  const append = (/** @type {TailPage} */ page) => {
    received.cursor = page.cursor;
    received.total += page.missed + page.messages.length;
    received.gap ||= page.gap;
    const newest = page.messages.slice(-SHOWN_MESSAGES).reverse().map((message, age) => ({...message, key: received.total - age}));
    received.messages = [...newest, ...received.messages].slice(0, SHOWN_MESSAGES);
  };
  /** @type {{data: ?TailPage, error: ?Error}} */
  const {data: page, error} = useLive(() => api.tail(name, {topic, cursor: received.cursor}), append, 1_000);
  const shown = useRef(received);
  if (!frozen) {
    shown.current = {...received};
  }
  /** @type {typeof received} */
  const {messages, total, gap} = shown.current;
  return html`
    <${Problems} error=${error} failed=${page?.failed_nodes} />
    ${page && html`
      <p class="muted">${total === 0 ? 'Waiting for deliveries.' : `${some(total, 'message')} delivered, newest first.`}
        ${total > messages.length && ` ${count(total - messages.length)} not shown.`}
        ${gap && ' The view was interrupted, so an unknown number is missing.'}
        ${messages[0]?.redacted && ' This account may not read payloads.'}</p>`}
    <ul class="tail" tabindex="0" aria-label="Live messages">
      ${messages.map(message => html`
        <li key=${message.key}>
          <code>${message.topic}</code>${' '}
          <span class="muted">${new Date(message.time).toLocaleTimeString('en-GB')}, ${bytes(message.size)}${message.encoding === 'base64' && ', Base64'}</span>
          ${!message.redacted && html`<samp>${message.payload}${message.truncated && ' …'}</samp>`}
        </li>`)}
    </ul>`;
}
