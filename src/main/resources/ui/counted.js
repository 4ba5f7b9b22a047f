// Actions on many messages, which affect only those that the user was asked about.
import {html, useRef, useState} from './vendor/preact-htm.js';
import {goneNotice} from './actions.js';
import * as api from './api.js';
import {Alert, Confirm} from './parts.js';

/** @typedef {Record<string, string>} Selection The query parameters that select messages */

/** Keeps each request to a few seconds. */
const STEP = 200_000;

/**
 * Repeats a request until it has no cursor, and adds up the numbers of the responses.
 *
 * @param {(step: object) => Promise<any>} request
 */
export async function inSteps(request) {
  const total = await request({max_scanned: STEP});
  for (let {cursor} = total; cursor;) {
    const step = await request({max_scanned: STEP, cursor, ...total.snapshot && {snapshot: total.snapshot}});
    Object.keys(step).filter(key => typeof step[key] === 'number').forEach(key => total[key] = (total[key] ?? 0) + step[key]);
    total.problem ??= step.problem;
    cursor = step.cursor;
  }
  return total;
}

/**
 * Counts a selection, and asks about that number. `onConfirm` gets the selection, limited to the counted messages.
 *
 * @param {{label: string, place: string, selection: Selection, title: (count: number) => string, action: string,
 *     dismiss?: string, danger?: boolean, onConfirm: (counted: Selection) => void, onClose?: () => void, children: unknown}} props
 */
export function CountedButton({label, place, selection, title, onConfirm, onClose, children, ...dialog}) {
  // Null while the dialog is closed.
  const [asked, setAsked] = useState(null);
  const latest = useRef(0);
  const open = async () => {
    const request = ++latest.current;
    setAsked({});
    const result = await inSteps(step => api.countMessages(place, {...selection, ...step})).then(
      ({count, snapshot}) => ({count, selection: {...selection, snapshot}}), failure => ({problem: failure.message}));
    if (request === latest.current) {
      setAsked(result);
    }
  };
  const close = () => {
    latest.current++;
    setAsked(null);
    onClose?.();
  };
  return html`
    <button class="change" onClick=${open}>${label} …</button>
    ${asked?.selection && html`
      <${Confirm} open title=${title(asked.count)} ...${dialog} gone=${goneNotice(title(asked.count))}
                  onConfirm=${() => onConfirm(asked.selection)} onClose=${close}>
        ${children}
        <p class="muted">Messages that arrive from now on are not affected.</p>
      <//>`}
    ${asked?.problem && html`<${Alert}>${asked.problem}<//>`}
    ${asked && !asked.selection && !asked.problem && html`<span role="status" class="muted">Counting …</span>`}`;
}
