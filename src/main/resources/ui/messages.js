import {html, useEffect, useMemo, useRef, useState} from './vendor/preact-htm.js';
import {ConfirmButton, deletionResult, resendResult} from './actions.js';
import * as api from './api.js';
import {ImportButton, RemoveButton, download} from './carry.js';
import {addressOf} from './concerns.js';
import {CountedButton, inSteps} from './counted.js';
import {LATEST_TIME, bytes, exact, moment, some, words} from './format.js';
import {Alert, SelectionActions} from './parts.js';
import {withFieldNames, withLocalTimes} from './wording.js';

const PREVIEW_LENGTH = 200;
const PAGE_SIZE = 50;
const REFRESH_MILLIS = 2_000;

/** A search that takes long is repeated so rarely that it keeps the service busy for a tenth of the time. */
const IDLE_FACTOR = 9;

const KINDS = {waiting: 'Backlog', dead: 'Dead letters', all: 'All'};
const FORWARDED_KINDS = {waiting: 'Dead letters', dead: 'Its own dead letters', all: 'All'};
const LABELS = {topic: 'Topic filter', from: 'Arrived from', to: 'Arrived before'};
const STATES = {waiting: 'Waiting', inflight: 'In flight'};

/**
 * What waits in a bridge or queue, and what nobody takes. Looking changes nothing.
 *
 * @param place as in {@link api.messagesOf}
 * @param queued how many wait
 * @param dead how many were given up and kept; null where that is not counted
 * @param holdsDeadLetters whether its backlog consists of the dead letters of other queues
 * @param hasDeadline whether the service refuses to resend or import messages here
 */
export function Messages({place, queued, dead, deadLetterQueue, holdsDeadLetters, hasDeadline, expanded, cancellable, act}) {
  const [open, setOpen] = useState(dead > 0 || expanded);
  const [form, setForm] = useState({topic: '#', contains: '', from: '', to: ''});
  const [search, setSearch] = useState({state: dead > 0 ? 'dead' : 'waiting', filter: {topic: '#'}, form, rows: PAGE_SIZE});
  const {state, filter} = search;
  const selection = {state, ...filter};
  const empty = {waiting: queued === 0, dead: dead === 0, all: false}[state];
  const {found, failure} = useSearch(place, open && search, empty);
  const messages = empty ? [] : found?.messages ?? [];
  const forwardedPlace = deadLetterQueue && api.messagesOf.queue(deadLetterQueue.name);
  const searchesForwarded = open && state !== 'waiting' && deadLetterQueue?.stats.messages > 0;
  const forwardedSearch = useMemo(() => searchesForwarded && {...search, state: 'waiting'}, [searchesForwarded, search]);
  const {found: forwarded, failure: forwardedFailure} = useSearch(forwardedPlace, forwardedSearch, false);
  const foundNothing = found && !found.searching && messages.length === 0
    && (!searchesForwarded || forwarded && !forwarded.searching && forwarded.messages.length === 0);
  const hasMore = !empty && found?.cursor && !found.searching || forwarded?.cursor && !forwarded.searching;
  // Until the user searches, the fields promise another selection than the list has.
  const unapplied = JSON.stringify(form) !== JSON.stringify(search.form);

  const fields = useRef(null);
  const show = next => fields.current.reportValidity() && setSearch({state: next, filter: filterOf(form), form, rows: PAGE_SIZE});
  const field = key => ({value: form[key], onInput: event => setForm({...form, [key]: event.target.value})});
  const change = async (operation, done) => {
    await act(operation, done);
    setSearch(before => ({...before}));
  };

  const counts = [
    holdsDeadLetters ? `${some(queued, 'dead letter')} of other queues` : `${exact(queued)} queued`,
    (dead > 0 || dead === 0 && !deadLetterQueue && !holdsDeadLetters) && some(dead, 'dead letter'),
    deadLetterQueue && `${some(deadLetterQueue.stats.messages, 'message')} in its dead-letter queue ${deadLetterQueue.name}`,
  ];

  return html`
    <details class="card settings messages" open=${open} onToggle=${event => setOpen(event.target.open)}>
      <summary><h2>Messages</h2>${' '}
        <span class="muted">${counts.filter(Boolean).join(', ')}</span></summary>
      <div class="filters">
        <div class="chips" role="group" aria-label="Message state">
          ${Object.entries(holdsDeadLetters ? FORWARDED_KINDS : KINDS).map(([kind, label]) => html`
            <button type="button" class="chip running" aria-pressed=${state === kind} onClick=${() => show(kind)}>${label}</button>`)}
        </div>
        ${!hasDeadline && html`<${ImportButton} place=${place} act=${change} />`}
      </div>
      <form ref=${fields} class="filters search" onSubmit=${event => {
        event.preventDefault();
        show(state);
      }}>
        <label>${LABELS.topic} <input type="search" ...${field('topic')} /></label>
        ${!found?.messages[0]?.redacted && html`<label>Payload contains <input type="search" ...${field('contains')} /></label>`}
        <label>${LABELS.from} <input type="datetime-local" max=${LATEST_TIME} ...${field('from')} /></label>
        <label>${LABELS.to} <input type="datetime-local" max=${LATEST_TIME} ...${field('to')} /></label>
        <button>Search</button>
      </form>
      ${(failure ?? forwardedFailure) && html`<${Alert}>${withFieldNames(failure ?? forwardedFailure, LABELS)}<//>`}
      ${found?.notice && html`<p class="muted">${withLocalTimes(found.notice)}</p>`}
      ${foundNothing && html`
        <p class="muted">No messages.${state !== 'all' && ` Choose "${KINDS.all}" to search the other states too.`}
          ${found.hints.map(hint => ` ${hint}`)}</p>`}
      ${messages.length > 0 && html`
        <${SelectionActions}>
          ${unapplied ? html`<span class="scarce" role="status">The list does not show this filter yet. Press Search.</span>` : html`
            <${Actions} key=${JSON.stringify(selection)} place=${place} selection=${selection} cancellable=${cancellable}
                        resendable=${!hasDeadline && messages.some(message => message.reason)} act=${change} />
            <button onClick=${() => download(place, selection)}>${messages[0].redacted ? 'Download without payloads' : 'Download'}</button>
            ${state !== 'all' && html`<${RemoveButton} place=${place} selection=${selection} act=${change} />`}`}
        <//>
        <div class="columns" aria-hidden="true">${['Time', 'Topic', 'Payload', 'Size', 'QoS'].map(label => html`<span>${label}</span>`)}</div>`}
      <ul>
        ${messages.map(message => html`
          <${Message} key=${`${storeOf(message)} ${message.id}`} message=${message} showsState=${state === 'all'}>
            ${message.state !== 'delivered' && html`
              <${Actions} place=${place} selection=${{state: storeOf(message), id: message.id}} cancellable=${cancellable}
                          resendable=${!hasDeadline && Boolean(message.reason)} act=${change} />`}
          <//>`)}
      </ul>
      ${forwarded?.messages.length > 0 && html`
        <p class="muted">In its dead-letter queue <a href=${addressOf.queue(deadLetterQueue.name)}>${deadLetterQueue.name}</a>,
          ${' '}by the time at which they arrived there:</p>
        <ul>
          ${forwarded.messages.map(message => html`
            <${Message} key=${message.id} message=${message}>
              <${Actions} place=${forwardedPlace} selection=${{state: 'waiting', id: message.id}} cancellable
                          resendable=${Boolean(message.reason)} act=${change} />
            <//>`)}
        </ul>`}
      ${(found?.searching || forwarded?.searching) && html`<p class="muted" role="status">Searching …</p>`}
      ${hasMore && html`
        <div class="filters"><button onClick=${() => setSearch({...search, rows: search.rows + PAGE_SIZE})}>Load more</button></div>`}
    </details>`;
}

const storeOf = message => message.state === 'inflight' ? 'waiting' : message.state;

function filterOf({topic, contains, from, to}) {
  const time = local => new Date(local).toISOString();
  return {topic: topic || '#', ...contains && {contains}, ...from && {from: time(from)}, ...to && {to: time(to)}};
}

/**
 * The first rows of a search, kept up to date.
 *
 * @param search false while nobody looks
 * @param empty whether the counters show no message; a change repeats the search at once
 */
function useSearch(place, search, empty) {
  const [answer, setAnswer] = useState(null);
  const [failure, setFailure] = useState(null);
  // Nothing may be done to one selection that was asked for another.
  const key = search && JSON.stringify([search.state, search.filter]);

  useEffect(() => {
    let timer;
    let ended = !search;
    const load = async first => {
      let found = {messages: [], hints: []};
      do {
        const query = {state: search.state, ...search.filter, limit: search.rows - found.messages.length};
        const page = await api.messages(place, {...query, ...found.cursor && {cursor: found.cursor}});
        const messages = [...found.messages, ...page.messages];
        const hints = [...new Set([...found.hints, ...page.hints ?? []])];
        found = {...page, key, messages, hints, searching: Boolean(page.cursor) && messages.length < search.rows};
        if (!ended && (first || !found.searching)) {
          setAnswer(found);
          setFailure(null);
        }
      } while (found.searching && !ended);
    };
    const tick = async first => {
      const started = Date.now();
      if (first || !document.hidden) {
        await load(first).catch(refusal => ended || setFailure(refusal.message));
      }
      if (!ended) {
        timer = setTimeout(() => tick(false), Math.max(REFRESH_MILLIS, IDLE_FACTOR * (Date.now() - started)));
      }
    };
    if (search) {
      tick(true);
    }
    return () => {
      ended = true;
      clearTimeout(timer);
    };
  }, [place, search, empty]);

  return {found: answer?.key === key ? answer : null, failure: search ? failure : null};
}

/** Resends or deletes one message, or all of a search. */
function Actions({place, selection, cancellable, resendable, act}) {
  const [inflight, setInflight] = useState(false);
  const {state, id, ...filter} = selection;
  if (state === 'all') {
    return null;
  }
  const matching = [
    filter.topic && filter.topic !== '#' && ` matching ${filter.topic}`,
    filter.contains && ` containing "${filter.contains}"`,
    filter.from && ` from ${moment(filter.from)}`,
    filter.to && ` before ${moment(filter.to)}`,
  ].filter(part => part).join('');
  const ask = (verb, props, text) => id
    ? html`<${ConfirmButton} label=${verb} title=${`${verb} 1 message?`} ...${props} onConfirm=${() => props.onConfirm(selection)}>${text}<//>`
    : html`<${CountedButton} label=${`${verb} all`} place=${place} selection=${selection} ...${props}
                             title=${number => `${verb} ${some(number, 'message')}${matching}?`}>${text}<//>`;
  const resend = which => act(() => inSteps(step => api.resend(place, {...which, ...step})), resendResult);
  const remove = which => {
    const cancel = () => api.deleteMessages(place, {...which, inflight});
    return act(inflight ? cancel : () => inSteps(step => api.deleteMessages(place, {...which, ...step})), deletionResult);
  };
  return html`
    ${resendable && ask('Resend', {action: 'Resend', onConfirm: resend},
      html`<p>The messages are added to the end of the queue${state === 'waiting' && ' that they came from'}. If delivery fails again, they return to the dead letters.</p>`)}
    ${ask('Delete', {action: 'Delete permanently', danger: true, onConfirm: remove, onClose: () => setInflight(false)}, html`
      <p>This cannot be undone.${!cancellable && state === 'waiting'
        && ' Messages in flight or being retried are kept; pause delivery first to include them.'}</p>
      ${cancellable && state === 'waiting' && html`
        <p><label><input type="checkbox" checked=${inflight} onChange=${event => setInflight(event.target.checked)} />
          ${' '}Also cancel messages in flight. Their consumers may already have them.</label></p>`}`)}`;
}

function stateOf({state, reason, detail, delivered_at: delivered}) {
  if (reason) {
    return `${words(reason)}: ${detail}`;
  }
  if (delivered) {
    return `${detail ? detail[0].toUpperCase() + detail.slice(1) : 'Delivered'} ${moment(delivered, true)}`;
  }
  return detail ? `${STATES[state]}: ${detail}` : STATES[state];
}

function Message({message, showsState, children}) {
  const {topic, time, size, qos, retain, properties, payload, encoding, truncated, redacted, state, attempts} = message;
  return html`
    <li>
      <details>
        <summary class="columns">
          <time datetime=${time} title=${time}>${moment(time, true)}</time>
          <code>${topic}</code>
          <samp>${redacted ? '(hidden)' : encoding === 'base64' ? '(binary)' : payload.slice(0, PREVIEW_LENGTH) || '(empty)'}</samp>
          <span>${bytes(size)}</span>
          <span><span class="unit">QoS </span>${qos}${retain && ', retained'}</span>
          ${(showsState || message.reason || message.detail) && html`
            <span class=${`why ${message.reason ? 'dead' : state}`}>${showsState && state === 'dead' && 'Dead letter, '}${stateOf(message)}</span>`}
          ${!message.reason && attempts > 1 && html`<span class="why dead">${attempts} attempts</span>`}</summary>
        ${redacted ? html`<p class="muted">This account may not read payloads, user properties or correlation data.</p>`
          : html`<pre tabindex="0">${payload || '(empty)'}${truncated && ' …'}</pre>`}
        <p class="muted">
          ${encoding === 'base64' && 'Binary payload, shown in Base64. '}
          ${attempts > 0 && `${attempts} attempts. `}
          ${Object.keys(properties).length > 0 && JSON.stringify(properties)}
        </p>
        <div class="filters">${children}</div>
      </details>
    </li>`;
}
