// An operator's actions on a queue's messages and clients.
import {html, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {exact} from './format.js';
import {Confirm} from './parts.js';

/** @typedef {(operation: () => Promise<any>, done: string | ((result: any) => string | Warning)) => Promise<void>} Act */
/** @typedef {{warning: string}} Warning A result that stays on the screen */
/** @typedef {{name: string, topic_filter: string, paused?: boolean}} Queue */

/** @param {{deleted: number, inflight?: number, skipped?: number}} result */
export function deletionResult({deleted, inflight, skipped}) {
  const text = [
    `${exact(deleted)} deleted.`,
    deleted === 0 && !skipped && 'The selected messages have already left the queue.',
    inflight && `${exact(inflight)} in flight: the consumer may already have received that.`,
    skipped && `${exact(skipped)} in flight, and not deleted.`,
  ].filter(Boolean).join(' ');
  return deleted === 0 || inflight || skipped ? {warning: text} : text;
}

/** @param {{resent: number, refused?: number, problem?: string}} result */
export function resendResult({resent, refused, problem}) {
  return refused ? {warning: `${exact(resent)} resent. ${exact(refused)} stay dead letters: ${problem}.`} : `${exact(resent)} resent.`;
}

/** The notice for a question whose subject has left the page before the user has answered. @param {string} title */
export const goneNotice = title => `Nothing was changed: the subject of "${title}" is no longer here.`;

/**
 * A button that asks before it acts.
 *
 * @param {{label: string, title: string, action: string, dismiss?: string, danger?: boolean, onConfirm: () => void,
 *     onClose?: () => void, children: unknown}} props
 */
export function ConfirmButton({label, onClose, children, ...dialog}) {
  const [open, setOpen] = useState(false);
  const close = () => {
    setOpen(false);
    onClose?.();
  };
  return html`
    <button class="change" onClick=${() => setOpen(true)}>${label} …</button>
    ${open && html`<${Confirm} open ...${dialog} gone=${goneNotice(dialog.title)} onClose=${close}>${children}<//>`}`;
}

/** @param {{client: {clientid: string, username?: string}, act: Act}} props */
export function DisconnectButton({client: {clientid, username = ''}, act}) {
  return html`
    <${ConfirmButton} label="Disconnect" title=${`Disconnect ${clientid}?`} action="Disconnect" danger
                      onConfirm=${() => act(() => api.disconnect(clientid, username), `${clientid} was disconnected.`)}>
      <p>Its will is published, and a message in flight is delivered again. The client may reconnect.</p>
    <//>`;
}

/**
 * The queue's filter with the group in place of its first levels, up to the next wildcard.
 *
 * @param {string} filter
 * @param {string | undefined} group
 */
function topicStart(filter, group) {
  const own = group?.split('/') ?? [];
  return [...own, ...filter.split('/').slice(own.length)].join('/').replace(/[+#].*/, '');
}

/** @param {{queue: Queue, group?: string, act: Act}} props */
export function SendButton({queue, group, act}) {
  // The draft is null while the dialog is closed.
  const [draft, setDraft] = useState(null);
  const [problem, setProblem] = useState(null);
  const [sending, setSending] = useState(false);
  const open = () => {
    setProblem(null);
    setDraft({topic: topicStart(queue.topic_filter, group), payload: '', expiry: ''});
  };
  const field = (/** @type {string} */ key) => ({
    value: draft[key],
    onInput: (/** @type {{target: HTMLInputElement}} */ event) => setDraft({...draft, [key]: event.target.value}),
  });
  const send = async (/** @type {Event} */ event) => {
    // A refusal must keep the dialog and its text.
    event.preventDefault();
    if (sending) {
      return;
    }
    const {topic, payload, expiry} = draft;
    if (group !== undefined && topic !== group && !topic.startsWith(`${group}/`)) {
      setProblem(`The topic ${topic} does not belong to ${group}. Correct it, or send the message from the queue's page.`);
      return;
    }
    setSending(true);
    try {
      await api.sendMessage(queue.name, {topic, payload, ...expiry && {properties: {message_expiry_interval: Number(expiry)}}});
      setDraft(null);
      act(() => Promise.resolve(), `The message is stored in ${queue.name}.`);
    } catch (refusal) {
      setProblem(/** @type {Error} */ (refusal).message);
    }
    setSending(false);
  };
  return html`
    <button class="change" onClick=${open}>Send a message …</button>
    ${draft && html`
      <${Confirm} open title=${`Send a message to ${group ?? queue.name}`} action="Send" onConfirm=${send} problem=${problem}
                  onClose=${() => setDraft(null)}>
        <label class="named">Topic <input type="text" required autocapitalize="off" spellcheck=${false} ...${field('topic')} /></label>
        <label class="named">Payload <textarea rows="3" autocapitalize="off" spellcheck=${false} ...${field('payload')}></textarea></label>
        <label class="named">Expiry in seconds (optional) <input type="number" min="1" ...${field('expiry')} /></label>
      <//>`}`;
}
