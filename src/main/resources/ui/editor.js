import {html, useEffect, useState} from './vendor/preact-htm.js';
import {Changes, inWords} from './changes.js';
import {parse} from './configuration.js';
import {keyOf, placeOf, withItem} from './draft.js';
import {some} from './format.js';
import {waiting} from './history.js';
import {Forms, address} from './items.js';
import {formerBridge, isRecovery, useContents} from './orphans.js';
import {Alert} from './parts.js';
import {ConfirmPlan} from './plan.js';
import {Versions} from './versions.js';
import {withLocalTimes} from './wording.js';

const TEXT = 'text';
const VERSIONS = 'versions';

/** Bridges and remotes as forms or as text. Nothing is saved before it was shown what that does. */
export function Editor({place: [asked, name], config, bridges, orphans, done}) {
  const [planned, setPlanned] = useState(null);
  const {base, tree, changed, problems, readOnly, failure, unfinished} = config;
  const broken = unfinished?.text !== undefined;
  const section = broken ? TEXT : asked;
  const blocked = !changed || unfinished !== null || problems.length > 0 || readOnly !== null;

  // What was reviewed is what is saved: a draft that went on meanwhile has to be reviewed anew.
  const plan = planned?.tree === tree ? planned.change : null;
  const review = async () => {
    const change = await config.preview();
    setPlanned(change && {change, tree});
  };
  const save = async () => {
    const change = await config.save();
    if (change) {
      done(`Saved: configuration ${change.generation} is active.`);
    }
  };

  const recover = (bridge, orphan) => {
    const next = withItem(tree, 'bridges', bridge, {...tree.bridges[bridge], renamed_from: orphan});
    config.edit(next);
    setPlanned({tree: next});
  };
  useEffect(() => {
    if (planned?.tree === tree && !planned.change) {
      review();
    }
  }, [planned, tree]);
  const describe = change => ({
    title: 'Review changes', action: 'Save',
    danger: change.disabled.length > 0 || change.losses?.length > 0 || change.access_lost.length > 0 || change.notices.some(isRecovery),
    children: html`
      <${Plan} change=${change} bridges=${bridges} orphans=${orphans} recover=${recover} source=${base.source}>
        <${Changes} schema=${config.schema} saved=${base.tree} draft=${tree} renamed=${change.renamed} />
      <//>`,
  });

  useEffect(() => {
    const shortcut = event => {
      if ((event.ctrlKey || event.metaKey) && event.key === 's') {
        event.preventDefault();
        if (!blocked) {
          review();
        }
      }
    };
    addEventListener('keydown', shortcut);
    return () => removeEventListener('keydown', shortcut);
  });

  if (!base) {
    return failure ? html`<${Alert}>${failure}<//>` : html`<p class="loading">Loading the configuration …</p>`;
  }
  return html`
    <${Head} base=${base} section=${section} broken=${broken} />
    <${Banners} config=${config} />
    ${section === TEXT
      ? html`<${TextForm} config=${config} broken=${broken} />`
      : section === VERSIONS ? html`<${Versions} config=${config} bridges=${bridges} orphans=${orphans} plan=${Plan} done=${done} />`
      : html`<${Forms} section=${section} name=${name} config=${config} />`}
    ${!readOnly && html`
      <div class="card savebar">
        <span role="status">
          ${unfinished?.problem ?? (problems.length > 0 ? `Fix ${some(problems.length, 'error')} before saving`
            : changed ? 'Unsaved changes' : 'No changes')}
        </span>
        <span class="spacer"></span>
        <button class="plain" disabled=${!changed && unfinished === null} onClick=${config.discard}>Discard</button>
        <button class="primary" disabled=${blocked} onClick=${review} title="Ctrl+S">Review …</button>
      </div>`}
    ${plan && html`<${ConfirmPlan} plan=${plan} preview=${config.preview} save=${save} describe=${describe} onClose=${() => setPlanned(null)} />`}`;
}

function Head({base, section, broken}) {
  return html`
    <div class="title editorhead">
      <h1>Configuration</h1>
      <span class="muted">generation ${base.generation}, ${base.source}</span>
      <span class="spacer"></span>
      <nav class="chips" aria-label="Edit as">
        <a class="chip" href=${broken ? undefined : '#/config'} 
           aria-current=${section === TEXT || section === VERSIONS ? undefined : 'page'}>Forms</a>
        <a class="chip" href="#/config/text" aria-current=${section === TEXT ? 'page' : undefined}>Text</a>
        <a class="chip" href=${broken ? undefined : '#/config/versions'} aria-current=${section === VERSIONS ? 'page' : undefined}>Versions</a>
      </nav>
    </div>`;
}

function Banners({config: {readOnly, conflict, overruled, failure, problems, changed, load, rebase, dismissOverruled}}) {
  return html`
    ${readOnly && html`
      <div class="banner warn" role="status"><strong>Read-only.</strong> <span>${readOnly}</span></div>`}
    ${conflict && html`
      <${Alert}>
        <strong>The configuration was changed elsewhere.</strong> <span>${conflict}</span>
        ${changed && html`<button onClick=${rebase}>Reload and keep my changes</button>`}
        <button onClick=${load}>${changed ? 'Reload and discard my changes' : 'Reload'}</button>
      <//>`}
    ${overruled.length > 0 && html`
      <${Alert}>
        <strong>Some of your changes were not kept.</strong>
        <span>Someone else has changed or removed the same entry. Check the active value, and repeat your change if you still want it.</span>
        <ul>
          ${overruled.map(({key, items}) => html`
            <li key=${key}><code>${key}</code>${items.length > 0 && `, where you had: ${items.map(item => item.topics ? inWords(item) : item).join('; ')}`}</li>`)}
        </ul>
        <button onClick=${dismissOverruled}>Dismiss</button>
      <//>`}
    ${failure && html`<${Alert}><strong>Request failed.</strong> <span>${failure}</span><//>`}
    ${problems.length > 0 && html`
      <div class="banner warn" role="status">
        <strong>Invalid configuration.</strong>
        <ul>
          ${problems.map(problem => html`
            <li key=${problem.key}>
              ${placeOf(problem)
                ? html`<a href=${address(...placeOf(problem))}><code>${keyOf(problem)}</code></a>`
                : html`<code>${keyOf(problem)}</code>`} ${problem.allowed}
            </li>`)}
        </ul>
      </div>`}`;
}

function TextForm({config: {tree, readOnly, edit, unfinished, hold}, broken}) {
  const [typed, setTyped] = useState({text: null, tree: null});
  const read = ({target: {value: text}}) => {
    try {
      const next = parse(text);
      setTyped({text, tree: next});
      hold(null);
      edit(next);
    } catch (problem) {
      hold({text, problem: problem.message});
    }
  };
  const formatted = typed.tree === tree ? typed.text : JSON.stringify(tree, null, 2);
  return html`
    <textarea class=${`card text ${broken ? 'bad' : ''}`} aria-label="The configuration as JSON" aria-invalid=${broken}
              spellcheck=${false} readOnly=${readOnly !== null} onInput=${read}
              value=${broken ? unfinished.text : formatted} />
    <p class="hint">JSON. Omitted settings use their defaults, but a section that you add, such as notify, keeps its other settings unless you also
      change the listener. ****** keeps the current secret.</p>`;
}

/** The disabled bridges that a change starts. */
function enabledBy(change, bridges) {
  return [...change.added, ...change.rebuilt].filter(name => bridges.some(one => one.name === name && one.config_state === 'disabled'));
}

function RecoveryOffer({orphan, recover}) {
  const contents = useContents(orphan) ?? 'messages';
  return html`
    <p class="problem">${orphan.bridge} holds <b>${contents}</b>, which will not be sent.${' '}
      ${recover ? html`<button type="button" onClick=${() => recover(formerBridge(orphan), orphan.bridge)}>Recover them</button>`
        : 'To send them, choose Recover under Orphaned queues on the overview afterwards.'}</p>`;
}

/** What the service would do, for those who decide. */
function Plan({change, bridges, orphans, recover, source, children}) {
  const disabled = change.disabled.map(name => {
    const bridge = bridges.find(one => one.name === name);
    return `${name} (${some(bridge ? waiting(bridge) : 0, 'message')})`;
  });
  const renamed = Object.entries(change.renamed);
  const losses = change.losses ?? [];
  const reconnects = losses.length > 0 ? 'reconnects' : 'reconnects and keeps its backlog';
  const without = (bridges, names) => bridges.filter(name => !names.includes(name));
  const enabled = enabledBy(change, bridges);
  const isRecovered = orphan => change.notices.some(notice => notice.includes(` recovers its orphaned queue ${orphan.bridge} `));
  const started = [...enabled, ...change.added];
  const leftBehind = orphans.filter(orphan => started.includes(formerBridge(orphan)) && !started.includes(orphan.bridge) && !isRecovered(orphan));
  const steps = [
    ['Add', without(change.added, [...Object.keys(change.renamed), ...enabled]), 'new'],
    ['Enable', enabled, 'it starts empty, unless it recovers an orphaned queue'],
    ['Rename', renamed.map(([name, former]) => `${former} to ${name}`), reconnects],
    ['Reconnect the destination of', change.destination_reconnects, 'messages are still received and stored meanwhile'],
    ['Rebuild', without(change.rebuilt, [...change.destination_reconnects, ...enabled]), reconnects],
    ['Reconnect the source of', change.source_reconnects ?? [], 'QoS 0 messages published meanwhile are lost, unless the broker queues them'],
    ['Reconfigure', change.reconfigured, 'without reconnecting'],
    ['Remove', without(change.removed, Object.values(change.renamed)), 'the queue stays on disk, as an orphan'],
    ['Grant access to', change.users_added ?? [], 'these users can log in to the listener'],
    ['Replace the password of', change.passwords_changed ?? [], 'connections with the current password are closed'],
    ['Remove the settings', change.removed_settings ?? [], 'they are deleted from the file'],
    ['Disable', disabled, 'its queue is set aside as an orphan, and it starts empty'],
  ].filter(([, bridges]) => bridges.length > 0);
  return html`
    <ul class="plan">
      ${losses.map(loss => html`<li key=${loss} class="bad"><strong>Stored messages</strong> ${loss}</li>`)}
      ${change.access_lost.map(loss => html`<li key=${loss} class="bad"><strong>Revoke access</strong> ${loss}</li>`)}
      ${change.access_gained.map(gain => html`<li key=${gain}><strong>Grant access</strong> ${gain}</li>`)}
      ${steps.map(([step, bridges, remark]) => html`
        <li key=${step} class=${step === 'Disable' ? 'bad' : ''}>
          <strong>${step}</strong> <b>${bridges.join(', ')}</b> <small>${remark}</small>
        </li>`)}
      ${steps.length + change.access_lost.length + change.access_gained.length === 0 && html`<li>No bridge is affected.</li>`}
      ${without(change.notices, losses).map(notice => html`<li key=${notice} class=${isRecovery(notice) ? 'bad' : ''}>${withLocalTimes(notice)}</li>`)}
    </ul>
    ${leftBehind.map(orphan => html`<${RecoveryOffer} key=${orphan.directory} orphan=${orphan} recover=${recover} />`)}
    ${children}
    <p>${source} will be updated. YAML files lose their comments. The last ten versions are kept.</p>`;
}
