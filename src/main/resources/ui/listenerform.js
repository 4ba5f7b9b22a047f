// The form for the listener's ports, users and ACL rules.
import {html, useRef, useState} from './vendor/preact-htm.js';
import {missingForDevices, ownGroupTopic} from './access.js';
import * as api from './api.js';
import {LISTENER, fieldsOf, problemsOf} from './draft.js';
import {ItemForm} from './form.js';
import {count} from './format.js';
import {useLive} from './live.js';
import {Alert, Fixed} from './parts.js';

/** @typedef {import('./access.js').ListenerSettings} ListenerSettings */
/** @typedef {import('./access.js').Rule} Rule */
/** @typedef {{target: HTMLInputElement}} Input */
/** @typedef {{name: string, password: string, problem: string}} NewUser a user who is typed, but not added yet */

const SHOWN_USERS = 50;
const TEXT = {type: 'text', autocomplete: 'off', autocapitalize: 'off', spellcheck: false};

/**
 * @param {{schema: object, listener: ListenerSettings, before: ListenerSettings, problems: object[], readOnly: boolean,
 *     overridden: Record<string, string>, unfinished: ?NewUser, hold: (user: ?NewUser) => void,
 *     onChange: (listener: ListenerSettings) => void}} props
 */
export function ListenerForm({schema, listener, before, problems, overridden, readOnly, unfinished, hold, onChange}) {
  const own = problemsOf(problems, LISTENER, LISTENER);
  return html`
    <div class="title itemhead">
      <a class="back" href="#/config">← All</a>
      <h2>Listener</h2>
      <span class="muted">for devices that publish directly, and for consumers</span>
    </div>
    <${Users} users=${listener.users ?? {}} before=${before.users ?? {}} readOnly=${readOnly} unfinished=${unfinished} hold=${hold}
              onChange=${(/** @type {Record<string, string>} */ users) => onChange({...listener, users})} />
    <${Rules} rules=${listener.rules ?? []} problems=${own} readOnly=${readOnly} override=${overridden['listener.rules']}
              onChange=${(/** @type {Rule[]} */ rules) => onChange({...listener, rules})} />
    <${ItemForm} section=${LISTENER} name=${LISTENER} item=${listener} before=${before} fields=${fieldsOf(schema, LISTENER)}
                 remotes=${[]} problems=${own} overridden=${overridden} readOnly=${readOnly} onChange=${onChange} />`;
}

/**
 * Only the hash of a password enters the draft.
 *
 * @param {{users: Record<string, string>, before: Record<string, string>, readOnly: boolean,
 *     unfinished: ?NewUser, hold: (user: ?NewUser) => void, onChange: (users: Record<string, string>) => void}} props
 */
function Users({users, before, readOnly, unfinished, hold, onChange}) {
  const [typed, setTyped] = useState(unfinished?.name ?? '');
  const password = unfinished?.password ?? '';
  // A name alone only searches.
  const type = (/** @type {string} */ name, /** @type {string} */ password) => {
    setTyped(name);
    hold(password ? {name, password, problem: `Add the listener's user ${name}, or clear its password`} : null);
  };
  const [failure, setFailure] = useState('');
  // The draft may change while the service hashes.
  const latest = useRef(null);
  latest.current = {users, onChange};
  const name = typed.trim();
  const submit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    try {
      const hash = await api.hash(password);
      latest.current.onChange({...latest.current.users, [name]: hash});
      type('', '');
      setFailure('');
    } catch (refusal) {
      setFailure(/** @type {Error} */ (refusal).message);
    }
  };
  const remove = (/** @type {string} */ user) => onChange(Object.fromEntries(Object.entries(users).filter(([other]) => other !== user)));
  const isChanged = (/** @type {string} */ user) => users[user] !== before[user];
  const matching = Object.keys(users).filter(user => user.includes(name))
    .sort((one, other) => Number(isChanged(other)) - Number(isChanged(one)));
  return html`
    <form onSubmit=${submit}>
      <fieldset class="card" disabled=${readOnly}>
        <legend>Users: ${count(Object.keys(users).length)}</legend>
        <div class="entry">
          <label class="wide">User name
            <input ...${TEXT} required pattern=".*\\S.*" value=${typed} onInput=${(/** @type {Input} */ {target}) => type(target.value, password)} /></label>
          <label class="wide">Password
            <input type="password" autocomplete="new-password" required value=${password}
                   onInput=${(/** @type {Input} */ {target}) => type(typed, target.value)} /></label>
          <button>${Object.hasOwn(users, name) ? 'Change password' : 'Add user'}</button>
        </div>
        <p class="hint">Only a hash of the password is saved. Type an existing name to find that user, or to change its password.</p>
        ${failure && html`<${Alert}>${failure}<//>`}
        <ul class="users">
          ${matching.slice(0, SHOWN_USERS).map(user => html`
            <li key=${user}>${user} ${isChanged(user) && html`<span class="pill partial">unsaved</span>`}
              <button type="button" class="plain" aria-label=${`Remove user ${user}`} onClick=${() => remove(user)}>×</button></li>`)}
        </ul>
        ${matching.length > SHOWN_USERS && html`<p class="hint">and ${count(matching.length - SHOWN_USERS)} more</p>`}
      </fieldset>
    </form>`;
}

/** @param {{rules: Rule[], problems: Map<string, string>, readOnly: boolean, override?: string, onChange: (rules: Rule[]) => void}} props */
function Rules({rules, problems, readOnly, override, onChange}) {
  /** @type {(start: number, end: number, ...others: Rule[]) => void} */
  const replace = (start, end, ...others) => onChange([...rules.slice(0, start), ...others, ...rules.slice(end)]);
  /** @type {{data: ?import('./access.js').Queue[]}} */
  const {data: queues} = useLive(api.queues, () => {}, 30_000);
  const unread = (queues ?? []).filter(queue => queue.consumers === 'devices' && missingForDevices({rules}, queue).rule);
  return html`
    <fieldset class="card" disabled=${readOnly || Boolean(override)}>
      <legend>ACL rules</legend>
      ${override && html`<p class="hint"><${Fixed} by=${override} /></p>`}
      <p class="hint">The first matching rule decides, and the default is to deny. <code>${'${username}'}</code> stands for the
        client's user name. To consume, a worker needs a topic such as <code>$queue/orders</code>. A device needs the queue and its own group,
        as in <code>${'$queue/commands/devices/${username}/#'}</code>, also if it subscribes to a plain filter.</p>
      ${rules.map((rule, index) => html`
        <div class="entry rule" role="group" aria-label=${`Rule ${index + 1}`}>
          <${RuleFields} rule=${rule} onChange=${(/** @type {Rule} */ changed) => replace(index, index + 1, changed)} />
          <button disabled=${index === 0} aria-label="Move up" onClick=${() => replace(index - 1, index + 1, rule, rules[index - 1])}>↑</button>
          <button aria-label="Remove rule" onClick=${() => replace(index, index + 1)}>×</button>
          ${[...problems].filter(([key]) => key.startsWith(`rules[${index}].`)).map(([key, problem]) => html`
            <p class="problem" key=${key}>${key.split('.')[1]} ${problem}</p>`)}
        </div>`)}
      <div class="entry">
        <button onClick=${() => onChange([...rules, {allow: true, publish: true, topics: ['devices/${username}/#']}])}>Add rule</button>
        ${unread.map(queue => html`
          <button key=${queue.name} onClick=${() => onChange([...rules, {allow: true, publish: false, topics: [ownGroupTopic(queue)]}])}>
            Add the device rule for ${queue.name}</button>`)}
      </div>
    </fieldset>`;
}

/** @param {{rule: Rule, onChange: (rule: Rule) => void}} props */
function RuleFields({rule, onChange}) {
  const topics = [rule.topics ?? []].flat();
  /** @type {(label: string, key: 'allow' | 'publish', yes: string, no: string) => unknown} */
  const choice = (label, key, yes, no) => html`
    <label>${label}
      <select value=${rule[key] ? yes : no} onChange=${(/** @type {Input} */ {target}) => onChange({...rule, [key]: target.value === yes})}>
        <option value=${yes}>${yes}</option><option value=${no}>${no}</option>
      </select></label>`;
  /** @type {(label: string, key: 'username' | 'clientid') => unknown} */
  const selector = (label, key) => html`
    <label>${label}
      <input ...${TEXT} placeholder="any" value=${rule[key] ?? ''}
             onInput=${(/** @type {Input} */ {target}) => onChange({...rule, [key]: target.value || undefined})} /></label>`;
  return html`
    ${choice('Effect', 'allow', 'allow', 'deny')}
    ${choice('Action', 'publish', 'publish', 'consume')}
    ${selector('User', 'username')}
    ${selector('Client ID', 'clientid')}
    <label class="wide">Topics, one per line
      <textarea rows=${Math.max(1, topics.length)} autocapitalize="off" spellcheck=${false} value=${topics.join('\n')}
                onInput=${(/** @type {Input} */ {target}) => onChange({...rule, topics: target.value.split('\n')})}
                onBlur=${() => topics.includes('') && onChange({...rule, topics: topics.filter(topic => topic)})} /></label>`;
}
