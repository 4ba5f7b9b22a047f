import {html, useEffect, useMemo, useState} from './vendor/preact-htm.js';
import {LISTENER, LOCAL, SECTIONS, blank, fieldsOf, placeOf, problemsOf, renamed, submitted, withItem, withoutItem} from './draft.js';
import {ItemForm} from './form.js';
import {ListenerForm} from './listenerform.js';
import {Confirm, NameDialog} from './parts.js';
import {PayloadPreview} from './payloadpreview.js';
import {TopicPreview} from './topicpreview.js';
import {Trial} from './trial.js';

/** The sections without named items. */
const SINGLE = {[LOCAL]: 'Local broker', [LISTENER]: 'Listener'};

/** Where an item is edited. */
export const address = (section, name) => section in SINGLE ? `#/config/${section}` : `#/config/${section}/${encodeURIComponent(name)}`;
const titled = word => word[0].toUpperCase() + word.slice(1);

/** All bridges and remotes, and the form of one. */
export function Forms({section, name, config: {schema, base, tree, problems, overridden, readOnly, edit, unfinished, hold}}) {
  const item = section in SINGLE ? tree[section] ?? base.tree[section] : tree[section]?.[name];
  const fields = useMemo(() => item && fieldsOf(schema, section), [schema, section, item === undefined]);
  return html`
    <div class=${`editor ${item ? 'chosen' : ''}`}>
      <${Items} chosen=${address(section ?? '', name ?? '')} base=${base} tree=${tree} problems=${problems}
                readOnly=${readOnly} edit=${edit} />
      <div>
        ${section === LOCAL ? html`
          <div class="title itemhead">
            <a class="back" href="#/config">← All</a>
            <h2>Local broker</h2>
            <span class="muted">the default source of bridges and message queues</span>
          </div>
          <${ItemForm} section=${LOCAL} name=${LOCAL} item=${item} before=${base.tree.local} fields=${fields} remotes=${[]}
                       problems=${problemsOf(problems, LOCAL)} overridden=${overridden} readOnly=${readOnly !== null} onChange=${local => edit({...tree, local})} />
          <${Trial} name=${LOCAL} base=${base} tree=${tree} />`
        : section === LISTENER ? html`
          <${ListenerForm} schema=${schema} listener=${item} before=${base.tree.listener} problems=${problems} unfinished=${unfinished} hold=${hold}
                           overridden=${overridden} readOnly=${readOnly !== null} onChange=${listener => edit({...tree, listener})} />`
        : item ? html`
          <${ItemHead} key=${`${section}.${name}`} section=${section} name=${name} base=${base} tree=${tree} readOnly=${readOnly} edit=${edit} />
          <${ItemForm} section=${section} name=${name} item=${item} before=${base.tree[section][name]} fields=${fields}
                       remotes=${Object.keys(tree.remotes)} problems=${problemsOf(problems, section, name)} overridden=${overridden}
                       readOnly=${readOnly !== null} onChange=${changed => edit(withItem(tree, section, name, changed))}>
            ${section === 'bridges' && html`<${TopicPreview} key=${name} bridge=${item} />`}
            ${section === 'bridges' && html`<${PayloadPreview} key=${`${name} payload`} bridge=${item} />`}
          <//>
          ${section === 'remotes' && html`<${Trial} name=${name} base=${base} tree=${tree} />`}`
          : html`<p class="nothing card">${name ? `There is no ${SECTIONS[section]} ${name}.` : 'Choose a broker or a bridge.'}</p>`}
      </div>
    </div>`;
}

function Items({chosen, base, tree, problems, readOnly, edit}) {
  const [search, setSearch] = useState('');
  const [adding, setAdding] = useState(null);
  const add = (section, name) => {
    edit(withItem(tree, section, name, blank(tree, section)));
    location.hash = address(section, name);
  };
  useEffect(() => {
    document.querySelector('.items [aria-current]')?.scrollIntoView({block: 'nearest'});
  }, [chosen]);
  const troubled = new Set(problems.map(problem => placeOf(problem)?.join('.')));
  return html`
    <aside class="card items">
      <input type="search" placeholder="Find  ( / )" aria-label="Find a bridge or remote by name" value=${search}
             onInput=${event => setSearch(event.target.value)} />
      ${Object.entries(SINGLE).map(([section, title]) => html`
        <section key=${section} aria-label=${title}>
          <a href=${address(section)} aria-current=${chosen === address(section) ? 'page' : undefined}>
            <span class="name">${title}</span>
            ${troubled.has(`${section}.${section}`) ? html`<span class="pill error">invalid</span>`
              : section in submitted(tree, base.tree) && html`<span class="pill partial">changed</span>`}
          </a>
        </section>`)}
      ${Object.entries(SECTIONS).map(([section, one]) => html`
        <section key=${section} aria-label=${titled(section)}>
          <header>
            <h2>${titled(section)} <span class="muted">${Object.keys(tree[section]).length}</span></h2>
            ${!readOnly && html`
              <button class="plain" aria-label=${`Add a ${one}`} onClick=${() => setAdding(section)}>Add …</button>`}
          </header>
          <ul>
            ${Object.keys(tree[section]).filter(name => name.toLowerCase().includes(search.trim().toLowerCase())).map(name => html`
              <li key=${name}>
                <a href=${address(section, name)} aria-current=${chosen === address(section, name) ? 'page' : undefined}>
                  <span class="name">${name}</span>
                  ${troubled.has(`${section}.${name}`) ? html`<span class="pill error">invalid</span>`
                    : !(name in base.tree[section]) ? html`<span class="pill paused">new</span>`
                    : tree[section][name] !== base.tree[section][name] && html`<span class="pill partial">changed</span>`}
                </a>
              </li>`)}
          </ul>
        </section>`)}
      <${NameDialog} open=${adding !== null} title=${`Add a ${SECTIONS[adding]}`} action="Add" taken=${tree[adding] ?? {}}
                     onClose=${() => setAdding(null)} onName=${name => add(adding, name)} />
    </aside>`;
}

function ItemHead({section, name, base, tree, readOnly, edit}) {
  const [asked, setAsked] = useState(null);
  const close = () => setAsked(null);
  const rename = to => {
    edit(renamed(tree, section, name, to, base.tree));
    location.hash = address(section, to);
  };
  const remove = () => {
    edit(withoutItem(tree, section, name));
    location.hash = '#/config';
  };
  const users = section === 'remotes' ? Object.keys(tree.bridges).filter(bridge => [tree.bridges[bridge].source, tree.bridges[bridge].remote].includes(name)) : [];
  return html`
    <div class="title itemhead">
      <a class="back" href="#/config">← All</a>
      <h2>${name}</h2>
      <span class="muted">${SECTIONS[section]} ${section === 'remotes' ? `used by ${users.length} ${users.length === 1 ? 'bridge' : 'bridges'}`
        : `${tree.bridges[name].source || LOCAL} → ${tree.bridges[name].remote || '…'}`}</span>
      <span class="spacer"></span>
      ${!readOnly && html`
        <button onClick=${() => setAsked('rename')}>Rename …</button>
        <button onClick=${() => setAsked('remove')}>Remove …</button>`}
    </div>
    <${NameDialog} open=${asked === 'rename'} title=${`Rename ${name}`} action="Rename" start=${name} taken=${tree[section]}
                   onClose=${close} onName=${rename}>
      ${section === 'bridges'
        ? 'The bridge reconnects and keeps its backlog.'
        : 'Bridges that use this remote are updated. You must enter its password again.'}
    <//>
    <${Confirm} open=${asked === 'remove'} title=${`Remove ${name}?`} action="Remove" onClose=${close} onConfirm=${remove}>
      ${section === 'bridges'
        ? 'The bridge is removed when you save. Its queue stays on disk as an orphan.'
        : users.length > 0 ? `Still used by ${users.join(', ')}.` : 'No bridge uses it.'}
    <//>`;
}
