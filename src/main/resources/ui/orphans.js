// Queues that belong to no bridge: their counts, and how to recover or delete them.
import {html, useEffect, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {bytes, some} from './format.js';
import {Confirm} from './parts.js';
import {ConfirmPlan} from './plan.js';

/** @typedef {import('./actions.js').Act} Act */
/** @typedef {{bridge: string, directory: string, disk_bytes: number}} Orphan */
/** @typedef {{name: string, config_state: string, remote?: string}} Bridge */

/** The bridge that a queue had before it was removed or disabled. @param {Orphan} orphan */
export const formerBridge = orphan => orphan.bridge.replace(/(-disabled-\d{8}-\d{6})+$/, '');

/** Whether a notice of a dry run says that a new bridge takes over the orphan of its name. @param {string} notice */
export const isRecovery = notice => notice.includes(' recovers its orphaned queue ');

/**
 * What an orphan holds, in words; null until it is counted. Counting may open its files, so only a new size repeats it.
 *
 * @param {Orphan} orphan
 * @returns {?string}
 */
export function useContents({bridge, disk_bytes: size}) {
  const [contents, setContents] = useState(null);
  useEffect(() => {
    let current = true;
    api.countOrphans(bridge).then(
      ({messages, kept_messages: kept}) => some(messages, 'message') + (kept > 0 ? ` and ${some(kept, 'delivered message')} kept for a replay` : ''),
      failure => `an unknown number of messages (${failure.message})`).then(text => current && setContents(text));
    return () => current = false;
  }, [bridge, size]);
  return contents;
}

/** @param {{orphans: Orphan[], bridges: Bridge[], act: Act}} props */
export function Orphans({orphans, bridges, act}) {
  return html`
    <section class="card orphans">
      <h2>Orphaned queues</h2>
      <p>These queues belong to a bridge that was removed or disabled. Their messages stay on disk until a bridge recovers them.</p>
      <ul>${orphans.map(orphan => html`<${Row} key=${orphan.directory} orphan=${orphan} bridges=${bridges} act=${act} />`)}</ul>
    </section>`;
}

/** @param {{orphan: Orphan, bridges: Bridge[], act: Act}} props */
function Row({orphan, bridges, act}) {
  const name = orphan.bridge;
  const contents = useContents(orphan);
  const [asked, setAsked] = useState(null);
  const close = () => setAsked(null);
  return html`
    <li>
      <strong>${name}</strong>
      <code>${orphan.directory}</code>
      <span>${contents ?? 'Counting …'}, ${bytes(orphan.disk_bytes)}</span>
      ${bridges.length > 0 && html`<button class="change" onClick=${() => setAsked('recover')}>Recover …</button>`}
      <button class="plain change" onClick=${() => setAsked('delete')}>Delete …</button>
      ${asked === 'recover' && html`<${Recovery} orphan=${orphan} contents=${contents} bridges=${bridges} act=${act} onClose=${close} />`}
      ${asked === 'delete' && html`
        <${Confirm} open title=${`Delete the queue of ${name}?`} action="Delete permanently" danger ready=${contents !== null} onClose=${close}
                    onConfirm=${() => act(() => api.purge(name), `The queue of ${name} was deleted.`)}>
          <p>This deletes <b>${contents ?? '…'}</b>. This cannot be undone.</p>
        <//>`}
    </li>`;
}

/** @param {{orphan: Orphan, contents: ?string, bridges: Bridge[], act: Act, onClose: () => void}} props */
function Recovery({orphan, contents, bridges, act, onClose}) {
  const [name, setName] = useState(bridges.find(bridge => bridge.name === formerBridge(orphan))?.name ?? '');
  const target = bridges.find(bridge => bridge.name === name);
  const disabled = target?.config_state === 'disabled';
  const patch = {bridges: {[name]: {renamed_from: orphan.bridge, ...disabled && {enable: true}}}};
  const [forecast, setForecast] = useState(null);
  useEffect(() => {
    let current = true;
    const show = (/** @type {object} */ plan) => current && setForecast({name, plan});
    if (name) {
      api.patchConfiguration(patch, true).then(show, failure => show({refusal: failure.message}));
    }
    return () => current = false;
  }, [name]);
  const plan = forecast?.name === name ? forecast.plan : null;
  const save = async () => {
    await api.patchConfiguration(patch, false);
    await act(() => Promise.resolve(), `${name} recovers ${orphan.bridge}.`);
  };
  const describe = (/** @type {{losses?: string[], refusal?: string}} */ {losses = [], refusal}) => ({
    title: `Recover ${orphan.bridge}?`, action: 'Recover', danger: losses.length > 0,
    children: html`
      <label class="named">Bridge that sends the messages
        <select required value=${name} onChange=${(/** @type {{target: HTMLSelectElement}} */ event) => setName(event.target.value)}>
          <option value="">Choose one</option>
          ${bridges.map(bridge => html`<option key=${bridge.name} value=${bridge.name}>${bridge.name}</option>`)}
        </select></label>
      ${target && html`<p>${name} ${disabled ? 'will be enabled' : 'will reconnect'}, and take over <b>${contents ?? '…'}</b> for${' '}
        <b>${target.remote ?? 'its remote'}</b>. Its renamed_from is saved in the configuration.</p>`}
      ${losses.map(loss => html`<p key=${loss} class="problem">${loss}.</p>`)}
      ${refusal && html`<p class="problem">${refusal}</p>`}`,
  });
  return html`<${ConfirmPlan} plan=${plan} preview=${() => api.patchConfiguration(patch, true)} save=${save} describe=${describe} onClose=${onClose} />`;
}
