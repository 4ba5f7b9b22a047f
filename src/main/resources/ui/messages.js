import {html, useCallback, useEffect, useState} from './vendor/preact-htm.js';
import {deletionResult} from './actions.js';
import * as api from './api.js';
import {bytes, count, moment, some, words} from './format.js';
import {Confirm} from './parts.js';

const PREVIEW_LENGTH = 200;

const KINDS = {waiting: 'Backlog', dead: 'Dead letters'};

/**
 * What waits in a bridge or queue, and what nobody takes. Looking changes nothing.
 *
 * @param place as in {@link api.messagesOf}
 * @param queued how many wait
 * @param dead how many were given up and kept; null where that is not counted
 */
export function Messages({place, queued, dead, cancellable, act}) {
  const [open, setOpen] = useState(dead > 0);
  const [state, setState] = useState(dead > 0 ? 'dead' : 'waiting');
  const [topic, setTopic] = useState('#');
  const [answer, setFound] = useState(null);
  // Nothing may be done to one kind that was asked for the other.
  const found = answer?.state === state ? answer : null;
  const [failure, setFailure] = useState(null);
  const [asked, setAsked] = useState(null);
  const cancels = cancellable && state === 'waiting';

  const load = useCallback(async (filter, before = null) => {
    try {
      const page = await api.messages(place, {state, topic: filter, limit: 50, ...(before && {cursor: before.cursor})});
      setFound({...page, state, filter, messages: [...(before?.messages ?? []), ...page.messages]});
      setFailure(null);
    } catch (refusal) {
      setFailure(refusal.message);
    }
  }, [place, state]);

  useEffect(() => {
    if (open) {
      load(topic);
    }
  }, [open, load]);

  /** Sends again or deletes: one message, or all that the filter finds. */
  const change = async () => {
    const which = asked.id ? {id: asked.id} : {topic: found.filter};
    await act(
      () => asked.resend ? api.resend(place, which) : api.deleteMessages(place, {state, ...which, ...asked.inflight && {inflight: true}}),
      result => asked.resend ? `${count(result.resent)} resent.` : deletionResult(result));
    await load(found.filter);
  };

  return html`
    <details class="card settings messages" open=${open} onToggle=${event => setOpen(event.target.open)}>
      <summary><h2>Messages</h2>${' '}
        <span class="muted">${count(queued)} queued${dead !== null && `, ${some(dead, 'dead letter')}`}</span></summary>
      <form class="filters" onSubmit=${event => {
        event.preventDefault();
        load(topic);
      }}>
        <div class="chips" role="group" aria-label="Message state">
          ${Object.entries(KINDS).map(([kind, label]) => html`
            <button type="button" class="chip running" aria-pressed=${state === kind} onClick=${() => setState(kind)}>${label}</button>`)}
        </div>
        <input type="search" aria-label="Topic filter" value=${topic} onInput=${event => setTopic(event.target.value)} />
        <button>Show</button>
      </form>
      ${failure && html`<p class="reason" role="alert">${failure}</p>`}
      ${found && html`
        ${found.messages.length === 0 && html`<p class="muted">No messages${found.cursor ? ' in the part that was searched; load more to continue' : ''}.</p>`}
        ${found.messages.length > 0 && html`
          <div class="filters">
            ${state === 'dead' && html`<button class="change" onClick=${() => setAsked({resend: true})}>Resend all …</button>`}
            <button class="change" onClick=${() => setAsked({resend: false})}>Delete all …</button>
            <button onClick=${() => download(place, state, found.filter)}>${found.messages[0].redacted ? 'Download without payloads' : 'Download'}</button>
          </div>
          <div class="columns" aria-hidden="true">${['Time', 'Topic', 'Payload', 'Size', 'QoS'].map(label => html`<span>${label}</span>`)}</div>`}
        <ul>
          ${found.messages.map(message => html`
            <${Message} key=${message.id} message=${message} dead=${state === 'dead'}
                        ask=${resend => setAsked({resend, id: message.id, number: 1})} />`)}
        </ul>
        ${found.cursor && html`<div class="filters"><button onClick=${() => load(found.filter, found)}>Load more</button></div>`}`}
      <${Confirm} open=${asked !== null} danger=${asked && !asked.resend} onClose=${() => setAsked(null)} onConfirm=${change}
                  title=${asked && `${asked.resend ? 'Resend' : 'Delete'} ${howMany(asked, found, state === 'dead' ? dead : queued)}?`}
                  action=${asked?.resend ? 'Resend' : 'Delete permanently'}>
        ${asked?.resend
          ? html`<p>The messages are added to the end of the queue. If delivery fails again, they return to the dead letters.</p>`
          : html`<p>This cannot be undone.${!cancellable && state === 'waiting'
            && ' Messages in flight or being retried are kept; pause delivery first to include them.'}</p>`}
        ${cancels && html`
          <p><label><input type="checkbox" checked=${Boolean(asked?.inflight)} onChange=${event => setAsked({...asked, inflight: event.target.checked})} />
            ${' '}Also cancel messages in flight. Their consumers may already have them.</label></p>`}
      <//>
    </details>`;
}

/** Exact where that is known: to count all that a filter finds, all would have to be read. */
function howMany(asked, found, all) {
  const seen = found.messages.length;
  const number = asked.number ?? (!found.cursor ? seen : found.filter === '#' && all !== null ? Math.max(seen, all) : null);
  const which = asked.number || found.filter === '#' ? '' : ` matching ${found.filter}`;
  const many = number === null ? `${count(seen)} ${all === null ? 'or more' : `to ${count(Math.max(seen, all))}`} messages` : some(number, 'message');
  return many + which;
}

function Message({message, dead, ask}) {
  const {topic, time, size, qos, retain, properties, payload, encoding, truncated, redacted, reason, detail, attempts} = message;
  return html`
    <li>
      <details>
        <summary class="columns">
          <time datetime=${time} title=${time}>${moment(time, true)}</time>
          <code>${topic}</code>
          <samp>${redacted ? '(hidden)' : encoding === 'base64' ? '(binary)' : payload.slice(0, PREVIEW_LENGTH) || '(empty)'}</samp>
          <span>${bytes(size)}</span>
          <span><span class="unit">QoS </span>${qos}${retain && ', retained'}</span>
          ${dead && html`<span class="why">${words(reason)}: ${detail}</span>`}</summary>
        ${redacted ? html`<p class="muted">This account may not read payloads, user properties or correlation data.</p>`
          : html`<pre tabindex="0">${payload || '(empty)'}${truncated && ' …'}</pre>`}
        <p class="muted">
          ${encoding === 'base64' && 'Binary payload, shown in Base64. '}
          ${dead && attempts > 0 && `${attempts} attempts. `}
          ${Object.keys(properties).length > 0 && JSON.stringify(properties)}
        </p>
        <div class="filters">
          ${dead && html`<button class="change" onClick=${() => ask(true)}>Resend …</button>`}
          <button class="change" onClick=${() => ask(false)}>Delete …</button>
        </div>
      </details>
    </li>`;
}

/** The browser streams the export to disk, and reports its progress or failure. */
function download(place, state, topic) {
  const link = document.createElement('a');
  link.href = api.exportUrl(place, {state, topic});
  link.download = '';
  link.click();
}
