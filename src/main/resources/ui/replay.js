// Sends a bridge's delivered messages again: choose a period, see its size, then follow or cancel the replay.
import {html, useRef, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {LATEST_TIME, bytes, count, some} from './format.js';
import {useLive} from './live.js';
import {Alert, Confirm, SelectionActions} from './parts.js';
import {withFieldNames} from './wording.js';

/** @typedef {{from: string, to: string, topic: string}} Range */
/** @typedef {{range: Range, messages: number, bytes: number, incomplete_before: ?string, cursor: string}} Preview */
/** @typedef {{state: string, messages: number, bytes: number, sent: number, delivered: number, reason: ?string}} Progress */
/** @typedef {{enabled: boolean, kept_messages: number, kept_bytes: number, kept_since: ?string, not_kept: number, problem: ?string, replay?: Progress}} Status */

const DEFAULT_PERIOD = 2 * 3_600_000;
const LABELS = {topic: 'Topic filter', from: 'From', to: 'To'};

/** The value of a datetime-local input. @param {number} millis */
const localTime = millis => new Date(millis - new Date(millis).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

const shownTime = (/** @type {string} */ time) => new Date(time).toLocaleString('en-GB');

/** @param {{name: string, hasDeadline: boolean}} props a bridge with a deadline refuses a replay */
export function Replay({name, hasDeadline}) {
  const [open, setOpen] = useState(false);
  const toggle = (/** @type {{target: HTMLDetailsElement}} */ event) => setOpen(event.target.open);
  return html`
    <details class="card settings replay" onToggle=${toggle}>
      <summary><h2>Replay</h2> <span class="muted">send delivered messages again</span></summary>
      ${open && html`<${Kept} name=${name} hasDeadline=${hasDeadline} />`}
    </details>`;
}

/** @param {{name: string, hasDeadline: boolean}} props */
function Kept({name, hasDeadline}) {
  /** @type {{data: ?Status, error: ?Error, refresh: () => Promise<void>}} */
  const {data: status, error, refresh} = useLive(() => api.replay.status(name), () => {}, 1_000);
  const [refusal, setRefusal] = useState(null);
  const attempt = async (/** @type {() => Promise<unknown>} */ request) => {
    try {
      await request();
      setRefusal(null);
    } catch (failure) {
      setRefusal(failure);
    }
    await refresh();
  };
  const problem = (refusal ?? error)?.message ?? status?.problem;
  const active = ['counting', 'sending'].includes(status?.replay?.state ?? '');
  return html`
    ${problem && html`<${Alert}>${withFieldNames(problem, LABELS)}<//>`}
    ${status?.enabled === false && html`<p class="muted">This bridge keeps no delivered messages. Set <code>queue.keep_delivered</code>, for example to <code>24h</code>.</p>`}
    ${status?.enabled && html`
      <p class="muted">${some(status.kept_messages, 'delivered message')} kept (${bytes(status.kept_bytes)})${status.kept_since && `, since ${shownTime(status.kept_since)}`}.</p>
      ${status.not_kept > 0 && html`<p class="scarce">${some(status.not_kept, 'delivered message')} could not be kept.</p>`}
      ${!active && html`<${Selection} name=${name} hasDeadline=${hasDeadline} attempt=${attempt} />`}
      ${status.replay && html`<${ReplayProgress} replay=${status.replay} cancel=${active && (() => attempt(() => api.replay.cancel(name)))} />`}`}`;
}

/** @param {{name: string, hasDeadline: boolean, attempt: (request: () => Promise<unknown>) => Promise<void>}} props */
function Selection({name, hasDeadline, attempt}) {
  const [from, setFrom] = useState(localTime(Date.now() - DEFAULT_PERIOD));
  const [to, setTo] = useState('');
  const [topic, setTopic] = useState('');
  /** @type {[?Preview, (next: ?Preview) => void]} */
  const [preview, setPreview] = useState(null);
  /** @type {[?('send' | 'delete'), (next: ?('send' | 'delete')) => void]} */
  const [asked, setAsked] = useState(null);
  const [notice, setNotice] = useState('');
  const latestRequest = useRef(0);
  const forget = () => {
    latestRequest.current++;
    setPreview(null);
    setNotice('');
  };
  const edit = (/** @type {(value: string) => void} */ set) => (/** @type {{target: HTMLInputElement}} */ event) => {
    set(event.target.value);
    forget();
  };
  const measure = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    // An open end would also send the messages that are delivered after the preview.
    const range = {from: new Date(from).toISOString(), to: new Date(to || Date.now()).toISOString(), topic};
    forget();
    const request = latestRequest.current;
    attempt(async () => {
      const found = await api.replay.preview(name, range);
      // A late response must not appear beside other values than it counted.
      if (request === latestRequest.current) {
        setPreview({range, ...found});
      }
    });
  };
  const apply = (/** @type {Preview} */ {range, cursor}) => attempt(async () => {
    const {deleted} = await (asked === 'delete' ? api.replay.delete : api.replay.start)(name, {...range, cursor});
    setAsked(null);
    forget();
    setNotice(deleted === undefined ? '' : `${some(deleted, 'kept message')} deleted.`);
  });
  return html`
    <form class="filters" onSubmit=${measure}>
      <label>From <input type="datetime-local" max=${LATEST_TIME} required value=${from} onInput=${edit(setFrom)} /></label>
      <label>To <input type="datetime-local" max=${LATEST_TIME} value=${to} onInput=${edit(setTo)} /></label>
      <input type="search" aria-label="Topic filter of the replay" placeholder="Topic filter, such as devices/+/temp" value=${topic} onInput=${edit(setTopic)} />
      <button>Preview</button>
    </form>
    ${preview && html`
      <${SelectionActions}>
        <span>This period has ${some(preview.messages, 'message')} (${bytes(preview.bytes)}).</span>
        ${preview.messages > 0 && html`
          ${!hasDeadline && html`<button class="change" onClick=${() => setAsked('send')}>Send again …</button>`}
          <button class="change" onClick=${() => setAsked('delete')}>Delete copies …</button>
          <a href=${api.replay.exportUrl(name, preview.range)} download>Download</a>`}
      <//>
      ${preview.incomplete_before && html`
        <p class="scarce">Not all messages that were delivered before ${shownTime(preview.incomplete_before)} are kept.</p>`}
      <${Confirmation} name=${name} preview=${preview} asked=${asked} onClose=${() => setAsked(null)} onConfirm=${() => apply(preview)} />`}
    ${notice && html`<p class="filters" role="status">${notice}</p>`}`;
}

/** @param {{name: string, preview: Preview, asked: ?string, onClose: () => void, onConfirm: () => void}} props */
function Confirmation({name, preview: {range, messages, bytes: size}, asked, onClose, onConfirm}) {
  const deleting = asked === 'delete';
  return html`
    <${Confirm} open=${asked !== null} danger=${deleting} onClose=${onClose} onConfirm=${onConfirm}
                title=${deleting ? `Delete ${some(messages, 'kept message')}?` : `Send ${some(messages, 'message')} again?`}
                action=${deleting ? 'Delete permanently' : 'Send again'}>
      <dl class="fields">
        ${Object.entries({Bridge: name, From: shownTime(range.from), To: shownTime(range.to), Topics: range.topic || '#', Size: bytes(size)})
          .map(([label, value]) => html`<div key=${label}><dt>${label}</dt><dd>${value}</dd></div>`)}
      </dl>
      <p>${deleting
        ? 'Copies in this selection that are too old for a replay are deleted too. This cannot be undone.'
        : 'Subscribers at the remote receive these messages a second time.'}</p>
    <//>`;
}

/** @param {{replay: Progress, cancel: false | (() => void)}} props */
function ReplayProgress({replay, cancel}) {
  // Every copy was delivered, but a part of the period had none.
  const isPartial = replay.state === 'failed' && replay.delivered === replay.messages;
  return html`
    <p class="filters">
      ${cancel && html`<progress aria-label="Progress of the replay" max=${Math.max(1, replay.messages)} value=${replay.delivered}></progress>`}
      <span role="status">Replay ${isPartial ? 'incomplete' : replay.state}: ${count(replay.delivered)} of ${count(replay.messages)} delivered${replay.reason && ` (${replay.reason})`}.</span>
      ${cancel && html`<button class="change" onClick=${cancel}>Cancel replay</button>`}
    </p>`;
}
