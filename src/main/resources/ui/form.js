import {html, useEffect, useLayoutEffect, useRef, useState} from './vendor/preact-htm.js';
import {LOCAL, MASK, SECTIONS, defaultOf, valueOf, withValue} from './draft.js';
import {arrange} from './groups.js';
import {Fixed} from './parts.js';

/** Everything that can be set on one bridge or remote, with what is wrong at its field. */
export function ItemForm({section, name, item, before, fields, remotes, problems, overridden, readOnly, onChange, children}) {
  const {main, groups} = arrange(section, fields);
  const path = section === LOCAL ? LOCAL : `${section}.${name}`;
  const form = members => html`
    <div class="form">
      ${members.map(field => html`
        <${Field} key=${`${path}.${field.key}`} id=${`${path}.${field.key}`} field=${field}
                  name=${name} value=${valueOf(item, field.key)} before=${valueOf(before, field.key)}
                  remotes=${remotes} problem=${problems.get(field.key)}
                  override=${overridden[`${section in SECTIONS ? path : section}.${field.key}`]}
                  onChange=${value => onChange(withValue(item, field.key, value))} />`)}
    </div>`;
  return html`
    ${problems.has('') && html`<p class="problem" role="status">${problems.get('')}</p>`}
    <fieldset class="card" disabled=${readOnly}>
      <legend>Main settings</legend>
      ${form(main)}
    </fieldset>
    ${children}
    ${groups.map(([title, members]) => html`
      <${Group} key=${`${path} ${title}`} title=${title} readOnly=${readOnly} invalid=${members.some(({key}) => problems.has(key))}
                set=${members.filter(({key}) => valueOf(item, key) !== undefined).map(({key}) => key)}>${form(members)}<//>`)}`;
}

function Group({title, set, invalid, readOnly, children}) {
  const details = useRef(null);
  useEffect(() => {
    details.current.open ||= invalid;
  }, [invalid]);
  return html`
    <details ref=${details} class="card settings group">
      <summary><h2>${title}</h2> <span class="muted">${set.join(', ')}</span> ${invalid && html`<span class="pill error">invalid</span>`}</summary>
      <fieldset aria-label=${title} disabled=${readOnly}>${children}</fieldset>
    </details>`;
}

function Field({id, field: {key, label, help, spec, required}, name, value, before, remotes, problem, override, onChange}) {
  const described = {
    id, 'aria-invalid': Boolean(problem), 'aria-describedby': `${id}-hint`, 'aria-required': required, disabled: Boolean(override),
  };
  // Nothing stands for the default; what is required has none.
  const change = input => onChange(input === '' && !required ? undefined : input);
  const common = {described, spec, value, change, fallback: String(defaultOf(spec, name))};
  return html`
    <div class=${`field ${problem ? 'bad' : ''} ${value === before ? '' : 'changed'}`}>
      <label for=${id}>${label && html`<strong>${label}</strong> `}${key}</label>
      ${spec.writeOnly ? html`<${SecretInput} ...${common} keepable=${before === MASK} />`
        : key === 'remote' || key === 'source' ? html`<${Choice} ...${common} choices=${[...new Set(['', ...remotes, LOCAL, key === 'source' ? 'listener' : ''])]} />`
        : isList(spec) ? html`<${Lines} ...${common} />`
        : spec.type === 'boolean' && ['true', 'false', ''].includes(common.fallback) ? html`<${Switch} ...${common} />`
        : spec.type === 'boolean' ? html`<${Choice} ...${common} choices=${['', true, false]} />`
        : spec.enum ? html`<${Choice} ...${common} choices=${['', ...spec.enum]} />`
        : html`<${Text} ...${common} />`}
      <p class="hint" id=${`${id}-hint`}>
        ${problem && html`<strong class="problem">${problem}</strong>`}
        ${override && html`<${Fixed} by=${override} />`}
        ${help ?? spec.description}
      </p>
    </div>`;
}

const isList = spec => [spec.type].flat().includes('array');

/** One text, or several: each on a line of its own. */
function Lines({described, value, change}) {
  const lines = [value ?? ''].flat();
  const write = texts => change(texts.length > 1 ? texts : texts[0] ?? '');
  return html`
    <textarea ...${described} rows=${lines.length + 1} autocapitalize="off" spellcheck=${false} value=${lines.join('\n')}
              placeholder="one per line" onInput=${event => write(event.target.value.split('\n'))}
              onBlur=${() => lines.includes('') && lines.length > 1 && write(lines.filter(line => line !== ''))} />`;
}

/** A number is one as soon as it looks like one; what else is typed is for the service to refuse. */
function Text({described, spec, value, change, fallback}) {
  const read = text => [spec.type].flat()[0] === 'integer' && /^-?\d{1,10}$/.test(text.trim()) ? Number(text) : text;
  return html`
    <input ...${described} type="text" inputmode=${spec.type === 'integer' ? 'numeric' : 'text'} autocomplete="off"
           autocapitalize="off" spellcheck=${false} value=${value ?? ''} placeholder=${fallback}
           onInput=${event => change(read(event.target.value))} />`;
}

/** The schema has some choices twice, as text and as what the text looks like: the latter is meant. */
function Choice({described, value, change, fallback, choices}) {
  const others = choices.filter(choice => choice === '' || String(choice) !== fallback);
  const all = new Map([...others, ...(value === undefined ? [] : [value])].map(choice => [String(choice), choice]));
  const label = text => text || (fallback ? `${fallback} (default)` : 'choose …');
  return html`
    <select ...${described} value=${String(value ?? '')} onChange=${event => change(all.get(event.target.value))}>
      ${[...all.keys()].map(text => html`<option key=${text} value=${text}>${label(text)}</option>`)}
    </select>`;
}

function Switch({described, spec, value, change, fallback}) {
  // Writing a derived default differs from omitting it.
  const omitted = 'x-derived-default' in spec ? null : fallback;
  const checked = String(value ?? fallback) === 'true';
  return html`
    <span class="switch">
      <input ...${described} type="checkbox" checked=${checked}
             onChange=${event => change(String(event.target.checked) === omitted ? '' : event.target.checked)} />
      <span aria-hidden="true">${checked ? 'yes' : 'no'}</span>
    </span>`;
}

/** The present secret is never here: it is kept, or replaced as a whole. */
function SecretInput({described, value, change, keepable}) {
  const [replacing, setReplacing] = useState(false);
  const input = useRef(null);
  useLayoutEffect(() => {
    if (replacing) {
      input.current.focus();
    }
  }, [replacing]);
  const replace = now => {
    setReplacing(now);
    change(now ? '' : MASK);
  };
  return html`
    <span class="secret">
      ${value === MASK ? html`
        <code>${MASK}</code>
        <button type="button" ...${described} aria-label="Replace the secret" onClick=${() => replace(true)}>Replace</button>` : html`
        <input ...${described} ref=${input} type="password" autocomplete="new-password" value=${value ?? ''}
               onInput=${event => change(event.target.value)} />
        ${keepable && html`<button type="button" onClick=${() => replace(false)}>Keep</button>`}`}
    </span>`;
}
