import {html, useLayoutEffect, useRef, useState} from './vendor/preact-htm.js';
import * as api from './api.js';
import {useFocusOnRefusal} from './focus.js';
import {Alert, RenameNotice} from './parts.js';
import {ConfirmPlan} from './plan.js';
import {withUnit} from './units.js';

/** Fields that stay text also where that looks like a number. */
const TEXTS = ['name', 'topic_filter', 'key_expression', 'priority_expression', 'dead_letter_queue', 'outcome_queue', 'source'];
const MAIN = /^(name|topic_filter|source|consumers|is_lastvalue|key_expression)$/;
const STRATEGIES = ['random', 'round_robin', 'least_inflight'];

/** What can be set; `once` only while the queue is made, `lastvalue` only where it is a last-value queue. */
const FIELDS = [
  {key: 'name', label: 'Name', once: true, required: true, hint: 'Letters, digits, dot, _ and -'},
  {key: 'topic_filter', label: 'Topic filter', once: true, required: true, hint: 'Topics to store, such as devices/+/command'},
  {key: 'source', label: 'Source', hint: 'local (the broker), listener (needs no broker), the name of a remote, or (none) for an outcome queue; leave empty for the default'},
  {key: 'consumers', label: 'Consumers', kind: 'choice', choices: ['', 'workers', 'devices'],
    hint: 'Workers share the messages; with devices, each device reads its own group'},
  {key: 'is_lastvalue', label: 'Last-value queue', once: true, kind: 'switch', hint: 'A new message replaces the unconsumed one with the same key'},
  {key: 'key_expression', label: 'Key', lastvalue: true, hint: "For example, message.topic or json_value(message.payload, 'id')"},
  {key: 'priority_expression', label: 'Priority', hint: 'An expression that yields 0 to 9, such as json_value(message.payload, \'priority\'); higher first'},
  {key: 'group_levels', label: 'Group levels', hint: 'Leading topic levels that form a group, such as 2 for devices/pump-3; each group is delivered in order'},
  {key: 'data_retention_period', label: 'Retention', hint: 'For example, 7d or 1h30m; a plain number means milliseconds'},
  {key: 'dispatch_strategy', label: 'Dispatch strategy', kind: 'choice', choices: STRATEGIES, hint: 'How the next consumer is chosen'},
  {key: 'topic_form', label: 'Delivered topic', kind: 'choice', choices: ['original', 'queue'],
    hint: 'Use queue for client libraries that select a callback by topic'},
  {key: 'limits.max_message_count', label: 'Message limit', hint: 'A number, or infinity'},
  {key: 'limits.max_message_bytes', label: 'Size limit', hint: 'For example, 100MB or infinity'},
  {key: 'limits.max_group_message_count', label: 'Limit per group', hint: 'A number, or infinity; at the limit, the oldest messages of that group are dropped'},
  {key: 'when_full', label: 'When full', kind: 'choice', choices: ['drop_oldest', 'wait'], hint: 'At a limit; wait makes publishers wait, and needs the source listener'},
  {key: 'consumer_max_inflight', label: 'In-flight limit', hint: 'Maximum unacknowledged messages per consumer'},
  {key: 'redispatch_interval', label: 'Retry delay', hint: 'Delay before a rejected message is retried; doubles up to 30 s'},
  {key: 'ack_timeout', label: 'Acknowledgement timeout', hint: 'Time until an unacknowledged message is redelivered; 0 disables the timeout'},
  {key: 'unsubscribe_grace', label: 'Grace period', hint: 'Time for a consumer that has unsubscribed to finish its messages, such as 30s'},
  {key: 'max_deliveries', label: 'Maximum attempts', hint: 'Failed attempts before a message becomes a dead letter; -1: never'},
  {key: 'outcome_queue', label: 'Outcome queue', hint: 'Queue that records whether each message was acknowledged or dropped; leave empty for no records'},
  {key: 'dead_letter_queue', label: 'Dead-letter queue', hint: 'Queue that receives dead letters; leave empty to keep them with this queue'},
  {key: 'dead_letter_limits', label: 'Dead-letter at limits', kind: 'switch', hint: 'Also dead-letter messages removed by limits or retention; a new regular queue without either does so by default'},
  {key: 'dead_letter_bytes', label: 'Dead-letter size limit', hint: 'Maximum total size of dead letters, such as 64MB; auto follows the free space'},
];

/** Makes a queue, or changes what may be changed of one. `queue` has its settings from when the form opened, and `name` is current. */
export function QueueForm({queue, name, queues, onClose, onSaved}) {
  const dialog = useRef(null);
  const existing = queue.name !== undefined;
  const before = existing ? flat(queue) : {};
  const [values, setValues] = useState(existing ? before : {is_lastvalue: false});
  const [refusal, setRefusal] = useState(null);
  const [saving, setSaving] = useState(false);
  const [asked, setAsked] = useState(null);
  const form = useFocusOnRefusal(refusal);
  useLayoutEffect(() => dialog.current.showModal(), []);
  const edits = body(values, before);
  const attempt = async action => {
    setSaving(true);
    await action().catch(setRefusal);
    setSaving(false);
  };
  const save = async (created, takeOver) => {
    const saved = existing ? await api.changeQueue(name, edits) : await api.createQueue(edits, takeOver);
    const warnings = saved.warnings ?? [];
    for (const other of created) {
      await api.createQueue({name: other, topic_filter: '#', source: '(none)'})
        .catch(failure => warnings.push(`${saved.name} was saved, but the queue ${other} was not created: ${failure.message}`));
    }
    onSaved(saved.name, warnings);
  };
  const preview = async () => existing ? api.previewQueue(name, edits) : {};
  const submit = event => {
    event.preventDefault();
    attempt(async () => {
      const {losses = []} = await preview();
      const missing = [...new Set([edits.outcome_queue, edits.dead_letter_queue])]
        .filter(other => other && other !== edits.name && !queues.some(one => one.name === other || one.former_names?.includes(other)));
      const renamed = queues.find(one => one.former_names?.includes(edits.name))?.name;
      if (losses.length + missing.length > 0 || renamed) {
        setAsked({losses, missing, created: missing, renamed, name: edits.name});
      } else {
        await save([]);
      }
    });
  };
  const fields = FIELDS.filter(field => !(existing && field.once) && !(field.lastvalue && !values.is_lastvalue));
  const inputs = members => html`
    <div class="form">
      ${members.map(field => html`
        <${Input} key=${field.key} field=${field} value=${values[field.key]} problem=${problemAt(refusal, field.key)}
                  onChange=${value => setValues(changed(values, field.key, value))} />`)}
    </div>`;
  return html`
    <dialog ref=${dialog} class="wide" onClose=${onClose} aria-label=${existing ? `Edit ${name}` : 'New queue'}>
      <form ref=${form} onSubmit=${submit}>
        <h2>${existing ? `Edit ${name}` : 'New queue'}</h2>
        <${RenameNotice} />
        ${inputs(fields.filter(({key}) => MAIN.test(key)))}
        <details open=${existing || Boolean(refusal)}>
          <summary>Limits, dispatching and dead letters</summary>
          ${inputs(fields.filter(({key}) => !MAIN.test(key)))}
        </details>
        ${refusal && html`<${Alert}>${refusal.message}<//>`}
        <div class="actions">
          <button type="button" class="plain" onClick=${() => dialog.current.close()}>Cancel</button>
          <button class="primary" disabled=${saving}>${saving ? 'Saving …' : existing ? 'Save' : 'Create queue'}</button>
        </div>
      </form>
    </dialog>
    ${asked && html`<${Consequences} asked=${asked} setAsked=${setAsked} preview=${preview} save=${() => attempt(() => save(asked.created, Boolean(asked.renamed)))} />`}`;
}

/** Asks before a save drops messages, names a queue that does not exist, or takes the consumers of a renamed queue. */
function Consequences({asked, setAsked, preview, save}) {
  const {missing, created, renamed} = asked;
  const choose = (name, wanted) => setAsked({...asked, created: wanted ? [...created, name] : created.filter(other => other !== name)});
  const question = renamed ? `Take over the subscribers of ${renamed}?` : 'A queue is missing';
  const describe = ({losses = []}) => ({
    title: losses.length > 0 ? 'This change removes messages' : question,
    action: losses.length > 0 ? 'Save and remove them' : 'Continue',
    danger: losses.length > 0 || Boolean(renamed),
    children: html`
      ${losses.map(loss => html`<p key=${loss} class="problem">${loss}.</p>`)}
      ${renamed && html`<${TakeOver} name=${asked.name} holder=${renamed} />`}
      ${missing.map(name => html`
        <label key=${name} class="switch">
          <input type="checkbox" checked=${created.includes(name)} onChange=${event => choose(name, event.target.checked)} />
          Create the queue ${name}, which does not exist
        </label>`)}`,
  });
  return html`<${ConfirmPlan} plan=${asked} preview=${preview} save=${save} describe=${describe} onClose=${() => setAsked(null)} />`;
}

export function TakeOver({name, holder}) {
  return html`<p class="problem">${holder} was named ${name}. Subscriptions and ACL rules with $queue/${name} will mean
    ${' '}this queue, so those clients no longer receive the messages of ${holder}.</p>`;
}

/** The part of a refusal that concerns one setting. The service writes "key: problem; other_key: problem". */
function problemAt(refusal, key) {
  const part = refusal?.message.split(/(?:; |\n-? ?)(?=[\w.]+: )/).find(one => one.startsWith(`${key}: `));
  return part?.slice(key.length + 2);
}

/** Choosing devices clears the defaults for workers, which would override those for devices. */
function changed(values, key, value) {
  const next = {...values, [key]: value};
  if (key === 'consumers' && value === 'devices') {
    Object.entries({ack_timeout: 0, max_deliveries: -1}).filter(([name, usual]) => next[name] === usual).forEach(([name]) => delete next[name]);
  }
  return next;
}

function Input({field: {key, label, kind, choices, required, hint}, value, problem, onChange}) {
  const id = `queue-${key}`;
  const common = {id, 'aria-invalid': Boolean(problem), 'aria-describedby': `${id}-hint`};
  return html`
    <div class=${`field ${problem ? 'bad' : ''}`}>
      <div class="labels"><label for=${id}><strong>${label}</strong></label> <label for=${id}>${key}</label></div>
      ${kind === 'switch' ? html`
          <span class="switch"><input ...${common} type="checkbox" checked=${value}
                                      onChange=${event => onChange(event.target.checked)} /></span>`
        : kind === 'choice' ? html`
          <select ...${common} value=${value} onChange=${event => onChange(event.target.value)}>
            ${choices.map(choice => html`<option key=${choice} value=${choice}>${choice || 'unset'}</option>`)}
          </select>`
        : html`
          <input ...${common} type="text" required=${required} autocomplete="off" autocapitalize="off"
                 spellcheck=${false} value=${value ?? ''} onInput=${event => onChange(event.target.value)} />`}
      <p class="hint" id=${`${id}-hint`}>${problem && html`<strong class="problem">${problem}</strong>`}${hint}</p>
    </div>`;
}

/** The fields of the form from a queue: limits are a map there. */
function flat({limits, ...queue}) {
  const values = {...queue};
  Object.entries(limits).forEach(([key, value]) => {
    values[`limits.${key}`] = value;
  });
  return Object.fromEntries(Object.entries(values).map(([key, value]) => [key, withUnit(key, value)]));
}

/** Only the edited fields, so that another operator's change stays. An emptied field gets its default. */
function body(values, before) {
  const result = {};
  for (const {key} of FIELDS) {
    const value = values[key] ?? '';
    if (String(value) !== String(before[key] ?? '')) {
      const [group, name] = key.split('.');
      const given = value === '' ? null : value;
      const typed = /^-?\d{1,15}$/.test(value) ? Number(value) : given;
      if (name) {
        result[group] = {...result[group], [name]: typed};
      } else {
        result[key] = TEXTS.includes(key) ? given : typed;
      }
    }
  }
  return result;
}
